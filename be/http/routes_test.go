package behttp

import (
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"dorisgo/conf"
	"dorisgo/internal/route/routetest"
	"dorisgo/meta/priv"
	"dorisgo/rpc/fepb"
)

func (r *rig) get(method, path string, headers ...string) (int, string) {
	r.t.Helper()
	res, err := http.DefaultClient.Do(r.request(method, path, nil, headers...))
	if err != nil {
		r.t.Fatal(err)
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		r.t.Fatal(err)
	}
	return res.StatusCode, string(b)
}

// TestRoutesDemandPrivileges walks the table: every route has a rule, and lets nobody in
// without a login, or without the privilege.
func TestRoutesDemandPrivileges(t *testing.T) {
	r := newRig(t, func(o *options) {
		o.http.Settings, o.http.Profiles = fakeSettings{}, http.NotFoundHandler()
		o.http.Metrics = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "m 1\n") })
	})
	r.forward = true
	for _, route := range paths {
		rule := priv.For("BE " + route.Pattern)
		if rule == nil {
			t.Errorf("%s has no row in the table of package priv", route.Pattern)
			continue
		}
		method, path, ok := strings.Cut(route.Pattern, " ")
		if !ok || path == "/api/_load_error_log" {
			continue
		}
		path = strings.NewReplacer("{db}", "other", "{table}", "t3").Replace(path)
		headers := []string{"Content-Type", "application/json", "group_commit", "off_mode", "txn_id", "1", "txn_operation", "abort", "sql", "insert into other.t3 select * from http_stream('format'='csv')"}
		if code, body := r.get(method, path, append(headers, "Authorization", "")...); (code == 401) == rule.Open() {
			t.Errorf("%s without a login: %d %s", route.Pattern, code, body)
		}
		if code, body := r.get(method, path, append(headers, "Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte("u:p@:/%25#é")))...); !rule.Open() && !strings.Contains(strings.ToLower(body), "denied") {
			t.Errorf("%s without the privilege: %d %s", route.Pattern, code, body)
		}
	}
}

// TestExamples: each request of docs/http.md gets the answer that is there.
func TestExamples(t *testing.T) {
	r := newRig(t, func(o *options) { o.http.Settings = fakeSettings{} })
	r.f.tables["db.dt"] = r.f.tables["db.t3"]
	routetest.Examples(t, r.s, Routes())
}

func TestRoutesRefuseAForeignName(t *testing.T) {
	r := newRig(t, func(o *options) {
		o.http.Host, o.http.Settings, o.http.Profiles = "be-1", fakeSettings{}, http.NotFoundHandler()
		o.http.Orphans = noOrphans{}
	})
	r.forward = true
	for _, route := range paths {
		method, path, ok := strings.Cut(route.Pattern, " ")
		if ok && !priv.For("BE "+route.Pattern).Open() && path != "/api/_load_error_log" {
			path = strings.NewReplacer("{db}", "db", "{table}", "t3").Replace(path)
			routetest.ForeignName(t, r.s, method, path, "be-1", "Content-Type", "application/json", "sql", "insert into db.t3 select * from http_stream('format'='csv')")
		}
	}
}

type noOrphans struct{ Orphans }

func (noOrphans) List() ([]*fepb.OrphanPartition, error) { return nil, nil }

type fakeSettings struct{}

func (fakeSettings) Entries() []conf.Entry {
	return []conf.Entry{
		{Key: "enable_stream_load_record", Type: "bool", Value: "true", Mutable: true},
		{Key: "group_commit_wal_path", Type: "string", Value: `/a"b`, Mutable: true},
	}
}

func (fakeSettings) Update(key, value string, persist bool) error {
	if key == "a" {
		return errors.New("'" + key + "' is not supported to modify")
	}
	return nil
}

func TestSmallPaths(t *testing.T) {
	stopping := false
	r := newRig(t, func(o *options) {
		o.http.Settings = fakeSettings{}
		o.http.Stopping = func() bool { return stopping }
	})
	for _, tt := range []struct {
		method, path string
		code         int
		body         string
	}{
		{"GET", "/", 404, "Not Found"},
		{"GET", "/api/none", 404, "Not Found"},
		{"GET", "/metrics", 404, "Not Found"},
		{"GET", t3Path, 404, "Not Found"},
		{"GET", "/api/health", 200, `{"status": "OK","msg": "OK"}`},
		{"GET", "/api/_load_error_log?file=../../etc/passwd", 404, "Not Found"},
		{"HEAD", "/api/_load_error_log?file=x", 404, ""},
		{"GET", "/api/show_config", 200, `[["enable_stream_load_record","bool","true","true"],["group_commit_wal_path","string","/a\"b","true"]]`},
		{"GET", "/api/show_config?conf_item=group_commit_wal_path", 200, `[["group_commit_wal_path","string","/a\"b","true"]]`},
		{"POST", "/api/update_config?group_commit_wal_path=/x&persist=true", 200, "[\n    {\n        \"config_name\": \"group_commit_wal_path\",\n        \"status\": \"OK\",\n        \"msg\": \"\"\n    }\n]\n"},
		{"POST", "/api/update_config?a=b", 200, "[\n    {\n        \"config_name\": \"a\",\n        \"status\": \"BAD\",\n        \"msg\": \"'a' is not supported to modify\"\n    }\n]\n"},
		{"PUT", "/api/db/_stream_load_2pc", 200, "{\n    \"status\": \"INVALID_ARGUMENT\",\n    \"msg\": \"No transaction id or label selected.\"\n}\n"},
		{"PUT", "/api/db/t3/_stream_load_2pc", 200, "{\n    \"status\": \"INVALID_ARGUMENT\",\n    \"msg\": \"No transaction id or label selected.\"\n}\n"},
		{"PUT", "/api/db/t3/_stream_load_forward?forward_to=x:1", 403, "Stream load forward is disabled"},
	} {
		if code, body := r.get(tt.method, tt.path); code != tt.code || body != tt.body {
			t.Errorf("%s %s: %d %q", tt.method, tt.path, code, body)
		}
	}
	stopping = true
	if code, body := r.get("GET", "/api/health"); code != 200 || !strings.Contains(body, "Server is shutting down") {
		t.Errorf("health: %d %s", code, body)
	}
}

func TestErrorLogHead(t *testing.T) {
	r := newRig(t)
	rep := r.put("x,a,1\n")
	_, path, _ := strings.Cut(rep.load.ErrorURL, r.addr)
	res, err := http.DefaultClient.Do(r.request("HEAD", path, nil))
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	if res.StatusCode != 200 || res.ContentLength <= 0 {
		t.Errorf("%d, length %d", res.StatusCode, res.ContentLength)
	}
}

// TestErrorLogLimit: the limit is that of the moment, and who reads sees that more
// was there.
func TestErrorLogLimit(t *testing.T) {
	r := newRig(t)
	rep := r.put("x,a,1\n")
	_, path, _ := strings.Cut(rep.load.ErrorURL, r.addr)
	r.errorLogBytes = 12
	res, err := http.DefaultClient.Do(r.request("GET", path, nil))
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil || !strings.HasPrefix(string(b), "Reason: colu\nerror log is too long: ") || int64(len(b)) != res.ContentLength {
		t.Errorf("%q, %v, length %d", b, err, res.ContentLength)
	}
}
