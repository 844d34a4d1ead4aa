package replica

import (
	"errors"
	"slices"
	"time"

	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Sweep removes the rowsets that were replaced more than Env.StaleSweep ago and that no view holds, the
// delete marks of their rows, and the entries of the key index that were replaced as long ago.
func (t *Replica) Sweep() error {
	t.dropIdleSeries()
	return errors.Join(t.sweepRowsets(t.env.Now().Add(-max(t.env.StaleSweep, 0))), t.sweepMarks(), t.sweepIndex())
}

func (t *Replica) sweepRowsets(replacedBy time.Time) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	gone := t.graph.Sweep(replacedBy.UnixMilli())
	if len(gone) == 0 || t.rec.Dropped() {
		return nil
	}
	t.marksSwept = false
	return t.Root.Write(func(b *record.Batch) {
		for _, rs := range gone {
			b.RemoveReplaced(t.rec.Gen, &rs.Record)
		}
		files := slices.DeleteFunc(gone, func(rs *tablet.Rowset) bool { return rs.Kind != rowset.File })
		b.Then(func() {
			t.Root.AfterDurable(func() {
				for _, rs := range files {
					t.Store.Remove(rs.ID)
				}
			})
		})
	})
}

// sweepMarks removes the marks of rows that no readable rowset holds any more.
func (t *Replica) sweepMarks() error {
	t.mu.Lock()
	if t.marksSwept || t.rec.Dropped() || !t.graph.Unique() {
		t.mu.Unlock()
		return nil
	}
	t.marksSwept = true
	kept, last, x := t.graph.Oldest(), t.graph.Last(), t.index(t.indexGen)
	t.mu.Unlock()
	holder, purged := tablet.Holders(kept), int64(0)
	for _, rs := range kept {
		purged = max(purged, rs.Purged)
	}
	// Rowsets of the last version and of later ones may be missing from kept.
	return x.Sweep(purged, func(row pk.Row, died int64) bool { return row.Version < last && holder(row, died) == nil })
}

// visibleAt says that a version was visible at a time.
type visibleAt struct{ version, ms int64 }

// sweepIndex gives up reads by key below the version that was visible StaleSweep ago, and
// measures what is left.
func (t *Replica) sweepIndex() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rec.Dropped() || !t.graph.Unique() {
		return nil
	}
	now, visible, oldest := t.env.Now().UnixMilli(), min(t.mergeLimit(), t.graph.Last()), int64(0)
	t.visibleSince = append(t.visibleSince, visibleAt{visible, now})
	for len(t.visibleSince) > 0 && now-t.visibleSince[0].ms >= t.env.StaleSweep.Milliseconds() {
		oldest, t.visibleSince = min(t.visibleSince[0].version, visible), t.visibleSince[1:]
	}
	return t.trimIndex(oldest)
}

// trimIndex gives up reads by key below a version. t.mu is held.
func (t *Replica) trimIndex(oldest int64) error {
	x, b := t.index(t.indexGen), t.Root.DB.NewBatch()
	defer b.Close()
	err := errors.Join(t.measureIndex(), x.Trim(b, oldest))
	if err == nil && !b.Empty() {
		err = t.Root.Apply(b)
	}
	if err == nil && t.runs != nil {
		t.runs.Trimmed(oldest)
	}
	return err
}
