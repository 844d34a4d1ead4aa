package replica

import (
	"context"
	"fmt"

	"dorisgo/storage/tablet"
)

// Flush turns the inline rowsets that the replica has now, through the visible version, into Parquet
// files: one for each run that was written with the same columns. A file that covers the versions a…b
// serves reads at b or later. What it replaced stays readable for Env.StaleSweep, and as long as a
// view holds it. It needs free space above the floor.
func (t *Replica) Flush(ctx context.Context) error {
	t.flushMu.Lock()
	defer t.flushMu.Unlock()
	t.mu.Lock()
	upTo := t.mergeLimit()
	t.mu.Unlock()
	for inputs := t.nextFlush(upTo); inputs != nil; inputs = t.nextFlush(upTo) {
		if err := t.flushRun(ctx, inputs); err != nil {
			return fmt.Errorf("cannot flush tablet %d: %w", t.TabletID, err)
		}
	}
	return nil
}

func (t *Replica) nextFlush(upTo int64) []*tablet.Rowset {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rec.Dropped() || t.cloning {
		return nil
	}
	return t.graph.InlineRun(upTo, t.env.FlushMaxBytes)
}

// flushRun makes one file of neighbouring inline rowsets.
func (t *Replica) flushRun(ctx context.Context, inputs []*tablet.Rowset) error {
	out, err := t.mergeOutput(inputs)
	if err != nil {
		return err
	}
	if err := t.Root.CheckSpace(out.Bytes, false); err != nil {
		return err
	}
	replaced, err := t.merge(ctx, inputs, out)
	if replaced {
		t.env.Flushes.Add(1)
		t.env.WantCompaction(t.TabletID)
	}
	return err
}

// wantFlush asks for a flush if enough visible rowsets are inline.
func (t *Replica) wantFlush() {
	t.mu.Lock()
	defer t.mu.Unlock()
	due := func(n int, bytes int64) bool { return n >= t.env.FlushRowsets || bytes >= t.env.FlushBytes }
	if !due(t.inline, t.inlineBytes) {
		return
	}
	_, visible := t.env.Versions(t.PartitionID)
	later, laterBytes := t.graph.InlineAbove(t.belowHole(visible))
	if due(t.inline-later, t.inlineBytes-laterBytes) {
		t.env.WantFlush(t.TabletID)
	}
}
