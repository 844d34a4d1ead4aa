package storage

import (
	"context"
	"errors"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/record"
)

// sweepInterval is how often replaced rowsets, trash and old entries are
// looked at.
const sweepInterval = 30 * time.Second

func (e *Engine) runSweep(ctx context.Context) error {
	for retry.Sleep(ctx, sweepInterval) {
		e.env.Keys.Cache.CloseIdle()
		e.dead.Age()
		if e.roots.WritesWait() {
			continue
		}
		err := errors.Join(e.Sweep(ctx), e.TrimEntries())
		for _, t := range e.tablets.sorted() {
			t.WantOverdue()
			if t.Unsettled() {
				e.quiet.Want(t.TabletID)
			}
		}
		if err != nil && ctx.Err() == nil {
			e.opts.Logger.Warn("cannot remove replaced or expired files", "err", err)
		}
		if err := e.roots.Err(); err != nil {
			return err
		}
	}
	return nil
}

// Sweep is replica.Replica.Sweep for all tablets whose roots take writes.
func (e *Engine) Sweep(context.Context) error {
	var errs []error
	for _, t := range e.tablets.sorted() {
		if t.Root.Err() == nil && !t.Root.Full() {
			errs = append(errs, t.Sweep())
		}
	}
	return errors.Join(errs...)
}

// TrimEntries removes old publish entries of partitions that have more than
// twice Options.KeepEntries.
func (e *Engine) TrimEntries() error {
	needed := e.tablets.entriesNeeded()
	var errs []error
	for _, p := range e.partitionsSorted() {
		p.mu.Lock()
		durable := p.durableLocked() // of all homes: what is above it comes again
		if first := needed[p.id]; first != 0 {
			durable = min(durable, first-1)
		}
		for _, h := range p.homes {
			if h != nil && !p.dropped && h.root.Err() == nil && !h.root.Full() && h.through-h.Floor > 2*e.opts.KeepEntries {
				floor := min(h.through-e.opts.KeepEntries, durable)
				errs = append(errs, h.root.Write(func(b *record.Batch) { h.raiseFloor(b, p.id, floor) }))
			}
		}
		p.mu.Unlock()
	}
	return errors.Join(errs...)
}
