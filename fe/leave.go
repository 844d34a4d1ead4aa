package fe

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// leaveEvery is how often a frontend that leaves looks whether it still has to.
const leaveEvery = 5 * time.Second

// leaveTime is how long clients may take to end their statements before the frontend goes.
const leaveTime = 30 * time.Second

// Leave ends this frontend's clients, has the cluster drop it and waits until raft does
// without it; then it returns true. As long as the others need it, it stays and serves, and
// Leave returns false when gone says that it is wanted again.
func (n *Node) Leave(ctx context.Context, gone func() bool) (left bool, err error) {
	ticks := time.Tick(leaveEvery)
	for told := ""; ; {
		if !n.dropped() {
			if !gone() {
				return false, nil
			}
			if err := n.drop(ctx); err != nil && err.Error() != told {
				told = err.Error()
				n.log.Warn("this frontend cannot leave its cluster yet", "err", err)
			}
		}
		select {
		case err := <-n.failed:
			if n.Raft.Membership().Dropped {
				return true, nil
			}
			return false, err
		case <-ctx.Done():
			return false, ctx.Err()
		case <-ticks:
		}
	}
}

// dropped reports whether the cluster has dropped this frontend, which may still need its
// vote and its log.
func (n *Node) dropped() (dropped bool) {
	n.Raft.View(func(st *meta.State) { dropped = st.FrontendDropped(n.Raft.ID()) })
	return dropped
}

func (n *Node) drop(ctx context.Context) error {
	if err := n.members.Load().MayDrop(n.Raft.ID()); err != nil {
		return err
	}
	// Who is dropped gets no log, so what statements wait for would never come.
	clients, cancel := context.WithTimeout(ctx, leaveTime)
	defer cancel()
	if err := n.StopClients(clients); err != nil {
		n.log.Warn("clients of this frontend were cut off", "err", err)
	}
	ctx, cancel = context.WithTimeout(ctx, leaveEvery)
	defer cancel()
	_, err := n.changer.Change(ctx, &meta.DropFrontend{ID: n.Raft.ID()})
	return err
}

// MayStop asks the leader which hosts must be back before a majority can do without this frontend.
// remaining is how much longer the frontend would wait for them.
func (n *Node) MayStop(ctx context.Context, remaining time.Duration) (awaited []string, err error) {
	reply, err := peer.Ask(ctx, n.changer.toLeader(), fepb.FrontendClient.MayStop, &fepb.MayStopRequest{ServerId: n.Raft.ID(), RemainingMs: remaining.Milliseconds()})
	return reply.GetAwaited(), err
}

// Discard empties the directory of a frontend that has left its cluster and was stopped, so
// that the next one there is new. It leaves the directory, which may be mounted.
func (n *Node) Discard() error {
	files, err := os.ReadDir(n.cfg.Raft.Dir)
	if err != nil {
		return err
	}
	for _, f := range files {
		if err := os.RemoveAll(filepath.Join(n.cfg.Raft.Dir, f.Name())); err != nil {
			return fmt.Errorf("cannot empty meta_dir: %w", err)
		}
	}
	return nil
}
