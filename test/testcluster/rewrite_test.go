package testcluster

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/be/sink"
	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/fe"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/test/effort"
	"dorisgo/txnmgr"
)

const jobEnd meta.RewriteStep = "end"

var rewriteSteps = []meta.RewriteStep{meta.AddShadow, meta.CutShadow, txnmgr.CopyStep, meta.SwitchShadows}

// stop is a step before which jobs wait.
type stop struct {
	step    meta.RewriteStep
	reached atomic.Bool
	lifted  chan struct{}
}

// rewriting is a cluster in which the test moves the jobs of table d.t from step to step.
type rewriting struct {
	*session
	c    *Cluster
	stop atomic.Pointer[stop]
}

func startRewriting(t *testing.T, o Options) *rewriting {
	r := &rewriting{}
	r.stop.Store(&stop{lifted: make(chan struct{})})
	o.TuneFrontend = func(cfg *fe.Config) {
		cfg.BeforeRewriteStep = func(ctx context.Context, step meta.RewriteStep) {
			if s := r.stop.Load(); s.step == step {
				s.reached.Store(true)
				select {
				case <-s.lifted:
				case <-ctx.Done():
				}
			}
		}
	}
	r.c = startWith(t, o)
	r.session = connect(t, r.c, 0)
	return r
}

func (r *rewriting) stopAt(step meta.RewriteStep) *stop {
	s := &stop{step: step, lifted: make(chan struct{})}
	close(r.stop.Swap(s).lifted)
	return s
}

// runTo runs statements, and lets the job continue until step is next.
func (r *rewriting) runTo(step meta.RewriteStep, statements ...string) {
	r.t.Helper()
	s := r.stopAt(step)
	if r.all(statements...); step == jobEnd {
		r.await("State", "FINISHED")
	} else if !poll(r.t, time.Minute, s.reached.Load) {
		r.t.Fatalf("the job does not get to %s: %s", step, r.text(lastJob))
	}
}

func (r *rewriting) all(statements ...string) {
	r.t.Helper()
	for _, s := range statements {
		r.exec(s)
	}
}

const lastJob = "SHOW ALTER TABLE COLUMN FROM d ORDER BY JobId DESC LIMIT 1"

func (r *rewriting) await(column, text string) {
	r.t.Helper()
	if !poll(r.t, time.Minute, func() bool { got, _ := r.column(lastJob, column); return strings.Contains(got, text) }) {
		r.t.Fatalf("the job's %s lacks %q: %s", column, text, r.text(lastJob))
	}
}

func (r *rewriting) create(columns, rest string) {
	r.all("SET group_commit = off_mode", "DROP DATABASE IF EXISTS d FORCE")
	created(r.session, "d", columns, rest)
}

func (r *rewriting) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// flush moves the rows of the first backend into files.
func (r *rewriting) flush() {
	e := r.c.BEs[0].Node.Engine
	r.must(e.Flush(r.t.Context(), r.c.table(r.t, "d", "t").Partitions[0].Tablets[0].ID))
}

// precommit returns the second phase.
func (r *rewriting) precommit(label, line string, headers ...string) func() {
	r.c.streamLoader(r.t, 0)(strings.NewReader(line), append(headers, "label", label, "two_phase_commit", "true")...)
	return func() {
		r.t.Helper()
		_, err := r.c.BEs[0].Node.Sink.FinishTwoPhase(r.t.Context(), sink.TwoPhase{DB: "d", Label: label, Commit: true})
		r.must(err)
	}
}

const (
	oneBucket  = ` DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("group_commit_interval_ms" = "3600000"`
	retypeBoth = "ALTER TABLE t MODIFY k VARCHAR(9), MODIFY v INT, DISTRIBUTED BY HASH(k) BUCKETS 3"
	allRows    = "SELECT * FROM t ORDER BY 1, 2"
	blocked    = "is blocked on schema change"
	unfit      = "does not survive the schema change"
)

func TestRewrite(t *testing.T) {
	t.Parallel()
	r := startRewriting(t, Options{Frontends: 1, Backends: 1, Faults: true})
	for _, c := range []struct {
		name string
		run  func()
	}{
		{"predicates", r.predicates}, {"upserts", r.upserts}, {"sequences", r.sequences}, {"block", r.block},
		{"unfit", r.unfitRows}, {"across", r.loadsAcrossTheSwitch}, {"partitions", r.partitions}, {"large", r.large}, {"statements", r.statements},
		{"streams", r.streams}, {"cut gone", r.cutGone}, {"added and retyped", r.addedAndRetyped}, {"void deletes", r.voidDeletes},
		{"late shadow", r.lateShadow}, {"not null", r.notNull},
	} {
		t.Run(c.name, func(t *testing.T) {
			r.session = connect(t, r.c, 0)
			c.run()
		})
	}
}

func (r *rewriting) predicates() {
	r.create("k INT, v VARCHAR(9)", "DUPLICATE KEY(k)"+oneBucket+")")
	r.all("INSERT INTO t VALUES (1, '01'), (1, '1'), (2, 'n/a')", "INSERT INTO t VALUES (3, '3')")
	r.flush()
	r.all("INSERT INTO t VALUES (2, 'n/a')", "DELETE FROM t WHERE k = 2", "INSERT INTO t VALUES (2, NULL)")
	r.runTo(meta.SwitchShadows, retypeBoth)
	r.exec("DELETE FROM t WHERE v = '01'")
	for i, step := range rewriteSteps {
		r.runTo(step)
		r.exec(fmt.Sprintf("INSERT INTO t VALUES (4, '0%d')", i))
	}
	r.runTo(jobEnd)
	r.want("SELECT k, ifnull(v, -1) FROM t ORDER BY 1, 2", "1,1", "2,-1", "3,3", "4,0", "4,1", "4,2", "4,3")
	r.want("SELECT count(*) FROM t WHERE k = '4'", "4")
}

func (r *rewriting) upserts() {
	r.create("k INT, v VARCHAR(9), w INT", "UNIQUE KEY(k)"+oneBucket+`, "store_row_column" = "true")`)
	r.all("INSERT INTO t VALUES (1, 'n/a', 1), (2, '2', 2), (3, '3', 3), (4, '4', 4)", "INSERT INTO t VALUES (5, '5', 5)")
	r.flush()
	r.precommit("partial", "1\t01", "columns", "k,v", "partial_columns", "true")()
	r.runTo(txnmgr.CopyStep, retypeBoth+", ADD j INT KEY DEFAULT '7'")
	r.all("DELETE FROM t WHERE k = 2", "INSERT INTO t VALUES (3, '30', 3)", "UPDATE t SET w = 40 WHERE v = '4'")
	r.runTo(meta.SwitchShadows)
	r.all("BEGIN", "UPDATE t SET w = w + 1 WHERE k = 5", "COMMIT")
	r.runTo(jobEnd)
	want := []string{"1,7,1,1", "3,7,30,3", "4,7,4,40", "5,7,5,6"}
	r.want(allRows, want...)
	r.want("SELECT * FROM t WHERE k IN ('1', '2', '3', '4', '5') AND j = 7 ORDER BY k", want...)
}

func (r *rewriting) sequences() {
	r.create("k INT, v VARCHAR(9) NOT NULL, s DATE", "UNIQUE KEY(k)"+oneBucket+`, "function_column.sequence_col" = "s")`)
	r.all("INSERT INTO t VALUES (1, '1', 20260105), (2, '2', 20260105), (3, '3', 20260105), (4, '4', 20260105)", "DELETE FROM t WHERE k > 2")
	r.refused("ALTER TABLE t MODIFY s BIGINT", "sequence column")
	r.runTo(txnmgr.CopyStep, retypeBoth+", MODIFY s DATETIME")
	r.exec("INSERT INTO t VALUES (1, '10', 20260104), (2, '20', 20260105), (3, '30', 20260104)")
	r.runTo(jobEnd)
	r.exec("INSERT INTO t VALUES (4, 40, 20260104)")
	r.want(allRows, "1,1,2026-01-05 00:00:00", "2,20,2026-01-05 00:00:00")
}

// block has partial updates come faster than the table converts.
func (r *rewriting) block() {
	r.create("k INT, v VARCHAR(9), w INT", "UNIQUE KEY(k)"+oneBucket+")")
	r.exec("INSERT INTO t VALUES (1, '1', 0)")
	partial := connect(r.t, r.c, 0)
	partial.exec("SET enable_unique_key_partial_update = true")
	const update = "INSERT INTO d.t (k, w) VALUES (1, %d)"
	for _, cancelled := range []bool{true, false} {
		r.runTo(meta.CutShadow, retypeBoth)
		for i := range meta.MaxSetbacks {
			r.runTo(meta.SwitchShadows)
			partial.exec(fmt.Sprintf(update, i))
			r.runTo(meta.CutShadow)
		}
		partial.refused(fmt.Sprintf(update, 8), blocked)
		r.await("Msg", "blocked")
		r.exec("INSERT INTO t VALUES (2, '2', 2)")
		if cancelled {
			r.exec("CANCEL ALTER TABLE COLUMN FROM t")
			r.await("State", "CANCELLED")
		} else {
			r.runTo(jobEnd)
		}
		r.want(allRows, "1,1,2", "2,2,2")
		partial.exec(fmt.Sprintf(update, 9))
	}
}

func (r *rewriting) unfitRows() {
	r.create("k INT, v VARCHAR(9)", "DUPLICATE KEY(k)"+oneBucket+")")
	r.all("SET group_commit = async_mode", "INSERT INTO t VALUES (1, 'n/a')")
	r.runTo(meta.CutShadow, retypeBoth)
	for _, mode := range []string{"off_mode", "sync_mode", "async_mode"} {
		r.exec("SET group_commit = " + mode)
		r.refused("INSERT INTO t VALUES (2, 'n/a')", unfit)
	}
	commit := r.precommit("cancelled", "3\t03")
	r.stopAt(jobEnd)
	r.await("Msg", unfit)
	commit()
	r.all("SET group_commit = off_mode", "INSERT INTO t VALUES (4, 'n/a')")
	r.want(allRows, "1,n/a", "3,03", "4,n/a")
}

// notNull has NULLs arrive before and during a job that forbids them.
func (r *rewriting) notNull() {
	r.create("k INT, v INT", "UNIQUE KEY(k)"+oneBucket+")")
	other, done := connect(r.t, r.c, 0), make(chan error, 1)
	alterUntil := func(step meta.RewriteStep) {
		s := r.stopAt(step)
		go func() { done <- other.try("ALTER TABLE d.t MODIFY v INT NOT NULL") }()
		if !poll(r.t, time.Minute, s.reached.Load) {
			r.t.Fatalf("the job does not get to %s", step)
		}
	}
	fails := func() {
		r.stopAt(jobEnd)
		if err := <-done; err == nil || !strings.Contains(err.Error(), "Error 1138") {
			r.t.Errorf("the ALTER ends with %v", err)
		}
	}
	r.all("SET group_commit = async_mode", "INSERT INTO t VALUES (1, NULL)")
	alterUntil(meta.CutShadow)
	fails()
	r.exec("UPDATE t SET v = 1")

	alterUntil(meta.SwitchShadows)
	r.precommit("partial", "2", "columns", "k", "partial_columns", "true")()
	fails()
	r.want("SELECT k FROM t WHERE v IS NULL", "2")
	r.exec("DELETE FROM t WHERE k = 2")

	alterUntil(meta.SwitchShadows)
	for _, mode := range []string{"async_mode", "sync_mode", "off_mode"} {
		r.exec("SET group_commit = " + mode)
		r.refused("INSERT INTO t VALUES (3, NULL)", meta.NullFailure)
	}
	r.refused("UPDATE t SET v = NULL", meta.NullFailure)
	r.all("INSERT INTO t (k, __DORIS_DELETE_SIGN__) VALUES (1, 1)", "INSERT INTO t VALUES (4, 4)")
	r.stopAt(jobEnd)
	r.must(<-done)
	r.want(allRows, "4,4")
}

func (r *rewriting) loadsAcrossTheSwitch() {
	r.create("k INT, v VARCHAR(9)", "UNIQUE KEY(k)"+oneBucket+")")
	commit := r.precommit("before", "1\t01")
	r.stopAt(meta.CutShadow)
	r.exec(retypeBoth)
	r.await("Msg", "label before")
	commit()
	r.runTo(meta.SwitchShadows)
	commit = r.precommit("partial", "1\t011", "columns", "k,v", "partial_columns", "true")
	r.await("Msg", "label partial")
	commit()
	r.runTo(meta.CutShadow)
	commit = r.precommit("during", "2\t02")
	r.runTo(meta.SwitchShadows)
	r.all("SET group_commit = async_mode", "INSERT INTO t VALUES (3, '03')")
	r.c.streamLoader(r.t, 0)(io.MultiReader(onRead(func() { r.runTo(jobEnd) }), strings.NewReader("4\t04")))
	commit()
	r.eventually(time.Minute, "SELECT * FROM t WHERE k IN ('1', '2', '3', '4') ORDER BY k", "1,11", "2,2", "3,3", "4,4")
}

// addedAndRetyped has loads that know nothing of two columns. A first default that does not
// fit the new type gives way to the new one.
func (r *rewriting) addedAndRetyped() {
	for step, first := range map[meta.RewriteStep]string{meta.SwitchShadows: "08", jobEnd: "n/a"} {
		r.create("k INT", "DUPLICATE KEY(k)"+oneBucket+")")
		r.exec(`ALTER TABLE t SET ("group_commit_interval_ms" = "5")`)
		alter := onRead(func() {
			r.runTo(step, "ALTER TABLE t ADD x VARCHAR(9) DEFAULT '07', ADD y VARCHAR(9) NOT NULL DEFAULT '"+first+"'", "ALTER TABLE t MODIFY x INT, MODIFY y INT NOT NULL DEFAULT 8")
		})
		r.c.streamLoader(r.t, 0)(io.MultiReader(alter, strings.NewReader("1")), "group_commit", "async_mode")
		r.runTo(jobEnd)
		r.eventually(time.Minute, allRows, "1,7,8")
	}
}

// voidDeletes name keys that no row can have in the new form.
func (r *rewriting) voidDeletes() {
	r.create("k VARCHAR(9), v INT", "UNIQUE KEY(k)"+oneBucket+")")
	r.runTo(meta.SwitchShadows, "INSERT INTO t VALUES ('1', 1), ('2', 2)", "ALTER TABLE t MODIFY k INT")
	r.c.streamLoader(r.t, 0)(strings.NewReader("n/a\t0\n01\t0"), "merge_type", "DELETE")
	if r.c.table(r.t, "d", "t").Rewrite.Setbacks > 0 {
		r.t.Fatal("the job starts over")
	}
	commit := r.precommit("void", "02\t0", "merge_type", "DELETE")
	r.runTo(jobEnd)
	commit()
	r.exec("INSERT INTO t VALUES (3, 3)")
	r.flush()
	r.want(allRows, "1,1", "2,2", "3,3")
}

// blocksOf is the body of a load.
type blocksOf func() (*block.Block, error)

func (f blocksOf) Next(context.Context) (*block.Block, error) { return f() }

// streams lose the tablets of one form between two blocks.
func (r *rewriting) streams() {
	for _, cancelled := range []bool{true, false} {
		r.create("k INT, v VARCHAR(9)", "DUPLICATE KEY(k)"+oneBucket+")")
		r.runTo(meta.SwitchShadows, retypeBoth)
		t, node, sent := r.c.table(r.t, "d", "t"), r.c.BEs[0].Node, 0
		next := func() (*block.Block, error) {
			switch sent++; {
			case sent == 3 && cancelled:
				r.exec("CANCEL ALTER TABLE COLUMN FROM t")
				r.must(node.Engine.DropPartition(r.t.Context(), t.Rewrite.Shadows[0].ID))
			case sent == 3:
				r.runTo(jobEnd)
				r.must(node.Engine.DropPartition(r.t.Context(), t.Partitions[0].ID))
			case sent == 5:
				return nil, io.EOF
			}
			b := block.New(t.Types())
			b.Col(0).AppendInt64(1)
			b.Col(1).AppendBytes(fmt.Append(nil, sent))
			b.EndRow()
			return b, nil
		}
		_, err := node.Writer.TxnCommit(r.t.Context(), &write.TxnLoad{
			Table: t, Label: "stream", Timeout: time.Minute, Blocks: blocksOf(next),
		})
		r.must(err)
		r.want(allRows, "1,1", "1,2", "1,3", "1,4")
	}
}

// cutGone has a merge and a restart take away the version that is to be copied.
func (r *rewriting) cutGone() {
	r.create("k INT, v VARCHAR(9)", "DUPLICATE KEY(k)"+oneBucket+")")
	r.runTo(txnmgr.CopyStep, "INSERT INTO t VALUES (1, '01')", retypeBoth)
	r.all("INSERT INTO t VALUES (2, '02')", "INSERT INTO t VALUES (3, '03')")
	r.flush()
	dead := &meta.SetBackendAlive{ID: r.c.BEs[0].Node.ID, BootEpoch: r.c.BEs[0].Node.Epoch}
	r.c.KillBackend(0)
	_, err := r.c.FEs[0].Node.Raft.Propose(r.t.Context(), dead)
	r.must(err)
	r.await("Msg", "no healthy replica")
	r.must(r.c.StartBackend(r.t.Context(), 0))
	r.runTo(meta.AddShadow)
	r.runTo(jobEnd)
	r.want(allRows, "1,1", "2,2", "3,3")
}

func (r *rewriting) partitions() {
	r.create("p INT NOT NULL, k INT, v VARCHAR(9)", "DUPLICATE KEY(p, k) AUTO PARTITION BY LIST(p) (PARTITION a VALUES IN (1), PARTITION b VALUES IN (2), PARTITION c VALUES IN (3))"+oneBucket+")")
	r.all("INSERT INTO t VALUES (1, 1, '01'), (2, 2, '02'), (3, 3, '03')", "ALTER TABLE t DROP PARTITION a")
	r.stopAt(jobEnd)
	r.all("INSERT INTO t VALUES (9, 9, 'n/a')", "ALTER TABLE t DROP PARTITION p91", retypeBoth)
	r.await("Msg", "of the recycle bin (PartitionId")
	r.all("RECOVER PARTITION p91 FROM t", "ALTER TABLE t DROP PARTITION p91 FORCE")
	r.refused("ALTER TABLE t MODIFY p VARCHAR(9) NOT NULL", "partition column")
	r.runTo(meta.SwitchShadows, retypeBoth)
	r.all("TRUNCATE TABLE t PARTITION (b)", "INSERT INTO t VALUES (2, 5, '05'), (3, 6, '06'), (4, 4, '04')")
	r.runTo(meta.CutShadow)
	r.runTo(meta.SwitchShadows)
	r.c.streamLoader(r.t, 0)(io.MultiReader(onRead(func() { r.runTo(jobEnd) }), strings.NewReader("4\t7\t07\n5\t8\t08")))
	r.exec("RECOVER PARTITION a FROM t")
	r.want(allRows, "1,1,1", "2,5,5", "3,3,3", "3,6,6", "4,4,4", "4,7,7", "5,8,8")
}

// lateShadow is that of the first partition, and the only one that waits for a group. That
// happens when a partition is made or truncated during the job, which must not then wait out
// the group's interval.
func (r *rewriting) lateShadow() {
	r.create("p INT NOT NULL, k INT, v VARCHAR(9)", "DUPLICATE KEY(p, k) AUTO PARTITION BY LIST(p) (PARTITION b VALUES IN (2), PARTITION c VALUES IN (3))"+oneBucket+")")
	r.runTo(meta.CutShadow, retypeBoth)
	r.all("SET group_commit = async_mode", "INSERT INTO t VALUES (1, 1, '01')")
	r.runTo(jobEnd)
	r.want(allRows, "1,1,1")
}

// large takes several transactions for a tablet, and several blocks for its deletes.
func (r *rewriting) large() {
	r.create("k INT, v VARCHAR(9), s INT NOT NULL, w INT NOT NULL", "UNIQUE KEY(k)"+oneBucket+`, "function_column.sequence_col" = "s")`)
	fill := func(rows, sequence int) {
		var body strings.Builder
		for k := range rows {
			fmt.Fprintf(&body, "%d\t01\t%d\t0\n", k, sequence)
		}
		r.c.streamLoader(r.t, 0)(strings.NewReader(body.String()))
	}
	fill(20000, 5)
	r.exec("DELETE FROM t WHERE k + 0 < 2000")
	r.runTo(jobEnd, retypeBoth)
	fill(2000, 4)
	r.want("SELECT count(*), sum(v) FROM t", "18000,18000")
}

func (r *rewriting) statements() {
	r.create("k INT, v VARCHAR(9)", "DUPLICATE KEY(k)"+oneBucket+`, "light_schema_change" = "false")`)
	r.exec("INSERT INTO t VALUES (1, 'a')")
	r.refused("CANCEL ALTER TABLE COLUMN FROM t", "not under SCHEMA_CHANGE")
	r.refused("ALTER TABLE t DISTRIBUTED BY RANDOM BUCKETS 9999", "at most")
	r.runTo(meta.SwitchShadows, "ALTER TABLE t ADD w INT DEFAULT '3'")
	r.await("Progress", "1/1")
	if got := r.text("SHOW BACKGROUND JOBS"); !strings.Contains(got, "SCHEMA CHANGE,d,t,NULL,RUNNING") {
		r.t.Errorf("the job is not listed: %s", got)
	}
	r.refused("ALTER TABLE t DROP v", "not NORMAL")
	r.refused(`ALTER TABLE t SET ("group_commit_interval_ms" = "5")`, "not NORMAL")
	r.refused("CANCEL ALTER TABLE COLUMN FROM t (1, 2)", "does not name")
	r.all("CREATE TABLE u LIKE t", "ALTER TABLE u MODIFY COMMENT 'free'", "DROP TABLE t", "RECOVER TABLE t")
	r.await("Msg", "dropped")
	commit := r.precommit("slow", "2\tb")
	r.exec(`ALTER TABLE t DROP v PROPERTIES ("timeout" = "1")`)
	r.await("Msg", "Timeout")
	commit()
	r.runTo(jobEnd, "ALTER TABLE t ADD w INT DEFAULT '4', MODIFY v VARCHAR(9) KEY FIRST")
	r.want(allRows, "a,1,4", "b,2,4")

	r.create("k VARCHAR(9) PRIMARY KEY", "ENGINE=InnoDB")
	r.exec("INSERT INTO t VALUES ('2'), ('02'), ('10')")
	r.refused("ALTER TABLE t MODIFY k INT", unfit)
	r.all("DELETE FROM t WHERE k = '02'", "ALTER TABLE t MODIFY k INT")
	r.want("SELECT k FROM t ORDER BY k", "2", "10")
}

// TestRewriteSurvives kills the leader, and the backend with the table's WALs, before each step
// of a job that blocks.
func TestRewriteSurvives(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	for _, step := range effort.Sample(rewriteSteps, 3) {
		t.Run(string(step), func(t *testing.T) {
			t.Parallel()
			r := startRewriting(t, Options{Frontends: 3, Backends: 3, Faults: true})
			leader := -1
			poll(t, time.Minute, func() bool {
				leader = slices.IndexFunc(r.c.FEs, func(f *Frontend) bool { return f.Node.Raft.IsLeader() })
				return leader >= 0
			})
			r.c.FEs[leader], r.c.FEs[2] = r.c.FEs[2], r.c.FEs[leader]
			r.session = connect(t, r.c, 0)
			r.create("k INT, v VARCHAR(9)", "DUPLICATE KEY(k)"+oneBucket+`, "replication_num" = "3")`)
			r.all("INSERT INTO t VALUES (-1, '01')", "SET group_commit = async_mode", "INSERT INTO t VALUES (-2, '01')")
			acknowledged := r.keepLoading()

			const predicate = "DELETE FROM d.t WHERE v IS NULL"
			r.runTo(meta.AddShadow, retypeBoth)
			for !r.c.table(t, "d", "t").Rewrite.Blocks() {
				r.runTo(meta.SwitchShadows)
				r.exec(predicate)
				r.runTo(meta.AddShadow)
			}
			if step != meta.AddShadow {
				r.runTo(step)
			}
			label := r.insert("INSERT INTO t VALUES (-3, '01')").label
			r.must(r.c.FEs[0].Node.Raft.CatchUp(t.Context(), true))
			owner := r.c.holder(t, "d", label)
			victim := slices.IndexFunc(r.c.BEs, func(b *Backend) bool { return b.Node.ID == owner })
			r.c.KillBackend(victim)
			r.c.KillFrontend(2)
			if r.stopAt(jobEnd); step == meta.SwitchShadows {
				r.runTo(jobEnd) // the WAL meets the new table
			}
			r.must(r.c.StartBackend(t.Context(), victim))
			r.runTo(jobEnd)

			keys := append(acknowledged(), "-1", "-2", "-3", "-4", "-5")
			for i := range 2 {
				s := connect(t, r.c, i)
				s.exec(predicate)
				s.exec("SET group_commit = async_mode")
				s.exec(fmt.Sprintf("INSERT INTO d.t VALUES (%d, 1)", -4-i))
			}
			r.c.committed(t)
			for i := range 2 {
				s := connect(t, r.c, i)
				s.want("SELECT count(*) - count(DISTINCT k), min(v), max(v) FROM d.t", "0,1,1")
				s.want("SELECT count(*) FROM d.t WHERE k IN ('"+strings.Join(keys, "', '")+"')", fmt.Sprint(len(keys)))
			}
		})
	}
}

// keepLoading sends async rows until the keys of those that were acknowledged are asked for.
func (r *rewriting) keepLoading() func() []string {
	s := connect(r.t, r.c, 1)
	s.exec("SET group_commit = async_mode")
	var keys []string
	var enough atomic.Bool
	var loader sync.WaitGroup
	loader.Go(func() {
		for k, pace := 0, time.Tick(20*time.Millisecond); !enough.Load(); k++ {
			if <-pace; s.try(fmt.Sprintf("INSERT INTO d.t VALUES (%d, '01')", k)) == nil {
				keys = append(keys, fmt.Sprint(k))
			}
		}
	})
	end := func() []string {
		enough.Store(true)
		loader.Wait()
		return keys
	}
	r.t.Cleanup(func() { end() })
	return end
}

// A database remembers only so many labels of clients, and their retries depend on them.
func TestRewriteUsesNoClientLabels(t *testing.T) {
	t.Parallel()
	r := startRewriting(t, Options{Frontends: 1, Backends: 1})
	r.runTo(jobEnd, "CREATE DATABASE d", "USE d", "CREATE TABLE t (k INT) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1",
		"INSERT INTO t VALUES (1)", "ALTER TABLE t DISTRIBUTED BY HASH(k) BUCKETS 2")
	db := r.c.table(t, "d", "t").DBID
	r.c.FEs[0].Node.Raft.View(func(st *meta.State) {
		for _, record := range st.Txns(db) {
			for x := range record.Loads() {
				if x.Label != txn.InsertLabel(x.RequestID) && x.Label != txn.StreamLabel(x.RequestID) {
					t.Errorf("%s counts as a client's label", x.Label)
				}
			}
		}
	})
}
