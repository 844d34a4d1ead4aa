package replica

import (
	"context"
	"errors"
	"slices"

	"dorisgo/storage/record"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// mergeLimit is the last version that a flush or compaction may take in. The cluster reads at its
// visible version, so no merge ends above it. In a UNIQUE tablet the version's delete marks must
// also be here, and counted. t.mu is held.
func (t *Replica) mergeLimit() int64 {
	published, visible := t.env.Versions(t.PartitionID)
	limit := t.belowHole(visible)
	if t.graph.Unique() {
		limit = min(limit, t.rec.GapFree(published))
	}
	return limit
}

// belowHole lowers a version to the last one before the hole. t.mu is held.
func (t *Replica) belowHole(version int64) int64 {
	if t.rec.Hole != 0 {
		return min(version, t.rec.Hole-1)
	}
	return version
}

// WantMerges asks for the flush and the compaction that the replica may be due for.
func (t *Replica) WantMerges() {
	t.wantFlush()
	t.env.WantCompaction(t.TabletID)
}

// mergeOutput is the record of the file that takes the place of the inputs.
func (t *Replica) mergeOutput(inputs []*tablet.Rowset) (*tablet.Rowset, error) {
	first, last, newest := inputs[0], inputs[len(inputs)-1], tablet.Newest(inputs)
	out := &tablet.Rowset{Record: rowset.Record{
		Meta: rowset.Meta{
			TabletID: first.TabletID, PartitionID: first.PartitionID,
			SchemaVersion: newest.SchemaVersion, Columns: newest.Columns,
		},
		ColumnsID: newest.ColumnsID, Kind: rowset.File,
		Start: first.Start, End: last.End, Seq: last.Seq,
	}}
	for _, in := range inputs {
		out.Rows += in.Rows
		out.Bytes += in.Bytes
		out.Purged = max(out.Purged, in.Purged)
	}
	return out, t.env.NewID(&out.ID)
}

// merge writes the file of out and puts it into the place of the inputs. It reports false
// without an error if one of them is not live any more. After an error the file may stay, since
// the batch that names it may be durable.
func (t *Replica) merge(ctx context.Context, inputs []*tablet.Rowset, out *tablet.Rowset) (bool, error) {
	sums, err := t.writeMerged(ctx, inputs, out)
	if err != nil {
		return false, t.NoteDamage(err)
	}
	if t.env.RecordsGrowth != nil && t.env.RecordsGrowth(t.PartitionID) {
		out.Grown = growth(inputs, out)
	}
	return t.switchOrRemove(inputs, out, sums)
}

// growth is by how much a merge's file exceeds what loads have put into its inputs.
func growth(inputs []*tablet.Rowset, out *tablet.Rowset) int64 {
	n := out.FileBytes
	for _, in := range inputs {
		n -= in.DiskBytes() - in.Grown
	}
	return max(n, 0)
}

// switchOrRemove is switchInputs, and removes the file of out if the replica has changed.
func (t *Replica) switchOrRemove(inputs []*tablet.Rowset, out *tablet.Rowset, sums []byte) (bool, error) {
	switched, err := t.switchInputs(inputs, out, sums)
	if err == nil && !switched {
		t.Store.Remove(out.ID)
	}
	return switched, err
}

// writeMerged writes the file of out: the inputs' rows that are alive at the visible version.
func (t *Replica) writeMerged(ctx context.Context, inputs []*tablet.Rowset, out *tablet.Rowset) (sums []byte, err error) {
	t.mu.Lock()
	r := &rowio.Reader{Store: t.Store, DB: t.Root.DB.NewSnapshot(), Rowsets: inputs}
	if r.Unique() {
		out.Purged = max(out.Purged, t.mergeLimit(), out.End)
		r.Rowsets, r.Index, r.Version = slices.Collect(t.graph.Live()), t.index(t.indexGen), out.Purged
	} else if d := t.graph.Deletes(max(t.mergeLimit(), t.graph.Purged())); d.Last() != 0 {
		// A read that still gets the older form of any file must also get the DELETEs that
		// this merge drops.
		out.Purged = max(d.Last(), t.graph.Purged())
		r.Deletes = d.ByRowset(inputs)
	}
	t.mu.Unlock()
	live, err := r.LiveIn(inputs)
	if err == nil {
		sums, err = live.Merge(ctx, inputs, out)
	}
	return sums, errors.Join(err, r.DB.Close())
}

// switchInputs replaces the inputs by the output in one synced batch, unless the replica has changed.
func (t *Replica) switchInputs(inputs []*tablet.Rowset, out *tablet.Rowset, sums []byte) (bool, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rec.Dropped() || t.belowHole(out.End) < out.End || !t.graph.Replaceable(inputs) {
		return false, nil
	}
	err := t.Root.WriteSync(func(b *record.Batch) { t.replace(b, inputs, out, sums) })
	return err == nil, err
}

// replace adds to a batch that out takes the place of the inputs. t.mu is held until after the commit.
func (t *Replica) replace(b *record.Batch, inputs []*tablet.Rowset, out *tablet.Rowset, sums []byte) {
	now := t.env.Now().UnixMilli()
	b.PutData(&out.Record, sums)
	for _, in := range inputs {
		b.Replace(t.rec.Gen, in.Record, out.ID, now)
	}
	b.PutLive(t.rec.Gen, &out.Record)
	b.Then(func() {
		t.graph.Replace(inputs, out, now)
		t.recount()
		t.settled = false
	})
}
