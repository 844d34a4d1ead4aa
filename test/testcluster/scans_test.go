package testcluster

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/be"
	"dorisgo/doriserr"
	"dorisgo/internal/filestore/s3test"
	"dorisgo/meta"
	"dorisgo/storage"
	"dorisgo/test/effort"
	"dorisgo/test/scantest"
)

// TestRandomScans compares the shortcuts of scans with plain scans, on a table of each model while it
// is loaded, changed and merged.
func TestRandomScans(t *testing.T) {
	t.Parallel()
	seed, end, long := randomRun(t)
	seen := scantest.Coverage{}
	if effort.Below(effort.Broad) {
		// Two worlds, of one backend and of three, are too few to take every shortcut.
		for _, seed := range []uint64{seed, seed + 2} {
			t.Run(fmt.Sprint(seed), func(t *testing.T) { newScanWorld(t, seed, long, seen).run() })
		}
		return
	}
	// What a shortcut saves depends on the timing of merges, so the run goes on until each has saved something.
	for n := 0; n < len(scanModels) || time.Now().Before(end) || len(seen.Missing()) > 0 && n < 10*len(scanModels); n++ {
		if !t.Run(fmt.Sprint(seed), func(t *testing.T) { newScanWorld(t, seed, long, seen).run() }) {
			return
		}
		seed++
	}
	seen.RequireAnswers(t)
	if missing := seen.Missing(); len(missing) > 0 {
		t.Errorf("no query took these shortcuts: %q", missing)
	}
}

// randomRun reads RANDTEST_SEED and RANDTEST_FOR, which are those of test/randtest.
func randomRun(t *testing.T) (seed uint64, end time.Time, long bool) {
	first, long := "1", os.Getenv("RANDTEST_FOR") != ""
	if long {
		first = fmt.Sprint(time.Now().UnixMilli())
	}
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("RANDTEST_SEED"), first), 10, 64)
	must(t, err)
	length, err := time.ParseDuration(cmp.Or(os.Getenv("RANDTEST_FOR"), "0"))
	must(t, err)
	return seed, time.Now().Add(length), long
}

// seriesModel is the table that the first write of Influx lines makes.
const seriesModel = "series"

var scanModels = []string{"DUPLICATE", "UNIQUE", "AGGREGATE", seriesModel}

// scanWorld is a cluster with one table, d.t.
type scanWorld struct {
	*scanTable
	t       *testing.T
	cluster *Cluster
	// writer makes plain scans.
	writer  *session
	checker *scantest.Checker
	// table is rebuilt when the columns change.
	table *scantest.Table
	// A load has up to batch rows. Each step is followed by so many queries.
	batch, rounds, queries, asked int
}

func newScanWorld(t *testing.T, seed uint64, long bool, seen scantest.Coverage) *scanWorld {
	r := rand.New(rand.NewPCG(seed, 0))
	w := &scanWorld{t: t, batch: 300, rounds: 1, queries: 3, asked: r.IntN(100)}
	groupBytes, threads := scantest.Pick(r, 4<<10, 16<<10), scantest.Pick(r, 1, 3)
	if long {
		w.rounds, w.queries = 2, 12
		if r.IntN(4) == 0 { // enough for long pages, parallel scans and DuckDB's own reader
			w.batch, w.rounds, groupBytes = 20_000, 1, scantest.Pick(r, 512<<10, 16<<20)
		}
	}
	o := directOptions(1, []int{1, 1, 1, 3, 3}[seed%5])
	o.DefaultLimits.ReplicationNum = scantest.Pick(r, 1, 1, o.DefaultLimits.ReplicationNum)
	o.TuneBackend = func(cfg *be.Config) {
		cfg.Storage.Files.GroupBytes, cfg.Storage.InlineLimitBytes, cfg.Storage.CompactMinFiles = groupBytes, int64(w.batch)*50, 3
		cfg.Duck.Threads = threads
	}
	w.cluster = startWith(t, o)
	w.writer = connect(t, w.cluster, 0)
	w.do(scantest.Expand(r, "SET GLOBAL time_zone = '{UTC|Europe/Berlin}'"))
	w.writer.exec("SET enable_scan_shortcuts = false")
	w.writer.exec("CREATE DATABASE d")
	w.writer.exec("CREATE RESOURCE r " + resourceProperties(s3test.Start(t, nil).Endpoint, "cold"))
	w.checker = scantest.NewChecker(t, connect(t, w.cluster, 0).conn, connect(t, w.cluster, 0).conn, seen)
	w.scanTable = newScanTable(r, scanModels[seed%uint64(len(scanModels))], w.batch)
	if w.model != seriesModel {
		w.do(w.definition())
	}
	return w
}

func (w *scanWorld) do(statement string) {
	w.t.Log(statement)
	w.writer.exec(statement)
}

func (w *scanWorld) run() {
	for range 2 {
		must(w.t, w.load(w.batch)())
	}
	must(w.t, w.merge())
	beside := func(change func() error) { w.checker.CheckBeside(w.table, change) }
	steps := []func(){
		func() { beside(w.load(w.batch)) },
		func() { beside(w.merge) },
		func() { beside(w.load(1 + w.rng.IntN(w.batch/5))) },
		func() { w.do(w.deletion()) },
		func() { w.alter(w.widening()) },
		func() { w.alter(w.addition()) },
	}
	if w.rounds > 1 {
		steps = append(steps, func() { beside(w.cool) })
	}
	w.check()
	for range w.rounds {
		for _, i := range w.rng.Perm(len(steps)) {
			steps[i]()
			for range w.rng.IntN(2) {
				must(w.t, w.load(1+w.rng.IntN(9))())
			}
			w.check()
		}
	}
	beside(w.cool)
	must(w.t, w.load(1+w.rng.IntN(9))())
	w.do(w.deletion())
	w.check()
}

// cool moves the rows to S3 without a policy, which would forbid some of the ALTERs.
func (w *scanWorld) cool() error {
	w.t.Log("cooling")
	w.checker.Cold = true
	for _, b := range w.cluster.BEs {
		for _, r := range b.Node.Engine.Replicas() {
			_, err := b.Node.Engine.Cool(w.t.Context(), r.PartitionID, storage.TabletReplica{TabletID: r.TabletID}, min(r.Through, w.cluster.visible(r.PartitionID)), "s3://lake/cold")
			if err != nil && !doriserr.Is(err, doriserr.VersionGone) { // an ALTER has replaced the tablet
				return err
			}
		}
	}
	return nil
}

func (c *Cluster) visible(partitionID int64) int64 {
	var v meta.PartitionVersion
	c.FEs[0].Node.Raft.View(func(st *meta.State) { v, _ = st.PartitionVersion(partitionID) })
	return v.Visible
}

func (w *scanWorld) alter(clauses string) {
	w.table = nil
	if clauses != "" {
		w.do("ALTER TABLE d.t " + clauses)
	}
}

// check also holds the plain scan against the ids that were written, since both scans read the same files.
func (w *scanWorld) check() {
	if w.table == nil {
		w.table = w.checker.Table(w.rng, "d.t")
	}
	for range w.queries {
		w.checker.Check(w.table.Query(w.asked))
		w.asked++
	}
	count, sum := 0, 0
	for id, times := range w.live {
		count, sum = count+times, sum+id*times
	}
	w.writer.want("SELECT count(*), coalesce(sum(id), 0) FROM d.t", fmt.Sprint(count, ",", sum))
}

// load makes some rows, and returns the call that commits them.
func (w *scanWorld) load(rows int) func() error {
	w.t.Logf("a load of %d rows", rows)
	if w.model != seriesModel {
		insert := w.insert(rows)
		return func() error { return w.writer.try(insert) }
	}
	lines := w.lines(rows)
	return func() error {
		answer := toFrontend(w.t, w.cluster, 0).post(w.t.Context(), "/write?db=d&precision=s", strings.NewReader(lines))
		if answer.Code != http.StatusNoContent {
			return fmt.Errorf("status %d: %s", answer.Code, answer.Body)
		}
		return nil
	}
}

func (w *scanWorld) merge() error {
	w.t.Log("flushes and compactions")
	for _, b := range w.cluster.BEs {
		for _, r := range b.Node.Engine.Replicas() {
			if err := b.Node.Engine.Flush(w.t.Context(), r.TabletID); err != nil {
				return err
			}
			if _, err := b.Node.Engine.Compact(w.t.Context(), r.TabletID); err != nil {
				return err
			}
		}
	}
	return nil
}

// deletion is a DELETE of the first or last rows, which hold the bounds, or of some in between.
func (w *scanWorld) deletion() string {
	few := 1 + w.rng.IntN(w.batch/2)
	conditions := []string{fmt.Sprint("id < ", few), fmt.Sprint("id > ", w.next-few), fmt.Sprintf("id IN (0, %d, %d)", few, w.next-1), "host = 'h 1'"}
	if w.model != "AGGREGATE" {
		conditions = append(conditions, "n > 5 AND n < 40", "n IS NULL")
	}
	where := " FROM d.t WHERE " + scantest.Pick(w.rng, conditions...)
	for text := range strings.FieldsSeq(w.writer.text("SELECT id" + where)) {
		id, err := strconv.Atoi(text)
		must(w.t, err)
		w.live[id]--
	}
	return "DELETE" + where
}
