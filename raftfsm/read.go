package raftfsm

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
)

// ReadIndex is the index from which on a State, on whatever node, shows all that was
// acknowledged before the call. The leader knows it; on others the error is NotLeader.
// It answers by its lease. If that has lapsed, and always if strong, the terms of a
// majority prove that it leads, whatever the clocks do
// (docs/internals/protocol/cluster.md#linearizable-reads).
func (n *Node) ReadIndex(ctx context.Context, strong bool) (uint64, error) {
	term, index, ok := n.readyInTerm()
	switch {
	case !ok:
		return 0, n.notLeader()
	case !strong && n.transport.lease.holds(term, raft.ServerID(n.id), n.voters):
		return index, nil
	}
	return n.confirmations.join(ctx, strong)
}

// confirmLeader is one round for ReadIndex. A member votes only after the higher term is on
// its disk. So if a majority is still in this leader's term, nobody was elected before
// it was asked, and nobody else has acknowledged what the State lacks.
func (n *Node) confirmLeader(bool) (uint64, error) {
	term, index, ok := n.readyInTerm()
	if !ok {
		return 0, n.notLeader()
	}
	voters := n.voters()
	terms := make(chan uint64, len(voters))
	self := raft.Server{ID: raft.ServerID(n.id), Address: n.transport.LocalAddr()}
	for _, v := range voters {
		if v.ID == self.ID {
			terms <- term
			continue
		}
		n.running.Go(func() {
			t, err := n.transport.term(self, v)
			if err != nil {
				t = 0
			}
			terms <- t
		})
	}
	same := 0
	for range voters {
		if <-terms == term {
			same++
		}
		if same > len(voters)/2 {
			return index, nil
		}
	}
	return 0, doriserr.New(doriserr.NotLeader, "only %d of %d frontends confirm that this one leads", same, len(voters))
}

// voters are the group's voters.
func (n *Node) voters() (out []raft.Server) {
	for _, s := range n.raft.GetConfiguration().Configuration().Servers { // a copy, which needs no wait
		if s.Suffrage == raft.Voter {
			out = append(out, s)
		}
	}
	return out
}

const (
	// catchUpBound is how long a read waits for the leader, and for what it lacks.
	catchUpBound = 5 * time.Second
	// askBound is how long one question to the leader may take: it may be gone, and
	// another one lead.
	askBound = time.Second
	// confirmBound is how long a write waits for a leader, as it does at a backend.
	confirmBound = 30 * time.Second
)

// CatchUp waits until this node's State shows all that was acknowledged before the
// call, on whatever node; strong is that of ReadIndex. On the leader it costs next to
// nothing, on others a round trip that callers share. After 5 s the error is
// NotCurrent.
func (n *Node) CatchUp(ctx context.Context, strong bool) error { return n.catchUp(ctx, strong, false) }

// errUnconfirmed says that neither the leader nor a backend with a lease has answered.
var errUnconfirmed = errors.New("nobody can confirm the catalog")

// TryCatchUp is CatchUp for what continues without a leader, and changes nothing. The error is NotCurrent only
// if this node lacks a change that backends know.
func (n *Node) TryCatchUp(ctx context.Context) error {
	if err := n.tryConfirm(ctx); !errors.Is(err, errUnconfirmed) {
		return err
	}
	return nil
}

// ConfirmCatalog waits until this node's State has all acknowledged changes of tables and users, for up to limit or 30 s.
// Unlike CatchUp, it needs no leader during an election.
func (n *Node) ConfirmCatalog(ctx context.Context, limit time.Duration) error {
	err := n.tryConfirm(ctx)
	for start := time.Now(); errors.Is(err, errUnconfirmed); err = n.tryConfirm(ctx) {
		if time.Since(start) >= min(limit, confirmBound) || !retry.Sleep(ctx, retryPause) {
			return doriserr.Wrap(doriserr.NotCurrent, n.leaderless(), "this frontend may have missed a change of tables or users, and has stored nothing: ask again, or connect to another frontend")
		}
	}
	return err
}

// CatalogUnconfirmed reports whether nobody could confirm the catalog when this node last asked.
func (n *Node) CatalogUnconfirmed() bool { return n.unconfirmed.Load() }

// tryConfirm catches up with the leader, or else with backends. A node that is cut off, or was paused, cannot tell that from an election.
// A backend can: its lease outlasts an election, and ends before a change may skip it.
func (n *Node) tryConfirm(ctx context.Context) error {
	err := n.catchUp(ctx, false, true)
	if doriserr.Is(err, doriserr.NotCurrent) {
		err = n.catchUpWithBackends(ctx)
	}
	if failed := err != nil; failed != n.CatalogUnconfirmed() && ctx.Err() == nil { // each INSERT comes here, and should write no shared memory
		n.unconfirmed.Store(failed)
	}
	return err
}

func (n *Node) catchUpWithBackends(ctx context.Context) error {
	bound, cancel := context.WithTimeout(ctx, catchUpBound)
	defer cancel()
	index, err := n.backendIndexes.join(bound, false)
	err = cmp.Or(n.WaitApplied(bound, index), err)
	if doriserr.Is(err, doriserr.Timeout) {
		err = doriserr.New(doriserr.NotCurrent, "this frontend has missed a change of tables or users, and cannot catch up with the leader: connect to another frontend")
	}
	return cmp.Or(ctx.Err(), err)
}

func (n *Node) askBackends(bool) (uint64, error) {
	if n.cfg.AskBackends == nil {
		return 0, errUnconfirmed
	}
	index, leased := n.cfg.AskBackends(n.ctx)
	if !leased {
		return index, errUnconfirmed
	}
	return index, nil
}

func (n *Node) catchUp(ctx context.Context, strong, try bool) error {
	if n.ready.Load() != 0 {
		if index, err := n.ReadIndex(ctx, strong); err == nil && n.AppliedIndex() >= index {
			return nil
		}
	}
	bound, cancel := context.WithTimeout(ctx, catchUpBound)
	defer cancel()
	var reason error
	for {
		index, err := n.readIndexes.join(bound, strong)
		if err == nil {
			err = n.WaitApplied(bound, index)
		}
		if err == nil || doriserr.Is(err, doriserr.Stopping) || doriserr.Is(err, doriserr.Canceled) {
			return err
		}
		if _, leader := n.raft.LeaderWithID(); try && leader == "" {
			return doriserr.Wrap(doriserr.NotCurrent, err, "this frontend knows no leader")
		}
		if reason == nil || bound.Err() == nil {
			reason = err
		}
		if !retry.Sleep(bound, retryPause) {
			return doriserr.Wrap(doriserr.NotCurrent, reason, "this frontend cannot find out what is current, ask again")
		}
	}
}

// askReadIndex is one round for CatchUp.
func (n *Node) askReadIndex(strong bool) (uint64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), askBound)
	defer cancel()
	switch leader := n.Leader(); {
	case leader == n.id:
		return n.ReadIndex(ctx, strong)
	case leader == "" || n.cfg.AskLeader == nil:
		return 0, n.notLeader()
	}
	c, err := n.cfg.AskLeader(ctx, strong)
	if err == nil {
		n.noteCommitted(c)
	}
	return c.Index, err
}

// noteCommitted passes the leader's answer on to this node's raft.
func (n *Node) noteCommitted(c Committed) {
	if c.Index > n.AppliedIndex() {
		select {
		case n.transport.committed <- c:
		default: // raft is busy, and has its own way to learn it
		}
	}
}
