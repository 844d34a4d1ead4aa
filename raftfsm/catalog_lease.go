package raftfsm

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
)

// A follower with a catalog lease checks logins and INSERTs without a trip to the leader, which
// changes nothing that they depend on meanwhile (docs/internals/protocol/cluster.md#catalog-leases).
const (
	// catalogLease counts from the follower's request. The leader waits for longer, since clocks run at different speeds.
	catalogLease = 300 * time.Millisecond
	leaseWait    = catalogLease + catalogLease/10
	// A follower renews its lease after each renewalPause, until the lease was unused for idleRenewals.
	renewalPause = 100 * time.Millisecond
	idleRenewals = 50
	// A follower near the leader wants a lease only after busyUses in one pause. For fewer, its trips are cheaper than the wait of DDL.
	busyUses = 100
)

// grants is the leader's side. Its zero value is ready, and it is safe for concurrent use.
type grants struct {
	mu sync.Mutex
	// until is when the last lease of term, or of an earlier one, has ended.
	term  uint64
	until time.Time
	// changes counts those that are not decided, and changed is when the last one was.
	changes int
	changed time.Time
}

// grant also refuses just after a change, so that a script of DDL waits only once.
func (g *grants) grant() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.changes > 0 || time.Since(g.changed) < catalogLease {
		return false
	}
	g.until = time.Now().Add(leaseWait)
	return true
}

// inherit covers the leases of earlier leaders, all of which were granted before this one's election.
func (g *grants) inherit(term uint64, leased bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.term = term
	if leased {
		g.until = time.Now().Add(leaseWait)
	}
}

// suspend refuses leases until resume is called, and returns the time until none is left.
func (g *grants) suspend(term uint64) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.changes++
	if term != g.term { // before its barrier, a leader does not know whether the cluster has leases
		return leaseWait
	}
	return time.Until(g.until)
}

func (g *grants) resume() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.changes--
	g.changed = time.Now()
}

// hasLeases reports whether this cluster may use catalog leases.
func (n *Node) hasLeases() bool { return len(meta.Read(n, (*meta.State).Frontends)) > 1 }

// GrantLease reports whether a follower gets a catalog lease with the result of the ReadIndex that follows.
func (n *Node) GrantLease() bool {
	granted := n.grants.grant() // first, since a change could otherwise end the use of leases in between
	return granted && n.hasLeases()
}

// holder is the follower's side.
type holder struct {
	until atomic.Pointer[time.Time]
	// used has room for one signal.
	used chan struct{}
	// uses counts those since the last renewal, up to about busyUses. Further ones write no shared memory.
	uses atomic.Int32
}

// HasCatalogLease reports whether this node's State is current in all that meta.AffectsStatements covers.
// A follower keeps a lease for as long as such calls continue, if they are many or the leader is in another zone.
func (n *Node) HasCatalogLease() bool {
	if n.ready.Load() != 0 {
		return false
	}
	select {
	case n.holder.used <- struct{}{}:
	default:
	}
	if n.holder.uses.Load() < busyUses {
		n.holder.uses.Add(1)
	}
	until, now := n.holder.until.Load(), time.Now()
	// The monotonic clock stops while a machine is suspended, so check the wall clock too.
	return until != nil && now.Before(*until) && now.Round(0).Before(*until)
}

// keepLease renews the catalog lease while it is in use, until the node stops.
func (n *Node) keepLease() {
	for left := 0; n.ctx.Err() == nil; left-- {
		if left == 0 || len(n.holder.used) > 0 {
			select {
			case <-n.ctx.Done():
				return
			case <-n.holder.used:
				left = idleRenewals
			}
		}
		busy := n.holder.uses.Swap(0) >= busyUses
		if n.wantsLease(busy) {
			n.renewLease()
		}
		retry.Sleep(n.ctx, renewalPause)
	}
}

func (n *Node) wantsLease(busy bool) (wants bool) {
	leaderID := n.Leader()
	n.View(func(st *meta.State) {
		self, leader := st.Frontend(n.id), st.Frontend(leaderID)
		wants = self != nil && leader != nil && (self.Site.Zone != leader.Site.Zone || busy)
	})
	return wants && n.cfg.AskLease != nil && n.hasLeases()
}

func (n *Node) renewLease() {
	until := time.Now().Add(catalogLease)
	ctx, cancel := context.WithTimeout(n.ctx, askBound)
	defer cancel()
	c, granted := n.cfg.AskLease(ctx)
	if !granted {
		return
	}
	n.noteCommitted(c)
	if err := n.WaitApplied(ctx, c.Index); err == nil {
		n.holder.until.Store(&until)
	}
}
