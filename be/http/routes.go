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
		Does: "Stream Load: stores the rows of the body. [Headers](#headers-of-a-stream-load) describe it. `Status` is\n" +
			"`Success`; `Publish Timeout` (stored, visible in a moment); `Label Already Exists` (nothing stored now);\n" +
			"`Fail` (nothing stored, `Message` has the reason); or `Unknown` (look up the label before you retry). The HTTP\n" +
			"status is 200 for all of them. `ErrorURL` has the rows that were filtered out.",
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
		Pattern: "PUT /api/_http_stream",
		Does:    "The same with a statement in header `sql`, which names the table and converts the fields. See [the guide](stream-load.md#compute-and-filter).",
	}, (*Server).httpStream},
	{route.Doc{
		Pattern: "PUT /api/{db}/_stream_load_2pc",
		Does:    "Commits or aborts a load that came with `two_phase_commit: true`. Headers: `txn_operation` (`commit` or `abort`), and `txn_id` or `label`.",
		Example: "/api/db/_stream_load_2pc\ntxn_id: 17\ntxn_operation: commit",
		Answer: `{
    "status": "Success",
    "msg": "transaction [17] commit successfully."
}`,
	}, (*Server).twoPhase},
	{route.Doc{
		Pattern: "PUT /api/{db}/{table}/_stream_load_2pc",
		Does:    "The same; the table does not matter.",
	}, (*Server).twoPhase},
	{route.Doc{
		Pattern: "PUT /api/{db}/{table}/_stream_load_forward",
		Does:    "Passes a Stream Load on to the backend `forward_to=host:port`. Frontends redirect here where `enable_group_commit_streamload_be_forward` is on.",
	}, (*Server).forward},
	{route.Doc{
		Pattern: "GET /api/_load_error_log",
		Does:    "The rows that a load filtered out, and why. `ErrorURL` in the load's answer is the whole address.",
	}, (*Server).errorLog}, // HEAD too
	{route.Doc{
		Pattern: "GET /api/health",
		Does:    "Whether this backend takes loads.",
		Example: "/api/health",
		Answer:  `{"status": "OK","msg": "OK"}`,
	}, (*Server).health},
	{route.Doc{Pattern: "/dorisgo/", Does: "This backend's files of Iceberg tables, by S3's GET and HEAD with a key from the catalog."}, (*Server).s3},
	{route.Doc{Pattern: "/dorisgo"}, (*Server).s3},
	{route.Doc{Pattern: "GET /metrics", Does: "All [metrics](metrics.md), for Prometheus."}, (*Server).metrics},
	{route.Doc{
		Pattern: "GET /api/show_config",
		Does:    "The configuration: key, type, value, and whether it can change while the node runs. `conf_item=key` asks for one.",
		Example: "/api/show_config?conf_item=enable_stream_load_record",
		Answer:  `[["enable_stream_load_record","bool","true","true"]]`,
	}, (*Server).showConfig},
	{route.Doc{
		Pattern: "POST /api/update_config",
		Does:    "Changes [mutable keys](configuration.md) of this backend, until it restarts: `key=value`.",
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
		Does:    "For `dorisgo orphans list`: the partitions that this backend has and the metadata [forgot](troubleshooting.md#rows-that-the-metadata-forgot).",
	}, (*Server).listOrphans},
	{route.Doc{
		Pattern: "GET /api/orphans/{partition}/{tablet}",
		Does:    "For `dorisgo orphans export`: the rows of a tablet of such a partition, in an internal form.",
	}, (*Server).exportOrphan},
	{route.Doc{
		Pattern: "DELETE /api/orphans/{partition}",
		Does:    "For `dorisgo orphans drop`: erases such a partition on this backend.",
	}, (*Server).dropOrphan},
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
