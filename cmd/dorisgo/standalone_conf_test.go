package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dorisgo/conf"
)

func TestStandaloneConf(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, tt := range []struct{ file, env, set, want string }{
		{want: "9030 8040 1 /d/files []"},
		{file: "query_port = 1\nwebserver_port = 2\nuser_files_secure_path = /f", want: "1 2 1 /f []"},
		{file: "query_port = 1", env: "DORISGO_QUERY_PORT=2", want: "2 8040 1 /d/files []"},
		{file: "query_port = 1", set: "query_port=3", want: "3 8040 1 /d/files []"},
		{env: "DORISGO_DEFAULT_REPLICATION_NUM=2 DORISGO_USER_FILES_SECURE_PATH=", want: "9030 8040 2  []"},
		{file: "JAVA_OPTS = -Xmx8g", want: `9030 8040 1 /d/files [f:1: unknown key "JAVA_OPTS" is ignored]`},
		{file: "mem_limits = 1G", want: `f:1: unknown key "mem_limits" of the BE: did you mean "mem_limit"?`},
		{file: "\nmeta_dir = /m", want: "f:2: meta_dir: a standalone takes --data-dir"},
		{file: "frontends = db1:9020", want: "f:1: frontends: a standalone has no other nodes"},
	} {
		if err := os.WriteFile("f", []byte(tt.file), 0o644); err != nil {
			t.Fatal(err)
		}
		f, b, warnings, err := standaloneConf("/d", conf.Source{File: "f", Env: strings.Fields(tt.env), Sets: strings.Fields(tt.set)})
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%d %d %d %s %v", f.QueryPort.Int(), b.WebPort.Int(), f.Replicas.Int(), b.UserFiles.Get(), warnings)
		}
		if got != tt.want {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}

// TestPackagedConf: the files of the packages are right, also with the keys that they only show.
func TestPackagedConf(t *testing.T) {
	for _, role := range []string{"standalone", "fe", "be"} {
		text, err := os.ReadFile("../../packaging/conf/" + role + ".conf")
		if err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "token"), []byte(strings.Repeat("x", 20)), 0o600); err != nil {
			t.Fatal(err)
		}
		all := strings.NewReplacer("\n# ", "\n# ", "\n#\n", "\n", "\n#", "\n", "/etc/dorisgo", dir).Replace(string(text))
		path := filepath.Join(dir, role+".conf")
		if err := os.WriteFile(path, []byte(all), 0o644); err != nil {
			t.Fatal(err)
		}
		if _, warnings, err := loadRole(role, conf.Source{File: path}); err != nil || len(warnings) > 0 {
			t.Errorf("%s.conf: %v, warnings %q", role, err, warnings)
		}
	}
}
