package testcluster

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/prometheus/prometheus/model/labels"
	promvalue "github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/prompb"

	"dorisgo/be"
	"dorisgo/fe"
	fehttp "dorisgo/fe/http"
	"dorisgo/test/effort"
)

// metrics is a client of the Prometheus API of one database. Its times are seconds after midnight.
type metrics struct {
	*session
	to       sender
	db       string
	midnight int64
}

func newMetrics(t *testing.T, c *Cluster, db string) metrics {
	n := c.FEs[0].Node
	api := locally(fehttp.New(fehttp.Options{Frontend: n.HTTPFrontend(), Sessions: n.MySQL, Direct: n.Direct(), PromQL: n.PromQL().Serve, Logger: c.opts.Logger}))
	m := metrics{connect(t, c, 0), sender{t, api, "root"}, db, time.Now().Add(-48 * time.Hour).Truncate(24 * time.Hour).Unix()}
	m.exec("CREATE DATABASE IF NOT EXISTS " + db)
	m.exec("USE " + db)
	return m
}

func (m metrics) series(name string, points map[int64]float64, pairs ...string) prompb.TimeSeries {
	s := prompb.TimeSeries{Labels: prompb.FromLabels(labels.FromStrings(append(pairs, "__name__", name)...), nil)}
	for second, v := range points {
		s.Samples = append(s.Samples, prompb.Sample{Timestamp: 1000 * (m.midnight + second), Value: v})
	}
	return s
}

func (m metrics) write(status int, answer string, all ...prompb.TimeSeries) {
	m.t.Helper()
	message, _ := (&prompb.WriteRequest{Timeseries: all}).Marshal()
	m.to.want("/prometheus/"+m.db+"/api/v1/write", string(s2.EncodeSnappy(nil, message)), status, answer)
}

// writeUntilKnown repeats a write until the backend no longer stores the series' labels.
func (m metrics) writeUntilKnown(s prompb.TimeSeries) {
	m.t.Helper()
	m.write(204, "", s)
	isKnown := func() bool {
		rows := m.first("SELECT count(*) FROM series")
		m.write(204, "", s)
		return m.first("SELECT count(*) FROM series") == rows
	}
	if !poll(m.t, time.Minute, isKnown) {
		m.t.Fatal("each write stores the labels again")
	}
}

func (m metrics) post(path string, pairs ...string) *httptest.ResponseRecorder {
	form := url.Values{}
	for pair := range slices.Chunk(append(pairs, "time", fmt.Sprint(m.midnight+100)), 2) {
		form.Add(pair[0], pair[1])
	}
	return m.to.post(m.t.Context(), "/prometheus/"+m.db+"/api/v1/"+path, strings.NewReader(form.Encode()), "Content-Type", "application/x-www-form-urlencoded")
}

func (m metrics) ask(status int, answer, path string, pairs ...string) {
	m.t.Helper()
	if w := m.post(path, pairs...); w.Code != status || !strings.Contains(w.Body.String(), answer) || !json.Valid(w.Body.Bytes()) {
		m.t.Errorf("%s %.200q\n got %d %.500s\nwant %d %s", path, pairs, w.Code, w.Body, status, answer)
	}
}

// is wants the only value of a query, 100 seconds after midnight.
func (m metrics) is(query string, want any) {
	m.t.Helper()
	m.ask(http.StatusOK, fmt.Sprintf(`,"%v"]`, want), "query", "query", "scalar("+query+")")
}

func TestPrometheus(t *testing.T) {
	t.Parallel()
	var memory atomic.Int64
	o, dir := directOptions(1, 1), t.TempDir()
	o.DefaultLimits.OutfileToLocal = true
	o.TuneFrontend = func(c *fe.Config) { c.Protocol.StatementMem, c.DeadAfter = memory.Load, time.Minute }
	o.TuneBackend = func(c *be.Config) { c.UserFiles = dir }
	c := startWith(t, o)
	for name, run := range map[string]func(metrics){
		"samples": promSamples, "matchers": promMatchers, "parameters": promParameters, "privileges": promPrivileges, "refusals": promRefusals, "kills": promKills,
		"zones": promZones, "order": promErasureOrder, "periods": promPeriods, "overwrites": promOverwrites,
		"erasures": func(m metrics) { promErasures(m, dir) },
		"panels":   func(m metrics) { promPanels(m, &memory) },
		"batches":  func(m metrics) { promBatches(m, &memory) },
	} {
		t.Run(name, func(t *testing.T) {
			memory.Store(1 << 30)
			run(newMetrics(t, c, "prom_"+name))
			if held := c.FEs[0].Node.MySQL.StatementBytes(); held != 0 {
				t.Errorf("%d bytes are still held", held)
			}
		})
	}
}

func promSamples(m metrics) {
	stale := math.Float64frombits(promvalue.StaleNaN)
	requests := []map[int64]float64{{-10: 1, 10: 2}, {-10: 1, 10: 3, 20: stale}, {20: math.NaN(), 30: math.Inf(-1), 40: stale}}
	for _, name := range []string{"forwards", "backwards"} {
		for _, points := range requests {
			m.write(204, "", m.series(name, points))
		}
		slices.Reverse(requests)
		at := m.midnight
		m.ask(200, fmt.Sprintf(`"values":[[%d,"1"],[%d,"3"],[%d,"NaN"],[%d,"-Inf"]]`, at-10, at+10, at+20, at+30), "query", "query", name+"[1y]")
		m.is("absent("+name+")", 1)
	}
	native := m.series("native", nil)
	for i, count := range []int64{4, 6, 1} {
		native.Histograms = append(native.Histograms, prompb.Histogram{
			Timestamp: m.midnight*1000 + int64(i), Count: &prompb.Histogram_CountInt{CountInt: uint64(count)}, ResetHint: prompb.Histogram_NO,
			PositiveSpans: []prompb.BucketSpan{{Length: 1}}, PositiveDeltas: []int64{count},
		})
	}
	m.write(204, "", native, native)
	m.is("resets(native[5m])", 1)
	m.is("histogram_count(sum_over_time(native[5m]))", 11)
	m.ask(200, `{"count":"1","sum":"0","buckets":[[0,"0.5","1","1"]]}`, "query", "query", "native")
}

func promMatchers(m metrics) {
	values := []string{"api", "API", "api ", "1", "1.0", "null", "true", "a\nb", "it's", `\`, `"`, "%", "größe", "\x00", "*/", `{"a":1}`}
	names := []string{"a", "k8s.pod", "0", `"'\`, "*", "$[1]"}
	all := []prompb.TimeSeries{m.series("m", map[int64]float64{0: 0})}
	for i, v := range values {
		var pairs []string
		for _, name := range names {
			pairs = append(pairs, name, v)
		}
		all = append(all, m.series("m", map[int64]float64{0: float64(int(1) << i)}, pairs...))
	}
	m.write(204, "", all...)
	var matchers []*labels.Matcher
	for i, v := range append(values, "") {
		matchers = append(matchers, labels.MustNewMatcher(labels.MatchEqual, names[i%len(names)], v))
	}
	for _, pattern := range []string{"api|1", "a.*", "a.b", "(?i)api", "gr..e", `\d\.\d`, "[^a-z]+", "(a|n).+", "|1", `\Q*/\E`} {
		matchers = append(matchers, labels.MustNewMatcher(labels.MatchRegexp, "a", pattern), labels.MustNewMatcher(labels.MatchNotRegexp, "a", pattern))
	}
	for _, globals := range []string{
		"sql_mode = 'NO_BACKSLASH_ESCAPES,ANSI_QUOTES', GLOBAL sql_select_limit = 1, GLOBAL time_zone = '+09:00', GLOBAL autocommit = 0",
		"sql_mode = DEFAULT, GLOBAL sql_select_limit = DEFAULT, GLOBAL time_zone = 'UTC', GLOBAL autocommit = 1",
	} {
		m.exec("SET GLOBAL " + globals)
		for _, matcher := range matchers {
			want := 0
			for i, v := range values {
				if matcher.Matches(v) {
					want += 1 << i
				}
			}
			m.is("sum(m{"+matcher.String()+"})", want)
		}
	}
	sorted := func(texts ...string) string {
		text, _ := json.Marshal(slices.Sorted(slices.Values(texts)))
		return string(text)
	}
	for _, name := range names {
		m.ask(200, sorted(values...), "label/"+url.PathEscape(name)+"/values")
	}
	m.ask(200, sorted(append(names, "__name__")...), "labels")
	m.ask(200, `["__name__"]`, "labels", "match[]", `m{a=""}`)
	m.ask(200, `["1","API"],"warnings":["results truncated`, "label/a/values", "match[]", `{a=~"(?i)api"}`, "match[]", `{a="1"}`, "limit", "2")
	m.ask(200, `"data":[{"__name__":"m"}]}`, "series", "match[]", `m{a=""}`, "match[]", `m{a!~".+"}`)
	m.ask(200, `"data":[]`, "series", "match[]", "m", "end", fmt.Sprint(m.midnight-1))
}

func promParameters(m metrics) {
	m.ask(200, `"result":[]},"infos":["the database prom_parameters has no tables`, "query", "query", "up")
	m.ask(200, `[[0.5,"1e+21"],[60.5,"1e+21"]]`, "query_range", "query", "1e21", "start", "1970-01-01T00:00:00.5Z", "end", "61", "step", "1m")
	m.ask(404, "not_found", "targets")
	m.ask(400, "at least one selector", "series")
	m.ask(422, "mysql_statement_mem_limit", "query", "query", "sum_over_time(vector(1)[1y:1ms])")
	for want, pairs := range map[string][]string{
		"parse error": {"query", "sum("}, "more than 10000": {"query", strings.Repeat("(", 50_000)}, "cannot read": {"query", strings.Repeat("a", 2<<20)},
		"is missing": {"start", ""}, "RFC 3339": {"start", "NaN"}, "before the start": {"end", "-1"}, "longer step": {"end", "1e30"},
		"positive duration": {"step", "0"}, "whole number": {"limit", "-1"},
		"regular expressions": {"query", "m{" + strings.Repeat(`a=~"(abcdefghij){1000}",`, 110) + "}"},
	} {
		m.ask(400, want, "query_range", append(pairs, "query", "1", "start", "0", "end", "1", "step", "1")...)
	}
	m.to.want("/prometheus/d/api/v1/write", "", 415, "snappy", "Content-Encoding", "zstd")
	m.to.want("/prometheus/d/api/v1/write", "\xff\xff\xff\xff\x07", 413, "smaller batches")
}

func promPrivileges(m metrics) {
	m.write(204, "", m.series("old", map[int64]float64{0: 1}))
	m.script("CREATE USER half\nGRANT LOAD_PRIV, SELECT_PRIV ON prom_privileges.samples TO half")
	half := m
	half.to.user = "half"
	half.write(503, "LOAD command denied", m.series("new", map[int64]float64{0: 1}))
	m.want("SELECT name FROM samples", "old")
	m.write(204, "", m.series("new", map[int64]float64{0: 2}))
	m.is("new", 2)
	for _, path := range []string{"query", "series", "labels", "label/a/values"} {
		half.ask(403, "denied", path, "query", "old", "match[]", "old")
	}
	half.db = "missing"
	half.ask(403, "denied", "labels")
	half.to.user = "nobody"
	half.ask(401, "unauthorized", "status/buildinfo")
}

func promRefusals(m metrics) {
	m.exec("CREATE TABLE series (k INT)")
	m.write(503, "cannot hold Prometheus' metrics", m.series("m", map[int64]float64{0: 1}))
	m.ask(422, "cannot hold Prometheus' metrics", "query", "query", "m")
	m.script("DROP TABLE series\nALTER DATABASE prom_refusals SET PROPERTIES ('ttl' = '10d')")
	m.write(400, "older than the table's ttl", m.series("m", map[int64]float64{-9 * 86400: 1})) // before the tables exist
	m.write(400, "1 of 2 samples rejected", m.series("m", map[int64]float64{0: 1}), m.series(strings.Repeat("n", 2000), map[int64]float64{0: 1}))
	m.write(400, "older than the table's ttl", m.series("m", map[int64]float64{-9 * 86400: 1, 1: 1}))
	m.is("count_over_time(m[1y])", 2)
	m.exec("ALTER TABLE samples SET ('ttl' = '20d')")
	m.ask(200, "may lose their labels", "query", "query", "m")
	m.exec("ALTER TABLE series SET ('ttl' = 'forever')")
	m.ask(200, `"1"]}]}}`, "query", "query", "m", "lookback_delta", "0")
	m.exec("ALTER TABLE series SET ('partition.retention_count' = '30')")
	m.ask(200, "may lose their labels", "query", "query", "m")
	m.fill(m.db)
	m.write(503, overQuota, m.series("later", map[int64]float64{0: 3}))
	m.exec("ALTER DATABASE prom_refusals SET DATA QUOTA 1G")
	m.write(204, "", m.series("later", map[int64]float64{0: 3}))
	m.is("later", 3)
	m.exec(`INSERT INTO series SELECT name, id, day, '{"a":"b"}' FROM series`)
	m.ask(422, "have the same id", "query", "query", "m")
	m.script("ALTER TABLE series DROP COLUMN labels\nALTER TABLE series ADD COLUMN labels VARIANT")
	m.write(204, "", m.series("m", map[int64]float64{2: 4}))
	const cure = "DELETE FROM series WHERE labels IS NULL"
	m.ask(422, cure, "query", "query", "m")
	m.ask(422, cure, "query", "query", "m[9d]")
	m.exec(cure)
	m.is("m", 4)
	m.script("DROP TABLE series\nCREATE TABLE series (name VARCHAR(5), id BIGINT, day DATETIME(3) WITH LOCAL TIME ZONE, labels VARIANT) DUPLICATE KEY(name)")
	m.write(400, "1 of 1 samples rejected", m.series(strings.Repeat("n", 100), map[int64]float64{0: 1})) // the name fits only into samples
}

// promZones drops one day from both tables, and wants the other days' samples to keep their labels.
func promZones(m metrics) {
	defer m.exec("SET GLOBAL time_zone = 'UTC'")
	day := time.Unix(m.midnight, 0).UTC().Format("p20060102150405")
	for _, zone := range []string{"Europe/Berlin", "America/Los_Angeles"} {
		m.exec("SET GLOBAL time_zone = '" + zone + "'")
		var hourly []prompb.TimeSeries
		for hour := int64(-24); hour < 48; hour++ {
			hourly = append(hourly, m.series("m", map[int64]float64{hour * 3600: 1}, "hour", fmt.Sprint(hour)))
		}
		m.write(204, "", hourly...)
		m.script("ALTER TABLE series DROP PARTITION " + day + "\nALTER TABLE samples DROP PARTITION " + day)
		m.is("sum(count_over_time(m[9d] offset -3d))", 48)
		m.script("DROP TABLE series\nDROP TABLE samples")
	}
}

// promPeriods deletes the same period from both tables, and wants the other samples to keep their labels.
func promPeriods(m metrics) {
	var hourly []prompb.TimeSeries
	for hour := int64(-24); hour < 48; hour++ {
		hourly = append(hourly, m.series("m", map[int64]float64{hour * 3600: 1}, "hour", fmt.Sprint(hour)))
	}
	day := time.Unix(m.midnight, 0).UTC().Format(time.DateOnly)
	deleteFrom := func(table, condition string, refused bool) {
		m.t.Helper()
		_, err := m.rows("DELETE FROM " + table + " WHERE day " + strings.ReplaceAll(condition, "{day}", day))
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "could hide earlier samples") {
			m.t.Errorf("%s.day %s in %v: got %v, want refused = %t", table, condition, m.first("SELECT @@time_zone"), err, refused)
		}
	}
	for _, c := range []struct {
		zone, condition string
		refused         bool
		left            int
	}{
		{"UTC", ">= '{day}'", false, 24},
		{"UTC", "> '{day} 23:59:59.999'", false, 48},
		{"UTC", "> '{day} 23:59:59'", true, 48},
		{"UTC", ">= '{day} 12:00:00'", true, 36},
		{"UTC", ">= '{day} 23:59:59.999'", true, 48},
		{"UTC", "> '{day}'", true, 25},
		{"UTC", "< '{day} 12:00:00'", false, 36},
		{"UTC", "<= '{day} 23:59:59.999'", false, 24},
		{"UTC", "!= '{day}'", true, 1},
		{"UTC", "NOT IN ('{day} 12:00:00', '{day} 13:00:00')", true, 2},
		{"UTC", "NOT IN ('2001-01-01 23:59:59.999', '{day} 12:00:00')", true, 1},
		{"UTC", "!= '2001-01-01 23:59:59.999'", false, 0},
		{"UTC", "IS NULL", false, 72},
		{"UTC", "IS NOT NULL", false, 0},
		{"UTC", "= '{day}'", false, 71},
		{"UTC", "= '{day} 23:59:59.999'", true, 72},
		{"UTC", "IN ('{day} 12:00:00', '{day} 23:59:59.999')", true, 71},
		{"Asia/Tokyo", ">= '{day}'", true, 15},
		{"Asia/Tokyo", ">= '{day} 09:00:00'", false, 24},
		{"Asia/Tokyo", "BETWEEN '{day}' AND '{day} 23:59:59'", true, 48},
		{"-08:00", ">= '{day}'", true, 32},
	} {
		m.write(204, "", hourly...)
		m.exec("SET time_zone = '" + c.zone + "'")
		for _, table := range []struct{ name, next string }{{"series", "aside"}, {"aside", "series"}} {
			deleteFrom(table.name, c.condition, c.refused)
			m.exec("ALTER TABLE " + table.name + " RENAME " + table.next)
		}
		m.exec("DELETE FROM samples WHERE time " + strings.ReplaceAll(c.condition, "{day}", day))
		m.is("sum(count_over_time(m[9d] offset -3d)) or vector(0)", c.left)
		m.script("DROP TABLE series\nDROP TABLE samples")
	}
	m.write(204, "", hourly...)
	m.script("CREATE TABLE copy LIKE series\nINSERT INTO copy SELECT * FROM series")
	for _, c := range []struct {
		zone, source string
		refused      bool
	}{
		{"UTC", "series WHERE day < '{day} 12:00:00'", true},
		{"UTC", "copy WHERE day <= '{day} 23:59:59'", true},
		{"UTC", "series WHERE NOT (day BETWEEN '{day} 12:00:00' AND '{day} 23:59:59.999')", true},
		{"Asia/Tokyo", "series WHERE date(day) < '{day}'", true},
		{"UTC", "series WHERE day < '{day} 12:00:00' UNION ALL SELECT * FROM series WHERE day >= '{day} 12:00:00'", false},
		{"UTC", "series WHERE day NOT BETWEEN '{day} 12:00:00' AND '{day} 13:00:00'", false},
		{"UTC", "series WHERE date(day) <= '{day}'", false},
		{"UTC", "copy WHERE day > '{day} 12:00:00'", false},
		{"UTC", "copy WHERE day < '{day}'", false},
	} {
		m.exec("SET time_zone = '" + c.zone + "'")
		_, err := m.rows("INSERT OVERWRITE TABLE series SELECT * FROM " + strings.ReplaceAll(c.source, "{day}", day))
		if (err != nil) != c.refused || c.refused && !strings.Contains(err.Error(), "could hide earlier samples") {
			m.t.Errorf("%+v: got %v", c, err)
		}
	}
	m.warned("")
	m.is("sum(count_over_time(m[9d] offset -3d))", 24)
	m.script("DROP TABLE series\nDROP TABLE samples\nDROP TABLE copy")
	// No Prometheus has written to these tables. PromQL reads only a series whose day is an instant, as in a restored dump.
	m.exec("SET time_zone = 'UTC'")
	for _, c := range []struct {
		table, dayType, condition string
		refused                   bool
	}{
		{"series", "DATETIME(3)", "> '{day} 12:00:00'", false},
		{"other", "DATETIME(3) WITH LOCAL TIME ZONE", "> '{day} 12:00:00'", false},
		{"series", "DATETIME(3) WITH LOCAL TIME ZONE", "> '{day} 12:00:00'", true},
		{"series", "DATETIME(6) WITH LOCAL TIME ZONE", ">= '{day}'", false},
		{"series", "DATETIME(6) WITH LOCAL TIME ZONE", "> '{day} 23:59:59.999999'", false},
		{"series", "DATETIME(6) WITH LOCAL TIME ZONE", ">= '{day} 00:00:00.0005'", true},
		{"series", "DATETIME(6) WITH LOCAL TIME ZONE", "!= '{day} 23:59:59.9995'", true},
	} {
		m.exec("CREATE TABLE " + c.table + " (name VARCHAR(9), id BIGINT, day " + c.dayType + ", labels VARIANT) DUPLICATE KEY (name)")
		deleteFrom(c.table, c.condition, false) // without samples, the table is the user's own
		m.exec("CREATE TABLE samples (name VARCHAR(9), id BIGINT, time DATETIME(3) WITH LOCAL TIME ZONE, value DOUBLE, histogram STRING) DUPLICATE KEY (name)")
		deleteFrom(c.table, c.condition, c.refused)
		m.script("DROP TABLE samples\nDROP TABLE " + c.table)
	}
}

// endlessPromQL takes hours, and little memory.
const endlessPromQL = "max_over_time(quantile_over_time(0.5, (m or vector(time()))[3d:1s])[3d:1s])"

func promKills(m metrics) {
	m.write(204, "", m.series("m", map[int64]float64{0: 1}))
	m.ask(503, "query timeout after 10ms", "query", "query", endlessPromQL, "timeout", "10ms")
	m.killAfter(func() {})
}

// killAfter runs a query while meanwhile runs, and wants KILL to be what ends the query.
func (m metrics) killAfter(meanwhile func()) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		m.ask(499, "canceled", "query", "query", endlessPromQL, "timeout", "1m")
	}()
	var ids []string
	poll(m.t, time.Minute, func() bool {
		ids, _ = m.rows("SELECT id FROM information_schema.processlist WHERE info LIKE '%PromQL: max_over_time%' AND id <> connection_id()")
		return len(ids) > 0
	})
	meanwhile()
	m.exec("KILL QUERY " + strings.Join(ids, ""))
	<-ended
}

// promErasures takes the row of a known series away in each possible way.
func promErasures(m metrics, dir string) {
	m.exec("SET GLOBAL time_zone = 'UTC'")
	m.write(204, "", m.series("other", map[int64]float64{0: 1}))
	m.exec("CREATE REPOSITORY r WITH LOCAL ON LOCATION 'file://" + dir + "'")
	m.job("BACKUP SNAPSHOT prom_erasures.s TO r")
	day := time.Unix(m.midnight, 0).UTC().Format("p20060102150405")
	for i, statements := range []string{
		"TRUNCATE TABLE series",
		"DELETE FROM series WHERE name = 'm'",
		"INSERT OVERWRITE TABLE series SELECT * FROM series WHERE name <> 'm'",
		"ALTER TABLE series DROP PARTITION " + day,
		"ALTER TABLE series RENAME aside\nDELETE FROM aside WHERE name = 'm'\nALTER TABLE aside RENAME series",
		"ALTER TABLE series DROP COLUMN labels\nALTER TABLE series ADD COLUMN labels VARIANT",
		"ALTER TABLE series RENAME earlier",
		"DROP TABLE series\nRESTORE SNAPSHOT prom_erasures.s FROM r ON (series)",
		"DROP DATABASE prom_erasures\nCREATE DATABASE prom_erasures",
	} {
		m.writeUntilKnown(m.series("m", map[int64]float64{int64(i): -1}, "a", "b"))
		m.script(statements)
		if strings.Contains(statements, "RESTORE") {
			m.jobEnds("SHOW RESTORE", "[OK]")
		}
		m.write(204, "", m.series("m", map[int64]float64{int64(i): float64(i)}, "a", "b"))
		m.is(`m{a="b"}`, i)
	}
}

// promErasureOrder erases series before samples, as the manual advises, while series send their last samples.
// PromQL must find every sample that remains.
func promErasureOrder(m metrics) {
	sample := func(pod string, second int64) prompb.TimeSeries {
		return m.series("m", map[int64]float64{second: 1}, "pod", pod)
	}
	for _, statements := range []string{
		"TRUNCATE TABLE {t}",
		"DELETE FROM {t} WHERE name = 'm'",
		"INSERT OVERWRITE TABLE {t} SELECT * FROM {t} WHERE name <> 'm'",
		"CREATE TABLE fresh LIKE {t}\nALTER TABLE {t} REPLACE WITH TABLE fresh PROPERTIES ('swap' = 'false')",
		"DROP TABLE {t}",
	} {
		m.writeUntilKnown(sample("steady", 0))
		m.script(strings.ReplaceAll(statements, "{t}", "series"))
		m.write(204, "", sample("steady", 1), sample("brief", 1))
		m.is("count(m)", 2)
		m.script(strings.ReplaceAll(statements, "{t}", "samples"))
		m.write(204, "", sample("steady", 2))
		m.is("sum(count_over_time(m[1h]))", m.first("SELECT count(*) FROM samples"))
	}
}

// promOverwrites erases other series while senders bring series that have one sample each. PromQL must find them all.
func promOverwrites(m metrics) {
	m.write(204, "", m.series("m", map[int64]float64{0: 1}))
	var sent, stored atomic.Int64
	var done atomic.Bool
	var senders sync.WaitGroup
	stop := func() {
		done.Store(true)
		senders.Wait()
	}
	defer stop()
	for range 2 {
		senders.Go(func() {
			for !done.Load() {
				message, _ := (&prompb.WriteRequest{Timeseries: []prompb.TimeSeries{m.series("m", map[int64]float64{0: 1}, "pod", fmt.Sprint(sent.Add(1)))}}).Marshal()
				w := m.to.post(m.t.Context(), "/prometheus/"+m.db+"/api/v1/write", bytes.NewReader(s2.EncodeSnappy(nil, message)))
				if w.Code == http.StatusNoContent {
					stored.Add(1)
				} else if w.Code != http.StatusServiceUnavailable {
					m.t.Errorf("a sender would drop its samples: %d %s", w.Code, w.Body)
					return
				}
			}
		})
	}
	day := time.Unix(m.midnight, 0).UTC().Format("p20060102150405")
	for _, partitions := range []string{"", "PARTITION (*)", "PARTITION (" + day + ")"} {
		before := stored.Load()
		if !poll(m.t, time.Minute, func() bool { return stored.Load() > before+2 }) {
			m.t.Fatal("the senders are stuck")
		}
		m.exec("INSERT OVERWRITE TABLE series " + partitions + " SELECT * FROM series WHERE name <> 'other'")
	}
	stop()
	m.is("count(m)", stored.Load()+1)
}

// promBatches reads more samples than fit into the memory, and much denser ones than are expected.
func promBatches(m metrics, memory *atomic.Int64) {
	var all []prompb.TimeSeries
	for i := range 40 {
		points := map[int64]float64{}
		for second := range int64(500) {
			points[-second] = float64(i)
		}
		all = append(all, m.series([]string{"a", "b"}[i%2], points, "n", fmt.Sprint(i)))
	}
	m.write(204, "", all...)
	memory.Store(256 << 10)
	m.is(`sum(sum_over_time(a[10m])) + sum(sum_over_time(b[1d]))`, 500*780)
	m.is(`sum(sum_over_time({__name__=~"a|b"}[3h]))`, 500*780)
	m.is(`sum(sum_over_time({n=~"1."}[10m]))`, 500*145)
	m.ask(422, "select fewer series", "query", "query", "a[10m]")
	m.is(`count(label_join(label_replace(a, "x", "$1-$2", "n", "(.)(.*)"), "y", ":", "n", "x"))`, 20)
	for _, query := range []string{
		`label_replace(a, "x", "` + strings.Repeat("x", 10_000) + `", "", "")`,
		strings.Repeat("label_replace(", 9) + "vector(1)" + strings.Repeat(`, "x", "x$1$1$1$1$1", "x", "(.*)")`, 9),
		strings.Repeat("label_join(", 9) + "vector(1)" + strings.Repeat(`, ("x"), "-", "x", "x", "x", "x")`, 9),
	} {
		m.ask(422, "mysql_statement_mem_limit", "query", "query", "count("+query+")")
	}
}

// promPanels asks for graphs whose samples exceed the memory, alone and all at once.
func promPanels(m metrics, memory *atomic.Int64) {
	points := map[int64]float64{}
	for second := range int64(10_000) {
		points[second] = 1
	}
	for i := range 4 {
		m.write(204, "", m.series("g", points, "n", fmt.Sprint(i)))
	}
	memory.Store(256 << 10) // a query may have 8,192 samples, or 5,461 points
	graph := func(status int, want, query string, step int) {
		m.ask(status, want, "query_range", "query", query, "start", fmt.Sprint(m.midnight+100), "end", fmt.Sprint(m.midnight+9900), "step", fmt.Sprint(step))
	}
	graph(200, `"4"]]`, "count(timestamp(g))", 100)
	graph(200, `"1"]]`, "sum(g) / sum(g)", 14)
	m.ask(422, "select fewer series", "query", "query", "sum_over_time(g[3h] offset -3h)")
	var panels sync.WaitGroup
	for range 12 {
		panels.Go(func() { graph(200, `"100"]]`, `sum_over_time(g{n="0"}[100s])`, 100) })
	}
	panels.Wait()
}

// TestPromQLWatchesTheHeap runs alone, since all tests share the heap. Without the watch, each large query takes over a gigabyte.
func TestPromQLWatchesTheHeap(t *testing.T) {
	effort.Needs(t, effort.Full)
	o := directOptions(1, 1)
	o.TuneFrontend = func(c *fe.Config) { c.Protocol.StatementMem = func() int64 { return 64 << 20 } }
	freeHeap := func() {
		runtime.GC()
		runtime.GC() // the engine's pools outlive one collection
	}
	m := newMetrics(t, startWith(t, o), "d")
	var brief []prompb.TimeSeries
	for i := range int64(15_000) {
		brief = append(brief, m.series("brief", map[int64]float64{i / 3: 1}, "n", fmt.Sprint(i)))
	}
	for request := range slices.Chunk(brief, 2000) {
		m.write(204, "", request...)
	}
	var steady []prompb.TimeSeries
	for i := range int64(50) {
		steady = append(steady, m.series("steady", map[int64]float64{0: float64(i)}, "n", fmt.Sprint(i)))
	}
	m.write(204, "", steady...)
	// In each step, the two joins give all series of steady another pair of labels.
	const steadily = "last_over_time(steady[2h])"
	join := func(label, number string) string {
		return fmt.Sprintf(` * on () group_left (%s) label_replace(%s == %s %% 50, %[1]q, "$1", "n", "(.*)")`, label, steadily, number)
	}
	graph := func(status int, want, query string) {
		m.ask(status, want, "query_range", "query", "count("+query+")", "start", fmt.Sprint(m.midnight), "end", fmt.Sprint(m.midnight+4999), "step", "1")
	}
	var done atomic.Bool
	var innocent sync.WaitGroup
	innocent.Go(func() {
		for !done.Load() {
			graph(200, `"50"]]`, steadily+join("a", "1"))
		}
	})
	for _, query := range []string{
		`count_values("v", last_over_time(steady{n=~"[012]"}[2h]) * 5000 + time())`,
		"count_over_time(brief[1s]) + 1",
		steadily + join("a", "time()") + join("b", "time() % 7"),
	} {
		freeHeap()
		graph(422, "memory grew", query)
	}
	done.Store(true)
	innocent.Wait()

	freeHeap()
	m.killAfter(func() { // another request's memory must not end an ordinary query
		time.Sleep(100 * time.Millisecond)
		other := make([]byte, 512<<20)
		runtime.GC()
		time.Sleep(100 * time.Millisecond)
		runtime.KeepAlive(other)
	})
}

func TestPromQLOnColdPartitions(t *testing.T) {
	t.Parallel()
	w := startCold(t, 1)
	w.run("ALTER DATABASE d SET PROPERTIES ('storage_policy' = 'now')")
	m := newMetrics(t, w.scans.Cluster, "d")
	m.write(204, "", m.series("m", map[int64]float64{0: 1}, "a", "early"))
	w.awaitCold("samples")
	w.awaitCold("series")
	m.write(204, "", m.series("m", map[int64]float64{0: 1, 1: 2}, "a", "early"), m.series("m", map[int64]float64{0: 4}, "a", "late"))
	m.is(`sum(sum_over_time(m{a=~".+"}[1h]))`, 7)
}
