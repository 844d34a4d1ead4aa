package be

import (
	"context"
	"slices"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/partition"
)

// deleteTries is how often a DELETE asks for its commit while loads fill new partitions.
const deleteTries = 10

// deleteWhere is finish for a DELETE in a table without a UNIQUE KEY.
func (l *loads) deleteWhere(ctx context.Context, tx sink.Txn, item *bepb.LoadItem, wait time.Duration) (sink.Outcome, error) {
	if _, err := l.sink.AwaitEarlier(ctx, tx, wait); err != nil {
		l.abort(ctx, tx, err)
		return sink.Outcome{}, err
	}
	w := &sink.Written{}
	for try := 1; ; try++ {
		if err := l.writeDelete(ctx, tx, item, w); err != nil {
			l.abort(ctx, tx, err)
			return sink.Outcome{}, err
		}
		out, err := l.sink.Commit(ctx, tx, w, 0, wait)
		if doriserr.Is(err, doriserr.Conflict) && try < deleteTries {
			continue
		}
		if err != nil {
			l.settler.add(undecided{tx: tx, reason: "the DELETE was not committed: " + err.Error()})
		}
		return out, err
	}
}

// writeDelete adds to w the partitions that it has not considered yet: a load may have made some
// since the DELETE began, and must not be deleted by half.
func (l *loads) writeDelete(ctx context.Context, tx sink.Txn, item *bepb.LoadItem, w *sink.Written) error {
	if err := l.catchUp(ctx); err != nil {
		return doriserr.New(doriserr.Timeout, "nothing was deleted: the catalog of backend %d is late: %s", l.id, err)
	}
	t, err := l.table(ctx, item.TableId, item.SchemaVersion)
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
	for _, b := range w.Bases {
		considered[b.PartitionId] = true
	}
	parts = slices.DeleteFunc(slices.Clone(parts), func(p *meta.Partition) bool { return considered[p.ID] })
	more, err := l.sink.WriteDelete(ctx, tx, t, partition.Matching(t, parts, predicate), item.Delete)
	if err != nil {
		return err
	}
	w.Partitions = append(w.Partitions, more.Partitions...)
	for _, p := range t.Partitions {
		if !considered[p.ID] {
			w.Bases = append(w.Bases, &fepb.Base{PartitionId: p.ID})
		}
	}
	return nil
}
