package main

import (
	"errors"
	"net"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dorisgo/internal/health"
)

// TestHealth: the node is found by the configuration that it was started with.
func TestHealth(t *testing.T) {
	port := func(s *httptest.Server) string {
		u, err := url.Parse(s.URL)
		if err != nil {
			t.Fatal(err)
		}
		return u.Port()
	}
	ready, waits, soon := health.New(), health.New(), health.New()
	asked := 0
	soon.Ask(func() error {
		if asked++; asked == 1 {
			return errors.New("not yet")
		}
		return nil
	})
	ready.Ask(func() error { return nil })
	waits.While("it waits for db2")
	up, busy, late, secure := httptest.NewServer(ready), httptest.NewServer(waits), httptest.NewServer(soon), httptest.NewTLSServer(ready)
	defer up.Close()
	defer busy.Close()
	defer late.Close()
	defer secure.Close()
	// Nobody listens at a client's end of a connection, and nobody else gets its port.
	held, err := net.Dial("tcp", up.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer held.Close()
	_, closed, err := net.SplitHostPort(held.LocalAddr().String())
	if err != nil {
		t.Fatal(err)
	}
	file := func(text string) string {
		name := filepath.Join(t.TempDir(), "conf")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	fe, be := "http_port=", "webserver_port="
	for _, tt := range []struct {
		name, args string
		code       int
		says       string
	}{
		{"a frontend", "fe --conf " + file(fe+port(up)), 0, "frontend: ready"},
		{"a frontend that waits", "fe --set " + fe + port(busy), 1, "it waits for db2"},
		{"a frontend that is down", "fe --set " + fe + closed, 1, "the frontend does not answer at 127.0.0.1:" + closed},
		{"a backend", "be --conf " + file("listen_host = 127.0.0.1\n"+be+port(up)), 0, "backend: ready"},
		{"a backend with HTTPS", "be --conf " + file("enable_https = true\n"+be+port(secure)), 0, "backend: ready"},
		{"a backend with HTTPS, without its file", "be --set " + be + port(secure), 0, "backend: ready"},
		{"a frontend in a container", "--set " + fe + port(up) + " --set " + be + closed, 0, "frontend: ready"},
		{"a standalone that is half ready", "--set " + fe + port(up) + " --set " + be + port(busy), 1, "it waits for db2"},
		{"a frontend that is ready later", "--wait 1m fe --set " + fe + port(late), 0, "frontend: ready"},
		{"a frontend that waits has started", "--started fe --set " + fe + port(busy), 0, ""},
		{"a backend that is down has not", "--started --wait 1ms be --set " + be + closed, 1, "the backend does not listen at 127.0.0.1:" + closed},
		{"nobody", "--set " + fe + closed + " --set " + be + closed, 1, "no node listens at 127.0.0.1:" + closed},
		{"a file of nobody", "--conf " + file(""), 2, "dorisgo health fe"},
		{"a file that is not there", "fe --conf " + filepath.Join(t.TempDir(), "none"), 2, "cannot read the configuration"},
		{"a key that nobody has", "--set htp_port=1", 2, "--set htp_port: no key"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := healthCommand()
			c.SilenceErrors, c.SilenceUsage = true, true
			var out strings.Builder
			c.SetOut(&out)
			c.SetArgs(strings.Fields(tt.args))
			code, says := 0, ""
			if err := c.ExecuteContext(t.Context()); err != nil {
				code, says = exitCode(err), err.Error()
			}
			if says += out.String(); code != tt.code || !strings.Contains(says, tt.says) {
				t.Errorf("exit code %d, %q; want %d, %q", code, says, tt.code, tt.says)
			}
		})
	}
}
