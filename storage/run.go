package storage

import (
	"context"
	"errors"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"golang.org/x/sync/errgroup"

	"dorisgo/internal/retry"
	"dorisgo/storage/record"
)

// Run does the background work until ctx ends: it makes publishes durable soon
// after they return, flushes tablets that have many inline rowsets, and removes
// what was replaced or expired, scrubs and heals. The engine starts no goroutine of its own.
// The caller stops Run before it closes the engine.
// A flush or compaction that fails is logged and tried again.
// A root that goes out of service is abandoned while there is
// another one (see abandonRoot); Run ends with an error when none is left, and with ErrDamaged
// or ErrRoom when the engine must be opened again.
func (e *Engine) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	e.ending.Store(false)
	defer e.endWith(ctx)()
	g.Go(func() error { return e.runRoots(ctx) })
	g.Go(func() error { return e.runSpace(ctx) })
	for _, r := range e.roots {
		g.Go(func() error { return e.runSync(ctx, r) })
		g.Go(func() error {
			r.ScrubTables(ctx, e.opts.ScrubInterval)
			return nil
		})
	}
	g.Go(func() error { return e.runFlush(ctx) })
	g.Go(func() error { return e.compact.Run(ctx) })
	g.Go(func() error { return e.runSweep(ctx) })
	g.Go(func() error { return e.runTrash(ctx) })
	g.Go(func() error { return e.runScrub(ctx) })
	g.Go(func() error { return e.runHeal(ctx) })
	return g.Wait()
}

// runSync syncs a root's publishes SyncInterval after the first of them.
func (e *Engine) runSync(ctx context.Context, r *root) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-r.SyncWanted():
		}
		if !retry.Sleep(ctx, e.opts.SyncInterval) {
			return nil
		}
		if r.Sync() != nil {
			return e.rootsErr()
		}
	}
}

// flushRetry is how long a tablet waits after a failed flush.
const flushRetry = 5 * time.Second

func (e *Engine) runFlush(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-e.flush.Wanted():
		}
		failed := false
		for _, id := range e.flush.Take() {
			if err := e.Flush(ctx, id); err != nil && ctx.Err() == nil {
				e.opts.Logger.Warn("flush failed, will retry", "tablet_id", id, "err", err)
				e.flush.Want(id)
				failed = true
			}
		}
		if failed && !retry.Sleep(ctx, flushRetry) {
			return nil
		}
		if err := e.rootsErr(); err != nil {
			return err
		}
	}
}

// sweepInterval is how often replaced rowsets, trash and old entries are
// looked at.
const sweepInterval = 30 * time.Second

func (e *Engine) runSweep(ctx context.Context) error {
	for retry.Sleep(ctx, sweepInterval) {
		if e.writesWait() {
			continue
		}
		err := errors.Join(e.Sweep(ctx), e.TrimEntries())
		e.wantAged()
		e.wantCleaning()
		if err != nil && ctx.Err() == nil {
			e.opts.Logger.Warn("cannot remove replaced or expired files", "err", err)
		}
		if err := e.rootsErr(); err != nil {
			return err
		}
	}
	return nil
}

// rootsErr is why the engine cannot continue: no root is in service, or one waits for its repair.
func (e *Engine) rootsErr() error {
	if err := e.damageErr(); err != nil {
		return err
	}
	for _, r := range e.roots {
		if r.Err() == nil {
			return nil
		}
	}
	return e.roots[0].Err()
}

// TrimEntries removes old publish entries of partitions that have more than
// twice Options.KeepEntries.
func (e *Engine) TrimEntries() error {
	needed := e.entriesNeeded()
	var errs []error
	for _, p := range e.partitionsSorted() {
		p.mu.Lock()
		durable := p.durableLocked() // of all homes: what is above it comes again
		if first := needed[p.id]; first != 0 {
			durable = min(durable, first-1)
		}
		for _, h := range p.homes {
			if h != nil && !p.dropped && h.root.Err() == nil && !h.root.Full() && h.through-h.Floor > 2*e.opts.KeepEntries {
				errs = append(errs, h.trim(p.id, min(h.through-e.opts.KeepEntries, durable)))
			}
		}
		p.mu.Unlock()
	}
	return errors.Join(errs...)
}

func (h *home) trim(partitionID, floor int64) error {
	rec := h.Partition
	rec.Floor = max(floor, rec.Floor)
	err := h.root.Write(func(b *pebble.Batch) error {
		return errors.Join(
			b.Set(record.Key(record.KeyPartition, partitionID), rec.Encode(), nil),
			b.DeleteRange(record.Key(record.KeyEntry, partitionID, h.Floor+1), record.Key(record.KeyEntry, partitionID, rec.Floor+1), nil))
	})
	if err == nil {
		h.Partition = rec
	}
	return err
}
