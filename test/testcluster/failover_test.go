package testcluster

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/test/effort"
)

// TestQueriesOutliveABackend: a table with three replicas on three BEs is read
// while each BE is down in turn, from the moment at which it resumes, when it is
// not known to be dead yet, and without waiting for that.
func TestQueriesOutliveABackend(t *testing.T) {
	t.Parallel()
	c := startForFaults(t, 1, 3)
	s := connect(t, c, 0)
	created(s, "d", columns, fmt.Sprintf(props, 4, 3, 50))
	s.exec("SET group_commit = sync_mode")
	for i := range 20 {
		s.exec(fmt.Sprintf("INSERT INTO t VALUES (%d, 'n', %d)", i, i))
	}
	const count, rows = "SELECT COUNT(*), SUM(n) FROM t", "20,190"
	for i := range c.BEs {
		id := c.BEs[i].Node.ID
		c.KillBackend(i)
		begin := time.Now()
		for range 9 {
			s.want(count, rows)
			s.want("SELECT n FROM t WHERE id = 7", "7")
		}
		t.Logf("18 queries without BE %d took %s", i, time.Since(begin))
		if err := c.StartBackend(t.Context(), i); err != nil {
			t.Fatal(err)
		}
		if !poll(t, time.Minute, func() (alive bool) {
			c.FEs[0].Node.Raft.View(func(st *meta.State) { alive = st.Backend(id).Alive })
			return alive
		}) {
			t.Fatalf("BE %d does not come back", i)
		}
		s.want(count, rows)
	}
}

// TestNoReplicaIsLeft: with two of three BEs down the third answers, with all of
// them down the error names a tablet.
func TestNoReplicaIsLeft(t *testing.T) {
	t.Parallel()
	c := startForFaults(t, 1, 3)
	s := connect(t, c, 0)
	created(s, "d", columns, fmt.Sprintf(props, 2, 3, 50))
	s.exec("SET group_commit = sync_mode")
	s.exec("INSERT INTO t VALUES (1, 'n', 1), (2, 'n', 2), (3, 'n', 3)")
	c.awaitHealthy(t, "t", 3) // the INSERT waits for two replicas only
	c.KillBackend(0)
	c.KillBackend(2)
	for range 4 {
		s.want("SELECT SUM(n) FROM t", "6")
	}
	c.KillBackend(1)
	if _, err := s.rows("SELECT SUM(n) FROM t"); err == nil {
		t.Error("a query without any BE has an answer")
	} else {
		t.Log(err)
	}
}

// TestABackendThatHangs: a BE that is alive by its heartbeats and answers nobody
// costs a query the time to take a call, and the next ones nothing.
func TestABackendThatHangs(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(t, err)
	t.Cleanup(func() { log.Close() })
	c := startWith(t, Options{Frontends: 1, Backends: 3, Faults: true, Logger: slog.New(slog.NewTextHandler(log, nil))})
	s := connect(t, c, 0)
	created(s, "d", columns, fmt.Sprintf(props, 4, 2, 50))
	s.exec("SET group_commit = sync_mode")
	s.exec("INSERT INTO t VALUES (1, 'n', 1), (2, 'n', 2), (3, 'n', 3), (4, 'n', 4), (5, 'n', 5)")
	s.want("SELECT SUM(n) FROM t", "15")
	c.FreezeBackend(1, true)
	defer c.FreezeBackend(1, false)
	for range 12 {
		s.want("SELECT SUM(n) FROM t", "15")
	}
	text, err := os.ReadFile(log.Name())
	must(t, err)
	// There is none if the frontend's pings have found the BE first.
	failures := regexp.MustCompile("query failed on a backend.*").FindAllString(string(text), -1)
	if len(failures) > 1 {
		t.Errorf("%d of 12 queries waited for the BE that hangs: %q", len(failures), failures)
	}
	for _, failure := range failures {
		// The second reason is that of a node that had no connection to it yet.
		if !strings.Contains(failure, "did not take the call within 3s") && !strings.Contains(failure, "deadline exceeded") {
			t.Errorf("a query gave up on the BE for another reason: %s", failure)
		}
	}
}
