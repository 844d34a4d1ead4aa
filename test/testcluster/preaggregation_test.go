package testcluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/be"
	"dorisgo/test/effort"
	"dorisgo/test/scantest"
)

const totalsTables = `CREATE DATABASE d
USE d
CREATE TABLE t (k INT, g VARCHAR(9), n INT SUM, big BIGINT SUM, wide LARGEINT SUM, money DECIMAL(9,2) SUM, x DOUBLE SUM, f FLOAT SUM, lo INT MIN, hi VARCHAR(9) MAX, last INT REPLACE, users BITMAP BITMAP_UNION) AGGREGATE KEY(k, g) DISTRIBUTED BY HASH(k) BUCKETS 3
CREATE TABLE dim (k INT, name VARCHAR(9)) DUPLICATE KEY(k) DISTRIBUTED BY HASH(name) BUCKETS 2
INSERT INTO dim VALUES (1, 'a'), (1, 'b'), (2, 'a'), (5, NULL), (NULL, 'c'), (99, 'd')`

func startWithTotals(t *testing.T, backends int) (c *Cluster, fast, plain *session) {
	o := directOptions(1, backends)
	o.DefaultLimits.ReplicationNum = 1
	o.TuneBackend = func(cfg *be.Config) { cfg.Storage.InlineLimitBytes = 2000 }
	c = startWith(t, o)
	fast, plain = connect(t, c, 0), connect(t, c, 0)
	for statement := range strings.Lines(totalsTables) {
		fast.exec(statement)
	}
	plain.exec("USE d")
	plain.exec("SET enable_scan_shortcuts = false")
	return c, fast, plain
}

func (s *session) preaggregates(query string) bool {
	return strings.Contains(s.text("EXPLAIN "+query), "preaggregation: on")
}

func TestWhichQueriesFold(t *testing.T) {
	t.Parallel()
	_, fast, plain := startWithTotals(t, 1)
	for query, want := range map[string]bool{
		"SELECT sum(n), sum(big), sum(wide), sum(money), sum(x), min(lo), max(hi), bitmap_union_count(users) FROM t": true,
		"SELECT g, sum(n) FROM t WHERE k > 1 GROUP BY ROLLUP(g) HAVING sum(n) > 1 ORDER BY max(hi)":                  true,
		"SELECT count(DISTINCT g), max(k + 1), sum(n) FROM t":                                                        true,
		"SELECT DISTINCT g FROM t":                                              true,
		"SELECT sum(v) FROM (SELECT n AS v FROM t WHERE g = 'a') s":             true,
		"SELECT name, sum(n) FROM t JOIN dim USING (k) GROUP BY name":           true,
		"SELECT sum(n) FROM t WHERE k IN (SELECT k FROM dim)":                   true,
		"SELECT k, n FROM t":                                                    false,
		"SELECT sum(n), count(*) FROM t":                                        false,
		"SELECT avg(money) FROM t":                                              false,
		"SELECT sum(f) FROM t":                                                  false,
		"SELECT sum(k) FROM t":                                                  false,
		"SELECT sum(DISTINCT n) FROM t":                                         false,
		"SELECT sum(n + 1) FROM t":                                              false,
		"SELECT max(n) FROM t":                                                  false,
		"SELECT max(lo) FROM t":                                                 false,
		"SELECT max(last) FROM t":                                               false,
		"SELECT sum(n) FROM t WHERE lo > 0":                                     false,
		"SELECT sum(n) FROM t WHERE rand() < 0.5":                               false,
		"SELECT sum(n) FROM t GROUP BY hi":                                      false,
		"SELECT DISTINCT k, count(*) OVER () FROM t":                            false,
		"SELECT sum(n), sum(dim.k) FROM t JOIN dim USING (k)":                   false,
		"SELECT sum(a.n), sum(b.n) FROM t a JOIN t b USING (k)":                 false,
		"SELECT sum(n) FROM t JOIN dim ON dim.k = t.lo":                         false,
		"SELECT sum(n) FROM t WHERE EXISTS (SELECT 1 FROM dim WHERE dim.k = n)": false,
	} {
		if fast.preaggregates(query) != want || plain.preaggregates(query) {
			t.Errorf("%s: want preaggregation %t\n%s", query, want, fast.text("EXPLAIN "+query))
		}
	}
}

// The patterns are those of scantest.Expand. Most choices need no fold.
const (
	totalsCall  = "{sum({n|n|big|wide|money|x})|min(lo)|max(hi)|bitmap_union_count(users)|{min|max}(t.k)|count(DISTINCT g)|sum(n)|{count(*)|sum(f)|max({n|lo|last})|sum({lo|t.k|DISTINCT n})|avg(money)}}"
	totalsWhere = "{||WHERE t.k {=|<|>=} {1|4}|WHERE g {= 'a'|IS NULL|LIKE '%b'}|WHERE t.k {|NOT} IN (SELECT k FROM dim WHERE k > 1)|WHERE {n|lo} > 0}"
	totalsFrom  = "{t|t|t|(SELECT * FROM t WHERE k <> 3) t|t {|LEFT|RIGHT|FULL|LEFT SEMI|LEFT ANTI} JOIN dim ON dim.k = {t.k|t.k|lo}}"
	totalsRows  = " FROM " + totalsFrom + " " + totalsWhere
	totalsQuery = "{SELECT " + totalsCall + ", " + totalsCall + totalsRows +
		"|SELECT {g|t.k|t.k % 2|hi} AS o, " + totalsCall + totalsRows + " GROUP BY o {||HAVING sum(n) > 0|ORDER BY o {ASC|DESC} LIMIT 2}" +
		"|SELECT t.k, g, " + totalsCall + totalsRows + " GROUP BY {t.k, g|ROLLUP(t.k, g)}" +
		"|SELECT DISTINCT {g|t.k, g|lo}" + totalsRows + "}"
	// Sums of these floats are exact.
	totalsRow = "({NULL|1|2|3|4|5|6}, {NULL|'a'|'b'|'ab'}, #, #, #, #.25, #.5, #, #, {NULL|'a'|'b'|'zz'}, #, to_bitmap({1|2|3|4|5}))"
)

// TestRandomPreaggregation compares queries with plain scans, which always fold. They must also fail alike on a total that is out of range.
func TestRandomPreaggregation(t *testing.T) {
	t.Parallel()
	seed, end, _ := randomRun(t)
	for n := 0; n < effort.Pick(1, 2, 6) || time.Now().Before(end); n++ {
		if !t.Run(fmt.Sprint(seed), func(t *testing.T) { comparePreaggregation(t, seed) }) {
			return
		}
		seed++
	}
}

func comparePreaggregation(t *testing.T, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 0))
	c, fast, plain := startWithTotals(t, []int{3, 1}[seed%2])
	load := func() {
		rows := make([]string, scantest.Pick(r, 1, 5, 120))
		for i := range rows {
			row := strings.ReplaceAll(totalsRow, "#", "{-7|-1|0|1|2|30}")
			rows[i] = scantest.Expand(r, row)
		}
		fast.exec("INSERT INTO t (k, g, n, big, wide, money, x, f, lo, hi, last, users) VALUES " + strings.Join(rows, ", "))
	}
	merge := func() {
		for _, b := range c.BEs {
			for _, replica := range b.Node.Engine.Replicas() {
				must(t, b.Node.Engine.Flush(t.Context(), replica.TabletID))
				_, err := b.Node.Engine.Compact(t.Context(), replica.TabletID)
				must(t, err)
			}
		}
	}
	skipped := 0
	check := func(query string) {
		got, err := fast.rows(query)
		want, refusal := plain.rows(query)
		slices.Sort(got)
		slices.Sort(want)
		if err != nil || refusal != nil || !slices.Equal(got, want) {
			t.Fatalf("%s\n got %q, %v\nwant %q, %v", query, got, err, want, refusal)
		}
		if fast.preaggregates(query) {
			skipped++
		}
	}
	steps := []func(){
		load, load, merge,
		func() { fast.exec(scantest.Expand(r, "DELETE FROM t WHERE {k = 2|g = 'b'}")) },
		func() { fast.exec("INSERT INTO t (k, g) VALUES (1, 'a'), (7, 'new')") },
		func() { fast.exec("ALTER TABLE t MODIFY COLUMN lo BIGINT MIN") },
	}
	load()
	for _, i := range r.Perm(len(steps)) {
		steps[i]()
		load()
		for range 10 {
			check(scantest.Expand(r, totalsQuery))
		}
	}
	if skipped < 10 {
		t.Errorf("only %d queries did without a fold", skipped)
	}
	for column, large := range map[string]string{"n": "2147483000", "big": "-9223372036854775000", "money": "9999000", "x": "1.7e308"} {
		for range 2 {
			fast.exec(fmt.Sprintf("INSERT INTO t (k, g, %s) VALUES (8, 'a', %s)", column, large))
		}
		for range 2 {
			fast.refused("SELECT sum("+column+") FROM t", "(8, a)")
			merge()
		}
		check("SELECT sum(" + column + ") FROM t WHERE k < 8")
	}
}
