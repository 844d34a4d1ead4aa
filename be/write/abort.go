package write

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"dorisgo/be/sink"
	"dorisgo/doriserr"
	"dorisgo/internal/audit"
	"dorisgo/rpc/fepb"
)

// abortWait is how long a load waits for an abort, before it leaves the abort to the aborter.
const abortWait = 10 * time.Second

// abort aborts a transaction, even if ctx has ended.
func (w *Writer) abort(ctx context.Context, tx sink.Txn, why error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortWait)
	defer cancel()
	if err := w.Sink.Abort(ctx, tx, abortReason(why)); err != nil {
		w.aborter.add(undecidedTxn{tx: tx, reason: abortReason(why)})
	}
}

// abortReason returns the text of an error for the transaction's record. It hides an error that may quote a row,
// since every user who may load into a table sees the table's transactions.
func abortReason(why error) string {
	switch {
	case errors.Is(why, ErrTooManyFiltered):
		return ErrTooManyFiltered.Error()
	case audit.MayQuoteRows(why):
		return audit.RowsRefused
	default:
		return why.Error()
	}
}

// abortLater hands tx to the aborter, after the request for its commit has failed with err.
func (w *Writer) abortLater(tx sink.Txn, o commitOptions, err error) {
	what := "the load was not committed: "
	if o.deletes {
		what = "the DELETE was not committed: "
	} else if o.twoPhase {
		what = "the load was not pre-committed: "
	}
	w.aborter.add(undecidedTxn{tx: tx, reason: what + err.Error()})
}

// aborter ends the transactions of loads that got no decision, because the client or the frontend went away or the time
// was up. Such a transaction would stay open for hours, and hold its label and its place in the quota. The client was
// told that the outcome is not known, so both an abort and an earlier commit are correct. The aborter is safe for
// concurrent use.
type aborter struct {
	sink *sink.Sink
	log  *slog.Logger

	mu    sync.Mutex
	queue []undecidedTxn
	wake  chan struct{}
}

// undecidedTxn is a transaction that may be open.
type undecidedTxn struct {
	// begin is set if the transaction may not exist. Repeating the request returns the same transaction.
	begin  *fepb.BeginRequest
	tx     sink.Txn
	reason string
}

// add queues a transaction for its abort, and does not wait.
func (a *aborter) add(u undecidedTxn) {
	a.mu.Lock()
	a.queue = append(a.queue, u)
	a.mu.Unlock()
	select {
	case a.wake <- struct{}{}:
	default:
	}
}

// abortsAtOnce bounds the concurrent requests to a frontend that has come back.
const abortsAtOnce = 16

// run aborts the queued transactions until ctx ends. The frontend aborts the remaining ones, at the latest when this
// backend registers again.
func (a *aborter) run(ctx context.Context) {
	var aborts errgroup.Group
	aborts.SetLimit(abortsAtOnce)
	for ctx.Err() == nil {
		a.mu.Lock()
		queue := a.queue
		a.queue = nil
		a.mu.Unlock()
		for i := 0; i < len(queue) && ctx.Err() == nil; i++ {
			aborts.Go(func() error { a.abort(ctx, queue[i]); return nil })
		}
		select {
		case <-ctx.Done():
		case <-a.wake:
		}
	}
	_ = aborts.Wait() // abort logs its errors
}

// abort aborts one transaction. The sink repeats its requests until the leader decides or ctx ends.
func (a *aborter) abort(ctx context.Context, u undecidedTxn) {
	if u.begin != nil {
		var err error
		if u.tx, err = a.sink.Begin(ctx, u.begin); err != nil {
			return // there is no such transaction, or the backend is stopping
		}
	}
	err := a.sink.Abort(ctx, u.tx, u.reason)
	switch {
	case err == nil:
		a.log.Info("aborted an undecided transaction", "txn_id", u.tx.ID, "label", u.tx.Label, "reason", u.reason)
	case ctx.Err() == nil && !doriserr.Is(err, doriserr.TxnState) && !doriserr.Is(err, doriserr.TxnNotFound):
		a.log.Warn("cannot abort an undecided transaction", "txn_id", u.tx.ID, "label", u.tx.Label, "err", err)
	}
}
