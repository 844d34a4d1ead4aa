package raftfsm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
)

const (
	// handOvers is how many times a member is asked to take leadership.
	handOvers = 3
	// handOverTime bounds that where nothing else does.
	handOverTime = 2 * time.Second
)

// HandOver gives leadership to a live voter that has the log, to the first one by the name
// of its host: a StatefulSet restarts that one last, so leadership moves twice at most. It does
// nothing if this node does not lead or there is nobody else. Proposals are answered
// NotLeader from then on.
func (n *Node) HandOver(ctx context.Context) error {
	return n.handOver(ctx, func() []raft.Server {
		hosts := map[raft.ServerID]string{}
		n.View(func(s *meta.State) {
			for _, f := range s.Frontends() {
				hosts[raft.ServerID(f.ID)] = f.Host
			}
		})
		voters := n.voters()
		last := func(s raft.Server) string { return cmp.Or(hosts[s.ID], "~") } // who was dropped has no host
		slices.SortFunc(voters, func(a, b raft.Server) int { return cmp.Compare(last(a), last(b)) })
		return voters
	})
}

// HandOverTo gives leadership to one voter that an operator chose.
func (n *Node) HandOverTo(ctx context.Context, id string) error {
	if !n.IsLeader() {
		return n.notLeader()
	}
	chosen := func() []raft.Server {
		return slices.DeleteFunc(n.voters(), func(s raft.Server) bool { return string(s.ID) != id })
	}
	if len(n.transport.progress.successors(chosen())) == 0 {
		return doriserr.New(doriserr.Blocked, "it does not answer, or does not vote yet")
	}
	return n.handOver(ctx, chosen)
}

func (n *Node) handOver(ctx context.Context, candidates func() []raft.Server) error {
	err := error(nil)
	for i := range handOvers {
		successors := n.transport.progress.successors(candidates())
		if !n.IsLeader() || len(successors) == 0 {
			return err
		}
		if i == 0 {
			// Raft takes entries again between the tries, and over a slow link the successor would never have them all.
			n.handingOver.Add(1)
			defer n.handingOver.Add(-1)
			defer n.refusedSince.Store(nil)
		} else if !retry.Sleep(ctx, retryPause) { // raft may not have ended the last one yet
			return err
		}
		to := successors[i%len(successors)]
		if err = n.transfer(ctx, to); err == nil {
			return nil
		}
		err = fmt.Errorf("%s did not become the leader: %w", to.ID, err)
	}
	return err
}

// transfer waits until a successor has the whole log, and only then asks raft. Raft would wait for that itself, but if
// the successor has died, a second such wait never ends, and raft refuses all entries meanwhile.
func (n *Node) transfer(ctx context.Context, to raft.Server) error {
	for end := time.Now().Add(n.cfg.ElectionTimeout); !n.transport.progress.has(to.ID, n.raft.LastIndex()); {
		if time.Now().After(end) || !n.IsLeader() || !retry.Sleep(ctx, time.Millisecond) {
			return cmp.Or(ctx.Err(), errors.New("it does not receive the log"))
		}
	}
	return wait(ctx, n.untilClosed(n.raft.LeadershipTransferToServer(to.ID, to.Address)))
}

const (
	// stalledAfter is how long a leader tries to send entries that do not arrive.
	stalledAfter = 5 * time.Second
	// longestTransfer is how many election timeouts raft may refuse entries for a handover. It needs two at most.
	longestTransfer = 20
)

// watchLeadership ends a leadership under which the log cannot advance, although heartbeats pass.
func (n *Node) watchLeadership() {
	for range retry.Every(n.ctx, time.Second) {
		if !n.leading.Load() {
			continue
		}
		// Those members can elect one of themselves. A link that drops large packets leads here.
		if voters := n.voters(); n.transport.progress.blocked(voters, stalledAfter) > len(voters)/2 {
			n.cfg.Logger.Error("this leader's entries do not reach the other frontends, although its heartbeats do: it steps down. Check the network's MTU")
			n.transport.steppedDown.Store(new(time.Now()))
		}
	}
}

// noteRefusal ends the process if raft is stuck in a handover, which nothing else ends. err is raft's answer to an entry.
func (n *Node) noteRefusal(err error) {
	if !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		if err == nil {
			n.refusedSince.Store(nil)
		}
		return
	}
	since := n.refusedSince.Load()
	if since == nil || n.handingOver.Load() > 0 {
		n.refusedSince.Store(new(time.Now()))
	} else if time.Since(*since) > longestTransfer*n.cfg.ElectionTimeout {
		n.fatal(errors.New("raft is stuck in a handover of the leadership, and takes no entries: this frontend must start again"))
	}
}
