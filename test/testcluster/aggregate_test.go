package testcluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/storage/rowio"
	"dorisgo/test/effort"
	"dorisgo/txnmgr"
)

const aggregateColumns = "k INT, n TINYINT SUM, v VARCHAR(9) REPLACE, w INT REPLACE_IF_NOT_NULL"

// sameAggregates compares the replicas of d.t, which has one tablet on all backends.
func (c *Cluster) sameAggregates(t testing.TB, keys int64) {
	t.Helper()
	part, version := c.table(t, "d", "t").Partitions[0], c.version(t, "d", "t")
	sums := map[rowio.ContentSum]bool{}
	for _, be := range c.BEs {
		if err := be.Node.Engine.WaitPublished(t.Context(), part.ID, version); err != nil {
			t.Fatal(err)
		}
		sum, err := be.Node.Engine.Checksum(t.Context(), part.ID, part.Tablets[0].ID, 0, version)
		if sums[sum] = true; err != nil || sum.Rows != keys || len(sums) > 1 {
			t.Errorf("backend %d: %v among %v, want %d rows: %v", be.Node.ID, sum, sums, keys, err)
		}
	}
}

func TestAggregateKey(t *testing.T) {
	t.Parallel()
	r := startRewriting(t, Options{Frontends: 1, Backends: 3})
	for _, c := range []struct {
		name string
		run  func()
	}{
		{"loads", r.aggregateLoads}, {"definition", r.aggregateDefinition}, {"plans", r.aggregatePlans}, {"rewrite", r.aggregateRewrite},
		{"clone", r.aggregateClone}, {"overflow", r.aggregateOverflow},
	} {
		t.Run(c.name, func(t *testing.T) {
			r.session = connect(t, r.c, 0)
			c.run()
		})
	}
}

func (r *rewriting) aggregateLoads() {
	r.create(aggregateColumns+", f DOUBLE SUM", "AGGREGATE KEY(k)"+oneBucket+`, "replication_num" = "3")`)
	r.exec("INSERT INTO t VALUES (1, 100, 'a', 1, 0.5), (NULL, NULL, 'a', NULL, NULL), (1, 20, 'b', NULL, 1)")
	r.want(allRows, "NULL,NULL,a,NULL,NULL", "1,120,b,1,1.5")
	r.all("SET group_commit = async_mode", "INSERT INTO t VALUES (1, 7, 'async', 2, 0)", "SET group_commit = off_mode")
	r.exec("INSERT INTO t (k, n) SELECT k, 1 FROM t")
	r.refused(allRows, "the sum in column n of the key (1) is out of range for tinyint")
	r.want("SELECT k, v, w, f FROM t ORDER BY k", "NULL,NULL,NULL,NULL", "1,NULL,2,1.5")
	r.c.streamLoader(r.t, 0)(strings.NewReader("1\t3\tminus\t4\t0.25\n"), "negative", "true")
	r.all("DELETE FROM t WHERE k IS NULL", "ALTER TABLE t SET ('group_commit_interval_ms' = '10')")
	r.c.regroup(r.t.(*testing.T), "d", "t")
	r.all("SET group_commit = sync_mode", "INSERT INTO t (k, n, v) VALUES (2, 1, 'sync')", "SET group_commit = off_mode")
	r.all("BEGIN", "INSERT INTO t (k, n, v) VALUES (2, 1, 'x')", "INSERT INTO t (k, n, v) VALUES (2, 1, 'txn')")
	r.refused("SELECT * FROM t", "COMMIT first")
	r.exec("COMMIT")
	r.want(allRows, "1,125,minus,4,1.25", "2,3,txn,NULL,NULL")
	r.c.awaitHealthy(r.t.(*testing.T), "t", 3)
	r.flush()
	r.c.sameAggregates(r.t, 2)

	r.refused("UPDATE t SET n = 1 WHERE k = 1", "Only unique table could be updated")
	r.refused("REPLACE INTO t (k) VALUES (1)", "is an AGGREGATE KEY table")
	r.all("TRUNCATE TABLE t", "INSERT INTO t (k, n) VALUES (1, 1)")
	r.want("SELECT k, n FROM t", "1,1")
}

func (r *rewriting) aggregateDefinition() {
	r.create(aggregateColumns, oneBucket+")")
	r.want("DESC t", "k,int,Yes,true,NULL,", "n,tinyint,Yes,false,NULL,SUM", "v,varchar(9),Yes,false,NULL,REPLACE", "w,int,Yes,false,NULL,REPLACE_IF_NOT_NULL")
	r.want("SELECT column_key, extra FROM information_schema.columns WHERE table_schema = 'd' ORDER BY ordinal_position LIMIT 2", "AGG,", ",SUM")
	shown := func(name string) string {
		text, err := r.column("SHOW CREATE TABLE "+name, "Create Table")
		r.must(err)
		return strings.Replace(text, "`"+name+"`", "`again`", 1)
	}
	r.all("CREATE TABLE twin LIKE t", shown("t"))
	if want := shown("t"); !strings.Contains(want, "`n` tinyint SUM NULL") || shown("twin") != want || shown("again") != want {
		r.t.Errorf("got %s\nand %s\nwant %s", shown("twin"), shown("again"), want)
	}
	for change, text := range map[string]string{
		"MODIFY n TINYINT MAX":            "Can not change aggregation type",
		"MODIFY n TINYINT":                "should set aggregation type",
		"MODIFY n DOUBLE SUM":             "changing SUM column n from tinyint to double",
		"ADD x INT SUM DEFAULT '1'":       "must be zero",
		"ADD j INT, DROP COLUMN k":        "cannot be dropped",
		"DISTRIBUTED BY RANDOM BUCKETS 2": "Should not be distributed by random",
	} {
		r.refused("ALTER TABLE t "+change, text)
	}
	r.all("INSERT INTO t VALUES (1, 1, 'a', 1), (1, 1, 'b', 1)", "ALTER TABLE t ADD x DECIMAL(9,2) SUM DEFAULT '0', ADD y DATE MAX, DROP w, MODIFY v STRING REPLACE")
	r.exec("INSERT INTO t VALUES (1, 1, 'c', 0.5, '2026-01-02')")
	r.want(allRows, "1,3,c,0.50,2026-01-02")

	r.all("CREATE TABLE typed (k TIME, a ARRAY<INT> REPLACE_IF_NOT_NULL, at TIME(1) MIN) DISTRIBUTED BY HASH(k) BUCKETS 1",
		"INSERT INTO typed VALUES ('1:00:00', '[1, 2]', '-2:00:00.5'), ('1:00:00', NULL, '1:00:00')")
	r.want("SELECT k, a[2], at FROM typed", "01:00:00,2,-02:00:00.5")

	r.all("CREATE TABLE only_keys (a INT, b INT) AGGREGATE KEY(a, b) DISTRIBUTED BY HASH(a) BUCKETS 1", "INSERT INTO only_keys VALUES (1, 1), (1, 2), (1, 1)")
	r.want("SELECT a FROM only_keys", "1", "1")
	r.refused("ALTER TABLE only_keys ADD v INT REPLACE, DROP b", "Can not drop key column")
}

// aggregatePlans compares tables whose tablets are spread over the backends with one that
// was given the aggregated rows.
func (r *rewriting) aggregatePlans() {
	const columns, single = "a INT, b INT, n BIGINT SUM, low INT MIN", ` PROPERTIES ("replication_num" = "1")`
	r.create(columns, "AGGREGATE KEY(a, b) PARTITION BY RANGE(b) (PARTITION p1 VALUES LESS THAN (2), PARTITION p2 VALUES LESS THAN (9)) DISTRIBUTED BY HASH(a) BUCKETS 3"+single)
	r.exec("CREATE TABLE random (" + columns + ") DISTRIBUTED BY RANDOM BUCKETS 3" + single)
	r.exec("CREATE TABLE raw (a INT, b INT, n BIGINT, low INT) DISTRIBUTED BY HASH(b) BUCKETS 3" + single)
	rng := rand.New(rand.NewPCG(1, 2))
	for load := range 4 {
		var rows []string
		for range 20 {
			rows = append(rows, fmt.Sprintf("(%d, %d, %d, %d)", rng.IntN(6), rng.IntN(4), rng.IntN(19)-9, rng.IntN(9)))
		}
		for _, table := range []string{"t", "random", "raw"} {
			r.exec("INSERT INTO " + table + " VALUES " + strings.Join(rows, ", "))
			for _, be := range r.c.BEs[:load%3] {
				for _, tablet := range r.c.table(r.t, "d", table).Partitions[0].Tablets {
					r.must(be.Node.Engine.Flush(r.t.Context(), tablet.ID))
				}
			}
		}
	}
	r.exec("CREATE TABLE plain" + single + " AS SELECT a, b, CAST(sum(n) AS BIGINT) n, min(low) low FROM raw GROUP BY a, b")
	for _, query := range []string{
		"SELECT count(*) FROM @",
		"SELECT n FROM @ WHERE n > 3 OR low = 8 ORDER BY n",
		"SELECT * FROM @ ORDER BY n DESC, a, b LIMIT 3",
		"SELECT * FROM @ WHERE a = 2 AND b > 1 ORDER BY b",
		"SELECT b, count(*), max(n), sum(low), count(DISTINCT n) FROM @ GROUP BY b ORDER BY b",
		"SELECT count(*), sum(x.n * y.low) FROM @ x JOIN @ y ON x.a = y.a AND y.n < 0",
		"SELECT count(*), sum(x.n) FROM raw LEFT JOIN @ x ON x.low = raw.a",
		"SELECT n, rank() OVER (ORDER BY n) FROM @ WHERE low IN (SELECT max(low) FROM @ GROUP BY b) ORDER BY 1",
	} {
		want, err := r.rows(strings.ReplaceAll(query, "@", "plain"))
		r.must(err)
		for _, table := range []string{"t", "random"} {
			r.want(strings.ReplaceAll(query, "@", table), want...)
		}
	}
	r.refused("ALTER TABLE random ADD v INT REPLACE", "random distribution")
	r.runTo(jobEnd, "ALTER TABLE random DROP COLUMN b")
	want, err := r.rows("SELECT a, sum(n), min(low) FROM raw GROUP BY a ORDER BY a")
	r.must(err)
	r.want("SELECT * FROM random ORDER BY a", want...)
}

// aggregateRewrite: each row counts once, and the copied ones replace none that came later.
func (r *rewriting) aggregateRewrite() {
	r.create(aggregateColumns, "AGGREGATE KEY(k)"+oneBucket+`, "replication_num" = "1")`)
	r.exec("INSERT INTO t VALUES (1, 127, 'old', 1), (1, 1, 'old', 2), (2, 1, 'old', 3)")
	r.runTo(txnmgr.CopyStep, "ALTER TABLE t MODIFY n INT SUM, ADD j INT DEFAULT '7', DISTRIBUTED BY HASH(k) BUCKETS 2")
	r.exec("INSERT INTO t VALUES (1, 1, 'new', NULL)")
	r.runTo(meta.SwitchShadows)
	r.exec("INSERT INTO t VALUES (2, 1, NULL, 4)")
	r.runTo(jobEnd)
	r.exec("INSERT INTO t VALUES (2, 7, 1000, 'wide', NULL)")
	r.want(allRows, "1,7,129,new,2", "2,7,1002,wide,4")

	r.all("CREATE TABLE texts (k VARCHAR(2), n INT SUM) DISTRIBUTED BY HASH(k) BUCKETS 1", "INSERT INTO texts VALUES ('1', 1), ('01', 2)")
	r.exec("ALTER TABLE texts MODIFY k INT")
	r.await("Msg", "a value of column k does not survive")
}

// aggregateOverflow: a total that does not fit outlasts merges and clones, and is there once the column is wider.
func (r *rewriting) aggregateOverflow() {
	for _, c := range []struct{ typ, value, wider, total string }{
		{"INT SUM", "2000000000", "bigint SUM", "4000000000"},
		{"BIGINT SUM NOT NULL", "-9000000000000000000", "largeint SUM NOT NULL", "-18000000000000000000"},
		{"DECIMAL(5,2) SUM", "600", "decimal(38,2) SUM", "1200.00"},
	} {
		r.create("k INT, n "+c.typ+", v VARCHAR(9) REPLACE", "AGGREGATE KEY(k)"+oneBucket+`, "replication_num" = "1")`)
		r.all("INSERT INTO t VALUES (1, "+c.value+", 'old'), (2, 0, 'fits')", "INSERT INTO t VALUES (1, "+c.value+", 'new')")
		cure := "MODIFY COLUMN `n` " + c.wider
		check := func() {
			r.refused(allRows, "ALTER TABLE ... "+cure)
			r.refused("SELECT sum(n) FROM t", cure)
			r.want("SELECT v FROM t WHERE k = 2 AND n = 0", "fits")
			r.want("SELECT k, v FROM t ORDER BY k", "1,new", "2,fits")
			r.want("SELECT count(*) FROM t", "2")
		}
		check()
		r.flush()
		check()
		r.exec(`ALTER TABLE t SET ("replication_num" = "3")`)
		r.c.awaitHealthy(r.t.(*testing.T), "t", 3)
		r.c.sameAggregates(r.t, 2)
		check()
		r.exec("ALTER TABLE t " + cure)
		r.want("SELECT n, v FROM t WHERE k = 1", c.total+",new")
	}

	r.create("k INT, f FLOAT SUM, n TINYINT SUM", "AGGREGATE KEY(k)"+oneBucket+`, "replication_num" = "1")`)
	r.exec("INSERT INTO t VALUES (1, 3e38, -128), (1, 3e38, 0)")
	r.flush()
	r.refused(allRows, "MODIFY COLUMN `f` double SUM")
	r.runTo(jobEnd, "ALTER TABLE t MODIFY COLUMN f DOUBLE SUM")
	r.want("SELECT round(f / 1e38), n FROM t", "6,-128")
	if err := loadOver(r.t.(*testing.T), r.c.BEs[0], nil, "1\t0\t-128", "negative", "true"); err == nil || !strings.Contains(err.Error(), "has no opposite") {
		r.t.Errorf("a negative load of the lowest value gives %v", err)
	}
}

// aggregateClone: new replicas get a folded file, a DELETE and loads, of which one counts as older.
func (r *rewriting) aggregateClone() {
	r.create(aggregateColumns, "AGGREGATE KEY(k)"+oneBucket+`, "replication_num" = "1")`)
	r.exec("INSERT INTO t VALUES (1, 1, 'old', 1), (2, 1, 'old', 1), (3, 1, 'old', 1)")
	r.runTo(txnmgr.CopyStep, "ALTER TABLE t MODIFY n INT SUM, DISTRIBUTED BY HASH(k) BUCKETS 1")
	r.exec("INSERT INTO t VALUES (1, 2, 'new', NULL), (1, 4, 'newer', NULL)")
	tablet := r.c.table(r.t, "d", "t").Rewrite.Shadows[0].Tablets[0]
	for _, be := range r.c.BEs {
		r.must(be.Node.Engine.Flush(r.t.Context(), tablet.ID))
	}
	r.runTo(jobEnd)
	r.all("DELETE FROM t WHERE k = 2", "INSERT INTO t VALUES (2, 8, 'again', NULL)", `ALTER TABLE t SET ("replication_num" = "3")`)
	r.c.awaitHealthy(r.t.(*testing.T), "t", 3)
	r.exec("INSERT INTO t VALUES (3, 16, 'last', NULL)")
	r.c.awaitHealthy(r.t.(*testing.T), "t", 3) // the INSERT waits for two replicas only
	r.c.sameAggregates(r.t, 3)
	r.want(allRows, "1,7,newer,1", "2,8,again,NULL", "3,17,last,1")
}

// TestAReplayAddsButDoesNotReplace: the ordering backend dies with rows in its WAL, and later
// ones are merged before it returns. Repairs and backups keep the rank of the replayed rows.
func TestAReplayAddsButDoesNotReplace(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel() // most of it waits for the lease
	dir := t.TempDir()
	c, s := startForBackups(t, Options{Frontends: 1, Backends: 3, Faults: true}, dir)
	created(s, "d", aggregateColumns, "AGGREGATE KEY(k)"+oneBucket+")")
	s.exec("INSERT INTO t VALUES (1, 1, 'first', 1), (2, 1, 'first', 1)")
	s.exec(oneWALCopy)
	c.awaitHealthy(t, "t", 3)
	s.exec("SET group_commit = async_mode")
	holder := c.holder(t, "d", s.insert("INSERT INTO t VALUES (1, 2, 'wal', 2), (2, 2, 'wal', 2)").label)
	orderer := slices.IndexFunc(c.BEs, func(be *Backend) bool { return be.Node.ID == holder })
	c.KillBackend(orderer)
	s.exec("SET group_commit = off_mode")
	// The first try may meet the broken connection; the label keeps a second one from counting twice.
	if !poll(t, time.Minute, func() bool {
		_ = s.try("INSERT INTO t WITH LABEL later VALUES (2, 4, 'later', NULL)")
		got, _ := s.rows("SELECT v FROM t WHERE k = 2")
		return slices.Equal(got, []string{"later"})
	}) {
		t.Fatal("the table takes no writes")
	}
	if err := c.BEs[(orderer+1)%3].Node.Engine.Flush(t.Context(), c.table(t, "d", "t").Partitions[0].Tablets[0].ID); err != nil {
		t.Fatal(err)
	}
	if err := c.StartBackend(t.Context(), orderer); err != nil {
		t.Fatal(err)
	}
	c.committed(t)
	c.awaitHealthy(t, "t", 3)
	want := []string{"1,3,wal,2", "2,7,later,2"}
	s.want(allRows, want...)
	c.sameAggregates(t, 2)
	s.exec("CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "'")
	s.job("BACKUP SNAPSHOT d.one TO r")
	s.job("RESTORE SNAPSHOT d.one FROM r ON (t AS back)")
	s.exec("INSERT INTO back VALUES (1, 1, 'restored', NULL)")
	s.want("SELECT * FROM back ORDER BY k", "1,4,restored,2", want[1])
}
