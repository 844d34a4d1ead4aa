package lakehouse

import (
	"cmp"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/iceberg-go"
	"github.com/apache/iceberg-go/table"

	"dorisgo/test/nodes"
)

// TestIcebergHistories runs each script of testdata in a database of its own. A script is
// statements, and these lines:
//
//	-- read N   the table t has N rows, and Iceberg has the same as SELECT
//	-- wait     for the job that rewrites the table
func TestIcebergHistories(t *testing.T) {
	t.Parallel()
	scripts, err := filepath.Glob("testdata/*.sql")
	check(t, err)
	for name, keys := range map[string][]string{"small loads": nil, "a file for each load": {"inline_rowset_max_bytes=1", "compaction_min_files=2"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startStandalone(t, keys...)
			c.exec(t, "SET GLOBAL time_zone = 'Europe/Berlin'")
			t.Run("scalars", func(t *testing.T) { testVariantScalars(t, c) })
			for _, path := range scripts {
				database := strings.TrimSuffix(filepath.Base(path), ".sql")
				t.Run(database, func(t *testing.T) {
					t.Parallel()
					c.exec(t, "CREATE DATABASE `"+database+"`")
					db, cat := c.leader.open(t, database), c.leader.catalog(t, "root:")
					play(t, db, path, func(t *testing.T) int { return agree(t, db, cat, database, "t") })
				})
			}
		})
	}
}

// play runs a script. read compares the table with SELECT, and returns its number of rows.
func play(t *testing.T, db *sql.DB, path string, read func(*testing.T) int) {
	script, err := os.ReadFile(path)
	check(t, err)
	db.SetMaxOpenConns(1) // for the variables of the session
	var statement string
	for i, line := range strings.Split(string(script), "\n") {
		var want int
		if _, err := fmt.Sscanf(line, "-- read %d", &want); err == nil {
			if !t.Run(fmt.Sprint("line ", i+1), func(t *testing.T) {
				if rows := read(t); rows != want {
					t.Errorf("%d rows, want %d", rows, want)
				}
			}) {
				return
			}
		} else if line == "-- wait" {
			nodes.Eventually(t, func() error {
				jobs := selected(t, db, "SHOW ALTER TABLE COLUMN").rows
				if i := slices.IndexFunc(jobs, func(job string) bool { return !strings.Contains(job, `"FINISHED"`) }); i >= 0 {
					return errors.New(jobs[i])
				}
				return nil
			})
		} else if !strings.HasPrefix(line, "--") {
			if statement += line + "\n"; strings.HasSuffix(line, ";") {
				run(t, db, statement)
				statement = ""
			}
		}
	}
}

func TestIcebergFilters(t *testing.T) {
	t.Parallel()
	c := startStandalone(t)
	// Each partition becomes one file, in which all columns have a range of their own.
	c.exec(t, `CREATE DATABASE d; CREATE TABLE d.t (k INT, tiny TINYINT, big BIGINT, f FLOAT, x DOUBLE, narrow DECIMAL(5,1), wide DECIMAL(30,2),
		day DATE, at DATETIME(6), s STRING, prose STRING, b BOOLEAN, gap INT) UNIQUE KEY(k)
		PARTITION BY RANGE (k) (FROM (0) TO (40) INTERVAL 10) DISTRIBUTED BY HASH(k) BUCKETS 1;
		INSERT INTO d.t SELECT number, number - 20, (number - 20) * 10000000000, number / 4, if(number = 5, CAST('nan' AS DOUBLE), number), (number - 20) * 12.8, (number - 20) * 1.28,
			date_add('1969-12-12', INTERVAL number DAY), date_add('1969-12-31 23:59:40.5', INTERVAL number SECOND), concat('é', number + 10),
			concat(number + 10, repeat('世', 100)), number >= 30, if(number < 10 OR number = 15, NULL, 1) FROM numbers("number" = "40");
		DELETE FROM d.t WHERE k = 12;
		ALTER TABLE d.t ADD COLUMN added INT`)
	// A table keeps the context of its first scan.
	ctx := t.Context()
	tbl, err := c.leader.catalog(t, "root:").LoadTable(ctx, table.Identifier{"d", "t"})
	check(t, err)
	type ref = iceberg.Reference
	for _, tc := range []struct {
		where  string
		filter iceberg.BooleanExpression
		files  int
	}{
		{"k = 13", iceberg.EqualTo(ref("k"), int32(13)), 1},
		{"k = 12", iceberg.EqualTo(ref("k"), int32(12)), 1},
		{"k > 39", iceberg.GreaterThan(ref("k"), int32(39)), 0},
		{"k IN (0, 39, 77)", iceberg.IsIn(ref("k"), int32(0), 39, 77), 2},
		{"k NOT IN (0, 39)", iceberg.NotIn(ref("k"), int32(0), 39), 4},
		{"NOT k < 30", iceberg.NewNot(iceberg.LessThan(ref("k"), int32(30))), 1},
		{"k < 5 OR k >= 35", iceberg.NewOr(iceberg.LessThan(ref("k"), int32(5)), iceberg.GreaterThanEqual(ref("k"), int32(35))), 2},
		{"tiny <= -11", iceberg.LessThanEqual(ref("tiny"), int32(-11)), 1},
		{"big < 0 AND k > 9", iceberg.NewAnd(iceberg.LessThan(ref("big"), int64(0)), iceberg.GreaterThan(ref("k"), int32(9))), 1},
		{"f >= 7.5", iceberg.GreaterThanEqual(ref("f"), float32(7.5)), 1},
		{"x = 25", iceberg.EqualTo(ref("x"), 25.0), 2}, // a file with NaN has no bounds
		{"k = 5", iceberg.IsNaN(ref("x")), 1},
		{"x < 3", iceberg.NewAnd(iceberg.LessThan(ref("x"), 3.0), iceberg.GreaterThan(ref("x"), -math.MaxFloat64)), 1},
		{"narrow = -12.8", iceberg.EqualTo(ref("narrow"), "-12.8"), 1},
		{"wide >= 12.80", iceberg.GreaterThanEqual(ref("wide"), "12.80"), 1},
		{"day < '1970-01-01'", iceberg.LessThan(ref("day"), iceberg.Date(0)), 2},
		{"at >= '1970-01-01 00:00:09.5'", iceberg.GreaterThanEqual(ref("at"), iceberg.Timestamp(9_500_000)), 2},
		{"s = 'é25'", iceberg.EqualTo(ref("s"), "é25"), 1},
		{"s LIKE 'é3%'", iceberg.StartsWith(ref("s"), "é3"), 1},
		{"prose = concat(29, repeat('世', 100))", iceberg.EqualTo(ref("prose"), "29"+strings.Repeat("世", 100)), 1},
		{"b", iceberg.EqualTo(ref("b"), true), 1},
		{"gap IS NULL", iceberg.IsNull(ref("gap")), 2},
		{"gap IS NOT NULL", iceberg.NotNull(ref("gap")), 3},
		{"added IS NULL", iceberg.IsNull(ref("added")), 4},
		{"added = 1", iceberg.EqualTo(ref("added"), int32(1)), 0},
	} {
		want := selected(t, c.db, "SELECT k, s FROM d.t WHERE "+tc.where)
		for _, mode := range plannings {
			t.Run(fmt.Sprint(tc.where, " ", mode), func(t *testing.T) {
				opts := []table.ScanOption{table.WithScanPlanningMode(mode), table.WithRowFilter(tc.filter), table.WithSelectedFields("k", "s")}
				tasks, err := tbl.Scan(opts...).PlanFiles(ctx)
				check(t, err)
				if len(tasks) != tc.files {
					t.Errorf("%d files are read, want %d", len(tasks), tc.files)
				}
				// iceberg-go plans by a prefix, but cannot filter rows by one.
				if tc.filter.Op() != iceberg.OpStartsWith {
					got, err := scan(ctx, tbl, opts...)
					check(t, err)
					check(t, got.differs(want))
				}
			})
		}
	}
}

// SELECT leaves out the quotes of a VARIANT that is a string. Iceberg has JSON in every row.
func testVariantScalars(t *testing.T, c *cluster) {
	c.exec(t, `CREATE DATABASE scalars; CREATE TABLE scalars.t (k INT, v VARIANT) DISTRIBUTED BY HASH(k) BUCKETS 1;
		INSERT INTO scalars.t VALUES (1, 'a "text"'), (2, '"12"'), (3, '12'), (4, 'true'), (5, 'null'), (6, NULL)`)
	got, err := loadAndScan(t.Context(), c.leader.catalog(t, "root:"), "scalars", "t")
	check(t, err)
	check(t, got.differs(selected(t, c.db, "SELECT k, CAST(v AS JSON) AS v FROM scalars.t")))
}

// TestIcebergOfReleases reads every table that the first releases have left.
func TestIcebergOfReleases(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"0.1.0", "0.2.0"} {
		t.Run(release, func(t *testing.T) {
			c := startRelease(t, release)
			cat, rows := c.leader.catalog(t, "root:"), 0
			for id, err := range cat.ListTables(t.Context(), table.Identifier{"db"}) {
				check(t, err)
				nodes.Eventually(t, func() error { // until its WALs are committed
					got, err := loadAndScan(t.Context(), cat, "db", id[1])
					if err = cmp.Or(err, got.differs(selected(t, c.db, "SELECT * FROM db.`"+id[1]+"`"))); err != nil {
						return fmt.Errorf("%s: %w", id[1], err)
					}
					rows += len(got.rows)
					return nil
				})
			}
			if rows == 0 {
				t.Error("no row was read")
			}
		})
	}
}

// TestIcebergRowGroups has a reader skip row groups, and still count the positions of deletes right.
func TestIcebergRowGroups(t *testing.T) {
	t.Parallel()
	c := startStandalone(t)
	c.exec(t, `CREATE DATABASE d; CREATE TABLE d.t (k INT, s STRING) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1;
		INSERT INTO d.t SELECT number, 'old' FROM numbers("number" = "300000");
		DELETE FROM d.t WHERE k % 1000 = 1; UPDATE d.t SET s = 'new' WHERE k % 1000 = 2`)
	tbl, err := c.leader.catalog(t, "root:").LoadTable(t.Context(), table.Identifier{"d", "t"})
	check(t, err)
	want := selected(t, c.db, "SELECT * FROM d.t WHERE k >= 295000")
	for _, mode := range plannings {
		opts := []table.ScanOption{table.WithScanPlanningMode(mode), table.WithRowFilter(iceberg.GreaterThanEqual(iceberg.Reference("k"), int32(295000)))}
		tasks, err := tbl.Scan(opts...).PlanFiles(t.Context())
		check(t, err)
		if !slices.ContainsFunc(tasks, func(f table.FileScanTask) bool { return len(f.File.SplitOffsets()) > 1 && len(f.DeleteFiles) == 1 }) {
			t.Error("no file has both deletes and several row groups")
		}
		got, err := scan(t.Context(), tbl, opts...)
		check(t, err)
		check(t, got.differs(want))
	}
}
