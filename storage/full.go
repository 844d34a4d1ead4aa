package storage

import (
	"context"
	"errors"
	"slices"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/disk"
)

// spaceEvery is how often the free space of roots is looked at.
const spaceEvery = time.Second

// ErrRoom ends Run when a root that was opened read-only has room: the engine must be opened again.
var ErrRoom = errors.New("a disk that was full at the start has room again: this backend restarts to write to it")

// endWith ends the waits for room when ctx ends, until stop is called.
func (e *Engine) endWith(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() { e.ending.Store(true) })
}

// checkWritable refuses to change a partition that lies on a full root. It does not wait for the
// partition's lock, whose holder may be waiting for room.
func (p *partition) checkWritable() error {
	first := slices.IndexFunc(p.e.roots, (*disk.Root).Full)
	if first < 0 {
		return nil
	}
	full := p.e.roots[first]
	if p.lockUnlessStuck() {
		defer p.mu.Unlock()
		i := slices.IndexFunc(p.homes, func(h *home) bool { return h != nil && h.root.Full() })
		if i < 0 {
			return nil
		}
		full = p.homes[i].root
	}
	return full.ErrFull()
}

// lockUnlessStuck takes p.mu, unless it is held while writes wait for room.
func (p *partition) lockUnlessStuck() bool {
	if p.e.roots.WritesWait() {
		return p.mu.TryLock()
	}
	p.mu.Lock()
	return true
}

// MinFreeBytes is the free space of a disk below which loads are refused, negative for none.
func (e *Engine) MinFreeBytes() int64 { return e.opts.MinFreeBytes }

// Disks describes the disks of the storage roots, in the order of Options.
func (e *Engine) Disks() []disk.Info {
	out := make([]disk.Info, len(e.roots))
	for i, r := range e.roots {
		out[i] = r.Info()
	}
	return out
}

// Stalled reports whether Pebble holds back writes until its own compactions have caught up.
// Those writes hold locks meanwhile, so Partitions and Replicas may wait for seconds.
func (e *Engine) Stalled() bool { return slices.ContainsFunc(e.roots, (*disk.Root).Stalled) }

// runSpace maintains the ballast files, and ends with ErrRoom.
func runSpace(ctx context.Context, roots disk.Set) error {
	for live := true; live; live = retry.Sleep(ctx, spaceEvery) {
		for _, r := range roots {
			if r.MayReopen() {
				return ErrRoom
			}
			r.KeepBallast()
		}
	}
	return nil
}
