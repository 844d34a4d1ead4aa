package write

import (
	"cmp"
	"context"
	"time"

	"dorisgo/be/sink"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta/txn"
)

const (
	// writeTries is how often a transaction is written while its replicas keep moving.
	writeTries = 5
	// deleteTries is how often a DELETE asks for its commit while loads fill new partitions.
	deleteTries = 10
)

// commitOptions say how drive ends a transaction.
type commitOptions struct {
	// wait bounds the wait for VISIBLE.
	wait time.Duration
	// repeatable says that the write may run again. A stream cannot, since its rows are gone once they are written.
	repeatable bool
	// deletes says that the write is the predicate of a DELETE.
	deletes bool
	// twoPhase asks for a pre-commit in place of the commit.
	twoPhase bool
	// freesLabel aborts a refused transaction before drive returns, since the sender may try again under the same label.
	freesLabel bool
	// failure, unless it is nil, is recorded in place of the error of a write.
	failure error
}

// payload is what a commit names. A stream's token and count are known only after its last row.
type payload struct {
	written  *sink.Written
	token    txn.Token
	filtered int64
}

// drive writes, commits and, after an error, aborts tx. Every transaction that this package writes after a begin ends
// here. write brings the rows to the replicas. Its argument is nil at first, and later the refusal that caused the retry.
func (w *Writer) drive(ctx context.Context, tx sink.Txn, o commitOptions, write func(refusal error) (payload, error)) (out sink.Outcome, err error) {
	defer w.underWay.end(tx.ID)
	start := time.Now()
	backoff := retry.Backoff{Min: 100 * time.Millisecond, Max: time.Second}
	for try, again := 1, true; again; try++ {
		p, failed := write(err)
		if failed != nil {
			w.abort(ctx, tx, cmp.Or(o.failure, failed))
			return sink.Outcome{}, failed
		}
		if o.twoPhase {
			err = w.Sink.Precommit(ctx, tx, p.written, p.filtered)
		} else {
			out, err = w.Sink.CommitLoad(ctx, tx, p.token, p.written, p.filtered, o.wait)
		}
		if err == nil && !o.twoPhase && out.Repeats == nil && p.written.TableID != 0 {
			w.Pulse.AddCommit(p.written.TableID, start)
		}
		again = o.awaitRetry(ctx, err, try, &backoff)
	}
	if o.freesLabel && doriserr.Decided(err) {
		w.abort(ctx, tx, err)
	} else if err != nil {
		// If only the answer was lost, the leader refuses this abort, after a pre-commit as after a commit.
		w.abortLater(tx, o, err)
	}
	return out, err
}

// awaitRetry reports whether a transaction is written again after its commit has ended with err. Only the leader's
// refusal allows that, never an unknown outcome (docs/internals/protocol/commit.md#writing-again).
func (o commitOptions) awaitRetry(ctx context.Context, err error, try int, backoff *retry.Backoff) bool {
	switch {
	case !o.repeatable:
		return false
	case doriserr.Is(err, doriserr.FewReplicas): // replicas have moved since the write
		return try < writeTries && backoff.Wait(ctx)
	case doriserr.Is(err, doriserr.Conflict): // a load has filled a partition that the predicate did not reach
		return o.deletes && try < deleteTries
	}
	return false
}
