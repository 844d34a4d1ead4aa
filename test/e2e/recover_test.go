package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/internal/launch"
	"dorisgo/test/effort"
)

// TestRecover: two of three frontends are lost for good while a backend runs, which has
// rows that are in its WAL alone. The last frontend continues with everything, and the backend
// recovers without a restart by hand.
func TestRecover(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	fes, be := startFrontends(t, 3)
	s := connect(t, fes[0].address())
	createT(s, `, "group_commit_interval_ms" = "600000"`)
	s.run("INSERT INTO db.t (id) VALUES (1)")
	s.run("SET group_commit = async_mode")
	s.run("INSERT INTO db.t (id) VALUES (2)")
	for _, f := range fes {
		f.kill()
	}
	recover := func(args ...string) string {
		args = append([]string{"fe", "recover", "--conf", fes[0].args[len(fes[0].args)-1]}, args...)
		out, err := exec.CommandContext(t.Context(), binary, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
		}
		return string(out)
	}
	if out := recover(); !strings.Contains(out, "Nothing was changed") {
		t.Errorf("without --accept-loss: %s", out)
	}
	recover("--accept-loss")
	fes[0].start()
	s = connect(t, fes[0].address())
	eventually(t, time.Minute, "all rows are there", func() (bool, string) {
		n, err := s.try("SELECT COUNT(*) FROM db.t")
		if err != nil {
			return false, err.Error()
		}
		return n[0][0] == "2", n[0][0]
	})
	s.run("INSERT INTO db.t (id) VALUES (3)")
	if n := s.value("SELECT COUNT(*) FROM db.t"); n != "3" {
		t.Errorf("%s rows", n)
	}
	if files := quarantinedFiles(t, be.root+"/wal"); len(files) > 0 {
		t.Errorf("WAL files are quarantined: %v", files)
	}
}

// runRecovery runs the command that a refusal ends with.
func runRecovery(t *testing.T, refusal string) {
	t.Helper()
	_, command, found := strings.Cut(refusal[max(0, strings.LastIndex(refusal, "dorisgo fe recover")):], "dorisgo ")
	command, _, _ = strings.Cut(command, "\n")
	if out, err := exec.CommandContext(t.Context(), binary, strings.Fields(command)...).CombinedOutput(); !found || err != nil {
		t.Fatalf("the command of the refusal %s: %v\n%s", refusal, err, out)
	}
}

// TestAnOlderCopyOfTheOnlyFrontend is noticed through its running backend, also if the copy is from before
// a recovery. The rows of a table that the copy knows survive, and a new table gets none of a forgotten one.
func TestAnOlderCopyOfTheOnlyFrontend(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	base := t.TempDir()
	c := newFrontend(t, base, noFaults)
	c.fe.start()
	startBackend(t, base, "be", c.rpc)
	dir, older := filepath.Join(base, "meta"), filepath.Join(base, "older")
	createT(connect(t, c.address("")), "")
	c.fe.stop()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(os.CopyFS(older, os.DirFS(dir)))
	c.fe.start()
	for round, seen := range []string{"has seen", "has seen meta epoch 2", ""} {
		s, id := connect(t, c.address("db")), strconv.Itoa(round)
		eventually(t, time.Minute, "the table takes a row", func() (bool, string) {
			_, err := s.try("INSERT INTO t WITH LABEL round" + id + " (id) VALUES (" + id + ")")
			return err == nil || strings.Contains(err.Error(), "already been used"), fmt.Sprint(err)
		})
		s.run("CREATE TABLE later (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1")
		s.run("INSERT INTO later VALUES (" + id + ")")
		if old, fresh := s.value("SELECT count(*) FROM t"), s.value("SELECT group_concat(id) FROM later"); old != strconv.Itoa(round+1) || fresh != id {
			t.Fatalf("round %d: t has %s rows, and the new table has the rows %s", round, old, fresh)
		}
		if seen == "" {
			return
		}
		c.fe.kill()
		check(os.RemoveAll(dir))
		check(os.CopyFS(dir, os.DirFS(older)))
		c.fe.launch()
		code := c.fe.wait(readyTime)
		said := launch.Tail(c.fe.log, 3)
		if code == 0 || !strings.Contains(said, seen) {
			t.Fatalf("round %d: exit code %d after %s", round, code, said)
		}
		runRecovery(t, said)
		c.fe.start()
	}
}

// TestAStandaloneWithoutItsMetadata founds no new cluster beside its data. After the command that it names, the old rows can be exported.
func TestAStandaloneWithoutItsMetadata(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	s := connect(t, a.address(""))
	createT(s, "")
	s.run("INSERT INTO db.t (id) VALUES (705)")
	eventually(t, time.Minute, "the backend has noted the table's name", func() (bool, string) {
		names, err := os.ReadFile(filepath.Join(a.dir, "be", "storage", "NAMES"))
		return strings.Contains(string(names), `"db"`), fmt.Sprint(err)
	})
	a.stop()
	if err := os.RemoveAll(filepath.Join(a.dir, "fe")); err != nil {
		t.Fatal(err)
	}
	runRecovery(t, a.fails(1))
	a.start()
	s = connect(t, a.address(""))
	createT(s, "")
	s.run("INSERT INTO db.t (id) VALUES (1)")
	if ids := s.value("SELECT group_concat(id) FROM db.t"); ids != "1" {
		t.Errorf("the new table has the rows %s", ids)
	}
	eventually(t, time.Minute, "the old row is exported", func() (bool, string) {
		out, err := exec.CommandContext(t.Context(), binary, "orphans", "export", "db.t", "-P", strconv.Itoa(a.mysql)).CombinedOutput()
		return err == nil && strings.Contains(string(out), "705"), string(out)
	})
}

// TestRowsInDoubt follows the status' advice for a load that two replicas have and the metadata forgot.
func TestRowsInDoubt(t *testing.T) {
	effort.Needs(t, effort.Full) // the backends wait a minute for a replay
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c := startCluster(t, 2)
	s := connect(t, c.address(""))
	s.run("CREATE DATABASE db")
	s.run(`CREATE TABLE db.t (k INT, v STRING) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2 PROPERTIES ("replication_num" = "2")`)
	conf := c.fe.args[len(c.fe.args)-1]
	dir, older := filepath.Join(filepath.Dir(conf), "meta"), t.TempDir()
	c.fe.stop()
	must(os.CopyFS(older, os.DirFS(dir)))
	c.fe.start()
	eventually(t, time.Minute, "the load is precommitted", func() (bool, string) {
		r, err := streamLoad(t.Context(), c.be[0].http, "db", "t", strings.NewReader("1\ta\n2\tb\n3\tc\n4\td\n"), "label", "l", "two_phase_commit", "true")
		return err == nil && r.Status == "Success", fmt.Sprint(r, err)
	})
	c.fe.kill()
	must(os.RemoveAll(dir))
	must(os.CopyFS(dir, os.DirFS(older)))
	runRecovery(t, "dorisgo fe recover --accept-loss --conf "+conf)
	c.fe.start()
	awaitReports := func(want int) {
		t.Helper()
		eventually(t, 3*time.Minute, fmt.Sprint(want, " backends report the rows"), func() (bool, string) {
			_, out, _ := tool(t, "", "cluster", "status", "-P", strconv.Itoa(c.mysql))
			return out != "" && strings.Count(out, "rows of table db.t whose commit is in doubt") == want, out
		})
	}
	awaitReports(2)
	var files []string
	eventually(t, time.Minute, "each replica has a file", func() (bool, string) {
		files = nil
		for _, be := range c.be {
			found, err := filepath.Glob(be.root + "/wal/tmp/*.doubtful")
			must(err)
			files = append(files, found...)
		}
		return len(files) == 4, fmt.Sprint(files)
	})
	code, exported, told := tool(t, "", append([]string{"wal", "export"}, files...)...)
	if code != 0 || strings.Count(exported, "\n") != 1+4 {
		t.Fatalf("wal export: exit code %d\n%s%s", code, exported, told)
	}
	must(os.WriteFile(filepath.Join(older, "rows.csv"), []byte(exported), 0o600))
	_, advice, _ := strings.Cut(told, "To load these rows:\n")
	out := shell(t, older, strings.NewReplacer("DB", "db", "TABLE", "t", "FILE", fmt.Sprintf("--url 127.0.0.1:%d rows.csv", c.feHTTP)).Replace(advice))
	if got := connect(t, c.address("db")).value("SELECT group_concat(v ORDER BY k) FROM t"); got != "a,b,c,d" {
		t.Errorf("the table has %s after %s", got, out)
	}
	for _, f := range files {
		must(os.Remove(f))
	}
	awaitReports(0)
}
