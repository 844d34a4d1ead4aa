//go:build powercut

package e2e

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/rpc"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

const (
	driveBytes = 2 << 30
	// driveTime bounds a mount or an unmount.
	driveTime = 30 * time.Second
	// driveVariable makes the test binary a drive that is mounted below the directory it names.
	driveVariable = "E2E_DRIVE"
)

// A drive has a process of its own. If it died with the tests, the kernel could wait
// for ever for its answers, and nobody would be left to unmount.
func init() {
	if dir := os.Getenv(driveVariable); dir != "" {
		if err := serveDrive(dir, os.NewFile(3, "tests")); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
}

// Fault says which requests a drive fails. The zero value fails none.
type Fault struct {
	Reads, Writes, Flushes bool
	// Within limits reads and writes to these parts of the drive, if there are any.
	Within []extent
	// Spare is how many such requests still succeed.
	Spare int
	// Cut has the power go at the first request that fails.
	Cut bool
}

type extent struct{ Start, End int64 }

// Survivors says what a power cut leaves of the writes since the last flush: each piece of
// Bytes has this Chance. The zero value leaves nothing.
type Survivors struct {
	Bytes  int
	Chance float64
	Seed   uint64
}

// drive is a FUSE file in memory with a volatile write cache. A loop device turns a file
// system's requests into its reads, writes and fsyncs.
type drive struct {
	fs.Inode
	file, mountPoint string
	handles          atomic.Int32

	mu sync.Mutex
	// data includes the writes in cache.
	data   []byte
	cache  []cachedWrite
	fault  Fault
	failed int
	off    bool
}

type cachedWrite struct {
	at            int64
	before, after []byte
}

// serveDrive mounts a new ext4 at dir/mnt, and takes orders until the tests hang up or die.
func serveDrive(dir string, tests *os.File) (err error) {
	d := &drive{file: filepath.Join(dir, "fuse", "drive"), mountPoint: filepath.Join(dir, "mnt")}
	// Only the pages that are written take memory.
	d.data, err = unix.Mmap(-1, 0, driveBytes, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_NORESERVE)
	if err := errors.Join(err, os.Mkdir(filepath.Dir(d.file), 0o700), os.Mkdir(d.mountPoint, 0o700), rpc.RegisterName("drive", d)); err != nil {
		return err
	}
	root := &fs.Inode{}
	server, err := fs.Mount(filepath.Dir(d.file), root, &fs.Options{
		MountOptions: fuse.MountOptions{DirectMountStrict: true},
		OnAdd: func(ctx context.Context) {
			root.AddChild(filepath.Base(d.file), root.NewPersistentInode(ctx, d, fs.StableAttr{}), false)
		},
	})
	if err != nil {
		return fmt.Errorf("cannot mount FUSE: %w", err)
	}
	defer func() { err = errors.Join(err, server.Unmount()) }()
	if err := runTool("mkfs.ext4", "-q", "-b", "4096", "-E", "nodiscard,lazy_itable_init,lazy_journal_init", d.file); err != nil {
		return err
	}
	if err := d.mount(); err != nil {
		return err
	}
	rpc.ServeConn(tests)
	return errors.Join(d.Fail(Fault{}, new(int)), d.unmount())
}

func runTool(name string, args ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), driveTime)
	defer cancel()
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, out)
	}
	return nil
}

func (d *drive) mount() error {
	return runTool("mount", "-t", "ext4", "-o", "loop,errors=remount-ro,noinit_itable", d.file, d.mountPoint)
}

// unmount also waits until the loop device has detached itself, so that no cache of the kernel is left.
func (d *drive) unmount() error {
	if done, why := poll(driveTime, func() (bool, string) {
		err := unix.Unmount(d.mountPoint, 0)
		return d.handles.Load() == 0, fmt.Sprint(err)
	}); !done {
		return fmt.Errorf("%s is still in use; unmount says: %s", d.file, why)
	}
	return nil
}

// Fail replaces the fault, and tells how many requests the last one has failed.
func (d *drive) Fail(f Fault, failed *int) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	*failed, d.failed, d.fault = d.failed, 0, f
	return nil
}

// Failed tells how many requests the fault has failed so far.
func (d *drive) Failed(_ int, failed *int) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	*failed = d.failed
	return nil
}

// Remount mounts the file system again, while the drive keeps its power.
func (d *drive) Remount(int, *int) error {
	if err := d.unmount(); err != nil {
		return err
	}
	return d.mount()
}

// Reboot cuts the power if it is still on, and mounts what is left. It tells how many writes were in the cache.
func (d *drive) Reboot(s Survivors, cached *int) error {
	d.mu.Lock()
	d.off = true
	d.mu.Unlock()
	if err := d.unmount(); err != nil {
		return err
	}
	d.mu.Lock()
	for _, w := range slices.Backward(d.cache) {
		copy(d.data[w.at:], w.before)
	}
	r := rand.New(rand.NewPCG(s.Seed, 0))
	for _, w := range d.cache {
		for i := 0; s.Bytes > 0 && i < len(w.after); i += s.Bytes {
			if r.Float64() < s.Chance {
				copy(d.data[w.at+int64(i):], w.after[i:min(i+s.Bytes, len(w.after))])
			}
		}
	}
	*cached, d.cache, d.fault, d.off = len(d.cache), nil, Fault{}, false
	d.mu.Unlock()
	return d.mount()
}

// refuses decides on a request; named says whether the fault names its kind.
func (d *drive) refuses(named bool, at int64, size int) bool {
	overlaps := func(e extent) bool { return at < e.End && e.Start < at+int64(size) }
	if d.off || !named || len(d.fault.Within) > 0 && !slices.ContainsFunc(d.fault.Within, overlaps) {
		return d.off
	}
	if d.fault.Spare > 0 {
		d.fault.Spare--
		return false
	}
	d.failed++
	d.off = d.fault.Cut
	return true
}

func (d *drive) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode, out.Size = 0o600, driveBytes
	return 0
}

func (d *drive) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	d.handles.Add(1)
	// Without a handle, Release is not called. Without direct I/O, the page cache would hide the drive.
	return new(int), fuse.FOPEN_DIRECT_IO, 0
}

func (d *drive) Release(context.Context, fs.FileHandle) syscall.Errno {
	d.handles.Add(-1)
	return 0
}

func (d *drive) Read(_ context.Context, _ fs.FileHandle, b []byte, at int64) (fuse.ReadResult, syscall.Errno) {
	d.mu.Lock()
	defer d.mu.Unlock()
	// Without power, reads go on: a mapped page that fails would crash a process that is about to be killed.
	if !d.off && d.refuses(d.fault.Reads, at, len(b)) {
		return nil, syscall.EIO
	}
	return fuse.ReadResultData(b[:copy(b, d.data[min(at, driveBytes):])]), 0
}

func (d *drive) Write(_ context.Context, _ fs.FileHandle, b []byte, at int64) (uint32, syscall.Errno) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.refuses(d.fault.Writes, at, len(b)) {
		return 0, syscall.EIO
	}
	d.cache = append(d.cache, cachedWrite{at, slices.Clone(d.data[at:][:len(b)]), slices.Clone(b)})
	return uint32(copy(d.data[at:], b)), 0
}

func (d *drive) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.refuses(d.fault.Flushes, 0, driveBytes) {
		return syscall.EIO
	}
	d.cache = nil
	return 0
}
