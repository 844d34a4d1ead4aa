package sink

import (
	"context"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// During a heavy schema change a transaction writes its rows in both forms, and the log
// chooses at the commit.

// ShadowTable is a table whose rows all go into a shadow.
func ShadowTable(job *meta.Rewrite, shadow *meta.Shadow) *meta.Table {
	t := *job.To
	t.Partitioning, t.Partitions = meta.Partitioning{}, []*meta.Partition{shadow.Partition}
	return &t
}

// withoutMirror is for a partial update or a predicate, which cannot be applied to a shadow
// that lacks the older rows. Its commit makes the job start the partition over.
func (w *write) withoutMirror() error {
	if w.job.Blocks() {
		return doriserr.New(doriserr.Blocked, "insert table %d is blocked on schema change", w.t.ID)
	}
	w.job, w.mirror = nil, nil
	return nil
}

// route writes a block in the forms that the table may have at the commit.
func (w *write) route(ctx context.Context, rows *block.Block) error {
	if w.overwrites {
		return w.overwrite(ctx, rows)
	}
	if w.t.Successor != nil {
		return w.forward(ctx, rows)
	}
	built, err := w.build(ctx, w.t, rows)
	if err == nil {
		err = w.checkErased(rows, built)
	}
	if err == nil {
		err = w.store(ctx, built)
	}
	switch {
	case w.job == nil:
	case err == nil:
		return w.writeShadows(ctx, rows, built)
	case w.switched(ctx): // so the old tablets are gone
		return w.forward(ctx, rows)
	}
	return err
}

// writeShadows gives the shadows what their sources got.
func (w *write) writeShadows(ctx context.Context, rows *block.Block, sources []builtRowset) error {
	byPartition := map[int64][]int32{}
	for _, b := range sources {
		byPartition[b.rowset.PartitionId] = append(byPartition[b.rowset.PartitionId], b.rows...)
	}
	var built []builtRowset
	for id, some := range byPartition {
		converted, err := Convert(rows.Gather(some), w.t.Stored(), w.job.To)
		if err != nil {
			return err
		}
		if shadow := w.job.ShadowOf(id); shadow != nil {
			more, err := w.mirror.buildShadow(ctx, ShadowTable(w.job, shadow), converted)
			if err != nil {
				return err
			}
			built = append(built, more...)
		}
	}
	if err := w.mirror.store(ctx, built); err != nil {
		// The job may have been cancelled. If not, it starts over: the load matters more.
		w.s.log.Info("a load continues without the shadows of a schema change", "txn_id", w.tx.ID, "job_id", w.job.ID, "err", err)
		w.job, w.mirror = nil, nil
	}
	return nil
}

// buildShadow makes a rowset even if Convert has left no row, or the commit would seem to
// have missed the shadow.
func (w *write) buildShadow(ctx context.Context, t *meta.Table, rows *block.Block) ([]builtRowset, error) {
	if rows.Rows() > 0 {
		return w.build(ctx, t, rows)
	}
	return []builtRowset{w.emptyRowset(t.Partitions[0], t.Partitions[0].Tablets[0])}, nil
}

// switched asks whether the table has its new form by now.
func (w *write) switched(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, coverWait)
	defer cancel()
	if index, err := w.s.CatalogIndex(ctx); err == nil {
		w.t = w.s.Catalog.Placed(ctx, w.t, index)
	}
	return w.t.Successor != nil
}

// forward writes rows of the old form into a table that has the new one.
func (w *write) forward(ctx context.Context, rows *block.Block) error {
	if w.mirror == nil {
		w.mirror = newWrite(w.s, w.tx, w.t.Successor, w.replay, w.stream)
	}
	if w.mirror.t = w.mirror.t.PlacedAs(w.t.Successor); w.mirror.t.Successor != nil || rows.NumCols() > len(w.t.Columns) {
		return errRewritten
	}
	rows, err := Convert(rows, w.t.Stored(), w.mirror.t)
	if err != nil {
		return err
	}
	return w.mirror.add(ctx, rows)
}

var errRewritten = doriserr.New(doriserr.SchemaChanged, "schema version not match: the table was rewritten during the load. Please retry this load manually.")

// mirrored is what was written in the new form.
func (w *write) mirrored() []*fepb.PartitionWrite {
	if w.mirror == nil {
		return nil
	}
	parts := w.mirror.written().Partitions
	for _, p := range parts {
		if shadow := w.job.Shadow(p.PartitionId); shadow != nil {
			p.Mirrors = shadow.Source
		}
	}
	return parts
}
