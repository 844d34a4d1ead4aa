package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/internal/filesum"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
)

// Handle keeps a file readable until Release: through flushes, compactions and clones, and after
// its tablet was dropped or removed. It does not outlast the engine or the file's root.
type Handle struct {
	// Name stands for the same bytes forever. It has only letters, digits, "-" and ".".
	Name        string
	Rows, Bytes int64

	root   *root
	path   string
	source *filesum.Source
	sums   filesum.Sums
	// patches are part of what Name stands for: a release that makes others must make other names.
	patches  []parquet.Patch
	retired  func() bool
	release  func()
	released atomic.Bool
}

// OpenFile is a file that Handle.Open opened. It stays readable after Release.
type OpenFile = filesum.File

// Open opens the file, whose reads fail where it is damaged. After Release the error is doriserr.VersionGone.
func (h *Handle) Open() (OpenFile, error) {
	if err := h.root.err(); err != nil {
		return nil, err
	}
	if h.released.Load() {
		return nil, doriserr.New(doriserr.VersionGone, "file %s is no longer held", h.Name)
	}
	f, err := filesum.OpenWith(h.path, h.source, h.sums)
	if err != nil {
		return nil, err
	}
	return struct {
		io.ReaderAt
		io.Closer
	}{parquet.Patched{File: f, Patches: h.patches}, f}, nil
}

// Release gives the file up. Further calls do nothing.
func (h *Handle) Release() {
	if !h.released.Swap(true) {
		h.release()
	}
}

// Retired reports whether only handles keep the file, which later calls then do not return. It does
// no I/O.
func (h *Handle) Retired() bool { return h.root.err() != nil || h.retired() }

// rowsetHandle is for a piece that is a rowset's file. It keeps a hard link, since a reference to
// the rowset would also keep all that is merged with it, and all that comes of that.
func (j *plainJob) rowsetHandle(p *piece) *Handle {
	t, rs := j.state, p.sources[0]
	// A load's rowset has one id on all replicas, each of which may have written a file of its own.
	h := &Handle{
		Name: fmt.Sprintf("%d-%s-%08x%s", t.id, rs.ID, rs.FileChecksum, fileSuffix), Rows: rs.Rows, Bytes: rs.FileBytes,
		root: t.root, path: t.root.file(t.id, rs.ID), source: t.source(rs), sums: j.comparedSums(rs),
	}
	e := j.e
	h.source.Damaged = func(how string) error { return e.noteDamage(t, damaged(rs, how)) }
	h.retired = func() bool {
		t.mu.Lock()
		defer t.mu.Unlock()
		return !rs.Live() || rs.Damaged || t.droppedMs != 0
	}
	if p.link == nil || !p.link.tryRef() {
		p.link = j.link(h.path)
	}
	if p.link != nil {
		h.path, h.release = p.link.path, p.link.unref
		return h
	}
	held := []*tablet.Rowset{rs}
	t.mu.Lock()
	t.ref(held)
	t.mu.Unlock()
	h.release = func() { t.unref(held) }
	return h
}

// link returns nil if the file system refuses it.
func (j *plainJob) link(path string) *derivedFile {
	f, err := j.newDerived()
	if err != nil || j.e.fs.Link(path, f.path) != nil {
		return nil
	}
	return f
}

// derivedFile is made of rowsets for PlainFiles, or is a link to one's file. It has a random name,
// is never synced, and goes with its last reference or with the next start.
type derivedFile struct {
	// Info is zero for a link.
	parquet.Info
	root       *root
	name, path string
	sums       filesum.Sums
	refs       atomic.Int64
	// pruned says that the cache has given it up, or has to because it is damaged.
	pruned atomic.Bool
}

// newDerived names a file that is yet to be made, and gives the caller a reference to it.
func (j *plainJob) newDerived() (*derivedFile, error) {
	r := j.state.root
	var id RowsetID
	dir := r.fs.PathJoin(r.path, dirDerived)
	if err := errors.Join(j.e.newID(&id), r.fs.MkdirAll(dir, 0o755)); err != nil {
		return nil, err
	}
	f := &derivedFile{root: r, name: fmt.Sprintf("%d-%s%s", j.TabletID, id, fileSuffix)}
	f.path = r.fs.PathJoin(dir, f.name)
	f.refs.Store(1)
	return f, nil
}

func (f *derivedFile) handle() *Handle {
	f.refs.Add(1)
	return &Handle{Name: f.name, Rows: f.Rows, Bytes: f.Bytes, root: f.root, path: f.path, source: f.source(), sums: f.sums, release: f.unref, retired: f.pruned.Load}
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
		f.root.unlink(f.path)
		f.root.derivedBytes.Add(-diskSpace(f.Bytes))
	}
}

// diskSpace rounds up to whole blocks, since most derived files are tiny.
func diskSpace(bytes int64) int64 { return (bytes + 4095) &^ 4095 }

// derive calls write to create a file of about the given size, and gives the cache a reference to it.
func (j *plainJob) derive(bytes int64, write func(path string) (parquet.Info, error)) (*derivedFile, error) {
	r := j.state.root
	if err := j.e.checkDerivedSpace(r, bytes); err != nil {
		j.noRoom = true
		return nil, err
	}
	r.derivedBytes.Add(bytes)
	defer r.derivedBytes.Add(-bytes)
	f, err := j.newDerived()
	if err != nil {
		return nil, err
	}
	if f.Info, err = write(f.path); err == nil {
		f.sums, _, err = r.sum(context.Background(), f.path) // far less work than it was to write it
	}
	if err != nil {
		r.unlink(f.path)
		return nil, err
	}
	r.derivedBytes.Add(diskSpace(f.Bytes))
	j.derived = append(j.derived, f)
	return f, nil
}

// deriveFile is derive for a file of rows.
func (j *plainJob) deriveFile(ctx context.Context, bytes int64, spec *rowfile.Spec) (*derivedFile, error) {
	return j.derive(bytes, func(path string) (parquet.Info, error) { return j.e.codec.Write(ctx, path, spec) })
}

// deriveStream is derive for a file that is written as a stream.
func (j *plainJob) deriveStream(bytes int64, write func(io.Writer) (parquet.Info, error)) (*derivedFile, error) {
	return j.derive(bytes, func(path string) (parquet.Info, error) {
		f, err := j.e.fs.Create(path, vfs.WriteCategoryUnspecified)
		if err != nil {
			return parquet.Info{}, err
		}
		info, err := write(f)
		return info, errors.Join(err, f.Close())
	})
}

// checkDerivedSpace leaves half of the space above the floor to loads.
func (e *Engine) checkDerivedSpace(r *root, bytes int64) error {
	if e.opts.MinFreeBytes < 0 {
		return nil
	}
	usage, err := r.fs.GetDiskUsage(r.path)
	if errors.Is(err, vfs.ErrUnsupported) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot get the free space of storage root %s: %w", r.path, err)
	}
	need := e.opts.MinFreeBytes + r.ballast.owed() + r.derivedBytes.Load() + 2*bytes
	if usage.AvailBytes < uint64(need) {
		return doriserr.New(doriserr.ExceededLimit,
			"storage root %s has %d MB free, and needs %d MB to write files for outside readers; free disk space, then try again",
			r.path, usage.AvailBytes>>20, need>>20+1)
	}
	return nil
}

// clearDerived removes what an earlier process left.
func (r *root) clearDerived() {
	dir := r.fs.PathJoin(r.path, dirDerived)
	if _, err := r.fs.Stat(dir); isNotExist(err) {
		return
	}
	if err := r.fs.RemoveAll(dir); err != nil {
		r.log.Warn("cannot remove derived files", "path", dir, "err", err)
	}
}
