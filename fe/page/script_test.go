package page

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
	"dorisgo/sql/token"
)

// fakeSession is a mysql.Handler and its only session.
type fakeSession struct {
	mysql.Session
	status mysql.Status
	// leave ends the request.
	leave func()
}

func (*fakeSession) Credential(context.Context, string, net.Addr) (mysql.Credential, bool, error) {
	return mysql.Credential{}, true, nil
}
func (s *fakeSession) Connect(context.Context, *mysql.ConnInfo) (mysql.Session, error) { return s, nil }
func (*fakeSession) SetUser(context.Context, string, string) error                     { return nil }
func (s *fakeSession) Status() mysql.Status                                            { return s.status }
func (s *fakeSession) Refused([]byte, error)                                           {}
func (*fakeSession) DB() string                                                        { return "" }
func (*fakeSession) Close()                                                            {}

var fakeRows = map[string][][]string{
	"FEW":  {{"", result.Null}, {"x", "y"}},
	"MANY": slices.Repeat([][]string{{"", ""}}, resultRows+1),
	"WIDE": {{"x", "y"}, {strings.Repeat("x", resultBytes), ""}},
}

func (s *fakeSession) Query(ctx context.Context, sql []byte, w result.Writer) error {
	switch string(sql) {
	case "FEW", "MANY", "WIDE":
		return result.WriteTexts(w, []string{"a", "b"}, fakeRows[string(sql)], 0)
	case "BAD":
		return errors.New("bad statement")
	case "WRONG\n WORD", "A WRONG", "EXPLAIN A WRONG":
		return token.SyntaxError(sql, token.Token{Kind: token.EOF, Pos: len(sql), End: len(sql)}, "more")
	case "LEAVE":
		s.leave()
		<-ctx.Done()
		return ctx.Err()
	case "BEGIN":
		s.status.InTransaction = true
	}
	return w.OK(result.OK{Affected: 1, Info: fmt.Appendf(nil, "{'length':'%d'}", len(sql))})
}

func TestScripts(t *testing.T) {
	for _, tt := range []struct {
		script
		outcomes int
		want     string
	}{
		{script{SQL: "FEW;"}, 1, `"columns":["a","b"],"kinds":["text","text"],"rows":[["",null],["x","y"]],"affected"`},
		{script{SQL: "ONE"}, 1, `"affected":1,"info":"{'length':'3'}"`},
		{script{SQL: "ONE;BAD;ONE"}, 2, "bad statement"},
		{script{SQL: "BAD;BAD", Explain: true}, 2, "'11'"},
		{script{SQL: "use d;BAD", Explain: true}, 2, "'5'"},
		{script{SQL: "explain BAD", Explain: true}, 1, "'11'"},
		{script{SQL: "/* a */ use d", Explain: true}, 1, "'13'"},
		{script{SQL: "-- a\nuse`d`", Explain: true}, 1, "'11'"},
		{script{SQL: "ONE;\n;-- a\n;\n\nBAD;ONE;ONE"}, 2, "statement 2 of 4, which begins in line 5. The rest of the script was skipped."},
		{script{SQL: "ONE --a\n;\nWRONG\n WORD"}, 2, `(line 4, pos 5)","place":"This is statement 2 of 2, which begins in line 3."`},
		{script{SQL: "\nONE; A WRONG"}, 2, "(line 2, pos 12)"},
		{script{SQL: "\nONE; A WRONG", Explain: true}, 2, "(line 2, pos 12)"},
		{script{SQL: "MANY;ONE"}, 2, `"cut":true`},
		{script{SQL: "WIDE"}, 1, `"rows":[["x","y"]],"cut":true`},
		{script{SQL: "WIDE;ONE;ONE"}, 2, "were not run"},
		{script{SQL: strings.Repeat("ONE;", scriptStatements+5)}, scriptStatements + 1, "were not run"},
		{script{SQL: "BEGIN"}, 2, "rolled back"},
		{script{SQL: "LEAVE;ONE"}, 1, "interrupted"},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		s := mysql.New(&fakeSession{leave: cancel}, mysql.Options{})
		body, _ := json.Marshal(tt.script)
		w := httptest.NewRecorder()
		err := New(Config{Sessions: s}).sql(w, httptest.NewRequestWithContext(ctx, http.MethodPost, "/ui/sql", bytes.NewReader(body)), "root")
		cancel()
		var answer struct{ Outcomes []outcome }
		got := w.Body.String()
		if err = cmp.Or(err, json.Unmarshal([]byte(got), &answer)); err != nil || len(answer.Outcomes) != tt.outcomes || !strings.Contains(got, tt.want) || s.Connections() != 0 {
			t.Errorf("%.20s gives %.300s, %v and leaves %d connections", tt.SQL, got, err, s.Connections())
		}
	}
}
