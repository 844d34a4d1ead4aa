package fehttp

import (
	"net/http"
	"slices"

	"dorisgo/direct"
	"dorisgo/internal/route"
)

// path is one path of the server. Who may use it is a row of package priv.
type path struct {
	route.Doc
	handle func(*Server, http.ResponseWriter, *http.Request)
	// own says that the handler checks the login itself: its table is in the statement,
	// or it has to read the body of who is refused.
	own bool
}

const sample = "1,Bob,90\n2,Alice,99\n"

const (
	queryRoute       = "POST /api/query/{catalog}/{db}"
	lightChangeRoute = "GET /api/enable_light_schema_change/{db}/{table}"
)

// lastResort are the patterns that are tried once no other has matched. They have a word where
// others have the name of a database, and one ServeMux refuses patterns that overlap so.
var lastResort = []string{queryRoute, lightChangeRoute, "/"}

var paths = []path{
	{route.Doc{
		Pattern: "PUT /api/{db}/{table}/_stream_load",
		Does:    "Stream Load: stores the rows of the body. The frontend redirects to a backend, which [answers](#backend).",
		Example: "/api/db/dt/_stream_load\ncolumn_separator: ,", Body: sample,
		Answer: "http://root:ticket@be1:8040/api/db/dt/_stream_load",
	}, (*Server).streamLoad, true},
	{route.Doc{
		Pattern: "PUT /api/_http_stream",
		Does:    "The same with a statement in header `sql`, which names the table and converts the fields. See [the guide](stream-load.md#compute-and-filter).",
		Example: "/api/_http_stream\nsql: INSERT INTO db.dt SELECT * FROM http_stream(\"format\"=\"csv\", \"column_separator\"=\",\")", Body: sample,
		Answer: "http://root:ticket@be1:8040/api/_http_stream",
	}, (*Server).httpStream, true},
	{route.Doc{
		Pattern: "PUT /api/{db}/_stream_load_2pc",
		Does:    "Commits or aborts a load that came with `two_phase_commit: true`. Headers: `txn_operation` (`commit` or `abort`), and `txn_id` or `label`. Redirects to a backend.",
		Example: "/api/db/_stream_load_2pc\ntxn_id: 17\ntxn_operation: commit",
		Answer:  "http://root:ticket@be1:8040/api/db/_stream_load_2pc",
	}, (*Server).twoPhase, false},
	{route.Doc{
		Pattern: "PUT /api/{db}/{table}/_stream_load_2pc",
		Does:    "The same; the table does not matter.",
	}, (*Server).twoPhase, false},
	{route.Doc{
		Pattern: "GET /api/{db}/get_load_state",
		Does:    "What became of the load with a `label`: PREPARE, PRECOMMITTED, COMMITTED, VISIBLE, ABORTED, LOST or UNKNOWN.",
		Example: "/api/db/get_load_state?label=L",
		Answer:  `{"msg":"success","code":0,"data":"VISIBLE","count":0}`,
	}, (*Server).loadState, false},
	{route.Doc{
		Pattern: "GET /api/{db}/{table}/_load_label",
		Does: "How to send a load with a `label` so that the table has its rows once, also after TRUNCATE or DROP. If `state` is\n" +
			"`FINISHED` the rows are there, if `RUNNING` ask again. If it is empty, send the load under the answer's `label`, and with its `where`.",
		Example: "/api/db/dt/_load_label?label=L",
		Answer:  `{"msg":"success","code":0,"data":{"label":"L-rh","state":"","where":""},"count":0}`,
	}, (*Server).loadLabel, false},
	{route.Doc{
		Pattern: "GET /api/{db}/{table}/_schema",
		Does:    "The columns of a table, with the names that types have inside Doris: `DATEV2`, `DECIMAL64` with `precision` and `scale`.",
		Example: "/api/db/dt/_schema",
		Answer:  `{"msg":"success","code":0,"data":{"keysType":"DUP_KEYS","properties":[{"name":"id","type":"INT","comment":"","aggregation_type":"","is_key":true,"is_nullable":"No"}],"status":200},"count":0}`,
	}, (*Server).schema, false},
	{route.Doc{Pattern: schemaInCatalog, Does: "The same, with the name of the catalog. `is_key` is `Yes` or `No` here, as in Doris."}, (*Server).schema, false},
	{route.Doc{
		Pattern: "GET /api/{db}/{table}/_count",
		Does:    "The number of rows of a table.",
		Example: "/api/db/dt/_count",
		Answer:  `{"msg":"success","code":0,"data":{"size":12,"status":200},"count":0}`,
	}, (*Server).count, false},
	{route.Doc{
		Pattern: "POST /api/{db}/{table}/_query_plan",
		Does: "The tablets that a scan of the table reads, with their versions and backends. Doris' connectors ask this, and then read each by Arrow Flight SQL.\n" +
			"If the statement is wrong, or more than columns and a WHERE, `data` has another `status` and an `exception`.",
		Example: "/api/db/dt/_query_plan", Body: `{"sql": "SELECT * FROM db.dt WHERE id = 1"}`,
		Answer: `{"msg":"success","code":0,"data":{"opaqued_query_plan":"VXNlIEZsaWdodA==","partitions":{"10007":{"routings":["be1:9060"],"version":2,"schemaHash":0}},"status":200},"count":0}`,
	}, (*Server).queryPlan, false},
	{route.Doc{
		Pattern: queryRoute,
		Does: "Runs one statement in a session of its own, with the privileges, limits and audit log of the MySQL port. KILL ends it, and so does a client that leaves.\n" +
			"The catalog is `internal` or `default_cluster`. The body may have `max_allowed_packet` bytes, and the result 64 MB. It is cut after `limit` rows,\n" +
			"1,000 by default, and then has `\"truncated\":true`. A statement without rows answers `exec_status`. `warnings` has their texts, if there are any.\n" +
			"Browsers are refused.",
		Example: "/api/query/internal/db", Body: `{"stmt": "SELECT 1 AS n", "limit": 10}`,
		Answer: `{"msg":"success","code":0,"data":{"type":"result_set","meta":[{"name":"n","type":"INT"}],"data":[[1]],"time":2},"count":0}`,
	}, (*Server).query, false},
	{route.Doc{
		Pattern: lightChangeRoute,
		Does: "Connectors ask this before ALTER TABLE, with a body like `{\"isDropColumn\": true, \"columnName\": \"x\"}`. `code` is 0 unless that drops a key column\n" +
			"or the table has `light_schema_change = false`.",
	}, (*Server).lightChange, false},
	{route.Doc{Pattern: "GET /rest/v2/manager/node/frontends", Does: "SHOW FRONTENDS, as `columnNames` and `rows`."}, nodes("SHOW FRONTENDS"), false},
	{route.Doc{Pattern: "GET /rest/v2/manager/node/backends", Does: "The same for SHOW BACKENDS."}, nodes("SHOW BACKENDS"), false},
	{route.Doc{
		Pattern: "GET /api/health",
		Does:    "Whether clients should come here, and how many backends there are and answer. 503 with the reason if they should not.",
		Example: "/api/health",
		Answer:  `{"msg":"success","code":0,"data":{"total_backend_num":3,"online_backend_num":2},"count":0}`,
	}, (*Server).health, false},
	{route.Doc{
		Pattern: "GET /api/backends",
		Does:    "The backends. `is_alive=true` leaves out those that do not answer.",
		Example: "/api/backends?is_alive=true",
		Answer:  `{"msg":"success","code":0,"data":{"backends":[{"ip":"h1","http_port":8040,"is_alive":true}]},"count":0}`,
	}, (*Server).backends, false},
	{route.Doc{
		Pattern: "GET /api/get_wal_size",
		Does:    "The number of WAL files of each backend: groups that are not committed yet. `host_ports=be1:9050,be2:9050` asks for some.",
		Example: "/api/get_wal_size?host_ports=be1:9050",
		Answer:  `{"msg":"success","code":0,"data":["be1:9050:3"],"count":0}`,
	}, (*Server).walSize, false},
	{route.Doc{
		Pattern: "GET /api/check_decommission",
		Does:    "Whether the backends in `host_ports` can be removed together; if not, `data` says why.",
		Example: "/api/check_decommission?host_ports=be1:9050",
		Answer:  `{"msg":"success","code":0,"data":["be1:9050"],"count":0}`,
	}, (*Server).checkDecommission, false},
	{route.Doc{
		Pattern: "GET /api/_set_config",
		Does:    "Changes [mutable keys](configuration.md) of this frontend, until it restarts: `key=value`.",
		Example: "/api/_set_config?qe_max_connection=2000",
		Answer:  `{"msg":"success","code":0,"data":{"err":[],"persist":"","set":{"qe_max_connection":"2000"}},"count":0}`,
	}, (*Server).setConfig, false},
	{route.Doc{
		Pattern: "GET /api/bootstrap",
		Does:    "Whether this frontend is ready. Its ports, version and position in the metadata are shown to whoever sends the right `cluster_id` and `token`; `queryPort` also after a login.",
		Example: "/api/bootstrap",
		Answer:  `{"msg":"success","code":0,"data":{"replayedJournalId":0,"queryPort":9030,"rpcPort":0,"arrowFlightSqlPort":0,"version":""},"count":0}`,
	}, (*Server).bootstrap, false},
	{route.Doc{Pattern: "/iceberg/", Does: "The read-only Iceberg REST catalog, with the replies and statuses of its specification."}, (*Server).iceberg, true},
	{route.Doc{Pattern: "/dorisgo/", Does: "The files of Iceberg tables, by S3's GET and HEAD with a key from the catalog. Those of other nodes are relayed."}, (*Server).s3, true},
	{route.Doc{Pattern: "/dorisgo"}, (*Server).s3, true},
	{route.Doc{Pattern: "GET /metrics", Does: "All [metrics](metrics.md), for Prometheus."}, (*Server).metrics, false},
	{route.Doc{
		Pattern: "GET /monitoring/{file}",
		Does:    "`alerts.yml` has the [alert rules](alerts.md) for Prometheus, `dashboard.json` a dashboard for Grafana. `job=name` is the cluster's job in Prometheus, if not `dorisgo`.",
	}, (*Server).monitoring, false},
	{route.Doc{Pattern: "GET /{$}", Does: "The [web page](page.md). The paths below `/ui/` are its own, and may change."}, (*Server).page, true},
	{route.Doc{Pattern: "GET /ui/{file}"}, (*Server).page, true},
	{route.Doc{Pattern: "POST /ui/sign-in"}, (*Server).page, true},
	{route.Doc{Pattern: "GET /ui/events"}, (*Server).page, true},
	{route.Doc{Pattern: "POST /ui/sql"}, (*Server).page, true},
	{route.Doc{Pattern: "GET /ui/columns"}, (*Server).page, true},
	{route.Doc{Pattern: "POST /ui/preview"}, (*Server).page, true},
	{route.Doc{Pattern: "POST /ui/import"}, (*Server).page, true},
	{route.Doc{Pattern: "GET /debug/pprof/", Does: "Profiles of the process, for `go tool pprof`."}, (*Server).profiles, false},
	{route.Doc{
		Pattern: "GET /api/show_proc",
		Does:    "Not supported yet: use `SHOW PROC`.",
		Example: "/api/show_proc?path=/",
		Answer:  `{"msg":"Error","code":1,"data":"show_proc is not supported yet, path: /","count":0}`,
	}, (*Server).showProc, false},
	{route.Doc{
		Pattern: "PUT /api/{db}/{table}/_load",
		Does:    "Always refused: use Stream Load.",
		Example: "/api/db/dt/_load", Body: sample,
		Answer: `{"status":"FAILED","msg":"The mini load operation has been disabled by default, if you need to add disable_mini_load=false in fe.conf."}`,
	}, (*Server).miniLoad, false},
	{route.Doc{Pattern: "/"}, (*Server).notFound, false},
}

// Routes is what docs/http.md says of each path.
func Routes() []route.Doc {
	docs := make([]route.Doc, len(paths))
	for i := range paths {
		docs[i] = paths[i].Doc
	}
	return docs
}

func (s *Server) routes() *http.ServeMux {
	first, last := http.NewServeMux(), http.NewServeMux()
	first.Handle("/", last)
	for _, p := range paths {
		mux := first
		if slices.Contains(lastResort, p.Pattern) {
			mux = last
		}
		mux.HandleFunc(p.Pattern, func(w http.ResponseWriter, req *http.Request) {
			if s.o.HTTPSPort != 0 && req.TLS == nil && !ruleOf(req).Open() {
				s.toHTTPS(w, req)
				return
			}
			if p.own || ruleOf(req).Open() || s.admit(w, req) {
				p.handle(s, w, req)
			}
		})
	}
	if s.o.Direct != nil {
		for _, r := range direct.Routes {
			first.HandleFunc(r.Pattern, s.directHandler(&r))
		}
	}
	return first
}

func (s *Server) directHandler(r *direct.Route) http.HandlerFunc {
	serve := r.Handler(s.o.Direct)
	return func(w http.ResponseWriter, req *http.Request) {
		if s.o.HTTPSPort != 0 && req.TLS == nil && !r.Rule().Open() {
			s.toHTTPS(w, req)
			return
		}
		serve(w, req)
	}
}
