package export

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/internal/filesum"
	"dorisgo/storage/disk"
)

// Handle keeps a file readable until Release: through flushes, compactions and clones, and after
// its tablet was dropped or removed. It does not outlast the engine or the file's root.
type Handle struct {
	// Name stands for the same bytes forever. It has only letters, digits, "-" and ".".
	Name        string
	Rows, Bytes int64

	root   *disk.Root
	path   string
	source *filesum.Source
	sums   filesum.Sums
	// patches are part of what Name stands for: a release that makes others must make other names.
	patches []parquet.Patch
	// tail, if it is set, is read from tailAt on.
	tail     *derivedFile
	tailAt   int64
	retired  func() bool
	release  func()
	released atomic.Bool
}

// Open opens the file, whose reads fail where it is damaged. It stays readable after Release, but
// a later Open fails with doriserr.VersionGone.
func (h *Handle) Open() (filesum.File, error) {
	if err := h.root.Err(); err != nil {
		return nil, err
	}
	if h.released.Load() {
		return nil, doriserr.New(doriserr.VersionGone, "file %s is no longer held", h.Name)
	}
	f, err := filesum.OpenWith(context.Background(), h.path, h.source, h.sums)
	if err == nil && h.tail != nil {
		f, err = h.tail.after(f, h.tailAt)
	}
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
func (h *Handle) Retired() bool { return h.root.Err() != nil || h.retired() }

// rowsetHandle is for a piece that is a rowset's file. It keeps a hard link, since a reference to
// the rowset would also keep all that is merged with it, and all that comes of that.
func (j *job) rowsetHandle(p *piece) *Handle {
	t, rs := j.Handle, p.sources[0]
	file := j.Store.File(rs)
	// A load's rowset has one id on all replicas, each of which may have written a file of its own.
	h := &Handle{
		Name: fmt.Sprintf("%d-%s-%08x.parquet", j.req.TabletID, rs.ID, rs.FileChecksum), Rows: rs.Rows, Bytes: file.Bytes,
		root: t.Root(), path: file.Path, source: file.Source, sums: t.VerifiedSums(rs), retired: func() bool { return t.Retired(rs) },
	}
	damaged := file.Source.Damaged
	h.source.Damaged = func(how string) error { return t.NoteDamage(damaged(how)) }
	if rs.Cold() { // a link would keep only the stub
		h.release = t.Hold(rs)
		return h
	}
	if p.link == nil || !p.link.tryRef() {
		p.link = j.link(h.path)
	}
	if p.link != nil {
		h.path, h.release = p.link.path, p.link.unref
	} else {
		h.release = t.Hold(rs)
	}
	return h
}

// addTail makes it the handle of a piece with a tail.
func (h *Handle) addTail(tail *derivedFile, at int64) {
	tail.refs.Add(1)
	retired, release := h.retired, h.release
	h.Name, h.Bytes, h.tail, h.tailAt = tail.name, at+tail.Bytes, tail, at
	h.retired = func() bool { return tail.pruned.Load() || retired() }
	h.release = func() {
		release()
		tail.unref()
	}
}

// after returns a file that has head up to an offset, and then f. It takes over head.
func (f *derivedFile) after(head filesum.File, at int64) (filesum.File, error) {
	tail, err := filesum.OpenWith(context.Background(), f.path, f.source(), f.sums)
	if err != nil {
		return nil, errors.Join(err, head.Close())
	}
	return joinedFile{head, tail, at}, nil
}

type joinedFile struct {
	head, tail filesum.File
	at         int64
}

// ReadAt implements io.ReaderAt.
func (f joinedFile) ReadAt(p []byte, at int64) (n int, err error) {
	if at < f.at {
		head := p[:min(int64(len(p)), f.at-at)]
		n, err = f.head.ReadAt(head, at)
		if n < len(head) || n == len(p) {
			return n, err
		}
	}
	more, err := f.tail.ReadAt(p[n:], at+int64(n)-f.at)
	return n + more, err
}

// Close implements io.Closer.
func (f joinedFile) Close() error { return errors.Join(f.head.Close(), f.tail.Close()) }

// link returns nil if the file system refuses it.
func (j *job) link(path string) *derivedFile {
	f, err := j.newDerived()
	if err != nil || j.Root().FS.Link(path, f.path) != nil {
		return nil
	}
	return f
}
