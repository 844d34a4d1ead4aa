package ingest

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

// Under the table lease of a statement a backend only writes. The frontend begins and decides the transaction.

func leaseTxn(t *bepb.Turn) sink.Txn { return sink.Txn{ID: t.TxnId, OwnerEpoch: t.Attempt} }

// plannedTable is the table of a frontend's load.
func (s *Service) plannedTable(ctx context.Context, item *bepb.LoadItem) (*meta.Table, error) {
	if item.Turn != nil {
		wait, cancel := context.WithTimeout(ctx, catalogWait)
		defer cancel()
		if err := s.w.Tables.Catalog.Wait(wait, item.Turn.CatalogIndex); err != nil {
			return nil, doriserr.Wrap(doriserr.NoBackend, err, "the catalog of backend %d is late", s.w.BackendID)
		}
	}
	if item.Temporary || item.Overwrite != nil { // the statement before it may have made the partitions
		if err := s.w.Tables.CatchUp(ctx); err != nil {
			return nil, doriserr.New(doriserr.Timeout, "the load was not stored: the catalog of backend %d is late: %s", s.w.BackendID, err)
		}
	}
	t, err := s.w.Tables.table(ctx, item.TableId, item.SchemaVersion)
	if err != nil || !item.Temporary {
		return t, err
	}
	t = t.Temporaries()
	_, err = t.Named(item.Partitions)
	return t, err
}

func (s *Service) writeUnderLease(ctx context.Context, lease *bepb.Turn, t *meta.Table, rows *block.Block) (*bepb.LoadReply, error) {
	if err := s.w.checkSize(t, rows); err != nil {
		return nil, err
	}
	written, err := s.w.Sink.Write(ctx, leaseTxn(lease), t, rows, false)
	if err != nil {
		return nil, err
	}
	return writtenReply(written)
}

func writtenReply(w *sink.Written) (*bepb.LoadReply, error) {
	b, err := proto.Marshal(&fepb.CommitRequest{Partitions: w.Partitions, LoadedRows: w.Rows})
	return &bepb.LoadReply{Written: b}, err
}
