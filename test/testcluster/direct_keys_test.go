package testcluster

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// keyCase sends two rows with the same key to a table. Each row has its number in the column v, or an OTLP column.
type keyCase struct {
	name, table string
	// protocol is influx, bulk, or a signal of OTLP.
	protocol, first, second string
	// refusal is a part of the answer to the second row, or "" if that row is stored. kept is the sum of the stored numbers.
	refusal, kept string
}

const (
	lastValues  = "(k VARCHAR(9), probe VARCHAR(9), v DOUBLE) UNIQUE KEY(k, probe)"
	lastMerged  = "(k VARCHAR(9), probe VARCHAR(9), v DOUBLE REPLACE_IF_NOT_NULL) AGGREGATE KEY(k, probe)"
	timedValues = "(k VARCHAR(9), time DATETIME(6), v DOUBLE) UNIQUE KEY(k, time)"
	timedMerged = "(k VARCHAR(9), time DATETIME(6) WITH LOCAL TIME ZONE, v DOUBLE REPLACE_IF_NOT_NULL) AGGREGATE KEY(k, time)"
	dailyValues = "(k VARCHAR(9), time DATE, version VARCHAR(9), v DOUBLE) UNIQUE KEY(k, time)"
	readValues  = "(k VARCHAR(9), read_at DATETIME, v DOUBLE) UNIQUE KEY(k, read_at)"
	readTotals  = "(k VARCHAR(9), read_at DATETIME, v DOUBLE SUM) AGGREGATE KEY(k, read_at)"
	fixedValues = "(k VARCHAR(9), at DATETIME DEFAULT '2000-01-01', v DOUBLE) UNIQUE KEY(k, at)"
	todayValues = "(k VARCHAR(9), day DATE DEFAULT CURRENT_DATE, v DOUBLE) UNIQUE KEY(k, day)"
	keyedOrders = "(k VARCHAR(9), order_no INT, v DOUBLE) UNIQUE KEY(k, order_no)"
	usualOrders = "(k VARCHAR(9), order_no INT DEFAULT '0', v DOUBLE) UNIQUE KEY(k, order_no)"
	orderTotals = "(k VARCHAR(9), order_no INT, v DOUBLE SUM, time DATETIME REPLACE, doc VARIANT REPLACE) AGGREGATE KEY(k, order_no)"
	keyedGauges = "(k INT DEFAULT '0', timestamp DATETIME(6)) UNIQUE KEY(k, timestamp)"
)

// localNoon is today's noon in the time zone that the keyCases run in.
var localNoon = time.Now().UTC().Truncate(time.Hour)

var keyCases = []keyCase{
	{"time of another name", readValues, "influx", " v=1 1", " v=2 2", "RENAME COLUMN `read_at` `time`", "NULL"},
	{"time of another name in totals", readTotals, "influx", " v=1 1", " v=2 2", "RENAME COLUMN", "NULL"},
	{"time sent as a field", readValues, "influx", ` v=1,read_at="2024-01-01" 1`, ` v=2,read_at="2024-01-02" 1`, "", "3"},
	{"time as a number", "(k VARCHAR(9), ts BIGINT, v DOUBLE) UNIQUE KEY(k, ts)", "influx", " v=1 1", " v=2 2", "column_name[ts]", "1"},
	{"constant time", fixedValues, "influx", " v=1 1", " v=2 2", "column_name[at]", "1"},
	{"open end", "(k VARCHAR(9), till DATE DEFAULT '9999-12-31', v DOUBLE) UNIQUE KEY(k, till)", "influx", " v=1 1", " v=2 2", "", "2"},
	{"backfill under today's date", todayValues, "influx", " v=1 1", " v=2 86401", "column_name[day]", "1"},
	{"end of yesterday", todayValues, "influx", " v=1", fmt.Sprint(" v=2 ", localNoon.Unix()-12*3600-1), "column_name[day]", "1"},
	{"start of today", todayValues, "influx", " v=1", fmt.Sprint(" v=2 ", localNoon.Unix()-12*3600), "", "2"},
	{"start of tomorrow", todayValues, "influx", " v=1", fmt.Sprint(" v=2 ", localNoon.Unix()+12*3600), "column_name[day]", "1"},
	{"last of today", todayValues, "influx", " v=1", " v=2", "", "2"},
	{"second time", "(k VARCHAR(9), time DATETIME, built DATE, v DOUBLE) UNIQUE KEY(k, time, built)", "influx", " v=1 1", " v=2 2", "", "3"},
	{"no such tag", lastValues, "influx", " v=1 1", " v=2 2", "", "2"},
	{"no such tag, but new readings", lastValues, "influx", ",probe=p v=0 1\nt,k=a v=1,w=1,s=\"a\" 1", ` v=2,w=2,s="b" 2`, "", "2"},
	{"no such tag when merging", lastMerged, "influx", ",host=h v=1,w=1 1", ",host=h v=2,w=2 2", "", "2"},
	{"tag of another name", lastValues, "influx", ",sensor=a v=1 1", ",sensor=b v=2 2", "whose sensor is different", "1"},
	{"tag of another name when merging", lastMerged, "influx", ",sensor=a v=1 1", ",sensor=b v=2 2", "whose sensor is different", "1"},
	{"field of another name", keyedOrders, "influx", " v=1,orderNo=1i 1", " v=2,orderNo=2i 2", "whose orderNo is different", "1"},
	{"number for a tag that no series has", lastValues, "influx", " v=1,channel=1i 1", " v=2,channel=2i 2", "whose channel is different", "1"},
	{"key as a float", lastValues, "influx", " v=1,probeNo=1 1", " v=2,probeNo=2 2", "whose probeNo is different", "1"},
	{"misspelled field with a default", usualOrders, "influx", " v=1,orderNo=1i 1", " v=2,orderNo=2i 2", "whose orderNo is different", "1"},
	{"new field with a default", usualOrders, "influx", " v=1,order_size=1i 1", " v=2,order_size=2i 2", "", "2"},
	{"misspelled field only in the first", keyedOrders, "influx", " v=1,orderNo=1i 1", " v=2 2", "whose orderNo is different", "1"},
	{"time with a unit", "(k VARCHAR(9), EPOCH_MILLIS BIGINT, v DOUBLE) UNIQUE KEY(k, EPOCH_MILLIS)", "influx", " v=1 1", " v=2 2", "column_name[EPOCH_MILLIS]", "1"},
	{"time of day", "(k VARCHAR(9), slot TIME, v DOUBLE) UNIQUE KEY(k, slot)", "influx", " v=1 1", " v=2 2", "column_name[slot]", "1"},
	{"tag outside", timedValues, "influx", ",probe=a v=1 1", ",probe=b v=2 1", "ADD COLUMN `probe`", "1"},
	{"tag outside when merging", timedMerged, "influx", ",probe=a v=1 1", ",probe=b v=2 1", "ADD COLUMN `probe`", "1"},
	{"tag only in the first", timedValues, "influx", ",probe=a v=1 1", " v=2 1", "ADD COLUMN `probe`", "1"},
	{"tag only in the second", timedMerged, "influx", " v=1 1", ",probe=a v=2 1", "ADD COLUMN `probe`", "1"},
	{"tag that the key implies", timedValues, "influx", ",region=a v=1 1", ",region=a v=2 1", "", "2"},
	{"tag that changes", "(k VARCHAR(9), v DOUBLE) UNIQUE KEY(k)", "influx", ",version=1 v=1 1", ",version=2 v=2 2", "", "2"},
	{"last of the day", dailyValues, "influx", ",version=1 v=1 1", ",version=2 v=2 2", "", "2"},
	{"two series of a day", dailyValues, "influx", ",probe=a v=1 1", ",probe=b v=2 2", "ADD COLUMN `probe`", "1"},

	{"misspelled key", keyedOrders, "bulk", `"v":1,"orderNo":1`, `"v":2,"orderNo":2`, "whose orderNo is different", "1"},
	{"misspelled key with a default", usualOrders, "bulk", `"v":1,"order":{"no":1}`, `"v":2,"order":{"no":2}`, "whose order.no is different", "1"},
	{"misspelled key in totals", orderTotals, "bulk", `"v":1,"orderNo":1`, `"v":2,"orderNo":2`, "whose orderNo is different", "1"},
	{"other messages", lastMerged, "bulk", `"v":1,"message":"a"`, `"v":2,"message":"b"`, "whose message is different", "1"},
	{"message only in the first", keyedOrders, "bulk", `"v":1,"message":"a"`, `"v":2`, "whose message is different", "1"},
	{"other identifier with a default", usualOrders, "bulk", `"v":1,"orderId":1`, `"v":2,"orderId":2`, "whose orderId is different", "1"},
	{"omitted null", keyedOrders, "bulk", `"v":1,"@timestamp":1,"by":{"a":1,"b":2}`, `"by":{"b":2,"a":1},"v":2,"@timestamp":2`, "", "2"},
	{"explicit null", keyedOrders, "bulk", `"v":1,"order_no":null,"note":1`, `"v":2,"order_no":null,"note":2`, "", "2"},
	{"omitted default", usualOrders, "bulk", `"v":1,"note":1`, `"v":2,"note":2`, "", "2"},
	{"omitted dimension", orderTotals, "bulk", `"v":1,"note":1`, `"v":2,"note":2`, "", "3"},
	{"documents without the time", readValues, "bulk", `"v":1`, `"v":2`, "column_name[read_at]", "1"},
	{"null for the time", readValues, "bulk", `"v":1,"read_at":null`, `"v":2,"read_at":null`, "column_name[read_at]", "1"},
	{"documents with a constant time", fixedValues, "bulk", `"v":1`, `"v":2`, "column_name[at]", "1"},
	{"old documents under today's date", todayValues, "bulk", `"v":1,"@timestamp":"2024-01-01T00:00:00Z"`, `"v":2,"@timestamp":"2024-01-02T00:00:00Z"`, "column_name[day]", "1"},
	{"last document of today", todayValues, "bulk", `"v":1`, `"v":2`, "", "2"},
	{"not deleted", "(k VARCHAR(9), deleted_at DATETIME, v DOUBLE) UNIQUE KEY(k, deleted_at)", "bulk", `"v":1,"deleted_at":null`, `"v":2`, "", "2"},
	{"repeated document", readValues, "bulk", `"v":1`, `"v":1`, "", "1"},
	{"totals without the time", readTotals, "bulk", `"v":1`, `"v":2`, "column_name[read_at]", "NULL"},

	{"records without the time", readValues, "logs", `"severityNumber":1`, `"severityNumber":2`, "`read_at` `timestamp`", "NULL"},
	{"records without a key", "(k INT, timestamp DATETIME(6)) UNIQUE KEY(k, timestamp)", "logs", `"severityNumber":1`, `"severityNumber":2`, "column_name[k]", "1"},
	{"attributes outside", keyedGauges, "metrics", `"asInt":1`, `"asInt":2,"attributes":[{"key":"a","value":{"intValue":1}}]`, "attributes", "1"},
	{"repeated gauge", keyedGauges, "metrics", `"asInt":1`, `"asInt":2`, "", "2"},
}

func (c keyCase) tableAndColumn() (table, column string) {
	switch c.protocol {
	case "logs":
		return "otel_logs", "severity_number"
	case "metrics":
		return "otel_metrics_gauge", "value"
	}
	return "t", "v"
}

// send returns the answer if that reports a bad row in the way of its protocol, and "" if all rows are stored.
func (c keyCase) send(w sender, db, mode string, rows ...string) string {
	each := func(before, after, between string) string {
		return before + strings.Join(rows, after+between+before) + after
	}
	items := each(`{"timeUnixNano":"1000000000",`, "}", ",")
	path, body := "/otlp/"+db+"/v1/"+c.protocol, `{"resourceLogs":[{"scopeLogs":[{"logRecords":[`+items+`]}]}]}`
	switch c.protocol {
	case "influx":
		path, body = "/write?precision=s&db="+db, each("t,k=a", "", "\n")
	case "bulk":
		path, body = "/elasticsearch/"+db+"/t/_bulk", each(`{"index":{}}`+"\n"+`{"k":"a",`, "}", "\n")
	case "metrics":
		body = `{"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"gauge":{"dataPoints":[` + items + `]}}]}]}]}`
	}
	answer := w.post(w.t.Context(), path, strings.NewReader(body), "group_commit", mode, "Content-Type", "application/json")
	if badRowReport.Match(answer.Body.Bytes()) {
		return answer.Body.String()
	}
	if answer.Code > http.StatusNoContent || strings.Contains(answer.Body.String(), `"errors":true`) {
		w.t.Errorf("%s: %d %s", c.name, answer.Code, answer.Body)
	}
	return ""
}

var badRowReport = regexp.MustCompile(`partial write|"status":400|partialSuccess`)

func TestKeysThatDoNotFitTheirSenders(t *testing.T) {
	t.Parallel()
	o := directOptions(1, 2)
	o.DefaultLimits.ReplicationNum = 1 // so that one backend must ask the other
	c := startWith(t, o)
	s := connect(t, c, 0)
	// Midnight must not come between two rows that get CURRENT_DATE.
	s.exec(fmt.Sprintf("SET GLOBAL time_zone = '%+03d:00'", 12-localNoon.Hour()))
	catchUp := func() {
		for _, b := range c.BEs {
			must(t, b.Node.Resolver.CatchUp(t.Context()))
		}
	}
	verify := func(k keyCase, db, answer string) {
		t.Helper()
		if (answer == "") != (k.refusal == "") || !strings.Contains(answer, k.refusal) {
			t.Errorf("%s in %s: got %q, want %q", k.name, db, answer, k.refusal)
		}
		table, column := k.tableAndColumn()
		if k.kept == "NULL" {
			column = "1" // refused rows add no column
		}
		s.want(fmt.Sprintf("SELECT sum(%s) FROM %s.%s /* %s */", column, db, table, k.name), k.kept)
	}
	for i, k := range keyCases {
		together, apart := fmt.Sprint("together", i), fmt.Sprint("apart", i)
		for _, db := range []string{together, apart} {
			table, _ := k.tableAndColumn()
			s.exec("CREATE DATABASE " + db)
			s.exec("CREATE TABLE " + db + "." + table + k.table + " DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ('group_commit_interval_ms' = 'auto')")
		}
		verify(k, together, k.send(toFrontend(t, c, 0), together, "sync_mode", k.first, k.second))
		k.send(toBackend(t, c, i%2), apart, "sync_mode", k.first)
		catchUp()
		verify(k, apart, k.send(toBackend(t, c, 1-i%2), apart, "sync_mode", k.second))
	}
}

func TestGuardedKeys(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 2))
	s := connect(t, c, 0)
	s.exec("CREATE DATABASE d")
	s.exec("USE d")
	const path, rest = "/write?db=d&precision=s", " DISTRIBUTED BY HASH(k) BUCKETS 2"
	one, other := toBackend(t, c, 0), toBackend(t, c, 1)

	for table, definition := range map[string]string{"replaced": timedValues, "merged": timedMerged} {
		// An acknowledged row counts before it is visible.
		s.exec("CREATE TABLE " + table + definition + rest)
		one.want(path, table+",k=a v=1 1", 204, "", "group_commit", "async_mode")
		other.want(path, table+",k=a,probe=x v=2 1", 400, "another series")

		// Of rivals for a key, one is stored.
		var senders sync.WaitGroup
		var stored atomic.Int32
		for i, w := range slices.Repeat([]sender{one, other}, 3) {
			senders.Go(func() {
				if answer := w.post(t.Context(), path, strings.NewReader(fmt.Sprintf("%s,k=a,probe=%d v=1 2", table, i))); answer.Code == 204 {
					stored.Add(1)
				}
			})
		}
		senders.Wait()
		if stored.Load() != 1 {
			t.Errorf("%s: %d rivals were stored", table, stored.Load())
		}

		// This request takes several loads.
		var lines strings.Builder
		for i := range 12_000 {
			fmt.Fprintf(&lines, "%s,k=b,probe=x v=1 %d\n", table, i)
		}
		one.want(path, lines.String()+table+",k=b,probe=y v=2 0", 400, "1 of 12001 points")
		other.want(path, table+",k=b,probe=y v=2 7", 400, "another series")
		s.want("SELECT count(*), sum(v) FROM "+table, "12002,12002")
	}

	// Rows that get the time of their arrival are refused or kept apart, whichever second they arrive in.
	for table, column := range map[string]string{"untimed": "time DATETIME", "stamped": "at DATETIME DEFAULT CURRENT_TIMESTAMP"} {
		s.exec("CREATE TABLE " + table + " (k INT, " + column + ") UNIQUE KEY(k, " + strings.Fields(column)[0] + ")" + rest)
		stored := 0
		for i, w := range []sender{one, other, one, other} {
			statuses, _ := w.bulk("d/"+table, "sync_mode", fmt.Sprintf(`index - {"k":1,"n":%d}`, i))
			stored += strings.Count(statuses, "201")
		}
		s.want("SELECT count(*) FROM "+table, fmt.Sprint(max(stored, 1)))
	}

	// Two points of a series are not simultaneous just because the table rounds their times.
	s.exec("CREATE TABLE rounded (k VARCHAR(9), probe VARCHAR(9), time DATETIME) UNIQUE KEY(k, probe)" + rest)
	one.want("/write?db=d&precision=ms", "rounded,k=a,probe=p v=0 0\nrounded,k=a v=1 1100\nrounded,k=a v=2 1200", 204, "")
	s.want("SELECT sum(v) FROM rounded", "2")

	// The statement that a refusal advises is the cure.
	s.exec("CREATE TABLE pumps " + readValues + rest)
	const points = "pumps,k=a v=1 1\npumps,k=a v=1 2"
	s.exec(regexp.MustCompile(`ALTER TABLE[^"]*`).FindString(one.post(t.Context(), path, strings.NewReader(points)).Body.String()))
	one.want(path, points, 204, "")
	s.want("SELECT count(*) FROM pumps", "2")

	// The status has a warning until its table is altered.
	s.exec("CREATE TABLE latest " + lastValues + rest)
	one.want(path, "latest,k=a v=1 1", 204, "")
	other.want(path, "latest,k=a v=1 2", 204, "")
	awaitNotices := func(want int) {
		const notice = "in table d.latest: some rows have no value for the key column probe"
		if !poll(t, time.Minute, func() bool { return strings.Count(s.text(showNotices), notice) == want }) {
			t.Errorf("want %d notices of d.latest in %q", want, s.text(showNotices))
		}
	}
	awaitNotices(1)
	s.exec("ALTER TABLE latest MODIFY COLUMN probe VARCHAR(9) KEY DEFAULT ''")
	awaitNotices(0)
}
