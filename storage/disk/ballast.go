package disk

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/storage/mend"
)

// A root keeps a ballast file: space that no one uses. The floor of free space
// (Options.MinFreeBytes) holds back what its owner writes; the ballast is for
// the rest, other programs and what was begun above the floor. When a root comes
// to the last of its space, or Pebble finds none, the ballast goes, so that
// Pebble can continue; it is made again when there is room for it above the floor.

const (
	ballastFile  = "BALLAST"
	ballastMagic = "dorisgo ballast, format 1\nbytes "
	// ballastMin and ballastMax bound the default size: a new root needs room for
	// a few memtables and their log, a compaction of Pebble's as much as Pebble has.
	ballastMin = int64(64 << 20)
	ballastMax = int64(1 << 30)
)

// ballast is a root's.
type ballast struct {
	mu sync.Mutex // held while the file is made or removed
	// want is the size that it should have in bytes, 0 for none. It only grows.
	want atomic.Int64
	// held is the size that it has, 0 while it is gone.
	held  atomic.Int64
	drops atomic.Int64
	// refused counts writes that were refused for lack of space.
	refused atomic.Int64
}

// owed is the space that the ballast takes once it is made again.
func (b *ballast) owed() int64 { return max(0, b.want.Load()-b.held.Load()) }

// lowWater is the free space at which the ballast goes: a quarter of the floor,
// below which nothing but publishes is written.
func (r *Root) lowWater() int64 { return max(r.opts.MinFreeBytes/4, r.ballast.held.Load()/8) }

// openBallast finds a root's ballast before Pebble is opened, which may need
// what it takes.
func (r *Root) openBallast() error {
	usage, err := r.FS.GetDiskUsage(r.Path)
	if errors.Is(err, vfs.ErrUnsupported) || r.opts.MinFreeBytes < 0 || r.opts.BallastBytes < 0 {
		return r.removeBallast() // of an earlier configuration
	}
	if err != nil {
		return fmt.Errorf("cannot get its free space: %w", err)
	}
	have, err := r.ballastSize()
	if err != nil && !mend.IOError(err) {
		return err
	}
	if have == 0 {
		return r.removeBallast() // its making was cut off, or it has a bad sector
	}
	r.ballast.held.Store(have)
	if int64(min(usage.AvailBytes, 1<<62)) < r.lowWater() {
		r.dropBallast(fmt.Sprintf("%d MB are free", usage.AvailBytes>>20))
	}
	return nil
}

// sizeBallast says how large a root's ballast should be, once Pebble is open: the
// default follows what Pebble has, in steps.
func (r *Root) sizeBallast(total uint64) int64 {
	if r.opts.BallastBytes != 0 {
		return r.opts.BallastBytes
	}
	size, has := ballastMin, int64(r.DB.Metrics().DiskSpaceUsage())
	for size < min(has, ballastMax) {
		size *= 2
	}
	return min(size, int64(total/100))
}

// KeepBallast removes or makes a root's ballast as its free space wants it. An
// error is logged: the root works without one.
func (r *Root) KeepBallast() {
	b := &r.ballast
	if r.opts.MinFreeBytes < 0 || r.opts.BallastBytes < 0 || r.Err() != nil {
		return
	}
	usage, err := r.FS.GetDiskUsage(r.Path)
	if err != nil {
		return
	}
	free, held := int64(min(usage.AvailBytes, 1<<62)), b.held.Load()
	if free < r.lowWater() && r.makeRoom(r.floor()) {
		return // the trash goes before the ballast
	}
	want := max(b.want.Load(), r.sizeBallast(usage.TotalBytes))
	b.want.Store(want)
	switch {
	case held > 0 && free < r.lowWater():
		r.dropBallast(fmt.Sprintf("%d MB are free", free>>20))
	case held != want && free+held >= want+r.opts.MinFreeBytes+r.opts.MinFreeBytes/8:
		if err := r.makeBallast(); err != nil {
			r.Log.Warn("cannot create the ballast file of a storage root", "root", r.Path, "err", err)
		}
	}
}

// dropBallast gives the ballast's space to whoever needs it now.
func (r *Root) dropBallast(why string) {
	b := &r.ballast
	b.mu.Lock()
	defer b.mu.Unlock()
	held := b.held.Load()
	if held == 0 {
		return
	}
	if err := r.removeBallast(); err != nil {
		r.Log.Error("cannot remove the ballast file of a storage root", "root", r.Path, "err", err)
		return
	}
	b.drops.Add(1)
	r.Log.Error("storage root runs out of space: its ballast file is removed, loads are refused until space is freed",
		"root", r.Path, "bytes", held, "why", why)
}

func (r *Root) ballastPath() string { return r.FS.PathJoin(r.Path, ballastFile) }

func (r *Root) removeBallast() error {
	r.ballast.held.Store(0)
	if err := r.FS.Remove(r.ballastPath()); err != nil && !isNotExist(err) {
		return err
	}
	return nil
}

// makeBallast reserves the space and then says in the file how much it is. It
// takes real space: a file system that cannot reserve any is written to.
func (r *Root) makeBallast() (err error) {
	b := &r.ballast
	b.mu.Lock()
	defer b.mu.Unlock()
	want := b.want.Load()
	f, err := r.FS.Create(r.ballastPath(), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, r.removeBallast())
		}
	}()
	if f.Preallocate(0, want) != nil {
		_, err = io.CopyN(f, rand.NewChaCha8([32]byte{}), want) // no file system can compress that
	}
	if err == nil {
		_, err = f.WriteAt(fmt.Appendf(nil, "%s%d\n", ballastMagic, want), 0)
	}
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	b.held.Store(want)
	r.Log.Info("storage root created its ballast file", "root", r.Path, "bytes", want)
	return nil
}

// ballastSize is what the root's file says that it takes, 0 if there is none or
// its making was cut off.
func (r *Root) ballastSize() (int64, error) {
	f, err := r.FS.Open(r.ballastPath())
	if isNotExist(err) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer f.Close()
	head := make([]byte, len(ballastMagic)+20)
	n, err := io.ReadFull(f, head)
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, io.EOF) {
		return 0, err
	}
	var size int64
	if _, err := fmt.Sscanf(string(head[:n]), ballastMagic+"%d\n", &size); err != nil {
		return 0, nil //nolint:nilerr // a file that was not finished
	}
	return size, nil
}
