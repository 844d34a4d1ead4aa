package disk

import (
	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/internal/fsutil"
)

// waitingFS repeats a call that found no space or no file descriptor, so that to Pebble the disk is only slow. A
// failed fsync is not repeated: its pages may be lost.
type waitingFS struct {
	vfs.FS
	// await calls retry for as long as the error is Passing, or until it gives up.
	await func(err error, retry func() error)
}

// Passing reports whether an error is a lack of space, file descriptors or memory, rather than a fault of the disk.
func Passing(err error) bool { return fsutil.NoSpace(err) || fsutil.Starved(err) }

func (fs waitingFS) do(call func() error) error {
	err := call()
	if Passing(err) {
		fs.await(err, func() error {
			err = call()
			return err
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

// Open implements vfs.FS.
func (fs waitingFS) Open(name string, opts ...vfs.OpenOption) (f vfs.File, err error) {
	err = fs.do(func() error { f, err = fs.FS.Open(name, opts...); return err })
	return f, err
}

// OpenDir implements vfs.FS.
func (fs waitingFS) OpenDir(name string) (f vfs.File, err error) {
	err = fs.do(func() error { f, err = fs.FS.OpenDir(name); return err })
	return f, err
}

// List implements vfs.FS.
func (fs waitingFS) List(dir string) (names []string, err error) {
	err = fs.do(func() error { names, err = fs.FS.List(dir); return err })
	return names, err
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
