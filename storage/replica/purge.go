package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/storage/pk"
	"dorisgo/storage/tablet"
)

// purgeWait bounds the wait of a purge for its version, and for the end of a clone.
const purgeWait = time.Minute

// PurgeFiles rewrites the local rowsets without the values that are deleted or replaced at a version, and calls rest after each
// step. It waits for that version to become visible, and for other merges. It rewrites a file at most once for each reason.
func (t *Replica) PurgeFiles(ctx context.Context, version int64, rest func()) error {
	for deadline := time.Now().Add(purgeWait); !t.Dropped(); {
		published, visible := t.env.Versions(t.PartitionID)
		t.mu.Lock()
		ready := t.belowHole(min(published, visible)) >= version && !t.cloning
		t.mu.Unlock()
		var did, waits bool
		var err error
		if ready {
			deadline = time.Now().Add(purgeWait)
			did, waits, err = t.purgeStep(ctx, version)
		}
		switch {
		case err != nil || ready && !did && !waits:
			return err
		case did:
			rest()
		case time.Now().After(deadline):
			return doriserr.New(doriserr.Blocked, "tablet %d lacks version %d here, or is being repaired", t.TabletID, version)
		case !retry.Sleep(ctx, rewritePoll):
			return context.Cause(ctx)
		}
	}
	return nil
}

// purgeStep does one merge or flush. If there is none, waits says that another merge is in the way.
func (t *Replica) purgeStep(ctx context.Context, version int64) (did, waits bool, err error) {
	room, flush := t.mergeRoom(tablet.Sizes{}), false
	waits = true // for a clone that has just begun
	did, err = t.compactPicked(ctx, func() ([]*tablet.Rowset, mergeFunc) {
		// A DELETE is flushed only after it was applied, and inline rowsets keep files from being neighbours.
		inputs, run := t.graph.HidingFile(version), t.compactRun
		switch {
		case inputs != nil && inputs[0].Dead == 0:
			run = t.applyDeletes
		case inputs != nil:
		case t.graph.InlineHides(version) && t.graph.InlineRun(version, t.env.FlushMaxBytes) != nil:
			flush = true
		default:
			inputs = t.graph.ReplacingFiles(version)
		}
		waits = slices.ContainsFunc(inputs, func(rs *tablet.Rowset) bool { return rs.Merging })
		if waits {
			return nil, nil
		}
		return inputs, func(ctx context.Context, inputs []*tablet.Rowset) error {
			if bytes := fileBytes(inputs); bytes > room {
				return doriserr.New(doriserr.ExceededLimit, "storage root %s has too little room to rewrite %d MB: free disk space", t.Root.Path, bytes>>20+1)
			}
			return t.inTurn(ctx, func() error { return run(ctx, inputs) })
		}
	})
	if flush {
		return true, false, t.inTurn(ctx, func() error { return t.Flush(ctx) })
	}
	return did, waits, err
}

// SweepThrough gives up the rowsets that were replaced by some time, and reads by key below a version. It reports whether
// a reader keeps one of those rowsets.
func (t *Replica) SweepThrough(replacedBy time.Time, version int64) (kept bool, _ error) {
	err := t.sweepRowsets(replacedBy)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rec.Dropped() {
		return false, err
	}
	if t.graph.Unique() {
		err = errors.Join(err, t.trimIndex(min(version, t.mergeLimit(), t.graph.Last())))
	}
	return t.graph.Keeps(replacedBy.UnixMilli()), err
}

// HasDeletes reports whether the key index has a delete above a version.
func (t *Replica) HasDeletes(above int64) (found bool, _ error) {
	live := t.ViewLive()
	index, err := live.IndexView()
	if err != nil {
		return false, errors.Join(err, live.Close())
	}
	err = index.Deletes(above, func(_, _ []byte) error {
		found = true
		return nil
	})
	return found, errors.Join(err, index.Close(), live.Close())
}

// PurgeRuns is keyrun.Set.MergeThrough, if the key index has runs.
func (t *Replica) PurgeRuns(ctx context.Context, version, forget int64) error {
	for t.Index().Runs.Len() > 0 {
		var waits bool
		_, err := t.mergeRuns(ctx, func(x pk.Index, check func() error) (did bool, err error) {
			waits, err = x.Runs.MergeThrough(version, forget, t.mergeRoom(tablet.Sizes{}), check)
			return !waits, err
		})
		if err != nil || !waits {
			return err
		}
		if !retry.Sleep(ctx, rewritePoll) {
			return context.Cause(ctx)
		}
	}
	return nil
}
