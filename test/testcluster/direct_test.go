package testcluster

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"dorisgo/be"
	behttp "dorisgo/be/http"
	"dorisgo/be/ingest"
	"dorisgo/fe/admin"
	"dorisgo/fe/autotable"
	fehttp "dorisgo/fe/http"
)

// sender sends direct writes to one node. Its rows are visible when it has the answer.
type sender struct {
	t    *testing.T
	node http.Handler
	user string
}

func toFrontend(t *testing.T, c *Cluster, i int) sender {
	n := c.FEs[i].Node
	return sender{t, locally(fehttp.New(fehttp.Options{Frontend: n.HTTPFrontend(), Direct: n.Direct(), Logger: slog.New(slog.DiscardHandler)})), "root"}
}

func toBackend(t *testing.T, c *Cluster, i int) sender {
	return sender{t, locally(c.BEs[i].Node.Handler(behttp.Options{})), "root"}
}

// senderPorts gives each request a connection of its own, so that tests with different databases share no queue.
var senderPorts atomic.Uint32

// alone sends from a host that stores no rows in other tables, so blocked rows are to be retried.
func (s sender) alone() sender {
	node := s.node
	s.node = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.RemoteAddr = "192.0.2.2:1"
		node.ServeHTTP(w, r)
	})
	return s
}

func (s sender) post(ctx context.Context, path string, body io.Reader, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, path, body)
	r.RemoteAddr = fmt.Sprint("192.0.2.1:", senderPorts.Add(1))
	r.SetBasicAuth(s.user, "")
	r.Header.Set("group_commit", "sync_mode")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	s.node.ServeHTTP(w, r)
	return w
}

// want demands a status and a part of the answer.
func (s sender) want(path, body string, status int, answer string, headers ...string) {
	s.t.Helper()
	if w := s.post(s.t.Context(), path, strings.NewReader(body), headers...); w.Code != status || !strings.Contains(w.Body.String(), answer) {
		s.t.Errorf("%s %.200q\n got %d %s\nwant %d %s", path, body, w.Code, w.Body, status, answer)
	}
}

func gzipped(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	io.WriteString(w, text)
	w.Close()
	return b.String()
}

func directOptions(frontends, backends int) Options {
	return Options{
		Frontends: frontends, Backends: backends,
		DefaultLimits: admin.Limits{
			ReplicationNum: int32(backends), IntervalMs: 100, DataBytes: 64 << 20, Auto: autotable.Limits{MaxDatabases: 100, MaxTables: 7, MaxColumns: 25},
		},
		TuneBackend: func(cfg *be.Config) {
			cfg.Loads.MemoryBytes = 16 << 20
			cfg.Loads.Limits = func() ingest.Limits {
				l := ingest.DefaultLimits()
				l.StreamingLoadJSONMaxMB, l.MaxRowBytes = 1, 100_000
				return l
			}
		},
	}
}

func TestDirectWrites(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	for name, run := range map[string]func(*session, sender){
		"types": influxTypes, "bad rows": influxBadRows, "limits": influxLimits, "privileges": influxPrivileges,
		"own tables": influxOwnTables, "bodies": influxBodies, "bulk": bulkDocuments, "otlp": otlpSignals, "odd texts": oddTexts,
	} {
		t.Run(name, func(t *testing.T) {
			s := connect(t, c, 0)
			s.exec("SET GLOBAL time_zone = '+02:00'")
			run(s, toFrontend(t, c, 0))
		})
	}
}

func influxTypes(s *session, w sender) {
	w.want("/write?db=types", `air.q,room=a\ b f=1.5,i=-2i,u=18446744073709551615u,b=t,s="" 1700000000123456789`, 204, "")
	w.want("/api/v2/write?bucket=types&precision=s", `air.q,room=c f=2i,x')\ --\\="'" 1700000001`+"\n"+`air.q,room=c f=2i 1700000001`, 400, "invalid field")
	w.want("/api/v2/write?bucket=types&precision=s", `air.q,room=c f=2i,x')\ --="'" 1700000001`, 204, "")
	s.want("SELECT time, room, f, i, u, b, s, `x') --` FROM types.air_q ORDER BY time, 8",
		"2023-11-15 00:13:20.123456,a b,1.5,-2,18446744073709551615,1,,NULL",
		"2023-11-15 00:13:21.000000,c,2,NULL,NULL,NULL,NULL,'")
	s.want("SELECT column_type FROM information_schema.columns WHERE table_schema = 'types' AND table_name = 'air_q' ORDER BY ordinal_position",
		"datetime(6)", "string", "double", "bigint(20)", "decimal(20,0)", "tinyint(1)", "string", "string")
}

func influxBadRows(s *session, w sender) {
	w.want("/write?db=exact", "m v=0.5\nm v=-9223372036854775808i\nm v=9007199254740993i", 400, "1 of 3 points rejected, the first in line 3: column_name[v], field type conflict")
	w.want("/write?db=bad", "m v=1i\nm v=1.5\nm v=\"a\"\nm v\nnever v", 400, "4 of 5 points rejected, the first in line 2")
	w.want("/write?db=bad", "m v=t\nm s=\""+strings.Repeat("x", 100_000)+`"`, 400, "2 of 2 points rejected")
	s.want("SELECT v FROM bad.m", "1")
	s.want("SHOW TABLES FROM bad", "m")
	s.want("SELECT left(line, 9), column_name, left(reason, 80) FROM bad.m$rejected ORDER BY rejected_at, row_num",
		"m v=1.5,v,column_name[v], field type conflict: the value is a float, and the column is BIG",
		`m v="a",v,column_name[v], field type conflict: the value is a string, and the column is BI`,
		"m v,NULL,invalid field format: expected key=value",
		"m v=t,v,column_name[v], field type conflict: the value is a boolean, and the column is B",
		`m s="xxxx,NULL,the row exceeds the limit of 100000 bytes (csv_max_line_bytes, which is at most `)
}

func oddTexts(s *session, w sender) {
	w.want("/write?db=odd", "m,t=caf\xe9 s=\"é\\\"\xf0\x9f\"\nm,t=caf\xe8 s=\"ok\"", 204, "")
	s.want("SELECT t, s FROM odd.m ORDER BY t", `caf\xE8,ok`, `caf\xE9,é"\xF0\x9F`)

	const metric = `{"resourceMetrics":[{"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"LONG"}},` +
		`{"key":"service.instance.id","value":{"stringValue":"LONG"}}]},"scopeMetrics":[{"metrics":[{"name":"LONG","gauge":{"dataPoints":[{"timeUnixNano":1}]}}]}]}]}`
	w.want("/otlp/odd/v1/metrics", strings.ReplaceAll(metric, "LONG", strings.Repeat("n", 5000)), 200, "{}", "Content-Type", "application/json")
	s.want("SELECT length(service_name), length(service_instance_id), length(metric_name) FROM odd.otel_metrics_gauge", "5000,5000,5000")
}

func influxLimits(s *session, w sender) {
	const path = "/write?db=limits&precision=s"
	w.want(path, "a v=1\nb v=1\nc v=1\nd v=1\ne v=1\nf v=1\ng v=1\nh v=1", 400, "1 of 8 points rejected, the first in line 8: there is no table h, and max_auto_table_num (7)")
	wide := "a v=2,fits=1\na c0=1"
	for i := 1; i < 24; i++ {
		wide += fmt.Sprintf(",c%d=1", i)
	}
	w.want(path, wide, 400, "line 2: cannot add column c0: table a would have 27 columns, and max_auto_column_num is 25")
	w.want(path, fmt.Sprintf("a v=3 %d\na v=4 %d\na v=5 0", time.Now().Unix()+14*86400, time.Now().Unix()+368*86400), 400, "1 of 3 points rejected, the first in line 2: no partition is made")
	s.want("SELECT v FROM limits.a ORDER BY v", "1", "2", "3", "5")
	s.want("SELECT count(*) FROM limits.a$rejected", "2")
}

func influxPrivileges(s *session, w sender) {
	w.want("/write?db=grants", "m v=1", 204, "")
	s.exec("CREATE USER device")
	w.user = "device"
	w.want("/write?db=grants", "m v=2", 403, "LOAD command denied")
	s.exec("GRANT LOAD_PRIV ON grants.* TO device")
	w.want("/write?db=grants", "m v=3\nnew v=1", 400, "line 2: CREATE command denied")
	w.want("/write?db=grants", "m v=4\nm v=5,w=1", 400, "line 2: cannot add column w: ALTER command denied")
	s.exec("GRANT CREATE_PRIV, ALTER_PRIV ON grants.* TO device")
	w.want("/write?db=grants", "m v=6,w=1\nnew v=1", 204, "")
	w.want("/write?db=other", "m v=1", 403, "denied")
	s.want("SELECT v FROM grants.m ORDER BY v", "1", "3", "4", "6")
	w.user = "root"
	w.want("/write?db=information_schema", "m v=1", 400, "can only be read")
	w.user = "stranger"
	w.want("/write?db=grants", "m v=7", 401, "Access denied")
}

func influxOwnTables(s *session, w sender) {
	s.exec("CREATE DATABASE own")
	s.exec("CREATE TABLE own.m (host VARCHAR(4), time DATETIME, v TINYINT, site STRING DEFAULT 'here') UNIQUE KEY(host, time) DISTRIBUTED BY HASH(host) BUCKETS 1")
	w.want("/write?db=own", "m,host=a v=1i 0\nm,host=a v=2i,w=1 0\nm,host=b v=300i 0\nm,host=toolong v=1i 0", 400, "2 of 4 points rejected, the first in line 3: column_name[v]")
	s.want("SELECT * FROM own.m", "a,1970-01-01 02:00:00,2,here,1")
	s.exec("CREATE TABLE own.sums (time DATETIME, v BIGINT SUM) AGGREGATE KEY(time) DISTRIBUTED BY HASH(time) BUCKETS 1")
	w.want("/write?db=own", "sums v=1i 0\nsums v=2i 0\nsums w=1 0", 400, "line 3: cannot add column w: a new column of table sums needs an aggregation")
	s.want("SELECT v FROM own.sums", "3")
	s.exec("CREATE VIEW own.seen AS SELECT 1 AS v")
	w.alone().want("/write?db=own", "seen v=1", 503, "seen is a view")
}

func influxBodies(s *session, w sender) {
	const path, line = "/write?db=bodies", "m,host=a-long-name-for-a-host,region=somewhere-in-the-west v=1i\n"
	many := strings.Repeat(line, 5000) // more than one message between the nodes
	w.want(path, gzipped(many), 204, "", "Content-Encoding", "gzip")
	if got := w.post(w.t.Context(), path, iotest.HalfReader(strings.NewReader(many)), "group_commit", "off_mode"); got.Code != 204 {
		w.t.Errorf("a chunked body: %d %s", got.Code, got.Body)
	}
	if got := w.post(w.t.Context(), path, io.MultiReader(strings.NewReader(many), iotest.ErrReader(io.ErrUnexpectedEOF))); got.Code != 503 {
		w.t.Errorf("a body that breaks off: %d %s", got.Code, got.Body)
	}
	w.want(path, strings.Repeat(many, 4), 413, "streaming_load_json_max_mb")
	w.want(path, gzipped(strings.Repeat(many, 4)), 413, "streaming_load_json_max_mb", "Content-Encoding", "gzip")
	w.want(path, strings.Repeat("m\n", 100_000), 413, "group_commit_body_mem_limit")
	w.want(path, gzipped(many)[:100], 400, "cannot unpack", "Content-Encoding", "gzip")
	w.want(path, line, 400, "Invalid Content-Encoding", "Content-Encoding", "br")
	w.want(path, line, 400, "group_commit can only be", "group_commit", "fast")
	s.want("SELECT count(*) FROM bodies.m", "10000")
}

func bulkDocuments(s *session, w sender) {
	w.want("/elasticsearch/shipped/_bulk", `{"create":{"_index":"app-2023.11.14"}}
{"@timestamp":"2023-11-14T22:13:20Z","message":"a java.lang.NullPointerException","host":{"name":"h1"}}`, 200, `"errors":false`)
	w.want("/elasticsearch/shipped/_bulk", `{"index":{"_index":"app","_id":"7"}}
{"@timestamp":1700000001000,"n":1}
{"index":{"_index":"app"}}
{"@timestamp":"2200-01-01"}
`, 200, `"status":201}},{"index":{"_index":"app","status":400,"error":{"type":"document_parsing_exception","reason":"no partition is made`)
	s.want("SELECT time, message MATCH 'nullpointerexception', doc['host']['name'], _id FROM shipped.app ORDER BY time",
		"2023-11-15 00:13:20.000000,1,h1,NULL", "2023-11-15 00:13:21.000000,NULL,NULL,7")
	s.want("SELECT line FROM shipped.app$rejected", `{"index":{"_index":"app"}}`+"\n"+`{"@timestamp":"2200-01-01"}`)
}

func otlpSignals(s *session, w sender) {
	const at, attributes = `"timeUnixNano":"1700000000000000000"`, `"attributes":[{"key":"k","value":{"arrayValue":{"values":[{"intValue":"1"}]}}}]`
	post := func(signal, body, answer string) {
		w.want("/v1/"+signal, body, 200, answer, "Content-Type", "application/json")
	}
	post("logs", `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{`+at+`,"body":{"stringValue":"card declined"},`+attributes+`},
		{"timeUnixNano":"9000000000000000000","severityText":"LATE"}]}]}]}`, `"rejectedLogRecords":"1"`)
	s.want("SELECT timestamp, log_attributes['k'] FROM otel.otel_logs WHERE body MATCH 'declined'", "2023-11-15 00:13:20.000000,[1]")
	s.want("SELECT get_json_string(line, '$.severity_text') FROM otel.otel_logs$rejected", "LATE")
	post("traces", `{"resourceSpans":[{"scopeSpans":[{"spans":[{"startTimeUnixNano":"1700000000000000000","events":[{`+at+`,`+attributes+`}],"links":[{"spanId":"00000000000000ff"}]}]}]}]}`, "{}")
	s.want("SELECT events[1].timestamp, events[1].attributes['k'], links[1].span_id FROM otel.otel_traces", "2023-11-15 00:13:20.000000,[1],00000000000000ff")
	post("metrics", strings.ReplaceAll(`{"resourceMetrics":[{"scopeMetrics":[{"metrics":[
		{"gauge":{"dataPoints":[{AT,"asDouble":0.5,"exemplars":[{AT,"asInt":"2"}]}]}}, {"sum":{"isMonotonic":true,"dataPoints":[{AT,"asInt":"7"}]}},
		{"histogram":{"dataPoints":[{AT,"bucketCounts":["1","2"],"explicitBounds":["Infinity"]}]}}, {"exponentialHistogram":{"dataPoints":[{AT,"scale":3}]}},
		{"summary":{"dataPoints":[{AT,"quantileValues":[{"value":8}]}]}}]}]}]}`, "AT", at), "{}")
	s.want(`SELECT g.value, g.exemplars[1].value, s.value, s.is_monotonic, h.explicit_bounds, h.min, e.scale, q.quantile_values[1].value
		FROM otel.otel_metrics_gauge g, otel.otel_metrics_sum s, otel.otel_metrics_histogram h, otel.otel_metrics_exponential_histogram e, otel.otel_metrics_summary q`,
		"0.5,2,7,1,[Infinity],NULL,3,8")
	s.want("SELECT count(*), property_value FROM information_schema.table_properties WHERE table_schema = 'otel' AND property_name = 'series_key' GROUP BY 2",
		"5,service_name,metric_name,attributes,resource_attributes,timestamp")
	s.want("SELECT table_name FROM information_schema.statistics WHERE table_schema = 'otel' AND column_name = 'trace_id' ORDER BY 1", "otel_logs", "otel_traces")
	s.exec("CREATE USER meter")
	s.exec("GRANT LOAD_PRIV ON otel.* TO meter")
	meter := w
	meter.user = "meter" // who cannot add value_int
	meter.want("/v1/metrics", `{"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"gauge":{"dataPoints":[{`+at+`,"asInt":"9007199254740993"}]}}]}]}]}`, 200, "{}", "Content-Type", "application/json")
	s.want("SELECT count(*) FROM otel.otel_metrics_gauge WHERE value > 1e15", "1")
	post("metrics", strings.ReplaceAll(`{"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"sum":{"dataPoints":[{AT,"asInt":"9223372036854775807"},
		{AT,"asInt":"-9007199254740993","exemplars":[{AT,"asInt":"9007199254740995"}],"attributes":[{"key":"k","value":{"intValue":18446744073709551615}}]}]}}]}]}]}`, "AT", at), "{}")
	s.want("SELECT value_int, exemplars[1].filtered_attributes['otel.value_int'], attributes['k'] FROM otel.otel_metrics_sum ORDER BY value",
		"-9007199254740993,9007199254740995,18446744073709551615", "NULL,NULL,NULL", "9223372036854775807,NULL,NULL")
}

// TestDirectWritesToAnyNode: a hundred senders bring a database, a table and new columns at once.
func TestDirectWritesToAnyNode(t *testing.T) {
	t.Parallel()
	o := directOptions(2, 3)
	o.Faults = true
	c := startWith(t, o)
	nodes := []sender{toFrontend(t, c, 0), toFrontend(t, c, 1), toBackend(t, c, 0), toBackend(t, c, 1), toBackend(t, c, 2)}
	var senders sync.WaitGroup
	for i := range 100 {
		senders.Go(func() {
			for _, column := range []string{"a", "b", fmt.Sprint("c", i%3)} {
				nodes[i%len(nodes)].want("/write?db=d", fmt.Sprintf("m %s=%di", column, i), 204, "", "group_commit", "")
			}
		})
	}
	senders.Wait()
	s := connect(t, c, 0)
	s.eventually(time.Minute, "SELECT count(*), sum(a), sum(b), sum(c0) + sum(c1) + sum(c2) FROM d.m", "300,4950,4950,4950")

	// Without a leader a new column has to wait, and its sender is told to come again.
	c.KillFrontend(0)
	c.KillFrontend(1)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if w := nodes[2].post(ctx, "/write?db=d", strings.NewReader("m later=1")); w.Code != 503 {
		t.Errorf("without a leader: %d %s", w.Code, w.Body)
	}
	for i := range c.BEs {
		c.KillBackend(i) // a graceful stop would wait for a frontend
	}
}
