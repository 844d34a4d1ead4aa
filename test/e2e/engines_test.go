//go:build engines

package e2e

import (
	"flag"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

// The tests with the tag engines need other makers' programs, which test/engines/writers.sh installs and names.

const (
	// batchRows is the size of a writer's batches. Batch n has the ids from n*batchRows on.
	batchRows = 10
	// writerTime bounds a writer's start, and its recovery from a fault.
	writerTime = 4 * time.Minute
)

var batchLine = regexp.MustCompile(`(?m)^batch (\d+)\n`)

// writer is a program that writes batches into db.t (id, name), and goes on after errors. It prints
// "batch n" for each one that it vouches for. Its environment has FIRST_BATCH, the leader's
// MYSQL_PORT and HTTP_PORT, and the HTTP addresses of all frontends in FENODES.
type writer struct {
	*process
	// earlier is the output of its earlier runs.
	earlier string
}

func (w *writer) batches() (numbers []string) {
	for _, m := range batchLine.FindAllStringSubmatch(w.earlier+w.out.text(), -1) {
		numbers = append(numbers, m[1])
	}
	return numbers
}

// goesOn waits until a batch that the writer has begun from now on is visible.
func (w *writer) goesOn(f *frontend, when string) {
	w.tb.Helper()
	start, next := time.Now(), len(w.batches())+1
	inTime(w.tb, writerTime, "the writer goes on "+when, func() (bool, string) {
		select {
		case <-w.running.Ended():
			w.tb.Fatalf("the writer has ended %s", when)
		default:
		}
		return len(w.batches()) > next, "no new batch"
	})
	s, batch := connect(w.tb, f.address()), w.batches()[next]
	eventually(w.tb, writerTime, "batch "+batch+" is visible "+when, func() (bool, string) {
		rows, err := s.try(fmt.Sprintf("SELECT id FROM db.t WHERE id DIV %d = %s", batchRows, batch))
		return len(rows) >= batchRows, fmt.Sprint(rows, err)
	})
	w.tb.Logf("%s: after %s", when, time.Since(start).Round(100*time.Millisecond))
}

// TestWriterOutlivesKills runs the writer that the arguments name, and kills each backend, the
// leader and the writer. Every batch that it has vouched for is stored once, and any other is
// stored once or not at all.
func TestWriterOutlivesKills(t *testing.T) {
	if flag.NArg() == 0 {
		t.Fatal("give a writer's command line after the flags")
	}
	fes, first := startFrontends(t, 3)
	base := t.TempDir()
	backends := []*backend{first, startBackend(t, base, "be2", fes[0].rpc), startBackend(t, base, "be3", fes[0].rpc)}
	front := leader(t, fes, nil)
	setup := connect(t, front.address())
	setup.run("CREATE DATABASE db")
	setup.run(`CREATE TABLE db.t (id BIGINT, name VARCHAR(50)) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 3
		PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "200")`)

	var nodes []string
	for _, f := range fes {
		nodes = append(nodes, fmt.Sprint("127.0.0.1:", f.http))
	}
	w := &writer{process: newProcess(t, "writer", base, flag.Args()[1:]...)}
	w.exe, w.workDir = flag.Arg(0), "../.."
	w.env = []string{"FIRST_BATCH=0", fmt.Sprint("MYSQL_PORT=", front.mysql), fmt.Sprint("HTTP_PORT=", front.http), "FENODES=" + strings.Join(nodes, ",")}
	w.launch()
	w.goesOn(front, "at first")

	for _, b := range backends {
		b.kill()
		w.goesOn(front, "without "+b.name)
		b.start()
	}

	gone := leader(t, fes, nil)
	gone.kill()
	leader(t, fes, gone)
	gone.start()
	w.goesOn(front, "under a new leader")

	w.kill()
	w.earlier, w.env[0] = w.out.text()+"\n", "FIRST_BATCH=10000000"
	w.launch()
	w.goesOn(front, "after its own restart")

	// The writer still runs, since Flink vouches for batches that only its next checkpoint commits.
	s, vouched := connect(t, front.address()), w.batches()
	eventually(t, writerTime, "each batch is stored once", func() (bool, string) {
		rows, err := s.try(fmt.Sprintf("SELECT id DIV %d, count(*), count(DISTINCT id) FROM db.t GROUP BY 1", batchRows))
		if err != nil {
			return false, err.Error()
		}
		stored, whole := map[string]bool{}, strconv.Itoa(batchRows)
		for _, r := range rows {
			if r[1] != whole || r[2] != whole {
				t.Fatalf("batch %s has %s rows with %s ids", r[0], r[1], r[2])
			}
			stored[r[0]] = true
		}
		for _, batch := range vouched {
			if !stored[batch] {
				return false, "batch " + batch + " is missing"
			}
		}
		return true, ""
	})
	t.Logf("%d batches are stored once", len(vouched))
}
