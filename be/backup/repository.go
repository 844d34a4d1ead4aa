// Package backup is a backend's part of backups: it reads and writes repositories
// (docs/internals/format/backup.md). Package fe/backup gives the orders.
//
// Invariants:
//   - An object's name stands for its content, so snapshots share objects.
//   - A snapshot exists once its manifest does, which is written after all its objects were seen.
//   - No object is removed between those two steps, or while a manifest names it (lease.go).
package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"

	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// The folders of a repository.
const (
	objects   = "objects"
	snapshots = "snapshots"
	leases    = "leases"
)

const (
	manifestMagic = "DGOBACK\x01"
	// maxDocument bounds a manifest or a tablet's plan, which are read into memory.
	maxDocument = 512 << 20
)

// ours matches objects and their local drafts. Other files are never removed.
var ours = regexp.MustCompile(`^([0-9a-f]{64}|\.[A-Z2-7]{26}\.tmp)$`)

// Repository is a folder of a store.
type Repository struct {
	Store  filestore.Store
	Folder string
}

// Do carries out a request.
func (r Repository) Do(ctx context.Context, q *bepb.RepositoryRequest) (reply *bepb.RepositoryReply, err error) {
	reply = &bepb.RepositoryReply{}
	switch q.Action {
	case bepb.RepositoryRequest_LIST:
		reply.Snapshots, err = r.snapshots(ctx)
	case bepb.RepositoryRequest_PREPARE:
		err = r.prepare(ctx)
	case bepb.RepositoryRequest_READ:
		reply.Manifest, err = r.find(ctx, q.Snapshot)
	case bepb.RepositoryRequest_COMMIT:
		err = r.leased(ctx, q.Snapshot, q.Manifest.GetJob(), func(ctx context.Context) error { return r.commit(ctx, q.Snapshot, q.Manifest) })
	case bepb.RepositoryRequest_DROP:
		err = r.leased(ctx, everything, "drop", func(ctx context.Context) (err error) {
			reply.Snapshots, err = r.drop(ctx, q.Snapshot)
			return err
		})
	default:
		err = doriserr.New(doriserr.Unsupported, "this backend does not know action %d on a repository", q.Action)
	}
	return reply, err
}

func (r Repository) path(folder, name string) string { return path.Join(r.Folder, folder, name) }

func (r Repository) list(ctx context.Context, folder string) ([]string, error) {
	return filestore.List(ctx, r.Store, r.path(folder, ""))
}

func objectName(o *bepb.SavedObject) string { return hex.EncodeToString(o.Id) }

// prepare makes the folders and tries out the rights that backups need.
func (r Repository) prepare(ctx context.Context) error {
	for _, folder := range []string{objects, snapshots, leases} {
		if err := r.Store.MakeFolder(r.path(folder, "")); err != nil {
			return err
		}
	}
	return r.leased(ctx, "", "", func(context.Context) error { return nil })
}

func (r Repository) snapshots(ctx context.Context) ([]string, error) {
	names, err := r.list(ctx, snapshots)
	return slices.DeleteFunc(names, func(name string) bool { return name[0] == '.' }), err
}

// find returns nil if there is no such snapshot.
func (r Repository) find(ctx context.Context, snapshot string) (*bepb.Manifest, error) {
	names, err := r.snapshots(ctx)
	if err != nil || !slices.Contains(names, snapshot) {
		return nil, err
	}
	return r.manifest(ctx, snapshot)
}

func (r Repository) manifest(ctx context.Context, snapshot string) (*bepb.Manifest, error) {
	data, err := r.read(ctx, r.path(snapshots, snapshot))
	if err != nil {
		return nil, err
	}
	m, err := decodeManifest(data)
	if err != nil {
		return nil, doriserr.Wrap(doriserr.Corrupt, err, "cannot read snapshot %s", snapshot)
	}
	return m, nil
}

func encodeManifest(m *bepb.Manifest) ([]byte, error) {
	data, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend([]byte(manifestMagic), m)
	if len(data)+sha256.Size > maxDocument {
		return nil, doriserr.New(doriserr.ExceededLimit, "the snapshot has too many files: back up fewer tables at a time")
	}
	sum := sha256.Sum256(data)
	return append(data, sum[:]...), err
}

func decodeManifest(data []byte) (*bepb.Manifest, error) {
	end := len(data) - sha256.Size
	if end < 0 || sha256.Sum256(data[:end]) != [sha256.Size]byte(data[end:]) {
		return nil, errors.New("its checksum differs")
	}
	m := &bepb.Manifest{}
	body, known := bytes.CutPrefix(data[:end], []byte(manifestMagic))
	if !known || proto.Unmarshal(body, m) != nil || m.FeatureLevel > meta.FeatureLevel {
		return nil, errors.New("a newer build wrote it")
	}
	return m, nil
}

func (r Repository) commit(ctx context.Context, snapshot string, m *bepb.Manifest) error {
	old, err := r.find(ctx, snapshot)
	if old != nil && old.Job != m.Job {
		return doriserr.New(doriserr.Conflict, "another backup has taken the name '%s'", snapshot)
	}
	if err != nil || old != nil {
		return err
	}
	present, err := r.list(ctx, objects)
	if err != nil {
		return err
	}
	for _, t := range m.Tablets {
		for _, o := range t.Objects {
			if _, ok := slices.BinarySearch(present, objectName(o)); !ok {
				return fmt.Errorf("%s is missing: it was removed meanwhile, or the backends do not share the directory", r.path(objects, objectName(o)))
			}
		}
	}
	data, err := encodeManifest(m)
	if err != nil {
		return err
	}
	return filestore.Put(ctx, r.Store, r.path(snapshots, snapshot), int64(len(data)), filestore.Bytes(data))
}

// drop removes a snapshot, if it exists, and then all objects that no other one needs. It
// returns the snapshots that there were.
func (r Repository) drop(ctx context.Context, snapshot string) ([]string, error) {
	names, err := r.snapshots(ctx)
	if err == nil && slices.Contains(names, snapshot) {
		err = r.Store.Remove(ctx, r.path(snapshots, snapshot))
	}
	if err != nil {
		return nil, err
	}
	if err := r.sweep(ctx); err != nil {
		return nil, doriserr.Wrap(doriserr.Analysis, err, "the snapshot is gone, but some of its files are left for the next DROP SNAPSHOT")
	}
	return names, nil
}

func (r Repository) sweep(ctx context.Context) error {
	names, err := r.snapshots(ctx)
	if err != nil {
		return err
	}
	needed := map[string]bool{}
	for _, name := range names {
		m, err := r.manifest(ctx, name)
		if err != nil {
			return err
		}
		for _, t := range m.Tablets {
			for _, o := range t.Objects {
				needed[objectName(o)] = true
			}
		}
	}
	present, err := r.list(ctx, objects)
	if err != nil {
		return err
	}
	var unneeded []string
	for _, name := range present {
		if !needed[name] && ours.MatchString(name) {
			unneeded = append(unneeded, r.path(objects, name))
		}
	}
	return r.Store.Remove(ctx, unneeded...)
}

func (r Repository) read(ctx context.Context, name string) ([]byte, error) {
	in := &joined{ctx: ctx, store: r.Store, names: []string{name}}
	defer in.close()
	return io.ReadAll(io.LimitReader(in, maxDocument))
}

// joined reads files one after the other.
type joined struct {
	ctx   context.Context
	store filestore.Store
	names []string
	// name is the file that was opened last.
	name string
	file filestore.File
	body io.ReadCloser
}

// Read implements io.Reader.
func (j *joined) Read(p []byte) (n int, err error) {
	for j.body == nil {
		if j.close(); len(j.names) == 0 {
			return 0, io.EOF
		}
		j.name = j.names[0]
		if j.file, err = j.store.Open(j.ctx, j.name); err == nil && j.file.Size() > 0 {
			j.body, err = j.file.Range(j.ctx, 0, j.file.Size())
		}
		if err != nil {
			return 0, err
		}
		j.names = j.names[1:]
	}
	if n, err = j.body.Read(p); errors.Is(err, io.EOF) {
		j.close()
		return n, nil
	}
	return n, err
}

func (j *joined) close() {
	if j.body != nil {
		j.body.Close()
	}
	if j.file != nil {
		j.file.Close()
	}
	j.file, j.body = nil, nil
}
