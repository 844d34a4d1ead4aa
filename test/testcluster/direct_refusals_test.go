package testcluster

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/prometheus/prometheus/prompb"
)

// oneRow is a request of some protocol with one row.
type oneRow struct {
	protocol, path, table, timeColumn string
	body                              func(at time.Time) string
	stored                            int
	headers                           []string
}

var rowOfEachProtocol = []oneRow{
	{"influx", "/write?db=DB", "m", "time", func(at time.Time) string { return fmt.Sprint("m v=1 ", at.UnixNano()) }, 204, nil},
	{"otlp", "/otlp/DB/v1/logs", "otel_logs", "timestamp", func(at time.Time) string {
		return fmt.Sprintf(`{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"timeUnixNano":"%d","severityNumber":9,"body":{"stringValue":"a"}}]}]}]}`, at.UnixNano())
	}, 200, []string{"Content-Type", "application/json"}},
	{"bulk", "/elasticsearch/DB/app/_bulk", "app", "time", func(at time.Time) string {
		return fmt.Sprintf("{\"index\":{}}\n{\"@timestamp\":%q,\"message\":\"a\",\"n\":1}\n", at.Format(time.RFC3339))
	}, 200, nil},
	{"prometheus", "/prometheus/DB/api/v1/write", "samples", "time", func(at time.Time) string {
		message, _ := (&prompb.WriteRequest{Timeseries: []prompb.TimeSeries{{
			Labels: []prompb.Label{{Name: "__name__", Value: "m"}}, Samples: []prompb.Sample{{Timestamp: at.UnixMilli(), Value: 1}},
		}}}).Marshal()
		return string(s2.EncodeSnappy(nil, message))
	}, 204, nil},
}

func (r oneRow) send(w sender, db string, at time.Time, status int, answer string) {
	w.t.Helper()
	w.want(strings.Replace(r.path, "DB", db, 1), r.body(at), status, answer, r.headers...)
}

// refusalCount returns the value of a node's counter, or "" if it has none.
func refusalCount(metrics http.Handler, protocol, reason string) string {
	w := httptest.NewRecorder()
	metrics.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	_, rest, _ := strings.Cut(w.Body.String(), fmt.Sprintf("dorisgo_direct_write_refusals_total{protocol=%q,reason=%q} ", protocol, reason))
	count, _, _ := strings.Cut(rest, "\n")
	return count
}

// awaitNotices waits until so many of the cluster's notices match a pattern.
func (s *session) awaitNotices(want int, pattern string) {
	s.t.Helper()
	var rows []string
	if !poll(s.t, time.Minute, func() bool {
		rows, _ = s.rows("SHOW PROC '/cluster_health/notices'")
		return len(regexp.MustCompile(pattern).FindAllString(strings.Join(rows, "\n"), -1)) == want
	}) {
		s.t.Errorf("want %d notices with %q, got %q", want, pattern, rows)
	}
}

// Each case breaks the writes of a working sender. The sender must be told to retry, and its retry must store the row once.
func TestSendersRetryUntilAnOperatorActs(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	const (
		all    = "influx otlp bulk prometheus"
		manual = "DROP TABLE TBL\nCREATE TABLE TBL (COLUMNS) DUPLICATE KEY(name) PARTITION BY RANGE(TIME) (PARTITION old VALUES LESS THAN ('2020-01-01')) DISTRIBUTED BY RANDOM BUCKETS 1"
		// These suit Prometheus, and the other protocols add what they lack.
		columns = "name VARCHAR(1024), id BIGINT, TIME DATETIME(3) WITH LOCAL TIME ZONE NOT NULL, value DOUBLE, histogram STRING"
	)
	counts := map[string]int{}
	for i, tt := range []struct{ protocols, harm, answer, reason, fix string }{
		{"prometheus", "ALTER TABLE TBL DROP COLUMN histogram", "needs the column histogram", "table_mismatch", "ALTER TABLE TBL ADD COLUMN histogram STRING"},
		{"prometheus", "ALTER TABLE TBL RENAME COLUMN value reading", "needs the column value", "table_mismatch", "ALTER TABLE TBL RENAME COLUMN reading value"},
		{all, "DROP TABLE TBL\nCREATE VIEW TBL AS SELECT 1", "is a view", "cannot_create", "DROP VIEW TBL"},
		{"influx otlp bulk", "ALTER TABLE TBL RENAME COLUMN TIME at", "[at]", "table_mismatch", "ALTER TABLE TBL DROP COLUMN TIME\nALTER TABLE TBL RENAME COLUMN at TIME"},
		{"otlp", "ALTER TABLE TBL DROP COLUMN severity_number\nALTER TABLE TBL ADD COLUMN severity_number STRING", "field type conflict", "table_mismatch", "ALTER TABLE TBL DROP COLUMN severity_number"},
		{"otlp prometheus", "DROP TABLE TBL\nCREATE TABLE TBL (COLUMNS, site INT NOT NULL) DUPLICATE KEY(name)", "[site]", "table_mismatch", "ALTER TABLE TBL DROP COLUMN site"},
		{"influx", "REVOKE ALTER_PRIV ON DB.* FROM DB\nALTER TABLE TBL DROP COLUMN v", "ALTER command denied", "cannot_create", "GRANT ALTER_PRIV ON DB.* TO DB"},
		{"bulk", "REVOKE ALTER_PRIV ON DB.* FROM DB\nALTER TABLE TBL DROP COLUMN doc", "ALTER command denied", "cannot_create", "GRANT ALTER_PRIV ON DB.* TO DB"},
		{all, "REVOKE CREATE_PRIV ON DB.* FROM DB\nDROP TABLE TBL", "CREATE command denied", "cannot_create", "GRANT CREATE_PRIV ON DB.* TO DB"},
		{all, manual, "no partition", "no_partition", "ALTER TABLE TBL ADD PARTITION rest VALUES LESS THAN MAXVALUE"},
		{all, "DROP TABLE TBL\nCREATE TABLE other (k INT)\nALTER DATABASE DB SET REPLICA QUOTA 1", "REPLICA QUOTA", "quota", "ALTER DATABASE DB SET REPLICA QUOTA 1000"},
	} {
		for _, r := range rowOfEachProtocol {
			if !strings.Contains(tt.protocols, r.protocol) {
				continue
			}
			db := fmt.Sprint(r.protocol, i)
			t.Run(db, func(t *testing.T) {
				s, w := connect(t, c, 0), toFrontend(t, c, 0)
				fill := func(text string) string {
					text = strings.NewReplacer("TBL", r.table, "DB", db, "COLUMNS", columns).Replace(text)
					return regexp.MustCompile(`\bTIME\b( ZONE)?`).ReplaceAllStringFunc(text, func(word string) string {
						return map[string]string{"TIME": r.timeColumn, "TIME ZONE": word}[word]
					})
				}
				s.script(fill("CREATE DATABASE DB\nUSE DB\nCREATE USER DB\nGRANT LOAD_PRIV, CREATE_PRIV, ALTER_PRIV ON DB.* TO DB"))
				w.user = db
				r.send(w, db, time.Now(), r.stored, "")
				s.script(fill("TRUNCATE TABLE TBL\n" + tt.harm))
				for range 3 {
					r.send(w, db, time.Now(), 503, tt.answer)
				}
				counts[r.protocol+tt.reason] += 3
				if got := refusalCount(c.FEs[0].Node.Metrics(true), r.protocol, tt.reason); got != fmt.Sprint(counts[r.protocol+tt.reason]) {
					t.Errorf("the counter is at %q, want %d", got, counts[r.protocol+tt.reason])
				}
				s.awaitNotices(1, fill("direct writes to table DB.TBL keep being refused .*")+regexp.QuoteMeta(tt.answer))
				s.script(fill(tt.fix))
				r.send(w, db, time.Now(), r.stored, "")
				s.want(fill("SELECT count(*) FROM TBL"), "1")
				if kept := s.outcome(fill("SELECT count(*) FROM TBL$rejected")); kept != "[0]" && !strings.Contains(kept, "$rejected") {
					t.Errorf("the retries have left bad rows: %s", kept)
				}
				s.awaitNotices(0, "keep being refused")
				s.exec("DROP DATABASE " + db + " FORCE")
			})
		}
	}
}

// The answer to a point that does not fit its table names a fix, and that fix works.
func TestAMisfitNamesItsFix(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	s, w := connect(t, c, 0), toFrontend(t, c, 0)
	s.script("CREATE DATABASE d\nUSE d")
	const (
		tagFix  = "the column is INT: a tag is always a string, so send it as a field, or change the column to VARCHAR"
		timeFix = "the NOT NULL column ts gets no value: make it nullable, or name it time if it is meant for the sender's time"
		toText  = "ALTER TABLE m MODIFY COLUMN id VARCHAR(255)"
	)
	for _, tt := range []struct {
		columns     string
		status      int
		answer, fix string
	}{
		{"time DATETIME NOT NULL, id INT", 400, tagFix, toText},
		{"ts DATETIME NOT NULL, id INT", 503, tagFix + "; " + timeFix, "ALTER TABLE m RENAME COLUMN ts time\n" + toText},
		{"ts DATETIME NOT NULL, id STRING", 503, timeFix, "ALTER TABLE m MODIFY COLUMN ts DATETIME NULL"},
		{"time INT, id STRING", 503, "the column is INT: the protocol decides this column's type, so rename or drop the column", "ALTER TABLE m RENAME COLUMN time old"},
	} {
		s.exec("CREATE TABLE m (k INT, " + tt.columns + ", v DOUBLE) DUPLICATE KEY(k)")
		w.want("/write?db=d", "m,id=7 v=1", tt.status, tt.answer)
		s.script(tt.fix)
		if strings.Contains(tt.fix, "MODIFY") {
			s.jobEnds("SHOW ALTER TABLE COLUMN", "FINISHED")
		}
		w.want("/write?db=d", "m,id=7 v=1", 204, "")
		s.want("SELECT id, v FROM m", "7,1")
		s.exec("DROP TABLE m FORCE")
	}
}

// A retry must neither repeat stored rows, nor be asked for rows that no operator would make room for.
func TestBlockedRowsBesideOthers(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	s, w := connect(t, c, 0), toFrontend(t, c, 0)
	const path = "/write?db=d&precision=s"
	w.want(path, "a v=1\nb v=1", 204, "")
	s.script(`USE d
		CREATE USER u
		GRANT LOAD_PRIV ON d.* TO u
		CREATE TABLE days (time DATETIME, v DOUBLE) DUPLICATE KEY(time) PARTITION BY RANGE(time) (PARTITION p VALUES [('2020-01-01'), ('2020-01-02')))`)
	w.user = "u"
	for _, mode := range []string{"sync_mode", "async_mode", "off_mode"} {
		w.want(path, "a w=1\nb w=1\nnew v=1\ndays v=1", 503, "ALTER command denied", "group_commit", mode)
	}
	w.want(path, "a w=2\nb v=2", 400, "partial write: 1 of 2")
	s.want("SELECT line FROM a$rejected", "a w=2")
	s.want("SELECT count(*), (SELECT count(*) FROM b$rejected) FROM b", "2,0")
	for _, wrongClock := range []int64{1, time.Now().Unix() + 30*86400} {
		w.want(path, fmt.Sprint("days v=1 ", wrongClock), 400, "no partition")
	}

	// Shippers send single documents again, and nothing else meanwhile.
	w.user = "root"
	w.items("d/app", "201", `index - {"n":1}`)
	w.user = "u"
	doc := func(index, fields string) string {
		return fmt.Sprintf("{\"index\":{\"_index\":%q}}\n{%s}\n", index, fields)
	}
	const bulk = "/elasticsearch/d/_bulk"
	w.want(bulk, doc("new", ""), 503, "CREATE command denied")
	w.want(bulk, doc("app", "")+doc("new", ""), 200, `"status":201}},{"index":{"_index":"new","status":400`)
	w.want(bulk, doc("new", ""), 200, `"_index":"new","status":400`)
	if got := refusalCount(c.FEs[0].Node.Metrics(true), "bulk", "cannot_create"); got != "3" {
		t.Errorf("the counter is at %q", got)
	}
	s.script("REVOKE LOAD_PRIV ON d.* FROM u\nGRANT LOAD_PRIV ON d.app TO u")
	w.want(bulk, doc("a", ""), 200, `"_index":"a","status":400`)
	w.alone().want(bulk, doc("a", ""), 403, "LOAD command denied")
	s.script("CREATE TABLE orders (id INT) UNIQUE KEY(id) DISTRIBUTED BY HASH(id)\nCREATE USER v\nGRANT LOAD_PRIV ON d.* TO v")
	w.user = "v"
	w.want(bulk, doc("orders", `"id":1`)+doc("orders", `"id":2,"more":1`), 200, `"status":201}},{"index":{"_index":"orders","status":429`)
}

func TestTheStatusHasTheRefusalsOfEveryNode(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(2, 1))
	s := connect(t, c, 0)
	nodes := []sender{toFrontend(t, c, 0), toFrontend(t, c, 1), toBackend(t, c, 0)}
	metrics := []http.Handler{c.FEs[0].Node.Metrics(true), c.FEs[1].Node.Metrics(true), c.BEs[0].Node.Metrics.Handler()}
	s.exec("CREATE DATABASE shared")
	for i, w := range nodes {
		db := fmt.Sprint("d", i)
		s.exec("CREATE DATABASE " + db)
		w.user = "newcomer"
		for range 3 {
			w.want("/write?db="+db, "m v=1", 401, "")
			w.want("/write?db=shared", "m v=1", 401, "")
		}
		if got := refusalCount(metrics[i], "influx", "login"); got != "6" {
			t.Errorf("node %d has counted %q", i, got)
		}
	}
	s.awaitNotices(3, `direct writes to database d\d keep being refused \(last from 192.0.2.1, .*newcomer`)
	s.awaitNotices(1, "database shared")
	s.want("SHOW PROC '/cluster_health/problems'")
	s.script("CREATE USER newcomer\nGRANT ALL ON *.* TO newcomer")
	for i, w := range nodes {
		w.user = "newcomer"
		w.want(fmt.Sprint("/write?db=d", i), "m v=1", 204, "")
	}
	s.awaitNotices(0, `database d\d`)
}

func TestRowsThatArriveExpired(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	s, w, now := connect(t, c, 0), toFrontend(t, c, 0), time.Now()
	for _, r := range rowOfEachProtocol {
		status := map[int]int{204: 400, 200: 200}[r.stored] // the others report bad rows in the body
		s.exec("CREATE DATABASE " + r.protocol + " PROPERTIES ('ttl' = '30d')")
		r.send(w, r.protocol, now.AddDate(0, 0, -29), r.stored, "")
		r.send(w, r.protocol, now.AddDate(0, 0, -40), status, "older than the table's")
		r.send(w, r.protocol, time.UnixMilli(now.Unix()), status, "older than the table's")
		if got := s.text("SHOW PARTITIONS FROM " + r.protocol + "." + r.table); strings.Contains(got, "1970-") {
			t.Errorf("%s has made the partitions %s", r.protocol, got)
		}
	}

	const table = " (time DATETIME NOT NULL, v DOUBLE) DUPLICATE KEY(time) "
	const auto = table + "AUTO PARTITION BY RANGE (date_trunc(time, 'day')) () DISTRIBUTED BY RANDOM BUCKETS 1"
	s.script(`CREATE DATABASE rules
		USE rules
		CREATE TABLE forever` + auto + `
		CREATE TABLE counted` + auto + ` PROPERTIES ('partition.retention_count' = '1')
		CREATE TABLE dynamic` + table + `PARTITION BY RANGE(time) () PROPERTIES ('dynamic_partition.time_unit' = 'DAY', 'dynamic_partition.start' = '-2', 'dynamic_partition.end' = '1', 'dynamic_partition.prefix' = 'p')`)
	point := func(table string, days int) string {
		return fmt.Sprintln(table, "v=1", now.AddDate(0, 0, days).UnixNano())
	}
	w.want("/write?db=rules", point("forever", -9000)+point("counted", -3), 204, "")
	w.want("/write?db=rules", point("counted", -20), 400, "older than the table's retention")
	w.want("/write?db=rules", point("dynamic", -5), 400, "older than the table's retention")

	s.script(`CREATE TABLE days (day DATE PRIMARY KEY) AUTO PARTITION BY RANGE (date_trunc(day, 'day')) () PROPERTIES ('ttl' = '30d')
		INSERT INTO days VALUES (curdate())`)
	for _, write := range []string{"INSERT INTO days VALUES ('2020-01-01')", "INSERT INTO days SELECT day - INTERVAL 1 YEAR FROM days", "UPDATE days SET day = '2020-01-01' WHERE day > '2020-01-01'"} {
		s.refused(write, "older than the table's retention")
	}
}
