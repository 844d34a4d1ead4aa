package otlp

import (
	"cmp"

	logspb "go.opentelemetry.io/proto/slim/otlp/logs/v1"
	"google.golang.org/protobuf/proto"

	"dorisgo/load/record"
)

var logsTable = newTable("otel_logs", "body", timestampColumn, serviceColumn, instanceColumn,
	"trace_id VARCHAR(200)", "span_id STRING", "severity_number INT", "severity_text STRING", "body STRING",
	"resource_attributes VARIANT", "log_attributes VARIANT", "scope_name STRING", "scope_version STRING")

var logs = &Signal{
	Rejected: "rejectedLogRecords", add: addLog,
	request: (&logspb.LogsData{}).ProtoReflect().Descriptor(), item: func() proto.Message { return &logspb.LogRecord{} },
}

// unsetTime is what a Go program sends for a time that it has not set: the year 1, overflowed.
const unsetTime = 11651379494838206464

func addLog(w *writer, item proto.Message) error {
	r := item.(*logspb.LogRecord)
	w.begin(logsTable)
	w.id("trace_id", r.TraceId)
	w.id("span_id", r.SpanId)
	w.integer("severity_number", int64(r.SeverityNumber))
	w.text("severity_text", r.SeverityText)
	w.put("body", record.String, func(dst []byte) []byte { return appendText(dst, r.Body) })
	w.attributesWith("log_attributes", r.Attributes, "otel.event.name", r.EventName)
	if r.TimeUnixNano == unsetTime {
		r.TimeUnixNano = 0
	}
	w.b.Open().Untimed = r.TimeUnixNano == 0 && r.ObservedTimeUnixNano == 0
	return w.end(cmp.Or(r.TimeUnixNano, r.ObservedTimeUnixNano, w.now))
}
