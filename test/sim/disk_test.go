package sim

import (
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// walDir is on each backend's disk. Its files lie in a directory for each database and table.
const walDir = "/wal"

func isWAL(name string) bool {
	return strings.HasPrefix(name, walDir+"/") && strings.Count(name, "/") == 4
}

// disk is a backend's disk as one incarnation has it. A crash copies it for the next incarnation; the old
// one cannot be killed, and winds down on the original.
type disk struct {
	*vfs.MemFS
	incarnation *incarnation
	mounted     time.Time
	// mu keeps all changes away from a copy that is being made.
	mu sync.Mutex
}

// afterKill is the disk when the process has ended: everything is there, and counts as synced.
func (d *disk) afterKill() (*vfs.MemFS, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return syncedCopy(d.MemFS)
}

func syncedCopy(fs vfs.FS) (*vfs.MemFS, error) {
	next := vfs.NewCrashableMem()
	_, err := vfs.Clone(fs, next, "/", "/", vfs.CloneSync)
	return next, err
}

// newDisk has an empty directory, as an operator provides it.
func newDisk(dir string) (*vfs.MemFS, error) {
	fs := vfs.NewMem()
	if err := fs.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	return syncedCopy(fs)
}

// afterPowerOff has what was synced, and of a WAL file's last write any first part.
func (d *disk) afterPowerOff(rng *rand.Rand) (*vfs.MemFS, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	next := d.CrashClone(vfs.CrashCloneCfg{})
	for _, name := range filesIn(next, walDir) {
		written, err := readFile(d.MemFS, name)
		if err != nil || !isWAL(name) || rng.IntN(2) == 0 {
			continue // if it is gone, its removal was not synced
		}
		if err := tear(next, name, written, rng); err != nil {
			return nil, err
		}
	}
	return next, nil
}

const blockBytes = 4 << 10

func tear(fs vfs.FS, name string, written []byte, rng *rand.Rand) error {
	synced, err := readFile(fs, name)
	if err != nil {
		return err
	}
	from := 0
	for from < min(len(synced), len(written)) && synced[from] == written[from] {
		from++
	}
	f, err := fs.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	// Frames are padded with zeros, and short parts are those that tear them.
	part := rng.IntN(1+len(written)-from) >> oneOf(rng, 0, 0, 3, 6)
	// The contents may end at any byte, but a file system extends a file by whole blocks. Any other length
	// tells a reader that the file was truncated (docs/internals/format/wal.md#reading).
	torn := make([]byte, min(len(written), (from+part+blockBytes-1)/blockBytes*blockBytes))
	copy(torn, synced)
	copy(torn, written[:from+part])
	_, err = f.WriteAt(torn, 0)
	return errors.Join(err, f.Sync(), f.Close())
}

func readFile(fs vfs.FS, name string) ([]byte, error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

// filesIn lists the files below a directory.
func filesIn(fs vfs.FS, dir string) (files []string) {
	names, _ := fs.List(dir) // a missing directory has none
	slices.Sort(names)
	for _, name := range names {
		name = path.Join(dir, name)
		if info, err := fs.Stat(name); err == nil && info.IsDir() {
			files = append(files, filesIn(fs, name)...)
		} else {
			files = append(files, name)
		}
	}
	return files
}

func (d *disk) change(f func() error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return f()
}

// perform is a change with its events.
func (d *disk) perform(k kind, name string, f func() error) error {
	takes := d.incarnation.node.c.fsync
	if k != walSync && k != headerSync {
		takes = 0
	}
	return d.incarnation.perform(k, path.Base(name), takes, func() error { return d.change(f) })
}

func (d *disk) opened(name string, open func() (vfs.File, error)) (vfs.File, error) {
	f := &file{disk: d, name: name}
	if err := d.change(func() (err error) { f.File, err = open(); return err }); err != nil {
		return nil, err
	}
	return f, nil
}

func (d *disk) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if !isWAL(name) {
		return d.opened(name, func() (vfs.File, error) { return d.MemFS.Create(name, c) })
	}
	f := &file{disk: d, name: name, wal: true}
	if err := d.perform(walCreate, name, func() (err error) { f.File, err = d.MemFS.Create(name, c); return err }); err != nil {
		return nil, err
	}
	return f, nil
}

func (d *disk) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	return d.opened(name, func() (vfs.File, error) { return d.MemFS.OpenReadWrite(name, c, o...) })
}

func (d *disk) ReuseForWrite(old, name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return d.opened(name, func() (vfs.File, error) { return d.MemFS.ReuseForWrite(old, name, c) })
}

func (d *disk) Remove(name string) error {
	remove := func() error { return d.MemFS.Remove(name) }
	if isWAL(name) {
		return d.perform(walRemove, name, remove)
	}
	return d.change(remove)
}

func (d *disk) RemoveAll(name string) error {
	return d.change(func() error { return d.MemFS.RemoveAll(name) })
}

func (d *disk) Rename(old, name string) error {
	return d.change(func() error { return d.MemFS.Rename(old, name) })
}

func (d *disk) Link(old, name string) error {
	return d.change(func() error { return d.MemFS.Link(old, name) })
}

func (d *disk) MkdirAll(dir string, perm os.FileMode) error {
	return d.change(func() error { return d.MemFS.MkdirAll(dir, perm) })
}

func (d *disk) Lock(name string) (c io.Closer, err error) {
	err = d.change(func() (err error) { c, err = d.MemFS.Lock(name); return err })
	return c, err
}

func (d *disk) GetDiskUsage(dir string) (vfs.DiskUsage, error) {
	// A start needs a free megabyte, which is little of a real disk and all of these. So a start, which takes no time, sees only a disk without a byte.
	if n := d.incarnation.node; n.capacity.total.Load() > 0 && dir == n.root() {
		if u := d.usage(); u.AvailBytes == 0 || time.Now().After(d.mounted) {
			return u, nil
		}
	}
	used := max(d.incarnation.node.usedPercent.Load(), 1) << 30
	return vfs.DiskUsage{AvailBytes: 100<<30 - used, TotalBytes: 100 << 30, UsedBytes: used}, nil
}

// file is open for writing.
type file struct {
	vfs.File
	disk *disk
	name string
	// wal is a new WAL file, and begun says that its header is synced.
	wal, begun bool
}

func (f *file) write(write func() (int, error)) (n int, err error) {
	do := func() (err error) { n, err = write(); return err }
	switch {
	case !f.wal:
		err = f.disk.perform(storeWrite, f.name, do)
	case f.begun:
		err = f.disk.perform(walWrite, f.name, do)
	default:
		err = f.disk.change(do)
	}
	return n, err
}

func (f *file) Write(b []byte) (int, error) {
	return f.write(func() (int, error) { return f.File.Write(b) })
}

func (f *file) WriteAt(b []byte, at int64) (int, error) {
	return f.write(func() (int, error) { return f.File.WriteAt(b, at) })
}

func (f *file) Sync() error {
	k := storeSync
	switch {
	case f.begun:
		k = walSync
	case f.wal:
		k, f.begun = headerSync, true
	}
	return f.disk.perform(k, f.name, f.File.Sync)
}

func (f *file) SyncData() error { return f.Sync() }
