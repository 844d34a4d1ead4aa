package storage

import (
	"context"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"slices"

	"dorisgo/internal/buffer"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// A rowset's record has one checksum for its whole file, and readers ask for ranges. So a file is
// compared with its record once, before it is first offered, and that pass notes a checksum for each
// block. Every later read is compared with those. They are in memory only, 64 MB for each TB.
const checkedBlockBytes = 64 << 10

// blockSums is a writer that takes the checksum of each block.
type blockSums struct {
	sums []uint32
	size int64
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Write implements io.Writer.
func (b *blockSums) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		filled := int(b.size % checkedBlockBytes)
		if filled == 0 {
			b.sums = append(b.sums, 0)
		}
		n, last := min(len(rest), checkedBlockBytes-filled), &b.sums[len(b.sums)-1]
		*last, b.size, rest = crc32.Update(*last, castagnoli, rest[:n]), b.size+int64(n), rest[n:]
	}
	return len(p), nil
}

// fileCheck is what the reads of a file are compared with.
type fileCheck struct {
	blockSums
	// damaged is called at a difference, and gives the read's error.
	damaged func() error
}

// checkedFile returns no byte that differs from what was checked.
type checkedFile struct {
	OpenFile
	fileCheck
}

// ReadAt implements io.ReaderAt.
func (f checkedFile) ReadAt(p []byte, at int64) (n int, err error) {
	if at < 0 {
		return 0, fs.ErrInvalid
	}
	for n < len(p) && at < f.size {
		read, err := f.readInBlock(p[n:], at)
		if err != nil {
			return n, err
		}
		n, at = n+read, at+int64(read)
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// readInBlock reads up to the end of the block in which it begins.
func (f checkedFile) readInBlock(p []byte, at int64) (int, error) {
	skip := at % checkedBlockBytes
	start := at - skip
	size := int(min(checkedBlockBytes, f.size-start))
	if skip == 0 && len(p) >= size {
		return size, f.readBlock(p[:size], start)
	}
	buf := buffer.Get(size)
	defer buf.Release()
	if err := f.readBlock(buf.B[:size], start); err != nil {
		return 0, err
	}
	return copy(p, buf.B[skip:size]), nil
}

func (f checkedFile) readBlock(p []byte, start int64) error {
	n, err := f.OpenFile.ReadAt(p, start)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if n < len(p) || crc32.Checksum(p, castagnoli) != f.sums[start/checkedBlockBytes] {
		return f.damaged()
	}
	return nil
}

// checkOf is for the file of one of the snapshot's rowsets. It has no sums before checkOnce, and
// stays valid after Close.
func (s *Snapshot) checkOf(rs *tablet.Rowset) fileCheck {
	e, t := s.e, s.state
	t.mu.Lock()
	defer t.mu.Unlock()
	return fileCheck{blockSums{rs.BlockSums, rs.FileBytes}, func() error { return e.noteDamage(t, damaged(rs, "damaged")) }}
}

// checkOnce is checkData for a file, unless that has passed it before.
func (s *Snapshot) checkOnce(ctx context.Context, rs *tablet.Rowset) error {
	if s.checkOf(rs).sums != nil {
		return nil
	}
	var blocks blockSums
	if err := s.e.checkFile(ctx, s.state, rs, &blocks); err != nil {
		return err
	}
	s.state.mu.Lock()
	defer s.state.mu.Unlock()
	rs.BlockSums = blocks.sums
	return nil
}

// OpenChecked opens one of the snapshot's files so that no read returns damaged bytes. The first
// call for a file reads all of it. Damage has the effect that it has in CheckFile.
func (s *Snapshot) OpenChecked(ctx context.Context, path string) (OpenFile, error) {
	rs := s.rowsetAt(path)
	if rs == nil {
		return nil, fs.ErrNotExist
	}
	if err := s.checkOnce(ctx, rs); err != nil {
		return nil, s.e.noteDamage(s.state, err)
	}
	f, err := s.e.fs.Open(path)
	if err != nil {
		return nil, err
	}
	return checkedFile{f, s.checkOf(rs)}, nil
}

// checkFiles comes before all other work of a job, so that nothing is offered of a damaged file
// or derived from one.
func (j *plainJob) checkFiles(ctx context.Context) error {
	// Only damage makes the cache give up a file that it still has.
	if slices.ContainsFunc(j.derived, func(f *derivedFile) bool { return f.pruned.Load() }) {
		j.pieces, j.folds = nil, nil
	}
	// The new files of a tablet that is being read must not wait for the first pass over a large table.
	work := plainWork{"its files are being compared with their checksums", j.used.IsZero()}
	for _, rs := range j.rowsets {
		if rs.Kind != rowset.File || j.checkOf(rs).sums != nil {
			continue
		}
		if err := j.spend(ctx, rs.FileBytes, work); err != nil {
			return err
		}
		if err := j.checkOnce(ctx, rs); err != nil {
			return err
		}
	}
	return nil
}

// noteSums reads a derived file that was just written. If it is damaged later, the next job makes
// another one.
func (f *derivedFile) noteSums() error {
	file, err := f.root.fs.Open(f.path)
	if err != nil {
		return err
	}
	f.check.damaged = func() error {
		f.pruned.Store(true)
		return corrupt("derived file %s is damaged", f.path)
	}
	_, err = copyThrough(&f.check.blockSums, struct{ io.Reader }{file})
	return errors.Join(err, file.Close())
}

// checkDerived reads the cache's files through. Folds read them too, and would fail at a damaged
// one for as long as the cache is in use, before any reader could get it and notice.
func (j *plainJob) checkDerived(ctx context.Context) error {
	for _, f := range j.derived {
		var found blockSums
		_, _, err := j.e.sum(ctx, f.path, &found)
		if isNotExist(err) || err == nil && !slices.Equal(found.sums, f.check.sums) {
			return f.check.damaged()
		}
		if err != nil {
			return err
		}
	}
	return nil
}
