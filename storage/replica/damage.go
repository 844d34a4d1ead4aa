package replica

import (
	"context"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Damage puts a replica's hole below rowsets that it has. If their data are sound again, because a
// read failed only once or a file was put back, the hole moves up to where publishing had stopped.

// NoteDamage is Env.NoteDamage.
func (t *Replica) NoteDamage(err error) error { return t.env.NoteDamage(t, err) }

// MarkDamaged notes in memory that a rowset is damaged. It reports false if that does not matter,
// because the rowset is replaced or the replica dropped.
func (t *Replica) MarkDamaged(rs *tablet.Rowset) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	live := rs.Live() && !t.rec.Dropped()
	rs.Damaged = rs.Damaged || live
	return live
}

// StopAt moves the hole down to a damaged rowset, and reports whether it was above. That changes
// only memory, so that reads stop even if the disk refuses the Save that must follow.
func (t *Replica) StopAt(rs *tablet.Rowset, published int64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.belowHole(rs.Start) < rs.Start {
		return false
	}
	// The base keeps how far the replica had come, for ResumeAt.
	t.rec.Base, t.rec.Hole = max(t.rec.Base, t.rec.GapFree(published)), rs.Start
	t.noteChange()
	return true
}

// ResumeAt is the first version that the replica may lack besides its damaged rowsets, and 0 unless
// damage is what keeps it out of service.
func (t *Replica) ResumeAt() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.resumeAt()
}

func (t *Replica) resumeAt() int64 {
	if !t.mayRecover() || t.graph.Last() < t.rec.Hole {
		return 0
	}
	return max(t.graph.Last(), t.rec.Base, t.rec.Cloned) + 1
}

// mayRecover reports whether the replica has a hole that something other than a clone may close. t.mu is held.
func (t *Replica) mayRecover() bool { return t.rec.Hole != 0 && !t.rec.Added && !t.rec.Dropped() }

// FillableHole is the replica's hole if publishing the missing versions can close it, or else 0.
func (t *Replica) FillableHole() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.mayRecover() || t.rec.Superseded() || t.rec.Hole <= max(t.graph.Last(), t.rec.Base) {
		return 0
	}
	return t.rec.Hole
}

// suspects are the rowsets whose damage keeps the replica out of service. After a start, only the
// hole shows which one that is. t.mu is held.
func (t *Replica) suspects() []*tablet.Rowset {
	if !t.mayRecover() || t.rec.Superseded() {
		return nil
	}
	return slices.DeleteFunc(slices.Collect(t.graph.Live()), func(rs *tablet.Rowset) bool { return !rs.Damaged && rs.Start != t.rec.Hole })
}

// PinSuspects returns the rowsets whose damage keeps the replica out of service, and keeps them until unpin.
func (t *Replica) PinSuspects() (_ []*tablet.Rowset, unpin func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	suspects := t.suspects()
	return suspects, t.pin(suspects)
}

// ClearSuspects notes that the rowsets of PinSuspects are sound. It reports false if they are not
// the only suspects any more.
func (t *Replica) ClearSuspects(sound []*tablet.Rowset) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	same := slices.Equal(t.suspects(), sound)
	for _, rs := range sound {
		rs.Damaged = rs.Damaged && !same
	}
	return same
}

// Check reads all rowsets that are not known to be damaged, and compares them with their checksums.
func (t *Replica) Check(ctx context.Context) error {
	rowsets, unpin := t.pinSound()
	defer unpin()
	return t.NoteDamage(t.Reader().Check(ctx, rowsets...))
}

// MakeSums gives the files of earlier releases the sums that they lack, so that no query has to.
func (t *Replica) MakeSums(ctx context.Context) (err error) {
	rowsets, unpin := t.pinSound()
	defer unpin()
	for i := 0; i < len(rowsets) && err == nil; i++ {
		if rowsets[i].Kind == rowset.File {
			_, err = t.Store.Sums(ctx, rowsets[i])
		}
	}
	return t.NoteDamage(err)
}

func (t *Replica) pinSound() (_ []*tablet.Rowset, unpin func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	sound := slices.DeleteFunc(slices.Collect(t.graph.Live()), func(rs *tablet.Rowset) bool { return t.rec.Dropped() || rs.Damaged })
	return sound, t.pin(sound)
}

// keepSums is rowio.Store.KeepSums.
func (t *Replica) keepSums(rs *tablet.Rowset, sums []byte) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rec.Dropped() || t.graph.Get(rs.ID) == nil {
		return nil // nothing would remove them
	}
	return t.Root.Write(func(b *record.Batch) { b.PutData(&rs.Record, sums) })
}

// ChangedError says that a replica has changed since it was examined.
func ChangedError(tabletID int64) error {
	return doriserr.New(doriserr.Conflict, "tablet %d has changed meanwhile: try again", tabletID)
}

// ReplaceByEmpty puts a file without rows into the place of a damaged rowset. Once the file is written,
// lock takes the engine's locks for a change of the record and the key index, and setAside moves the old
// file away. The same batch notes that a key index must be rebuilt. No lock of the engine is held.
func (t *Replica) ReplaceByEmpty(ctx context.Context, rs *tablet.Rowset, lock func() (unlock func()), setAside func() error) error {
	inputs := []*tablet.Rowset{rs}
	out, err := t.mergeOutput(inputs)
	if err != nil {
		return err
	}
	sums, err := t.Store.WriteEmpty(ctx, &out.Record)
	if err != nil {
		return err
	}
	unlock := lock()
	defer unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	rec, resume := t.rec, t.resumeAt()
	if resume == 0 || rec.Superseded() || !rs.Damaged || !t.graph.Replaceable(inputs) {
		err = ChangedError(t.TabletID)
	} else {
		err = setAside()
	}
	if err != nil {
		t.Store.Remove(out.ID)
		return err
	}
	return t.Root.WriteSync(func(b *record.Batch) {
		if t.graph.Unique() {
			out.Purged, rec.Hole = max(t.graph.Last(), rs.Purged), 2
			b.Check(t.index(t.indexGen).Lose(b.Batch, nil, resume))
		}
		b.PutTablet(t.TabletID, rec)
		b.Then(func() { t.rec = rec })
		t.replace(b, inputs, out, sums)
	})
}
