package fe

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"dorisgo/fe/admin"
	"dorisgo/internal/origin"
	"dorisgo/meta"
	"dorisgo/raftfsm"
	"dorisgo/rpc/peer"
)

// TestALoginThatBeginsBeforeTheAccountsAreKnown has no hash to be checked against, so an empty password passes its challenge.
func TestALoginThatBeginsBeforeTheAccountsAreKnown(t *testing.T) {
	pool := peer.NewPool(peer.NewSelf("token"), nil)
	defer pool.Close()
	var rc raftfsm.Config
	rc.InMemory, rc.ServerID = true, "fe"
	rc.Listener = listen(t)
	n, err := Start(t.Context(), Config{
		Raft: rc, Expected: 1, Limits: func() admin.Limits { return admin.Limits{} },
		Place: Place{Host: "127.0.0.1", RaftAddr: rc.Listener.Addr().String(), RPC: listen(t), MySQL: listen(t), Pool: pool, Logger: slog.New(slog.DiscardHandler)},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Stop(context.WithoutCancel(t.Context())) //nolint:errcheck // the test is over
	if _, err := n.Raft.Propose(t.Context(), &meta.SetPassword{Name: "root", NativeHash: make([]byte, 20)}); err != nil {
		t.Fatal(err)
	}
	for _, joined := range []bool{false, true} {
		n.readiness.joined.Store(joined)
		c := n.outage.credential("root", errors.New("closed"))
		n.readiness.joined.Store(true)
		refusal := c.Decide(origin.With(t.Context(), origin.Relayed("")), true, false)
		challenged, listed := len(c.Native) > 0, strings.Contains(refusal.Error(), `"frontends":`)
		if listed != challenged || joined && !listed {
			t.Errorf("joined: %v, asked for the password: %v, and got: %v", joined, challenged, refusal)
		}
	}
}
