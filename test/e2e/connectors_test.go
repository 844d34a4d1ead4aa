package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
)

// Headers that connectors send by default.
const (
	asJSON     = "format: json"
	byLine     = "read_json_by_line: true"
	packed     = "compress_type: gz"
	encoded    = "Content-Encoding: gzip"
	deleteSign = "hidden_columns: __DORIS_DELETE_SIGN__"
	twoPhases  = "two_phase_commit: true"
	succeeded  = `"status": "Success"`
)

// conversations are what connectors, shippers and BI tools say to a server, and what they need to hear.
var conversations = map[string]func(*connector){
	"flink_append": func(k *connector) {
		k.table("DUPLICATE")
		k.matches(k.api(http.MethodGet, "/api/{db}/t/_schema", ""), `"keysType":"DUP_KEYS"`)
		r := k.load(inGzip("1\tred\n2\t\\N"), packed, encoded, deleteSign, twoPhases, "columns: `id`,`v`", "label: job_0_1")
		k.finish(r, "commit", succeeded)
		k.gives("SELECT * FROM t ORDER BY id", "[[1 red] [2 <NULL>]]")
	},
	"flink_restart": func(k *connector) {
		k.table("DUPLICATE")
		const label = "label: job_0_1"
		lingering := k.load(inGzip("1\tbefore"), packed, encoded, twoPhases, label)
		probe := k.put("", packed, twoPhases, label)
		k.matches(probe.Status+" "+probe.TwoPhase+" "+probe.Message,
			fmt.Sprintf(`^Label Already Exists true .*Label \[job_0_1\] has already been used, relate to txn \[%d\]`, lingering.TxnID))
		k.finish(lingering, "abort", succeeded)
		k.finish(k.load("", packed, twoPhases, label), "abort", succeeded)
		r := k.load(inGzip("1\tafter"), packed, encoded, twoPhases, label)
		k.finish(r, "commit", succeeded)
		k.finish(r, "commit", `(?i)is already (visible|committed), not pre-committed`)
		k.gives("SELECT v FROM t", "[[after]]")
	},
	"flink_upserts": func(k *connector) {
		k.table("UNIQUE")
		for _, rows := range []string{"1\tred\t0\n2\tblue\t0", "1\tred\t1\n2\tgreen\t0"} {
			k.load(inGzip(rows), packed, encoded, deleteSign, "columns: `id`,`v`,__DORIS_DELETE_SIGN__")
		}
		k.gives("SELECT * FROM t", "[[2 green]]")
	},
	"flink_cdc": func(k *connector) {
		k.matches(k.stmt("information_schema", "SELECT `SCHEMA_NAME` FROM `INFORMATION_SCHEMA`.`SCHEMATA` WHERE SCHEMA_NAME = '{db}'"), `^\[\["flink_cdc"\]\]$`)
		k.stmt("information_schema", "CREATE DATABASE IF NOT EXISTS {db}")
		k.stmt(k.db, "CREATE TABLE IF NOT EXISTS `{db}`.`t`(`id` INT COMMENT '', `price` DECIMALV3(9,2) COMMENT '', `at` DATETIMEV2(3) COMMENT '', `doc` JSONB COMMENT '') "+
			"UNIQUE KEY(`id`) DISTRIBUTED BY HASH(`id`) BUCKETS AUTO PROPERTIES ('light_schema_change'='true')")
		const mayChange = "/api/enable_light_schema_change/{db}/t"
		for _, change := range []string{"ADD COLUMN `n` INT DEFAULT '7'", "RENAME COLUMN `n` `stock`", "MODIFY COLUMN `stock` COMMENT 'größe'", "DROP COLUMN `doc`"} {
			k.api(http.MethodGet, mayChange, fmt.Sprintf(`{"isDropColumn":%t,"columnName":%q}`, change[0] == 'R' || change[0] == 'D', strings.Split(change, "`")[1]))
			k.stmt(k.db, "ALTER TABLE `{db}`.`t` "+change)
		}
		k.matches(k.send(http.MethodGet, mayChange, `{"isDropColumn":true,"columnName":"id"}`), `"code":1`)
		k.matches(k.stmt(k.db, "SELECT COLUMN_NAME FROM information_schema.`COLUMNS` WHERE TABLE_SCHEMA = '{db}' AND TABLE_NAME = 't' AND COLUMN_NAME = 'doc'"), `^\[\]$`)
		k.matches(k.stmt(k.db, "SHOW FULL COLUMNS FROM `{db}`.`t`"), `\["at",([^,]*,){4}null,.*\["stock",([^,]*,){4}"7",.*"größe"\]`)
		k.load(chunks(`{"id":1,"stock":8,"__DORIS_DELETE_SIGN__":"0"}`), asJSON, byLine, deleteSign)
		k.gives("SELECT stock FROM t", "[[8]]")
	},
	"async_in_chunks": func(k *connector) {
		// A load that waited for its group would outlast the client's patience.
		k.table("DUPLICATE", "'group_commit_interval_ms' = '600000'")
		k.load(inGzip("1\tred"), packed, encoded, "group_commit: async_mode")
	},
	"kafka_exactly_once": func(k *connector) {
		k.table("DUPLICATE")
		var list struct {
			Backends []struct {
				IP   string
				Port int `json:"http_port"`
			}
		}
		k.parse(k.api(http.MethodGet, "/api/backends?is_alive=true", ""), &list)
		be := k.at(fmt.Sprintf("http://%s:%d", list.Backends[0].IP, list.Backends[0].Port))
		const label = "topic__KC_0__KC_t__KC_41__KC_5"
		be.finish(be.load(inGzip("{\"id\":1}\n{\"id\":2}"), asJSON, byLine, packed, encoded, twoPhases, "label: "+label), "commit", succeeded)
		show := "SHOW TRANSACTION FROM " + k.db + " WHERE LABEL LIKE 'topic__KC_0__KC_t%'"
		k.matches(k.column(show, "Label")+" "+k.column(show, "TransactionStatus"), "^"+label+" VISIBLE$")
		k.gives("SELECT count(*) FROM t", "[[2]]")
	},
	"kafka_new_field": func(k *connector) {
		k.table("UNIQUE")
		k.stmt(k.db, "ALTER TABLE `{db}`.`t` ADD COLUMN `extra` BIGINT")
		k.matches(k.api(http.MethodGet, "/api/{db}/t/_schema", ""), `"name":"id".*"name":"v".*"name":"extra"`)
	},
	"spark_write": func(k *connector) {
		k.run("CREATE TABLE t (id INT, v VARCHAR(20), price DECIMAL(10,2), at DATETIME(3), note STRING) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
		k.matches(k.api(http.MethodGet, "/rest/v2/manager/node/frontends", ""), fmt.Sprintf(`"columnNames":\[.*"HttpPort".*"rows":\[\[.*"%d"`, k.c.feHTTP))
		k.matches(k.api(http.MethodGet, "/api/{db}/t/_schema", ""), `"INT".*"VARCHAR".*"DECIMAL64"[^}]*"precision":"10","scale":"2".*"DATETIMEV2".*"STRING"`)
		k.load(inGzip("1\tred\t1.50\t2026-01-02 03:04:05.678\tx"), packed, encoded, "columns: `id`,`v`,`price`,`at`,`note`")
		k.gives("SELECT price, at FROM t", "[[1.50 2026-01-02 03:04:05.678]]")
	},
	"spark_arrow": func(k *connector) {
		k.run("CREATE TABLE t (id INT, v STRING, price DECIMAL(10,2), at DATETIME(6), tags ARRAY<STRING>) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
		stream := k.inArrow(`[{"id": 1, "v": "tea", "price": "3.50", "at": "2026-01-02T03:04:05.000006Z", "tags": ["hot", null]}, {"id": 2}]`,
			arrow.Field{Name: "id", Type: arrow.PrimitiveTypes.Int32}, arrow.Field{Name: "v", Type: arrow.BinaryTypes.String, Nullable: true},
			arrow.Field{Name: "price", Type: &arrow.Decimal128Type{Precision: 10, Scale: 2}, Nullable: true},
			arrow.Field{Name: "at", Type: arrow.FixedWidthTypes.Timestamp_us, Nullable: true},
			arrow.Field{Name: "tags", Type: arrow.ListOf(arrow.BinaryTypes.String), Nullable: true})
		// It begins a new stream for every thousand rows.
		k.load(stream+stream, "format: arrow", "timezone: +01:00", "columns: `id`,`v`,`price`,`at`,`tags`")
		k.load(inGzip(string(stream)), "format: arrow", "timezone: +01:00", packed)
		k.gives("SELECT id, v, price, at, tags, count(*) FROM t GROUP BY 1, 2, 3, 4, 5 ORDER BY id",
			`[[1 tea 3.50 2026-01-02 04:04:05.000006 ["hot", null] 3] [2 <NULL> <NULL> <NULL> <NULL> 3]]`)
	},
	"datax_retry": func(k *connector) {
		k.table("DUPLICATE")
		headers := []string{asJSON, "strip_outer_array: true", "two_phase_commit: false", "label: batch_1"}
		k.load(`[{"id":1},{"id":2}]`, headers...)
		k.matches(k.put(`[{"id":1},{"id":2}]`, headers...).Status, "^Label Already Exists$")
		k.matches(k.api(http.MethodGet, "/api/{db}/get_load_state?label=batch_1", ""), `^"VISIBLE"$`)
	},
	"opentelemetry": func(k *connector) {
		k.run("CREATE TABLE t (ts DATETIME(6), attributes VARIANT, events ARRAY<STRUCT<timestamp:DATETIME(6), name:STRING, attributes:MAP<STRING,STRING>>>, " +
			"INDEX by_attribute (attributes) USING INVERTED)" + byDay("-2147483648", "'dynamic_partition.history_partition_num' = '0'", "'inverted_index_storage_format' = 'V2'"))

		at := k.value("SELECT now()")
		k.load(`{"ts":"`+at+`","attributes":{"http.method":"GET","retries":5},"events":[{"timestamp":"`+at+`","name":"retry","attributes":{"n":5}}]}`,
			asJSON, byLine, "label: otel_1", "timeout: 60")
		k.gives("SELECT CAST(attributes['retries'] AS INT) FROM t WHERE attributes['http.method'] = 'GET'", "[[5]]")
		k.matches(k.api(http.MethodGet, "/api/{db}/t/_schema", ""), `"type":"VARIANT"`)
	},
	"go_sdk_and_beats": func(k *connector) {
		k.table("DUPLICATE")
		k.load(`{"id":1}`, asJSON, byLine)
		k.matches(k.send(http.MethodPut, "/api/_http_stream", "2", "sql: INSERT INTO `"+k.db+"`.`t` (id) SELECT c1 FROM http_stream('format' = 'csv')"), `"Status": "Success"`)
		k.gives("SELECT id FROM t ORDER BY id", "[[1] [2]]")
	},
	"fluent_bit": func(k *connector) {
		now := k.logTable()
		// It takes the backend from between the first "@" and "/api", and sends its own login there.
		_, rest, _ := strings.Cut(k.location("/api/{db}/t/_stream_load"), "@")
		backend, _, _ := strings.Cut(rest, "/api")
		k.matches(backend, `^127\.0\.0\.1:\d+$`)
		k.at("http://"+backend).load(`{"ts":"`+now+`","seen":1767322800,"msg":"up"}`, asJSON, byLine, "columns: seen=from_unixtime(seen)")
		k.gives("SELECT year(seen) FROM t", "[[2026]]")
	},
	"vector": func(k *connector) {
		k.matches(k.send(http.MethodGet, "/api/bootstrap", ""), `"msg":"success"`)
		now := k.logTable("'enable_single_replica_compaction' = 'true'")
		k.load(string(inGzip(`{"ts":"`+now+`","msg":"up"}`)), asJSON, byLine, encoded, "load_to_single_tablet: true")
		k.gives("SELECT msg FROM t", "[[up]]")
	},
	"logstash": func(k *connector) {
		k.logTable()
		k.load(`{"ts":"`+time.Now().UTC().Format("2006-01-02T15:04:05")+`.123456789Z","msg":"up"}`, asJSON, byLine, "load_to_single_tablet: true")
		k.gives("SELECT msg FROM t", "[[up]]")
	},
	"log4j_times": func(k *connector) {
		now := k.logTable()
		k.load(`{"ts":"`+now+`,481"}`, asJSON, byLine)
		k.gives("SELECT ts FROM t", "[["+now+"]]")
	},
	"rsyslog": func(k *connector) {
		k.run("CREATE TABLE events (ID int unsigned not null auto_increment primary key, ReceivedAt datetime NULL, Message text)")
		k.run("START TRANSACTION")
		k.run(`INSERT INTO events (Message, ReceivedAt) VALUES ('can\'t open', '20260102030405')`)
		k.run("COMMIT")
		k.gives("SELECT * FROM events", "[[1 2026-01-02 03:04:05 can't open]]")
	},
	"dbt_table_model": func(k *connector) {
		k.run("CREATE TABLE model__dbt_tmp COMMENT '' AS SELECT 'first' AS run")
		k.run("ALTER TABLE model__dbt_tmp RENAME model")
		k.run("CREATE TABLE model__dbt_tmp COMMENT '' AS SELECT 'second' AS run")
		k.run("ALTER TABLE `" + k.db + "`.`model` REPLACE WITH TABLE `model__dbt_tmp` PROPERTIES('swap' = 'False')")
		k.run("DROP TABLE IF EXISTS model__dbt_tmp")
		k.gives("SELECT run FROM model", "[[second]]")
	},
	"grafana_sum": func(k *connector) {
		k.run("CREATE TABLE t (ts DATETIME, bytes BIGINT) DUPLICATE KEY(ts) DISTRIBUTED BY RANDOM BUCKETS 1")
		k.run("INSERT INTO t VALUES (now(), 5)")
		const panel = `SELECT UNIX_TIMESTAMP(ts) DIV 60 * 60 AS "time", sum(bytes) FROM t GROUP BY 1 ORDER BY 1`
		rows, err := k.conn.QueryContext(k.tb.Context(), panel)
		if err != nil {
			k.tb.Fatal(err)
		}
		defer rows.Close()
		types, _ := rows.ColumnTypes()
		k.matches(types[1].DatabaseTypeName(), "^(BIGINT|DECIMAL)$")
		k.matches(k.stmt(k.db, panel), `^\[\[\d+,5\]\]$`)
	},
	"grafana_search": func(k *connector) {
		now := k.logTable()
		k.load(`{"ts":"`+now+`","msg":"Queue full: error 11"}`+"\n"+`{"ts":"`+now+`","msg":"full queue, no errors"}`, asJSON, byLine)
		k.gives("SELECT count(*) FROM t WHERE msg MATCH_ANY 'error 404'", "[[1]]")
		k.gives("SELECT count(*) FROM t WHERE msg MATCH_ALL 'queue full'", "[[2]]")
		k.gives("SELECT count(*) FROM t WHERE msg MATCH_PHRASE 'queue full'", "[[1]]")
	},
	"grafana_trace": func(k *connector) {
		k.gives("SELECT array_map(e -> struct_element(e, 'ms') + 1, array(named_struct('ms', 4)))", "[[[5]]]")
	},
	"superset_and_metabase": func(k *connector) {
		k.table("DUPLICATE")
		at := k.c.address("internal.information_schema")
		k.matches(connect(k.tb, at).run("SHOW CATALOGS"), "internal")
		at.DB = "internal." + k.db
		s := connect(k.tb, at)
		k.matches(s.run("SHOW SCHEMAS"), k.db)
		k.matches(s.run("SHOW FULL TABLES FROM `"+k.db+"`"), `\[t BASE TABLE`)
		k.matches(s.run("SHOW COLUMNS FROM `"+k.db+"`.`t`"), `\[id int YES YES .*\[v varchar\(20\) YES NO `)
		k.matches(s.run("SHOW FULL COLUMNS FROM `t` FROM `"+k.db+"`"), `\[v varchar\(20\)`)
		k.gives("SELECT MAKEDATE(YEAR('2026-08-09'), 1) + INTERVAL (QUARTER('2026-08-09') - 1) * 3 MONTH", "[[2026-07-01]]")
	},
	"mcp_server": func(k *connector) {
		// It offers no tool unless it finds release 2 or later in each of these.
		const release = `(^|\W)doris-[2-9]\.\d+\.\d+([ (,]|$)`
		k.matches(k.value("SELECT @@version_comment"), release)
		k.matches(k.column("SHOW FRONTENDS", "Version"), release)
		k.matches(k.columnOf("SHOW BACKENDS", "Version")[0], release)
		k.run("EXPLAIN SELECT 1")
	},
	"tickets":         checkTickets,
	"http_privileges": checkHTTPPrivileges,
}

// TestConnectors holds all conversations with one cluster.
func TestConnectors(t *testing.T) {
	t.Parallel()
	audit := filepath.Join(t.TempDir(), "audit.log")
	c := startClusterWith(t, []string{noFaults, "audit_log_file = " + audit, "sys_log_level = DEBUG"}, 2, "sys_log_level = DEBUG", "enable_group_commit_streamload_be_forward = true")
	for name, talk := range conversations {
		t.Run(name, func(t *testing.T) { talk(newConnector(t, c, name)) })
	}
	newConnector(t, c, "last").stmt("last", "SELECT 'over HTTP'")
	eventually(t, statementTime, "the audit log has a statement that came over HTTP", func() (bool, string) {
		text, err := os.ReadFile(audit)
		return strings.Contains(string(text), "over HTTP"), fmt.Sprint(err)
	})
	for _, path := range []string{audit, c.fe.log, c.be[0].log, c.be[1].log} {
		if text, err := os.ReadFile(path); err != nil || strings.Contains(string(text), "ticket-") {
			t.Errorf("%s has a ticket, or cannot be read: %v", path, err)
		}
	}
}

// checkTickets: a ticket opens one door, on every backend, while its user's password stands.
func checkTickets(k *connector) {
	const load, finish, denied = "/api/{db}/t/_stream_load", "/api/{db}/_stream_load_2pc", `Access denied for user 'shipper' \(using password: YES\)`
	k.table("DUPLICATE")
	k.run("CREATE TABLE other LIKE t")
	k.run("CREATE USER shipper IDENTIFIED BY 'first-secret'")
	k.run("GRANT ADMIN_PRIV ON *.* TO shipper")
	// holder knows nothing but the ticket of a redirect.
	holder := func(password, path string, headers ...string) *connector {
		location := k.as("shipper", password).location(path, headers...)
		ticket, _ := cutTicket(location)
		if ticket == "" || strings.Contains(location, "secret") {
			k.tb.Fatalf("redirected to %q", location)
		}
		return k.as("shipper", ticket).at(fmt.Sprintf("http://127.0.0.1:%d", k.c.be[0].http))
	}
	loader := holder("first-secret", load)
	loader.at(fmt.Sprintf("http://127.0.0.1:%d", k.c.be[1].http)).load("1\tred")
	forward := fmt.Sprint("/_stream_load_forward?forward_to=127.0.0.1:", k.c.be[1].http)
	k.matches(loader.send(http.MethodPut, "/api/{db}/t"+forward, "4\tgrey"), `"Status": "Success"`)
	k.matches(loader.send(http.MethodPut, "/api/{db}/other"+forward, "4\tgrey"), denied)
	txn := loader.load("2\tblue", twoPhases)
	k.matches(loader.send(http.MethodPut, "/api/{db}/other/_stream_load", "1\tred"), denied)
	k.matches(loader.send(http.MethodPut, "/api/_http_stream", "1\tred", "sql: INSERT INTO tickets.other SELECT * FROM http_stream('format' = 'csv')"), denied)
	k.matches(loader.send(http.MethodGet, "/api/show_config", ""), denied)
	k.matches(loader.at(k.base).send(http.MethodPut, load, "1\tred"), denied) // it cannot be renewed
	k.matches(loader.at(k.base).send(http.MethodPost, queryAPI+k.db, stmtBody("SELECT 1")), denied)
	loader.finish(txn, "commit", denied)

	committer := holder("first-secret", finish, fmt.Sprint("txn_id: ", txn.TxnID), "txn_operation: commit")
	committer.finish(txn, "abort", denied)
	k.matches(committer.put("3\tgreen").Message, denied)
	committer.finish(txn, "commit", succeeded)

	ends := func(by string, holder *connector, want string) {
		k.run(by)
		eventually(k.tb, statementTime, "a ticket is refused after "+by, func() (bool, string) {
			r := holder.put("")
			return strings.Contains(r.Message, want), r.Message
		})
	}
	ends("SET PASSWORD FOR shipper = PASSWORD('second-secret')", loader, "Access denied")
	loader = holder("second-secret", load)
	loader.load("3\tgreen")
	ends("REVOKE ADMIN_PRIV ON *.* FROM shipper", loader, "LOAD command denied")
	ends("DROP USER shipper", loader, "Access denied")
	k.gives("SELECT id FROM t UNION ALL SELECT id FROM other ORDER BY id", "[[1] [2] [3] [4]]")
}

// checkHTTPPrivileges: a statement over HTTP may do what its user may, and can be killed.
func checkHTTPPrivileges(k *connector) {
	k.table("DUPLICATE")
	k.run("CREATE USER reader IDENTIFIED BY 'secret'")
	k.run("GRANT SELECT_PRIV ON " + k.db + ".t TO reader")
	k.stmt(k.db, "INSERT INTO t VALUES (1, 'red'), (2, NULL), (3, 'blue')")
	reader := k.as("reader", "secret")
	for _, tt := range [][3]string{
		{k.db, `{"stmt": "SELECT * FROM t ORDER BY id", "limit": 2}`, `"meta":\[{"name":"id","type":"INT"},{"name":"v","type":"VARCHAR"}\],"data":\[\[1,"red"\],\[2,null\]\],"truncated":true`},
		{k.db, stmtBody("DROP TABLE t"), `"code":1,.*ERROR 1142 .*DROP command denied`},
		{k.db, stmtBody("BEGIN"), `"code":1,.*a transaction needs a connection`},
		{k.db, stmtBody("LOAD DATA LOCAL INFILE 'x' INTO TABLE t"), `"code":1,`},
		{"hidden", stmtBody("SELECT 1"), `"code":401,.*to database 'hidden'`},
	} {
		k.matches(reader.send(http.MethodPost, queryAPI+tt[0], tt[1]), tt[2])
	}
	for _, sql := range []string{"SHOW VARIABLES", "SELECT * FROM information_schema.columns", "SELECT * FROM t, t u, t w"} {
		k.matches(reader.send(http.MethodPost, queryAPI+k.db, `{"limit": 1, "stmt": "`+sql+`"}`), `"code":0,.*"truncated":true`)
	}
	k.matches(reader.send(http.MethodGet, "/rest/v2/manager/node/frontends", ""), `"code":401`)

	answer := make(chan string, 1)
	go func() {
		defer close(answer)
		answer <- reader.send(http.MethodPost, queryAPI+k.db, stmtBody("SELECT sleep(50)"))
	}()
	eventually(k.tb, statementTime, "the statement is listed", func() (bool, string) {
		rows := k.run("SELECT id FROM information_schema.processlist WHERE user = 'reader' AND info LIKE '%sleep%'")
		if len(rows) == 1 {
			k.run("KILL QUERY " + rows[0][0])
		}
		return len(rows) == 1, fmt.Sprint(rows)
	})
	k.matches(<-answer, "interrupted")
}

func TestTicketsNeedNoClusterToken(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults)
	k := newConnector(t, &cluster{mysql: a.mysql, feHTTP: a.feHTTP}, "db")
	k.table("DUPLICATE")
	ticket, _ := cutTicket(k.location("/api/db/t/_stream_load"))
	if loaded := k.put("1\tred").Status == "Success"; !loaded || ticket == "" {
		t.Errorf("ticket: %q, loaded: %t", ticket, loaded)
	}
}

func TestOperatorsTurnOffPartsOfHTTP(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults, "enable_sql_over_http=false", "enable_iceberg_catalog=false")
	k := newConnector(t, &cluster{mysql: a.mysql, feHTTP: a.feHTTP}, "db")
	k.matches(k.send(http.MethodPost, queryAPI+"db", stmtBody("SELECT 1")), `"code":1,.*enable_sql_over_http is false`)
	k.matches(k.send(http.MethodGet, "/iceberg/v1/namespaces", ""), "enable_iceberg_catalog is false")
	k.matches(k.send(http.MethodGet, "/dorisgo/7/be1/a.parquet", ""), "Not Found") // whatever key was issued before
	k.matches(k.location("/api/db/t/_stream_load"), "@")
	k.run("ADMIN SET FRONTEND CONFIG ('enable_redirect_ticket' = 'false')")
	k.matches(k.location("/api/db/t/_stream_load"), `^http://127\.0\.0\.1:`)
}
