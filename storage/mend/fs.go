package mend

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

const tableSuffix = ".sst"

// Strict is a file system on which a table that is cut short or has a bad sector is corrupt.
// Pebble would take that for an error that may pass, and try again for ever.
func Strict(fs vfs.FS) vfs.FS { return strictFS{fs} }

type strictFS struct{ vfs.FS }

// Open implements vfs.FS.
func (fs strictFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.Open(name, opts...)
	if err != nil || !strings.HasSuffix(name, tableSuffix) {
		return f, err
	}
	return strictFile{f}, nil
}

// Unwrap implements vfs.FS.
func (fs strictFS) Unwrap() vfs.FS { return fs.FS }

type strictFile struct{ vfs.File }

// ReadAt implements io.ReaderAt.
func (f strictFile) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.File.ReadAt(p, off)
	if err != nil && n < len(p) && unreadable(err) {
		// Not wrapped: nobody may take it for the end of a stream.
		err = fmt.Errorf("%w: cannot read byte %d: %s", pebble.ErrCorruption, off+int64(n), err.Error())
	}
	return n, err
}

func unreadable(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, syscall.EIO) }
