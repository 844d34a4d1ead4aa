package storage

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/internal/retry"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// sweepInterval is how often replaced rowsets, trash and old entries are
// looked at.
const sweepInterval = 30 * time.Second

func (e *Engine) runSweep(ctx context.Context) error {
	for retry.Sleep(ctx, sweepInterval) {
		if e.roots.writesWait() {
			continue
		}
		err := errors.Join(e.Sweep(ctx), e.TrimEntries())
		for _, t := range e.tablets.sorted() {
			t.wantOverdue()
		}
		if err != nil && ctx.Err() == nil {
			e.opts.Logger.Warn("cannot remove replaced or expired files", "err", err)
		}
		if err := e.roots.err(); err != nil {
			return err
		}
	}
	return nil
}

// Sweep removes replaced rowsets that were replaced longer than StaleSweep ago
// and that no snapshot holds, the delete marks of rows that went with them, and
// entries of key indexes that were replaced as long ago.
func (e *Engine) Sweep(context.Context) error {
	cutoff := e.opts.Now().Add(-max(e.opts.StaleSweep, 0)).UnixMilli()
	var errs []error
	for _, t := range e.tablets.sorted() {
		if t.root.Err() == nil && !t.root.Full() {
			errs = append(errs, t.sweepRowsets(cutoff), t.sweepMarks(), t.sweepIndex())
		}
	}
	return errors.Join(errs...)
}

func (t *tabletState) sweepRowsets(cutoffMs int64) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	gone := t.graph.Sweep(cutoffMs)
	if len(gone) == 0 || t.DroppedMs != 0 {
		return nil
	}
	b := t.root.DB.NewBatch()
	defer b.Close()
	t.marksSwept = false
	for _, rs := range gone {
		if err := deleteReplaced(b, t.Gen, &rs.Record); err != nil {
			return err
		}
	}
	if err := t.root.Apply(b); err != nil {
		return err
	}
	files := slices.DeleteFunc(gone, func(rs *tablet.Rowset) bool { return rs.Kind != rowset.File })
	t.root.AfterDurable(func() {
		for _, rs := range files {
			t.store.Remove(rs.ID)
		}
	})
	return nil
}

func deleteReplaced(b *pebble.Batch, gen uint32, rec *rowset.Record) error {
	return errors.Join(b.Delete(record.ReplacedKey(rec.TabletID, gen, rec.ID), nil), b.Delete(record.DataKey(rec.TabletID, rec.TxnID, rec.ID), nil))
}

// sweepMarks removes the marks of rows that no readable rowset holds any more.
func (t *tabletState) sweepMarks() error {
	t.mu.Lock()
	if t.marksSwept || t.DroppedMs != 0 || !t.graph.Unique() {
		t.mu.Unlock()
		return nil
	}
	t.marksSwept = true
	kept, last, x := t.graph.Oldest(), t.graph.Last(), t.index(t.indexGen)
	t.mu.Unlock()
	// Rowsets of the last version and of later ones may be missing from kept.
	return x.Sweep(func(row pk.Row, died int64) bool { return row.Version < last && tablet.Holder(kept, row, died) == nil })
}

// visibleAt says that a version was visible at a time.
type visibleAt struct{ version, ms int64 }

// sweepIndex gives up reads by key below the version that was visible StaleSweep ago, and
// measures what is left.
func (t *tabletState) sweepIndex() (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.DroppedMs != 0 || !t.graph.Unique() {
		return nil
	}
	now, visible, oldest := t.e.opts.Now().UnixMilli(), min(t.mergeLimit(), t.graph.Last()), int64(0)
	t.visibleSince = append(t.visibleSince, visibleAt{visible, now})
	for len(t.visibleSince) > 0 && now-t.visibleSince[0].ms >= t.e.opts.StaleSweep.Milliseconds() {
		oldest, t.visibleSince = min(t.visibleSince[0].version, visible), t.visibleSince[1:]
	}
	x, b := t.index(t.indexGen), t.root.DB.NewBatch()
	defer b.Close()
	t.indexBytes, err = x.DiskBytes()
	if err := errors.Join(err, x.Trim(b, oldest)); err != nil || b.Empty() {
		return err
	}
	return t.root.Apply(b)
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
