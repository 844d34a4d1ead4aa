package ingest

import (
	"context"
	"strings"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

const (
	// beginWait is how long a load waits for its transaction, whatever its deadline.
	beginWait = 30 * time.Second
	// abortWait is how long it waits for an abort before it leaves that to the aborter.
	abortWait = 10 * time.Second
	// writeTries is how often rows are written while their replicas keep moving.
	writeTries = 5
)

// beginRequest asks for the transaction of a load outside any group.
func beginRequest(t *meta.Table, id [16]byte, label string, timeout time.Duration, source txn.Source) *fepb.BeginRequest {
	return &fepb.BeginRequest{
		RequestId: id[:], DbId: t.DBID, TableId: t.ID, TableEpoch: t.Epoch, SchemaVersion: t.SchemaVersion,
		Label: label, TimeoutMs: max(timeout.Milliseconds(), 1000), Source: int32(source),
	}
}

// itemBegin is that of a frontend's load.
func itemBegin(t *meta.Table, item *bepb.LoadItem) *fepb.BeginRequest {
	return beginRequest(t, [16]byte(item.RequestId), item.Label, time.Duration(item.TimeoutMs)*time.Millisecond, txn.InsertStreaming)
}

// begin opens the transaction that r asks for.
func (w *Writer) begin(ctx context.Context, t *meta.Table, r *fepb.BeginRequest) (sink.Txn, error) {
	wait, cancel := context.WithTimeout(ctx, beginWait)
	defer cancel()
	tx, err := w.Sink.Begin(wait, r)
	// The rows keep the planned columns, as they do if the schema changes a moment later.
	for now := w.Tables.newer(wait, t, err); now != nil; now = w.Tables.newer(wait, now, err) {
		r.TableEpoch, r.SchemaVersion = now.Epoch, now.SchemaVersion
		tx, err = w.Sink.Begin(wait, r)
	}
	if err != nil && (wait.Err() != nil || doriserr.Is(err, doriserr.Unknown)) {
		w.aborter.add(undecided{begin: r, reason: "the load ended while its transaction began: " + err.Error()})
		if wait.Err() != nil && ctx.Err() == nil {
			err = doriserr.Wrap(doriserr.Timeout, err, "timeout: no frontend began a transaction for the load in %s, it was not stored", beginWait)
		}
	}
	return tx, err
}

// seriesOf is zero for a load that needs a begin of its own: what it reads, replaces or repeats
// depends on when that was, or its client chose a label and may look that up while it runs.
func seriesOf(t *meta.Table, item *bepb.LoadItem) groupcommit.Series {
	if item.Overwrite != nil || item.Delete != nil || len(item.Token) > 0 || partialOf(item) != nil || item.Label != txn.InsertLabel([16]byte(item.RequestId)) {
		return groupcommit.Series{}
	}
	return groupcommit.SeriesOf(t, false)
}

// commitAhead stores a load under a transaction that was begun ahead. Unless the load has ended, it
// continues with the begin r: that finds the same transaction if the commit has named it.
func (w *Writer) commitAhead(ctx context.Context, tx sink.Txn, r *fepb.BeginRequest, t *meta.Table, rows *block.Block, item *bepb.LoadItem) (_ *bepb.LoadReply, ended bool, _ error) {
	tx.Label = r.Label
	written, err := w.Sink.Write(ctx, tx, w.placed(ctx, t, tx), rows, false)
	if err != nil {
		return nil, ctx.Err() != nil, err
	}
	written.Name(r)
	out, err := w.Sink.Commit(ctx, tx, written, item.Filtered, w.visibleWait(item))
	if doriserr.Is(err, doriserr.Unknown) {
		w.abortLater(tx, "the load was not committed", err)
		return nil, true, err
	}
	return ownReply(&tx, &out), err == nil, err
}

// writeAndCommit stores one block, and waits for VISIBLE for at most wait. A write that fails
// aborts the transaction: no commit was asked for, so nothing of it can become visible.
//
// Replicas may move between the write and the commit; then the rows are written again to those
// that are there now.
func (w *Writer) writeAndCommit(ctx context.Context, tx sink.Txn, token txn.Token, t *meta.Table, rows *block.Block, filtered int64, wait time.Duration) (sink.Outcome, error) {
	backoff := retry.Backoff{Min: 100 * time.Millisecond, Max: time.Second}
	for try := 1; ; try++ {
		t = w.placed(ctx, t, tx)
		written, err := w.Sink.Write(ctx, tx, t, rows, false)
		if err != nil {
			return sink.Outcome{}, w.abort(ctx, tx, err)
		}
		out, err := w.Sink.CommitLoad(ctx, tx, token, written, filtered, wait)
		if !doriserr.Is(err, doriserr.FewReplicas) || try == writeTries || !backoff.Wait(ctx) {
			w.abortLater(tx, "the load was not committed", err)
			return out, err
		}
	}
}

// placed is t with its replicas where they were when tx began, or later.
func (w *Writer) placed(ctx context.Context, t *meta.Table, tx sink.Txn) *meta.Table {
	return w.Tables.Catalog.Placed(ctx, t, tx.TableIndex)
}

// prepared is placed for the transaction of a frontend's load, which it makes an overwrite if
// the load is one.
func (w *Writer) prepared(ctx context.Context, t *meta.Table, tx sink.Txn, item *bepb.LoadItem) (*meta.Table, error) {
	if t = w.placed(ctx, t, tx); item.Overwrite == nil {
		return t, nil
	}
	return w.Sink.Overwrite(ctx, tx, t, item.Overwrite.Whole, item.Partitions)
}

// commit asks for the decision, and for VISIBLE within wait. Without a decision, or with a
// refusal, the transaction is not left open.
func (w *Writer) commit(ctx context.Context, tx sink.Txn, token txn.Token, written *sink.Written, filtered int64, wait time.Duration) (sink.Outcome, error) {
	out, err := w.Sink.CommitLoad(ctx, tx, token, written, filtered, wait)
	w.abortLater(tx, "the load was not committed", err)
	return out, err
}

// abort ends a transaction although its load's time may be up, and returns why.
func (w *Writer) abort(ctx context.Context, tx sink.Txn, why error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortWait)
	defer cancel()
	if err := w.Sink.Abort(ctx, tx, abortReason(why)); err != nil {
		w.aborter.add(undecided{tx: tx, reason: abortReason(why)})
	}
	return why
}

// abortReason leaves out an error that may quote a row: every user who may load into a table sees its transactions.
func abortReason(why error) string {
	switch doriserr.KindOf(why) {
	case doriserr.DataQuality, doriserr.OutOfRange, doriserr.NullViolation, doriserr.DuplicateEntry, doriserr.Analysis:
		if strings.HasPrefix(why.Error(), tooManyFiltered) {
			return tooManyFiltered
		}
		return "the load's rows were refused: see its reply, or SHOW STREAM LOAD"
	default:
		return why.Error()
	}
}

// abortLater hands tx to the aborter if asking for its decision has failed with err.
func (w *Writer) abortLater(tx sink.Txn, what string, err error) {
	if err != nil {
		w.aborter.add(undecided{tx: tx, reason: what + ": " + err.Error()})
	}
}
