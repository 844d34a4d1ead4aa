package dispatch

import (
	"context"
	"errors"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

// leaseHold is how long a lease of several tables waits at first for earlier commits to become
// visible. Then it ends and waits without a lease, so that one table's publish does not hold up the
// others. Each further lease waits twice as long, or steady writers could keep it out.
const leaseHold = 2 * time.Second

// waitBudget is what a change has left for waiting for earlier rows, over all of its leases.
type waitBudget struct{ left, hold time.Duration }

// errNotVisible fails a lease that waited in vain for earlier commits.
var errNotVisible = doriserr.New(doriserr.Blocked, "no rows were changed: an earlier commit is not visible yet, see insert_visible_timeout_ms")

// await waits until this frontend's state is ready, for at most limit.
func (p *waitBudget) await(ctx context.Context, node access.Node, limit time.Duration, ready func(*meta.State) bool) error {
	start := time.Now()
	defer func() { p.left -= time.Since(start) }()
	wait, cancel := context.WithTimeout(ctx, min(limit, p.left))
	defer cancel()
	for {
		var index uint64
		var ok bool
		if node.View(func(st *meta.State) { index, ok = st.Index(), ready(st) }); ok {
			return nil
		}
		if err := node.WaitApplied(wait, index+1); err != nil {
			if ctx.Err() == nil && wait.Err() != nil {
				return errNotVisible
			}
			return err
		}
	}
}

// awaitBases waits until this frontend sees all that was committed into the tables that the lease
// reads before it began.
func (l *Lease) awaitBases(ctx context.Context) error {
	var bases []txn.Base
	begun := false
	err := l.await(ctx, func(st *meta.State) (visible bool) {
		x := st.Txn(l.commit.TxnId)
		if x == nil {
			return false
		}
		if !begun && len(x.Uses) > 1 {
			begun, l.earlier = true, committedInto(st, x.Uses)
		}
		l.catalog = st.CatalogIndex()
		bases, visible = st.Bases(x.Uses)
		return visible
	})
	for _, b := range bases {
		l.commit.Bases = append(l.commit.Bases, &fepb.Base{PartitionId: b.PartitionID, Version: b.Version})
	}
	return err
}

// committedInto are the transactions with rows for some tables that are committed, and not visible yet.
func committedInto(st *meta.State, uses []txn.Use) []*txn.Txn {
	return slices.DeleteFunc(st.CommittedTxns(), func(c *txn.Txn) bool { return !wroteInto(st, c, uses) })
}

func wroteInto(st *meta.State, c *txn.Txn, uses []txn.Use) bool {
	return slices.ContainsFunc(c.Partitions, func(pc txn.PartitionCommit) bool {
		table := st.PartitionTable(pc.PartitionID)
		return table != nil && slices.ContainsFunc(uses, func(u txn.Use) bool { return u.TableID == table.ID })
	})
}

// awaitEarlier precedes the commit of several tables, which become visible together: behind a
// version that is late in one of them, it would keep the later ones of all others invisible.
func (l *Lease) awaitEarlier(ctx context.Context) error {
	if len(l.earlier) == 0 {
		return nil
	}
	return l.await(ctx, l.earlierVisible)
}

func (l *Lease) earlierVisible(st *meta.State) bool {
	return !slices.ContainsFunc(l.earlier, func(c *txn.Txn) bool {
		now := st.Txn(c.ID)
		return now != nil && now.State == txn.Committed
	})
}

// await waits within the lease. A retryable errNotVisible says to keep waiting without it.
func (l *Lease) await(ctx context.Context, ready func(*meta.State) bool) error {
	if len(l.request.Uses) == 1 {
		return l.budget.await(ctx, l.d.Catalog, l.budget.left, ready)
	}
	err := l.budget.await(ctx, l.d.Catalog, l.budget.hold, ready)
	if errors.Is(err, errNotVisible) && l.budget.left > 0 {
		l.budget.hold *= 2
		return retryable{err}
	}
	return err
}
