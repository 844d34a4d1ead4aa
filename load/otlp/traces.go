package otlp

import (
	tracepb "go.opentelemetry.io/proto/slim/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

var tracesTable = newTable("otel_traces", "", serviceColumn, timestampColumn, instanceColumn,
	"trace_id VARCHAR(200)", "span_id STRING", "trace_state STRING", "parent_span_id STRING", "span_name STRING", "span_kind STRING",
	"end_time DATETIME(6)", "duration BIGINT", "span_attributes VARIANT",
	"events ARRAY<STRUCT<timestamp:DATETIME(6), name:STRING, attributes:MAP<STRING, STRING>>>",
	"links ARRAY<STRUCT<trace_id:STRING, span_id:STRING, trace_state:STRING, attributes:MAP<STRING, STRING>>>",
	"status_message STRING", "status_code STRING", "resource_attributes VARIANT", "scope_name STRING", "scope_version STRING")

var traces = &Signal{
	Rejected: "rejectedSpans", add: addSpan,
	request: (&tracepb.TracesData{}).ProtoReflect().Descriptor(), item: func() proto.Message { return &tracepb.Span{} },
}

func addSpan(w *writer, item proto.Message) error {
	s := item.(*tracepb.Span)
	w.begin(tracesTable)
	w.id("trace_id", s.TraceId)
	w.id("span_id", s.SpanId)
	w.text("trace_state", s.TraceState)
	w.id("parent_span_id", s.ParentSpanId)
	w.text("span_name", s.Name)
	w.text("span_kind", s.Kind.String())
	if s.EndTimeUnixNano != 0 {
		w.time("end_time", s.EndTimeUnixNano)
		w.integer("duration", int64(s.EndTimeUnixNano-s.StartTimeUnixNano)/1000)
	}
	w.attributesWith("span_attributes", s.Attributes, "otel.span.type", s.Type)
	putArray(w, "events", s.Events, func(dst []byte, e *tracepb.Span_Event) []byte {
		dst = appendTimestamp(append(dst, '{'), e.TimeUnixNano)
		dst = appendString(append(dst, `,"name":`...), e.Name)
		return append(appendAttributes(append(dst, `,"attributes":`...), e.Attributes), '}')
	})
	putArray(w, "links", s.Links, func(dst []byte, l *tracepb.Span_Link) []byte {
		dst = appendIDs(append(dst, '{'), l.TraceId, l.SpanId)
		dst = appendString(append(dst, `,"trace_state":`...), l.TraceState)
		return append(appendAttributes(append(dst, `,"attributes":`...), l.Attributes), '}')
	})
	w.text("status_message", s.Status.GetMessage())
	w.text("status_code", s.Status.GetCode().String())
	return w.end(s.StartTimeUnixNano)
}
