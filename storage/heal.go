package storage

import (
	"context"
	"slices"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/storage/tablet"
)

// Damage puts a tablet's hole below rowsets that it has. If their data are sound again, because a
// read failed only once or a file was put back, the hole moves up to where publishing had stopped.

// resumeAt is the first version that a tablet may lack besides its damaged rowsets, and 0 unless
// damage is what keeps it out of service. t.mu is held.
func (t *tabletState) resumeAt() int64 {
	if t.Hole == 0 || t.Added || t.DroppedMs != 0 || t.graph.Last() < t.Hole {
		return 0
	}
	return max(t.graph.Last(), t.Base, t.Cloned) + 1
}

const (
	healEvery = 2 * time.Second
	// healShare bounds the time that a tablet which stays damaged is read for, to one part in so many.
	healShare = 50
)

// runHeal looks again at the tablets that are damaged.
func (e *Engine) runHeal(ctx context.Context) error {
	for due := map[int64]time.Time{}; retry.Sleep(ctx, healEvery); {
		next := map[int64]time.Time{}
		for _, t := range e.tablets.sorted() {
			start := time.Now()
			if start.Before(due[t.id]) {
				next[t.id] = due[t.id]
				continue
			}
			err := t.heal(ctx)
			if err == nil || ctx.Err() != nil {
				continue
			}
			if _, told := due[t.id]; !told {
				e.opts.Logger.Warn("a damaged tablet stays out of service", "tablet_id", t.id, "err", err)
			}
			next[t.id] = start.Add(healShare * time.Since(start))
		}
		due = next
	}
	return nil
}

// heal puts a tablet back into service whose damaged rowsets are sound again, and publishes what
// has come meanwhile. The error says which one is not.
func (t *tabletState) heal(ctx context.Context) error {
	t.mu.Lock()
	suspects := t.suspects()
	t.ref(suspects)
	t.mu.Unlock()
	defer t.unref(suspects)
	if len(suspects) == 0 || t.root.Err() != nil {
		return nil
	}
	if loss, _, err := t.indexLoss(); loss != nil || err != nil {
		return err // RebuildIndex comes first
	}
	if err := t.reader().Check(ctx, suspects...); err != nil {
		return t.noteDamage(err)
	}
	part := t.e.partition(t.PartitionID)
	part.indexMu.Lock()
	defer part.indexMu.Unlock()
	part.mu.Lock()
	defer part.mu.Unlock()
	if loss, _, err := t.indexLoss(); loss != nil || err != nil {
		return err
	}
	t.mu.Lock()
	same, hole := slices.Equal(t.suspects(), suspects), t.resumeAt()
	for _, rs := range suspects {
		rs.Damaged = rs.Damaged && !same
	}
	t.mu.Unlock()
	if !same || t.e.tablets.get(t.id) != t {
		return nil
	}
	if hole != 0 { // or else only a publish has met the damage
		if err := t.setHoleWith(hole, nil); err != nil {
			return err
		}
	}
	t.e.opts.Logger.Warn("the damaged data of a tablet are sound again", "tablet_id", t.id, "root", t.root.Path)
	defer t.wantMerges()
	return part.fill(t)
}

// suspects are the rowsets whose damage keeps a tablet out of service. After a start only the hole
// tells of one. t.mu is held.
func (t *tabletState) suspects() (list []*tablet.Rowset) {
	if t.Hole == 0 || t.Added || t.DroppedMs != 0 {
		return nil
	}
	for rs := range t.graph.Live() {
		if rs.Damaged || rs.Start == t.Hole {
			list = append(list, rs)
		}
	}
	return list
}

// refuseIfDamaged refuses rows for a damaged tablet that no other replica could make visible. The
// frontends do that too, but hear of the damage a heartbeat later.
func (t *tabletState) refuseIfDamaged() error {
	t.mu.Lock()
	damaged := t.resumeAt() != 0
	t.mu.Unlock()
	if damaged && t.e.opts.OnlyReplica != nil && t.e.opts.OnlyReplica(t.id) {
		return corrupt("the only replica of tablet %d is damaged, and takes no rows until it is repaired: see dorisgo cluster status", t.id)
	}
	return nil
}
