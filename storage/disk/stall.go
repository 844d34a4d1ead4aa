package disk

import (
	"sync/atomic"
	"time"
)

// maxSublevels is how many overlapping tables Pebble's level 0 may have before writes wait. It is Pebble's own default.
const maxSublevels = 12

// longestStall is far more than compactions need to catch up. A longer stall means that the disk hangs.
const longestStall = 2 * time.Minute

// stall holds back writes while Pebble's compactions are behind.
//
// Pebble can do that itself, but then only a compaction that succeeds releases the writer, and none does on a
// failed disk. The writer would keep its locks for good, and stop its partition on the other disks too. So
// Pebble's limit is turned off, and writes wait here, where the root's failure ends the wait.
// Pebble's wait for a memtable stays, since a flush ends even on a failed disk: see fencedFS.
type stall struct {
	// checkAt is the count of flushes at which level 0 may be full. A flush adds one sublevel at most.
	checkAt atomic.Int64
	// turn is held by the one writer that waits for wake, which is told of compactions and of the root's failure.
	turn, wake chan struct{}
	// forCompaction and forFlush are when writes began to wait for one, nil while they do not.
	forCompaction, forFlush atomic.Pointer[time.Time]
}

func (s *stall) notify() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// awaitCompactions returns once level 0 has room, or the root is out of service.
func (r *Root) awaitCompactions() {
	s := &r.stall
	if r.Flushes.Load() < s.checkAt.Load() {
		return
	}
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	defer r.endStall(&s.forCompaction)
	for r.Err() == nil {
		flushes := r.Flushes.Load()
		if flushes < s.checkAt.Load() {
			return
		}
		if room := maxSublevels - r.DB.Metrics().Levels[0].Sublevels; room > 0 {
			s.checkAt.Store(flushes + int64(room))
			return
		}
		r.beginStall(&s.forCompaction, "too many files in level 0")
		<-s.wake
	}
}

func (r *Root) beginStall(since *atomic.Pointer[time.Time], reason string) {
	if since.CompareAndSwap(nil, new(r.opts.Now())) {
		r.Log.Warn("pebble: writes stalled", "root", r.Path, "reason", reason)
	}
}

func (r *Root) endStall(since *atomic.Pointer[time.Time]) {
	if since.Swap(nil) != nil && r.Err() == nil {
		r.Log.Info("pebble: writes resumed", "root", r.Path)
	}
}

// Stalled reports whether writes are held back until Pebble has caught up.
func (r *Root) Stalled() bool {
	recent := func(since *time.Time) bool { return since != nil && r.opts.Now().Sub(*since) < longestStall }
	return recent(r.stall.forCompaction.Load()) || recent(r.stall.forFlush.Load())
}
