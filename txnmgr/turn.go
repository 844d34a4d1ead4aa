package txnmgr

import (
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// A commit that waits for groups checks on them every turnPoll, since nothing signals the
// abort of an empty one. It asks for their seal every sealPause: one may have been opening.
const (
	turnPoll  = 5 * time.Millisecond
	sealPause = 200 * time.Millisecond
)

// proposeInTurn proposes a commit, and again after the async groups that must precede it
// (docs/protocol.md, H34). The life of a group bounds the wait.
func (m *Manager) proposeInTurn(ctx context.Context, c meta.Command, ended <-chan struct{}) (meta.Result, error) {
	for {
		res, err := m.cfg.Node.Propose(ctx, c)
		if !doriserr.Is(err, doriserr.Blocked) || res.Txn == nil || res.Txn.Barrier == 0 {
			return res, err
		}
		if err := m.awaitGroups(ctx, res.Txn, ended); err != nil {
			return meta.Result{}, err
		}
	}
}

func (m *Manager) awaitGroups(ctx context.Context, t *txn.Txn, ended <-chan struct{}) error {
	poll := time.NewTicker(turnPoll)
	defer poll.Stop()
	var asked time.Time
	for {
		var last *txn.Txn
		var be *meta.Backend
		m.cfg.Node.View(func(s *meta.State) {
			if groups := s.Awaited(t); len(groups) > 0 {
				last = groups[len(groups)-1]
				be = s.Backend(last.Owner.BackendID)
			}
		})
		if last == nil {
			return nil
		}
		if m.cfg.Seal != nil && be != nil && time.Since(asked) >= sealPause {
			call, cancel := context.WithTimeout(ctx, m.cfg.Tick)
			if err := m.cfg.Seal(call, be, &bepb.SealRequest{TableId: t.TableID, Through: last.ID}); err != nil {
				m.cfg.Logger.Debug("cannot seal a group, waiting for the end of its life", "txn_id", last.ID, "backend_id", be.ID, "err", err)
			}
			cancel()
			asked = time.Now()
		}
		select {
		case <-poll.C:
		case <-ended:
			return doriserr.New(doriserr.NotLeader, "this frontend is no longer the leader")
		case <-ctx.Done():
			return doriserr.Wrap(doriserr.Unknown, ctx.Err(), "transaction %d still waits for group %d", t.ID, last.ID)
		}
	}
}
