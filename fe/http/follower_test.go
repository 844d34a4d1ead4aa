package fehttp

import (
	"log/slog"
	"strings"
	"testing"
)

// TestFollowersAnswer: a follower answers group commit loads, and hands them on to
// nobody. The client sees one redirect, whoever made it.
func TestFollowersAnswer(t *testing.T) {
	on := func(l *Limits) { l.ToFollowers = true }
	second := &fakeFrontend{to: Route{Endpoint: Endpoint{"be2", 8040}}, limits: on}
	server := New(Options{Frontend: second, Limits: func() Limits { return Limits{ToFollowers: true} }, Logger: slog.New(slog.DiscardHandler)})
	second.follower = server // a loop, if it were used
	alone := &fakeFrontend{limits: on}
	several, off := &fakeFrontend{limits: on, follower: server}, &fakeFrontend{follower: server}
	const heavy = "light_schema_change is false"
	for _, tt := range []struct {
		name           string
		f              *fakeFrontend
		table, headers string
		want           string // the Location's address, or a part of the answer
	}{
		{"async", several, "t3", basic("root", "") + "group_commit: async_mode\r\n", "be2:8040"},
		{"sync, chunked", several, "t3", basic("root", "") + "group_commit: sync_mode\r\nTransfer-Encoding: chunked\r\n", "be2:8040"},
		{"a normal load", several, "t3", basic("root", ""), "be1:8040"},
		{"nobody else is there", alone, "t3", basic("root", "") + "group_commit: async_mode\r\n", "be1:8040"},
		{"the key is off", off, "t3", basic("root", "") + "group_commit: async_mode\r\n", "be1:8040"},
		{"a wrong password", several, "t3", basic("root", "x") + "group_commit: async_mode\r\n", "Access denied"},
		{"no table", several, "none", basic("root", "") + "group_commit: async_mode\r\n", "table is invalid: none"},
		{"a table without light schema changes", several, "heavy", basic("root", "") + "group_commit: async_mode\r\n", heavy},
		{"the same, alone", alone, "heavy", basic("root", "") + "group_commit: async_mode\r\n", heavy},
		{"the same, and the key is off", off, "heavy", basic("root", "") + "group_commit: async_mode\r\n", "be1:8040"},
		{"the same, as a normal load", several, "heavy", basic("root", ""), "be1:8040"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := dial(t, start(t, tt.f, 1<<30))
			body := "Content-Length: 6\r\n\r\n1,a,2\n"
			if strings.Contains(tt.headers, "chunked") {
				body = "\r\n6\r\n1,a,2\n\r\n0\r\n\r\n"
			}
			w.send("PUT /api/db/" + tt.table + "/_stream_load?a=%26 HTTP/1.1\r\nHost: fe1\r\n" + tt.headers + body)
			_, header, answer := w.answer()
			if got := header["location"]; got != "http://"+tt.want+"/api/db/"+tt.table+"/_stream_load?a=%26" && !strings.Contains(answer, tt.want) {
				t.Errorf("%q, want %s", got, tt.want)
			}
		})
	}
}

// TestLoadBalancer: behind an address that leads to any backend, the load is passed on
// to the one that takes its table's.
func TestLoadBalancer(t *testing.T) {
	to := Route{Endpoint: Endpoint{"be1", 8040}, Public: Endpoint{"lb", 80}}
	for _, tt := range []struct {
		name, policy, mode, uri string
		off                     bool
		want                    string
	}{
		{"group commit", "public", "async_mode", "_stream_load", false, "lb:80/api/db/t3/_stream_load_forward?forward_to=be1:8040"},
		{"with a query", "public", "async_mode", "_stream_load?a=%26", false, "lb:80/api/db/t3/_stream_load_forward?a=%26&forward_to=be1:8040"},
		{"the backend's own address", "direct", "async_mode", "_stream_load", false, "be1:8040/api/db/t3/_stream_load"},
		{"a normal load", "public", "off_mode", "_stream_load", false, "lb:80/api/db/t3/_stream_load"},
		{"the key is off", "public", "async_mode", "_stream_load", true, "lb:80/api/db/t3/_stream_load"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := dial(t, start(t, &fakeFrontend{to: to, limits: func(l *Limits) { l.BEForward = !tt.off }}, 1<<30))
			w.send("PUT /api/db/t3/" + tt.uri + " HTTP/1.1\r\nHost: fe1\r\n" + basic("root", "") + "redirect-policy: " + tt.policy + "\r\ngroup_commit: " + tt.mode + "\r\nContent-Length: 0\r\n\r\n")
			if _, header, body := w.answer(); header["location"] != "http://"+tt.want {
				t.Errorf("%q %s, want %s", header["location"], body, tt.want)
			}
		})
	}
}

func TestOnlyCurlGetsARedirectWithABody(t *testing.T) {
	url := "http://" + start(t, &fakeFrontend{}, 0) + "/api/db/t3/_stream_load"
	for agent, want := range map[string]string{"curl/7.88.1": followRedirect, "Java-http-client/17.0.15": "", "": ""} {
		res, body := ask(t, "PUT", url, "root", "", nil, "User-Agent", agent)
		if res.StatusCode != 307 || body != want {
			t.Errorf("%q gets %s with %q, want 307 with %q", agent, res.Status, body, want)
		}
	}
}
