package storage

import (
	"context"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
)

// Flush is replica.Replica.Flush. A tablet that is not here is not an error, here and in the other merges.
func (e *Engine) Flush(ctx context.Context, tabletID int64) error {
	t := e.tablets.get(tabletID)
	if t == nil {
		return nil
	}
	err := t.Flush(ctx)
	e.failures.note(ctx, failureKey{Flushing, t.PartitionID, tabletID, 0}, err)
	return err
}

// Compact is replica.Replica.Compact for a file of any size.
func (e *Engine) Compact(ctx context.Context, tabletID int64) (did bool, err error) {
	return backlogs{e}.Compact(ctx, tabletID, tablet.Sizes{})
}

// RewriteFiles is replica.Replica.RewriteFiles.
func (e *Engine) RewriteFiles(ctx context.Context, tabletID int64, outdated func(rowfile.File) (bool, error)) error {
	if t := e.tablets.get(tabletID); t != nil {
		return t.RewriteFiles(ctx, outdated)
	}
	return nil
}

// Measure returns a tablet's contents at a visible version. With shrink, or if a DELETE leaves open whether it has rows,
// it first calls replica.Replica.Shrink, and may answer for a later version. It answers even if that fails: a full disk
// is when retention is needed most. Its errors are those of Snapshot.
func (e *Engine) Measure(ctx context.Context, partitionID, tabletID, version int64, shrink bool) (tablet.Contents, error) {
	t, err := e.forRead(ctx, partitionID, tabletID, version)
	if t == nil {
		return tablet.Contents{Empty: err == nil}, err
	}
	if c, err := t.Contents(version); err != nil || !shrink && (c.HasRows || c.Empty) {
		return c, err
	}
	e.Visible(map[int64]int64{partitionID: version})
	through, err := t.Shrink(ctx)
	if err != nil && ctx.Err() == nil {
		e.opts.Logger.Warn("cannot flush or merge a tablet for retention or a quota", "tablet_id", tabletID, "err", err)
	}
	return t.Contents(max(version, through))
}

// flushRetry is how long a tablet waits after a failed flush.
const flushRetry = 5 * time.Second

func (e *Engine) runFlush(ctx context.Context) error {
	for e.flush.Await(ctx) {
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
		if err := e.roots.Err(); err != nil {
			return err
		}
	}
	return nil
}

// backlogs is the engine as package compaction sees it.
type backlogs struct{ e *Engine }

// Compact implements compaction.Tablets.
func (b backlogs) Compact(ctx context.Context, id int64, sizes tablet.Sizes) (bool, error) {
	t := b.e.tablets.get(id)
	if t == nil {
		return false, nil
	}
	did, err := t.Compact(ctx, sizes)
	b.e.failures.note(ctx, failureKey{Compacting, t.PartitionID, id, sizes.Above}, err)
	return did, err
}

// Err implements compaction.Tablets.
func (b backlogs) Err() error { return b.e.roots.Err() }

// Rowsets implements compaction.Tablets.
func (b backlogs) Rowsets(id int64) (all, inline int) {
	if t := b.e.tablets.get(id); t != nil {
		return t.Rowsets()
	}
	return 0, 0
}

// Backlog implements compaction.Tablets.
func (b backlogs) Backlog(id int64) int {
	if t := b.e.tablets.get(id); t != nil {
		return t.Backlog()
	}
	return -1
}
