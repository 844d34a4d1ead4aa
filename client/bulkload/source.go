package bulkload

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"dorisgo/load"
)

// Stdin is the name of standard input among sources.
const Stdin = "-"

// Source is one file to load, or a stream.
type Source struct {
	// Name is for messages: the path, or "-" for a stream.
	Name string
	// Stream is read instead of the file, once.
	Stream io.Reader
	// Size is the file's in bytes, -1 if the bytes to load are not counted yet: a
	// stream, or a file that is unpacked.
	Size int64
	// Unpack is the compression to undo before chunks are cut, "" for none.
	Unpack string
	// Upload is the user's name for the file, if this is a finished copy of it.
	Upload string

	// held is what scan has opened for Stream.
	held io.Closer
	// saved has the bytes of a stream, after Save.
	saved *io.SectionReader
}

// packed are the endings of files that are unpacked here, and how.
var packed = map[string]string{".gz": "gz", ".bz2": "bz2", ".lz4": "lz4", ".zst": "zstd"}

// Expand turns names, globs, directories and lists of them separated by commas
// into sources: each file once, in the order given, those of a glob or directory
// by name. Directories are walked; hidden files in them are left out. Stdin
// stands for in. Without unpack, compressed files are loaded as they are.
func Expand(args []string, in io.Reader, unpack bool) ([]*Source, error) {
	x := &expansion{seen: map[string]bool{}, unpack: unpack}
	for _, arg := range args {
		names := []string{arg}
		if _, err := os.Stat(arg); err != nil {
			names = strings.Split(arg, ",")
		}
		for _, n := range names {
			if n = strings.TrimSpace(n); n == "" {
				continue
			}
			if n == Stdin {
				if x.seen[n] {
					return nil, errors.New("standard input can be read only once")
				}
				x.seen[n] = true
				x.list = append(x.list, &Source{Name: Stdin, Stream: in, Size: -1})
				continue
			}
			if err := x.add(n); err != nil {
				return nil, err
			}
		}
	}
	if len(x.list) == 0 {
		return nil, errors.New("no file to load")
	}
	return x.list, nil
}

type expansion struct {
	list   []*Source
	seen   map[string]bool
	unpack bool
}

func (x *expansion) add(name string) error {
	if _, err := os.Stat(name); err == nil {
		return x.path(name)
	} else if !strings.ContainsAny(name, `*?[`) {
		return fmt.Errorf("cannot load %q: %w", name, err)
	}
	found, err := filepath.Glob(name)
	if err != nil {
		return fmt.Errorf("the pattern %q is wrong: %w", name, err)
	}
	if len(found) == 0 {
		return fmt.Errorf("no file matches %q", name)
	}
	slices.Sort(found)
	for _, f := range found {
		if err := x.path(f); err != nil {
			return err
		}
	}
	return nil
}

// path adds a file, or the files of a directory.
func (x *expansion) path(name string) error {
	return filepath.WalkDir(name, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return fmt.Errorf("cannot read %q: %w", path, err)
		}
		if path != name && strings.HasPrefix(d.Name(), ".") {
			if d.IsDir() {
				return filepath.SkipDir
			}
			return nil
		}
		if d.IsDir() {
			return nil
		}
		return x.file(path)
	})
}

func (x *expansion) file(path string) error {
	real, err := filepath.EvalSymlinks(path)
	if err != nil {
		return fmt.Errorf("cannot read %q: %w", path, err)
	}
	if real, err = filepath.Abs(real); err != nil {
		return err
	}
	if x.seen[real] {
		return nil
	}
	x.seen[real] = true
	info, err := os.Stat(path)
	if err != nil {
		return fmt.Errorf("cannot read %q: %w", path, err)
	}
	if info.IsDir() {
		return nil // a link to a directory inside a directory is not followed
	}
	s := &Source{Name: path, Size: info.Size()}
	if x.unpack {
		s.Unpack = packed[strings.ToLower(filepath.Ext(path))]
	}
	if s.Unpack != "" || !info.Mode().IsRegular() {
		s.Size = -1
	}
	x.list = append(x.list, s)
	return nil
}

// noLimit is for files that the user has: their unpacked size is not an attack.
const noLimit = 1 << 62

// Open starts to read the unpacked bytes. A stream has them once: see Once.
func (s *Source) Open(ctx context.Context) (io.ReadCloser, error) {
	r, closer, _, err := s.open(ctx, window)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", s.Name, err)
	}
	return struct {
		io.Reader
		io.Closer
	}{r, closer}, nil
}

// Once reports whether the source is a stream, a pipe or a device.
func (s *Source) Once() bool {
	if s.Stream != nil || s.saved != nil {
		return s.saved == nil
	}
	info, err := os.Stat(s.Name)
	return err == nil && !info.Mode().IsRegular()
}

// IsFile reports whether the bytes to load lie under the source's name.
func (s *Source) IsFile() bool { return !s.Once() && s.saved == nil && s.Unpack == "" }

// Save reads a stream to its end, so that it can be read again from a temporary file. That lasts as long as the Source.
func (s *Source) Save(ctx context.Context) error {
	r, err := s.Open(ctx)
	if err != nil {
		return err
	}
	defer r.Close()
	f, err := spoolFile()
	if err != nil {
		return err
	}
	size, err := io.Copy(f, r)
	if err != nil {
		f.Close()
		return fmt.Errorf("cannot save %s in a temporary file (TMPDIR names another directory for it): %w", s.Name, err)
	}
	s.Stream, s.Unpack, s.saved = nil, "", io.NewSectionReader(f, 0, size)
	return nil
}

// Peek returns the first n unpacked bytes, or all if there are fewer. They are still there
// to be loaded.
func (s *Source) Peek(ctx context.Context, n int) (b []byte, _ error) {
	err := s.scan(ctx, nil, func(in *bufio.Reader) (err error) {
		b, err = io.ReadAll(io.LimitReader(in, int64(n)))
		return err
	})
	return b, err
}

// scan shows the bytes that are cut, from their start. What use reads of a stream is kept in a temporary file, to be read again.
func (s *Source) scan(ctx context.Context, decode func(io.Reader) io.Reader, use func(*bufio.Reader) error) (failed error) {
	once := s.Once()
	opened, err := s.Open(ctx)
	if err != nil {
		return err
	}
	var r io.Reader = opened
	if once {
		spool, err := spoolFile()
		if err != nil {
			return errors.Join(err, opened.Close())
		}
		w := bufio.NewWriter(spool) // it keeps an error that use may overlook
		defer func() { failed = cmp.Or(failed, w.Flush()) }()
		r = io.TeeReader(opened, w)
		s.Stream = io.MultiReader(io.NewSectionReader(spool, 0, noLimit), opened)
		s.Unpack = ""
		s.held = both{spool, opened}
	} else {
		defer opened.Close()
	}
	if decode != nil {
		r = decode(r)
	}
	if err := use(bufio.NewReaderSize(r, 64<<10)); err != nil && err != io.EOF { //nolint:errorlint // a wrapped EOF is damage
		return fmt.Errorf("cannot read %s: %w", s.Name, err)
	}
	return nil
}

// open starts to read the bytes to load. again says that they can be read a
// second time, at their offsets in the file. Streams are read by size bytes.
func (s *Source) open(ctx context.Context, size int) (r io.Reader, closer io.Closer, again bool, err error) {
	if s.saved != nil {
		r, closer = io.NewSectionReader(s.saved, 0, s.saved.Size()), io.NopCloser(nil)
	} else if s.Stream != nil {
		if r, closer = interruptible(ctx, s.Stream, size), s.held; closer == nil {
			closer = io.NopCloser(nil)
		}
	} else {
		f, err := os.Open(s.Name)
		if err != nil {
			return nil, nil, false, err
		}
		if r, closer, again = f, f, !s.Once(); !again {
			r = interruptible(ctx, f, size)
		}
	}
	if s.Unpack == "" {
		return r, closer, again, nil
	}
	u, err := load.Decompress(s.Unpack, r, noLimit)
	if err != nil {
		closer.Close()
		return nil, nil, false, err
	}
	return u, both{u, closer}, false, nil
}

// both closes two things.
type both [2]io.Closer

// Close implements io.Closer.
func (b both) Close() error { return errors.Join(b[0].Close(), b[1].Close()) }

// interruptible reads a stream in pieces of size bytes, so that waiting for it ends with ctx, which a read from a
// terminal or pipe does not. Its goroutine ends with the stream, or at the first piece after the end of ctx. One that
// waits in Read goes with the process.
func interruptible(ctx context.Context, r io.Reader, size int) io.Reader {
	from, to := io.Pipe()
	stop := context.AfterFunc(ctx, func() { to.CloseWithError(ctx.Err()) })
	go func() {
		defer stop()
		_, err := io.CopyBuffer(to, struct{ io.Reader }{r}, make([]byte, size)) // a WriteTo of r would ignore the buffer
		to.CloseWithError(err)
	}()
	return from
}
