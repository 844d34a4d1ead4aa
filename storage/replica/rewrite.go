package replica

import (
	"context"
	"fmt"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// rewritePoll is how often RewriteFiles looks again at files that cannot be merged yet.
const rewritePoll = 100 * time.Millisecond

// RewriteFiles merges each of the replica's present local files by itself if it is outdated, so that it
// is written as it would be now. It waits for files that are being merged, or are not visible yet.
func (t *Replica) RewriteFiles(ctx context.Context, outdated func(rowfile.File) (bool, error)) error {
	t.mu.Lock()
	r := &fileRewrite{t: t, outdated: outdated, last: t.graph.Last(), done: map[[3]int64]bool{}}
	t.mu.Unlock()
	for {
		did, waits, err := r.step(ctx)
		switch {
		case t.Dropped():
			return nil
		case err != nil:
			return fmt.Errorf("cannot rewrite the files of tablet %d: %w", t.TabletID, err)
		case did:
		case !waits:
			return nil
		case !retry.Sleep(ctx, rewritePoll):
			return context.Cause(ctx)
		}
	}
}

// fileRewrite is one call of RewriteFiles.
type fileRewrite struct {
	t        *Replica
	outdated func(rowfile.File) (bool, error)
	// last is the newest version at the start. Later files are up to date.
	last int64
	// done has the placeOf each file that was visited. Its rewritten form has the same place.
	done map[[3]int64]bool
}

func placeOf(rs *tablet.Rowset) [3]int64 { return [3]int64{rs.Start, rs.End, int64(rs.Seq)} }

// step deals with one file. If there is none, waits says that some are left for later.
func (r *fileRewrite) step(ctx context.Context) (did, waits bool, err error) {
	t := r.t
	t.compactMu.RLock()
	defer t.compactMu.RUnlock()
	t.mu.Lock()
	rs, waits, err := r.next()
	if rs == nil {
		t.mu.Unlock()
		return false, waits, err
	}
	inputs := []*tablet.Rowset{rs}
	ctx, release := t.beginMerge(ctx, inputs)
	t.mu.Unlock()
	defer release()
	r.done[placeOf(rs)] = true
	old, err := r.outdated(t.Store.File(rs))
	if err != nil || !old {
		return true, false, t.NoteDamage(err)
	}
	return true, false, t.compactRun(ctx, inputs)
}

// next is the file to look at. t.mu is held.
func (r *fileRewrite) next() (_ *tablet.Rowset, waits bool, _ error) {
	t := r.t
	if err := t.checkReadable(r.last); err != nil {
		return nil, false, err
	}
	limit := t.mergeLimit()
	for rs := range t.graph.Live() {
		switch {
		case rs.Kind != rowset.File || rs.Cold() || rs.Start > r.last || r.done[placeOf(rs)]:
		case rs.Merging || rs.End > limit || t.cloning:
			waits = true
		default:
			return rs, false, nil
		}
	}
	return nil, waits, nil
}
