package mysql

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"dorisgo/fe/result"
)

func TestLocalSessionsHaveTheLimitsOfConnections(t *testing.T) {
	s := New(newFake(), Options{MaxConnections: func() int { return 0 }, RequireTLS: func() bool { return true }})
	if _, err := s.Open(t.Context(), Login{Remote: &net.TCPAddr{}}); !errors.Is(err, errTooManyConnections) || s.Connections() != 0 {
		t.Errorf("a full server says %v and has %d connections", err, s.Connections())
	}
	if s.CheckTransport(false) == nil || s.CheckTransport(true) != nil {
		t.Error("require_secure_transport does not decide")
	}
}

// counted is a result.Writer for statements without rows, which calls itself at each OK.
type counted struct {
	result.Writer
	each func()
}

func (c counted) OK(result.OK) error {
	c.each()
	return nil
}

func TestLocalSessionsAreListedAndKilled(t *testing.T) {
	for _, tt := range []struct {
		name, sql string
		during    func(s *Server, id uint32)
		ran       int
		err       string
	}{
		{"all run", "ONE;ONE", func(*Server, uint32) {}, 2, "<nil>"},
		{"one fails", "ONE;BAD;ONE", func(*Server, uint32) {}, 1, "bad statement"},
		{"KILL QUERY", "ONE;ONE", func(s *Server, id uint32) { s.Kill(id, true) }, 1, "context canceled"},
		{"KILL", "ONE;ONE", func(s *Server, id uint32) { s.Kill(id, false) }, 1, "were not run"},
		{"dismissed", "ONE;ONE", func(s *Server, _ uint32) { s.Dismiss(errors.New("no leader")) }, 1, "were not run"},
	} {
		s, ran := New(newFake(), Options{}), 0
		err := s.Run(t.Context(), Login{User: "ann", DB: "d", Remote: &net.TCPAddr{}}, tt.sql, counted{each: func() {
			p := s.ProcessList()[0]
			if ran++; p.User != "ann" || p.Db != "d" || p.Command != "Query" || p.Info != "ONE" {
				t.Errorf("%s: listed as %+v", tt.name, p)
			}
			tt.during(s, p.Id)
		}})
		if ran != tt.ran || !strings.Contains(fmt.Sprint(err), tt.err) || s.Connections() != 0 {
			t.Errorf("%s: %d statements ran, %d connections are left: %v", tt.name, ran, s.Connections(), err)
		}
	}
}
