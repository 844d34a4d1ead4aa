package be

import (
	"context"

	"google.golang.org/protobuf/proto"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// In a turn a backend only writes. The frontend begins and decides the transaction.

func turnTxn(t *bepb.Turn) sink.Txn { return sink.Txn{ID: t.TxnId, OwnerEpoch: t.Attempt} }

// plannedTable is the table of a frontend's load.
func (l *loads) plannedTable(ctx context.Context, item *bepb.LoadItem) (*meta.Table, error) {
	if item.Turn != nil {
		wait, cancel := context.WithTimeout(ctx, schemaWait)
		defer cancel()
		if err := l.catalog.Wait(wait, item.Turn.CatalogIndex); err != nil {
			return nil, doriserr.Wrap(doriserr.NoBackend, err, "the catalog of backend %d is late", l.id)
		}
	}
	return l.table(ctx, item.TableId, item.SchemaVersion)
}

func (l *loads) writeForTurn(ctx context.Context, turn *bepb.Turn, t *meta.Table, rows *block.Block) (*bepb.LoadReply, error) {
	w, err := l.sink.Write(ctx, turnTxn(turn), t, rows, false)
	if err != nil {
		return nil, err
	}
	return writtenReply(w)
}

func writtenReply(w *sink.Written) (*bepb.LoadReply, error) {
	b, err := proto.Marshal(&fepb.CommitRequest{Partitions: w.Partitions, LoadedRows: w.Rows})
	return &bepb.LoadReply{Written: b}, err
}
