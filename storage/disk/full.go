package disk

import (
	"fmt"
	"strings"
	"time"

	"dorisgo/internal/fsutil"
)

// Another program may take the last byte of a disk, and the ballast's space too. Reads go on then.
// A write that Pebble has begun waits for room, and no new one is begun. A start on such a disk opens
// Pebble read-only, since opening it for writes takes space. A lack of file descriptors is waited out like a full disk.

const (
	// roomPoll is how often a write that waits for room is tried.
	roomPoll = 100 * time.Millisecond
	// openMargin is what opening Pebble writes besides a table for its logs and a new manifest.
	openMargin = 1 << 20
)

// awaitRoom is waitingFS.await. The wait ends when the owner stops.
func (r *Root) awaitRoom(err error, retry func() error) {
	if fsutil.NoSpace(err) {
		r.makeRoom(r.floor())
		err = retry()
	}
	if fsutil.NoSpace(err) {
		r.dropBallast("a write found no space")
		err = retry()
	}
	if !Passing(err) {
		return
	}
	r.waitsFor.Store(new(err))
	r.waiting.Add(1)
	defer r.waiting.Add(-1)
	if fsutil.Starved(err) {
		r.Log.Error("a storage root waits for file descriptors or memory", "root", r.Path, "err", r.ErrFull())
	} else {
		r.Log.Error("writes to a storage root wait for free space; queries continue", "root", r.Path, "err", r.ErrFull())
	}
	for {
		time.Sleep(roomPoll) // also at the end: Pebble repeats a failed flush without a pause
		last := retry()
		if !Passing(last) {
			return
		}
		r.waitsFor.Store(&last)
		if r.opts.Stopping() {
			break
		}
	}
	if !r.opts.Started() {
		_ = r.Fail(r.ErrFull().Error()) // Pebble would never give up the flush of its start
	}
}

// starved is the error of a call that waits for file descriptors or memory, nil if none does.
func (r *Root) starved() error {
	if err := r.waitsFor.Load(); r.WritesWait() && err != nil && fsutil.Starved(*err) {
		return *err
	}
	return nil
}

// noInodes is the error of a call that waits for space although bytes are free, nil if none does.
func (r *Root) noInodes() error {
	err := r.waitsFor.Load()
	if !r.WritesWait() || err == nil || !fsutil.NoSpace(*err) {
		return nil
	}
	if free, known := r.free(); known && free > max(r.floor(), openMargin) {
		return fmt.Errorf("%w, although %d MB are free: its inodes or a quota may be used up", *err, free>>20)
	}
	return nil
}

// Full reports whether nothing can be written to a root now.
func (r *Root) Full() bool { return r.ReadOnly || r.waiting.Load() > 0 }

// Exhausted reports whether a root is full or nearly so. Work that frees space begins no write then,
// since it would wait for itself.
func (r *Root) Exhausted() bool {
	if r.Err() != nil {
		return false // its disk may hang
	}
	free, known := r.free()
	takesLoads := r.opts.MinFreeBytes > 0 && free >= r.floor() // its floor may be below the margin
	return r.Full() || known && free < openMargin && !takesLoads
}

// WritesWait reports whether a write waits for room.
func (r *Root) WritesWait() bool { return r.waiting.Load() > 0 }

// ErrFull refuses a write to a root that is Full.
func (r *Root) ErrFull() error {
	if err := r.starved(); err != nil {
		return errNoSpace("storage root %s takes no writes for now: %v; raise the backend's limit on open files or give its machine more memory, then try again", r.Path, err)
	}
	if err := r.noInodes(); err != nil {
		return errNoSpace("disk %s exceed capacity limit, path: %s: %v", r.UUID, r.Path, err)
	}
	return errNoSpace("disk %s exceed capacity limit, path: %s: it is full; free disk space, then try again", r.UUID, r.Path)
}

// chooseReadOnly decides whether a root's Pebble is opened read-only. Its logs are then rewritten, since
// recovery counts as durable what it finds.
func (r *Root) chooseReadOnly() error {
	names, err := r.FS.List(r.MetaDir())
	if err != nil {
		return err
	}
	var logs []string
	r.openBytes = openMargin
	for _, name := range names {
		if strings.HasSuffix(name, ".log") || strings.HasPrefix(name, "MANIFEST-") {
			path := r.FS.PathJoin(r.MetaDir(), name)
			logs, r.openBytes = append(logs, path), r.openBytes+r.treeBytes(path)
		}
	}
	tight := func() bool {
		free, known := r.free()
		return known && free < r.openBytes && r.opts.MinFreeBytes >= 0
	}
	if tight() {
		r.freeTrash(func(x trashEntry) bool { return r.mayGoEarly(x) && tight() })
	}
	if tight() {
		r.dropBallast("the start needs space")
	}
	r.ReadOnly = tight()
	if !r.ReadOnly {
		return nil
	}
	r.Log.Error("storage root is opened read-only until its disk has room; queries continue", "root", r.Path, "bytes_needed", r.openBytes)
	for _, path := range logs {
		if err := r.rewrite(path); err != nil {
			return err
		}
	}
	return nil
}

// MayReopen reports whether a read-only root could now be opened for writes, with some space to spare.
func (r *Root) MayReopen() bool {
	if !r.ReadOnly || r.Err() != nil {
		return false
	}
	free, known := r.free()
	return known && free >= r.openBytes+r.openBytes/4
}
