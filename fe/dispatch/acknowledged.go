package dispatch

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// AwaitAcknowledged returns when this frontend sees all rows that were acknowledged for tables before
// it last caught up. It holds up no writer, and sends nothing if all are visible. It waits for at most limit, not
// counting the time for which a table lease keeps the rows out.
func (d *Dispatcher) AwaitAcknowledged(ctx context.Context, limit time.Duration, tables ...*meta.Table) error {
	u := d.unseenIn(tables)
	limit = max(limit, time.Second)
	budget := waitBudget{left: limit}
	// A group that is still opening misses a request to seal it, so that is repeated.
	for pauses := (retry.Backoff{Min: sealPause, Max: sealTime}); len(u.txns) > 0 && u.stranded == nil; {
		if u.leased {
			budget.left = limit
		}
		if budget.left <= 0 {
			return doriserr.New(doriserr.Blocked, "the statement must follow acknowledged rows that did not become visible within %s (label %s): try again", limit, u.txns[0].Label)
		}
		start := time.Now()
		d.sealGroups(ctx, u.txns)
		budget.left -= time.Since(start)
		if err := budget.await(ctx, d.Catalog, pauses.Next(), u.refresh); err != nil && !errors.Is(err, errNotVisible) {
			return err
		}
	}
	return u.stranded
}

// unseen are transactions that may have acknowledged rows, and that this frontend does not show yet.
type unseen struct {
	txns []*txn.Txn
	// leased says that one waits for a table lease, stranded that one is only on dead backends.
	leased   bool
	stranded error
}

func (d *Dispatcher) unseenIn(tables []*meta.Table) (u unseen) {
	uses := make([]txn.Use, len(tables))
	for i, t := range tables {
		uses[i] = txn.Use{TableID: t.ID, Read: true}
	}
	d.Catalog.View(func(st *meta.State) {
		// A commit whose publish is late has been acknowledged too.
		u.txns = append(st.LeaseAwaits(&meta.BeginTxn{Uses: uses, Barrier: st.NextTxnID()}), committedInto(st, uses)...)
		u.refresh(st)
	})
	return u
}

// refresh drops those that are visible or never will be, and reports whether the wait is over.
func (u *unseen) refresh(st *meta.State) bool {
	u.leased = false
	for i, was := range u.txns {
		t, err := holdsUp(st, was.ID)
		if doriserr.Is(err, doriserr.Blocked) {
			u.stranded = doriserr.New(doriserr.Blocked, "the statement must follow acknowledged rows (label %s), but %s: start it, and try again", was.Label, err)
		}
		u.txns[i] = t
		u.leased = u.leased || t != nil && t.State == txn.Prepare && st.LeaseHeld(t.Tables())
	}
	u.txns = slices.DeleteFunc(u.txns, func(t *txn.Txn) bool { return t == nil })
	return len(u.txns) == 0 || u.stranded != nil
}

// sealGroups has the open groups among txns committed now. Unlike askForSeal it also ends empty
// ones, which the metadata cannot tell from the others.
func (d *Dispatcher) sealGroups(ctx context.Context, txns []*txn.Txn) {
	ctx, cancel := context.WithTimeout(ctx, sealTime)
	defer cancel()
	backends := d.Catalog.Snapshot().Backends
	var calls sync.WaitGroup
	defer calls.Wait()
	for _, t := range txns {
		if be := backends[t.Origin()]; t.State == txn.Prepare && d.Router.Health().MayRunJob(be) {
			// After a failure the group still ends by its interval, or by its witness.
			calls.Go(func() { _ = d.Backends.Seal(ctx, be, &bepb.SealRequest{TableId: t.TableID, Through: t.ID}) })
		}
	}
}
