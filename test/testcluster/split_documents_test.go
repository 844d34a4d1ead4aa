package testcluster

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// splitQueries read the table $T.
const splitQueries = `SELECT * FROM $T WHERE m REGEXP '(?i)ID7+ ' ORDER BY at DESC LIMIT 3
	SELECT * FROM $T WHERE m NOT REGEXP '[1-8]' OR v['rare'] = 500 ORDER BY k
	SELECT v['o'], m FROM $T WHERE k % 97 = 0 AND length(v) % 2 = 0 ORDER BY k
	SELECT * FROM $T WHERE k % 7 = 0 ORDER BY v['o']['n'] DESC, k LIMIT 2, 3
	SELECT * FROM $T WHERE CAST(v AS STRING) LIKE '%rare%' ORDER BY reverse(m) LIMIT 3
	SELECT * FROM $T WHERE m MATCH 'id77' ORDER BY at DESC LIMIT 5
	SELECT v, at FROM $T WHERE v['a'] = 'a1' ORDER BY at DESC LIMIT 2, 3
	SELECT k, v FROM $T WHERE k < 9 ORDER BY 1 LIMIT 7, 5
	SELECT count(v), count(v['o']), count(v['rare']), count(v['at']), sum(v['none'] IS NULL) FROM $T
	SELECT count(v), count(DISTINCT v), count(v['rare']), sum(v['rare']), max(v['at']) FROM $T
	SELECT v['rare'], count(v) FROM $T WHERE v['o'] IS NOT NULL GROUP BY 1 ORDER BY 1
	SELECT count(*), sum(length(a.v)) FROM $T a JOIN $T b ON a.k = b.k + 1 JOIN $T c ON c.k = b.v['o']['n'] WHERE a.m LIKE '%77%' AND a.m <> c.m
	SELECT count(b.v), max(b.v['o']) FROM $T a LEFT JOIN $T b ON a.k = b.k AND b.m LIKE '%77%'
	SELECT sum(length(m)) FROM $T`

func TestSplitDocuments(t *testing.T) {
	t.Parallel()
	_, s := startForBackups(t, Options{Frontends: 1, Backends: 1}, "")
	const index = `, INDEX i (m) USING INVERTED PROPERTIES ("parser" = "english")`
	const columns, rest = "k INT, at DATETIME, m STRING, v VARIANT" + index, "DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1"
	created(s, "d", columns, rest+` PROPERTIES ("split_variants" = "true")`)
	s.exec("CREATE TABLE whole (" + columns + ") " + rest)
	s.exec(`INSERT INTO whole SELECT k, at, concat('GET id', k, ' ok'), if(k % 50 = 1, NULL, concat('{"a":"a', k % 3, '","at":"', date_format(at, '%Y-%m-%dT%T'),
		'","id":"', md5(k), '","o":{"b":true,"n":', k % 1000, '}', if(k % 500 = 0, concat(',"rare":', k), ''), '}'))
		FROM (SELECT number AS k, seconds_add('2026-01-01 00:00:00', number) AS at FROM numbers("number" = "3000")) n`)
	// The scan filters the first two files one by one, and the others together.
	for _, share := range []string{"= 0", "= 1", "BETWEEN 2 AND 30", "= 31", "> 31"} {
		s.exec("INSERT INTO t SELECT * FROM whole WHERE k % 64 " + share)
	}

	// Most bytes of the documents are those of v['id'].
	bytesRead := func(query string) int {
		lines, err := s.rows("EXPLAIN ANALYZE " + query)
		found := regexp.MustCompile(`BytesRead=(\d+).*EngineFiles=0`).FindStringSubmatch(fmt.Sprint(lines))
		if found == nil {
			t.Fatalf("%s: %v, %v", query, lines, err)
		}
		n, _ := strconv.Atoi(found[1])
		return n
	}
	all := bytesRead("SELECT max(length(a.v)) FROM t a JOIN t b ON a.v = b.v JOIN t c ON b.v = c.v")
	for _, query := range []string{"SELECT * FROM t WHERE m REGEXP '[0-9]{5}'", "SELECT count(v) FROM t", "SELECT sum(v['rare']) FROM t"} {
		if n := bytesRead(query); n > all/3 {
			t.Errorf("%s reads %d of %d bytes", query, n, all)
		}
	}

	for _, change := range []string{"", "DELETE FROM $T WHERE v IS NULL", "ALTER TABLE $T ADD COLUMN note STRING DEFAULT '" + strings.Repeat("x", 300) + "'"} {
		if change != "" {
			s.exec(strings.ReplaceAll(change, "$T", "t"))
			s.exec(strings.ReplaceAll(change, "$T", "whole"))
		}
		for query := range strings.Lines(splitQueries) {
			s.exec("SET enable_scan_shortcuts = false")
			want, err := s.rows(strings.ReplaceAll(query, "$T", "whole"))
			if err != nil || len(want) == 0 {
				t.Fatalf("%s: %d rows, %v", query, len(want), err)
			}
			s.want(strings.ReplaceAll(query, "$T", "t"), want...)
			s.exec("SET enable_scan_shortcuts = true")
			s.want(strings.ReplaceAll(query, "$T", "t"), want...)
		}
	}
}

// A compaction that drops every row leaves a split file without rows.
func TestSplitFileWithoutRows(t *testing.T) {
	t.Parallel()
	for model, aggregation := range map[string]string{"DUPLICATE": "", "UNIQUE": "", "AGGREGATE": " REPLACE"} {
		c, s := startForBackups(t, Options{Frontends: 1, Backends: 1}, "")
		created(s, "d", "k INT, v VARIANT"+aggregation, model+` KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("split_variants" = "true")`)
		const insert = `INSERT INTO t SELECT number, concat('{"a":', number, '}') FROM numbers("number" = "3000")`
		s.exec(insert)
		s.exec("DELETE FROM t WHERE k >= 0")
		engine := c.BEs[0].Node.Engine
		for _, r := range engine.Replicas() {
			must(t, engine.Flush(t.Context(), r.TabletID))
			_, err := engine.Compact(t.Context(), r.TabletID)
			must(t, err)
		}
		for _, want := range []string{"0,0", "3000,3000", "3000,3000"} {
			for _, shortcuts := range []string{"false", "true"} {
				s.exec("SET enable_scan_shortcuts = " + shortcuts)
				s.want("SELECT count(DISTINCT v), count(DISTINCT v['a']) FROM t", want)
			}
			s.exec(insert)
		}
	}
}
