package conf

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

var update = flag.Bool("update", false, "write what is made of the keys: docs/configuration.md, docs/internals/keys.md, and their names in the Helm chart's schema")

func TestChartKnowsTheKeys(t *testing.T) {
	current(t, "../helm/dorisgo/values.schema.json", func(schema string) string {
		for file, entries := range map[string][]Entry{"fe.conf": DefaultFE().Entries(), "be.conf": DefaultBE().Entries()} {
			names := make([]string, len(entries))
			for i, e := range entries {
				names[i] = strconv.Quote(e.Key)
			}
			list := regexp.MustCompile(`("` + regexp.QuoteMeta(file) + `": \{"enum": \[).*(\]\})`)
			if !list.MatchString(schema) {
				t.Fatalf("the schema has no place for the keys of %s", file)
			}
			schema = list.ReplaceAllString(schema, "${1}"+strings.Join(names, ", ")+"${2}")
		}
		return schema
	})
}

// current fails the test if a file is not what make makes of it, and writes it with -update.
func current(t *testing.T, path string, make func(string) string) {
	t.Helper()
	got, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want := make(string(got))
	if string(got) == want {
		return
	}
	if !*update {
		t.Fatalf("%s differs from the keys; run go test ./conf -update", path)
	}
	if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestDefaults(t *testing.T) {
	fe, be := DefaultFE(), DefaultBE()
	if err := errors.Join(fe.Validate(), be.Validate()); err != nil {
		t.Error(err)
	}
	for key, want := range map[string]string{
		"query_port": "9030", "http_port": "8030", "rpc_port": "9020", "edit_log_port": "9010", "fe_gossip_port": "9011",
		"group_commit_interval_ms_default_value": "10000", "group_commit_data_bytes_default_value": "67108864",
		"streaming_label_keep_max_second": "43200", "label_num_threshold": "2000", "max_running_txn_num_per_db": "10000",
	} {
		if e, ok := fe.Lookup(key); !ok || e.Value != want {
			t.Errorf("FE %s = %q, want %q", key, e.Value, want)
		}
	}
	for key, want := range map[string]string{
		"webserver_port": "8040", "be_port": "9060", "heartbeat_service_port": "9050", "be_gossip_port": "9061",
		"group_commit_queue_mem_limit": "67108864", "group_commit_wal_max_disk_limit": "10%", "group_commit_wal_sync": "true",
		"group_commit_max_wal_num_per_table": "10", "group_commit_memory_rows_for_max_filter_ratio": "-1",
		"streaming_load_max_mb": "102400", "string_type_length_soft_limit_bytes": "10485760",
	} {
		if e, ok := be.Lookup(key); !ok || e.Value != want {
			t.Errorf("BE %s = %q, want %q", key, e.Value, want)
		}
	}
	if be.WALDisk.Bytes(1000) != 100 || fe.StreamKeep.Seconds() != 12*time.Hour {
		t.Error("typed values are wrong")
	}
}

// TestEntries: every key says what it is, in a form that the page can print.
func TestEntries(t *testing.T) {
	for role, entries := range map[string][]Entry{"FE": DefaultFE().Entries(), "BE": DefaultBE().Entries()} {
		seen := make(map[string]bool)
		for _, e := range entries {
			if seen[e.Key] || e.Key != strings.ToLower(e.Key) {
				t.Errorf("%s key %q is there twice or not lower case", role, e.Key)
			}
			seen[e.Key] = true
			if e.Doc == "" || strings.HasSuffix(e.Doc, ".") || strings.Contains(e.Doc, "|") || e.Section == "" {
				t.Errorf("%s key %s: description %q, section %q", role, e.Key, e.Doc, e.Section)
			}
			if !e.Secret && e.Value != e.Default {
				t.Errorf("%s key %s: default %q is printed as %q", role, e.Key, e.Default, e.Value)
			}
		}
	}
}

func TestPrecedence(t *testing.T) {
	path := filepath.Join(t.TempDir(), "fe.conf")
	text := "\ufeff# comment\n\nquery_port = 1\nhttp_port=2\r\nrpc_port = 3\n meta_dir = ${HOME}/meta${NOTHING}$x\n" +
		"JAVA_OPTS=\"-Xmx1g\"\nrpc_port = 4\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c := DefaultFE()
	warnings, err := c.Load(Source{
		File: path,
		Env:  []string{"DORISGO_HTTP_PORT=20", "DORISGO_RPC_PORT=30", "HOME=/h", "NOTHING=", "DORISGO_PORT=tcp://10.0.0.1:80"},
		Sets: []string{"rpc_port = 300"},
	})
	if err != nil {
		t.Fatal(err)
	}
	got := []any{c.QueryPort.Get(), c.HTTPPort.Get(), c.RPCPort.Get(), c.MetaDir.Get()}
	for i, want := range []any{int64(1), int64(20), int64(300), "/h/meta$x"} {
		if got[i] != want {
			t.Errorf("value %d is %v, want %v", i, got[i], want)
		}
	}
	for key, want := range map[string]string{"query_port": path + ":3", "http_port": "DORISGO_HTTP_PORT", "rpc_port": "--set", "edit_log_port": ""} {
		if e, _ := c.Lookup(key); e.Source != want {
			t.Errorf("%s comes from %q, want %q", key, e.Source, want)
		}
	}
	all := strings.Join(warnings, "\n")
	for _, want := range []string{"JAVA_OPTS", "in line 5"} {
		if !strings.Contains(all, want) {
			t.Errorf("no warning of %s in:\n%s", want, all)
		}
	}
}

// An empty text in the variable's place would turn off a check, or name another directory.
func TestAnUnsetVariableIsRefused(t *testing.T) {
	for _, line := range []string{"peer_tls_ca = ${X}", "cluster_token = ${X}", "storage_root_path = ${X}/be", "user_files_secure_path = ${X}/"} {
		_, errs := DefaultBE().loadFile("be.conf", line, nil, nil)
		if err := errors.Join(errs...); err == nil || !strings.Contains(err.Error(), `be.conf:1: environment variable "X" is not set`) {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// TestSecrets: they come from files too, and nobody is shown them.
func TestSecrets(t *testing.T) {
	dir := t.TempDir()
	secret, empty, missing := filepath.Join(dir, "token"), filepath.Join(dir, "empty"), filepath.Join(dir, "missing")
	for path, text := range map[string]string{secret: " hunter2 \r\nmore\n", empty: "\nx"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, src := range []Source{
		{Env: []string{"DORISGO_CLUSTER_TOKEN_FILE=" + secret}},
		{Env: []string{"DORISGO_CLUSTER_TOKEN=hunter2"}},
		{Env: []string{"DORISGO_CLUSTER_TOKEN=old"}, Sets: []string{"cluster_token_file=" + secret}},
	} {
		c := DefaultBE()
		if _, err := c.Load(src); err != nil || c.ClusterToken.Get() != "hunter2" {
			t.Errorf("%+v: %q, %v", src, c.ClusterToken.Get(), err)
		}
		if from := c.FileOf("cluster_token"); (from == secret) != strings.Contains(fmt.Sprint(src), secret) {
			t.Errorf("%+v: the token came from %q", src, from)
		}
		if e, _ := c.Lookup("cluster_token"); e.Source == "" {
			t.Errorf("%+v: the token has no source", src)
		}
		if all := fmt.Sprint(c.Entries()); strings.Contains(all, "hunter2") || !strings.Contains(all, "***") {
			t.Errorf("shown: %s", all)
		}
	}
	path := filepath.Join(dir, "fe.conf")
	if err := os.WriteFile(path, []byte("cluster_token: hunter2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := DefaultFE().Load(Source{File: path, Sets: []string{"cluster_token:hunter2", "cluster_tokn=hunter2", "cluster_token_file=" + empty, "initial_root_password_file=" + missing}})
	text := fmt.Sprint(err)
	for _, want := range []string{`fe.conf:1: "cluster_token..."`, "--set cluster_token...: not of the form", "first line of " + empty + " is empty", missing + ": no such file"} {
		if !strings.Contains(text, want) {
			t.Errorf("the error does not have %s:\n%s", want, text)
		}
	}
	if strings.Contains(text, "hunter2") {
		t.Errorf("the error has the secret: %s", text)
	}
}

func TestMistypedKeysOfAFile(t *testing.T) {
	c := DefaultFE()
	warnings, errs := c.loadFile("fe.conf", "meta_dirr = /x\nquerry_port = 1\nenable_bdbje_debug_mode = true\nJAVA_HOME = /x\n", nil, nil)
	if text := errors.Join(errs...).Error(); len(errs) != 2 || !strings.Contains(text, `fe.conf:1: unknown key "meta_dirr" of the FE: did you mean "meta_dir"?`) ||
		!strings.Contains(text, `fe.conf:2: unknown key "querry_port" of the FE: did you mean "query_port"?`) {
		t.Error(text)
	}
	if len(warnings) != 2 {
		t.Errorf("keys of Doris alone: %q", warnings)
	}
}

func TestAllProblemsAtOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "be.conf")
	if err := os.WriteFile(path, []byte("be_port = high\nno line\ngroup_commit_wal_sync = 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := DefaultBE()
	_, err := c.Load(Source{
		File: path, Env: []string{"DORISGO_SYS_LOG_LEVEL=loud"},
		Sets: []string{"webserver_prt=1", "x", "be_gossip_port=70000", "group_commit_wal_max_disk_limit=half"},
	})
	for _, want := range []string{
		`be.conf:1: bad value for be_port: "high" is not an integer`, `be.conf:2: "no..."`, `be.conf:3:`,
		`DORISGO_SYS_LOG_LEVEL: bad value for sys_log_level: "loud" is none of DEBUG, INFO, WARN, ERROR, FATAL`,
		`unknown key "webserver_prt" of the BE: did you mean "webserver_port"?`, `--set x: not of the form`,
		`70000 is not between 0 and 65535`, `"half" is neither a size`,
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error does not have %s:\n%v", want, err)
		}
	}
	if c.Port.Get() != 9060 {
		t.Error("a bad value changed the key")
	}
	for _, s := range []string{"be_port=8040", "storage_root_path=a;b;a/", "group_commit_wal_path=rel", "priority_networks=10.0.0.0/8;x", "zone=a\tb", "machine=" + strings.Repeat("m", 254), "frontends=db1:9020, db2", "group_commit_replay_wal_retry_interval_seconds=3600"} {
		if _, err := c.Load(Source{Sets: []string{s}}); err != nil {
			t.Fatal(err)
		}
	}
	err = c.Validate()
	for _, want := range []string{
		"webserver_port and be_port are both 8040", `storage_root_path has "a" twice`, `absolute path, not "rel"`,
		"zone has to be printable text", "machine has to be printable text of at most 253 bytes",
		`"x" is not a network`, `frontends: "db2" is not of the form host:rpc_port`, "group_commit_replay_wal_retry_interval_seconds (3600) is larger",
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Validate does not say %s:\n%v", want, err)
		}
	}
}

func TestLoadFiles(t *testing.T) {
	c := DefaultFE()
	missing := filepath.Join(t.TempDir(), "none")
	if _, err := c.Load(Source{File: missing}); err == nil {
		t.Error("a missing file is no error")
	}
	if _, err := c.Load(Source{Sets: []string{"be_port=1"}, Shared: true}); err != nil || c.Has("be_port") {
		t.Error("a key of another role is an error:", err)
	}
}

func TestSet(t *testing.T) {
	c := DefaultBE()
	for _, tt := range []struct {
		key, val string
		want     error
	}{
		{"group_commit_queue_mem_limit", "2097152", nil},
		{"group_commit_queue_mem_limit", "5", ErrBadValue},
		{"group_commit_queue_mem_limit", "1K", ErrBadValue},
		{"group_commit_queue_mem_limit", "2M", nil},
		{"be_port", "1", ErrNotMutable},
		{"nope", "1", ErrUnknownKey},
		{"sys_log_level", "debug", nil},
		{"group_commit_queue_mem_limit", "NaN", ErrBadValue},
		{"wait_internal_group_commit_finish", "TRUE", nil},
	} {
		if err := c.Set(tt.key, tt.val); !errors.Is(err, tt.want) {
			t.Errorf("Set(%s, %s) = %v, want %v", tt.key, tt.val, err, tt.want)
		}
	}
	if c.QueueMem.Get() != 2097152 || c.LogLevel.Get() != "DEBUG" || !c.WaitInternal.Get() {
		t.Error("values were not set")
	}
}

func TestAuto(t *testing.T) {
	const key = "group_commit_interval_ms_default_value"
	c := DefaultFE()
	for _, tt := range []struct {
		val, shown string
		want       error
	}{
		{"AUTO", "auto", nil},
		{"-1", "auto", ErrBadValue},
		{"soon", "auto", ErrBadValue},
		{"200", "200", nil},
	} {
		err := c.Set(key, tt.val)
		if e, _ := c.Lookup(key); !errors.Is(err, tt.want) || e.Value != tt.shown || c.IntervalMs.IsAuto() != (tt.shown == "auto") {
			t.Errorf("%s gives %q and %v, want %q and %v", tt.val, e.Value, err, tt.shown, tt.want)
		}
	}
	if _, err := c.Load(Source{Sets: []string{key + "=auto"}}); err != nil || !c.IntervalMs.IsAuto() {
		t.Errorf("--set gives %s and %v", &c.IntervalMs, err)
	}
	if err := c.Set("group_commit_data_bytes_default_value", "auto"); !errors.Is(err, ErrBadValue) {
		t.Errorf("another key takes auto: %v", err)
	}
}

func TestParseSize(t *testing.T) {
	for _, tt := range []struct {
		text string
		want int64
		bad  bool
	}{
		{"10%", 20, false}, {"0%", 0, false}, {"100%", 200, false}, {"101%", 0, true}, {"64m", 64 << 20, false}, {"64MB", 64 << 20, false},
		{"1.5G", 3 << 29, false}, {"2GiB", 2 << 30, false}, {"7", 7, false}, {"7B", 7, false}, {" 2 K ", 2048, false}, {"", 0, true}, {"-1", 0, true},
		{"1e30", 0, true}, {"inf", 0, true}, {"x", 0, true}, {"%", 0, true},
	} {
		var s Size
		store, _, err := s.parse(tt.text)
		if (err != nil) != tt.bad {
			t.Errorf("%q: error %v", tt.text, err)
			continue
		}
		if err == nil {
			store()
			if got := s.Bytes(200); got != tt.want {
				t.Errorf("%q is %d, want %d", tt.text, got, tt.want)
			}
		}
	}
}

func TestNearest(t *testing.T) {
	c := DefaultFE()
	for name, want := range map[string]string{
		"qury_port": "query_port", "meta_dirs": "meta_dir", "completely_different_thing": "", "": "",
		"group_commit_interval_ms_default": "group_commit_interval_ms_default_value",
	} {
		if got := c.nearest(name); got != want {
			t.Errorf("nearest to %q is %q, want %q", name, got, want)
		}
	}
}

func FuzzLoadFile(f *testing.F) {
	f.Add("query_port = 1\n# x\n\nmeta_dir=${A}b${\nx")
	f.Fuzz(func(t *testing.T, text string) {
		c := DefaultFE()
		c.loadFile("f", text, map[string]string{"A": "${A}"}, nil)
		for _, e := range c.Entries() {
			if err := c.byKey[e.Key].set(e.Value); err != nil {
				t.Errorf("%s: its own value %q is refused: %v", e.Key, e.Value, err)
			}
		}
	})
}
