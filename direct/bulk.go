package direct

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"dorisgo/internal/route"
	"dorisgo/load/bulk"
	"dorisgo/load/record"
	"dorisgo/rpc/bepb"
	"dorisgo/value"
)

// elasticVersion is the last of version 8, which the shippers of versions 7 to 9 accept.
const elasticVersion = "8.19.0"

var bulkProtocol = &Protocol{
	name:    "bulk",
	headers: map[string]string{"X-Elastic-Product": "Elasticsearch"}, // its clients refuse to go on without
	Decode:  decodeBulk, Answer: answerBulk, failure: bulkFailure,
}

var bulkRoutes = []Route{
	{Doc: route.Doc{
		Pattern: "/elasticsearch/{db}/_bulk", Does: "Stores the documents of [Elasticsearch's bulk API](direct-writes.md#elasticsearchs-bulk-api).",
	}, protocol: bulkProtocol, describe: bulkWrite},
	{Doc: route.Doc{Pattern: "/elasticsearch/{db}/{index}/_bulk", Does: "Also the bulk API, with `{index}` as the default for actions that name no index."}, protocol: bulkProtocol, describe: bulkWrite},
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
	return nil
}

func decodeBulk(h *bepb.DirectHead, b *record.Batch) error {
	return bulk.Decode(b, h.Option, time.Now())
}

// answerBulk fails the whole request if one table's load did: not every shipper retries single items.
func answerBulk(h *bepb.DirectHead, b *record.Batch) *bepb.DirectReply {
	if err := b.Err(); err != nil {
		return bulkFailure(h, statusOf(err), err.Error())
	}
	text := []byte(`{"took":0,"errors":false,"items":[`)
	if bad, _ := b.Bad(); bad > 0 {
		text = []byte(`{"took":0,"errors":true,"items":[`)
	}
	for i := range b.Rows {
		r := &b.Rows[i]
		if i > 0 {
			text = append(text, ',')
		}
		text = append(value.AppendQuoted(append(text, '{'), bulk.Action(b, r)), ":{"...)
		if r.Table != nil {
			text = append(value.AppendQuoted(append(text, `"_index":`...), []byte(r.Table.Name)), ',')
		}
		if r.Reason == "" {
			text = append(text, `"status":201}}`...)
			continue
		}
		text = append(text, `"status":400,"error":{"type":"document_parsing_exception","reason":`...)
		text = append(value.AppendQuoted(text, []byte(valid(r.Reason))), "}}}"...)
	}
	return &bepb.DirectReply{Status: http.StatusOK, ContentType: jsonType, Body: append(text, "]}\n"...)}
}

var bulkErrors = map[int]string{
	http.StatusUnauthorized: "security_exception", http.StatusForbidden: "security_exception",
	http.StatusServiceUnavailable: "unavailable_shards_exception",
}

func bulkFailure(_ *bepb.DirectHead, status int, text string) *bepb.DirectReply {
	cause := object{"type": cmp.Or(bulkErrors[status], "illegal_argument_exception"), "reason": text}
	return jsonReply(status, object{"status": status, "error": object{"type": cause["type"], "reason": text, "root_cause": []object{cause}}})
}

var (
	basicLicense = object{"uid": "dorisgo", "type": "basic", "mode": "basic", "status": "active"}
	greenCluster = object{"cluster_name": "dorisgo", "status": "green"}

	// bulkFacts are the answers to what shippers ask, by path.
	bulkFacts = map[string]object{
		"": {
			"name": "dorisgo", "cluster_name": "dorisgo", "cluster_uuid": "dorisgo", "tagline": "You Know, for Search",
			"version": object{"number": elasticVersion, "build_flavor": "default"},
		},
		"_license":        {"license": basicLicense},
		"_xpack":          {"license": basicLicense, "features": object{"ilm": object{"available": false, "enabled": false}}},
		"_cluster/health": greenCluster,
		"_cat/health":     greenCluster,
	}
	// bulkSetups begin the paths of what shippers install before they write. Each seems to exist already.
	bulkSetups = []string{"_template", "_index_template", "_component_template", "_data_stream", "_ilm", "_ingest"}
)

func bulkProbe(r *http.Request) *bepb.DirectReply {
	path := strings.Trim(r.PathValue("path"), "/")
	first, _, _ := strings.Cut(path, "/")
	reads, setup := r.Method == http.MethodGet || r.Method == http.MethodHead, slices.Contains(bulkSetups, first)
	switch {
	case reads && bulkFacts[path] != nil:
		return jsonReply(http.StatusOK, bulkFacts[path])
	case reads && setup:
		return jsonReply(http.StatusOK, object{})
	case r.Method == http.MethodPut && setup:
		return jsonReply(http.StatusOK, object{"acknowledged": true})
	}
	return bulkFailure(nil, http.StatusBadRequest, "dorisgo takes Elasticsearch's _bulk, but has no search API and no other: query the tables with SQL")
}
