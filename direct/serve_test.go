package direct

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/route/routetest"
	"dorisgo/load/record"
	"dorisgo/load/record/recordtest"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// server knows root without a password and ann with "p:w". It decodes bodies and stores nothing.
type server struct {
	*http.ServeMux
	// err fails a request, tableErr the load of each table that is called "down".
	err, tableErr error
	// head and batch are those of the last write.
	head  *bepb.DirectHead
	batch *record.Batch

	refusals *Refusals
}

func newServer() *server {
	s := &server{ServeMux: http.NewServeMux(), tableErr: errors.New("no quorum"), refusals: NewRefusals(slog.New(slog.DiscardHandler))}
	n := &Node{Host: "db1", Refusals: s.refusals, Write: s.write, LogIn: func(_ context.Context, user, password string) error {
		if login := user + "/" + password; login != "root/" && login != "ann/p:w" {
			return doriserr.New(doriserr.AccessDenied, "Access denied for user '%s'", user)
		}
		return nil
	}}
	n.Ready, n.Databases = func() error { return s.err }, func(user string) []string { return []string{user, "d"} }
	for _, r := range Routes {
		s.Handle(r.Pattern, r.Handler(n))
	}
	return s
}

func (s *server) write(_ context.Context, h *bepb.DirectHead, body io.Reader) (*bepb.DirectReply, error) {
	text, err := io.ReadAll(body)
	s.head, s.batch = h, recordtest.New(string(text))
	s.batch.Find = func(string) *meta.Table { return nil }
	if err := cmp.Or(s.err, err, ProtocolOf(h).Decode(h, s.batch)); err != nil {
		return nil, err
	}
	for _, t := range s.batch.Tables {
		if t.Name == "down" {
			t.Err = s.tableErr
		}
	}
	return ProtocolOf(h).Answer(h, s.batch), nil
}

// ask sends a request such as "POST /write" as root, unless the headers say otherwise.
func (s *server) ask(request, body string, headers ...string) *httptest.ResponseRecorder {
	method, target, _ := strings.Cut(request, " ")
	r := httptest.NewRequest(method, target, strings.NewReader(body))
	r.SetBasicAuth("root", "")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return w
}

// exchange is a request with a part of the answer that it must get.
type exchange struct {
	request, body string
	status        int
	answer        string
}

func (s *server) expect(t *testing.T, exchanges []exchange, headers ...string) {
	t.Helper()
	for _, e := range exchanges {
		if w := s.ask(e.request, e.body, headers...); w.Code != e.status || !strings.Contains(w.Body.String(), e.answer) {
			t.Errorf("%s %q\n got %d %s\nwant %d %s", e.request, e.body, w.Code, w.Body, e.status, e.answer)
		}
	}
}

func TestRoutesDemandALogin(t *testing.T) {
	s := newServer()
	for _, r := range Routes {
		method, path, ok := strings.Cut(r.Pattern, " ")
		if !ok {
			method, path = http.MethodPost, r.Pattern
		}
		path = strings.NewReplacer("{$}", "", "...", "", "{", "", "}", "").Replace(path)
		open := r.Rule().Open()
		if w := s.ask(method+" "+path, "", "Authorization", ""); (w.Code == http.StatusUnauthorized) == open || open && r.describe != nil {
			t.Errorf("%s without a login: %d %s", r.Pattern, w.Code, w.Body)
		}
		if open {
			continue
		}
		routetest.ForeignName(t, s, method, path, "db1")
		if w := s.ask(method+" "+path, "", "Origin", "https://site.example"); w.Code != http.StatusForbidden {
			t.Errorf("%s from a web site: %d %s", r.Pattern, w.Code, w.Body)
		}
	}
}

func TestLogins(t *testing.T) {
	for _, c := range []struct{ query, authorization, user string }{
		{"", "Basic YW5uOnA6dw==", "ann"},
		{"", "Token ann:p:w", "ann"},
		{"", "bearer root:", "root"},
		{"&u=ann&p=p%3Aw", "", "ann"},
		{"&u=ann&p=p%3Aw", "Token", "ann"},
		{"&u=ann&p=secret", "", ""},
		{"", "Token ann:secret", ""},
		{"", "Token secret", ""},
		{"&u=root", "Basic secret", ""},
	} {
		s := newServer()
		w := s.ask("POST /write?db=d"+c.query, "m v=1", "Authorization", c.authorization)
		if s.head.GetUser() != c.user || (w.Code == http.StatusUnauthorized) != (c.user == "") || strings.Contains(w.Body.String(), "secret") {
			t.Errorf("%+v: user %q, %d %s", c, s.head.GetUser(), w.Code, w.Body)
		}
	}
}

// connWriter is a ResponseWriter with the deadlines of a connection.
type connWriter struct {
	http.ResponseWriter
	conn net.Conn
}

func (w connWriter) SetReadDeadline(t time.Time) error { return w.conn.SetReadDeadline(t) }

// Many clients read no answer until they have sent all of a body.
func TestARefusedBodyIsReadUntilTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, client := net.Pipe()
		defer client.Close()
		go func() {
			piece := make([]byte, 1<<20)
			for range 101 {
				client.Write(piece)
			}
		}()
		w, start := httptest.NewRecorder(), time.Now()
		newServer().ServeHTTP(connWriter{w, server}, httptest.NewRequest("POST", "/write?db=d", server))
		if took := time.Since(start); w.Code != 401 || took != requestTime {
			t.Errorf("%d after %s", w.Code, took)
		}
	})
}

// TestOnlyTheRequestsFaultStopsClients walks the kinds of errors, so that a new one makes clients retry.
func TestOnlyTheRequestsFaultStopsClients(t *testing.T) {
	final := map[doriserr.Kind]int{
		doriserr.AccessDenied: 401, doriserr.NoPrivilege: 403, doriserr.NoDatabasePrivilege: 403,
		doriserr.PacketTooLarge: 413, doriserr.BadProperty: 400, doriserr.DataQuality: 400, doriserr.TokenUsed: 409,
	}
	s := newServer()
	for kind := doriserr.Internal; kind.String() != ""; kind++ {
		s.err = doriserr.New(kind, "why")
		w := s.ask("POST /write?db=d", "m v=1")
		passing := w.Code == 503 && kind != doriserr.OverQuota && kind != doriserr.WrongObject // those two need an operator
		if w.Code != cmp.Or(final[kind], 503) || (w.Header().Get("Retry-After") != "") != passing || !strings.Contains(w.Body.String(), "why") {
			t.Errorf("%s: %d %v %s", kind, w.Code, w.Header(), w.Body)
		}
	}
}
