package be

import (
	"context"
	"fmt"
	"time"
)

const (
	// groupGrace is how long open groups may take to commit. Without a frontend
	// they cannot: the next start commits them from their WAL.
	groupGrace = 10 * time.Second
	// loadGrace is how long FEs' loads that are no group commit may take then.
	loadGrace = 10 * time.Second
	// requestGrace is how long requests under way may take to end once the open
	// groups are committed. An upload whose body is not complete then is cut:
	// its client was told nothing and sends it again.
	requestGrace = 2 * time.Second
	// scanGrace is how long clients may take to read the parts of scans that they have begun.
	scanGrace = 5 * time.Second
	// idleWait bounds the wait for handlers whose connections are closed.
	idleWait = 5 * time.Second
)

// Stop ends the node gracefully: FEs' loads are admitted no more, open groups
// are committed or left in their WAL and their waiters answered, loads and
// queries under way end, and everything closes. ctx bounds all but the last.
func (n *Node) Stop(ctx context.Context) error {
	n.inflight.Close()
	n.beginStop()
	n.reportStopping(ctx)
	n.stopLoads(ctx)
	n.stopHTTP(ctx)
	if n.flight != nil {
		ctx, cancel := context.WithTimeout(ctx, scanGrace)
		defer cancel()
		stopGRPC(ctx, n.flight)
	}
	n.localQueries.Close()
	n.localQueries.Wait(ctx)
	stopGRPC(ctx, n.rpc)
	return n.close()
}

// stopLoads ends what loads are under way. What it has to leave is no failure:
// acknowledged rows are in a WAL, and all other clients get an error.
func (n *Node) stopLoads(ctx context.Context) {
	committing, cancel := context.WithTimeout(ctx, groupGrace)
	defer cancel()
	if err := n.Groups.Stop(committing); err != nil {
		n.log.Warn("open groups are left in their WAL, the next start commits them", "err", err)
	}
	ctx, cancel = context.WithTimeout(ctx, loadGrace)
	defer cancel()
	if left := n.inflight.Wait(ctx); left > 0 {
		n.log.Warn("loads that did not end are given up", "loads", left)
	}
}

func (n *Node) stopHTTP(ctx context.Context) {
	if n.http == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestGrace)
	defer cancel()
	if err := n.http.Shutdown(ctx); err != nil {
		n.log.Warn("requests that did not end are cut", "requests", n.requests.Count(), "err", err)
		n.http.Close()
	}
}

type grpcServer interface {
	GracefulStop()
	Stop()
}

// stopGRPC lets the answers and queries under way leave.
func stopGRPC(ctx context.Context, s grpcServer) {
	defer context.AfterFunc(ctx, s.Stop)()
	s.GracefulStop()
}

// idle waits until no handler uses what close is about to close.
func (n *Node) idle() error {
	ctx, cancel := context.WithTimeout(context.Background(), idleWait)
	defer cancel()
	n.localQueries.Close()
	if left := n.inflight.Wait(ctx) + n.requests.Wait(ctx) + n.localQueries.Wait(ctx); left > 0 {
		return fmt.Errorf("%d requests did not end", left)
	}
	return nil
}
