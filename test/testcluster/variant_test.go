package testcluster

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"dorisgo/block/blocktest"
)

const variantTable = `DISTRIBUTED BY HASH(k) BUCKETS 2 PROPERTIES ("replication_num" = "1"`

const variantQueries = `
	INSERT INTO t VALUES (1, '{"s": "GET", "n": 10, "o": {"y": [1, {"z": "q\\"\\n"}], "x": true}, "a.b": 1}'), (2, '{"s":"PUT","n":9.50,"S":"x"}')
	INSERT INTO t VALUES (3, '{"n":"9","s":"GET","id":9007199254740993}'), (4, '{"n":1e1,"s":null,"id":9007199254740992}'), (5, NULL), (6, 'plain'), (7, '{"n":-20,"s":5,"d":"2024-02-29"}')
	INSERT INTO t VALUES (8, '{"a":') !! {"a":
	SELECT v FROM t WHERE k IN (2, 6) ORDER BY k => {"S":"x","n":9.5,"s":"PUT"} plain
	SELECT v['s'], v['S'], v['a.b'], v['a']['b'], v['o']['x'], v['o']['y'][1], v['o']['y'][-1], v['o']['y'][3] FROM t WHERE k = 1 => GET,NULL,1,NULL,true,1,{"z":"q\"\n"},NULL
	SELECT length(v['o']['y'][2]['z']), v[lower('S')], v[NULL], v['o']['y'][k], element_at(v, 'n') FROM t WHERE k = 1 => 3,GET,NULL,1,10
	SELECT k FROM t WHERE v['s'] = 'GET' ORDER BY k => 1 3
	SELECT k FROM t WHERE v['s'] IN ('PUT', '5', 7) ORDER BY k => 2 7
	SELECT k FROM t WHERE 'GET' <> v['s'] ORDER BY k => 2 7
	SELECT k FROM t WHERE v['s'] LIKE 'P%' OR v['s'] IS NULL ORDER BY k => 2 4 5 6
	SELECT k FROM t WHERE v['n'] > 9 ORDER BY k => 1 2 4
	SELECT k FROM t WHERE v['n'] BETWEEN 9 AND 9.5 ORDER BY k => 2 3
	SELECT k FROM t WHERE v['id'] = 9007199254740993 => 3
	SELECT k FROM t WHERE v['o']['x'] AND v['o']['x'] = true AND v['o']['x'] = 1 => 1
	SELECT k FROM t WHERE v['d'] > DATE '2024-02-28' => 7
	SELECT k FROM t WHERE v = 'plain' => 6
	SELECT k FROM t WHERE v['n'] < v['id'] => 4
	SELECT a.k, b.k FROM t a JOIN t b ON a.v['n'] = b.v['n'] AND a.k < b.k => 1,4
	SELECT a.k, b.k FROM t a JOIN t b ON a.v['s'] = b.k => 7,5
	SELECT k FROM t WHERE v['n'] IN (SELECT v['n'] FROM t WHERE k = 4) ORDER BY k => 1 4
	SELECT v['n'] FROM t ORDER BY 1 => NULL NULL -20 9.5 10 10 9
	SELECT k FROM t ORDER BY v['n'] DESC, k LIMIT 4 => 3 1 4 2
	SELECT DISTINCT v['n'] AS n FROM t ORDER BY n LIMIT 1, 3 => -20 9.5 10
	SELECT v['n'] n FROM t WHERE k < 3 UNION SELECT 100 UNION SELECT 10 ORDER BY n => 9.5 10 100
	SELECT k FROM (SELECT k, v['n'] FROM t WHERE k < 3 UNION ALL SELECT 0, 9.75 ORDER BY 2 LIMIT 2) u ORDER BY k => 0 2
	SELECT v['s'] FROM t WHERE k = 1 UNION SELECT 'GET' => GET
	SELECT v['n'], count(*) FROM t GROUP BY v['n'] HAVING v['n'] > 0 ORDER BY v['n'] => 9.5,1 10,2 9,1
	SELECT v['o']['x'], count(*) FROM t WHERE k < 3 GROUP BY v['o'] ORDER BY 1 => NULL,1 true,1
	SELECT v['s'] FROM t WHERE k = 2 GROUP BY v => PUT
	SELECT sum(v['n']), count(v['s']), count(DISTINCT v['n']), min(v['n']), max(v['n']), max(v['s']), min_by(k, v['n']) FROM t => 18.5,4,4,-20,9,PUT,7
	SELECT group_concat(v['n'] ORDER BY v['n']), array_sort(collect_set(v['s'])) = ['5', 'GET', 'PUT'] FROM t => -20,9.5,10,10,9,1
	SELECT k, rank() OVER (ORDER BY v['n']), max(v['n']) OVER () FROM t WHERE k < 3 ORDER BY k => 1,2,10 2,1,10
	SELECT coalesce(v['n'], 9.75) c, coalesce(v['s'], 'none'), greatest(v['n'], 9.75) FROM t WHERE k IN (1, 2, 5) ORDER BY c => 9.5,PUT,9.75 9.75,none,NULL 10,GET,10
	SELECT CAST(v['n'] AS INT), CAST(v['n'] AS DECIMAL(4,2)), CAST(v['n'] AS JSON), v['n'] + 1, CAST(v['s'] AS INT), concat(v['s'], '!') FROM t WHERE k IN (2, 3) ORDER BY k => 9,9.50,9.5,10.5,NULL,PUT! 9,9.00,"9",10,NULL,GET!
	SELECT CAST(v['id'] AS BIGINT), CAST(v['id'] AS INT), json_extract(v, '$.s'), json_object('s', v['s']) FROM t WHERE k = 3 => 9007199254740993,NULL,"GET",{"s":"GET"}
	SELECT CAST(v['d'] AS DATE), year(v['d']) FROM t WHERE k = 7 => 2024-02-29,2024
	SELECT array_sum(CAST(CAST('{"a":[1,2]}' AS VARIANT)['a'] AS ARRAY<INT>)), CAST('{"a":"b"}' AS JSON)['a'], CAST('{' AS VARIANT), CAST(1.50 AS VARIANT) => 3,b,NULL,1.5
	SELECT (SELECT array_sum(array_map(x -> x + a.v['n'], [1, 2])) FROM t b WHERE b.k = a.k) FROM t a WHERE k = 1 => 23
	SELECT k FROM t a WHERE EXISTS (SELECT 1 FROM t b WHERE b.v['s'] = a.v['s'] AND b.k > a.k) => 1
	SELECT e, v['s'] FROM t LATERAL VIEW explode(CAST(v['o']['y'] AS ARRAY<STRING>)) x AS e WHERE e = '1' => 1,GET
	SELECT k FROM t WHERE v['s'] MATCH_ANY 'GET 5' ORDER BY k => 1 3 7
	SELECT k, tokenize(v['s'], '"parser"="english"') LIKE '%put%' FROM t WHERE v['s'] MATCH_REGEXP '^p' => 2,1
	CREATE TABLE tagged (k INT, v VARIANT, INDEX i (v) USING INVERTED) ` + variantTable + `)
	INSERT INTO tagged VALUES (1, '{"tags":["eu west",null,7,{"k":["a\\nb]"]}],"m":"a b"}')
	SELECT v['tags'] MATCH 'eu west', v['tags'] MATCH '7', v MATCH 'a\nb]', v['tags'] MATCH 'null', v MATCH 'k', v['no'] MATCH 'a' FROM tagged => 1,1,1,0,0,NULL
	SELECT coalesce(v['msg'], v['m']) MATCH 'a', coalesce(v['msg'], v['m']) MATCH 'a b' FROM (SELECT * FROM tagged) x => 0,1
	SELECT map_keys(v['tags']) FROM tagged !! cast it
	CREATE VIEW w AS SELECT k, v AS doc FROM t WHERE k < 3
	WITH c AS (SELECT * FROM w) SELECT a.doc['s'], b.doc['o']['x'] FROM c a LEFT JOIN c b ON a.k = b.k + 1 ORDER BY a.k => GET,NULL PUT,true
	CREATE TABLE copy (k INT, v VARIANT, s STRING, j JSON) ` + variantTable + `)
	INSERT INTO copy SELECT k, v['n'], v['n'], v['n'] FROM t WHERE k = 3
	SELECT CAST(v AS JSON), s, j FROM copy => "9",9,"9"
	CREATE TABLE made ` + variantTable + `) AS SELECT k, v['o'] o FROM t
	SELECT o['x'] FROM made WHERE k = 1 => true
	SELECT DATA_TYPE FROM information_schema.columns WHERE TABLE_NAME = 'made' AND COLUMN_NAME = 'o' => variant
	SELECT array_map(x -> v['s'], [1]), CASE v['s'] WHEN 'GET' THEN v['n'] END, nullif(v['n'], 10), lag(v['s'], 1, 'no') OVER (ORDER BY k) FROM t WHERE k = 1 => ["GET"],10,NULL,no
	WITH RECURSIVE r(x) AS (SELECT v FROM t WHERE k = 1 UNION ALL SELECT x['o'] FROM r WHERE x['o'] IS NOT NULL) SELECT x['x'] FROM r ORDER BY 1 => NULL true
	DELETE FROM t WHERE v IS NULL
	SELECT count(*), count(v['n']) FROM t => 6,5
	CREATE TABLE bad (v VARIANT, k INT) DUPLICATE KEY(v) DISTRIBUTED BY HASH(k) !! key column[v]
	CREATE TABLE bad (k INT, v VARIANT) DISTRIBUTED BY HASH(v) !! distribution column[v]
	CREATE TABLE bad (k INT, v ARRAY<VARIANT>) !! unsupported sub-type
	CREATE TABLE bad (k INT, v VARIANT<'a':INT>) !! schema template
	CREATE TABLE bad (k INT, v VARIANT MAX) AGGREGATE KEY(k) !! not compatible`

const variantChanges = `
	CREATE TABLE u (k INT, v VARIANT, n INT) UNIQUE KEY(k) ` + variantTable + `, "store_row_column" = "true")
	INSERT INTO u VALUES (1, '{"b":"x","a":1}', 0), (2, '"7"', 0), (3, '{"a":3}', 0), (4, '{"a":4}', 0)
	SELECT v FROM u WHERE k = 2 => 7
	SELECT k FROM u WHERE k IN (1, 2) AND v = '7' AND v = 7 => 2
	SET enable_unique_key_partial_update = true
	INSERT INTO u (k, n) VALUES (1, 5)
	INSERT INTO u (k, v) VALUES (3, '{"a":"three"}')
	SET enable_unique_key_partial_update = false
	UPDATE u SET n = v['a'] + n, v = json_set(v, '$.c', v['b']) WHERE k = 1
	UPDATE u SET v = v, n = v WHERE k = 2
	DELETE FROM u WHERE v['a'] = 4
	SELECT k, CAST(v AS JSON), n FROM u ORDER BY k => 1,{"a":1,"b":"x","c":"x"},6 2,"7",7 3,{"a":"three"},0
	BEGIN
	INSERT INTO u VALUES (3, '{"a":0}', 0)
	SELECT v['a'] FROM u ORDER BY 1 => NULL 0 1
	ROLLBACK
	ALTER TABLE u ADD COLUMN x VARIANT DEFAULT '{"b":2, "a":"old"}', RENAME COLUMN v doc
	SELECT x, x['a'], doc['a'] FROM u WHERE k = 3 => {"a":"old","b":2},old,three
	CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://$DIR/vault'`

const variantsKeepTheirTypes = `
	SELECT /*!40001 SQL_NO_CACHE */ v FROM t WHERE k IN (1, 2, 9) ORDER BY k => "12" 12 text
	SELECT v FROM t WHERE k = 1 => 12
	SELECT /*!40001 SQL_NO_CACHE */ v FROM t WHERE k = 1 => "12"
	SELECT k, v FROM t WHERE k < 4 INTO OUTFILE "file://$DIR/v_" FORMAT AS csv
	CREATE TABLE back (k INT, v VARIANT, n INT, s STRING, j JSON) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1
	INSERT INTO back (k, v) SELECT c1, c2 FROM local("file_path" = "v_*", "format" = "csv", "shared_storage" = "true")
	SELECT count(*) FROM back JOIN t USING (k) WHERE back.v = t.v => 3
	INSERT INTO back (k, v, j) SELECT 4, array_sort(collect_list(v)), [TRUE] FROM t WHERE k < 3
	SELECT v, j FROM back WHERE k = 4 => [12,"12"],[true]
	UPDATE back SET n = CAST(v AS INT) !! new value of column 'n'
	UPDATE back SET s = if(k = 1, '7', if(k = 2, ' ', 'x')), n = TRY_CAST(v AS INT)
	UPDATE back SET n = s + 1 !! from 'x'
	UPDATE back SET s = date(s) WHERE k = 3 !! from 'x'
	UPDATE back SET n = CASE WHEN k = 3 THEN abs(CAST(s AS INT)) ELSE n END !! from 'x'
	UPDATE back SET n = if(k = 3, s / 2, n) WHERE k = 3 !! from 'x'
	UPDATE back SET n = round(s) !! from 'x'
	UPDATE back SET s = date_format(s, '%Y') WHERE k = 3 !! from 'x'
	UPDATE back SET n = if(CAST(s AS INT) IS NULL, ifnull(CAST(s AS INT), 0), s / NULLIF(k - k, 0))
	UPDATE back SET n = CAST(s AS INT) * 2 WHERE k < 3
	SELECT n FROM back ORDER BY k => 14 NULL 0 0`

func TestVariant(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c, s := startForBackups(t, Options{Frontends: 1, Backends: 2}, dir)
	created(s, "d", `k INT, v VARIANT, INDEX i (v) USING INVERTED PROPERTIES ("parser" = "english")`, "DUPLICATE KEY(k) "+variantTable+")")
	s.script(variantQueries)
	s.script(strings.ReplaceAll(variantChanges, "$DIR", dir))
	if got := s.first("SELECT v['s'] FROM t WHERE v['n'] = ?", 9.5); !strings.Contains(got, "PUT") || strings.Contains(got, `"PUT"`) {
		t.Errorf("the binary protocol gives %s", got)
	}

	for _, change := range []string{"JSON", "VARIANT"} {
		s.exec("ALTER TABLE u MODIFY doc " + change)
		s.eventually(time.Minute, "SELECT DATA_TYPE FROM information_schema.columns WHERE TABLE_NAME = 'u' AND COLUMN_NAME = 'doc'", strings.ToLower(change))
		s.want("SELECT CAST(doc AS JSON) FROM u WHERE k > 1 ORDER BY k", `"7"`, `{"a":"three"}`)
	}

	s.exec("TRUNCATE TABLE t")
	load := c.streamLoader(t, 0)
	load(strings.NewReader(`{"k":1,"v":"12"} {"k":2,"v":12} {"k":3,"v":"[INFO] a\u00e9"} {"k":4,"v":"{\"a\": 1}"} {"k":5,"v":false} {"k":6,"v":null}`), "format", "json")
	load(strings.NewReader(`{"id":7,"a":2}`), "format", "json", "jsonpaths", `["$.id","$"]`, "columns", "k,v")
	load(strings.NewReader("8\t{\"a\" : 3}\n9\ttext\n10\t{\n"), "strict_mode", "false")
	s.script("SET group_commit = async_mode, read_own_writes = strict\nINSERT INTO t VALUES (12, '[2.0]')")
	load(strings.NewReader("11\t4"), "columns", "k,x,v=json_object('a',x+0)")
	s.want("SELECT CAST(v AS JSON) FROM t ORDER BY k", `"12"`, `12`, `"[INFO] aé"`, `{"a":1}`, `false`, `NULL`, `{"a":2,"id":7}`, `{"a":3}`, `"text"`, `NULL`, `{"a":4}`, `[2]`)

	s.exec("SET group_commit = off_mode")
	s.script(strings.ReplaceAll(variantsKeepTheirTypes, "$DIR", dir))
	s.refused("INSERT INTO t VALUES (1, '"+strings.Repeat("[", 101)+strings.Repeat("]", 101)+"')", "nests deeper than 100 levels")
	s.exec("TRUNCATE TABLE t")
	load(strings.NewReader(`{"a":1}`), "format", "json", "jsonpaths", `["$."]`, "columns", "v,k=v['a']")
	s.want("SELECT k, v FROM t", `1,{"a":1}`)
	// Half of a surrogate pair costs neither the row nor its document.
	const cut = `{"k":2,"v":{"a":"\ud83d"}} {"k":3,"v":["\ud83d\ude00"]}`
	load(strings.NewReader(cut), "format", "json", "max_filter_ratio", "1")
	load(strings.NewReader(cut), "format", "json", "max_filter_ratio", "1", "jsonpaths", `["$.k","$"]`)
	s.want("SELECT v FROM t WHERE k = 2 ORDER BY v['k'] IS NULL", "{\"k\":2,\"v\":{\"a\":\"\uFFFD\"}}", "{\"a\":\"\uFFFD\"}")

	checkRandomDocuments(t, c, s)

	const summary = "SELECT count(v), count(v['a']), count(DISTINCT v['b']), max(v['A']) FROM "
	want, _ := s.rows(summary + "t")
	s.job("BACKUP SNAPSHOT d.s TO r ON (t)")
	s.job("RESTORE SNAPSHOT d.s FROM r ON (t AS restored) PROPERTIES ('replication_num' = '1')")
	s.want(summary+"restored", want...)
}

// checkRandomDocuments asks a table whose files store other paths each and are split or whole, and one that stores none.
func checkRandomDocuments(t *testing.T, c *Cluster, s *session) {
	r := rand.New(rand.NewPCG(1, 0))
	s.exec("DROP TABLE t")
	s.exec("CREATE TABLE t (k INT, v VARIANT, at DATETIME) UNIQUE KEY(k) " + variantTable + ")")
	s.exec("CREATE TABLE whole (k INT, v VARIANT REPLACE) AGGREGATE KEY(k) " + variantTable + ")")
	for n, rows := range []int{200, 200, 200, 200, 200, 200, 200, 200, 200, 3} {
		var body bytes.Buffer
		next := blocktest.Documents(r)
		for i := range rows {
			at := fmt.Sprintf(`"2026-01-01T10:00:%02d"`, i%60)
			fmt.Fprintf(&body, `{"k":%d,"v":%s,"at":%s}`+"\n", 150*n+i, bytes.ReplaceAll(next(), []byte(`"a string that is not short"`), []byte(at)), at)
		}
		if n == 3 {
			s.exec("ALTER TABLE t SET ('split_variants' = 'true')")
		}
		c.streamLoader(t, 0)(&body, "format", "json")
	}
	s.exec("INSERT INTO whole SELECT k, v FROM t")
	path := func() (p string) {
		for range 1 + r.IntN(3)/2 {
			p += "['" + strings.ReplaceAll(blocktest.DocumentKeys[r.IntN(len(blocktest.DocumentKeys))], "'", "''") + "']"
		}
		return "v" + p
	}
	ask := func() {
		for _, form := range []string{
			"SELECT k, $1, $2, v FROM $T ORDER BY k",
			"SELECT $1, count(*), min($2), sum(CAST($2 AS INT)) FROM $T GROUP BY 1 ORDER BY 1",
			"SELECT k FROM $T WHERE $1 = 'x' OR $2 > 2 ORDER BY $1 DESC, k LIMIT 50",
			"SELECT count(*), count(b.$2) FROM (SELECT * FROM $T WHERE $1 IS NOT NULL) a LEFT JOIN $T b ON b.k = a.$2",
		} {
			for range 2 {
				query := strings.NewReplacer("$1", path(), "$2", path()).Replace(form)
				want, err := s.rows(strings.ReplaceAll(query, "$T", "whole"))
				if err != nil {
					t.Fatalf("%s: %v", query, err)
				}
				s.want(strings.ReplaceAll(query, "$T", "t"), want...)
			}
		}
	}
	ask()
	s.exec("ALTER TABLE t DROP COLUMN at")
	ask()
	partition := c.table(t, "d", "t").Partitions[0]
	for _, b := range c.BEs {
		b.Node.Engine.Visible(map[int64]int64{partition.ID: c.version(t, "d", "t")})
		for _, tablet := range partition.Tablets {
			for more := b.Node.Engine.Flush(t.Context(), tablet.ID) == nil; more; { // each backend has some of the tablets
				more, _ = b.Node.Engine.Compact(t.Context(), tablet.ID)
			}
		}
	}
	ask()
}
