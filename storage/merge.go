package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/record"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// mergeLimit is the last version that a flush or compaction may take in. For a UNIQUE
// tablet its marks must all be here, and counted. t.mu is held.
func (t *tabletState) mergeLimit() int64 {
	part := t.e.partition(t.PartitionID)
	limit := t.mergeable(part.visible.Load())
	if t.graph.Unique() {
		limit = min(limit, t.gapFree(part.published.Load()))
	}
	return limit
}

// mergeable is the last version of a tablet that a flush or compaction may take
// in, where its partition is visible through a version; t.mu is held.
func (t *tabletState) mergeable(visible int64) int64 {
	if t.Hole != 0 {
		return min(visible, t.Hole-1)
	}
	return visible
}

// wantMerges asks for the flush and the compaction that a tablet may be due for.
func (t *tabletState) wantMerges() {
	t.wantFlush()
	t.e.compact.Want(t.id)
}

// merge writes the file of out and puts it into the place of the inputs. It reports false
// without an error if one of them is not live any more.
func (t *tabletState) merge(ctx context.Context, inputs []*tablet.Rowset, out *tablet.Rowset) (bool, error) {
	sums, err := t.writeMerged(ctx, inputs, out)
	if err != nil {
		return false, t.noteDamage(err)
	}
	switched, err := t.switchInputs(inputs, out, sums)
	if err == nil && !switched {
		t.store.Remove(out.ID) // nothing names the file
	}
	return switched, err
}

// writeMerged writes the file of out: the inputs' rows that are alive at the visible version.
func (t *tabletState) writeMerged(ctx context.Context, inputs []*tablet.Rowset, out *tablet.Rowset) (sums []byte, err error) {
	for _, in := range inputs {
		out.Purged = max(out.Purged, in.Purged)
	}
	t.mu.Lock()
	r := &rowio.Reader{Store: t.store, DB: t.root.DB.NewSnapshot(), Rowsets: inputs}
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
	live, err := r.Live()
	if err == nil {
		sums, err = live.Merge(ctx, inputs, out)
	}
	return sums, errors.Join(err, r.DB.Close())
}

// mergeOutput is the record of the file that takes the place of the inputs.
func (e *Engine) mergeOutput(inputs []*tablet.Rowset) (*tablet.Rowset, error) {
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
	}
	return out, e.newID(&out.ID)
}

// newID makes the id of a rowset.
func (e *Engine) newID(id *rowset.ID) error {
	if _, err := io.ReadFull(e.opts.Rand, id[:]); err != nil {
		return fmt.Errorf("cannot create a rowset id: %w", err)
	}
	return nil
}

// switchInputs replaces the inputs by the output in one synced batch under the
// tablet's lock. It reports false, and changes nothing, if an input is not live
// any more. After an error the output's file stays: the batch may be durable.
func (t *tabletState) switchInputs(inputs []*tablet.Rowset, out *tablet.Rowset, sums []byte) (bool, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.DroppedMs != 0 || t.Hole != 0 && t.Hole <= out.End || !t.graph.Replaceable(inputs) {
		return false, nil
	}
	now := t.e.opts.Now().UnixMilli()
	if err := t.root.WriteSync(func(b *pebble.Batch) error { return switchBatch(b, t.Gen, inputs, out, sums, now) }); err != nil {
		return false, err
	}
	t.graph.Replace(inputs, out, now)
	t.recount()
	return true, nil
}

func switchBatch(b *pebble.Batch, gen uint32, inputs []*tablet.Rowset, out *tablet.Rowset, sums []byte, nowMs int64) error {
	errs := []error{b.Set(record.DataKey(out.TabletID, out.TxnID, out.ID), sums, nil)}
	for _, in := range inputs {
		errs = append(errs, replaceRecord(b, gen, in, out.ID, nowMs))
	}
	errs = append(errs, b.Set(record.LiveKey(out.TabletID, gen, out.End, out.Seq), rowset.AppendRecord(nil, &out.Record), nil))
	return errors.Join(errs...)
}

// replaceRecord puts into a batch that a live rowset is replaced.
func replaceRecord(b *pebble.Batch, gen uint32, rs *tablet.Rowset, by rowset.ID, nowMs int64) error {
	rec := rs.Record
	rec.ReplacedBy, rec.ReplacedAtMs = by, nowMs
	return errors.Join(
		b.Delete(record.LiveKey(rs.TabletID, gen, rs.End, rs.Seq), nil),
		b.Set(record.ReplacedKey(rs.TabletID, gen, rs.ID), rowset.AppendRecord(nil, &rec), nil))
}
