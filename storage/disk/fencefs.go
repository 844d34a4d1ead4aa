package disk

import (
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// maxTableErrors is how many writes of tables may fail in a row before the disk counts as failed.
const maxTableErrors = 3

// fencedFS takes a root out of service when a write of its Pebble fails, and lets no change reach the disk from then on.
//
// Pebble cannot be told of such an error. It panics if its log fails, which would stop the backend's other roots
// too. If its MANIFEST fails, it calls Fatalf and expects the process to end; otherwise it appends the same change
// again, and the store no longer opens. So Pebble is told that all its writes succeed, while its files stay as a
// crash at the first error would have left them. That is safe because Root acknowledges no commit once it has failed.
//
// Only the error of a table is passed on, since Pebble then starts over with a new file.
type fencedFS struct {
	vfs.FS
	root        *Root
	tableErrors atomic.Int32

	mu sync.Mutex
	// oldLogs are to be removed once opened is set. pebble.Open removes them before it makes a new one,
	// and the next start would take a store without any log for one that has lost writes.
	oldLogs []string
	opened  bool
}

func (fs *fencedFS) closed() bool { return fs.root.Err() != nil }

// change runs a call that changes a file, unless the root has failed.
func (fs *fencedFS) change(name string, call func() error) error {
	if fs.closed() {
		return nil
	}
	err := call()
	if err == nil || isTable(name) && (Passing(err) || fs.tableErrors.Add(1) < maxTableErrors) {
		return err
	}
	_ = fs.root.Fail(err.Error())
	return nil
}

func (fs *fencedFS) open(name string, open func() (vfs.File, error)) (vfs.File, error) {
	var f vfs.File
	err := fs.change(name, func() (err error) { f, err = open(); return err })
	if err == nil && f == nil {
		f, err = vfs.NewMem().Create("discarded", vfs.WriteCategoryUnspecified)
	}
	if err != nil {
		return nil, err
	}
	return &fencedFile{f, fs, name}, nil
}

// Create implements vfs.FS.
func (fs *fencedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.open(name, func() (vfs.File, error) { return fs.FS.Create(name, category) })
}

// ReuseForWrite implements vfs.FS.
func (fs *fencedFS) ReuseForWrite(old, name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.open(name, func() (vfs.File, error) { return fs.FS.ReuseForWrite(old, name, category) })
}

// OpenDir implements vfs.FS.
func (fs *fencedFS) OpenDir(name string) (vfs.File, error) {
	f, err := fs.FS.OpenDir(name)
	if err != nil {
		return nil, err
	}
	return &fencedFile{f, fs, name}, nil
}

// Rename implements vfs.FS.
func (fs *fencedFS) Rename(old, name string) error {
	return fs.change(name, func() error { return fs.FS.Rename(old, name) })
}

// Remove implements vfs.FS. An error only leaves a file that the next start removes.
func (fs *fencedFS) Remove(name string) error {
	if fs.closed() {
		return nil
	}
	fs.mu.Lock()
	later := !fs.opened && strings.HasSuffix(name, ".log")
	if later {
		fs.oldLogs = append(fs.oldLogs, name)
	}
	fs.mu.Unlock()
	if later {
		return nil
	}
	return fs.FS.Remove(name)
}

// endOpen is called once pebble.Open has succeeded.
func (fs *fencedFS) endOpen() {
	fs.mu.Lock()
	fs.opened = true
	fs.mu.Unlock()
	for _, name := range fs.oldLogs {
		_ = fs.Remove(name)
	}
}

// List implements vfs.FS. pebble.Open lists its files once more after it has started goroutines, which panic if it then fails.
func (fs *fencedFS) List(dir string) (names []string, _ error) {
	err := fs.change(dir, func() (err error) { names, err = fs.FS.List(dir); return err })
	return names, err
}

// Unwrap implements vfs.FS.
func (fs *fencedFS) Unwrap() vfs.FS { return fs.FS }

type fencedFile struct {
	vfs.File
	fs   *fencedFS
	name string
}

// Write implements io.Writer.
func (f *fencedFile) Write(p []byte) (int, error) {
	if err := f.fs.change(f.name, func() error { _, err := f.File.Write(p); return err }); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Sync implements vfs.File.
func (f *fencedFile) Sync() error { return f.sync(f.File.Sync) }

// SyncData implements vfs.File.
func (f *fencedFile) SyncData() error { return f.sync(f.File.SyncData) }

func (f *fencedFile) sync(call func() error) error {
	err := f.fs.change(f.name, call)
	if err == nil && isTable(f.name) {
		f.fs.tableErrors.Store(0)
	}
	return err
}

// SyncTo implements vfs.File.
func (f *fencedFile) SyncTo(length int64) (fullSync bool, err error) {
	err = f.fs.change(f.name, func() (err error) { fullSync, err = f.File.SyncTo(length); return err })
	return fullSync, err
}

// Close implements io.Closer. On a network file system, it can be the first call to report a failed write.
func (f *fencedFile) Close() error {
	err := f.File.Close()
	return f.fs.change(f.name, func() error { return err })
}
