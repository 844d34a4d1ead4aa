package disk

import (
	"errors"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// waitingFS repeats a write that found no space, so that to Pebble a full disk is a slow one. A
// failed fsync is not repeated: its pages may be lost.
type waitingFS struct {
	vfs.FS
	// await calls retry until that finds space, or until it gives up.
	await func(retry func() (full bool))
}

// NoSpace reports whether an error is that of a full disk.
func NoSpace(err error) bool { return errors.Is(err, syscall.ENOSPC) }

func (fs waitingFS) do(write func() error) error {
	err := write()
	if NoSpace(err) {
		fs.await(func() bool {
			err = write()
			return NoSpace(err)
		})
	}
	return err
}

func (fs waitingFS) file(open func() (vfs.File, error)) (vfs.File, error) {
	var f vfs.File
	err := fs.do(func() (err error) {
		f, err = open()
		return err
	})
	if err != nil {
		return nil, err
	}
	return waitingFile{f, fs}, nil
}

// Create implements vfs.FS.
func (fs waitingFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.file(func() (vfs.File, error) { return fs.FS.Create(name, category) })
}

// ReuseForWrite implements vfs.FS.
func (fs waitingFS) ReuseForWrite(old, name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.file(func() (vfs.File, error) { return fs.FS.ReuseForWrite(old, name, category) })
}

// Rename implements vfs.FS.
func (fs waitingFS) Rename(old, name string) error {
	return fs.do(func() error { return fs.FS.Rename(old, name) })
}

// Unwrap implements vfs.FS.
func (fs waitingFS) Unwrap() vfs.FS { return fs.FS }

type waitingFile struct {
	vfs.File
	fs waitingFS
}

// Write implements io.Writer.
func (f waitingFile) Write(p []byte) (n int, err error) {
	err = f.fs.do(func() error {
		more, err := f.File.Write(p[n:])
		n += more
		return err
	})
	return n, err
}
