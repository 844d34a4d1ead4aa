package write

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// An item is a load that a frontend sends: the encoded rows of a statement, or the predicate of a DELETE.

// itemBegin builds the request that begins the transaction of an item.
func itemBegin(t *meta.Table, item *bepb.LoadItem) *fepb.BeginRequest {
	return beginRequest(t, [16]byte(item.RequestId), item.Label, time.Duration(item.TimeoutMs)*time.Millisecond, txn.InsertStreaming)
}

// partialOf returns the partial update that an INSERT asks for, or nil.
func partialOf(item *bepb.LoadItem) *load.Partial {
	if item.Partial == nil {
		return nil
	}
	p := &load.Partial{}
	for _, i := range item.Partial.Omitted {
		p.Omitted = append(p.Omitted, int(i))
	}
	if item.Partial.RefuseNewKeys {
		p.NewKeys = load.RefuseNewKeys
	}
	return p
}

// visibleWait returns how long an item waits for VISIBLE, by its insert_visible_timeout_ms.
func (w *Writer) visibleWait(item *bepb.LoadItem) time.Duration {
	return cmp.Or(time.Duration(item.VisibleMs)*time.Millisecond, w.Sink.VisibleWait)
}

// prepareTable returns the table with its current replicas, and starts an overwrite if the item asks for one.
func (w *Writer) prepareTable(ctx context.Context, t *meta.Table, tx sink.Txn, item *bepb.LoadItem) (*meta.Table, error) {
	t = w.withReplicas(ctx, t, tx)
	if item.Overwrite == nil {
		return t, nil
	}
	return w.Sink.Overwrite(ctx, tx, t, item.Overwrite, item.Partitions)
}

// commitItem runs an item as a transaction of its own, or writes its rows under a statement's table lease.
func (w *Writer) commitItem(ctx context.Context, t *meta.Table, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	if item.Turn != nil {
		return w.writeUnderLease(ctx, t, item)
	}
	var m *member
	if item.Shares {
		m = &member{
			Member:  txn.Member{LoadedRows: uint32(item.Rows), FilteredRows: uint32(item.Filtered)},
			encoded: item.Block, madeFSM: item.BeginBy - txn.DraftLifeMs, wait: w.visibleWait(item), partial: partialOf(item),
			firstAutoID: item.FirstAutoId,
		}
	}
	tx, out, err := w.shareOrBegin(ctx, t, itemBegin(t, item), m)
	if err != nil {
		return nil, err
	}
	if item.Delete != nil {
		out, err = w.commitDelete(ctx, tx, item)
	} else if !tx.Committed {
		out, err = w.commitRows(ctx, tx, t, item)
	}
	if doriserr.Is(err, doriserr.NotAdmitted) {
		// The frontend would try another backend, but the request has its transaction here.
		return nil, doriserr.New(doriserr.Blocked, "the load was not stored: %s", err)
	}
	if err != nil {
		return nil, err
	}
	return ownReply(&tx, &out), nil
}

// commitRows writes the rows of an item in the transaction tx, and commits.
func (w *Writer) commitRows(ctx context.Context, tx sink.Txn, t *meta.Table, item *bepb.LoadItem) (sink.Outcome, error) {
	var rows *block.Block
	return w.drive(ctx, tx, commitOptions{wait: w.visibleWait(item), repeatable: true}, func(refusal error) (_ payload, err error) {
		if refusal == nil {
			if t, rows, err = w.prepareItem(ctx, tx, t, item); err != nil {
				return payload{}, err
			}
		}
		t = w.withReplicas(ctx, t, tx)
		written, err := w.Sink.Write(ctx, tx, t, rows, false)
		return payload{written, txn.TokenOf(item.Token), item.Filtered}, err
	})
}

// prepareItem returns the table to write to, and the rows of an item as the replicas take them.
func (w *Writer) prepareItem(ctx context.Context, tx sink.Txn, t *meta.Table, item *bepb.LoadItem) (*meta.Table, *block.Block, error) {
	rows, err := decode(t, item.Block)
	if err = cmp.Or(err, tx.Admits(item.BeginBy), txn.CheckFence(item.FirstAutoId, tx.AutoFence)); err == nil {
		t, err = w.prepareTable(ctx, t, tx, item)
	}
	if err == nil {
		rows, err = w.prepareItemRows(tx, t, item, func(context.Context) (*block.Block, error) { return rows, nil })(ctx)
	}
	return t, rows, err
}

// prepareItemRows is prepareRows for the rows of a statement. An overwrite replaces the stored rows, but not its own.
func (w *Writer) prepareItemRows(tx sink.Txn, t *meta.Table, item *bepb.LoadItem, rows groupcommit.Stream) groupcommit.Stream {
	if item.Overwrite != nil && t.EnforcesKey() {
		rows = distinctKeys(t, rows)
	}
	return w.prepareRows(tx, t, partialOf(item), w.visibleWait(item), rows)
}

// leaseTxn returns the transaction of a statement's table lease. The frontend begins and decides that transaction.
func leaseTxn(t *bepb.Turn) sink.Txn { return sink.Txn{ID: t.TxnId, OwnerEpoch: t.Attempt} }

// findTable returns the table of an item, once the catalog is as new as the item needs.
func (w *Writer) findTable(ctx context.Context, item *bepb.LoadItem) (*meta.Table, error) {
	if item.Turn != nil {
		wait, cancel := context.WithTimeout(ctx, catalogWait)
		defer cancel()
		if err := w.Tables.Catalog.Wait(wait, item.Turn.CatalogIndex); err != nil {
			return nil, doriserr.Wrap(doriserr.NoBackend, err, "the catalog of backend %d is late", w.BackendID)
		}
	}
	if item.Temporary || item.Overwrite != nil { // the previous statement may have made the partitions
		if err := w.Tables.CatchUp(ctx); err != nil {
			return nil, doriserr.New(doriserr.Timeout, "the load was not stored: the catalog of backend %d is late: %s", w.BackendID, err)
		}
	}
	t, err := w.Tables.table(ctx, item.TableId, item.SchemaVersion)
	if err != nil || !item.Temporary {
		return t, err
	}
	t = t.Temporaries()
	_, err = t.Named(item.Partitions)
	return t, err
}

// writeUnderLease sends rows to the replicas, and leaves their commit to the frontend.
func (w *Writer) writeUnderLease(ctx context.Context, t *meta.Table, item *bepb.LoadItem) (*bepb.LoadReply, error) {
	rows, err := decode(t, item.Block)
	if err == nil && rows.Rows() > 0 && !item.Stored {
		err = w.admit(t, rows)
	}
	if err != nil {
		return nil, err
	}
	var written *sink.Written
	if item.Deletes != nil {
		written, err = w.Sink.WriteAfterDeletes(ctx, leaseTxn(item.Turn), t, t.Partitions, item.Deletes, rows)
	} else {
		written, err = w.Sink.Write(ctx, leaseTxn(item.Turn), t, rows, false)
	}
	if err != nil {
		return nil, err
	}
	return writtenReply(written)
}

func writtenReply(w *sink.Written) (*bepb.LoadReply, error) {
	b, err := proto.Marshal(&fepb.CommitRequest{Partitions: w.Partitions, LoadedRows: w.Rows})
	return &bepb.LoadReply{Written: b}, err
}
