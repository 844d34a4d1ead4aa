package write

import (
	"context"
	"slices"

	"dorisgo/be/sink"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// commitDelete writes and commits the predicate of a DELETE in a table without a UNIQUE KEY.
func (w *Writer) commitDelete(ctx context.Context, tx sink.Txn, item *bepb.LoadItem) (sink.Outcome, error) {
	var p payload
	wait := w.visibleWait(item)
	return w.drive(ctx, tx, commitOptions{wait: wait, repeatable: true, deletes: true}, func(refusal error) (payload, error) {
		err := tx.Admits(item.BeginBy)
		if err == nil && refusal == nil {
			_, err = w.Sink.AwaitEarlier(ctx, tx, wait)
		}
		if err != nil {
			return p, err
		}
		if !doriserr.Is(refusal, doriserr.Conflict) {
			p.written = &sink.Written{} // the replicas that are there now get the whole predicate
		}
		return p, w.writeDelete(ctx, tx, item, p.written)
	})
}

// writeDelete writes the predicate to the partitions that written does not cover yet. A load may have made partitions
// since the DELETE began, and the DELETE must reach all rows of that load or none.
func (w *Writer) writeDelete(ctx context.Context, tx sink.Txn, item *bepb.LoadItem, written *sink.Written) error {
	if err := w.Tables.CatchUp(ctx); err != nil {
		return doriserr.New(doriserr.Timeout, "nothing was deleted: the catalog of backend %d is late: %s", w.BackendID, err)
	}
	t, err := w.Tables.table(ctx, item.TableId, item.SchemaVersion)
	if err != nil {
		return err
	}
	parts, err := t.Named(item.Partitions)
	if err != nil {
		return err
	}
	considered := map[int64]bool{}
	for _, b := range written.Bases {
		considered[b.PartitionId] = true
	}
	parts = slices.DeleteFunc(slices.Clone(parts), func(p *meta.Partition) bool { return considered[p.ID] })
	more, err := w.Sink.WriteAfterDeletes(ctx, tx, t, parts, [][]byte{item.Delete}, nil)
	if err != nil {
		return err
	}
	written.Partitions = append(written.Partitions, more.Partitions...)
	written.Deletions = []*fepb.Deletion{{TableId: t.ID, Predicate: item.Delete}}
	for _, p := range t.Partitions {
		if !considered[p.ID] {
			written.Bases = append(written.Bases, &fepb.Base{PartitionId: p.ID})
		}
	}
	return nil
}
