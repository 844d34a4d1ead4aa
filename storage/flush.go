package storage

import (
	"context"
	"fmt"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Flush turns the inline rowsets that a tablet has now, through the visible
// version, into Parquet files, one for each run that was written with the same
// columns. A file that covers the
// versions a…b serves reads at b or later; what it replaced stays readable for
// Options.StaleSweep and as long as a snapshot holds it. It needs free space
// above the floor. A tablet that is not here is not an error.
func (e *Engine) Flush(ctx context.Context, tabletID int64) (err error) {
	t := e.tablets.get(tabletID)
	if t == nil {
		return nil
	}
	t.flushMu.Lock()
	defer t.flushMu.Unlock()
	defer func() { t.noteWork(ctx, Flushing, 0, err) }()
	t.mu.Lock()
	upTo := t.mergeLimit()
	t.mu.Unlock()
	for {
		t.mu.Lock()
		inputs := t.graph.InlineRun(upTo, e.opts.FlushMaxBytes)
		if t.DroppedMs != 0 || t.cloning {
			inputs = nil
		}
		t.mu.Unlock()
		if inputs == nil {
			return nil
		}
		if err := t.flushRun(ctx, inputs); err != nil {
			return fmt.Errorf("cannot flush tablet %d: %w", tabletID, err)
		}
	}
}

// flushRun makes one file of neighbouring inline rowsets.
func (t *tabletState) flushRun(ctx context.Context, inputs []*tablet.Rowset) error {
	out, err := t.e.mergeOutput(inputs)
	if err != nil {
		return err
	}
	if err := t.root.CheckSpace(out.Bytes, false); err != nil {
		return err
	}
	replaced, err := t.merge(ctx, inputs, out)
	if replaced {
		t.e.stats.flushes.Add(1)
		t.e.compact.Want(t.id)
	}
	return err
}

// wantFlush asks for a flush if the tablet has enough for one, but for what is not
// visible yet.
func (t *tabletState) wantFlush() {
	visible := t.e.partition(t.PartitionID).visible.Load()
	t.mu.Lock()
	n, bytes := t.inline, t.inlineBytes
	due := func() bool { return n >= t.e.opts.FlushRowsets || bytes >= t.e.opts.FlushBytes }
	if due() {
		later, laterBytes := t.graph.InlineAbove(t.mergeable(visible))
		n, bytes = n-later, bytes-laterBytes
	}
	want := due()
	t.mu.Unlock()
	if want {
		t.e.flush.Want(t.id)
	}
}

// count adds a live rowset to the counters that say when a flush is due.
func (t *tabletState) count(rs *tablet.Rowset) {
	if rs.Kind == rowset.Inline {
		t.inline++
		t.inlineBytes += rs.Bytes
	}
}

// recount sets the counters that say when a flush is due; t.mu is held.
func (t *tabletState) recount() {
	t.inline, t.inlineBytes = 0, 0
	for rs := range t.graph.Live() {
		t.count(rs)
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
		if err := e.roots.err(); err != nil {
			return err
		}
	}
}
