package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/fe/result"
)

// fake is a server that counts rows and keeps statements.
type fake struct {
	rows atomic.Int64
	// hide is subtracted from COUNT(*).
	hide atomic.Int64
	// tables, if there are several, have equal shares of the rows.
	tables int64
	// late is how many more times COUNT(*) finds nothing; each load sets it to delay.
	late  atomic.Int64
	delay int64
	// txn, if set, is the transaction that loads name. It is visible once it was asked about delay times.
	txn int64
	// refuse makes every n-th INSERT fail.
	refuse int64
	n      atomic.Int64
	// Statements that contain lose miss a row; those that contain fail lose a conflict.
	lose, fail string
	commits    atomic.Int64

	mu   sync.Mutex
	seen []string
}

func (f *fake) note(s string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.seen = append(f.seen, s)
}

func (f *fake) saw(part string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range f.seen {
		if strings.Contains(s, part) {
			return true
		}
	}
	return false
}

// load counts n rows, or refuses.
func (f *fake) load(n int64) error {
	if f.refuse > 0 && f.n.Add(1)%f.refuse == 0 {
		return doriserr.New(doriserr.ExceededLimit, "too many")
	}
	f.rows.Add(n)
	f.late.Store(f.delay)
	return nil
}

func (f *fake) Credential(context.Context, string, net.Addr) (mysql.Credential, bool, error) {
	return mysql.Credential{}, true, nil
}

func (f *fake) Connect(context.Context, *mysql.ConnInfo) (mysql.Session, error) {
	return &fakeSession{f}, nil
}

type fakeSession struct{ f *fake }

func (s *fakeSession) Query(_ context.Context, sql []byte, w result.Writer) error {
	switch {
	case bytes.HasPrefix(sql, []byte("INSERT")):
		n := int64(bytes.Count(sql, []byte("),("))) + 1
		if err := s.f.load(n); err != nil {
			return err
		}
		return w.OK(result.OK{Affected: uint64(n), Info: fmt.Appendf(nil, "{'txnId':'%d'}", s.f.txn)})
	case bytes.HasPrefix(sql, []byte("SHOW TRANSACTION")):
		if s.f.late.Add(-1) >= 0 {
			return answer(w, 1, "PREPARE")
		}
		return answer(w, 1, "VISIBLE")
	case bytes.HasPrefix(sql, []byte("SELECT COUNT(*)")):
		if s.f.late.Add(-1) >= 0 {
			return answer(w, 1, "0")
		}
		return answer(w, 1, strconv.FormatInt(s.f.rows.Load()/max(1, s.f.tables)-s.f.hide.Load(), 10))
	case bytes.HasPrefix(sql, []byte("SELECT CONCAT(COUNT(*)")):
		return answer(w, 1, fmt.Sprint(s.f.rows.Load(), s.f.commits.Load()))
	case bytes.HasPrefix(sql, []byte("SELECT")):
		return answer(w, 1, "0")
	case bytes.HasPrefix(sql, []byte("DESC")):
		return answer(w, 1, "pk", "bigint", "NO", "PRI")
	case bytes.HasPrefix(sql, []byte("DROP")):
		s.f.rows.Store(0)
	case string(sql) == "COMMIT" && s.f.lose != "COMMIT":
		s.f.commits.Add(1)
	}
	s.f.note(string(sql))
	return w.OK(result.OK{})
}

// answer sends the same row n times.
func answer(w result.Writer, n int, texts ...string) error {
	return result.WriteTexts(w, texts, slices.Repeat([][]string{texts}, n), 0)
}

func (s *fakeSession) Prepare(_ context.Context, sql []byte) (mysql.Statement, error) {
	s.f.note(string(sql))
	return &fakeStatement{s.f, string(sql), bytes.Count(sql, []byte("?")), bytes.Count(sql, []byte("(?"))}, nil
}
func (s *fakeSession) FieldList(context.Context, string) ([]result.Column, error) {
	return nil, nil
}
func (s *fakeSession) SetUser(context.Context, string, string) error { return nil }
func (s *fakeSession) UseDB(context.Context, string) error           { return nil }
func (s *fakeSession) Reset(context.Context) error                   { return nil }
func (s *fakeSession) Status() mysql.Status                          { return mysql.Status{Autocommit: true} }
func (s *fakeSession) Refused([]byte, error)                         {}
func (s *fakeSession) DB() string                                    { return "" }
func (s *fakeSession) MaxAllowedPacket() int                         { return 1 << 24 }
func (s *fakeSession) WaitTimeout() time.Duration                    { return time.Minute }
func (s *fakeSession) Close()                                        {}

type fakeStatement struct {
	f            *fake
	sql          string
	params, rows int
}

func (s *fakeStatement) Params() int              { return s.params }
func (s *fakeStatement) Columns() []result.Column { return nil }
func (s *fakeStatement) Execute(_ context.Context, _ *mysql.ExecuteArgs, w *mysql.ResultWriter) error {
	has := func(part string) bool { return part != "" && strings.Contains(s.sql, part) }
	found := 1
	if has("BETWEEN") && !has("SUM") {
		found = RangeRows
	}
	if has(s.f.lose) {
		found--
	}
	switch {
	case has(s.f.fail):
		return doriserr.New(doriserr.Deadlock, "try again")
	case has("SELECT"):
		return answer(w, found, "1")
	case has("sbtest"):
		return w.OK(result.OK{Affected: 1})
	}
	if err := s.f.load(int64(s.rows)); err != nil {
		return err
	}
	return w.OK(result.OK{Affected: uint64(s.rows)})
}

// Serve starts the fake's MySQL side.
func (f *fake) serve(t *testing.T) string {
	t.Helper()
	return serveHandler(t, f)
}

func serveHandler(t *testing.T, h mysql.Handler) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := mysql.New(h, mysql.Options{})
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(l) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := s.Stop(ctx); err != nil {
			t.Error(err)
		}
		<-ended
	})
	return l.Addr().String()
}

// serveHTTP starts the fake's Stream Load side and a frontend that redirects
// to it.
func (f *fake) serveHTTP(t *testing.T) (frontend, backend string) {
	t.Helper()
	be := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		f.note(r.URL.Path + " " + r.Header.Get("group_commit"))
		reply := map[string]any{"Status": "Success", "TxnId": f.txn, "NumberLoadedRows": bytes.Count(body, []byte("\n"))}
		if err := f.load(int64(bytes.Count(body, []byte("\n")))); err != nil {
			reply = map[string]any{"Status": "Fail", "Message": err.Error()}
		}
		w.Header().Set("Content-Type", "application/json")
		b, err := json.MarshalIndent(reply, "", "    ")
		if err != nil {
			t.Error(err)
		}
		w.Header().Set("Content-Length", strconv.Itoa(len(b)))
		w.Write(b)
	}))
	t.Cleanup(be.Close)
	fe := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, be.URL+r.URL.Path, http.StatusTemporaryRedirect)
	}))
	t.Cleanup(fe.Close)
	return strings.TrimPrefix(fe.URL, "http://"), strings.TrimPrefix(be.URL, "http://")
}
