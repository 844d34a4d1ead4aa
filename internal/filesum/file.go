package filesum

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"

	"dorisgo/internal/buffer"
)

// File is open for reading. It is safe for concurrent use.
type File interface {
	io.ReaderAt
	io.Closer
}

// Source is what the owner of a file knows of it. Its functions are safe for concurrent use.
type Source struct {
	// Open opens the file in the owner's file system, without checks.
	Open func(path string) (File, error)
	// Sums may have to read the whole file, once.
	Sums func(context.Context) (Sums, error)
	// Damaged gives the error of a read that found the file "damaged", "missing" or "unreadable".
	Damaged func(how string) error
	// Expand is set if the file only stands for another one. It takes over the checked file, and returns the other.
	Expand func(context.Context, File) (File, error)
}

// Unreadable is how a file is damaged whose disk fails a read.
const Unreadable = "unreadable"

// Blame replaces an error of the file system that says that the file is lost by that of Damaged.
func (s *Source) Blame(err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return s.Damaged("missing")
	case errors.Is(err, syscall.EIO):
		return s.Damaged(Unreadable)
	}
	return err
}

// Open opens a file so that no read returns a damaged byte. Without a source nothing is checked.
func Open(ctx context.Context, path string, s *Source) (File, error) {
	if s == nil {
		return os.Open(path)
	}
	sums, err := s.Sums(ctx)
	if err != nil {
		return nil, err
	}
	return OpenWith(ctx, path, s, sums)
}

// OpenWith is Open for a caller that has the sums.
func OpenWith(ctx context.Context, path string, s *Source, sums Sums) (File, error) {
	f, err := s.Open(path)
	if err != nil {
		return nil, s.Blame(err)
	}
	if s.Expand != nil {
		return s.Expand(ctx, Check(f, s, sums))
	}
	return Check(f, s, sums), nil
}

// Check is OpenWith for a file that is open. Of the source it needs only Damaged.
func Check(f File, s *Source, sums Sums) File { return &checked{f, s, sums} }

// Verify reads a file up to its end, or to the first damage.
func Verify(ctx context.Context, path string, s *Source) error {
	sums, err := s.Sums(ctx)
	if err != nil {
		return err
	}
	raw, err := s.Open(path)
	if err != nil {
		return s.Blame(err)
	}
	defer raw.Close()
	const step = 16 * BlockBytes
	f, buf := checked{raw, s, sums}, buffer.Get(step)
	defer buf.Release()
	for at := int64(0); at < sums.Size; at += step {
		if err := errors.Join(context.Cause(ctx), f.readBlocks(buf.B[:min(step, sums.Size-at)], at)); err != nil {
			return err
		}
	}
	if n, _ := raw.ReadAt(buf.B[:1], sums.Size); n > 0 { // only the number tells
		return s.Damaged("damaged")
	}
	return nil
}

type checked struct {
	File
	source *Source
	sums   Sums
}

// ReadAt implements io.ReaderAt.
func (f *checked) ReadAt(p []byte, at int64) (n int, err error) {
	if at < 0 {
		return 0, fs.ErrInvalid
	}
	for n < len(p) && at < f.sums.Size {
		read, err := f.readSome(p[n:], at)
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

// readSome reads the whole blocks with which p begins, or else up to the end of the first block.
func (f *checked) readSome(p []byte, at int64) (int, error) {
	skip := at % BlockBytes
	if whole := min(int64(len(p)), f.sums.Size-at) / BlockBytes * BlockBytes; skip == 0 && whole > 0 {
		return int(whole), f.readBlocks(p[:whole], at)
	}
	buf := buffer.Get(BlockBytes)
	defer buf.Release()
	block := buf.B[:min(BlockBytes, f.sums.Size-at+skip)]
	if err := f.readBlocks(block, at-skip); err != nil {
		return 0, err
	}
	return copy(p, block[skip:]), nil
}

func (f *checked) readBlocks(p []byte, at int64) error {
	n, err := f.File.ReadAt(p, at)
	if err != nil && !errors.Is(err, io.EOF) {
		return f.source.Blame(err)
	}
	if n < len(p) || !f.sums.match(p, at) {
		return f.source.Damaged("damaged")
	}
	return nil
}

// Unchecked reads a file without its sums, for small parts that have checksums of their own.
func Unchecked(f File) io.ReaderAt {
	if c, ok := f.(*checked); ok {
		return c.File
	}
	return f
}
