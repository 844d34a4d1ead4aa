package raftfsm

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/internal/retry"
)

// LeaderTerm is a term in which this node leads. It is handed out after a
// Barrier in that term: the State shows every entry of earlier terms.
type LeaderTerm struct {
	Term uint64
	// Ctx ends with the term. A duty that is under way then stops.
	Ctx context.Context
}

// LeaderTerms gives each term in which this node leads, when its duties may
// start. Receive from it all the time; a term that ended before it was
// received is left out.
func (n *Node) LeaderTerms() <-chan LeaderTerm { return n.terms }

// Leader is the present leader's server id, empty while this node knows none.
func (n *Node) Leader() string {
	_, id := n.raft.LeaderWithID()
	return string(id)
}

// IsLeader reports whether raft says that this node leads. It may do so before
// the State is up to date; see Ready.
func (n *Node) IsLeader() bool { return n.raft.State() == raft.Leader }

// Ready reports whether this node leads, as far as it knows, and has passed the
// barrier of its term; index is that of its newest command. ReadIndex knows for sure.
func (n *Node) Ready() (index uint64, ok bool) {
	_, index, ok = n.readyInTerm()
	return index, ok
}

// readyInTerm is Ready with the term. When the index was read, this node had given its vote
// to nobody else.
func (n *Node) readyInTerm() (term, index uint64, ok bool) {
	term = n.ready.Load()
	index = n.committed()
	return term, index, term != 0 && n.IsLeader() && n.raft.CurrentTerm() == term
}

// committed is the index of the last command that a majority has, as far as this node knows.
// Another one may have applied it, and shown it to somebody, before this one does.
func (n *Node) committed() uint64 {
	for i := n.raft.CommitIndex(); i > n.AppliedIndex(); i-- {
		var l raft.Log
		if err := n.logs.GetLog(i, &l); err == nil && l.Type == raft.LogCommand {
			return i
		}
	}
	return n.AppliedIndex()
}

// lead follows raft's leadership and runs one goroutine for each term. The
// channel holds the newest notice only, so that true may follow true.
func (n *Node) lead() {
	end := func() {}
	defer func() { end() }()
	defer n.leading.Store(false)
	for {
		select {
		case <-n.ctx.Done():
			return
		case leading := <-n.raft.LeaderCh():
			if leading {
				n.transport.progress.begin()
			}
			n.leading.Store(leading)
			end()
			n.ready.Store(0)
			end = func() {}
			if leading {
				ctx, cancel := context.WithCancel(n.ctx)
				ended := make(chan struct{})
				end = func() { cancel(); <-ended }
				n.running.Go(func() { defer close(ended); n.beginTerm(ctx) })
			}
		}
	}
}

// retryPause is the pause between tries of a barrier that failed although the
// term continues.
const retryPause = 50 * time.Millisecond

// beginTerm waits until the State has all of earlier terms and is at the floor, then hands the
// term out. It returns when that is done or the term ended.
func (n *Node) beginTerm(ctx context.Context) {
	for {
		err := n.barrier(ctx)
		n.noteRefusal(err)
		if err == nil {
			n.grants.inherit(n.Term(), n.hasLeases())
			err = n.initCluster(ctx)
		}
		if err == nil {
			err = n.awaitFloor(ctx)
		}
		if err == nil {
			break
		}
		if ctx.Err() != nil || errors.Is(err, raft.ErrRaftShutdown) {
			return
		}
		n.cfg.Logger.Warn("cannot start the leader's work yet", "err", err)
		if !retry.Sleep(ctx, retryPause) {
			return
		}
	}
	term := n.raft.CurrentTerm()
	n.ready.Store(term)
	select {
	case n.terms <- LeaderTerm{Term: term, Ctx: ctx}:
	case <-ctx.Done():
	}
}

// barrier waits until every entry before it is applied.
func (n *Node) barrier(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, proposeBound)
	defer cancel()
	return wait(ctx, n.untilClosed(n.raft.Barrier(n.enqueueBound(ctx))))
}

// Term is raft's current term.
func (n *Node) Term() uint64 { return n.raft.CurrentTerm() }
