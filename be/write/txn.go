package write

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/internal/retry"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

const (
	// beginWait is how long a load waits for its transaction, whatever its deadline.
	beginWait = 30 * time.Second
	// abortWait is how long a load waits for an abort, before it leaves the abort to the aborter.
	abortWait = 10 * time.Second
	// writeTries is how often rows are written while their replicas keep moving.
	writeTries = 5
)

// TooManyFiltered begins the error of a load that has more bad rows than it may have.
const TooManyFiltered = "too many filtered rows"

// TxnLoad is a load with a transaction and a label of its own.
type TxnLoad struct {
	Table *meta.Table
	Label string
	// RequestID lets a repeated begin find the same transaction.
	RequestID [16]byte
	Token     Token
	// TwoPhase ends the load with a pre-commit, and leaves the decision to the client.
	TwoPhase bool
	// Timeout limits the transaction, to one second at least.
	Timeout time.Duration
	Blocks  Blocks
	// Small says that the load has few rows, which may be read before its transaction begins.
	Small bool
	// Partial is nil unless the rows are a partial update.
	Partial *load.Partial
	// Written, unless it is nil, is called when the replicas have all rows. It returns the number of filtered rows
	// for the transaction's record. Its error aborts the load.
	Written func() (filtered int64, err error)
	Job     Job
}

// Job describes a load that is one step of a long job. It is zero for any other load.
type Job struct {
	// Progress is called after Written. It returns an encoded meta.Progress, which is committed with the rows.
	Progress func() ([]byte, error)
	// The transaction shows Source as its source, and Failure in place of the load's error.
	Source  txn.Source
	Failure error
}

// TxnResult holds the outcome of a TxnLoad.
type TxnResult struct {
	// TxnID is set whenever a transaction was begun, even if the load has failed.
	TxnID int64
	// Visible is false if the transaction was only pre-committed, or was not published in time.
	Visible bool
	// Repeats is the transaction that has the rows, if the load is a duplicate.
	Repeats *txn.Holder
	// CommitTime includes the wait for the publish.
	BeginTime, CommitTime time.Duration
}

// mayShare reports whether the load may share its commit: nothing depends on the time of its begin, its rows
// are for the table's own partitions, and the server has made its label.
func (n *TxnLoad) mayShare() bool {
	plain := !n.TwoPhase && n.Partial == nil && n.Token.Key == 0 && n.Job.Progress == nil && !n.Table.OfTemporary
	return plain && n.Small && n.Label == txn.StreamLabel(n.RequestID)
}

// TxnCommit runs a load as a transaction of its own, and commits even if there is no row. If the client has chosen the label,
// TxnCommit begins before it asks for the first block, so that a used label (*txn.LabelUsed) is refused before any row is read.
// An error of Blocks aborts the transaction, and is returned unchanged.
func (w *Writer) TxnCommit(ctx context.Context, n *TxnLoad) (TxnResult, error) {
	blocks := &readAhead{rest: func(ctx context.Context) (*block.Block, error) {
		b, err := n.Blocks.Next(ctx)
		if err == nil {
			_, err = w.ids.Fill(ctx, n.Table, b, false)
		}
		return b, err
	}}
	countFiltered := func() (int64, error) { return 0, nil }
	if n.Written != nil {
		countFiltered = sync.OnceValues(n.Written)
	}
	m := w.memberOf(ctx, n, blocks, countFiltered)
	if blocks.failure() != nil {
		// A body that is late or broken ends ctx, and the load must still be recorded as aborted.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), groupcommit.LateBeginWait)
		defer cancel()
	}
	start := time.Now()
	tx, out, err := w.shareOrBegin(ctx, n.Table, beginRequest(n.Table, n.RequestID, n.Label, n.Timeout, cmp.Or(n.Job.Source, txn.BackendStreaming)), m)
	if err != nil {
		return TxnResult{}, cmp.Or(blocks.failure(), err)
	}
	if tx.Committed {
		return TxnResult{TxnID: tx.ID, Visible: out.State == txn.Visible, CommitTime: time.Since(start)}, nil
	}
	defer w.underWay.end(tx.ID)
	res := TxnResult{TxnID: tx.ID, BeginTime: time.Since(start)}
	t := w.withReplicas(ctx, n.Table, tx)
	written, err := w.Sink.WriteStream(ctx, tx, t, w.prepareRows(tx, t, n.Partial, w.Sink.VisibleWait, blocks.next))
	var filtered int64
	if err == nil {
		filtered, err = countFiltered()
	}
	if err == nil && n.Job.Progress != nil {
		written.Progress, err = n.Job.Progress()
	}
	if err != nil {
		_ = w.abort(ctx, tx, cmp.Or(n.Job.Failure, err)) // abort returns its argument
		if stored := w.repeatedAtQuota(ctx, t, n.Token, n.Blocks, err); stored != nil {
			return TxnResult{Visible: true, Repeats: stored}, nil
		}
		return res, err
	}
	start = time.Now()
	if n.TwoPhase {
		// If the answer is lost, the aborter asks for an abort, which is refused after a pre-commit.
		err = w.Sink.Precommit(ctx, tx, written, filtered)
		w.abortLater(tx, "the load was not pre-committed", err)
	} else {
		out, err = w.commit(ctx, tx, n.Token.WithSum(), written, filtered, w.PublishWait)
	}
	res.CommitTime, res.Visible, res.Repeats = time.Since(start), out.State == txn.Visible, out.Repeats
	return res, err
}

// beginRequest builds the request that begins the transaction of a load outside any group.
func beginRequest(t *meta.Table, id [16]byte, label string, timeout time.Duration, source txn.Source) *fepb.BeginRequest {
	return &fepb.BeginRequest{
		RequestId: id[:], DbId: t.DBID, TableId: t.ID, TableEpoch: t.Epoch, SchemaVersion: t.SchemaVersion,
		Label: label, TimeoutMs: max(timeout.Milliseconds(), 1000), Source: int32(source),
	}
}

// begin opens the transaction that r asks for.
func (w *Writer) begin(ctx context.Context, r *fepb.BeginRequest) (sink.Txn, error) {
	wait, cancel := context.WithTimeout(ctx, beginWait)
	defer cancel()
	tx, err := w.Sink.BeginPlanned(wait, r)
	if err != nil && (wait.Err() != nil || doriserr.Is(err, doriserr.Unknown)) {
		w.aborter.add(undecidedTxn{begin: r, reason: "the load ended while its transaction began: " + err.Error()})
		if wait.Err() != nil && ctx.Err() == nil {
			err = doriserr.Wrap(doriserr.Timeout, err, "timeout: no frontend began a transaction for the load in %s, it was not stored", beginWait)
		}
	}
	return tx, err
}

// writeAndCommit stores one block, and waits for VISIBLE for at most wait. A failed write aborts the transaction.
// If replicas move between the write and the commit, the rows are written again to the new replicas.
func (w *Writer) writeAndCommit(ctx context.Context, tx sink.Txn, token txn.Token, t *meta.Table, rows *block.Block, filtered int64, wait time.Duration) (sink.Outcome, error) {
	backoff := retry.Backoff{Min: 100 * time.Millisecond, Max: time.Second}
	for try := 1; ; try++ {
		t = w.withReplicas(ctx, t, tx)
		written, err := w.Sink.Write(ctx, tx, t, rows, false)
		if err != nil {
			return sink.Outcome{}, w.abort(ctx, tx, err)
		}
		out, err := w.Sink.CommitLoad(ctx, tx, token, written, filtered, wait)
		if again := doriserr.Is(err, doriserr.FewReplicas) && try < writeTries && backoff.Wait(ctx); !again {
			w.abortLater(tx, "the load was not committed", err)
			return out, err
		}
	}
}

// withReplicas returns t with a placement of its replicas that is at least as new as the begin of tx.
func (w *Writer) withReplicas(ctx context.Context, t *meta.Table, tx sink.Txn) *meta.Table {
	return w.Tables.Catalog.Placed(ctx, t, tx.TableIndex)
}

// commit asks for the commit, and waits for VISIBLE for at most wait. After an error the aborter ends tx.
func (w *Writer) commit(ctx context.Context, tx sink.Txn, token txn.Token, written *sink.Written, filtered int64, wait time.Duration) (sink.Outcome, error) {
	out, err := w.Sink.CommitLoad(ctx, tx, token, written, filtered, wait)
	w.abortLater(tx, "the load was not committed", err)
	return out, err
}

// abort aborts a transaction, even if ctx has ended, and returns why unchanged.
func (w *Writer) abort(ctx context.Context, tx sink.Txn, why error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortWait)
	defer cancel()
	if err := w.Sink.Abort(ctx, tx, abortReason(why)); err != nil {
		w.aborter.add(undecidedTxn{tx: tx, reason: abortReason(why)})
	}
	return why
}

// abortReason returns the text of an error for the transaction's record. It hides an error that may quote a row,
// since every user who may load into a table sees the table's transactions.
func abortReason(why error) string {
	switch doriserr.KindOf(why) {
	case doriserr.DataQuality, doriserr.OutOfRange, doriserr.NullViolation, doriserr.DuplicateEntry, doriserr.Analysis:
		if strings.HasPrefix(why.Error(), TooManyFiltered) {
			return TooManyFiltered
		}
		return "the load's rows were refused: see its reply, or SHOW STREAM LOAD"
	default:
		return why.Error()
	}
}

// abortLater hands tx to the aborter if asking for its decision has failed with err.
func (w *Writer) abortLater(tx sink.Txn, what string, err error) {
	if err != nil {
		w.aborter.add(undecidedTxn{tx: tx, reason: what + ": " + err.Error()})
	}
}

// ownReply builds the answer to a load that had a transaction of its own.
func ownReply(tx *sink.Txn, out *sink.Outcome) *bepb.LoadReply {
	r := &bepb.LoadReply{Label: tx.Label, TxnId: tx.ID, State: int32(out.State), Index: out.Index}
	if h := out.Repeats; h != nil {
		r.Label, r.TxnId, r.Duplicate = h.Label, h.TxnID, true
	}
	return r
}
