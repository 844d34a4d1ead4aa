package export

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/internal/filesum"
	"dorisgo/storage/disk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
)

// derivedDir is where the derived files of a root are.
type derivedDir struct {
	root *disk.Root
	// bytes is their space, with that of those that are being written.
	bytes atomic.Int64
}

// derivedFile is made of rowsets, or is a link to one's file. It has a random name,
// is never synced, and goes with its last reference or with the next start.
type derivedFile struct {
	// Info is zero for a link.
	parquet.Info
	dir        *derivedDir
	name, path string
	sums       filesum.Sums
	refs       atomic.Int64
	// pruned says that the cache has given it up, or has to because it is damaged.
	pruned atomic.Bool
}

// newDerived names a file that is yet to be made, and gives the caller a reference to it.
func (j *job) newDerived() (*derivedFile, error) {
	r := j.Root()
	if err := r.FS.MkdirAll(r.DerivedDir(), 0o755); err != nil {
		return nil, err
	}
	var id rowset.ID
	rand.Read(id[:])
	f := &derivedFile{dir: j.dir, name: fmt.Sprintf("%d-%s.parquet", j.req.TabletID, id)}
	f.path = r.FS.PathJoin(r.DerivedDir(), f.name)
	f.refs.Store(1)
	return f, nil
}

func (f *derivedFile) handle() *Handle {
	f.refs.Add(1)
	return &Handle{Name: f.name, Rows: f.Rows, Bytes: f.Bytes, root: f.dir.root, path: f.path, source: f.source(), sums: f.sums, release: f.unref, retired: f.pruned.Load}
}

// tryRef reports false if the file is gone.
func (f *derivedFile) tryRef() bool {
	for n := f.refs.Load(); n > 0; n = f.refs.Load() {
		if f.refs.CompareAndSwap(n, n+1) {
			return true
		}
	}
	return false
}

func (f *derivedFile) unref() {
	if f.refs.Add(-1) == 0 {
		f.dir.root.Unlink(f.path)
		f.dir.bytes.Add(-diskSpace(f.Bytes))
	}
}

// diskSpace rounds up to whole blocks, since most derived files are tiny.
func diskSpace(bytes int64) int64 { return (bytes + 4095) &^ 4095 }

// derive calls write to create a file of about the given size, and gives the cache a reference to it.
func (j *job) derive(bytes int64, write func(path string) (parquet.Info, error)) (*derivedFile, error) {
	r := j.Root()
	if err := j.dir.checkSpace(bytes); err != nil {
		j.noRoom = true
		return nil, err
	}
	j.dir.bytes.Add(bytes)
	defer j.dir.bytes.Add(-bytes)
	f, err := j.newDerived()
	if err != nil {
		return nil, err
	}
	if f.Info, err = write(f.path); err == nil {
		f.sums, _, err = rowfile.Sum(context.Background(), r.FS, f.path) // far less work than it was to write it
	}
	if err != nil {
		r.Unlink(f.path)
		return nil, err
	}
	j.dir.bytes.Add(diskSpace(f.Bytes))
	j.derived = append(j.derived, f)
	return f, nil
}

// deriveFile is derive for a file of rows.
func (j *job) deriveFile(ctx context.Context, bytes int64, spec *rowfile.Spec) (*derivedFile, error) {
	return j.derive(bytes, func(path string) (parquet.Info, error) { return j.Store.Codec.Write(ctx, path, spec) })
}

// deriveStream is derive for a file that is written as a stream.
func (j *job) deriveStream(bytes int64, write func(io.Writer) (parquet.Info, error)) (*derivedFile, error) {
	return j.derive(bytes, func(path string) (parquet.Info, error) {
		f, err := j.Root().FS.Create(path, vfs.WriteCategoryUnspecified)
		if err != nil {
			return parquet.Info{}, err
		}
		info, err := write(f)
		return info, errors.Join(err, f.Close())
	})
}

// checkSpace leaves half of the space above the floor to loads.
func (d *derivedDir) checkSpace(bytes int64) error {
	spare, limited := d.root.Spare()
	if lacking := d.bytes.Load() + 2*bytes - spare; limited && lacking > 0 {
		return doriserr.New(doriserr.ExceededLimit,
			"storage root %s needs %d MB more to write files for outside readers; free disk space, then try again", d.root.Path, lacking>>20+1)
	}
	return nil
}
