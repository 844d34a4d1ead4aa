package write

import (
	"context"
	"errors"
	"io"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/groupcommit"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

// A load tries to be the member of a draft, and begins a transaction of its own if anything goes wrong.

// shareOrBegin commits a load as the member m of a draft, or else opens the transaction that r asks for. It fills in
// what r and t say of m, which is nil if the load shares nothing. The outcome counts if the transaction is Committed.
func (w *Writer) shareOrBegin(ctx context.Context, t *meta.Table, r *fepb.BeginRequest, m *member) (sink.Txn, sink.Outcome, error) {
	if m == nil {
		tx, err := w.begin(ctx, r)
		return tx, sink.Outcome{}, err
	}
	var tx sink.Txn
	var out sink.Outcome
	var failed groupcommit.FailedDraft
	start := time.Now()
	if ready := w.prepareMember(ctx, t, r, m); ready {
		tx, out, failed = w.joinDraft(ctx, m)
	}
	if !tx.Committed {
		var err error
		if tx, err = w.beginAfter(ctx, r, failed); err != nil || !tx.Committed {
			return tx, sink.Outcome{}, err
		}
		out.State = txn.Committed
	}
	tx.Label = r.Label
	if left := m.wait - time.Since(start); out.State != txn.Visible && left > 0 {
		// A repeated commit only waits. The rows are safe whatever it answers.
		if later, err := w.Sink.Commit(ctx, tx, &sink.Written{}, 0, left); err == nil {
			out = later
		}
	}
	return tx, out, nil
}

// prepareMember reports whether a load may join a draft. A load whose rows would fail the draft gets its error in a transaction of its own.
func (w *Writer) prepareMember(ctx context.Context, t *meta.Table, r *fepb.BeginRequest, m *member) bool {
	if _, ok := w.Sink.MayDraft(t); !ok || m.LoadedRows == 0 {
		return false
	}
	m.table, m.RequestID, m.TimeoutMs, m.Source = t, [16]byte(r.RequestId), r.TimeoutMs, txn.Source(r.Source)
	var err error
	if m.partial != nil && m.rows == nil {
		if m.rows, err = decode(t, m.encoded); err != nil {
			return false
		}
	}
	m.rows, err = w.admitToBatch(t, m.rows, m.encoded)
	if err != nil || m.rows == nil {
		return err == nil
	}
	if m.rows.Bytes() > txn.MaxMemberBytes || w.checkSize(t, m.rows) != nil {
		return false
	}
	m.table, err = w.Sink.Cover(ctx, t, 0, m.rows)
	if err == nil && m.partial != nil {
		m.rows, m.toCheck = w.newPartialUpdate(t, m.partial).mark(m.rows)
	}
	return err == nil
}

// beginAfter is begin for a load that may have been in a draft. Only the begin shows what became of that draft,
// so a load whose time is up gets a little more.
func (w *Writer) beginAfter(ctx context.Context, r *fepb.BeginRequest, draft groupcommit.FailedDraft) (sink.Txn, error) {
	if draft.Unanswered && ctx.Err() != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), groupcommit.LateBeginWait)
		defer cancel()
	}
	tx, err := w.begin(ctx, r)
	if doubt := draft.Doubt(tx, err); doubt != nil {
		if err == nil {
			w.abortLater(tx, commitOptions{}, doubt)
		}
		return sink.Txn{}, doubt
	}
	return tx, err
}

// memberOf reads a load that may share its commit. It returns nil for any other load, and for one that has failed.
func (w *Writer) memberOf(ctx context.Context, n *TxnLoad, blocks *readAhead, countFiltered func() (int64, error)) *member {
	madeFSM, ok := w.Sink.MayDraft(n.Table)
	traits := txn.Traits{
		Large: !n.Small, Token: n.Token.Key != 0 || n.Token.Derive != nil, Temporary: n.Table.OfTemporary, OwnCommit: n.TwoPhase || n.Job.Progress != nil,
	}
	if !ok || !traits.MayShare(n.Label, n.RequestID, txn.BackendStreaming) {
		return nil
	}
	var filtered int64
	if n.Partial != nil {
		// If the load has to run alone, it may still filter new keys. So it must not reach its end, where bad rows are counted.
		blocks.fill(ctx, 1)
		ok = len(blocks.blocks) > 0 && n.Clean != nil && n.Clean()
	} else if ok = blocks.fillWhole(ctx); ok {
		var err error
		filtered, err = countFiltered()
		ok = err == nil
	}
	if !ok {
		return nil
	}
	rows := blocks.blocks[0]
	return &member{
		Member: txn.Member{LoadedRows: uint32(rows.Rows()), FilteredRows: uint32(filtered)},
		rows:   rows, partial: n.Partial, madeFSM: madeFSM, wait: w.PublishWait,
	}
}

// readAhead takes a load's first blocks before its transaction begins, and hands them on in their order.
type readAhead struct {
	rest   groupcommit.Stream
	blocks []*block.Block
	err    error
}

// fill reads until it has n blocks, or the load ends.
func (r *readAhead) fill(ctx context.Context, n int) {
	for len(r.blocks) < n && r.err == nil {
		var b *block.Block
		if b, r.err = r.rest(ctx); r.err == nil {
			r.blocks = append(r.blocks, b)
		}
	}
}

// fillWhole reads on, and reports whether all rows of the load are one block.
func (r *readAhead) fillWhole(ctx context.Context) bool {
	r.fill(ctx, 2)
	if r.failure() != nil {
		r.blocks = nil // their write would hide the error
	}
	return len(r.blocks) == 1 && r.err != nil
}

// failure is the error with which the load has ended before its begin, or nil.
func (r *readAhead) failure() error {
	if errors.Is(r.err, io.EOF) {
		return nil
	}
	return r.err
}

func (r *readAhead) next(ctx context.Context) (*block.Block, error) {
	if len(r.blocks) > 0 {
		b := r.blocks[0]
		r.blocks[0], r.blocks = nil, r.blocks[1:]
		return b, nil
	}
	if r.err != nil {
		return nil, r.err
	}
	return r.rest(ctx)
}
