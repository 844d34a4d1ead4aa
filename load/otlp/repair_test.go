package otlp

import (
	"strings"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/load/record"
	"dorisgo/load/record/recordtest"
)

func TestAnOddValueCostsItsRowAtMost(t *testing.T) {
	const when = "\x19\x00\xca\x9a\x3b\x00\x00\x00\x00" // the time of a data point
	body := func(v string) string { return request("logs", `{"body":`+v+`}`) }
	points := func(kind, odd string) string {
		return request("metrics", `{"`+kind+`":{"dataPoints":[{`+at+`,`+odd+`},{`+at+`}]}}`)
	}
	// want has a part of each row.
	for _, c := range []struct{ signal, body, want string }{
		{"logs", body(`{"stringValue":"cut \ud83d"}`), "body=cut \uFFFD "},
		{"logs", body("{\"stringValue\":\"caf\xe9\"}"), "body=caf\uFFFD "},
		{"logs", body(`{"kvlistValue":{"values":[{"key":"\ude00","value":null}]}}`), "body={\"\uFFFD\":null} "},
		{"logs", body(`{"intValue":10000000000000000000}`), "body=1e+19 "},
		{"logs", body(`{"intValue":"18446744073709551615"}`), "body=18446744073709551615 "},
		{"logs", body(`{"intValue":1.700000000123456789e18}`), "body=1700000000123456789 "},
		{"logs", body(`{"doubleValue":1e999}`), "body=1e999 "},
		{"logs", body(`{"bytesValue":{"0":1}}`), `body={"0":1} `},
		{"logs", body(`{"arrayValue":{"values":[null,{"doubleValue":null},{"boolValue":"yes"}]}}`), `body=[null,null,"yes"] `},
		{"logs", body(strings.Repeat(`{"arrayValue":{"values":[`, 500) + strings.Repeat(`]}}`, 500)), `[["{\"`},
		{"logs", request("logs", `{"traceId":"no id"},7,{"severityNumber":"LOUD"}`), `bad: cannot read the LogRecord: traceId cannot be "no id" | must be an object | severity_number=0`},
		{"logs", request("logs", `{"eventName":"paid"},{"eventName":"paid","attributes":[{"key":"k"}]}`), `={"otel.event.name":"paid"} | ={"k":null,"otel.event.name":"paid"}`},
		{"logs", `{"resourceLogs":[{"resource":{"attributes":1},"scopeLogs":[{"logRecords":[{}]}]},{"scopeLogs":[{"scope":1,"logRecords":[{}]},{"logRecords":[{}]}]}]}`,
			"bad: cannot read the Resource: attributes must be an array | bad: cannot read the InstrumentationScope | body="},
		{"logs", request("logs", `{"timeUnixNano":"11651379494838206464","observedTimeUnixNano":1e9}`), "timestamp=1970-01-01 00:00:01"},
		{"traces", request("traces", `{"startTimeUnixNano":-1},{"startTimeUnixNano":1e9}`), "otel_traces bad: | span_kind=SPAN_KIND_UNSPECIFIED span_attributes"},
		{"metrics", points("sum", `"asInt":1e19`), "value=1e+19 | timestamp="},
		{"metrics", points("sum", `"asInt":"many"`), "otel_metrics_sum bad: cannot read the NumberDataPoint: asInt | timestamp="},
		{"metrics", points("histogram", `"bucketCounts":[-1]`), "otel_metrics_histogram bad: | count=0"},
		{"metrics", points("histogram", `"flags":1`), "Z aggregation_temporality | count=0"},
		{"metrics", points("exponentialHistogram", `"flags":1`), "Z aggregation_temporality | count=0"},
		{"metrics", points("summary", `"flags":1`), "Z timestamp= | count=0"},

		{"logs", nest(nest("caf\xe9", 1, 1, 1)+nest(nest("\xff", 1, 1)+nest("", 2), 2), 1), "{\"caf\uFFFD\":null} scope_name=\uFFFD "},
		{"logs", nest(nest("\xff", 1)+nest("", 2, 2), 1) + nest("", 1, 2, 2), "bad: cannot read the Resource | body="},
		{"metrics", nest(nest("\xff", 1)+nest(when+nest("\xff", 7, 1), 1)+nest(when, 1), 1, 2, 2, 7), "otel_metrics_sum bad: | {\"\uFFFD\":null} | timestamp="},
	} {
		got, want := strings.Split(decoded(t, Signals[c.signal], c.body, c.body[0] == '{'), " | "), strings.Split(c.want, " | ")
		for i := range want {
			if len(got) != len(want) || !strings.Contains(got[i], want[i]) {
				t.Errorf("%.400q\n got %.600q\nwant %q", c.body, got, want)
			}
		}
	}
}

func TestUnreadableJSONIsKeptAsItWasSent(t *testing.T) {
	const odd = `{"timeUnixNano":"soon","body":{"stringValue":"paid"}}`
	b := recordtest.New(request("logs", odd))
	if err := logs.Decode(b, true, now); err != nil || string(b.Line(&b.Rows[0], new([]byte))) != odd {
		t.Error(err, rows(t, b))
	}
}

func TestRowsShareTheirResource(t *testing.T) {
	for n, fits := range map[int]bool{8192: true, 12_000: false} {
		body := nest(nest(strings.Repeat("k", 100_000), 1, 1, 1)+nest(strings.Repeat(nest("", 2), n), 2), 1)
		var memory int
		err := logs.Decode(record.NewBatch([]byte(body), func(n int) error { memory = n; return nil }), false, now)
		if memory > 8<<20 || fits && err != nil || !fits && !doriserr.Is(err, doriserr.PacketTooLarge) {
			t.Errorf("%d rows take %d bytes: %v", n, memory, err)
		}
	}
}
