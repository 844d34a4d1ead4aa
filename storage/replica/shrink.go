package replica

import (
	"context"
	"errors"

	"dorisgo/storage/compaction"
	"dorisgo/storage/tablet"
)

// Contents are the replica's at a visible version. Its key index counts as Shrink last left it.
func (t *Replica) Contents(version int64) (tablet.Contents, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.graph.Contents(t.smallMerges(version))
	if t.keys.version >= min(version, t.graph.Last()) {
		c.Bytes += t.keys.bytes
	}
	c.MostBytes += t.keys.bytes
	return c, t.checkReadable(version)
}

// Shrink frees the space that flushes and merges can free, and returns the version through which it
// did. Later rows are left alone, so it ends however fast they come. After an error it does the rest.
func (t *Replica) Shrink(ctx context.Context) (version int64, err error) {
	limit := func() int64 {
		t.mu.Lock()
		defer t.mu.Unlock()
		return t.mergeLimit()
	}
	// A DELETE keeps its neighbours apart until it is flushed, and is flushed only after it was applied.
	err = t.shrinkFiles(ctx, limit(), func() []*tablet.Rowset { return nil })
	if t.nextFlush(limit()) != nil {
		err = errors.Join(err, t.inTurn(ctx, func() error { return t.Flush(ctx) }))
	}
	version = limit()
	_, series := t.timeSeries()
	errFiles := t.shrinkFiles(ctx, version, func() []*tablet.Rowset {
		if inputs := t.restRun(version, series); inputs != nil {
			return inputs
		}
		return t.graph.ShrinkRun(t.smallMerges(version))
	})
	return version, errors.Join(err, errFiles, t.shrinkKeys(ctx, version))
}

// shrinkFiles applies the DELETEs through a version, and merges all that next picks under t.mu.
func (t *Replica) shrinkFiles(ctx context.Context, version int64, next func() []*tablet.Rowset) (err error) {
	for did := true; did; {
		room := t.mergeRoom(tablet.Sizes{})
		did, err = t.compactPicked(ctx, func() ([]*tablet.Rowset, mergeFunc) {
			inputs, run := next(), t.compactRun
			if rs := t.graph.Unclean(version); rs != nil {
				inputs, run = []*tablet.Rowset{rs}, t.applyDeletes
			}
			// A merge above a new hole would be given up, and picked again.
			if t.mergeLimit() < version || !compaction.Small.Has(inputs) && fileBytes(inputs) > room {
				return nil, nil
			}
			return inputs, func(ctx context.Context, inputs []*tablet.Rowset) error {
				return t.inTurn(ctx, func() error { return run(ctx, inputs) })
			}
		})
	}
	return err
}

// keysSize is what the current entries of a key index took on disk at a version.
type keysSize struct{ version, bytes int64 }

func (t *Replica) shrinkKeys(ctx context.Context, version int64) error {
	t.mu.Lock()
	due, x := t.graph.Unique() && t.keys.version < t.graph.Last(), t.index(t.indexGen)
	t.mu.Unlock()
	if !due {
		return nil
	}
	if runs := x.Runs.Bytes(); 100*runs.Live < 99*runs.All { // as for a file, less is not worth a merge
		x.Runs.Purge(version)
	}
	bytes, err := x.KeyBytes()
	if err != nil {
		return err
	}
	// Pebble must never meet a full disk. Without room, the replaced entries cannot be freed, and count.
	compacts := bytes <= t.mergeRoom(tablet.Sizes{}) && !t.Root.Full()
	if compacts {
		if err := t.inTurn(ctx, func() error { return x.CompactKeys(ctx) }); err != nil {
			return err
		}
		if bytes, err = x.KeyBytes(); err != nil {
			return err
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if bytes > 0 || compacts { // else the entries may still be in Pebble's log, and the next Shrink has to look again
		t.keys = keysSize{version, bytes}
	}
	return t.measureIndex()
}

// inTurn runs one step of a Shrink. An engine runs one at a time, which bounds their memory and CPU.
func (t *Replica) inTurn(ctx context.Context, step func() error) error {
	select {
	case t.env.Shrinking <- struct{}{}:
		defer func() { <-t.env.Shrinking }()
		return step()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
