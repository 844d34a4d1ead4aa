package direct

import "testing"

func TestOTLPAnswers(t *testing.T) {
	s := newServer()
	s.expect(t, []exchange{
		{"POST /v1/logs", `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{}]}]}]}`, 200, "{}"},
		{"POST /otlp/d/v1/traces", `{"resourceSpans":[{"scopeSpans":[{"spans":[{},{"startTimeUnixNano":"1"}]}]}]}`, 200,
			`{"partialSuccess":{"errorMessage":"1 of 2 rejected, the first because: column_name[timestamp], the time is missing","rejectedSpans":"1"}}`},
		{"POST /v1/metrics", "[", 400, `{"code":3,"message":"the body is not an OTLP request`},
		{"POST /v1/profiles", "{}", 400, "the path must end with"},
	}, "Content-Type", "application/json; charset=utf-8")
	s.expect(t, []exchange{
		{"POST /v1/logs", "", 200, ""},
		{"POST /v1/traces", "\x0a\x04\x12\x02\x12\x00", 200, "\x0a\x53\x08\x01\x12\x4f1 of 1 rejected"},
		{"POST /v1/logs", "\x0a\x04", 400, "\x08\x03\x12"},
	}, "Content-Type", protobufType)
	s.expect(t, []exchange{{"POST /v1/logs", "", 401, "\x08\x10\x12"}}, "Content-Type", protobufType, "Authorization", "")
	s.expect(t, []exchange{{"POST /v1/logs", "", 400, "the Content-Type must be"}})
}
