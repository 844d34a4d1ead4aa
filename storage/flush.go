package storage

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/storage/record"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// Flush turns the inline rowsets that a tablet has now, through the visible
// version, into Parquet files, one for each run that was written with the same
// columns. A file that covers the
// versions a…b serves reads at b or later; what it replaced stays readable for
// Options.StaleSweep and as long as a snapshot holds it. It needs free space
// above the floor. A tablet that is not here is not an error.
func (e *Engine) Flush(ctx context.Context, tabletID int64) (err error) {
	t := e.tablet(tabletID)
	if t == nil {
		return nil
	}
	t.flushMu.Lock()
	defer t.flushMu.Unlock()
	defer func() { e.noteWork(ctx, Flushing, t, 0, err) }()
	t.mu.Lock()
	upTo := e.mergeLimit(t)
	t.mu.Unlock()
	for {
		t.mu.Lock()
		inputs := t.graph.InlineRun(upTo, e.opts.FlushMaxBytes)
		if t.DroppedMs != 0 || t.cloning {
			inputs = nil
		}
		t.mu.Unlock()
		if inputs == nil {
			return nil
		}
		if err := e.flushRun(ctx, t, inputs); err != nil {
			return fmt.Errorf("cannot flush tablet %d: %w", tabletID, err)
		}
	}
}

// flushRun makes one file of neighbouring inline rowsets.
func (e *Engine) flushRun(ctx context.Context, t *tabletState, inputs []*tablet.Rowset) error {
	out, err := e.mergeOutput(inputs)
	if err != nil {
		return err
	}
	if err := t.root.CheckSpace(out.Bytes, false); err != nil {
		return err
	}
	replaced, err := e.merge(ctx, t, inputs, out)
	if replaced {
		e.stats.flushes.Add(1)
		e.compact.Want(t.id)
	}
	return err
}

// merge writes the file of out and puts it into the place of the inputs. It reports false
// without an error if one of them is not live any more.
func (e *Engine) merge(ctx context.Context, t *tabletState, inputs []*tablet.Rowset, out *tablet.Rowset) (bool, error) {
	sums, err := e.writeMerged(ctx, t, inputs, out)
	if err != nil {
		return false, e.noteDamage(t, err)
	}
	switched, err := e.switchInputs(t, inputs, out, sums)
	if err == nil && !switched {
		t.root.Unlink(t.root.file(t.id, out.ID)) // nothing names the file
	}
	return switched, err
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
func (e *Engine) switchInputs(t *tabletState, inputs []*tablet.Rowset, out *tablet.Rowset, sums []byte) (bool, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.DroppedMs != 0 || t.Hole != 0 && t.Hole <= out.End || !t.graph.Replaceable(inputs) {
		return false, nil
	}
	now := e.opts.Now().UnixMilli()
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

// Sweep removes replaced rowsets that were replaced longer than StaleSweep ago
// and that no snapshot holds, the delete marks of rows that went with them, and
// entries of key indexes that were replaced as long ago.
func (e *Engine) Sweep(context.Context) error {
	cutoff := e.opts.Now().Add(-max(e.opts.StaleSweep, 0)).UnixMilli()
	var errs []error
	for _, t := range e.tabletsSorted() {
		if t.root.Err() == nil && !t.root.Full() {
			errs = append(errs, e.sweepTablet(t, cutoff), t.sweepMarks(), e.sweepIndex(t))
		}
	}
	return errors.Join(errs...)
}

func (e *Engine) sweepTablet(t *tabletState, cutoffMs int64) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	gone := t.graph.Sweep(cutoffMs)
	if len(gone) == 0 || t.DroppedMs != 0 {
		return nil
	}
	b := t.root.DB.NewBatch()
	defer b.Close()
	t.marksSwept = false
	var files []string
	for _, rs := range gone {
		if err := deleteReplaced(b, t.Gen, &rs.Record); err != nil {
			return err
		}
		if rs.Kind == rowset.File {
			files = append(files, t.root.file(t.id, rs.ID))
		}
	}
	if err := t.root.Apply(b); err != nil {
		return err
	}
	t.root.AfterDurable(func() {
		for _, f := range files {
			t.root.Unlink(f)
		}
	})
	return nil
}

func deleteReplaced(b *pebble.Batch, gen uint32, rec *rowset.Record) error {
	return errors.Join(b.Delete(record.ReplacedKey(rec.TabletID, gen, rec.ID), nil), b.Delete(record.DataKey(rec.TabletID, rec.TxnID, rec.ID), nil))
}
