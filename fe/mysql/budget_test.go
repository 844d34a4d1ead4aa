package mysql

import (
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	proto "github.com/go-mysql-org/go-mysql/mysql"
)

// TestBudget: packets, prepared statements and long data of all connections share
// one budget, and give back what they took.
func TestBudget(t *testing.T) {
	f := newFake()
	f.max.Store(int64(8 << 20))
	s, p := serve(t, f, Options{StatementMem: func() int64 { return 4 << 20 }})
	keeper, other := logIn(t, p.dial(t), 0), logIn(t, p.dial(t), 0)
	text := strings.Repeat("q", 1<<20)
	var ids []uint32
	for range 2 {
		id, _ := keeper.prepare(text)
		ids = append(ids, id)
	}
	if a := other.command(proto.COM_QUERY, []byte(text)...); a[0] != 0 {
		t.Errorf("1 MiB beside 2: %.80q", a)
	}
	third, _ := other.prepare("=?=")
	other.send(proto.COM_STMT_SEND_LONG_DATA, append(binary.LittleEndian.AppendUint32(nil, third), "\x00\x00"+strings.Repeat("y", 900_000)...))
	if a := other.execute(third, []byte("\x00\x01\xfc\x00")); a[0] == 0xff {
		t.Errorf("long data beside them: %.80q", a)
	}
	if a := other.command(proto.COM_STMT_PREPARE, []byte(text)...); code(a) != 1041 {
		t.Errorf("its packet and its copy do not fit: %.80q", a)
	}
	a := other.command(proto.COM_QUERY, []byte(text+text+text)...)
	if code(a) != 1041 || !strings.Contains(string(a), "mysql_statement_mem_limit") {
		t.Errorf("3 MiB beside 2: %.80q", a)
	}
	if _, err := other.tryRead(); err == nil {
		t.Error("a connection lives on after a packet that was not taken")
	}
	for _, id := range ids {
		keeper.send(proto.COM_STMT_CLOSE, binary.LittleEndian.AppendUint32(nil, id))
	}
	if a := keeper.command(proto.COM_QUERY, []byte(text+text+text)...); a[0] != 0 {
		t.Errorf("3 MiB alone: %.80q", a)
	}
	if a := keeper.command(proto.COM_PING); a[0] != 0 || s.StatementBytes() != 0 {
		t.Errorf("%d bytes are left: %q", s.StatementBytes(), a)
	}
}

// TestUnauthenticatedClientsTakeNoSlots: connections that do not log in neither count
// against the limit nor keep others from logging in.
func TestUnauthenticatedClientsTakeNoSlots(t *testing.T) {
	inBubble(t, newFake(), Options{MaxConnections: func() int { return 2 }}, func(t *testing.T, s *Server, p *pipes) {
		logIn(t, p.dial(t), 0)
		first := open(t, p.dial(t))
		time.Sleep(time.Second) // the bubble's clock stands still otherwise, and all would be equally old
		for range maxPending - 1 {
			open(t, p.dial(t))
		}
		logIn(t, p.dial(t), 0)
		synctest.Wait()
		if n := s.Connections(); n != maxPending+1 {
			t.Errorf("%d connections", n)
		}
		// The handshake timeout would end any of them, so only an end without a wait counts.
		start := time.Now()
		if _, err := first.tryRead(); !errors.Is(err, io.EOF) || time.Since(start) > 0 {
			t.Errorf("the one that waited longest was not dropped: %v after %s", err, time.Since(start))
		}
	})
}

func TestBudgetLeavesRoomForOtherUsers(t *testing.T) {
	s := &Server{budget: Budget{limit: func() int64 { return 1600 }}}
	for i, step := range []struct {
		user  string
		bytes int
		taken bool
	}{
		{"a", 1600, true}, {"a", 1, false}, {"b", 100, true}, {"b", 1, false}, {"c", 100, true}, {"d", 100, true}, {"e", 100, true}, {"f", 1, false},
	} {
		if err := s.BudgetOf(step.user).Take(step.bytes); (err == nil) != step.taken {
			t.Errorf("step %d: %v", i, err)
		}
	}
	if s.StatementBytes() != 2000 {
		t.Errorf("%d bytes are taken", s.StatementBytes())
	}
}

func TestPreparedStatementsLeaveRoomForOtherUsers(t *testing.T) {
	const most = 16
	f := newFake()
	f.users["other"] = Credential{}
	s, p := serve(t, f, Options{MaxPreparedStmts: most})
	root, other := logIn(t, p.dial(t), proto.CLIENT_DEPRECATE_EOF), open(t, p.dial(t))
	for range most {
		root.prepare("a")
	}
	other.write(other.response(rawCaps|proto.CLIENT_DEPRECATE_EOF, "other", "", proto.AUTH_NATIVE_PASSWORD, nil))
	if a := other.read(); a[0] != 0 {
		t.Fatalf("login: %q", a)
	}
	before := s.StatementBytes()
	other.prepare("SELECT")
	if took := s.StatementBytes() - before; took < int64(statementBytes+len(allTypes)*columnBytes) {
		t.Errorf("a statement with %d columns takes %d bytes", len(allTypes), took)
	}
	for _, c := range []*raw{root, other} {
		if a := c.command(proto.COM_STMT_PREPARE, 'b'); code(a) != 1461 {
			t.Errorf("one statement more: %q", a)
		}
	}
}

// When more clients connect at once than may be logging in, the others wait, and nobody is dropped.
func TestAFleetReconnects(t *testing.T) {
	const clients = 2 * maxPending
	inBubble(t, newFake(), Options{MaxConnections: func() int { return 2 * clients }}, func(t *testing.T, s *Server, p *pipes) {
		var wg sync.WaitGroup
		for range clients {
			nc := p.dial(t)
			wg.Go(func() {
				time.Sleep(time.Second)
				logIn(t, nc, 0)
			})
		}
		if wg.Wait(); s.Connections() != clients {
			t.Errorf("%d connections", s.Connections())
		}
	})
}
