package be

import (
	"context"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/partition"
)

// deleteWhere is finish for a DELETE in a DUPLICATE KEY table.
func (l *loads) deleteWhere(ctx context.Context, tx sink.Txn, t *meta.Table, item *bepb.LoadItem, wait time.Duration) (sink.Outcome, error) {
	w, err := l.writeDelete(ctx, tx, t, item, wait)
	if err != nil {
		l.abort(ctx, tx, err)
		return sink.Outcome{}, err
	}
	return l.commit(ctx, tx, w, 0, wait)
}

func (l *loads) writeDelete(ctx context.Context, tx sink.Txn, t *meta.Table, item *bepb.LoadItem, wait time.Duration) (*sink.Written, error) {
	if _, err := l.sink.AwaitEarlier(ctx, tx, wait); err != nil {
		return nil, err
	}
	// The predicate must reach every tablet that there is now.
	if err := l.catchUp(ctx); err != nil {
		return nil, doriserr.New(doriserr.Timeout, "nothing was deleted: the catalog of backend %d is late: %s", l.id, err)
	}
	t, err := l.table(ctx, t.ID, t.SchemaVersion)
	if err != nil {
		return nil, err
	}
	parts, err := t.Named(item.Partitions)
	if err != nil {
		return nil, err
	}
	predicate, err := block.DecodePredicate(item.Delete)
	if err != nil {
		return nil, err
	}
	return l.sink.WriteDelete(ctx, tx, t, partition.Matching(t, parts, predicate), item.Delete)
}
