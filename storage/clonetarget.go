package storage

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/doriserr"
	"dorisgo/storage/pk"
	"dorisgo/storage/record"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// CloneTarget builds beside a tablet what the tablet lacks, and switches it in
// at once. A crash before that leaves files that no record names. It is used by
// one goroutine; Close is called once, whatever came before.
type CloneTarget struct {
	e       *Engine
	part    *partition
	state   *tabletState
	replica int64
	ends    []int64
	hole    int64
	through int64
	// last is the last version that brought the tablet rows which it published.
	last int64

	rowsets []*tablet.Rowset
	// data are the rows of those rowsets that are inline, and inline their bytes.
	data    map[rowset.ID][]byte
	inline  int64
	columns map[rowset.ColumnsID][]byte
	// made are the files, which nothing names before Finish.
	made []rowset.ID
	// hasIndex says that a whole key index arrived, spareIndex that some of one did
	// and nothing names it.
	hasIndex, spareIndex bool
}

// BeginClone makes ready to clone into a replica, after Jump(base, replica). At
// most one clone of a tablet runs at a time, another is doriserr.Blocked;
// flushes and compactions of the tablet rest meanwhile. doriserr.Conflict says
// that this BE has another replica of the tablet. The caller first checks whether
// the tablet is Complete.
func (e *Engine) BeginClone(ctx context.Context, partitionID, base int64, r TabletReplica) (*CloneTarget, error) {
	if _, err := e.Jump(ctx, partitionID, base, []TabletReplica{r}); err != nil {
		return nil, err
	}
	// A replica that never had rows may be behind anyway.
	part := e.partition(partitionID)
	if err := part.findTablets([]TabletReplica{r}); err != nil {
		return nil, err
	}
	t := e.tablets.get(r.TabletID)
	if t == nil {
		return nil, errDropped("tablet", r.TabletID)
	}
	published := part.published.Load()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.cloning {
		return nil, doriserr.New(doriserr.Blocked, "tablet %d is already being cloned", r.TabletID)
	}
	t.cloning = true
	c := &CloneTarget{
		e: e, part: part, state: t, replica: r.ReplicaID, hole: t.Hole, through: t.gapFree(published), last: t.graph.Last(),
		data: map[rowset.ID][]byte{}, columns: map[rowset.ColumnsID][]byte{},
	}
	c.ends = t.graph.Ends(c.through)
	return c, nil
}

// Complete reports whether the tablet lacks nothing through a version.
func (c *CloneTarget) Complete(version int64) bool { return c.hole == 0 && c.through >= version }

// Least is the version that a source must have to be of use, if version is wanted:
// what the tablet published above its hole goes with the switch, and the metadata
// believe that it has that.
func (c *CloneTarget) Least(version int64) int64 { return max(version, c.last) }

// Through is the version through which the tablet was gap-free at the start.
func (c *CloneTarget) Through() int64 { return c.through }

// Replica is the replica as it is now.
func (c *CloneTarget) Replica() ReplicaInfo {
	info, _ := c.state.info() // the report of a dropped one counts for nothing
	return info
}

// Ends are the versions, ascending, after which the source's rowsets can begin:
// 1 and others through which the tablet is gap-free.
func (c *CloneTarget) Ends() []int64 { return c.ends }

// Add takes the next rowset of the source's, in its order, and its data from r,
// which must end after them. They are checked against the record. A file is
// durable when Add returns, inline rows are kept in memory until Finish; those
// beyond Options.InlineBatchBytes become files.
func (c *CloneTarget) Add(ctx context.Context, rs CloneRowset, r io.Reader) error {
	if len(rs.Record) == 0 {
		return c.addIndex(ctx, rs.Bytes, r)
	}
	rec, err := c.record(rs)
	if err != nil {
		return err
	}
	if err := c.state.root.CheckSpace(rs.Bytes, false); err != nil {
		return err
	}
	if rec.Kind == rowset.File {
		c.data[rec.ID], err = c.state.store.CopyFile(ctx, rec, r)
	} else {
		err = c.addInline(ctx, rec, r)
	}
	if err != nil {
		return fmt.Errorf("cannot clone a rowset of tablet %d: %w", c.state.id, err)
	}
	if rec.Kind == rowset.File {
		c.made = append(c.made, rec.ID)
	}
	c.rowsets = append(c.rowsets, &tablet.Rowset{Record: *rec})
	return nil
}

// record is the one that the rowset gets here: names are never used again, so
// it has a new one.
func (c *CloneTarget) record(rs CloneRowset) (*rowset.Record, error) {
	rec, err := rowset.DecodeRecord(rs.Record)
	if err != nil {
		return nil, err
	}
	rec.Columns, err = rowset.DecodeColumns(rs.Columns)
	if err != nil {
		return nil, err
	}
	if rowset.HashColumns(rs.Columns) != rec.ColumnsID || rec.TabletID != c.state.id || rec.PartitionID != c.part.id ||
		rec.DiskBytes() != rs.Bytes || rec.Start < 2 || rec.Start > rec.End {
		return nil, corrupt("rowset %s arrived with a record that does not match tablet %d", rec.ID, c.state.id)
	}
	if _, known := c.state.root.columns(rec.ColumnsID); !known {
		c.columns[rec.ColumnsID] = rs.Columns
	}
	rec.ReplacedBy, rec.ReplacedAtMs = rowset.ID{}, 0
	return &rec, c.e.newID(&rec.ID)
}

func (c *CloneTarget) addInline(ctx context.Context, rec *rowset.Record, r io.Reader) error {
	// One byte more shows that there are too many.
	data, err := io.ReadAll(io.LimitReader(rowfile.Until(ctx, r), rec.Bytes+1))
	if err != nil {
		return err
	}
	if int64(len(data)) != rec.Bytes || rowset.Checksum(data) != rec.Checksum {
		return corrupt("its data arrived damaged: their length or checksum differs")
	}
	if rec.Delete != nil || c.inline+rec.Bytes <= c.e.opts.InlineBatchBytes {
		c.inline += rec.Bytes
		c.data[rec.ID] = data
		return nil
	}
	c.data[rec.ID], err = c.state.store.WriteEncoded(ctx, rec, data)
	return err
}

// Finish switches what was added into the tablet, durably and in one batch:
// rowsets after the version keep, one of Ends, go, and the added ones, which
// bring the tablet to the version through, take their place. What came
// meanwhile and was not cloned is then published. It returns the version
// through which the tablet is gap-free now, which may be above what is
// published: publishes through it have nothing to add.
//
// It changes nothing and fails with doriserr.VersionGone, so that the clone is
// tried again, if the tablet changed so that keep is not a boundary any more, or if
// through is of no use here; a tablet that was dropped or is another replica now
// is doriserr.StaleEpoch.
func (c *CloneTarget) Finish(ctx context.Context, keep, through int64) (int64, error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	c.part.indexMu.Lock()
	defer c.part.indexMu.Unlock()
	c.part.mu.Lock()
	defer c.part.mu.Unlock()
	if c.part.dropped {
		return 0, errDropped("partition", c.part.id)
	}
	done, err := c.finish(keep, through)
	if err == nil && !done {
		err = c.part.fill(c.state)
	}
	if err != nil {
		return 0, err
	}
	c.state.mu.Lock()
	defer c.state.mu.Unlock()
	return c.state.gapFree(c.part.published.Load()), nil
}

// finish does the switch; done says that none was needed. part.mu is held.
func (c *CloneTarget) finish(keep, through int64) (done bool, err error) {
	c.e.dropMu.RLock()
	defer c.e.dropMu.RUnlock()
	t, h := c.state, c.part.homes[c.state.root.index]
	if h == nil || c.e.tablets.get(t.id) != t || !t.isReplica(c.replica) {
		return false, errDropped("replica of tablet", t.id)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	have := t.gapFree(c.part.published.Load())
	if t.Hole == 0 && have >= through {
		return true, nil
	}
	old, ok := t.graph.After(keep)
	switch {
	case !ok || keep > have:
		return false, doriserr.New(doriserr.VersionGone, "tablet %d has changed: version %d no longer begins a rowset", t.id, keep)
	case through < have:
		return false, doriserr.New(doriserr.VersionGone, "a clone of tablet %d up to version %d is useless: it already has version %d", t.id, through, have)
	case through < t.graph.Last():
		return false, doriserr.New(doriserr.VersionGone, "a clone of tablet %d up to version %d would drop version %d", t.id, through, t.graph.Last())
	case through < max(h.Floor, t.Base):
		return false, doriserr.New(doriserr.VersionGone, "a clone of tablet %d up to version %d would leave a gap: it must reach version %d",
			t.id, through, max(h.Floor, t.Base))
	case len(c.rowsets) > 0 && c.rowsets[len(c.rowsets)-1].End > through:
		return false, corrupt("a clone of tablet %d up to version %d has rowsets above that version", t.id, through)
	case len(c.rowsets) > 0 && pk.Unique(c.rowsets[0].Columns) && (!c.hasIndex || keep != 1):
		return false, corrupt("a clone of tablet %d lacks its key index or its first rowsets", t.id)
	}
	rec := t.Tablet
	rec.Cloned, rec.Hole, rec.Added = through, 0, false
	if through < h.through {
		rec.Hole = through + 1 // fill checks whether it lacks
	}
	return false, c.switchIn(rec, old, keep)
}

// switchIn commits the switch and takes it into memory; t.mu is held. After an
// error the files stay: the batch may be durable.
func (c *CloneTarget) switchIn(rec record.Tablet, old []*tablet.Rowset, keep int64) error {
	t, now := c.state, c.e.opts.Now().UnixMilli()
	b := t.root.DB.NewBatch()
	defer b.Close()
	if err := c.batch(b, rec, old, now); err != nil {
		return err
	}
	// Checked on a copy first: nothing must be committed that does not fit.
	if err := t.graph.CheckSwitch(keep, c.rowsets); err != nil {
		return corrupt("cannot switch to the clone of tablet %d: %v", t.id, err)
	}
	c.made, c.spareIndex = nil, false
	if err := t.root.ApplySync(b); err != nil {
		return err
	}
	t.graph.Switch(keep, c.rowsets, now)
	t.Cloned, t.Hole, t.Added, t.recorded = rec.Cloned, rec.Hole, rec.Added, true
	t.recount()
	if c.hasIndex {
		t.indexGen++
		t.marksSwept = false
		if err := t.countDead(0, rec.Cloned); err != nil {
			return t.root.Fail(err.Error())
		}
	}
	for id, encoded := range c.columns {
		cols, err := rowset.DecodeColumns(encoded)
		if err != nil {
			return t.root.Fail(err.Error())
		}
		t.root.addColumns(id, cols)
	}
	return nil
}

func (c *CloneTarget) batch(b *pebble.Batch, rec record.Tablet, old []*tablet.Rowset, nowMs int64) error {
	t := c.state
	errs := []error{b.Set(record.Key(record.KeyTablet, t.id), rec.Encode(), nil), c.switchIndex(b)}
	for id, encoded := range c.columns {
		errs = append(errs, b.Set(record.ColumnsKey(id), encoded, nil))
	}
	for _, rs := range old {
		errs = append(errs, replaceRecord(b, t.Gen, rs, rowset.ID{}, nowMs))
	}
	for _, rs := range c.rowsets {
		errs = append(errs, b.Set(record.LiveKey(t.id, t.Gen, rs.End, rs.Seq), rowset.AppendRecord(nil, &rs.Record), nil))
		errs = append(errs, b.Set(record.DataKey(t.id, rs.TxnID, rs.ID), c.data[rs.ID], nil))
	}
	return errors.Join(errs...)
}

// Close ends the clone, and removes its files unless it was finished.
func (c *CloneTarget) Close() error {
	if c.state == nil {
		return nil
	}
	for _, id := range c.made {
		c.state.store.Remove(id)
	}
	err := c.dropSpareIndex()
	c.state.mu.Lock()
	c.state.cloning = false
	c.state.mu.Unlock()
	c.state.wantMerges()
	c.state = nil
	return err
}
