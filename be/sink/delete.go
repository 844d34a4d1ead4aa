package sink

import (
	"context"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/sql/partition"
)

// AwaitEarlier waits until the rows that were acknowledged before tx began are committed,
// and returns the partitions' versions then. An error is definite.
func (s *Sink) AwaitEarlier(ctx context.Context, tx Txn, wait time.Duration) (map[int64]int64, error) {
	const failover = 30 * time.Second
	ctx, cancel := context.WithTimeout(ctx, wait+failover)
	defer cancel()
	r, err := peer.Ask(ctx, s.leader, fepb.FrontendClient.AwaitEarlier, &fepb.AwaitEarlierRequest{TxnId: tx.ID, WaitMs: wait.Milliseconds()})
	if doriserr.Is(err, doriserr.Unknown) {
		err = doriserr.New(doriserr.Timeout, "nothing was changed: cannot wait for the table's earlier loads: %s", err)
	}
	return r.GetCommitted(), err
}

// WriteAfterDeletes is Write for a transaction that has the encoded predicates of DELETEs, which reach some partitions
// and spare its rows. rows may be nil.
func (s *Sink) WriteAfterDeletes(ctx context.Context, tx Txn, t *meta.Table, parts []*meta.Partition, predicates [][]byte, rows *block.Block) (*Written, error) {
	w := newWrite(s, tx, t, false, false)
	if err := w.addDeletes(ctx, parts, predicates); err != nil {
		return nil, err
	}
	if rows != nil && rows.Rows() > 0 {
		if err := w.add(ctx, rows); err != nil {
			return nil, err
		}
	}
	return w.written(), nil
}

// StreamAfterDeletes is WriteAfterDeletes for the blocks of WriteStream. The predicates reach only the named partitions, if there are names.
func (s *Sink) StreamAfterDeletes(ctx context.Context, tx Txn, t *meta.Table, partitions []string, predicates [][]byte, next groupcommit.Stream) (*Written, error) {
	parts, err := t.Named(partitions)
	if err != nil {
		return nil, err
	}
	w := newWrite(s, tx, t, false, true)
	if err := w.addDeletes(ctx, parts, predicates); err != nil {
		return nil, err
	}
	return w.addStream(ctx, next)
}

// addDeletes writes each encoded predicate to those of some partitions in which it may match rows.
func (w *write) addDeletes(ctx context.Context, parts []*meta.Partition, predicates [][]byte) error {
	if err := w.withoutMirror(); err != nil {
		return err
	}
	for _, encoded := range predicates {
		predicate, err := block.DecodePredicate(encoded)
		if err == nil {
			err = w.addDelete(ctx, partition.Matching(w.t, parts, predicate), encoded)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *write) addDelete(ctx context.Context, parts []*meta.Partition, predicate []byte) error {
	var built []builtRowset
	for _, part := range parts {
		for _, tablet := range part.Tablets {
			b := w.emptyRowset(part, tablet)
			b.rowset.Delete = predicate
			built = append(built, b)
		}
	}
	w.deliver(ctx, built)
	for i := range built {
		if err := w.note(&built[i]); err != nil {
			return err
		}
	}
	return nil
}
