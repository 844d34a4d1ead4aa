package fe

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// changer has the commands of statements decided, here or by the leader, and waits
// until this FE shows them. Each is sent again until its outcome is known or the
// caller's context ends, and takes effect once.
type changer struct {
	node   proposer
	leader *peer.Leader
	// leaderAddr is where the leader takes calls, empty while nobody knows.
	leaderAddr func() string
	// self registers this FE; registered is set once that is done.
	self       *meta.RegisterFrontend
	registered atomic.Bool
	open       statements
}

// proposer is the replicated state, as raftfsm.Node is.
type proposer interface {
	Propose(ctx context.Context, c meta.Command) (meta.Result, error)
	WaitApplied(ctx context.Context, index uint64) error
	TryCatchUp(ctx context.Context) error
	View(f func(*meta.State))
	IsLeader() bool
	Term() uint64
	// NoLeader is nil if a leader is known, and otherwise says why there is none.
	NoLeader() error
}

// statements are those of this FE whose outcome it waits for.
type statements struct {
	mu   sync.Mutex
	last uint64
	// open is in ascending order.
	open []uint64
}

// begin numbers a statement. No answer below done is waited for.
func (s *statements) begin() (seq, done uint64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	seq = s.last + 1
	if len(s.open) > 0 && seq >= s.open[0]+meta.MaxStatements {
		return 0, 0, doriserr.New(doriserr.ExceededLimit, "this frontend waits for the outcome of an earlier change, and has sent %d since: try again in a few seconds", seq-s.open[0])
	}
	s.last = seq
	s.open = append(s.open, seq)
	return seq, s.open[0], nil
}

func (s *statements) end(seq uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i, ok := slices.BinarySearch(s.open, seq); ok {
		s.open = slices.Delete(s.open, i, i+1)
	}
}

// register makes this FE known in its present incarnation, which ends the statements of
// earlier ones.
func (c *changer) register(ctx context.Context) error {
	if c.registered.Load() {
		return nil
	}
	if _, err := c.decide(ctx, c.self); err != nil {
		return err
	}
	c.registered.Store(true)
	return nil
}

// Change implements upkeep.Changer. If the error is Unknown the change may still take
// effect, until a later one succeeds.
func (c *changer) Change(ctx context.Context, cmd meta.Command) (meta.Result, error) {
	if err := c.register(ctx); err != nil {
		return meta.Result{}, err
	}
	if err := c.checkLevel(ctx, cmd); err != nil {
		return meta.Result{}, err
	}
	seq, done, err := c.open.begin()
	if err != nil {
		return meta.Result{}, err
	}
	defer c.open.end(seq)
	return c.decide(ctx, &meta.Statement{Frontend: c.self.Frontend.ID, BootEpoch: c.self.Frontend.BootEpoch, Seq: seq, Done: done, Command: cmd})
}

// checkLevel refuses a command that needs a higher feature level. A leader of an older release cannot tell.
func (c *changer) checkLevel(ctx context.Context, cmd meta.Command) (early error) {
	check := func(st *meta.State) { early = st.MayPropose(cmd) }
	c.node.View(check)
	if early == nil {
		return nil
	}
	if err := c.node.TryCatchUp(ctx); err != nil { // the level may just have risen
		return err
	}
	c.node.View(check)
	return early
}

// decide repeats a command until its outcome is known.
func (c *changer) decide(ctx context.Context, cmd meta.Command) (meta.Result, error) {
	backoff := retry.Backoff{Min: 10 * time.Millisecond, Max: 500 * time.Millisecond}
	maybe := false // an attempt may have taken effect
	for {
		res, err := c.once(ctx, cmd)
		switch {
		case err == nil:
			return res, c.node.WaitApplied(ctx, res.Index)
		case doriserr.Is(err, doriserr.Unknown):
			maybe = true
		case doriserr.Is(err, doriserr.NotLeader):
		case maybe && (doriserr.Is(err, doriserr.StaleEpoch) || doriserr.Is(err, doriserr.NotAdmitted) || doriserr.Is(err, doriserr.OverQuota)):
			return res, doriserr.Wrap(doriserr.Unknown, err, "the outcome of %s is unknown", meta.CommandName(cmd))
		default:
			return res, err
		}
		if !backoff.Wait(ctx) {
			if none := c.node.NoLeader(); none != nil {
				err = none // the last attempt says no more than that nobody answered
			}
			if maybe {
				err = doriserr.Wrap(doriserr.Unknown, err, "it may still take effect, until a later change through this frontend succeeds")
			}
			return res, fmt.Errorf("the frontends could not decide in time: %w", err)
		}
	}
}

// toLeader is a client of the leader that begins where this FE knows it to be.
func (c *changer) toLeader() *peer.Leader {
	c.leader.Leads(c.node.Term(), "", c.leaderAddr())
	return c.leader
}

func (c *changer) once(ctx context.Context, cmd meta.Command) (meta.Result, error) {
	res, err := c.node.Propose(ctx, cmd)
	if !doriserr.Is(err, doriserr.NotLeader) {
		return res, err
	}
	if c.leaderAddr() == "" || c.node.IsLeader() {
		return res, err
	}
	b, err := meta.EncodeCommand(cmd, 1) // the leader knows the cluster's level
	if err != nil {
		return meta.Result{}, err
	}
	err = c.toLeader().Call(ctx, func(ctx context.Context, fe fepb.FrontendClient) error {
		r, err := fe.Change(ctx, &fepb.ChangeRequest{Command: b, User: share.User(ctx)})
		if err == nil {
			res, err = meta.DecodeResult(r.Result)
		}
		return err
	})
	return res, err
}

// takeIDs asks the leader for automatic ids, without a connection if that is this frontend.
func (n *Node) takeIDs(ctx context.Context, r *fepb.TakeIDsRequest) (*fepb.TakeIDsReply, error) {
	reply, err := n.rpc.IDs.Take(ctx, r)
	if doriserr.Is(err, doriserr.NotLeader) || doriserr.Is(err, doriserr.Unknown) {
		return peer.Ask(ctx, n.changer.toLeader(), fepb.FrontendClient.TakeIDs, r)
	}
	return reply, err
}
