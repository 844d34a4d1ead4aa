package behttp

import (
	"net/http"

	"dorisgo/internal/route"
)

// path is one path of the server. Who may use it is a row of package priv.
type path struct {
	route.Doc
	handle func(*Server, http.ResponseWriter, *http.Request)
}

const sample = "1,Bob,90\n2,Alice,99\n"

var paths = []path{
	{route.Doc{
		Pattern: "PUT /api/{db}/{table}/_stream_load",
		Does:    "Stream Load: stores the rows of the body. [Headers](#headers-of-a-stream-load) describe the body. The HTTP status is 200 even if the load fails, so check [`Status`](stream-load.md) in the reply.",
		Example: "/api/db/dt/_stream_load\ncolumn_separator: ,\nlabel: monday-1", Body: sample,
		Answer: `{
    "TxnId": 18,
    "Label": "monday-1",
    "Comment": "",
    "TwoPhaseCommit": "false",
    "Status": "Success",
    "Message": "OK",
    "NumberTotalRows": 2,
    "NumberLoadedRows": 2,
    "NumberFilteredRows": 0,
    "NumberUnselectedRows": 0,
    "LoadBytes": 20,
    "LoadTimeMs": 14,
    "BeginTxnTimeMs": 2,
    "StreamLoadPutTimeMs": 0,
    "ReadDataTimeMs": 0,
    "WriteDataTimeMs": 5,
    "ReceiveDataTimeMs": 0,
    "CommitAndPublishTimeMs": 7
}`,
	}, (*Server).streamLoad},
	{route.Doc{
		Pattern: "POST /api/{db}/{table}/_stream_load",
		Does:    "Works like the POST to a frontend.",
	}, (*Server).streamLoad},
	{route.Doc{
		Pattern: "PUT /api/_http_stream",
		Does:    "A Stream Load that is described by an INSERT statement in the header `sql`. The statement names the table and converts the fields. See [the guide](stream-load.md#compute-and-filter).",
	}, (*Server).httpStream},
	{route.Doc{
		Pattern: "PUT /api/{db}/_stream_load_2pc",
		Does:    "Commits or aborts a load that was sent with `two_phase_commit: true`. Set the header `txn_operation` to `commit` or `abort`, and name the load with the header `txn_id` or `label`.",
		Example: "/api/db/_stream_load_2pc\ntxn_id: 17\ntxn_operation: commit",
		Answer: `{
    "status": "Success",
    "msg": "transaction [17] commit successfully."
}`,
	}, (*Server).twoPhase},
	{route.Doc{
		Pattern: "PUT /api/{db}/{table}/_stream_load_2pc",
		Does:    "Works like `/api/{db}/_stream_load_2pc`, and ignores the table in the path.",
	}, (*Server).twoPhase},
	{route.Doc{
		Pattern: "PUT /api/{db}/{table}/_stream_load_forward",
		Does:    "Forwards a Stream Load to the backend that `forward_to=host:port` names. Frontends redirect loads here if `enable_group_commit_streamload_be_forward` is on.",
	}, (*Server).forward},
	{route.Doc{
		Pattern: "GET /api/_load_error_log",
		Does:    "Returns the rows that a load filtered out, with the reasons. Take the full URL from `ErrorURL` in the load's reply.",
	}, (*Server).errorLog}, // HEAD too
	{route.Doc{
		Pattern: "GET /api/health",
		Does:    "Reports whether this backend accepts loads.",
		Example: "/api/health",
		Answer:  `{"status": "OK","msg": "OK"}`,
	}, (*Server).health},
	{route.Doc{Pattern: "/dorisgo/", Does: "Serves this backend's files of Iceberg tables to S3's GET and HEAD requests, which must be signed with a key from the catalog."}, (*Server).s3},
	{route.Doc{Pattern: "/dorisgo"}, (*Server).s3},
	{route.Doc{Pattern: "GET /metrics", Does: "All [metrics](metrics.md), for Prometheus."}, (*Server).metrics},
	{route.Doc{
		Pattern: "GET /api/show_config",
		Does:    "Lists each configuration key with its type, its value, and whether it can be changed while the node runs. To get one key, add `conf_item=key`.",
		Example: "/api/show_config?conf_item=enable_stream_load_record",
		Answer:  `[["enable_stream_load_record","bool","true","true"]]`,
	}, (*Server).showConfig},
	{route.Doc{
		Pattern: "POST /api/update_config",
		Does:    "Changes [mutable keys](configuration.md) of this backend, until it restarts. Pass each as `key=value` in the URL.",
		Example: "/api/update_config?enable_stream_load_record=false",
		Answer: `[
    {
        "config_name": "enable_stream_load_record",
        "status": "OK",
        "msg": ""
    }
]`,
	}, (*Server).updateConfig},
	{route.Doc{
		Pattern: "GET /api/orphans",
		Does:    "For `dorisgo orphans list`: lists the orphans, the partitions that this backend has and the metadata [forgot](troubleshooting.md#rows-that-the-metadata-forgot).",
	}, forOrphans(listOrphans)},
	{route.Doc{
		Pattern: "GET /api/orphans/{partition}/{tablet}",
		Does:    "For `dorisgo orphans export`: returns the rows of one tablet of an orphan, in an internal format.",
	}, forOrphans(exportOrphan)},
	{route.Doc{
		Pattern: "DELETE /api/orphans/{partition}",
		Does:    "For `dorisgo orphans drop`: erases an orphan on this backend.",
	}, forOrphans(dropOrphan)},
	{route.Doc{Pattern: "GET /debug/pprof/", Does: "Profiles of the process, for `go tool pprof`."}, (*Server).profiles},
	{route.Doc{Pattern: "/"}, (*Server).notFound},
}

// Routes is what docs/http.md says of each path.
func Routes() []route.Doc {
	docs := make([]route.Doc, len(paths))
	for i := range paths {
		docs[i] = paths[i].Doc
	}
	return docs
}
