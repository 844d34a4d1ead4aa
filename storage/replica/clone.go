package replica

import (
	"cmp"
	"context"
	"io"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/storage/disk"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// ViewForClone pins what another backend lacks of the tablet, whose partition is published through a
// version here. That backend's rowsets can be cut after any of the versions ends, which are ascending and
// begin with 1. It keeps as many as it can: those through keep, which ends a rowset here as well, since
// after a rollback of the metadata it may have versions that no other replica has.
//
// The view goes as far as the replica is gap-free, visible or not. doriserr.VersionGone says that this
// is less than least. A UNIQUE tablet is cloned whole: the other backend may hold dead rows whose marks
// were swept here.
func (t *Replica) ViewForClone(published int64, ends []int64, least int64) (_ *View, keep int64, _ error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rec.Dropped() {
		return nil, 0, DroppedError("tablet", t.TabletID)
	}
	through := t.rec.GapFree(published)
	rowsets, ok := t.graph.Capture(through)
	if through < least || !ok {
		return nil, 0, NoSourceError(t.TabletID, through, least)
	}
	if t.graph.Unique() {
		if last := t.graph.Last(); last > through {
			return nil, 0, NoSourceError(t.TabletID, through, last) // the index cannot go back
		}
		ends = nil
	}
	keep = 1
	for _, end := range ends {
		if tablet.Ended(rowsets, end) {
			keep = max(keep, end)
		}
	}
	rowsets = slices.DeleteFunc(rowsets, func(rs *tablet.Rowset) bool { return rs.Start <= keep })
	return t.view(rowsets, through), keep, nil
}

// NoSourceError says that this backend has too few versions to be the source of a clone.
func NoSourceError(tabletID, through, least int64) error {
	return doriserr.New(doriserr.VersionGone, "cannot clone tablet %d from this backend: it has versions up to %d, not %d",
		tabletID, through, least)
}

// Clone is a clone into a replica: what the replica had at the start, and what has arrived since.
// It belongs to one goroutine.
type Clone struct {
	Replica *Replica
	// Hole and Through are as in Info, and Least is the version that the source must have.
	Hole, Through, Least int64
	// Ends are the versions, ascending, after which the source's rowsets can begin.
	Ends []int64
	// supersededBy is as in record.Tablet.
	supersededBy int64
	// Adopts says that the clone replaces the rowsets even if the replica lacks nothing.
	Adopts bool

	// Rowsets have arrived, in order. Data has the rows of the inline ones and the sums of the files.
	Rowsets []*tablet.Rowset
	Data    map[rowset.ID][]byte
	Columns disk.NewColumns
	// Index is the next generation of the key index. HasIndex says that all of it has arrived.
	Index    pk.Index
	HasIndex bool
	// replayed are the replica's own rowsets that Replay has added to Index.
	replayed []*tablet.Rowset
	// MayBeDurable says that records may name all this, so that it must not be removed.
	MayBeDurable bool
}

// BeginClone stops the replica's flushes and compactions until End. A second clone at the same
// time is doriserr.Blocked.
func (t *Replica) BeginClone() (*Clone, error) {
	published, _ := t.env.Versions(t.PartitionID)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.cloning {
		return nil, doriserr.New(doriserr.Blocked, "tablet %d is already being cloned", t.TabletID)
	}
	t.cloning, t.clonesFrom = true, t.graph.Last()+1
	through := t.rec.GapFree(published)
	ends := t.graph.Ends(through)
	if t.rec.Superseded() {
		ends = []int64{1}
	}
	return &Clone{
		Replica: t, Hole: t.rec.Hole, Through: through, Least: max(t.graph.Last(), t.rec.SupersededAt), Ends: ends, supersededBy: t.rec.SupersededBy,
		Data: map[rowset.ID][]byte{}, Columns: disk.NewColumns{}, Index: t.index(t.indexGen + 1),
	}, nil
}

// NewID is Env.NewID.
func (c *Clone) NewID(id *rowset.ID) error { return c.Replica.env.NewID(id) }

// ImportIndex takes a key index of so many bytes. A large one that is sorted becomes a run: in Pebble it would stall the
// writes of all tablets, and then slow the publishes that the replica has to catch up with.
func (c *Clone) ImportIndex(r io.Reader, bytes int64, sorted bool) error {
	t := c.Replica
	if sorted && bytes >= int64(t.env.Keys.InlineBytes) && t.env.Keys.MayUseRuns() {
		if err := t.Root.AllowKeyRuns(); err != nil {
			return err
		}
		c.Index.Runs = t.newRuns(c.Index)
	}
	err := c.Index.Import(r)
	c.HasIndex = err == nil
	return err
}

// Replay adds to the key index, which has arrived at the version through, the later rowsets of a view of the replica.
// A further call continues after them. After an error the clone must be given up.
func (c *Clone) Replay(ctx context.Context, v *View, through int64, entries map[int64]*record.Entry) error {
	if n := len(c.replayed); n > 0 {
		through = c.replayed[n-1].End
	}
	later := slices.DeleteFunc(slices.Clone(v.Rowsets), func(rs *tablet.Rowset) bool { return rs.End <= through })
	if !rowio.Replayable(later, entries) {
		return c.errChanged()
	}
	if runs := c.Index.Runs; runs != nil { // their own Apply has no effect before the switch
		own := runs.Apply
		runs.Apply = c.Index.Apply
		defer func() { runs.Apply = own }()
	}
	c.replayed = append(c.replayed, later...)
	return v.NoteDamage(v.Replay(ctx, c.Index, later, entries))
}

func (c *Clone) errChanged() error {
	return doriserr.New(doriserr.VersionGone, "tablet %d was merged or repaired while its key index was copied", c.Replica.TabletID)
}

// FirstNeededEntry is the first version whose publish entry the replica needs to heal or for Clone.Replay, 0 if it needs none.
func (t *Replica) FirstNeededEntry() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.cloning && t.rec.Hole == 0 && t.graph.Unique() {
		return t.clonesFrom
	}
	return t.resumeAt()
}

// End lets the replica merge again.
func (c *Clone) End() {
	t := c.Replica
	t.mu.Lock()
	t.cloning = false
	t.noteWrite()
	t.mu.Unlock()
	t.WantMerges()
}

// Entries says which versions the partition has entries of on the replica's root: those above Floor, up to Through.
type Entries struct{ Floor, Through int64 }

// Switch replaces the replica's rowsets after the version keep by those that have arrived, which reach
// the version through, in one synced batch. It reports false if the replica lacks nothing any more.
// The engine's locks for a change of the record and the key index are held.
func (c *Clone) Switch(keep, through int64, entries Entries) (bool, error) {
	t := c.Replica
	published, _ := t.env.Versions(t.PartitionID)
	t.mu.Lock()
	defer t.mu.Unlock()
	have := t.rec.GapFree(published)
	if t.rec.Hole == 0 && have >= through && !c.Adopts {
		return false, nil
	}
	if t.rec.SupersededBy != c.supersededBy {
		return false, doriserr.New(doriserr.VersionGone, "tablet %d was salvaged during the clone", t.TabletID)
	}
	old, ok := t.graph.Between(keep, through)
	if !ok || keep > have {
		return false, doriserr.New(doriserr.VersionGone, "tablet %d has changed: version %d no longer begins a rowset", t.TabletID, keep)
	}
	reach, err := c.reach(through, have, max(entries.Floor, t.rec.Base))
	if err := cmp.Or(err, c.check(keep, through)); err != nil {
		return false, err
	}
	rec, now := t.rec, t.env.Now().UnixMilli()
	rec.Cloned = reach
	rec.Hole = 0
	rec.Added = false
	rec.SupersededBy, rec.SupersededAt = 0, 0
	if reach < entries.Through {
		rec.Hole = reach + 1 // the engine checks whether it lacks that version
	}
	c.MayBeDurable = true // also if the commit fails
	err = t.runs.Detach(func() error { return t.Root.WriteSync(func(b *record.Batch) { c.put(b, rec, old, now) }) })
	if err != nil {
		return false, err
	}
	t.graph.Switch(keep, through, c.Rowsets, now)
	t.rec, t.recorded, t.runs = rec, true, c.Index.Runs
	t.series = nil
	t.recount()
	if c.HasIndex {
		t.indexGen++
		t.marksSwept = false
		if err := t.recountDead(); err != nil {
			return false, t.Root.Fail(err.Error())
		}
	}
	return true, nil
}

// reach returns the version through which the switch leaves the replica gap-free, or refuses a clone that ends too early.
// The replica is gap-free through have, and only a clone can bring it the versions through least.
func (c *Clone) reach(through, have, least int64) (int64, error) {
	id, graph := c.Replica.TabletID, &c.Replica.graph
	if later, _ := graph.After(through); c.Adopts && (c.HasIndex || graph.Unique()) && !slices.Equal(later, c.replayed) {
		return 0, c.errChanged()
	}
	// A replica stays in service while it adopts, and keeps the rowsets that were published meanwhile.
	if c.Adopts && c.Replica.rec.Hole == 0 && !tablet.Straddled(slices.Collect(graph.Live()), through) {
		through = max(through, have)
	}
	switch {
	case through < have:
		return 0, doriserr.New(doriserr.VersionGone, "a clone of tablet %d up to version %d is useless: it already has version %d", id, through, have)
	case through < graph.Last():
		return 0, doriserr.New(doriserr.VersionGone, "a clone of tablet %d up to version %d would drop version %d", id, through, graph.Last())
	case through < least:
		return 0, doriserr.New(doriserr.VersionGone, "a clone of tablet %d up to version %d would leave a gap: it must reach version %d", id, through, least)
	}
	return through, nil
}

// check refuses rowsets that do not fit, before anything is committed.
func (c *Clone) check(keep, through int64) error {
	id, graph := c.Replica.TabletID, &c.Replica.graph
	switch {
	case len(c.Rowsets) > 0 && c.Rowsets[len(c.Rowsets)-1].End > through:
		return corrupt("a clone of tablet %d up to version %d has rowsets above that version", id, through)
	case len(c.Rowsets) > 0 && pk.Unique(c.Rowsets[0].Columns) && (!c.HasIndex || keep != 1):
		return corrupt("a clone of tablet %d lacks its key index or its first rowsets", id)
	}
	if err := graph.CheckSwitch(keep, c.Rowsets); err != nil {
		return corrupt("cannot switch to the clone of tablet %d: %v", id, err)
	}
	return nil
}

func (c *Clone) put(b *record.Batch, rec record.Tablet, old []*tablet.Rowset, nowMs int64) {
	t := c.Replica
	b.PutTablet(t.TabletID, rec)
	if c.HasIndex || t.graph.Unique() { // no index arrives if the source never had rows
		b.Check(t.index(t.indexGen).Clear(b.Batch))
	}
	if c.HasIndex {
		b.Put(record.Key(record.KeyIndexGen, t.TabletID), record.EncodeNumber(t.indexGen+1))
	}
	c.Columns.Put(t.Root, b)
	for _, rs := range old {
		b.Replace(rec.Gen, rs.Record, rowset.ID{}, nowMs)
	}
	for _, rs := range c.Rowsets {
		b.PutLive(rec.Gen, &rs.Record)
		b.PutData(&rs.Record, c.Data[rs.ID])
	}
}
