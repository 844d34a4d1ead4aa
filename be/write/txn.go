package write

import (
	"cmp"
	"context"
	"crypto/rand"
	"sync"
	"time"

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

// beginWait is how long a load waits for its transaction, whatever its deadline.
const beginWait = 30 * time.Second

// ErrTooManyFiltered fails a load that has more bad rows than it may have.
var ErrTooManyFiltered = doriserr.New(doriserr.DataQuality, "too many filtered rows")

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
	// OnlyNew fails the load at a key that it or the table has already. Such a load needs Written, and takes no Token,
	// TwoPhase, Partial or Job.
	OnlyNew bool
	// Partial is nil unless the rows are a partial update.
	Partial *load.Partial
	// Clean reports whether Blocks has yielded its last row, and has filtered none. Only then may a partial update share its commit.
	Clean func() bool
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

// TxnCommit runs a load as a transaction of its own, and commits even if there is no row. If the client has chosen the label,
// TxnCommit begins before it asks for the first block, so that a used label (*txn.LabelUsed) is refused before any row is read.
// An error of Blocks aborts the transaction, and is returned unchanged.
func (w *Writer) TxnCommit(ctx context.Context, n *TxnLoad) (TxnResult, error) {
	fill := w.ids.Fill
	if n.OnlyNew {
		fill = w.ids.FillChecked
	}
	var firstID int64
	blocks := &readAhead{rest: func(ctx context.Context) (*block.Block, error) {
		b, err := n.Blocks.Next(ctx)
		if err != nil {
			return nil, err
		}
		ids, err := fill(ctx, n.Table, b, false)
		firstID = cmp.Or(firstID, ids.First)
		return b, err
	}}
	if n.OnlyNew {
		if n.Table.AutoColumn() >= 0 {
			blocks.fill(ctx, 1) // its ids may wait for other loads, which cannot commit under its lease
		}
		return w.commitNewKeys(ctx, n, blocks.next)
	}
	countFiltered := func() (int64, error) { return 0, nil }
	if n.Written != nil {
		countFiltered = sync.OnceValues(n.Written)
	}
	m := w.memberOf(ctx, n, blocks, countFiltered)
	if m != nil {
		m.firstAutoID = firstID
	}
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
	res := TxnResult{TxnID: tx.ID, BeginTime: time.Since(start)}
	var writtenAt time.Time
	out, err = w.drive(ctx, tx, commitOptions{wait: w.PublishWait, twoPhase: n.TwoPhase, failure: n.Job.Failure}, func(error) (p payload, err error) {
		if err := txn.CheckFence(firstID, tx.AutoFence); err != nil {
			return p, err
		}
		t := w.withReplicas(ctx, n.Table, tx)
		p.written, err = w.Sink.WriteStream(ctx, tx, t, w.prepareRows(tx, t, n.Partial, w.Sink.VisibleWait, blocks.next))
		if err == nil {
			p.filtered, err = countFiltered()
		}
		if err == nil && n.Job.Progress != nil {
			p.written.Progress, err = n.Job.Progress()
		}
		if err == nil {
			p.token, writtenAt = n.Token.Final(), time.Now()
		}
		return p, err
	})
	if !writtenAt.IsZero() {
		res.CommitTime = time.Since(writtenAt)
	} else if stored := w.repeatedAtQuota(ctx, n.Table, n.Token, n.Blocks, err); stored != nil {
		return TxnResult{Visible: true, Repeats: stored}, nil
	}
	res.Visible, res.Repeats = out.State == txn.Visible, out.Repeats
	return res, err
}

// beginRequest builds the request that begins the transaction of a load outside any group.
func beginRequest(t *meta.Table, id [16]byte, label string, timeout time.Duration, source txn.Source) *fepb.BeginRequest {
	return &fepb.BeginRequest{
		RequestId: id[:], DbId: t.DBID, TableId: t.ID, TableEpoch: t.Epoch, SchemaVersion: t.SchemaVersion,
		Label: label, TimeoutMs: max(timeout.Milliseconds(), 1000), Source: int32(source),
	}
}

// internalBegin is beginRequest for a transaction that no client has asked for. Any other label would count as a
// client's, and push the labels of clients out.
func internalBegin(t *meta.Table, timeout time.Duration) *fepb.BeginRequest {
	var id [16]byte
	rand.Read(id[:])
	return beginRequest(t, id, txn.StreamLabel(id), timeout, txn.BackendStreaming)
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

// withReplicas returns t with a placement of its replicas that is at least as new as the begin of tx.
func (w *Writer) withReplicas(ctx context.Context, t *meta.Table, tx sink.Txn) *meta.Table {
	return w.Tables.Catalog.Placed(ctx, t, tx.TableIndex)
}

// ownReply builds the answer to a load that had a transaction of its own.
func ownReply(tx *sink.Txn, out *sink.Outcome) *bepb.LoadReply {
	r := &bepb.LoadReply{Label: tx.Label, TxnId: tx.ID, State: int32(out.State), Index: out.Index}
	if h := out.Repeats; h != nil {
		r.Label, r.TxnId, r.Duplicate = h.Label, h.TxnID, true
	}
	return r
}
