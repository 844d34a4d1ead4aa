package dispatch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// AwaitAll is AwaitAcknowledged for queries with read_own_writes = all. It leaves empty groups open, so that
// a read costs the next writer no begin, and it waits for at most limit, even behind a table lease.
//
// A group begins in the log before it acknowledges a row, so a frontend that has caught up knows all that matter.
// Each must be decided in this frontend's state, or be empty by the word of its origin. Any other answer, or
// none, only makes the wait longer (docs/internals/protocol/groups.md#all-writes).
func (d *Dispatcher) AwaitAll(ctx context.Context, limit time.Duration, tables ...*meta.Table) error {
	u := d.unseenIn(tables)
	if len(u.txns) == 0 || u.stranded != nil {
		return u.stranded
	}
	wait, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for pauses := (retry.Backoff{Min: sealPause, Max: sealTime}); wait.Err() == nil; {
		empty := d.flushGroups(wait, u.txns)
		u.txns = slices.DeleteFunc(u.txns, func(t *txn.Txn) bool { return slices.Contains(empty, t.Label) })
		if len(u.txns) == 0 {
			return nil
		}
		d.hearOfCommits(wait)
		budget := waitBudget{left: limit}
		err := budget.await(wait, d.Catalog, pauses.Next(), u.refresh)
		if err == nil {
			return u.stranded
		}
		if !errors.Is(err, errNotVisible) && wait.Err() == nil {
			return err
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return u.late(limit)
}

// hearOfCommits spares a follower the wait for the leader's next message.
func (d *Dispatcher) hearOfCommits(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, sealTime)
	defer cancel()
	_ = d.Catalog.CatchUp(ctx, false) // that message comes anyway
}

// late is the error of a read that has waited in vain.
func (u *unseen) late(limit time.Duration) error {
	t, why := u.txns[0], "it is committed, but not published"
	switch {
	case u.leased:
		why = "an UPDATE or another statement holds the table's lease"
	case t.State == txn.Prepare:
		why = fmt.Sprintf("backend %d has not committed it", t.Owner.BackendID)
	}
	return doriserr.New(doriserr.Blocked, "read_own_writes = all: transaction %d may have acknowledged rows, and did not become visible within %s: %s. Try again, or raise read_own_writes_timeout_ms", t.ID, limit, why)
}

// flushGroups has the origins of the open groups among txns commit those with loads, and returns the labels of the others.
func (d *Dispatcher) flushGroups(ctx context.Context, txns []*txn.Txn) (empty []string) {
	type source struct{ table, origin int64 }
	through := map[source]int64{}
	for _, t := range txns {
		if t.State == txn.Prepare {
			from := source{t.TableID, t.Origin()}
			through[from] = max(through[from], t.ID)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, sealTime)
	defer cancel()
	var mu sync.Mutex
	flush := func(from source) {
		be := d.Catalog.Snapshot().Backends[from.origin]
		if be == nil || !be.Alive {
			return
		}
		// After a failure the groups still end by their interval, or by their witness.
		labels, _ := d.Backends.Flush(ctx, be, &bepb.FlushRequest{TableId: from.table, Through: through[from]})
		mu.Lock()
		defer mu.Unlock()
		empty = append(empty, labels...)
	}
	var calls sync.WaitGroup
	for from := range through {
		if len(through) == 1 {
			flush(from) // a goroutine would add to each read by key
		} else {
			calls.Go(func() { flush(from) })
		}
	}
	calls.Wait()
	return empty
}
