package direct

import (
	"bytes"
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"dorisgo/internal/route"
	"dorisgo/load/bulk"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/value"
)

var bulkProtocol = &Protocol{
	name:    "bulk",
	headers: http.Header{"X-Elastic-Product": {"Elasticsearch"}}, // its clients refuse to go on without
	Decode:  decodeBulk, answer: answerBulk, failure: bulkFailure, shorten: shortenBulk,
}

var bulkRoutes = []Route{
	{Doc: route.Doc{
		Pattern: "/elasticsearch/{db}/_bulk", Does: "Stores the documents of [Elasticsearch's bulk API](direct-writes.md#elasticsearchs-bulk-api).",
	}, protocol: bulkProtocol, describe: bulkWrite},
	{Doc: route.Doc{Pattern: "/elasticsearch/{db}/{index}/_bulk", Does: "Also the bulk API, with `{index}` as the default for actions that name no index."}, protocol: bulkProtocol, describe: bulkWrite},
	{Doc: route.Doc{Pattern: "/elasticsearch/{db}/_bulk/{$}", Does: "Also the bulk API."}, protocol: bulkProtocol, describe: bulkWrite},
	{Doc: route.Doc{Pattern: "/elasticsearch/{db}/{index}/_bulk/{$}", Does: "Also the bulk API."}, protocol: bulkProtocol, describe: bulkWrite},
	{Doc: route.Doc{Pattern: "/elasticsearch/{db}", Does: "Reports an Elasticsearch version, for log shippers that check it."}, protocol: bulkProtocol, probe: bulkProbe},
	{Doc: route.Doc{
		Pattern: "/elasticsearch/{db}/{path...}",
		Does:    "Answers the requests that log shippers send when they start. Their templates, policies and pipelines are accepted and ignored. Other requests are refused.",
	}, protocol: bulkProtocol, probe: bulkProbe},
}

func bulkWrite(r *http.Request, h *bepb.DirectHead) error {
	h.Db, h.Option = r.PathValue("db"), r.PathValue("index")
	if r.Method != http.MethodPost && r.Method != http.MethodPut {
		return invalid("_bulk takes POST and PUT")
	}
	if query := r.URL.Query(); query.Has("refresh") && query.Get("refresh") != "false" { // the sender means to read its documents at once
		h.Mode = cmp.Or(h.Mode, meta.SyncMode.String())
	}
	return nil
}

func decodeBulk(h *bepb.DirectHead, b *record.Batch) error {
	return bulk.Decode(b, h.Option, time.Now())
}

// allStored begins the answer to a request without bad rows.
const allStored = `{"took":0,"errors":false,"items":[`

// shortenBulk leaves out the items if they would overflow Fluent Bit's buffer, which makes it send
// the documents again. It looks at them only after an error, while other shippers count them.
func shortenBulk(r *http.Request, answer []byte) []byte {
	const fluentBuffer = 500_000
	if len(answer) > fluentBuffer && strings.HasPrefix(r.UserAgent(), "Fluent-Bit") && bytes.HasPrefix(answer, []byte(allStored)) {
		return []byte(allStored + "]}\n")
	}
	return answer
}

func answerBulk(_ *bepb.DirectHead, b *record.Batch) *bepb.DirectReply {
	text := []byte(allStored)
	if bad, _ := b.Bad(); bad > 0 {
		text = []byte(`{"took":0,"errors":true,"items":[`)
	}
	text = slices.Grow(text, len(b.Rows)*len(`{"create":{"_index":"logstash","status":201}},`))
	for i := range b.Rows {
		r := &b.Rows[i]
		if i > 0 {
			text = append(text, ',')
		}
		text = append(append(append(text, `{"`...), r.Action.String()...), `":{`...)
		if r.Table != nil {
			text = append(value.AppendQuoted(append(text, `"_index":`...), []byte(r.Table.Name)), ',')
		}
		switch {
		case r.Reason != "":
			text = append(text, itemError(r, b.SharesQueue)...)
			text = append(value.AppendQuoted(text, []byte(valid(r.Reason))), "}}}"...)
		case r.Action == record.Delete, r.Outcome == record.Updated:
			text = append(text, `"status":200}}`...)
		default:
			text = append(text, `"status":201}}`...)
		}
	}
	return &bepb.DirectReply{Status: http.StatusOK, ContentType: jsonType, Body: append(text, "]}\n"...)}
}

// itemError is the item of a bad row, up to its reason. 429 is the one status for which every shipper that retries
// single items does so.
func itemError(r *record.Row, sharesQueue bool) string {
	switch {
	case r.Blocked() && sharesQueue:
		return `"status":400,"error":{"type":"cluster_block_exception","reason":`
	case r.Blocked():
		return `"status":429,"error":{"type":"cluster_block_exception","reason":`
	case r.Outcome == record.Exists:
		return `"status":409,"error":{"type":"version_conflict_engine_exception","reason":`
	case r.Outcome == record.NotFound:
		return `"status":404,"error":{"type":"document_missing_exception","reason":`
	}
	return `"status":400,"error":{"type":"document_parsing_exception","reason":`
}

var bulkErrors = map[int]string{
	http.StatusUnauthorized: "security_exception", http.StatusForbidden: "security_exception",
	http.StatusServiceUnavailable: "unavailable_shards_exception",
}

func bulkFailure(_ *bepb.DirectHead, status int, text string) *bepb.DirectReply {
	cause := object{"type": cmp.Or(bulkErrors[status], "illegal_argument_exception"), "reason": text}
	return jsonReply(status, object{"status": status, "error": object{"type": cause["type"], "reason": text, "root_cause": []object{cause}}})
}
