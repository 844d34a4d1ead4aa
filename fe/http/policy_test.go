package fehttp

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/priv"
)

// TestRedirectPolicies: which address a load is sent to.
func TestRedirectPolicies(t *testing.T) {
	own, public, private := Endpoint{"be1", 8040}, Endpoint{"203.0.113.7", 80}, Endpoint{"10.0.0.5", 8041}
	none, both := Route{Endpoint: own}, Route{own, public, private}
	onlyPublic, onlyPrivate := Route{Endpoint: own, Public: public}, Route{Endpoint: own, Private: private}
	for _, tt := range []struct {
		name           string
		header, config string
		host           string
		to             Route
		want           string
	}{
		{"no policy", "", "", "fe1:8030", none, "be1:8040"},
		{"no policy, by the public address", "", "", "203.0.113.7:8030", both, "203.0.113.7:80"},
		{"no policy, by another address", "", "", "198.51.100.1", both, "10.0.0.5:8041"},
		{"no policy, without a private address", "", "", "fe1", onlyPublic, "be1:8040"},
		{"direct", "direct", "", "fe1", both, "be1:8040"},
		{"the header goes before the key", "Direct", "public", "fe1", both, "be1:8040"},
		{"the key", "", "public", "fe1", both, "203.0.113.7:80"},
		{"random-be", "random-be", "", "fe1", both, "be1:8040"},
		{"public", "PUBLIC", "", "fe1", both, "203.0.113.7:80"},
		{"public, none", "public", "", "fe1", onlyPrivate, "public endpoint is null, please check be public endpoint config"},
		{"private", "private", "", "fe1", both, "10.0.0.5:8041"},
		{"private, none", "private", "", "fe1", onlyPublic, "private endpoint is null, please check be private endpoint config"},
		{"either, private address", "public-private", "", "192.168.1.1:8030", both, "10.0.0.5:8041"},
		{"either, private IPv6 address", "public-private", "", "[fd00::1]:8030", both, "10.0.0.5:8041"},
		{"either, private address, none", "public-private", "", "192.168.1.1:8030", onlyPublic, "203.0.113.7:80"},
		{"either, public address", "public-private", "", "198.51.100.1:8030", both, "203.0.113.7:80"},
		{"either, public address, none", "public-private", "", "198.51.100.1:8030", onlyPrivate, "Invalid header host: 198.51.100.1"},
		{"either, public name", "public-private", "", "fe.Public.example", both, "203.0.113.7:80"},
		{"either, another name", "public-private", "", "fe.example:8030", both, "10.0.0.5:8041"},
		{"either, another name, none", "public-private", "", "fe.example:8030", onlyPublic, "Invalid header host: fe.example"},
		{"either, nothing", "public-private", "", "fe.example:8030", none, "Invalid header host: fe.example"},
		{"a container, by name", "", "", "localhost:8030", Route{Endpoint: Endpoint{"0.0.0.0", 8040}}, "localhost:8040"},
		{"a container, by address", "direct", "", "[fd00::1]:18030", Route{Endpoint: Endpoint{"::", 8040}}, "[fd00::1]:8040"},
		{"a cluster on one machine, from another", "", "", "fe1:8030", Route{Endpoint: Endpoint{"127.0.0.1", 8040}}, "fe1:8040"},
		{"a cluster on one machine, from there", "", "", "localhost:8030", Route{Endpoint: Endpoint{"127.0.0.1", 8040}}, "127.0.0.1:8040"},
		{"published ports", "", "same-host", "localhost:18030", both, "localhost:8040"},
		{"published ports, by address", "", "same-host", "[fd00::1]:18030", both, "[fd00::1]:8040"},
		{"published ports, from within", "", "same-host", "the-frontend:8030", both, "be1:8040"},
		{"unknown", "nearest", "", "fe1", both, "Invalid redirect-policy: nearest, must be direct, random-be, public, private, public-private, same-host or proxy"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := &fakeFrontend{to: tt.to, limits: func(l *Limits) { l.RedirectPolicy = tt.config }}
			addr := start(t, f, 1<<30)
			w := dial(t, addr)
			w.send("PUT /api/db/t%20x/_stream_load?a=%26 HTTP/1.1\r\nHost: " + tt.host + "\r\n" + basic("root", "") +
				"redirect-policy: " + tt.header + "\r\ngroup_commit: sync_mode\r\nContent-Length: 0\r\n\r\n")
			_, header, body := w.answer()
			got := strings.TrimSuffix(strings.TrimPrefix(header["location"], "http://"), "/api/db/t%20x/_stream_load?a=%26")
			if got != tt.want && body != `{"status":"FAILED","msg":"`+tt.want+`"}` {
				t.Errorf("%q %s, want %s", header["location"], body, tt.want)
			}
			if random := tt.header == "random-be"; f.asked.DB != "" && (f.asked.Mode == meta.OffMode) != random {
				t.Errorf("asked %+v", f.asked)
			}
		})
	}
}

// TestAProxyPassesLoads: the client sees the backend's answer, and no redirect.
func TestAProxyPassesLoads(t *testing.T) {
	be := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		user, password, _ := r.BasicAuth()
		fmt.Fprintf(w, "%s %s by %s:%s, %d bytes, %v", r.Method, r.RequestURI, user, password, len(body), err)
	}))
	defer be.Close()
	host, port, err := net.SplitHostPort(be.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	n, err := strconv.Atoi(port)
	if err != nil {
		t.Fatal(err)
	}
	f := &fakeFrontend{to: Route{Endpoint: Endpoint{host, n}}, limits: func(l *Limits) { l.RedirectPolicy, l.ToFollowers = "proxy", true }}
	addr := "http://" + start(t, f, 1000)
	body := strings.Repeat("1,a\n", 1<<20)
	for path, want := range map[string]string{
		"/api/db/t%20x/_stream_load?a=%26": fmt.Sprintf("PUT /api/db/t%%20x/_stream_load?a=%%26 by root:, %d bytes, <nil>", len(body)),
		"/api/db/_stream_load_2pc":         "PUT /api/db/_stream_load_2pc by root:, 0 bytes, <nil>", // which needs none
	} {
		res, got := ask(t, http.MethodPut, addr+path, "root", "", strings.NewReader(body), "group_commit", "sync_mode", "txn_id", "1", "txn_operation", "commit", "Expect", "100-continue")
		if res.StatusCode != http.StatusOK || got != want {
			t.Errorf("%s: %s, %s", path, res.Status, got)
		}
	}
	if res, got := ask(t, http.MethodPut, addr+"/api/db/t/_stream_load", "root", "wrong", strings.NewReader(body)); res.StatusCode == http.StatusOK && strings.HasPrefix(got, "PUT") {
		t.Errorf("a wrong password reaches the backend: %s", got)
	}
	// Nobody knows where the rows of this load end: none may count as stored, or be a request.
	raw := dial(t, strings.TrimPrefix(addr, "http://"))
	raw.send("PUT /api/db/t/_stream_load HTTP/1.1\r\nHost: fe\r\n" + basic("root", "") + "\r\n1,a\n")
	if _, header, got := raw.answer(); !strings.Contains(got, "content_length is empty") || header["connection"] != "close" {
		t.Errorf("a load without a length: %v %s", header, got)
	}
	be.Close()
	if _, got := ask(t, http.MethodPut, addr+"/api/db/t/_stream_load", "root", "", strings.NewReader("1,a")); !strings.Contains(got, "cannot pass the load on to backend") {
		t.Errorf("without its backend: %s", got)
	}
}

// A shipper sends its next load on the same connection, also after one that the backend refused unread.
func TestAProxyKeepsTheConnection(t *testing.T) {
	be := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("label") != "refused" {
			_, _ = io.Copy(io.Discard, r.Body)
		}
	}))
	defer be.Close()
	to := Endpoint{"127.0.0.1", be.Listener.Addr().(*net.TCPAddr).Port}
	w := dial(t, start(t, &fakeFrontend{to: Route{Endpoint: to}, limits: func(l *Limits) { l.RedirectPolicy = policyProxy }}, 1<<30))
	for _, label := range []string{"read", "refused"} {
		for _, n := range []int{5, 200_000, 0, 1 << 20, 5} {
			sent := make(chan error, 1)
			go func() {
				_, err := fmt.Fprintf(w.c, "%s%slabel: %s\r\nContent-Length: %d\r\n\r\n%s", putT3, basic("root", ""), label, n, strings.Repeat("x", n))
				sent <- err
			}()
			line, header, _ := w.answer()
			if err := <-sent; err != nil || !strings.Contains(line, "200") || header["connection"] == "close" {
				t.Fatalf("%d bytes that are %s: %s %v, %v", n, label, line, header, err)
			}
		}
	}
}

// deadlines notes the read deadline that a handler has left.
type deadlines struct {
	http.ResponseWriter
	last time.Time
}

func (d *deadlines) SetReadDeadline(t time.Time) error { d.last = t; return nil }

// A full port closes only connections whose reads have a deadline.
func TestAProxiedUploadCanGiveWay(t *testing.T) {
	s := New(Options{Limits: func() Limits { return Limits{RedirectPolicy: policyProxy} }, Logger: slog.New(slog.DiscardHandler)})
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // so that no backend is dialed
	w := &deadlines{ResponseWriter: httptest.NewRecorder()}
	s.dispatch(w, httptest.NewRequestWithContext(ctx, http.MethodPut, "/", strings.NewReader("1")), "root", Endpoint{"127.0.0.1", 0}, "/", priv.ToLoad("db", "t"))
	if time.Until(w.last) < 30*24*time.Hour {
		t.Errorf("the upload's deadline is %s", w.last)
	}
}
