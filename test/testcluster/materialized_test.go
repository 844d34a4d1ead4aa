package testcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/be"
	"dorisgo/be/sink"
	"dorisgo/sql/translate"
)

func TestMaterializedViewStatements(t *testing.T) {
	t.Parallel()
	runScript(t, "testdata/materialized.txt")
}

// summaryRig has a table d.t whose large loads become files with summaries, and whose small ones stay inline.
type summaryRig struct {
	*session
	c *Cluster
}

func newSummaryRig(t *testing.T, o Options, timeType, model string) *summaryRig {
	o.Frontends = 1
	o.TuneBackend = func(c *be.Config) {
		c.EagerSummaries, c.ScanCache = true, 1
		c.Storage.InlineLimitBytes, c.Storage.MinFreeBytes, c.Storage.BallastBytes = 4<<10, 1<<30, -1
	}
	if o.FS == nil {
		free := new(atomic.Uint64)
		free.Store(90 << 30)
		o.FS = func(int) vfs.FS { return meteredDisk{vfs.Default, free} }
	}
	c := startWith(t, o)
	r := &summaryRig{connect(t, c, 0), c}
	r.exec("SET time_zone = 'UTC'")
	created(r.session, "d", "id INT NOT NULL, at "+timeType+", host VARCHAR(8), v INT, x DOUBLE, price DECIMAL(9,2), doc VARIANT", model+` KEY(id)
		PARTITION BY RANGE(id) (PARTITION low VALUES LESS THAN (1000), PARTITION high VALUES LESS THAN MAXVALUE) DISTRIBUTED BY HASH(id) BUCKETS 2
		PROPERTIES ("replication_num" = "1", "disable_auto_compaction" = "true", "group_commit_interval_ms" = "3600000")`)
	r.exec("INSERT INTO t " + summaryRows(0, 2000))
	r.exec("INSERT INTO t " + summaryRows(2000, 9))
	return r
}

// summaryRows selects rows whose times are scattered over twelve hours.
func summaryRows(first, count int) string {
	return fmt.Sprintf(`SELECT n, if(n %% 97 = 0, NULL, from_unixtime(1761418800 + n * 7 %% 1440 * 30)), concat('h', nullif(n %% 4, 3)), nullif(n %% 11, 7),
		n %% 37 / if(n %% 74 = 0, -4, 4), n %% 13 / 4, concat('{"kind": "k', n %% 2, '", "n": ', n %% 5, '}') FROM (SELECT number + %d AS n FROM numbers("number" = "%d")) n`, first, count)
}

const hourlyView = "CREATE MATERIALIZED VIEW hourly AS " + hourlyQuery
const hourlyQuery = "SELECT date_trunc(at, 'hour') AS h, host, count(*) AS n, sum(v) AS total, max_by(v, id) AS latest FROM t GROUP BY 1, 2"

func (r *summaryRig) sorted(query string) []string {
	r.t.Helper()
	rows, err := r.rows(query)
	if err != nil {
		r.t.Fatalf("%s: %v", query, err)
	}
	slices.Sort(rows)
	return rows
}

// same compares the answer of a query with that of another one from a plain scan.
func (r *summaryRig) same(query, plain string) {
	r.t.Helper()
	got := r.sorted(query)
	r.exec("SET enable_scan_shortcuts = false")
	if want := r.sorted(plain); !slices.Equal(got, want) {
		r.t.Errorf("%s:\n got %v\nwant %v", query, got, want)
	}
	r.exec("SET enable_scan_shortcuts = true")
}

// awaitPlan waits until EXPLAIN ANALYZE of a query has a pattern, and returns that plan.
func (r *summaryRig) awaitPlan(query, pattern string) (plan string) {
	r.t.Helper()
	if !poll(r.t, time.Minute, func() bool {
		plan = strings.Join(r.sorted("EXPLAIN ANALYZE "+query), "\n")
		return regexp.MustCompile(pattern).MatchString(plan)
	}) {
		r.t.Fatalf("%s: no %q in\n%s", query, pattern, plan)
	}
	return plan
}

// exact checks the view hourly at once, and again when it has so many summaries.
func (r *summaryRig) exact(summaries int) {
	r.t.Helper()
	r.same("SELECT * FROM hourly", hourlyQuery)
	r.awaitPlan(hourlyQuery, fmt.Sprintf(`Summaries=%d\b`, summaries))
	r.same("SELECT * FROM hourly", hourlyQuery)
}

// awaitFiles waits until the first backend has so many summaries with a suffix.
func (r *summaryRig) awaitFiles(n int, suffix string) (paths []string) {
	r.t.Helper()
	if !poll(r.t, time.Minute, func() bool {
		paths, _ = filepath.Glob(filepath.Join(r.c.BEs[0].Roots[0], "summaries", "*"+suffix))
		return len(paths) == n
	}) {
		r.t.Fatalf("want %d summaries: %v", n, paths)
	}
	return paths
}

func TestMaterializedViewMatching(t *testing.T) {
	t.Parallel()
	script, err := os.ReadFile("testdata/materialized_matches.txt")
	if err != nil {
		t.Fatal(err)
	}
	for i, timeType := range []string{"DATETIME", "DATETIME(6) WITH LOCAL TIME ZONE"} {
		t.Run(timeType, func(t *testing.T) {
			t.Parallel()
			r := newSummaryRig(t, Options{Backends: 2 - i}, timeType, "DUPLICATE")
			for line := range strings.Lines(string(script)) {
				switch sql, want, _ := strings.Cut(strings.TrimSpace(line), " => "); {
				case sql == "" || sql[0] == '#':
				case want == "":
					r.exec(sql)
				default:
					r.checkMatch(sql, want)
				}
			}
			for _, v := range r.c.table(t, "d", "t").MaterializedViews() {
				partial, final, err := translate.SplitView(v)
				if err != nil {
					t.Fatal(err)
				}
				share := func(name string) string {
					return strings.Replace(partial, "FROM `t`", "FROM t PARTITION ("+name+")", 1)
				}
				r.same("WITH partials AS ("+share("low")+" UNION ALL "+share("high")+") "+final, v.View.Query)
			}
		})
	}
}

func (r *summaryRig) checkMatch(query, want string) {
	r.t.Helper()
	text, unmatched := strings.CutPrefix(want, "~")
	if !unmatched {
		text = "materialized view: " + want
	}
	plan := strings.Join(r.sorted("EXPLAIN "+query), "\n")
	if !strings.Contains(plan, text) || unmatched && strings.Contains(plan, "materialized view: ") {
		r.t.Errorf("%s: want %q in\n%s", query, want, plan)
	} else if !unmatched {
		r.awaitPlan(query, "Summaries=[1-9]")
		r.same(query, query)
	}
}

func TestViewCountsRowsWhenTheTableShowsThem(t *testing.T) {
	t.Parallel()
	r := newSummaryRig(t, Options{Backends: 1, Faults: true}, "DATETIME", "DUPLICATE")
	r.exec(hourlyView)
	r.exact(4)
	const count = "SELECT sum(n) FROM hourly"
	r.exec("INSERT INTO t (id, at) VALUES (1, '1969-12-31 23:59:59'), (1, '2025-10-25 19:00:00')")
	r.want(count, "2011")

	r.c.streamLoader(t, 0)(strings.NewReader("2"), "columns", "id", "label", "two", "two_phase_commit", "true")
	r.want(count, "2011")
	if _, err := r.c.BEs[0].Node.Sink.FinishTwoPhase(t.Context(), sink.TwoPhase{DB: "d", Label: "two", Commit: true}); err != nil {
		t.Fatal(err)
	}
	r.eventually(time.Minute, count, "2012")

	writer := connect(t, r.c, 0)
	writer.exec("SET group_commit = async_mode")
	for range 2 {
		writer.exec("/* group_commit_token='once' */ INSERT INTO d.t (id) VALUES (3)")
	}
	r.want(count, "2012")
	r.c.KillBackend(0)
	if err := r.c.StartBackend(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	r.eventually(time.Minute, "SELECT count(*) FROM t", "2013")
	r.want(count, "2013")
	r.exact(4)
}

func TestViewIsCreatedUnderLoad(t *testing.T) {
	t.Parallel()
	r := newSummaryRig(t, Options{Backends: 1}, "DATETIME", "DUPLICATE")
	writer, loaded := connect(t, r.c, 0), make(chan error)
	var wg sync.WaitGroup
	wg.Go(func() {
		defer close(loaded)
		for i := range 4 {
			select {
			case loaded <- writer.try("INSERT INTO d.t " + summaryRows(3000+400*i, 400)):
			case <-t.Context().Done():
			}
		}
	})
	t.Cleanup(wg.Wait)
	r.exec(hourlyView)
	for err := range loaded {
		if err != nil {
			t.Error(err)
		}
		r.want("SELECT (SELECT sum(n) FROM hourly) - (SELECT count(*) FROM t)", "0")
	}
	r.exact(12)
}

func TestLostSummariesAreBuiltAgain(t *testing.T) {
	t.Parallel()
	r := newSummaryRig(t, Options{Backends: 1, Faults: true}, "DATETIME", "DUPLICATE")
	r.exec(hourlyView)
	r.exact(4)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	flip := func(path string) error {
		data, err := os.ReadFile(path)
		must(err)
		data[len(data)/4] ^= 1
		return os.WriteFile(path, data, 0o644)
	}
	for _, harm := range []func(string) error{flip, os.Remove} {
		for _, path := range r.awaitFiles(4, "") {
			must(harm(path))
		}
		r.exact(4)
	}

	// After a crash, one is intact, one torn, one unfinished, and one has the hash of another release.
	paths, old := r.awaitFiles(4, ""), time.Unix(1e9, 0)
	r.c.KillBackend(0)
	must(os.Chtimes(paths[0], old, old))
	must(os.Truncate(paths[1], 100))
	must(os.Rename(paths[2], strings.TrimSuffix(paths[2], "parquet")+"tmp"))
	must(os.Rename(paths[3], filepath.Join(filepath.Dir(paths[3]), strings.Replace(filepath.Base(paths[3]), ".", ".0", 1))))
	must(r.c.StartBackend(t.Context(), 0))
	r.eventually(time.Minute, "SELECT count(*) FROM t", "2009")
	r.exact(4)
	r.awaitFiles(4, "")
	if info, err := os.Stat(paths[0]); err != nil || !info.ModTime().Equal(old) {
		t.Errorf("the intact summary was not kept: %v", err)
	}
	r.exec("DROP MATERIALIZED VIEW hourly")
	r.awaitFiles(0, "")
}

func TestClonesBuildTheirOwnSummaries(t *testing.T) {
	t.Parallel()
	r := newSummaryRig(t, Options{Backends: 2}, "DATETIME", "DUPLICATE")
	r.exec(hourlyView)
	r.exec(`ALTER TABLE t SET ("replication_num" = "2")`)
	r.awaitFiles(4, "parquet")
	r.exact(4)
}

func TestViewWithAFailingExpression(t *testing.T) {
	t.Parallel()
	r := newSummaryRig(t, Options{Backends: 1}, "DATETIME", "DUPLICATE")
	r.exec("CREATE MATERIALIZED VIEW huge AS SELECT host, sum(v), max(id * 3000000000000000) FROM t GROUP BY 1")
	r.exec("INSERT INTO t " + summaryRows(4000, 400))
	r.awaitFiles(2, "none")
	r.refused("SELECT * FROM huge", "verflow")
	r.checkMatch("SELECT host, sum(v) FROM t GROUP BY 1", "huge")
	r.exec("DELETE FROM t WHERE id >= 4000")
	r.checkMatch("SELECT * FROM huge", "huge")
}

func TestViewFollowsChanges(t *testing.T) {
	t.Parallel()
	for model, changes := range map[string][]string{
		"DUPLICATE": {"DELETE FROM t WHERE v = 3", "DELETE FROM t WHERE host = 'h1' AND price > 2"},
		"UNIQUE":    {"DELETE FROM t WHERE id IN (1, 1999)", "UPDATE t SET v = v + 1, host = 'new' WHERE id % 100 = 5", "INSERT INTO t (id, v) VALUES (2, 50), (1998, 60)"},
	} {
		t.Run(model, func(t *testing.T) {
			t.Parallel()
			r := newSummaryRig(t, Options{Backends: 1}, "DATETIME", model)
			r.exec(hourlyView)
			r.exact(4)
			for _, change := range changes {
				r.exec(change)
				r.exact(4)
			}

			r.exec("BEGIN")
			r.exec("INSERT INTO t (id, host, v) VALUES (8, 'own', 70)")
			r.want("SELECT n, total FROM hourly WHERE host = 'own'", "1,70")
			r.same("SELECT * FROM hourly", hourlyQuery)
			r.exec("ROLLBACK")

			r.exec("INSERT OVERWRITE TABLE t PARTITION (low) " + summaryRows(100, 500))
			r.exact(4)
			r.exec("ALTER TABLE t DROP PARTITION high")
			r.want("SELECT sum(n) FROM hourly", "500")
			r.exec("TRUNCATE TABLE t")
			r.want("SELECT count(*) FROM hourly", "0")
			r.awaitFiles(0, "")
		})
	}
}

func TestViewOfAColumnThatBecomesNullable(t *testing.T) {
	t.Parallel()
	r := newSummaryRig(t, Options{Backends: 1}, "DATETIME", "DUPLICATE")
	r.exec("ALTER TABLE t ADD COLUMN site INT NOT NULL DEFAULT '7'")
	r.exec("CREATE MATERIALIZED VIEW sites AS SELECT site, count(*) FROM t GROUP BY 1")
	r.awaitFiles(4, "parquet")
	r.exec("ALTER TABLE t MODIFY COLUMN site INT NULL DEFAULT '7'")
	r.exec("INSERT INTO t SELECT *, NULL FROM (" + summaryRows(3000, 400) + ") more")
	r.awaitPlan("SELECT * FROM sites", "Summaries=6")
	r.want("SELECT * FROM sites WHERE site IS NOT NULL", "7,2009")
}

func TestViewOfWidenedColumns(t *testing.T) {
	t.Parallel()
	r := newSummaryRig(t, Options{Backends: 1}, "DATETIME", "DUPLICATE")
	r.exec(hourlyView)
	r.exact(4)
	r.exec("ALTER TABLE t MODIFY COLUMN v BIGINT, MODIFY COLUMN host VARCHAR(20), MODIFY COLUMN at DATETIME(3)")
	r.exec(`INSERT INTO t (id, at, host, v) SELECT number + 3000, '2025-10-26 00:00:00.5', 'a longer name', 5000000000 FROM numbers("number" = "1000")`)
	r.exact(6)
	var total int64
	err := r.conn.QueryRowContext(t.Context(), "SELECT sum(v) FROM t WHERE host = ? AND at > ?", "a longer name", "2025-10-25 20:10:00").Scan(&total)
	if err != nil || total != 5e12 {
		t.Errorf("the prepared statement gives %d, %v", total, err)
	}
}

func TestHistoryTakesLongerTexts(t *testing.T) {
	t.Parallel()
	w := newHistoryWorld(t, Options{Frontends: 1, Backends: 1}, 1)
	w.run("CREATE TABLE t (at DATETIME NOT NULL, host VARCHAR(2), v INT) DUPLICATE KEY(at) AUTO PARTITION BY RANGE (date_trunc(at, 'day')) () DISTRIBUTED BY RANDOM BUCKETS 1",
		`CREATE MATERIALIZED VIEW kept PROPERTIES ("ttl" = "forever") AS SELECT host, max(host) m, sum(v) s FROM t GROUP BY 1`,
		"ALTER TABLE t MODIFY COLUMN host VARCHAR(20)", "INSERT INTO t VALUES ('2020-01-01', 'longer', 1)", `ALTER TABLE t SET ("ttl" = "1d")`)
	w.expire()
	w.round(0, nil)
	w.want("SELECT host FROM kept$history", "longer")
	w.want("SELECT * FROM kept", "longer,longer,1")
	w.run("DELETE FROM kept$history WHERE host = 'longer'", "CREATE TABLE saved AS SELECT * FROM kept")
	w.refused("ALTER TABLE t MODIFY COLUMN v BIGINT", "erases its history")
	w.refused("ALTER TABLE t REPLACE WITH TABLE saved", "with one RENAME TABLE")
}

func TestSummariesLeaveAFullDisk(t *testing.T) {
	t.Parallel()
	var free atomic.Uint64
	free.Store(90 << 30)
	r := newSummaryRig(t, Options{Backends: 1, FS: func(int) vfs.FS { return meteredDisk{vfs.Default, &free} }}, "DATETIME", "DUPLICATE")
	r.exec(hourlyView)
	r.exact(4)
	free.Store(1 << 20)
	r.awaitFiles(0, "")
	r.exact(0)
}
