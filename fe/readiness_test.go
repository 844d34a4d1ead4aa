package fe

import (
	"context"
	"database/sql"
	"encoding/json"
	"log/slog"
	"net"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	_ "github.com/go-sql-driver/mysql"

	"dorisgo/doriserr"
	"dorisgo/fe/exec"
	fehttp "dorisgo/fe/http"
	"dorisgo/internal/tcp"
	"dorisgo/raftfsm"
	"dorisgo/rpc/peer"
)

func twoMissing() string { return "start b or c" }

// TestAFrontendWithoutALeader: it is left to itself soon, and closes when it may not
// know any more who has which rights.
func TestAFrontendWithoutALeader(t *testing.T) {
	if s := (&readiness{leaderless: func() time.Duration { return 0 }, waits: func() string { return "for b" }}); s.ready() == nil || !doriserr.Is(s.open(), doriserr.Stopping) {
		t.Errorf("before it has joined: ready %v, open: %v", s.ready(), s.open())
	}
	for _, c := range []struct {
		alone       time.Duration
		stopping    bool
		ready, open bool
	}{
		{0, false, true, true},
		{0, true, false, true},
		{4 * time.Second, false, true, true},
		{5 * time.Second, false, false, true},
		{29 * time.Second, false, false, true},
		{30 * time.Second, false, false, false},
	} {
		s := &readiness{leaderless: func() time.Duration { return c.alone }, missing: twoMissing, unfit: func() error { return nil }}
		s.joined.Store(true)
		s.stopping.Store(c.stopping)
		if (s.ready() == nil) != c.ready || (s.open() == nil) != c.open {
			t.Errorf("after %s, stopping: %v: ready %v, open: %v", c.alone, c.stopping, s.ready(), s.open())
		}
		if c.open {
			continue
		}
		if _, _, err := (loginGate{&exec.Server{}, s, nil}).Credential(t.Context(), "root", nil); !doriserr.Is(err, doriserr.Stopping) || !strings.Contains(err.Error(), twoMissing()) {
			t.Errorf("a login is refused with %v", err)
		}
		if _, err := (frontend{&Node{readiness: s}}).Authenticate(t.Context(), fehttp.Credentials{User: "root"}); !doriserr.Is(err, doriserr.Stopping) {
			t.Errorf("a request is refused with %v", err)
		}
	}
}

// TestSessionsEndWithoutALeader, once it is too long that none was heard from.
func TestSessionsEndWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun, ended := time.Now(), time.Duration(0)
		s := &readiness{leaderless: func() time.Duration { return time.Since(begun) }, missing: twoMissing}
		s.joined.Store(true)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		s.watch(ctx, func(error) int {
			ended = time.Since(begun)
			cancel()
			return 1
		}, slog.New(slog.DiscardHandler))
		if ended < closedAfter || ended > closedAfter+time.Second {
			t.Errorf("the sessions end after %s", ended)
		}
	})
}

// TestAClientIsSentAway while a frontend looks for its cluster: it would wait for a
// greeting otherwise, as long as that takes.
func TestAClientIsSentAway(t *testing.T) {
	listen := func() net.Listener {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	var rc raftfsm.Config
	rc.InMemory, rc.ServerID, rc.Listener = true, "fe", listen()
	pool := peer.NewPool(peer.NewSelf(""), nil)
	defer pool.Close()
	clients, rpc := listen(), listen()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		_, err := Start(ctx, Config{Raft: rc, Expected: 2, Place: Place{
			Host: "127.0.0.1", RaftAddr: rc.Listener.Addr().String(), RPC: rpc, RPCPort: tcp.Port(rpc), MySQL: clients, Pool: pool, Logger: slog.New(slog.DiscardHandler),
		}})
		ended <- err
	}()
	db, err := sql.Open("mysql", "root@tcp("+clients.Addr().String()+")/?readTimeout=1m")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.PingContext(ctx); err == nil || !strings.Contains(err.Error(), "connect to another frontend") {
		t.Errorf("a client gets %v", err)
	}
	cancel()
	if err := <-ended; err == nil {
		t.Error("it started alone")
	}
}

// TestARefusalBeforeTheJoinIsJSON: pydoris parses the body of any answer, and reads its Status.
func TestARefusalBeforeTheJoinIsJSON(t *testing.T) {
	w := httptest.NewRecorder()
	(&Node{readiness: &readiness{}}).onceJoined(nil).ServeHTTP(w, httptest.NewRequest("PUT", "/api/db/t/_stream_load", nil))
	var reply map[string]any
	err := json.Unmarshal(w.Body.Bytes(), &reply)
	if err != nil || w.Code != 503 || reply["Status"] != "Fail" || reply["code"] != 503.0 {
		t.Errorf("%d %s: %v", w.Code, w.Body, err)
	}
}
