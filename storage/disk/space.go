package disk

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/doriserr"
)

// Room is a root's free space in bytes, and whether new tablets may go there. A
// disk that cannot tell has room.
func (r *Root) Room() (free uint64, roomy bool) {
	usage, err := r.FS.GetDiskUsage(r.Path)
	if err != nil {
		return 0, errors.Is(err, vfs.ErrUnsupported)
	}
	floor := uint64(max(r.opts.MinFreeBytes, 0))
	size := capacity(usage)
	full := (size-min(usage.AvailBytes, size))*100 > size*uint64(r.opts.FullPercent)
	return usage.AvailBytes, usage.AvailBytes >= floor && !full
}

// capacity is a disk's size without the blocks that its file system reserves, as df counts it
// for its percentage. Those would make a half-empty disk look full.
func capacity(usage vfs.DiskUsage) uint64 {
	if usage.UsedBytes == 0 { // it cannot tell
		return usage.TotalBytes
	}
	return usage.UsedBytes + usage.AvailBytes
}

// free is the free space of a root's disk in bytes, if that can tell.
func (r *Root) free() (bytes int64, known bool) {
	usage, err := r.FS.GetDiskUsage(r.Path)
	return int64(min(usage.AvailBytes, 1<<62)), err == nil
}

// floor is the space that new rows must leave free. What a ballast left behind is not for them.
func (r *Root) floor() int64 { return r.opts.MinFreeBytes + r.ballast.owed() }

// Spare is the free space above the floor, if the disk can tell and there is a floor.
func (r *Root) Spare() (bytes int64, limited bool) {
	free, known := r.free()
	return free - r.floor(), known && r.opts.MinFreeBytes >= 0
}

// Short reports whether a root should give up its trash: it gets no new tablets, or will soon refuse loads.
func (r *Root) Short() bool {
	if r.Err() != nil {
		return false
	}
	free, known := r.free()
	_, roomy := r.Room()
	return known && (!roomy || free < r.floor()+r.opts.MinFreeBytes)
}

// ErrRefused is a write that was not begun for lack of space.
var ErrRefused = fmt.Errorf("refused: %w", syscall.ENOSPC)

// spaceError is ErrRefused with a text for the client.
type spaceError struct{ error }

// Unwrap gives both the kind and ErrRefused.
func (e spaceError) Unwrap() []error { return []error{e.error, ErrRefused} }

func errNoSpace(format string, args ...any) error {
	return spaceError{doriserr.New(doriserr.ExceededLimit, format, args...)}
}

// CheckSpace refuses to add bytes to a root if that would take its free space
// below the floor even without its trash. reserve allows three quarters of what lies below: commits of
// acknowledged rows, which free more than they take.
func (r *Root) CheckSpace(bytes int64, reserve bool) error {
	if r.opts.MinFreeBytes < 0 {
		return nil
	}
	if r.Full() {
		r.ballast.refused.Add(1)
		return r.ErrFull()
	}
	for {
		floor := r.floor()
		if reserve {
			floor = r.opts.MinFreeBytes / 4
		}
		usage, err := r.FS.GetDiskUsage(r.Path)
		if errors.Is(err, vfs.ErrUnsupported) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("cannot get the free space of storage root %s: %w", r.Path, err)
		}
		if usage.AvailBytes >= uint64(floor)+uint64(bytes) {
			return nil
		}
		if r.makeRoom(floor + bytes) {
			continue
		}
		if reserve && r.ballast.held.Load() > 0 {
			r.dropBallast(fmt.Sprintf("only %d MB are free; replays and compactions need %d MB", usage.AvailBytes>>20, (floor+bytes)>>20))
			continue
		}
		r.ballast.refused.Add(1)
		if !reserve {
			r.refusal.Store(&refusal{r.opts.Now(), bytes, r.trash.bytes.Load()})
		}
		return errNoSpace(
			"disk %s exceed capacity limit, path: %s: it has %d MB free, and %d MB must stay free; free disk space or add a storage root, then try again",
			r.UUID, r.Path, usage.AvailBytes>>20, floor>>20)
	}
}
