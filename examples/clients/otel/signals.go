package main

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"go.opentelemetry.io/collector/pdata/plog"
	"go.opentelemetry.io/collector/pdata/pmetric"
	"go.opentelemetry.io/collector/pdata/ptrace"
)

// The signals are in the JSON form of OTLP. Words in capitals stand for the parts that repeat.
const (
	logsJSON = `{"resourceLogs": [{SHOP, "scopeLogs": [{"logRecords": [
		{"timeUnixNano": START, "severityText": "INFO", "body": {"stringValue": "payment accepted"}, TRACE, "attributes": [
			{"key": "http.status", "value": {"intValue": "200"}}]},
		{"timeUnixNano": END, "severityText": "ERROR", "body": {"stringValue": "Payment declined: \"card\" expired\n\tin Zürich"}, "attributes": [
			{"key": "http.status", "value": {"intValue": "402"}},
			{"key": "user", "value": {"kvlistValue": {"values": [{"key": "name", "value": {"stringValue": "Zoë"}}]}}}]},
		{"timeUnixNano": END, "severityText": "DEBUG", "attributes": [{"key": "http.status", "value": {"stringValue": "none"}}]}
	]}]}]}`

	tracesJSON = `{"resourceSpans": [
		{SHOP, "scopeSpans": [{"spans": [{TRACE, "spanId": "00000000000000a1", "name": "checkout", "kind": 2,
			"startTimeUnixNano": START, "endTimeUnixNano": END, "attributes": [{"key": "http.method", "value": {"stringValue": "POST"}}],
			"events": [{"timeUnixNano": START, "name": "retry", "attributes": [{"key": "attempt", "value": {"intValue": "2"}},
				{"key": "waits", "value": {"arrayValue": {"values": [{"intValue": "1"}]}}}]}, {"timeUnixNano": END, "name": "gave up"}],
			"links": [{TRACE, "spanId": "00000000000000ff"}]}]}]},
		{"resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "bank"}}]}, "scopeSpans": [{"spans": [
			{TRACE, "spanId": "00000000000000a2", "parentSpanId": "00000000000000a1", "name": "charge",
			"startTimeUnixNano": START, "endTimeUnixNano": END, "status": {"code": 2}}]}]}
	]}`

	metricsJSON = `{"resourceMetrics": [{SHOP, "scopeMetrics": [{"metrics": [
		{"name": "load", "gauge": {"dataPoints": [{POINT, "asDouble": 0.5, "exemplars": [{"timeUnixNano": END, "asDouble": 0.75, TRACE}]}]}},
		{"name": "orders", "sum": {"aggregationTemporality": 2, "isMonotonic": true, "dataPoints": [{POINT, "asInt": "7"}]}},
		{"name": "latency", "histogram": {"dataPoints": [{POINT, "count": "6", "sum": 9.5, "bucketCounts": ["1", "2", "3"], "explicitBounds": [0.5, 2]}]}},
		{"name": "size", "exponentialHistogram": {"dataPoints": [{POINT, "count": "3", "scale": 1, "positive": {"offset": 2, "bucketCounts": ["1", "2"]}}]}},
		{"name": "pause", "summary": {"dataPoints": [{POINT, "count": "2", "quantileValues": [{"quantile": 0.5, "value": 3}, {"quantile": 0.99, "value": 8}]}]}}
	]}]}]}`
)

// signals are what an application has sent within the last 1.5 ms.
func signals(now time.Time) (plog.Logs, ptrace.Traces, pmetric.Metrics, error) {
	nanos := func(t time.Time) string { return `"` + strconv.FormatInt(t.UnixNano(), 10) + `"` }
	start, end := nanos(now.Add(-1500*time.Microsecond)), nanos(now)
	fill := strings.NewReplacer(
		"START", start, "END", end,
		"TRACE", `"traceId": "0123456789abcdef0123456789abcdef"`,
		"SHOP", `"resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "shop"}}]}`,
		"POINT", `"timeUnixNano": `+end+`, "attributes": [{"key": "zone", "value": {"stringValue": "a"}}]`,
	).Replace
	logs, logsErr := new(plog.JSONUnmarshaler).UnmarshalLogs([]byte(fill(logsJSON)))
	traces, tracesErr := new(ptrace.JSONUnmarshaler).UnmarshalTraces([]byte(fill(tracesJSON)))
	metrics, metricsErr := new(pmetric.JSONUnmarshaler).UnmarshalMetrics([]byte(fill(metricsJSON)))
	return logs, traces, metrics, errors.Join(logsErr, tracesErr, metricsErr)
}

// check is a statement with its rows.
type check struct{ sql, want string }

// checks run after the signals were exported twice.
var checks = []check{
	{"SELECT severity_text, count(*) FROM otel_logs WHERE resource_attributes['service.name'] = 'shop' GROUP BY 1 ORDER BY 1", "DEBUG | 2\nERROR | 2\nINFO | 2"},
	{"SELECT DISTINCT body, CAST(log_attributes['user']['name'] AS STRING) FROM otel_logs WHERE body MATCH_PHRASE 'payment declined'",
		"Payment declined: \"card\" expired\n\tin Zürich | Zoë"},
	{"SELECT DISTINCT trace_id FROM otel_logs WHERE CAST(log_attributes['http.status'] AS INT) < 400", "0123456789abcdef0123456789abcdef"},

	{`SELECT DISTINCT span_name, duration, array_map(e -> e.name, events), events[1].attributes['attempt'], events[1].attributes['waits'], links[1].span_id
		FROM otel_traces WHERE span_attributes['http.method'] = 'POST'`, `checkout | 1500 | ["retry", "gave up"] | 2 | [1] | 00000000000000ff`},
	// This stands in for the exporter's job.
	{`INSERT INTO otel_traces_graph
		SELECT date_trunc(callee.timestamp, 'minute') AS timestamp, caller.service_name, caller.service_instance_id, callee.service_name, callee.service_instance_id,
			count(*), sum(callee.status_code = 'STATUS_CODE_ERROR')
		FROM otel_traces caller JOIN otel_traces callee ON caller.trace_id = callee.trace_id AND caller.span_id = callee.parent_span_id
		GROUP BY timestamp, 2, 3, 4, 5`, ""},
	{"SELECT caller_service_name, callee_service_name, sum(count), sum(error_count) FROM otel_traces_graph GROUP BY 1, 2", "shop | bank | 4 | 4"},

	{"SELECT metric_name, sum(value), max(exemplars[1].value) FROM otel_metrics_gauge WHERE attributes['zone'] = 'a' GROUP BY 1", "load | 1 | 0.75"},
	{"SELECT metric_name, is_monotonic, sum(value) FROM otel_metrics_sum GROUP BY 1, 2", "orders | 1 | 14"},
	{"SELECT bucket_counts, explicit_bounds, sum(count), sum(sum) FROM otel_metrics_histogram GROUP BY 1, 2", "[1, 2, 3] | [0.5, 2] | 12 | 19"},
	{"SELECT scale, positive_offset, positive_bucket_counts, sum(count) FROM otel_metrics_exponential_histogram GROUP BY 1, 2, 3", "1 | 2 | [1, 2] | 6"},
	{"SELECT array_first(q -> q.quantile > 0.9, quantile_values).value, count(*) FROM otel_metrics_summary GROUP BY 1", "8 | 2"},
}

// viewChecks read the materialized views, which only the Doris exporter creates.
var viewChecks = []check{
	{"SELECT count(*) FROM information_schema.tables WHERE table_schema = database() AND table_name LIKE '%_services'", "7"},
	{"SELECT DISTINCT service_name FROM otel_traces_services ORDER BY 1", "bank\nshop"},
}
