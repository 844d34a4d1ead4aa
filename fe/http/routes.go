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
		Does:    "Stream Load: stores the rows of the body. The frontend redirects the client to a backend, which sends [the reply](#backend).",
		Example: "/api/db/dt/_stream_load\ncolumn_separator: ,", Body: sample,
		Answer: "http://root:ticket@be1:8040/api/db/dt/_stream_load?ticket=ticket",
	}, (*Server).streamLoad, true},
	{route.Doc{
		Pattern: "POST /api/{db}/{table}/_stream_load",
		Does:    "A Stream Load of [JSON in one request](services.md#post-json). There is no redirect, and the HTTP status tells whether the rows are stored. Requests from browsers, which have the header `Origin`, are refused.",
	}, (*Server).post, true},
	{route.Doc{
		Pattern: "PUT /api/_http_stream",
		Does:    "A Stream Load that is described by an INSERT statement in the header `sql`. The statement names the table and converts the fields. See [the guide](stream-load.md#compute-and-filter).",
		Example: "/api/_http_stream\nsql: INSERT INTO db.dt SELECT * FROM http_stream(\"format\"=\"csv\", \"column_separator\"=\",\")", Body: sample,
		Answer: "http://root:ticket@be1:8040/api/_http_stream?ticket=ticket",
	}, (*Server).httpStream, true},
	{route.Doc{
		Pattern: "PUT /api/{db}/_stream_load_2pc",
		Does:    "Commits or aborts a load that was sent with `two_phase_commit: true`. Set the header `txn_operation` to `commit` or `abort`, and name the load with the header `txn_id` or `label`. Redirects to a backend.",
		Example: "/api/db/_stream_load_2pc\ntxn_id: 17\ntxn_operation: commit",
		Answer:  "http://root:ticket@be1:8040/api/db/_stream_load_2pc?ticket=ticket",
	}, (*Server).twoPhase, false},
	{route.Doc{
		Pattern: "PUT /api/{db}/{table}/_stream_load_2pc",
		Does:    "Works like `/api/{db}/_stream_load_2pc`, and ignores the table in the path.",
	}, (*Server).twoPhase, false},
	{route.Doc{
		Pattern: "GET /api/{db}/get_load_state",
		Does:    "Returns the state of the load with the given `label`: PREPARE, PRECOMMITTED, COMMITTED, VISIBLE, ABORTED, LOST or UNKNOWN.",
		Example: "/api/db/get_load_state?label=L",
		Answer:  `{"msg":"success","code":0,"data":"VISIBLE","count":0}`,
	}, (*Server).loadState, false},
	{route.Doc{
		Pattern: "GET /api/{db}/{table}/_load_label",
		Does: "Tells a client whether it still has to send the load with the given `label`. A label stays in use after a TRUNCATE or DROP has removed its rows, so the load may need a new label. If `state` is\n" +
			"`FINISHED`, the table has the rows. If it is `RUNNING`, ask again later. If it is empty, send the load with the reply's `label` and `where` as headers; `where`, if not empty, selects the rows that the table lacks.",
		Example: "/api/db/dt/_load_label?label=L",
		Answer:  `{"msg":"success","code":0,"data":{"label":"L-rh","state":"","where":""},"count":0}`,
	}, (*Server).loadLabel, false},
	{route.Doc{Pattern: "GET /api/{db}/{table}/_loaded_chunks", Does: "Tells [`dorisgo load`](load.md#loading-again) which parts of files the table has. The reply is internal to that command, and may change."}, (*Server).loadedChunks, false},
	{route.Doc{
		Pattern: "GET /api/{db}/{table}/_schema",
		Does:    "Returns the columns of a table. Types have Doris' internal names, such as `DATEV2`, or `DECIMAL64` with `precision` and `scale`.",
		Example: "/api/db/dt/_schema",
		Answer:  `{"msg":"success","code":0,"data":{"keysType":"DUP_KEYS","properties":[{"name":"id","type":"INT","comment":"","aggregation_type":"","is_key":true,"is_nullable":"No"}],"status":200},"count":0}`,
	}, (*Server).schema, false},
	{route.Doc{Pattern: schemaInCatalog, Does: "Works like `/api/{db}/{table}/_schema`, except that `is_key` is `Yes` or `No`, as in Doris."}, (*Server).schema, false},
	{route.Doc{
		Pattern: "GET /api/{db}/{table}/_count",
		Does:    "Returns the number of rows in a table.",
		Example: "/api/db/dt/_count",
		Answer:  `{"msg":"success","code":0,"data":{"size":12,"status":200},"count":0}`,
	}, (*Server).count, false},
	{route.Doc{
		Pattern: "POST /api/{db}/{table}/_query_plan",
		Does: "Returns the tablets that a SELECT reads, with their versions and backends. Doris' connectors call this, and then read each tablet through Arrow Flight SQL.\n" +
			"The SELECT may have only columns and a WHERE clause. If it has more, or is invalid, `data` has a `status` other than 200 and an `exception`.",
		Example: "/api/db/dt/_query_plan", Body: `{"sql": "SELECT * FROM db.dt WHERE id = 1"}`,
		Answer: `{"msg":"success","code":0,"data":{"opaqued_query_plan":"VXNlIEZsaWdodA==","partitions":{"10007":{"routings":["be1:9060"],"version":2,"schemaHash":0}},"status":200},"count":0}`,
	}, (*Server).queryPlan, false},
	{route.Doc{
		Pattern: queryRoute,
		Does: "Runs one statement in a session of its own, with the privileges, limits and audit log of the MySQL port. The statement is cancelled by KILL, or when the client disconnects.\n" +
			"The catalog is `internal` or `default_cluster`. The body may have up to `max_allowed_packet` bytes, and the result up to 64 MB.\n\nThe result is cut off after `limit` rows,\n" +
			"1,000 by default, and then has `\"truncated\":true`. For a statement that returns no rows, `type` is `exec_status`. Any warnings are listed in `warnings`.\n" +
			"Requests from browsers, which have the header `Origin`, are refused.",
		Example: "/api/query/internal/db", Body: `{"stmt": "SELECT 1 AS n", "limit": 10}`,
		Answer: `{"msg":"success","code":0,"data":{"type":"result_set","meta":[{"name":"n","type":"INT"}],"data":[[1]],"time":2},"count":0}`,
	}, (*Server).query, false},
	{route.Doc{
		Pattern: lightChangeRoute,
		Does: "Connectors call this before an ALTER TABLE, with a body like `{\"isDropColumn\": true, \"columnName\": \"x\"}`. `code` is 0 unless the change drops a key column\n" +
			"or the table has `light_schema_change = false`.",
	}, (*Server).lightChange, false},
	{route.Doc{Pattern: "GET /rest/v2/manager/node/frontends", Does: "Returns the result of SHOW FRONTENDS, as `columnNames` and `rows`."}, nodes("SHOW FRONTENDS"), false},
	{route.Doc{Pattern: "GET /rest/v2/manager/node/backends", Does: "Returns the result of SHOW BACKENDS, as `columnNames` and `rows`."}, nodes("SHOW BACKENDS"), false},
	{route.Doc{
		Pattern: "GET /api/health",
		Does:    "If this frontend is ready for clients, returns how many backends exist and how many are online. Otherwise the status is 503, with the reason.",
		Example: "/api/health",
		Answer:  `{"msg":"success","code":0,"data":{"total_backend_num":3,"online_backend_num":2},"count":0}`,
	}, (*Server).health, false},
	{route.Doc{
		Pattern: "GET /api/backends",
		Does:    "Lists the backends. `is_alive=true` leaves out backends that do not answer.",
		Example: "/api/backends?is_alive=true",
		Answer:  `{"msg":"success","code":0,"data":{"backends":[{"ip":"h1","http_port":8040,"is_alive":true}]},"count":0}`,
	}, (*Server).backends, false},
	{route.Doc{
		Pattern: "GET /api/get_wal_size",
		Does:    "Returns each backend's number of WAL files, which is its number of uncommitted groups. To select backends, add `host_ports=be1:9050,be2:9050`.",
		Example: "/api/get_wal_size?host_ports=be1:9050",
		Answer:  `{"msg":"success","code":0,"data":["be1:9050:3"],"count":0}`,
	}, (*Server).walSize, false},
	{route.Doc{
		Pattern: "GET /api/check_decommission",
		Does:    "Checks whether the backends in `host_ports` can be removed together; if not, `data` says why.",
		Example: "/api/check_decommission?host_ports=be1:9050",
		Answer:  `{"msg":"success","code":0,"data":["be1:9050"],"count":0}`,
	}, (*Server).checkDecommission, false},
	{route.Doc{
		Pattern: "GET /api/_set_config",
		Does:    "Changes [mutable keys](configuration.md) of this frontend, until it restarts. Pass each as `key=value` in the URL.",
		Example: "/api/_set_config?qe_max_connection=2000",
		Answer:  `{"msg":"success","code":0,"data":{"err":[],"persist":"","set":{"qe_max_connection":"2000"}},"count":0}`,
	}, (*Server).setConfig, false},
	{route.Doc{
		Pattern: "GET /api/bootstrap",
		Does:    "Reports whether this frontend has joined its cluster. With the cluster's id as `cluster_id` and the cluster token as `token` in the URL, it also returns the frontend's ports, version and position in the metadata log. With a login instead, it returns only `queryPort` and `arrowFlightSqlPort`.",
		Example: "/api/bootstrap",
		Answer:  `{"msg":"success","code":0,"data":{"replayedJournalId":0,"queryPort":9030,"rpcPort":0,"arrowFlightSqlPort":0,"version":""},"count":0}`,
	}, (*Server).bootstrap, false},
	{route.Doc{Pattern: "/prometheus/{db}/api/v1/{path...}", Does: "[Prometheus' query API](prometheus.md#promql) for the metrics in the database `{db}`."}, (*Server).promQL, true},
	{route.Doc{Pattern: "/iceberg/", Does: "The read-only Iceberg REST catalog, with the replies and statuses of its specification."}, (*Server).iceberg, true},
	{route.Doc{Pattern: "/dorisgo/", Does: "Serves the files of Iceberg tables to S3's GET and HEAD requests, which must be signed with a key from the catalog. Files on other nodes are relayed."}, (*Server).s3, true},
	{route.Doc{Pattern: "/dorisgo"}, (*Server).s3, true},
	{route.Doc{Pattern: "GET /metrics", Does: "All [metrics](metrics.md), for Prometheus."}, (*Server).metrics, false},
	{route.Doc{
		Pattern: "GET /monitoring/{file}",
		Does:    "`alerts.yml` has the [alert rules](alerts.md) for Prometheus, and `dashboard.json` a dashboard for Grafana. If your Prometheus job is not called `dorisgo`, add `?job=name`.",
	}, (*Server).monitoring, false},
	{route.Doc{Pattern: "GET /api/ca.pem", Does: "The authority of the [certificates that the cluster makes](security.md#encryption)."}, (*Server).authority, false},
	{route.Doc{Pattern: "GET /{$}", Does: "The [web page](page.md). The paths below `/ui/` are internal to the page, and may change."}, (*Server).page, true},
	{route.Doc{Pattern: "GET /ui/{file}"}, (*Server).page, true},
	{route.Doc{Pattern: "POST /ui/sign-in"}, (*Server).page, true},
	{route.Doc{Pattern: "POST /ui/sign-out"}, (*Server).page, true},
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
			if p.own || ruleOf(req).Open() {
				p.handle(s, w, req)
			} else {
				s.admit(w, req, p.handle)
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
		if s.o.HTTPSPort != 0 && req.TLS == nil && !r.Rule().Open() { // load balancers ask the plain port
			s.toHTTPS(w, req)
			return
		}
		serve(w, req)
	}
}
