package otlp

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"dorisgo/load/record"
	"dorisgo/load/record/recordtest"
	"dorisgo/value"
)

const (
	now = 7e9

	shop = `"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"shop"}},{"key":"service.instance.id","value":{"intValue":"1"}}]}`
	ids  = `"traceId":"0123456789ABCDEF0123456789abcdef","spanId":"00000000000000a1"`
	// head is how the rows of shop begin.
	head    = ` service_name=shop service_instance_id=1 resource_attributes={"service.name":"shop","service.instance.id":1} scope_name=lib scope_version=2`
	idsText = `"trace_id":"0123456789abcdef0123456789abcdef","span_id":"00000000000000a1"`
	metric  = ` metric_name=m metric_description= metric_unit= attributes={} start_time=1970-01-01 00:00:00.000000Z`
	second  = "1970-01-01 00:00:01.000000Z"
	at      = `"timeUnixNano":"1000000999"`
)

// request is a body in JSON with one item.
func request(signal, item string) string {
	keys := map[string][2]string{"logs": {"Logs", "logRecords"}, "traces": {"Spans", "spans"}, "metrics": {"Metrics", "metrics"}}[signal]
	return `{"resource` + keys[0] + `":[{` + shop + `,"scope` + keys[0] + `":[{"scope":{"name":"lib","version":"2"},"` + keys[1] + `":[` + item + `]}]}]}`
}

var examples = []struct{ signal, item, want string }{
	{"logs", `{` + at + `,` + ids + `,"severityNumber":9,"severityText":"INFO","body":{"stringValue":"a \"b\""},"unknown":1,"attributes":[
		{"key":"l","value":{"arrayValue":{"values":[{"boolValue":true},{"doubleValue":"NaN"},{"doubleValue":0.5},{"bytesValue":"AQI="},{}]}}},
		{"key":"\n","value":{"kvlistValue":{"values":[{"key":"k"}]}}}]}`,
		`otel_logs` + head + ` trace_id=0123456789abcdef0123456789abcdef span_id=00000000000000a1 severity_number=9 severity_text=INFO body=a "b"` +
			` log_attributes={"l":[true,"NaN",0.5,"AQI=",null],"\n":{"k":null}} timestamp=` + second},
	{"logs", `{"observedTimeUnixNano":1000000000,"spanId":"0000000000000000","body":{"kvlistValue":{}}}`,
		`otel_logs` + head + ` trace_id= span_id= severity_number=0 severity_text= body={} log_attributes={} timestamp=` + second},
	{"logs", `{}`, `otel_logs` + head + ` trace_id= span_id= severity_number=0 severity_text= body= log_attributes={} timestamp=1970-01-01 00:00:07.000000Z`},
	{"logs", `{"timeUnixNano":"18446744073709551615"}`, "otel_logs bad: the time is outside the years 1677 to 2262"},

	{"traces", `{` + ids + `,"name":"pay","kind":2,"startTimeUnixNano":"1000000000","endTimeUnixNano":"1001500000","status":{"code":2,"message":"no"},
		"events":[{` + at + `,"name":"retry"}],"links":[{` + ids + `}]}`,
		`otel_traces` + head + ` trace_id=0123456789abcdef0123456789abcdef span_id=00000000000000a1 trace_state= parent_span_id= span_name=pay span_kind=SPAN_KIND_SERVER` +
			` end_time=1970-01-01 00:00:01.001500Z duration=1500 span_attributes={} events=[{"timestamp":"` + second + `","name":"retry","attributes":{}}]` +
			` links=[{` + idsText + `,"trace_state":"","attributes":{}}] status_message=no status_code=STATUS_CODE_ERROR timestamp=` + second},

	{"metrics", `{"name":"m","gauge":{"dataPoints":[{` + at + `,"asDouble":0.5,"exemplars":[{` + at + `,"asInt":"2",` + ids + `}]}]}}`,
		`otel_metrics_gauge` + head + metric + ` value=0.5 exemplars=[{"filtered_attributes":{},"timestamp":"` + second + `","value":2,` + idsText + `}] timestamp=` + second},
	{"metrics", `{"name":"m","sum":{"aggregationTemporality":2,"isMonotonic":true,"dataPoints":[{` + at + `,"asInt":"7","flags":1},{"asInt":"7"}]}}`,
		`otel_metrics_sum` + head + metric + ` exemplars=[] aggregation_temporality=Cumulative is_monotonic=true timestamp=` + second +
			" | otel_metrics_sum bad: column_name[timestamp], the time is missing"},
	{"metrics", `{"name":"m","histogram":{"aggregationTemporality":1,"dataPoints":[{` + at + `,"count":"3","sum":0,"min":1,"max":2,"bucketCounts":["1","2"],"explicitBounds":["Infinity"]}]}}`,
		`otel_metrics_histogram` + head + metric + ` count=3 sum=0 bucket_counts=[1,2] explicit_bounds=["Infinity"] exemplars=[] min=1 max=2 aggregation_temporality=Delta timestamp=` + second},
	{"metrics", `{"name":"m","exponentialHistogram":{"dataPoints":[{` + at + `,"count":"3","scale":-1,"positive":{"offset":2,"bucketCounts":["3"]}}]}}`,
		`otel_metrics_exponential_histogram` + head + metric + ` count=3 scale=-1 zero_count=0 positive_offset=2 positive_bucket_counts=[3] negative_offset=0` +
			` negative_bucket_counts=[] exemplars=[] zero_threshold=0 aggregation_temporality=Unspecified timestamp=` + second},
	{"metrics", `{"name":"m","summary":{"dataPoints":[{` + at + `,"count":"2","quantileValues":[{"quantile":0.5,"value":3}]}]}}`,
		`otel_metrics_summary` + head + metric + ` count=2 sum=0 quantile_values=[{"quantile":0.5,"value":3}] timestamp=` + second},
	{"metrics", `{"name":"m"}`, ""},
}

// rows also checks that no row brings a column, and that all documents are JSON.
func rows(t testing.TB, b *record.Batch) string {
	for _, table := range b.Tables {
		if !slices.Equal(table.Columns, table.Layout.Columns) {
			t.Errorf("table %s has the columns %v", table.Name, table.Columns)
		}
	}
	for i := range b.Rows {
		for _, v := range b.Values(&b.Rows[i]) {
			if v.Kind == record.Document && !value.ValidJSON(b.Bytes(v.Text)) {
				t.Errorf("row %d has the document %q", i, b.Bytes(v.Text))
			}
		}
	}
	return strings.Join(recordtest.Rows(t, b), " | ")
}

func TestDecode(t *testing.T) {
	for _, e := range examples {
		b := recordtest.New(request(e.signal, e.item))
		err := Signals[e.signal].Decode(b, true, now)
		if got := rows(t, b); err != nil || got != e.want {
			t.Errorf("%s\n got %s, %v\nwant %s", e.item, got, err, e.want)
		}
	}
}

// nest puts a message into fields of these numbers, the outermost first.
func nest(wire string, numbers ...protowire.Number) string {
	for _, n := range slices.Backward(numbers) {
		wire = string(protowire.AppendString(protowire.AppendTag(nil, n, protowire.BytesType), wire))
	}
	return wire
}

func TestBadRowsAreKeptWithTheirValues(t *testing.T) {
	b := recordtest.New(nest(nest("\xff", 2, 9)+nest("pay", 2, 5), 1, 2))
	if err := traces.Decode(b, false, now); err != nil || len(b.Rows) != 2 {
		t.Fatal(err, b.Rows)
	}
	var scratch []byte
	if r := &b.Rows[0]; !strings.HasPrefix(r.Reason, "cannot read the Span") || string(b.Line(r, &scratch)) != nest("\xff", 9) {
		t.Errorf("a broken attribute: %s, %q", r.Reason, b.Line(r, &scratch))
	}
	if line := b.Line(&b.Rows[1], &scratch); !value.ValidJSON(line) || !strings.Contains(string(line), `"span_name":"pay"`) {
		t.Errorf("a span without a time: %s", line)
	}
}

// TestSmallBodiesCannotTakeMuchMemory has bodies of 100 KB that stand for far more.
func TestSmallBodiesCannotTakeMuchMemory(t *testing.T) {
	full := errors.New("full")
	for name, body := range map[string]string{
		"attributes":         nest(strings.Repeat(nest("", 6), 50_000), 1, 2, 2),
		"scopes' attributes": nest(nest(strings.Repeat("k", 90_000), 1, 1, 1)+strings.Repeat(nest("", 2, 1, 3), 1000), 1),
		"JSON":               request("logs", `{"attributes":[`+strings.Repeat("{},", 33_000)+"{}]}"),
	} {
		b := record.NewBatch([]byte(body), func(n int) error {
			if n > 4<<20 {
				return full
			}
			return nil
		})
		if err := logs.Decode(b, name == "JSON", now); err != full {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, e := range examples {
		text := request(e.signal, e.item)
		wire, _ := Signals[e.signal].fromJSON(recordtest.New(text))
		f.Add(text, true)
		f.Add(string(wire), false)
	}
	f.Fuzz(func(t *testing.T, body string, isJSON bool) {
		for _, s := range Signals {
			b := recordtest.New(body)
			if s.Decode(b, isJSON, now) == nil {
				rows(t, b)
			}
		}
	})
}
