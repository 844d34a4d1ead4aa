package direct

import "testing"

func TestBulkAnswers(t *testing.T) {
	const create, at = `{"create":{}}` + "\n", " /elasticsearch/d"
	newServer().expect(t, []exchange{
		{"PUT" + at + "/logs/_bulk", create + "{}", 200, `{"took":0,"errors":false,"items":[{"create":{"_index":"logs","status":201}}]}`},
		{"POST" + at + "/_bulk", `{"index":{"_index":"a"}}` + "\n{}\n" + create + "{}", 200,
			`"errors":true,"items":[{"index":{"_index":"a","status":201}},{"create":{"status":400,"error":{"type":"document_parsing_exception","reason":"the name of a measurement or index`},
		{"POST" + at + "/down/_bulk", create + "{}", 503, `"reason":"no quorum"`},
		{"POST" + at + "/_bulk", "{}", 400, "line 1 is not an action"},
		{"GET" + at + "/_bulk", "", 400, "takes POST and PUT"},
		{"GET" + at, "", 200, `"number":"8.19.0"`},
		{"HEAD" + at + "/", "", 200, ""},
		{"GET" + at + "/_license", "", 200, `"status":"active"`},
		{"GET" + at + "/_cluster/health", "", 200, "green"},
		{"HEAD" + at + "/_index_template/filebeat-9.1.0", "", 200, ""},
		{"PUT" + at + "/_ilm/policy/filebeat", "{}", 200, `{"acknowledged":true}`},
		{"DELETE" + at + "/_data_stream/logs", "", 400, "no search API"},
		{"POST" + at + "/logs/_search", "{}", 400, "query the tables with SQL"},
	})
}
