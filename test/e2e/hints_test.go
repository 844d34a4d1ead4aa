package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"dorisgo/internal/version"
)

// TestFirstMinutes: a standalone without a data directory says little, shows its version, and what
// --hints has newcomers paste works, the backup too. packaging/test runs the README's first job.
func TestFirstMinutes(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	a := newAloneAt(t, "standalone", t.TempDir(), filepath.Join(home, "dorisgo-data"))
	a.workDir, a.args = home, append(slices.Delete(a.args, 1, 3), "--hints")
	a.start()
	eventually(t, readyTime, "the hints", func() (bool, string) { return strings.Contains(a.out.text(), "TO vault;"), a.out.text() })
	if log := read(t, a.log); strings.Count(log, "level=") > 2 || strings.Contains(log, "raft") {
		t.Errorf("the start is not calm:\n%s", log)
	}
	run := func(args ...string) string {
		t.Helper()
		code, out, told := tool(t, "", args...)
		if code != 0 || told != "" {
			t.Fatalf("dorisgo %s: exit code %d\n%s", args, code, told)
		}
		return out
	}
	run("health", "--data-dir", a.dir)
	var script string
	for paragraph := range strings.SplitSeq(a.out.text(), "\n\n") {
		if strings.HasPrefix(paragraph, "    CREATE") {
			script += paragraph + "\n"
		}
	}
	if out := run("sql", "-h", "127.0.0.1", "-P", strconv.Itoa(a.mysql), "-e", script); !strings.Contains(out, "Alice") {
		t.Errorf("the hints print\n%s", out)
	}

	script = ""
	for _, block := range regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllStringSubmatch(read(t, "../../README.md"), -1) {
		script += block[1]
	}
	if out := run("sql", "-P", strconv.Itoa(a.mysql), "-e", script); strings.Count(out, "Alice") != 1 {
		t.Errorf("after the hints, the README prints\n%s", out)
	}

	s := connect(t, a.address("db"))
	if def := s.column("SHOW CREATE TABLE scores", "Create Table"); !strings.Contains(def, `"group_commit_interval_ms" = "auto"`) {
		t.Errorf("the INSERT waits long: %s", def)
	}
	eventually(t, readyTime, "the backup", func() (bool, string) {
		state := s.column("SHOW BACKUP", "State")
		return state == "FINISHED", state
	})
	for _, show := range []string{"SHOW FRONTENDS", "SHOW BACKENDS"} {
		if got := s.column(show, "Version"); !strings.HasPrefix(got, version.Version+" ") {
			t.Errorf("%s has version %s", show, got)
		}
	}
	must(t, os.WriteFile(filepath.Join(a.dir, "files", "f.csv"), []byte("17\n"), 0o644))
	if got := s.value(`SELECT * FROM local("file_path" = "f.csv", "format" = "csv")`); got != "17" {
		t.Errorf("local() on the only backend reads %s", got)
	}
	s.refused(`SELECT 1 INTO OUTFILE "file://`+a.dir+`/files/out"`, 1105, "enable_outfile_to_local")
	a.stop()
	if log := read(t, a.log); !strings.Contains(log, "msg=stopped") {
		t.Errorf("the log has no end:\n%s", log)
	}
}
