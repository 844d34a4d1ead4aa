package exec

import (
	"context"
	"errors"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

// turnHold is how long a turn of several tables waits at first for earlier commits to become
// visible. Then it ends and waits without a turn, so that one table's publish does not hold up the
// others. Each further turn waits twice as long, or steady writers could keep it out.
const turnHold = 2 * time.Second

// allowance is what a change has left for waiting for earlier rows, over all of its turns.
type allowance struct{ left, hold time.Duration }

// errNotVisible fails a turn that waited in vain for earlier commits.
var errNotVisible = doriserr.New(doriserr.Blocked, "no rows were changed: an earlier commit is not visible yet, see insert_visible_timeout_ms")

// await waits until this frontend's state is ready, for at most limit.
func (p *allowance) await(ctx context.Context, node Node, limit time.Duration, ready func(*meta.State) bool) error {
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

// awaitBases waits until this frontend sees all that was committed into the tables that the turn
// reads before it began.
func (t *turn) awaitBases(ctx context.Context) error {
	var bases []txn.Base
	begun := false
	err := t.await(ctx, func(st *meta.State) (visible bool) {
		x := st.Txn(t.commit.TxnId)
		if x == nil {
			return false
		}
		if !begun && len(x.Uses) > 1 {
			begun, t.earlier = true, slices.DeleteFunc(st.CommittedTxns(), func(c *txn.Txn) bool { return !wroteInto(st, c, x.Uses) })
		}
		t.catalog = st.CatalogIndex()
		bases, visible = st.Bases(x.Uses)
		return visible
	})
	for _, b := range bases {
		t.commit.Bases = append(t.commit.Bases, &fepb.Base{PartitionId: b.PartitionID, Version: b.Version})
	}
	return err
}

func wroteInto(st *meta.State, c *txn.Txn, uses []txn.Use) bool {
	return slices.ContainsFunc(c.Partitions, func(pc txn.PartitionCommit) bool {
		table := st.PartitionTable(pc.PartitionID)
		return table != nil && slices.ContainsFunc(uses, func(u txn.Use) bool { return u.TableID == table.ID })
	})
}

// awaitEarlier precedes the commit of several tables, which become visible together: behind a
// version that is late in one of them, it would keep the later ones of all others invisible.
func (t *turn) awaitEarlier(ctx context.Context) error {
	if len(t.earlier) == 0 {
		return nil
	}
	return t.await(ctx, t.earlierVisible)
}

func (t *turn) earlierVisible(st *meta.State) bool {
	return !slices.ContainsFunc(t.earlier, func(c *txn.Txn) bool {
		now := st.Txn(c.ID)
		return now != nil && now.State == txn.Committed
	})
}

// await waits within the turn. The setback errNotVisible says to go on waiting without it.
func (t *turn) await(ctx context.Context, ready func(*meta.State) bool) error {
	if len(t.request.Uses) == 1 {
		return t.allowed.await(ctx, t.srv.Node, t.allowed.left, ready)
	}
	err := t.allowed.await(ctx, t.srv.Node, t.allowed.hold, ready)
	if errors.Is(err, errNotVisible) && t.allowed.left > 0 {
		t.allowed.hold *= 2
		return setback{err}
	}
	return err
}
