package storage

import (
	"context"
	"time"

	"dorisgo/storage/tablet"
)

// backlogs is the engine as package compaction sees it.
type backlogs struct{ e *Engine }

// Compact implements compaction.Tablets.
func (b backlogs) Compact(ctx context.Context, id int64, sizes tablet.Sizes) (bool, error) {
	return b.e.compactSizes(ctx, id, sizes)
}

// Err implements compaction.Tablets.
func (b backlogs) Err() error { return b.e.roots.err() }

// Rowsets implements compaction.Tablets.
func (b backlogs) Rowsets(id int64) (all, inline int) {
	t := b.e.tablets.get(id)
	if t == nil {
		return 0, 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.graph.Len(), t.inline
}

// Backlog implements compaction.Tablets. A time series has none: its files wait on purpose.
func (b backlogs) Backlog(id int64) int {
	t := b.e.tablets.get(id)
	if t == nil {
		return -1
	}
	if _, series := t.timeSeries(); series {
		return -1
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return b.e.policy.Backlog(&t.graph)
}

// keptRowsetBytes is about what the record of a replaced rowset takes in memory.
const keptRowsetBytes = 400

// SlowDown is how long the writer of rowsets should wait so that compaction catches up. The writer
// waits, not the replica, which would only be left behind.
func (e *Engine) SlowDown(rowsets []PendingRowset) time.Duration {
	wait := e.throttle.Wait(func(yield func(tabletID, bytes int64) bool) {
		for i := range rowsets {
			if !yield(rowsets[i].TabletID, rowsets[i].Bytes) {
				return
			}
		}
	})
	e.stats.slowedDown.Add(int64(wait))
	return wait
}
