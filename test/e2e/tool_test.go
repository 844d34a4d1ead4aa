package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// tool runs a command of the binary to its end, with text as its standard input.
func tool(t *testing.T, text string, args ...string) (code int, out, told string) {
	t.Helper()
	cmd := exec.Command(binary, args...)
	var stdout, stderr strings.Builder
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(text), &stdout, &stderr
	if err := cmd.Run(); err != nil && cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()
}

// TestSQLScripts: scripts create and fill tables, and end where they fail.
func TestSQLScripts(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	dial := []string{"sql", "-P", fmt.Sprint(a.mysql)}
	const script = `CREATE DATABASE db; USE db;
-- a table;
CREATE TABLE t (id INT NOT NULL, name VARCHAR(20) NULL, x DOUBLE NULL)
    DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1;
SET group_commit = off_mode;
INSERT INTO t VALUES (1, 'a;b', 1000000), (2, NULL, 0.5);
SELECT * FROM t ORDER BY id;
WRONG;
INSERT INTO t VALUES (3, NULL, NULL);
SELECT COUNT(*) AS n FROM t`
	const rows = "{\"id\":1,\"name\":\"a;b\",\"x\":1000000}\n{\"id\":2,\"name\":null,\"x\":0.5}\n"
	if code, out, told := tool(t, script, append(dial, "-o", "json")...); code != 1 || out != rows || !strings.HasPrefix(told, "error: standard input:8: Error ") {
		t.Errorf("exit code %d, %s\n%s", code, told, out)
	}
	file := filepath.Join(t.TempDir(), "a.sql")
	if err := os.WriteFile(file, []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, out, told := tool(t, "", append(dial, "-D", "db", "-o", "csv", "--force", "-f", file)...); code != 4 || !strings.HasSuffix(out, "\nn\n5\n") || !strings.Contains(told, file+":8: ") {
		t.Errorf("--force: exit code %d, %s\n%s", code, told, out)
	}
	if code, _, told := tool(t, "", "sql", "-P", fmt.Sprint(freePort(t)), "-e", "SELECT 1"); code != 5 || !strings.Contains(told, "--host") {
		t.Errorf("without a frontend: exit code %d, %s", code, told)
	}
}

// TestConfig: a file is checked without a node, and the values that a node would have are shown.
func TestConfig(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "be.conf")
	if err := os.WriteFile(file, []byte("webserver_port = 8041\ncluster_token = hunter2-hunter2-hunter2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, out, told := tool(t, "", "config", "check", file); code != 0 || !strings.Contains(out, "is fine") {
		t.Errorf("check: exit code %d, %s%s", code, out, told)
	}
	code, out, told := tool(t, "", "config", "show", "be", "--conf", file, "--set", "be_port=9062")
	for _, want := range []string{`webserver_port +8041 +.*be\.conf:1`, `be_port +9062 +--set`, `cluster_token +\*\*\* +.*be\.conf:2`, `heartbeat_service_port +9050 +default`} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("show: exit code %d, no %s in\n%s%s", code, want, out, told)
		}
	}
}

// TestWALExport: the rows of a stopped backend's WAL are listed and written to a file that
// can be loaded.
func TestWALExport(t *testing.T) {
	t.Parallel()
	a := startAlone(t)
	s := connect(t, a.address(""))
	createT(s, `, "group_commit_interval_ms" = "600000"`)
	s.run("SET group_commit = async_mode")
	s.run("INSERT INTO db.t (id) VALUES (1), (2)")
	s.run("INSERT INTO db.t (id) VALUES (3)")
	if code, list, told := tool(t, "", "wal", "list", "-o", "json", "-P", fmt.Sprint(a.mysql)); code != 0 || !strings.Contains(list, `"files": 1`) {
		t.Errorf("wal list of the cluster: exit code %d, %s\n%s", code, told, list)
	}
	a.kill()
	code, list, told := tool(t, "", "wal", "list", "-o", "json", a.walDir())
	if code != 0 || !strings.Contains(list, `"rows": 3,`) || !strings.Contains(list, `"loads": 2,`) {
		t.Errorf("wal list: exit code %d, %s\n%s", code, told, list)
	}
	code, rows, told := tool(t, "", "wal", "export", a.wals(t)[0])
	if code != 0 {
		t.Fatalf("wal export: exit code %d, %s", code, told)
	}
	a.start()
	s = connect(t, a.address("db"))
	eventually(t, convergeTime, "the backend has committed the rows", func() (bool, string) {
		n := s.value("SELECT COUNT(*) FROM t")
		return n == "3", n
	})
	s.run("TRUNCATE TABLE t")
	if code, _, told := tool(t, rows, "load", "--url", fmt.Sprintf("127.0.0.1:%d", a.feHTTP), "--db", "db", "--table", "t",
		"--header", `format:csv_with_names?column_separator:,?enclose:"`, "-"); code != 0 {
		t.Fatalf("load: exit code %d, %s", code, told)
	}
	if n := s.value("SELECT SUM(id) FROM t"); n != "6" {
		t.Errorf("the ids make %s", n)
	}
}

// TestSQLLoadData: the shell sends the file that LOAD DATA names.
func TestSQLLoadData(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "rows")
	if err := os.WriteFile(file, []byte("1\n2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	script := `CREATE DATABASE db; CREATE TABLE db.t (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1;
LOAD DATA LOCAL INFILE '` + file + `' INTO TABLE db.t; SELECT sum(id) AS n FROM db.t`
	if code, out, told := tool(t, script, "sql", "-P", fmt.Sprint(startAlone(t, noFaults).mysql), "-o", "csv"); code != 0 || out != "n\n3\n" {
		t.Errorf("exit code %d, %s\n%s", code, told, out)
	}
}
