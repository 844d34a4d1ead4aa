package fe

import (
	"errors"
	"log/slog"
	"net"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/raftfsm"
	"dorisgo/rpc/peer"
)

// TestAVoterHasNotLeft: a frontend was dropped, and the others need its vote and its log
// until raft does without it. It fails before: its directory must stay.
func TestAVoterHasNotLeft(t *testing.T) {
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var rc raftfsm.Config
	rc.InMemory, rc.ServerID, rc.Listener, rc.Self, rc.Logger = true, "fe", l, peer.NewSelf("token"), slog.New(slog.DiscardHandler)
	rc.Find = func(string) []string { return []string{l.Addr().String()} }
	rc.Fatal = func(err error) { t.Error(err) }
	raft, err := raftfsm.Open(rc)
	if err != nil {
		t.Fatal(err)
	}
	defer raft.Close(t.Context())
	if err := errors.Join(raft.Promise("c", "fe"), raft.Found(t.Context(), []string{"fe"})); err != nil {
		t.Fatal(err)
	}
	select {
	case <-raft.LeaderTerms():
	case <-time.After(time.Minute):
		t.Fatal("nobody leads")
	}
	for _, c := range []meta.Command{&meta.RegisterFrontend{Frontend: meta.Frontend{ID: "fe", RaftAddr: "fe:1", FeatureLevel: meta.FeatureLevel}}, &meta.DropFrontend{ID: "fe"}} {
		if _, err := raft.Propose(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	n := &Node{Raft: raft, failed: make(chan error, 1), log: rc.Logger}
	broken := errors.New("the disk hangs")
	n.failed <- broken
	if left, err := n.Leave(t.Context(), func() bool { return true }); left || !errors.Is(err, broken) {
		t.Errorf("a voter that fails has left: %t, %v", left, err)
	}
	n.failed <- raft.Dropped()
	if left, err := n.Leave(t.Context(), func() bool { return true }); !left || err != nil {
		t.Errorf("one that raft does without has left: %t, %v", left, err)
	}
}
