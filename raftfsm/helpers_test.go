package raftfsm

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/peer"
)

// quiet drops what raft logs; a failing test prints its own facts.
func quiet() *slog.Logger { return slog.New(slog.DiscardHandler) }

// openDisk opens a node on a directory and a loopback port.
func openDisk(t *testing.T, dir string, change func(*Config)) (*Node, error) {
	t.Helper()
	ln, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	cfg := Config{
		Dir: dir, Listener: ln, Find: func(string) []string { return nil }, Self: peer.NewSelf("secret"), Logger: quiet(),
		Fatal: func(err error) { t.Errorf("fatal: %v", err) },
	}
	if change != nil {
		change(&cfg)
	}
	n, err := Open(cfg)
	if err == nil && !n.Membership().Member {
		found(t, n, "c", n.ID())
	}
	return n, err
}

// noElections sets raft's timers beyond the end of any test: only a node that does not wait for
// them is elected, and a busy machine deposes no leader.
func noElections(c *Config) {
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLease = time.Hour, time.Hour, time.Hour
}

// found has a node found a cluster.
func found(t testing.TB, n *Node, cluster string, members ...string) {
	t.Helper()
	if err := n.Promise(cluster, n.ID()); err != nil {
		t.Fatal(err)
	}
	if err := n.Found(t.Context(), members); err != nil {
		t.Fatal(err)
	}
}

func mustOpen(t *testing.T, dir string, change func(*Config)) *Node {
	t.Helper()
	n, err := openDisk(t, dir, change)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func mustClose(t *testing.T, n *Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), time.Minute)
	defer cancel()
	if err := n.Close(ctx); err != nil {
		t.Errorf("close: %v", err)
	}
}

// leads waits for a node's term.
func leads(t *testing.T, n *Node) LeaderTerm {
	t.Helper()
	select {
	case term := <-n.LeaderTerms():
		return term
	case <-time.After(time.Minute):
		t.Fatal("no leader term")
		return LeaderTerm{}
	}
}

func propose(t *testing.T, n *Node, c meta.Command) meta.Result {
	t.Helper()
	res, err := n.Propose(t.Context(), c)
	if err != nil {
		t.Fatalf("%s: %v", meta.CommandName(c), err)
	}
	return res
}

// snapshotOf is the State's snapshot bytes.
func snapshotOf(t *testing.T, n *Node) string {
	t.Helper()
	var b strings.Builder
	n.View(func(s *meta.State) {
		if err := s.Snapshot().Write(&b); err != nil {
			t.Fatal(err)
		}
	})
	return b.String()
}
