package testcluster

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestRetriedDirectWrites(t *testing.T) {
	t.Parallel()
	o := directOptions(1, 2)
	o.DefaultLimits.Auto.MaxTables = 100
	c := startWith(t, o)
	for name, run := range map[string]func(*session, sender, sender){
		"rows": retriedRows, "removals": resentAfterRemoval, "bad rows": resentWithMoreGoodRows, "tokens": directTokens, "ids": documentsWithIDs, "crowd": retriedInACrowd,
		"points": mergedPoints, "layouts of points": layoutsOfPoints,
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

func resentAfterRemoval(s *session, a, b sender) {
	const path, point = "/write?db=resent", "m v=1i 1000000000"
	s.exec("CREATE DATABASE resent")
	s.exec("CREATE TABLE resent.m (time DATETIME(6) NOT NULL, v BIGINT) DUPLICATE KEY(time) AUTO PARTITION BY RANGE (date_trunc(time, 'day')) ()")
	a.want(path, point, 204, "")
	for _, statements := range []string{
		"DELETE FROM resent.m WHERE v = 1",
		"BEGIN; DELETE FROM resent.m WHERE v = 1; INSERT INTO resent.m VALUES ('1970-01-01 12:00', 2); COMMIT",
		"TRUNCATE TABLE resent.m",
		"INSERT OVERWRITE TABLE resent.m SELECT * FROM resent.m WHERE v = 2",
		"ALTER TABLE resent.m DROP PARTITION p19700101000000",
	} {
		for statement := range strings.SplitSeq(statements, "; ") {
			s.exec(statement)
		}
		b.want(path, point, 204, "")
		a.want(path, point, 204, "")
		s.want("SELECT count(*) /* "+statements+" */ FROM resent.m WHERE v = 1", "1")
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
