package mend

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

const tableSuffix = ".sst"

// IOError reports whether the disk has failed a call. Such an error may be temporary, so it does not count as corruption.
func IOError(err error) bool { return errors.Is(err, syscall.EIO) }

// errorPause keeps Pebble from spinning: it repeats some reads of its background work at once, however often they fail.
// The first errorBurst errors of a minute do not pause, since the reader may be a load that holds a lock.
const errorPause, errorBurst = 100 * time.Millisecond, 100

// Strict is a file system for Pebble on which a table that is cut short or cannot be read is corrupt,
// so that Pebble reports it. IOError still tells the two apart.
func Strict(fs vfs.FS) vfs.FS {
	var lastMinute atomic.Int64 // counts errors
	return readErrorFS{fs, func(name string, err error) error {
		if err == nil || !strings.HasSuffix(name, tableSuffix) {
			return err
		}
		time.AfterFunc(time.Minute, func() { lastMinute.Add(-1) })
		if lastMinute.Add(1) > errorBurst {
			time.Sleep(errorPause)
		}
		switch {
		case IOError(err):
			return fmt.Errorf("%w: %w", pebble.ErrCorruption, err)
		case errors.Is(err, io.EOF): // not wrapped: nobody may take it for the end of a stream
			return fmt.Errorf("%w: %s is cut short", pebble.ErrCorruption, name)
		}
		return err
	}}
}

var errBadSector = errors.New("bad sector")

// AcceptBadSectors returns options with which this package takes what cannot be read for damage.
func AcceptBadSectors(o *pebble.Options) *pebble.Options {
	o = o.Clone()
	o.FS = readErrorFS{o.FS, func(_ string, err error) error {
		if IOError(err) {
			return fmt.Errorf("%w: %s", errBadSector, err.Error())
		}
		return err
	}}
	return o
}

func unreadable(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, errBadSector) }

// readErrorFS changes the errors of reads.
type readErrorFS struct {
	vfs.FS
	change func(name string, err error) error
}

// Open implements vfs.FS.
func (fs readErrorFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.Open(name, opts...)
	if err != nil {
		return nil, fs.change(name, err)
	}
	return readErrorFile{f, name, fs.change}, nil
}

// Unwrap implements vfs.FS.
func (fs readErrorFS) Unwrap() vfs.FS { return fs.FS }

type readErrorFile struct {
	vfs.File
	name   string
	change func(name string, err error) error
}

// Stat implements vfs.File.
func (f readErrorFile) Stat() (vfs.FileInfo, error) {
	info, err := f.File.Stat()
	return info, f.change(f.name, err)
}

// Read implements io.Reader.
func (f readErrorFile) Read(p []byte) (int, error) {
	n, err := f.File.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = f.change(f.name, err)
	}
	return n, err
}

// ReadAt implements io.ReaderAt.
func (f readErrorFile) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.File.ReadAt(p, off)
	if err != nil && n < len(p) {
		err = f.change(f.name, err)
	}
	return n, err
}
