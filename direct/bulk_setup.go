package direct

import (
	"net/http"
	"slices"
	"strings"

	"dorisgo/rpc/bepb"
)

// elasticVersion is the last of version 8, which the shippers of versions 7 to 9 accept.
const elasticVersion = "8.19.0"

var (
	basicLicense = object{"uid": "dorisgo", "type": "basic", "mode": "basic", "status": "active"}
	greenCluster = object{"cluster_name": "dorisgo", "status": "green"}

	// bulkFacts are the answers to what shippers ask, by the first one or two words of the path.
	bulkFacts = map[string]object{
		"": {
			"name": "dorisgo", "cluster_name": "dorisgo", "cluster_uuid": "dorisgo", "tagline": "You Know, for Search",
			"version": object{"number": elasticVersion, "build_flavor": "default"},
		},
		"_license":        {"license": basicLicense},
		"_xpack":          {"license": basicLicense, "features": object{"ilm": object{"available": false, "enabled": false}}},
		"_cluster/health": greenCluster,
		"_cat/health":     greenCluster,
		"_cat/templates":  {},
		// Filebeat demands its processors of every node. A node's address would lack the path to the database.
		"_nodes": {"cluster_name": "dorisgo", "nodes": object{}},
	}
	// bulkSetups name what shippers install before they write. Each seems to exist already.
	bulkSetups = []string{
		"_template", "_index_template", "_component_template", "_data_stream", "_ilm", "_ingest", "_alias", "_aliases", "_mapping", "_settings",
	}
)

// bulkProbe answers the requests that shippers send before and after their documents.
func bulkProbe(_ *Node, _ string, r *http.Request) *bepb.DirectReply {
	index, words := bulkPath(r)
	fact := bulkFacts[words[0]]
	if fact == nil && len(words) > 1 {
		fact = bulkFacts[words[0]+"/"+words[1]]
	}
	reads, writes := r.Method == http.MethodGet || r.Method == http.MethodHead, r.Method == http.MethodPut || r.Method == http.MethodPost
	// A POST to an index may bring a document, which must not seem stored.
	setup := slices.Contains(bulkSetups, words[0]) || index != "" && words[0] == "" && r.Method != http.MethodPost
	switch {
	case reads && index == "" && fact != nil:
		return jsonReply(http.StatusOK, fact)
	case reads && setup:
		return jsonReply(http.StatusOK, object{})
	case writes && setup:
		return jsonReply(http.StatusOK, object{"acknowledged": true})
	case (reads || writes) && words[0] == "_refresh":
		return jsonReply(http.StatusOK, object{"_shards": object{"total": 1, "successful": 1, "failed": 0}})
	}
	return bulkFailure(nil, http.StatusBadRequest, "dorisgo takes Elasticsearch's _bulk, but has no search API and no other: query the tables with SQL")
}

// bulkPath splits the path behind the database into an index, if it begins with one, and at least one word.
func bulkPath(r *http.Request) (index string, words []string) {
	// An index such as <logs-{now/d}> has an escaped slash.
	words = strings.Split(strings.TrimRight(r.URL.EscapedPath(), "/")+"/", "/")[3:]
	if first := words[0]; first != "" && first[0] != '_' || first == "_all" {
		return first, words[1:]
	}
	return "", words
}
