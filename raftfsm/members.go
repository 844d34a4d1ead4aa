package raftfsm

import (
	"context"

	"github.com/hashicorp/raft"
)

// Member is a server of the raft group.
type Member struct {
	ID    string
	Voter bool
	// Named is set if raft knows the server by an address, as in earlier builds, and not by its id.
	Named bool
}

// Members are the servers of the group, as this node knows them; none until it has a
// part of the log.
func (n *Node) Members() []Member {
	var out []Member
	for _, s := range n.raft.GetConfiguration().Configuration().Servers { // the future is ready at once, and never fails
		out = append(out, Member{ID: string(s.ID), Voter: s.Suffrage == raft.Voter, Named: string(s.Address) != string(s.ID)})
	}
	return out
}

// AddNonvoter adds a server that receives the log and does not vote. A server
// joins so first, since it must not vote before it has the log. Errors are those of Propose.
func (n *Node) AddNonvoter(ctx context.Context, id string) error {
	return n.change(ctx, "add_nonvoter", n.raft.AddNonvoter(raft.ServerID(id), raft.ServerAddress(id), 0, n.enqueueBound(ctx)))
}

// AddVoter adds a voting server, or makes a non-voter one.
func (n *Node) AddVoter(ctx context.Context, id string) error {
	added := n.raft.AddVoter(raft.ServerID(id), raft.ServerAddress(id), 0, n.enqueueBound(ctx))
	n.raft.Barrier(n.enqueueBound(ctx)) // raft may miss the new voter's first answer, so it needs a second entry to commit
	return n.change(ctx, "add_voter", added)
}

// RemoveVote makes a non-voter of a server.
func (n *Node) RemoveVote(ctx context.Context, id string) error {
	return n.change(ctx, "demote_voter", n.raft.DemoteVoter(raft.ServerID(id), 0, n.enqueueBound(ctx)))
}

// Remove removes a server.
func (n *Node) Remove(ctx context.Context, id string) error {
	return n.change(ctx, "remove_server", n.raft.RemoveServer(raft.ServerID(id), 0, n.enqueueBound(ctx)))
}

func (n *Node) change(ctx context.Context, what string, f raft.Future) error {
	if err := wait(ctx, n.untilClosed(f)); err != nil {
		return n.raftError(err, what)
	}
	return nil
}
