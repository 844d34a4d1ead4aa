package raftfsm

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/doriserr"
	"dorisgo/internal/logmark"
	"dorisgo/meta"
)

// A copy of a directory lacks the entries that came after it, also once it has written as many of its own.
func TestACopyLacksLaterEntries(t *testing.T) {
	n, _ := startOn(t, t.TempDir())
	propose(t, n, &meta.CompareState{})
	shared, copied := n.Mark(), filesOf(t, n)
	for range 3 {
		propose(t, n, &meta.CompareState{})
	}
	later := n.Mark()
	restored, _ := startOn(t, copied.write(t))
	for range 5 {
		if !restored.Lacks(later) || n.Lacks(later) || restored.Lacks(shared) || restored.Lacks(logmark.Mark{}) {
			t.Fatalf("at entry %d, the copy misjudges entry %d or %d", restored.LastIndex(), shared.Index, later.Index)
		}
		propose(t, restored, &meta.CompareState{})
	}
	recovered, _ := startOn(t, copied.with(tailFile, nil).write(t))
	if recovered.Lacks(later) || !recovered.Lacks(logmark.Mark{MetaEpoch: 2, Index: 1}) {
		t.Error("a recovery lacks what it has given up, or has what another recovery began")
	}
}

func TestCommandsWaitForABackend(t *testing.T) {
	for name, tc := range map[string]struct {
		then func(t *testing.T, n *Node, be meta.Result)
		want doriserr.Kind
	}{
		"that confirms": {then: func(_ *testing.T, n *Node, _ meta.Result) { n.Confirm() }},
		"that is dead": {then: func(t *testing.T, n *Node, be meta.Result) {
			propose(t, n, &meta.SetBackendAlive{ID: be.ID, BootEpoch: be.BootEpoch})
		}},
		"that has seen more": {func(_ *testing.T, n *Node, _ meta.Result) {
			n.WentBack("a backend has seen more")
			n.Confirm() // by another backend
		}, doriserr.Unknown},
	} {
		synctest.Test(t, func(t *testing.T) {
			memory := &Memory{Log: raft.NewInmemStore(), Snapshots: raft.NewInmemSnapshotStore()}
			open := func() *Node {
				_, tr := raft.NewInmemTransport("a")
				n, err := Open(Config{InMemory: true, Memory: memory, ServerID: "a", Transport: tr, Logger: quiet(), AwaitBackend: true, Fatal: func(error) {}})
				must(t, err)
				if !n.Membership().Member {
					found(t, n, "c", "a")
				}
				leads(t, n)
				return n
			}
			n := open()
			be := propose(t, n, &meta.RegisterBackend{UUID: "u", Host: "h", HeartbeatPort: 1, FeatureLevel: meta.MinLevel})
			mustClose(t, n)
			n = open()
			defer mustClose(t, n)
			short, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if _, err := n.Propose(short, &meta.CreateDatabase{Name: "d"}); !errors.Is(err, errNoBackendYet) {
				t.Errorf("%s: before any heartbeat: %v", name, err)
			}
			answer := make(chan error)
			go func() {
				_, err := n.Propose(t.Context(), &meta.CreateDatabase{Name: "d"})
				answer <- err
			}()
			synctest.Wait()
			tc.then(t, n, be)
			if err := <-answer; (err == nil) != (tc.want == 0) || err != nil && !doriserr.Is(err, tc.want) {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}

func TestRecoverCommandQuotesPaths(t *testing.T) {
	const want = `dorisgo fe recover --accept-loss --conf 'my fe.conf' --set 'meta_dir=/it'\''s'`
	if got := RecoverCommand("/it's", "--conf", "my fe.conf"); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// If all frontends are older copies, the first leader stops, and the next one must not give out ids either.
func TestASuccessorWaitsUnlessALeaderWasConfirmed(t *testing.T) {
	for _, confirmed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			g := newGroup(t, 3, func(c *Config) { c.AwaitBackend = true })
			defer g.close(t)
			propose(t, g.nodes[0], &meta.RegisterBackend{UUID: "u", Host: "h", HeartbeatPort: 1, FeatureLevel: meta.MinLevel})
			time.Sleep(time.Second)
			for _, n := range g.nodes {
				mustClose(t, n)
			}
			for i := range g.nodes {
				g.start(t, i)
			}
			first := g.leader(t)
			propose(t, g.nodes[first], &meta.Tick{})
			if confirmed {
				g.nodes[first].Confirm()
				propose(t, g.nodes[first], &meta.CreateDatabase{Name: "before"})
			}
			g.cut(first)
			defer g.heal(first)
			_, err := g.nodes[g.leader(t, first)].Propose(t.Context(), &meta.CreateDatabase{Name: "d"})
			if confirmed && err != nil || !confirmed && !errors.Is(err, errNoBackendYet) {
				t.Errorf("the first leader was confirmed: %t, and its successor answers %v", confirmed, err)
			}
		})
	}
}
