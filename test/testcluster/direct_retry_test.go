package testcluster

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/meta/txn"
)

func TestRetriedDirectWrites(t *testing.T) {
	t.Parallel()
	o := directOptions(1, 2)
	o.DefaultLimits.Auto.MaxTables = 100
	c := startWith(t, o)
	for name, run := range map[string]func(*session, sender, sender){
		"rows": retriedRows, "removals": resentAfterRemoval, "bad rows": resentWithMoreGoodRows, "tokens": directTokens, "ids": documentsWithIDs, "crowd": retriedInACrowd,
		"points": mergedPoints, "layouts of points": layoutsOfPoints, "rewrite": retriedAcrossRewrite,
		"expiry":        func(s *session, a, b sender) { retriedAcrossExpiry(c, s, a, b) },
		"kept bad rows": retriedWithBadRows, "many loads": tokenOfManyLoads, "spared rows": resentBesideSparedRows,
		"other rows": func(s *session, a, b sender) { resentAsOtherRows(c, s, a, b) },
	} {
		t.Run(name, func(t *testing.T) {
			s := connect(t, c, 0)
			s.exec("SET read_own_writes = all")
			run(s, toBackend(t, c, 0), toBackend(t, c, 1))
		})
	}
}

// retriedRows sends each request through one backend, again through the same, and through another.
func retriedRows(s *session, a, b sender) {
	document := func(id, stamp string) string {
		return `{"index":{` + id + `}}` + "\n" + `{"message":"m"` + stamp + "}\n"
	}
	at := func(fraction string) string { return `,"@timestamp":"2026-01-02T03:04:05` + fraction + `Z"` }
	logs := func(records string) string {
		return `{"resourceLogs":[{"scopeLogs":[{"logRecords":[` + records + `]}]}]}`
	}
	const sums = "(time DATETIME(6) NOT NULL, v BIGINT SUM) AGGREGATE KEY(time) DISTRIBUTED BY HASH(time) BUCKETS 1"
	for i, tc := range []struct {
		name, path, table, body, create, want string
	}{
		{"points", "/write?db=DB", "t", "t v=1i 1000000000\nt v=1i 1000000000", "", "1"},
		{"points of an older table", "/write?db=DB", "t", "t v=1i 1000000000\nt v=1i 1000000000", "(time DATETIME(6)) DUPLICATE KEY(time)", "2"},
		{"a point without a time", "/write?db=DB&precision=h", "t", "t v=1i 1\nt v=1i", "", "4"},
		{"counts of one second", "/write?db=DB", "t", "t v=1i 1000000000", sums, "3"},
		{"a count of one nanosecond", "/write?db=DB", "t", "t v=1i 1000000001", sums, "1"},
		{"a line of a whole second", "/elasticsearch/DB/t/_bulk", "t", document("", at("")), "", "3"},
		{"lines of one millisecond", "/elasticsearch/DB/t/_bulk", "t", document("", at(".1")) + document("", at(".1")), "", "6"},
		{"lines of two milliseconds", "/elasticsearch/DB/t/_bulk", "t", document("", at(".1")) + document("", at(".2")), "", "2"},
		{"a line of one microsecond", "/elasticsearch/DB/t/_bulk", "t", document("", at(".000001")), "", "1"},
		{"a line without a time", "/elasticsearch/DB/t/_bulk", "t", document("", at(".000001")) + document("", ""), "", "6"},
		{"an id that is no key", "/elasticsearch/DB/t/_bulk", "t", document(`"_id":"a"`, at("")), "(time DATETIME(6)) DUPLICATE KEY(time)", "1"},
		{"a log record", "/otlp/DB/v1/logs", "otel_logs", logs(`{"timeUnixNano":"1000000001"}`), "", "1"},
		{"a log record without a time", "/otlp/DB/v1/logs", "otel_logs", logs(`{}`), "", "3"},
		{"a span", "/otlp/DB/v1/traces", "otel_traces", `{"resourceSpans":[{"scopeSpans":[{"spans":[{"startTimeUnixNano":"1000000000"}]}]}]}`, "", "1"},
	} {
		for _, mode := range []string{"async_mode", "sync_mode", "off_mode"} {
			if i > 1 && mode != "sync_mode" {
				continue
			}
			db := fmt.Sprint("retry", i, mode)
			if tc.create != "" {
				s.exec("CREATE DATABASE " + db)
				s.exec("CREATE TABLE " + db + ".t " + tc.create)
			}
			for _, w := range []sender{a, a, b} {
				if r := w.post(s.t.Context(), strings.Replace(tc.path, "DB", db, 1), strings.NewReader(tc.body), "group_commit", mode, "Content-Type", "application/json"); r.Code/100 != 2 {
					s.t.Errorf("%s: %d %s", tc.name, r.Code, r.Body)
				}
			}
			count := "count(*)"
			if tc.create == sums {
				count = "sum(v)"
			}
			s.want(fmt.Sprintf("SELECT %s /* %s */ FROM %s.%s", count, tc.name, db, tc.table), tc.want)
		}
	}
}

func mergedPoints(s *session, a, b sender) {
	const path = "/write?db=merged"
	a.want(path, "m,host=a,zone=x v=1i 1000\nm,host=b v=2i 1000", 204, "")
	s.exec("CREATE MATERIALIZED VIEW merged.total AS SELECT host, sum(v) AS v FROM merged.m GROUP BY host")
	for i, step := range []struct{ what, query, lines, want string }{
		{"a longer batch", "", "m,zone=x,host=a v=1i 1000\nm,host=b v=2i 1000\nm,host=b v=4i 2000", "3,7,NULL"},
		{"a correction", "", "m,host=b v=8i 1000", "3,13,NULL"},
		{"the first value again", "&rp=autogen", "m,host=b v=2i 1000", "3,7,NULL"},
		{"another field", "", "m,host=b w=1i 1000", "3,7,1"},
		{"two values in a request", "", "m,host=b v=0i,w=2i 2000\nm,host=b v=5i 2000", "3,8,3"},
		{"the next nanosecond", "", "m,host=b v=1i 1001", "4,9,3"},
		{"another tag", "", "m,host=b,zone=x v=1i 1000", "5,10,3"},
		{"another retention policy", "&rp=year", "m,host=b v=1i 1000", "6,11,3"},
	} {
		[]sender{b, a}[i%2].want(path+step.query, step.lines, 204, "")
		s.want("SELECT count(*), sum(v), sum("+map[bool]string{true: "w", false: "NULL"}[i > 2]+") /* "+step.what+" */ FROM merged.m", step.want)
	}
	s.want("SELECT host, v FROM merged.total ORDER BY 1", "a,1", "b,10")
	s.want("SELECT count(*) FROM information_schema.columns WHERE table_schema = 'merged' AND table_name = 'm'", "5")

	s.exec("INSERT INTO merged.m (time, host, v) SELECT time, host, v FROM merged.m WHERE host = 'a'")
	s.exec("DELETE FROM merged.m WHERE host = 'b'")
	a.want(path, "m,host=b v=2i 1000\nm,host=a,zone=x v=1i 1000", 204, "")
	s.want("SELECT host, v, w FROM merged.m ORDER BY 1", "a,1,NULL", "a,1,NULL", "b,2,NULL")

	// The points that a DELETE stores again are still merged with later ones.
	a.want(path, "m,host=c f=1 5000\nm,host=c f=2 6000\nm,host=d f=2 5000\nm,host=d f=1 6000", 204, "")
	s.exec("DELETE FROM merged.m WHERE f = 1")
	a.want(path, "m,host=c v=7i 6000", 204, "")
	s.want("SELECT host, f, v FROM merged.m WHERE host > 'b' ORDER BY 1", "c,2,7", "d,2,NULL")
}

func layoutsOfPoints(s *session, a, b sender) {
	const path, needs = "/write?db=laid", "merge_points needs a DUPLICATE KEY"
	var lines string
	for i := range 50 {
		lines += fmt.Sprintf("m v=1i %d\n", i*1000)
	}
	a.want(path, lines, 204, "")
	s.exec("CREATE TABLE laid.n LIKE laid.m")
	s.exec("CREATE TABLE laid.o (time DATETIME(6) WITH LOCAL TIME ZONE NOT NULL) DUPLICATE KEY(time) DISTRIBUTED BY RANDOM BUCKETS 5 PROPERTIES ('merge_points' = 'true')")
	s.exec("ALTER TABLE laid.m DISTRIBUTED BY RANDOM BUCKETS 3")
	s.eventually(time.Minute, "SELECT buckets_num FROM information_schema.table_options WHERE table_schema = 'laid' AND table_name = 'm'", "3")
	for _, table := range []string{"m", "n", "o"} {
		for _, w := range []sender{a, b, a} {
			w.want(path, strings.ReplaceAll(strings.ReplaceAll(lines, "m v", table+" x"), "1i", "2i"), 204, "")
		}
		s.want("SELECT count(*), sum(x) FROM laid."+table, "50,100")
	}
	s.want("SELECT count(v) FROM laid.m", "50")
	s.refused("ALTER TABLE laid.o DISTRIBUTED BY HASH(x) BUCKETS 2", needs)
	s.refused("ALTER TABLE laid.o MODIFY COLUMN time DATETIME WITH LOCAL TIME ZONE NOT NULL", needs)
	s.refused("CREATE TABLE laid.p (time DATETIME(6) NOT NULL) DUPLICATE KEY(time) PROPERTIES ('merge_points' = 'true')", needs)

	s.exec("CREATE TABLE laid.q (came DATETIME(6) WITH LOCAL TIME ZONE NOT NULL DEFAULT CURRENT_TIMESTAMP(6)) DUPLICATE KEY(came) PROPERTIES ('merge_points' = 'true')")
	a.want(path, strings.ReplaceAll(lines, "m v", "q v"), 204, "")
	s.want("SELECT count(*) FROM laid.q", "50")

	s.exec("TRUNCATE TABLE laid.n")
	s.exec("ALTER TABLE laid.n ADD COLUMN errors BIGINT NOT NULL DEFAULT 0")
	for _, w := range []sender{a, b} {
		w.want(path, "n errors=7i 1\nn v=2i 1", 204, "")
	}
	s.want("SELECT sum(errors), sum(v) FROM laid.n", "7,2")
}

// resentAfterRemoval sends a request again after each of some statements, and then once more. It must bring back just the rows that are gone.
func resentAfterRemoval(s *session, a, b sender) {
	const request = "m v=1i 1000000000\nm v=2i 2000000000\nm v=3i 86401000000000"
	var many strings.Builder // three such conditions are more than the frontends keep
	for i := range txn.MaxRemovalBytes / 10 {
		fmt.Fprint(&many, ",", 10+i)
	}
	for _, mode := range []string{"async_mode", "sync_mode", "off_mode"} {
		db := "resent_" + mode
		path := "/write?db=" + db
		s.exec("CREATE DATABASE " + db)
		s.exec("USE " + db)
		s.exec("CREATE TABLE m (time DATETIME(6) NOT NULL, v BIGINT, came DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6)) DUPLICATE KEY(time) AUTO PARTITION BY RANGE (date_trunc(time, 'day')) ()")
		a.want(path, request, 204, "", "group_commit", mode)
		for _, step := range []struct {
			statements string
			// partly says that they reach a partition of the request, and leave some of its rows.
			partly bool
		}{
			{"INSERT INTO m (time, v) VALUES ('1970-01-05', 0); DELETE FROM m PARTITION p19700105000000 WHERE v >= 0", false},
			{"ALTER TABLE m DROP PARTITION p19700105000000", false},
			{"ALTER TABLE m DROP PARTITION p19700101000000; RECOVER PARTITION p19700101000000 FROM m", false},
			{"ALTER TABLE m DROP PARTITION p19700101000000, DROP PARTITION p19700102000000; RECOVER PARTITION p19700102000000 FROM m", true},
			{"ALTER TABLE m DROP PARTITION p19700101000000, DROP PARTITION p19700102000000; RECOVER PARTITION p19700101000000 FROM m", true},
			{"DELETE FROM m WHERE v = 2; ALTER TABLE m DROP PARTITION p19700101000000; RECOVER PARTITION p19700101000000 FROM m", true},
			{"DELETE FROM m WHERE v = 7", true},
			{"DELETE FROM m WHERE v = 1", true},
			{"DELETE FROM m WHERE v = 1 OR v = 3", true},
			{"BEGIN; DELETE FROM m WHERE v % 2 = 0 AND v > 0; COMMIT", true},
			{"DELETE FROM m WHERE v = 2; DELETE FROM m WHERE v = 3", true},
			{"DELETE FROM m PARTITION p19700102000000 WHERE v > 0", true},
			{"BEGIN; DELETE FROM m WHERE v = 1; INSERT INTO m (time, v) VALUES ('1970-01-01 12:00', 0); COMMIT", true},
			{"TRUNCATE TABLE m", false},
			{fmt.Sprintf("BEGIN; DELETE FROM m WHERE v IN (1%s); DELETE FROM m WHERE v IN (2%[1]s); DELETE FROM m WHERE v IN (3%[1]s); COMMIT", &many), false},
			{"DELETE FROM m WHERE came < '$now'", false},
			{"INSERT OVERWRITE TABLE m SELECT * FROM m WHERE v = 0", false},
			{"TRUNCATE TABLE m PARTITION (p19700102000000)", true},
			{"ALTER TABLE m DROP PARTITION p19700101000000", true},
			{"ALTER TABLE m DROP PARTITION p19700102000000 FORCE", true},
		} {
			if step.partly && mode == "off_mode" { // its rows are streamed, so it stores all or none
				continue
			}
			now, _ := s.rows("SELECT CAST(now(6) AS STRING)")
			for statement := range strings.SplitSeq(step.statements, "; ") {
				s.exec(strings.ReplaceAll(statement, "$now", now[0]))
			}
			b.want(path, request, 204, "", "group_commit", mode)
			a.want(path, request, 204, "", "group_commit", mode)
			s.want(fmt.Sprintf("SELECT v /* %s: %.100s */ FROM m WHERE v > 0 ORDER BY 1", mode, step.statements), "1", "2", "3")
		}
	}
}

// resentBesideSparedRows deletes rows by a query, whose predicate also covers the other rows of their request.
func resentBesideSparedRows(s *session, a, b sender) {
	s.script("CREATE DATABASE spared\nUSE spared\nSET time_zone = 'Europe/Berlin'")
	tables := 0
	resend := func(definition string, values []string, conditions ...string) {
		tables++
		table := fmt.Sprint("t", tables)
		s.exec("CREATE TABLE " + table + " " + definition + " DISTRIBUTED BY HASH(time) BUCKETS 1")
		var request string
		for n, v := range values {
			request += fmt.Sprintf("{\"index\":{}}\n"+`{"@timestamp":"2026-01-02T00:00:00.00000%dZ","c":%s,"n":%d}`+"\n", 1+n%2, v, n)
		}
		path := "/elasticsearch/spared/" + table + "/_bulk"
		a.want(path, request, 200, `"errors":false`)
		for _, where := range conditions {
			for _, autocommit := range []string{"0", "1"} {
				s.exec("SET autocommit = " + autocommit)
				s.script("DELETE FROM " + table + " WHERE " + where + "\nCOMMIT")
				s.want("SELECT count(*) FROM "+table, "2")
				b.want(path, request, 200, `"errors":false`)
				s.want(fmt.Sprintf("SELECT n /* %s: %s */ FROM %s ORDER BY 1", definition, where, table), "0", "1", "2", "3")
			}
		}
	}
	for typ, v := range map[string][2]string{
		"BOOLEAN":                  {"true", "false"},
		"LARGEINT":                 {`"-170141183460469231731687303715884105727"`, "1"},
		"DECIMAL(9, 2)":            {"-1.5", "null"},
		"DECIMAL(38, 10)":          {"-1.5", "0.0000000001"},
		"FLOAT":                    {"0.1", "-3.4e38"},
		"DOUBLE":                   {"0.1", "-0.0"},
		"DATE":                     {`"0001-01-01"`, `"9999-12-31"`},
		"DATETIME(3)":              {`"2025-03-30 02:30:00.001"`, "null"},
		"TIMESTAMPTZ":              {`"2025-10-26 02:30:00+02:00"`, `"2025-10-26 02:30:00+01:00"`},
		"TIME(6)":                  {`"-838:59:59"`, `"00:00:00.000001"`},
		"CHAR(4)":                  {`""`, `"a "`},
		"STRING":                   {`"ß😀"`, "null"},
		"JSON":                     {`{"b": 1.0, "a": [null]}`, `"1"`},
		"VARIANT":                  {`{"b": 1.0, "a": [null]}`, `"text"`},
		"ARRAY<STRING>":            {"[]", `["a\"", null]`},
		"MAP<STRING, INT>":         {`{"b": 1, "a": null}`, "null"},
		"STRUCT<a: INT, b: FLOAT>": {`{"a": 1, "b": 0.1}`, `{"a": null, "b": 2}`},
	} {
		resend("(time DATETIME(6) NOT NULL, c "+typ+", n DOUBLE) DUPLICATE KEY(time)", []string{v[0], v[0], v[1], v[1]}, "n % 3 = 0 OR c IS NULL AND n < 0")
	}
	resend("(time DATETIME(6) NOT NULL, c STRUCT<y: INT>, n DOUBLE) DUPLICATE KEY(time)", []string{`{"y":1}`, `{"y":0}`, `{"y":0}`, `{"y":1}`}, "c.y = 1", "c.y = 1 AND n >= 0")
	values := []string{"1", "1", "2", "2"}
	resend("(time DATETIME(6) NOT NULL, c INT, n DOUBLE, came DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6)) DUPLICATE KEY(time)", values,
		"n IN (SELECT 0 UNION SELECT 3)", "n % 3 = 0 AND came IS NOT NULL")
	resend("(time DATETIME(6) NOT NULL, c INT, n DOUBLE SUM) AGGREGATE KEY(time, c)", values, "n % 3 = 0", "(c + microsecond(time)) % 2 = 0")
}

// resentAsOtherRows deletes rows by a value that a repeat of their request no longer has.
func resentAsOtherRows(c *Cluster, s *session, a, b sender) {
	s.exec("CREATE DATABASE refilled")
	s.exec("USE refilled")
	zone, _ := s.rows("SELECT @@global.time_zone")
	defer s.exec("SET GLOBAL time_zone = '" + zone[0] + "'")
	s.exec("SET GLOBAL time_zone = '+00:00'")
	for i, steps := range [][]string{
		{"ALTER TABLE $t ADD COLUMN level STRING; DELETE FROM $t WHERE level IS NULL"},
		{"ALTER TABLE $t RENAME COLUMN host origin; DELETE FROM $t WHERE origin = 'a'"},
		{"ALTER TABLE $t ADD COLUMN level STRING; DELETE FROM $t WHERE level IS NULL AND time < '2026-01-02'", "DELETE FROM $t WHERE level IS NULL AND time >= '2026-01-02'"},
		{"SET GLOBAL time_zone = '+08:00'; DELETE FROM $t WHERE time < '2026-01-02 01:00'"},
	} {
		table := fmt.Sprint("t", i)
		var request string
		for day := range 2 {
			request += fmt.Sprintf("{\"index\":{}}\n"+`{"@timestamp":"2026-01-0%dT00:00:00.000001Z","host":"a","level":"info"}`+"\n", day+1)
		}
		send := func(w sender) {
			for _, backend := range c.BEs { // SET GLOBAL does not wait for them
				must(s.t, backend.Node.Resolver.CatchUp(s.t.Context()))
			}
			w.want("/elasticsearch/refilled/"+table+"/_bulk", request, 200, `"errors":false`)
		}
		s.exec("CREATE TABLE " + table + " (time DATETIME(6) NOT NULL, host STRING, message STRING, doc VARIANT) DUPLICATE KEY(time) AUTO PARTITION BY RANGE (date_trunc(time, 'day')) ()")
		send(a)
		for _, statements := range steps {
			for statement := range strings.SplitSeq(statements, "; ") {
				s.exec(strings.ReplaceAll(statement, "$t", table))
			}
			send(b)
			send(a)
			s.want(fmt.Sprintf("SELECT count(*) /* %s */ FROM %s", statements, table), "2")
		}
	}
}

// retriedAcrossExpiry has the oldest row of a request expire between two tries.
func retriedAcrossExpiry(c *Cluster, s *session, a, b sender) {
	const path = "/write?db=aged"
	now := time.Now()
	request := fmt.Sprintf("m v=1i %d\nm v=2i %d\nm v=3i %d", now.AddDate(0, 0, -20).UnixNano(), now.AddDate(0, 0, -5).UnixNano(), now.UnixNano())
	s.exec("CREATE DATABASE aged")
	s.exec("CREATE TABLE aged.m (time DATETIME(6) NOT NULL, v BIGINT) DUPLICATE KEY(time) AUTO PARTITION BY RANGE (date_trunc(time, 'day')) () PROPERTIES ('ttl' = '30d')")
	a.want(path, request, 204, "")
	s.exec("ALTER TABLE aged.m SET ('ttl' = '2d')")
	c.FEs[0].Node.Retention.Round(s.t.Context(), time.Now())
	s.want("SELECT v FROM aged.m", "3")
	b.want(path, request, 400, "2 of 3 points rejected")
	s.want("SELECT v FROM aged.m", "3")
	s.exec("ALTER TABLE aged.m SET ('ttl' = '30d')")
	b.want(path, request, 204, "")
	s.want("SELECT v FROM aged.m ORDER BY 1", "1", "2", "3")

	late := fmt.Sprintf("m v=4i %d\nm v=5i %d", now.AddDate(0, 0, -40).UnixNano(), now.UnixNano())
	a.want(path, late, 400, "1 of 2 points rejected")
	s.exec("ALTER TABLE aged.m SET ('ttl' = '50d')")
	b.want(path, late, 204, "")
	s.want("SELECT count(*) FROM aged.m WHERE v = 4", "1")
}

func retriedAcrossRewrite(s *session, a, b sender) {
	const path, point = "/write?db=rewritten", "m v=1i 1000000000"
	s.exec("CREATE DATABASE rewritten")
	s.exec("CREATE TABLE rewritten.m (time DATETIME(6), v BIGINT) DUPLICATE KEY(time) DISTRIBUTED BY HASH(time) BUCKETS 1")
	a.want(path, point, 204, "")
	s.exec("ALTER TABLE rewritten.m DISTRIBUTED BY HASH(time) BUCKETS 3")
	s.eventually(time.Minute, "SELECT buckets_num FROM information_schema.table_options WHERE table_schema = 'rewritten'", "3")
	b.want(path, point, 204, "")
	s.want("SELECT v FROM rewritten.m", "1")
}

func retriedWithBadRows(s *session, a, b sender) {
	const path = "/write?db=flawed"
	for _, w := range []sender{a, a, b} {
		w.want(path, "m v=1i 1000\nm v=open 2000", 400, "1 of 2")
		w.want(path, "m v=1i 1000\nm v=shut 2000", 400, "1 of 2")
		w.want(path, "m v=1i\nm v=untimed", 400, "1 of 2")
		w.want(path, "m v=1i\nm v=named", 400, "1 of 2", "Idempotency-Key", "k")
	}
	s.want("SELECT line, count(*) FROM flawed.m$rejected GROUP BY 1 ORDER BY 1", "m v=named,1", "m v=open 2000,1", "m v=shut 2000,1", "m v=untimed,3")
}

// tokenOfManyLoads sends more rows than one table lease may compare with the stored ones.
func tokenOfManyLoads(s *session, a, b sender) {
	const path, rows = "/write?db=pieces", 8000
	s.exec("CREATE DATABASE pieces")
	s.exec("CREATE TABLE pieces.m (time DATETIME(6) NOT NULL, a INT, b INT, c INT, d INT, e INT, f INT, g INT, h INT, i INT, PRIMARY KEY (time))")
	var lines strings.Builder
	for i := range rows {
		fmt.Fprintf(&lines, "m a=1i %d000000000\n", i+1)
	}
	for _, w := range []sender{a, b} {
		w.want(path, lines.String(), 204, "", "Idempotency-Key", "k")
		s.want("SELECT count(*) FROM pieces.m", fmt.Sprint(rows))
	}
}

func resentWithMoreGoodRows(s *session, a, _ sender) {
	const path, points = "/write?db=fixed", "m v=1i 1000000000\nm v=1000i 2000000000"
	s.exec("CREATE DATABASE fixed")
	s.exec("CREATE TABLE fixed.m (time DATETIME(6), v TINYINT) DUPLICATE KEY(time)")
	a.want(path, points, 400, "1 of 2 points rejected")
	a.want(path, points, 400, "1 of 2 points rejected")
	s.want("SELECT v FROM fixed.m", "1")
	s.exec("ALTER TABLE fixed.m MODIFY COLUMN v INT")
	a.want(path, points, 204, "")
	s.want("SELECT max(v) FROM fixed.m", "1000")
}

func directTokens(s *session, a, b sender) {
	const path = "/write?db=named"
	a.want(path, "m v=1i\nn v=1i", 204, "", "group_commit_token", "first")
	b.want(path, "m v=1i\nn v=1i", 204, "", "Idempotency-Key", "first")
	b.want(path, "m v=1i", 204, "", "group_commit_token", "first", "group_commit_token_number", "2")
	b.want(path, "m v=2i", 409, "with other rows", "Idempotency-Key", "first")
	b.want(path, "m v=2i", 400, "1 to 128 bytes", "Idempotency-Key", "")
	s.want("SELECT (SELECT sum(v) FROM named.m), (SELECT sum(v) FROM named.n)", "2,1")

	const bulk = "/elasticsearch/named/doors/_bulk"
	update := func(state string) string {
		return `{"update":{"_id":"front"}}` + "\n" + `{"doc":{"message":"` + state + `"},"doc_as_upsert":true}` + "\n"
	}
	a.want(bulk, update("open"), 200, `"errors":false`, "Idempotency-Key", "opened")
	a.want(bulk, update("locked"), 200, `"errors":false`)
	b.want(bulk, update("open"), 200, `"errors":false`, "Idempotency-Key", "opened")
	b.want(bulk, update("ajar"), 409, "with other rows", "Idempotency-Key", "opened")
	s.want("SELECT message FROM named.doors", "locked")
}

func documentsWithIDs(s *session, a, b sender) {
	stamp := time.Now().UTC().Format(time.RFC3339)
	door := func(state string) string {
		return `{"index":{"_id":"front"}}` + "\n" + `{"@timestamp":"` + stamp + `","message":"` + state + `"}` + "\n"
	}
	s.exec("CREATE DATABASE expiring PROPERTIES ('ttl' = '7d')")
	for _, db := range []string{"lasting", "expiring"} {
		for i, state := range []string{"open", "locked", "open"} {
			[]sender{a, b}[i%2].want("/elasticsearch/"+db+"/doors/_bulk", door(state), 200, `"errors":false`)
		}
		a.want("/elasticsearch/"+db+"/doors/_bulk", strings.Repeat(`{"index":{}}`+"\n"+`{"message":"no id"}`+"\n", 2), 200, `"errors":false`)
		for _, w := range []sender{a, b} {
			path, line := "/elasticsearch/"+db+"/doors/_bulk", `{"create":{}}`+"\n"+`{"@timestamp":"`+stamp
			w.want(path, strings.Repeat(strings.TrimSuffix(line, "Z")+`.000001Z","message":"precise"}`+"\n", 2), 200, `"errors":false`)
			w.want(path, strings.Replace(door("open"), "index", "create", 1)+line+`","message":"named"}`, 200, `"status":201`, "Idempotency-Key", "k")
			w.want("/elasticsearch/"+db+"/untimed/_bulk", `{"index":{"_id":"a"}}`+"\n{}", 200, `"errors":false`)
		}
		s.want("SELECT message FROM "+db+".doors ORDER BY 1", "named", "no id", "no id", "open", "precise", "precise")
		s.want("SELECT count(*) FROM "+db+".untimed", "1")
	}
	s.want("SELECT table_schema FROM information_schema.partitions WHERE table_name = 'doors' AND partition_expression IS NOT NULL GROUP BY 1", "expiring")
}

// retriedInACrowd has the tries of a request meet in one shared load or group, beside rows without tokens.
func retriedInACrowd(s *session, a, b sender) {
	const requests = 40
	s.exec("CREATE DATABASE crowd")
	s.exec("CREATE TABLE crowd.m (time DATETIME(6), v BIGINT) DUPLICATE KEY(time)")
	for round, mode := range []string{"async_mode", "sync_mode"} {
		var all sync.WaitGroup
		for i := range requests {
			for _, w := range []sender{a, a, b} {
				all.Go(func() {
					w.want("/write?db=crowd", fmt.Sprintf("m v=%di %d\nm v=%[1]di %[2]d", 1+i, 2+round), 204, "", "group_commit", mode)
				})
			}
			all.Go(func() { a.want("/write?db=crowd", "m v=-1i", 204, "", "group_commit", mode) })
		}
		all.Wait()
	}
	s.want("SELECT sum(v > 0), sum(greatest(v, 0)), sum(v < 0) FROM crowd.m", fmt.Sprintf("%d,%d,%d", 4*requests, 2*requests*(requests+1), 2*requests))
}
