package write

import (
	"context"
	"slices"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/partition"
)

// deleteTries is how often a DELETE asks for its commit while loads fill new partitions.
const deleteTries = 10

// deleteWhere writes and commits the predicate of a DELETE in a table without a UNIQUE KEY.
func (w *Writer) deleteWhere(ctx context.Context, tx sink.Txn, item *bepb.LoadItem, wait time.Duration) (sink.Outcome, error) {
	if _, err := w.Sink.AwaitEarlier(ctx, tx, wait); err != nil {
		return sink.Outcome{}, w.abort(ctx, tx, err)
	}
	written, backoff := &sink.Written{}, retry.Backoff{Min: 100 * time.Millisecond, Max: time.Second}
	for try := 1; ; try++ {
		if err := w.writeDelete(ctx, tx, item, written); err != nil {
			return sink.Outcome{}, w.abort(ctx, tx, err)
		}
		out, err := w.Sink.Commit(ctx, tx, written, 0, wait)
		if doriserr.Is(err, doriserr.Conflict) && try < deleteTries {
			continue
		}
		if again := doriserr.Is(err, doriserr.FewReplicas) && try < writeTries && backoff.Wait(ctx); again {
			written = &sink.Written{} // the replicas that are there now get the whole predicate
			continue
		}
		w.abortLater(tx, "the DELETE was not committed", err)
		return out, err
	}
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
	predicate, err := block.DecodePredicate(item.Delete)
	if err != nil {
		return err
	}
	considered := map[int64]bool{}
	for _, b := range written.Bases {
		considered[b.PartitionId] = true
	}
	parts = slices.DeleteFunc(slices.Clone(parts), func(p *meta.Partition) bool { return considered[p.ID] })
	more, err := w.Sink.WriteDelete(ctx, tx, t, partition.Matching(t, parts, predicate), item.Delete)
	if err != nil {
		return err
	}
	written.Partitions = append(written.Partitions, more.Partitions...)
	for _, p := range t.Partitions {
		if !considered[p.ID] {
			written.Bases = append(written.Bases, &fepb.Base{PartitionId: p.ID})
		}
	}
	return nil
}
