package raftfsm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/raft"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
)

// Propose has a command decided by the group. Its wall clock is filled in. The
// answer is one of three:
//
//   - the FSM's decision: a Result, or an Error with the Result beside it;
//   - NotLeader: surely not in the log, ask the leader (Leader);
//   - Unknown: it may be decided yet. Ask again with the same request id.
//
// The Result's index is what a reader on another FE waits for.
func (n *Node) Propose(ctx context.Context, c meta.Command) (meta.Result, error) {
	return n.ProposeAndBegin(ctx, c, nil)
}

// ProposeAndBegin is Propose, and puts next right behind c in a shared entry. Each is decided by itself. Only
// the state shows what became of next, which is left out if it is nil, or if c needs an entry of its own.
func (n *Node) ProposeAndBegin(ctx context.Context, c meta.Command, next *meta.BeginTxn) (meta.Result, error) {
	if err := ctx.Err(); err != nil {
		return meta.Result{}, doriserr.Wrap(doriserr.KindOf(err), err, "%s was not proposed", meta.CommandName(c))
	}
	if n.raft.State() != raft.Leader || n.handingOver.Load() > 0 {
		return meta.Result{}, n.notLeader()
	}
	silent, changed := n.transport.watchdog.now()
	if silent {
		return meta.Result{}, doriserr.Wrap(doriserr.NotLeader, errDiskHangs, "another frontend becomes the leader")
	}
	if low := n.lowOn.Load(); low != nil {
		return meta.Result{}, *low
	}
	if err := n.awaitConfirmation(ctx, c); err != nil {
		return meta.Result{}, err
	}
	if failure := n.failure.Load(); failure != nil {
		return meta.Result{}, n.raftError(*failure, meta.CommandName(c))
	}
	meta.Stamp(c, time.Now().UnixMilli())
	var level uint32
	var early error
	n.View(func(st *meta.State) { level, early = st.FeatureLevel(), st.MayPropose(c) })
	if err := cmp.Or(n.checkFloor(level, c), early); err != nil {
		return meta.Result{}, err
	}
	if n.cfg.Reserve != nil {
		done, err := n.cfg.Reserve(ctx, c)
		if err != nil {
			return meta.Result{}, err
		}
		defer done()
	}
	data, err := meta.EncodeCommand(c, level)
	if err != nil {
		return meta.Result{}, doriserr.Wrap(doriserr.Internal, err, "cannot propose")
	}
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, proposeBound)
		defer cancel()
	}
	p := &proposal{command: c, data: data, gaveUp: ctx.Done()}
	var decided <-chan struct{}
	if meta.MayShareEntry(c) {
		decided = n.share(p, next, level)
	} else {
		alone := make(chan struct{})
		go n.submitAlone(ctx, p, alone)
		decided = alone
	}
	select {
	case <-decided:
		return p.answer.result, p.answer.err
	case <-ctx.Done():
		err = ctx.Err()
	case <-changed:
		err = errDiskHangs
	case <-n.closed:
		err = raft.ErrRaftShutdown
	}
	return meta.Result{}, n.raftError(err, meta.CommandName(c))
}

// proposal is a command on its way to the log.
type proposal struct {
	command meta.Command
	data    []byte
	// gaveUp is closed when nobody waits for it any more.
	gaveUp <-chan struct{}
	answer answer
}

// submitAlone gives a proposal an entry of its own, and closes decided when it has its answer. A change that statements
// must see first waits until all catalog leases have ended.
func (n *Node) submitAlone(ctx context.Context, p *proposal, decided chan<- struct{}) {
	if meta.AffectsStatements(p.command) {
		term, leads := n.Term(), n.IsLeader()
		left := n.grants.suspend(term)
		defer n.grants.resume()
		if wanted := retry.Sleep(ctx, left); !wanted {
			return
		}
		if !leads || n.Term() != term { // another leader may have granted leases meanwhile
			p.answer.err = n.notLeader()
			close(decided)
			return
		}
	}
	p.answer = n.submit([]*proposal{p}, n.enqueueBound(ctx))[0]
	close(decided)
}

// submit gives raft one entry with the proposals, if there are any, and returns their answers.
func (n *Node) submit(proposals []*proposal, enqueueBound time.Duration) []answer {
	if len(proposals) == 0 {
		return nil
	}
	encoded := make([][]byte, len(proposals))
	for i, p := range proposals {
		encoded[i] = p.data
	}
	var answers []answer
	entry, err := meta.JoinCommands(encoded)
	if err == nil {
		f := n.raft.Apply(entry, enqueueBound) // waits for a main loop that stores
		if err = n.untilClosed(f).Error(); err == nil {
			answers, _ = f.Response().([]answer)
		}
		n.noteRefusal(err)
	}
	if err == nil && answers == nil {
		err = errHalted
	}
	if err != nil {
		for _, p := range proposals {
			answers = append(answers, answer{err: n.raftError(err, meta.CommandName(p.command))})
		}
	}
	return answers
}

var errHalted = errors.New("this frontend stopped applying changes")

// enqueueBound is how long raft may take to accept a proposal: not longer than
// the context allows, and at least a moment, since 0 means for ever.
func (n *Node) enqueueBound(ctx context.Context) time.Duration {
	bound := maxEnqueue
	if d, ok := ctx.Deadline(); ok {
		bound = min(bound, time.Until(d))
	}
	return max(bound, time.Millisecond)
}

// raftError is a raft error as one of the three answers. Only three of them
// mean that the entry is surely not in the log; every other one, and the end
// of the context, leaves it open.
func (n *Node) raftError(err error, what string) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader),
		errors.Is(err, raft.ErrEnqueueTimeout),
		errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return n.notLeader()
	default:
		return doriserr.Wrap(doriserr.Unknown, err, "the outcome of %s is unknown", what)
	}
}

func (n *Node) notLeader() error {
	if leader := n.Leader(); leader != "" {
		return doriserr.New(doriserr.NotLeader, "frontend %s leads, not this one", leader)
	}
	return n.leaderless()
}

// NoLeader is nil if this node knows a leader, and otherwise says why there is none.
func (n *Node) NoLeader() error {
	if n.Leader() != "" {
		return nil
	}
	return n.leaderless()
}

func (n *Node) leaderless() error {
	if n.cfg.Missing != nil {
		if why := n.cfg.Missing(); why != "" {
			return doriserr.New(doriserr.NotLeader, "no frontend leads: %s", why)
		}
	}
	return doriserr.New(doriserr.NotLeader, "no frontend leads")
}

// initCluster gives a new cluster its identity and its feature level.
func (n *Node) initCluster(ctx context.Context) error {
	var known bool
	var epoch uint64 // above 0 if a recovery has found no metadata at all
	n.View(func(s *meta.State) { known, epoch = s.ClusterID() != "", s.MetaEpoch() })
	if known {
		return nil
	}
	level := n.cfg.FeatureLevel
	if n.cfg.ClusterConfig[meta.ConfigHoldLevel] == "true" {
		level = n.cfg.MinLevel
	}
	// The level comes first, so that no new cluster looks like an old one. Blocked means that a recovery has kept older nodes.
	if _, err := n.Propose(ctx, &meta.RaiseFeatureLevel{Level: level}); err != nil && !doriserr.Is(err, doriserr.Blocked) {
		return fmt.Errorf("cannot set the feature level: %w", err)
	}
	id := n.dir.identity().ClusterID
	if id == "" { // a founder of an earlier build was stopped before this
		id = uuid.NewString()
	}
	c := &meta.InitCluster{ClusterID: id, MetaEpoch: max(epoch, 1), Config: n.cfg.ClusterConfig}
	if _, err := n.Propose(ctx, c); err != nil {
		return fmt.Errorf("cannot set the cluster id: %w", err)
	}
	return nil
}
