package storage

import (
	"context"
	"slices"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/disk"
	"dorisgo/storage/replica"
)

const (
	healEvery = 2 * time.Second
	// healShare bounds the time that a tablet which stays damaged is read for, to one part in so many.
	healShare = 50
)

// runHeal looks again at the tablets that are damaged, and at the files that could not be read.
func (e *Engine) runHeal(ctx context.Context) error {
	for due := map[int64]time.Time{}; retry.Sleep(ctx, healEvery); {
		for _, r := range e.roots {
			_ = r.RecheckUnreadable(func() bool { return e.allReplaceable(ctx, r) }) // the root reports what it finds
		}
		next := map[int64]time.Time{}
		for _, t := range e.tablets.sorted() {
			if t.Hole() == 0 {
				continue
			}
			start := time.Now()
			if start.Before(due[t.TabletID]) {
				next[t.TabletID] = due[t.TabletID]
				continue
			}
			err := e.heal(ctx, t)
			if err == nil || ctx.Err() != nil {
				continue
			}
			if _, told := due[t.TabletID]; !told {
				e.opts.Logger.Warn("a damaged tablet stays out of service", "tablet_id", t.TabletID, "err", err)
			}
			next[t.TabletID] = start.Add(healShare * time.Since(start))
		}
		due = next
	}
	return nil
}

// allReplaceable reports whether other backends have all tablets of a root complete.
func (e *Engine) allReplaceable(ctx context.Context, r *disk.Root) bool {
	ids, err := e.opts.Replaceable(ctx)
	return err == nil && !slices.ContainsFunc(e.tablets.sorted(), func(t *replica.Replica) bool {
		_, found := slices.BinarySearch(ids, t.TabletID)
		return t.Root == r && !t.Dropped() && !found
	})
}

// heal puts a tablet back into service whose damaged rowsets are sound again, and publishes what
// has come meanwhile. The error says which one is not.
func (e *Engine) heal(ctx context.Context, t *replica.Replica) error {
	suspects, unpin := t.PinSuspects()
	defer unpin()
	if len(suspects) == 0 || t.Root.Err() != nil {
		return nil
	}
	if loss, err := t.IndexLoss(); loss != nil || err != nil {
		return err // RebuildIndex comes first
	}
	if err := t.Reader().Check(ctx, suspects...); err != nil {
		return t.NoteDamage(err)
	}
	part := e.partition(t.PartitionID)
	defer part.lockWithIndex()()
	if loss, err := t.IndexLoss(); loss != nil || err != nil {
		return err
	}
	cleared := t.ClearSuspects(suspects)
	if !cleared || t.Detached.Load() {
		return nil
	}
	if hole := t.ResumeAt(); hole != 0 { // or else only a publish has met the damage
		if err := part.setHoleSync(t, hole, nil); err != nil {
			return err
		}
	}
	e.opts.Logger.Warn("the damaged data of a tablet are sound again", "tablet_id", t.TabletID, "root", t.Root.Path)
	defer t.WantMerges()
	return part.fill(t)
}
