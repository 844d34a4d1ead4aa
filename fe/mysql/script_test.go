package mysql

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
)

func TestScripts(t *testing.T) {
	f := newFake()
	for name, rows := range map[string][][]string{
		"FEW":  {{"", NullText}, {"x", "y"}},
		"MANY": slices.Repeat([][]string{{"", ""}}, scriptRows+1),
		"WIDE": {{"x", "y"}, {strings.Repeat("x", scriptBytes), ""}},
	} {
		f.queries[name] = func(_ context.Context, _ *fakeSession, w *ResultWriter) error {
			return w.Rows([]string{"a", "b"}, rows, 0)
		}
	}
	var leave context.CancelFunc
	f.queries["LEAVE"] = func(ctx context.Context, _ *fakeSession, _ *ResultWriter) error {
		leave()
		<-ctx.Done()
		return ctx.Err()
	}
	f.queries["BEGIN"] = func(_ context.Context, s *fakeSession, _ *ResultWriter) error {
		s.status.InTransaction = true
		return nil
	}
	s := New(f, Options{})
	for _, tt := range []struct {
		Script
		outcomes int
		want     string
	}{
		{Script{SQL: "FEW;"}, 1, `"columns":["a","b"],"kinds":["text","text"],"rows":[["",null],["x","y"]],"affected"`},
		{Script{SQL: "ONE"}, 1, `"affected":1,"info":"{'length':'3'}"`},
		{Script{SQL: "ONE;BAD;ONE"}, 2, "bad statement"},
		{Script{SQL: "BAD;BAD", Explain: true}, 2, "'11'"},
		{Script{SQL: "use d;BAD", Explain: true}, 2, "'5'"},
		{Script{SQL: "explain BAD", Explain: true}, 1, "'11'"},
		{Script{SQL: "MANY;ONE"}, 2, `"cut":true`},
		{Script{SQL: "WIDE"}, 1, `"rows":[["x","y"]],"cut":true`},
		{Script{SQL: "WIDE;ONE;ONE"}, 2, "were not run"},
		{Script{SQL: strings.Repeat("ONE;", scriptStatements+5)}, scriptStatements + 1, "were not run"},
		{Script{SQL: "BEGIN"}, 2, "rolled back"},
		{Script{SQL: "LEAVE;ONE"}, 1, "interrupted"},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		tt.User, tt.Remote, leave = "root", &net.TCPAddr{}, cancel
		outcomes, _, err := s.RunScript(ctx, tt.Script)
		cancel()
		if got, _ := json.Marshal(outcomes); err != nil || len(outcomes) != tt.outcomes || !strings.Contains(string(got), tt.want) || s.Connections() != 0 {
			t.Errorf("%.20s gives %.300s, %v and leaves %d connections", tt.SQL, got, err, s.Connections())
		}
	}
}

func TestScriptsHaveTheLimitsOfConnections(t *testing.T) {
	s := New(newFake(), Options{MaxConnections: func() int { return 0 }, RequireTLS: func() bool { return true }})
	if _, _, err := s.RunScript(t.Context(), Script{Remote: &net.TCPAddr{}}); !errors.Is(err, errTooManyConnections) {
		t.Errorf("a full server says %v", err)
	}
	if s.AdmitsScripts(false) == nil || s.AdmitsScripts(true) != nil {
		t.Error("require_secure_transport does not decide")
	}
}
