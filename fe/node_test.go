package fe

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"dorisgo/fe/admin"
	"dorisgo/raftfsm"
	"dorisgo/rpc/peer"
)

func listen(t *testing.T) net.Listener {
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// TestAStartEndsWithWhatFails: it waits for other frontends as long as it may, but not
// once this one cannot continue.
func TestAStartEndsWithWhatFails(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	pool := peer.NewPool(peer.NewSelf("token"), nil)
	defer pool.Close()
	broken := listen(t)
	broken.Close()
	var rc raftfsm.Config
	rc.InMemory, rc.ServerID = true, "fe"
	rc.Listener = listen(t)
	_, err := Start(ctx, Config{
		Raft: rc, Expected: 2, Limits: func() admin.Limits { return admin.Limits{} },
		Place: Place{Host: "127.0.0.1", RaftAddr: rc.Listener.Addr().String(), RPC: listen(t), MySQL: broken, Pool: pool, Logger: slog.New(slog.DiscardHandler)},
	})
	if err == nil || ctx.Err() != nil || !strings.Contains(err.Error(), "MySQL") {
		t.Errorf("the start ends with %v", err)
	}
}
