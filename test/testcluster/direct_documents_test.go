package testcluster

import (
	"strings"
	"testing"
)

func TestDocumentsFillColumnsByName(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	s, w := connect(t, c, 0), toFrontend(t, c, 0)
	s.exec("SET GLOBAL time_zone = '+02:00'")
	s.exec("CREATE DATABASE d")
	const stored = `"errors":false`
	send := func(index, action, answer string, docs ...string) {
		t.Helper()
		line := "\n" + `{"index":{` + action + "}}\n"
		w.want("/elasticsearch/d/"+index+"/_bulk", line+strings.Join(docs, line), 200, answer)
	}

	s.exec("CREATE TABLE d.orders (id INT, total DOUBLE DEFAULT '9') UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1")
	s.exec("CREATE USER shop")
	s.exec("GRANT LOAD_PRIV ON d.orders TO shop")
	w.user = "shop"
	send("orders", "", stored, `{"id":1,"total":5}`, `{"ID":"2"}`, `{"Id":7,"total":null}`+strings.Repeat(" ", 20_000))
	w.want("/elasticsearch/d/orders/_bulk", "{\"index\":{}}\n"+`{"id":3,"note":"has no column"}`, 503, "cannot add column")
	w.user = "root"
	send("orders", "", stored, `{"Id":8,"id":4.0,"total":"","note":"kept"}`)
	for _, doc := range []string{`{"total":1}`, `{"id":null}`, `{"id":""}`, `{"id":1.5}`, `{"id":"one"}`} {
		send("orders", "", "column_name[id]", doc)
	}
	s.want("SELECT id, total, doc['note'] FROM d.orders ORDER BY id", "1,5,NULL", "2,9,NULL", "4,NULL,kept", "7,NULL,NULL")

	s.exec("CREATE TABLE d.typed (time BIGINT, level STRING, `host.name` STRING, msg STRING, ok BOOLEAN, seen DATETIME, tags ARRAY<STRING>, v VARIANT)")
	send("typed", "", stored, `{"time":1,"level":30,"host":{"name":"a"},"msg":"cut \ud83d","ok":true,"seen":1700000000000,"tags":"x","v":{"n":1}}`,
		`{"level":"error","host.name":"b","ok":"false","seen":"2023-11-14T22:13:20Z","tags":["y"]}`)
	s.want("SELECT time, level, `host.name`, msg, ok, seen, tags[1], v['n'], doc['level'] FROM d.typed ORDER BY 2",
		"1,30,a,cut \uFFFD,1,2023-11-15 00:13:20,x,1,30", "NULL,error,b,NULL,0,2023-11-15 00:13:20,y,NULL,error")

	s.exec("CREATE TABLE d.timed (time DATETIME) UNIQUE KEY(time) DISTRIBUTED BY HASH(time) BUCKETS 1")
	send("timed", "", stored, `{"time":"2023-11-14 10:00:00"}`, `{"time":1700000000}`, `{"@timestamp":1700000000000}`)
	s.want("SELECT time FROM d.timed ORDER BY 1", "2023-11-14 10:00:00", "2023-11-15 00:13:20")
	send("timed", "", "send @timestamp", `{"n":1}`, `{"n":2}`)
	s.want("SELECT doc['n'] FROM d.timed WHERE time > '2024-01-01'", "1")

	s.exec("CREATE TABLE d.unsuited (time DATETIME, status INT, code VARCHAR(2) NOT NULL DEFAULT 'no')")
	send("unsuited", "", stored, `{"status":"ok","code":"long"}`, `{"status":1.5,"code":null}`, `{"status":7,"code":"a"}`)
	s.want("SELECT status, code, doc['status'] FROM d.unsuited ORDER BY CAST(doc['status'] AS STRING)", "NULL,no,1.5", "7,a,7", "NULL,no,ok")
	s.exec("CREATE TABLE d.summed (k INT, bytes BIGINT SUM, last INT REPLACE, doc VARIANT REPLACE) AGGREGATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1")
	send("summed", "", "column_name[bytes]", `{"k":1,"bytes":100.5}`)
	send("summed", "", stored, `{"k":1,"bytes":1,"last":"x"}`)
	s.exec("CREATE TABLE d.dated (day DATE NOT NULL DEFAULT '2020-01-01') AUTO PARTITION BY RANGE (date_trunc(day, 'day')) ()")
	send("dated", "", "column_name[day]", `{"day":"last Friday"}`)

	s.exec("CREATE TABLE d.keyed (_id VARCHAR(512), _index VARCHAR(255)) UNIQUE KEY(_id, _index) DISTRIBUTED BY HASH(_id) BUCKETS 1")
	send("keyed-20231114", `"_id":"a"`, stored, `{"message":"replaced"}`, `{"message":"1"}`)
	send("keyed-20231115", `"_id":"a"`, stored, `{"message":"2"}`)
	send("keyed", "", stored, `{"message":"3"}`, `{"message":"4"}`)
	send("keyed", `"_id":"\ud83d"`, "column_name[_id]", `{}`)
	s.want("SELECT message, _index, length(_id) FROM d.keyed ORDER BY 1", "1,keyed-20231114,1", "2,keyed-20231115,1", "3,keyed,20", "4,keyed,20")

	s.exec("CREATE TABLE d.`tenant-20120101` (n INT)")
	w.want("/write?db=d", "tenant-20120101 n=0i", 204, "") // now the backend surely knows the table
	send("tenant-20120101", "", stored, `{"n":1}`)
	s.want("SELECT sum(n) FROM d.`tenant-20120101`", "1")
}

func TestDocumentsAndKeys(t *testing.T) {
	t.Parallel()
	c := startWith(t, directOptions(1, 1))
	for name, run := range map[string]func(*session, sender){
		"stay apart": documentsStayApart, "deletes": documentDeletes,
		"creates": documentCreates, "updates": documentUpdates, "updated columns": updatedColumns,
	} {
		t.Run(name, func(t *testing.T) { run(connect(t, c, 0), toFrontend(t, c, 0)) })
	}
}

func documentsStayApart(s *session, w sender) {
	s.exec("CREATE DATABASE apart")
	for _, c := range []struct{ table, definition, first, second, answer, rows string }{
		{"counted", "(k BIGINT NOT NULL AUTO_INCREMENT) UNIQUE KEY(k)", `7`, `7`, `"errors":false`, "2"},
		{"rounded", "(k DECIMAL(9,1)) UNIQUE KEY(k)", `1.10`, `112e-2`, "would change", "1"},
		{"flagged", "(k BOOLEAN) UNIQUE KEY(k)", `1`, `2`, "would change", "1"},
		{"latin", "(k VARCHAR(9)) UNIQUE KEY(k)", `"caf\ufffd"`, "\"caf\xe9\"", "not valid UTF-8", "1"},
		{"cut", "(k VARCHAR(9), v INT REPLACE) AGGREGATE KEY(k)", `"a"`, `"\ud83d"`, "not valid UTF-8", "1"},
		{"sorted", "(k VARCHAR(9)) DUPLICATE KEY(k)", `"a"`, `"\ud83d"`, `"errors":false`, "2"},
		{"merged", "(k INT, time DATETIME(6), v INT REPLACE_IF_NOT_NULL) AGGREGATE KEY(k, time)", `1`, `1`, "send @timestamp", "1"},
		{"arrived", "(k INT, time DATETIME(6)) UNIQUE KEY(k, time)", `1`, `2`, `"errors":false`, "2"},
		{"summed", "(k INT, time DATE, v INT SUM) AGGREGATE KEY(k, time)", `1`, `1`, `"errors":false`, "1"},
	} {
		const start = `{"index":{}}` + "\n" + `{"k":`
		s.exec("CREATE TABLE apart." + c.table + c.definition + " DISTRIBUTED BY HASH(k) BUCKETS 1")
		w.want("/elasticsearch/apart/"+c.table+"/_bulk", start+c.first+"}\n"+start+c.second+"}", 200, c.answer)
		s.want("SELECT count(*) FROM apart."+c.table, c.rows)
	}
}

func documentDeletes(s *session, w sender) {
	const path, rest = "/elasticsearch/gone/", " DISTRIBUTED BY HASH(_id) BUCKETS 1"
	put := func(id string) string { return `{"index":{"_id":"` + id + `"}}` + "\n" + `{"n":1}` + "\n" }
	remove := func(id string) string { return `{"delete":{"_id":"` + id + `"}}` + "\n" }
	s.exec("CREATE DATABASE gone")
	s.exec("CREATE TABLE gone.t (_id VARCHAR(9), _index VARCHAR(20), n INT NOT NULL) UNIQUE KEY(_id, _index)" + rest)
	w.want(path+"t/_bulk", put("a")+put("b")+put("c")+remove("a")+remove("b")+put("b"), 200, `"errors":false`)
	w.want(path+"t/_bulk", remove("c"), 200, `{"delete":{"_index":"t","status":200}}`)
	w.want(path+"t-2026.03.04/_bulk", remove("b"), 200, `"errors":false`)
	w.want(path+"t/_bulk", remove(""), 200, "needs an _id")
	s.want("SELECT _id FROM gone.t", "b")

	s.exec("CREATE TABLE gone.wider (_id VARCHAR(9), n INT DEFAULT '1') UNIQUE KEY(_id, n)" + rest)
	s.exec("CREATE TABLE gone.seq (_id VARCHAR(9), n INT) UNIQUE KEY(_id)" + rest + " PROPERTIES ('function_column.sequence_col' = 'n')")
	s.exec("CREATE TABLE gone.merged (_id VARCHAR(9), n INT REPLACE) AGGREGATE KEY(_id)" + rest)
	s.exec("CREATE TABLE gone.plain (_id VARCHAR(9), n INT) DUPLICATE KEY(_id)" + rest)
	for _, table := range []string{"wider", "seq", "merged", "plain"} {
		w.want(path+table+"/_bulk", put("a")+remove("a"), 200, "UNIQUE KEY(_id)")
		s.want("SELECT _id FROM gone."+table, "a")
	}
	w.want(path+"merged/_bulk", `{"create":{"_id":"a"}}`+"\n"+`{"n":2}`, 200, "could overwrite a document")
	s.want("SELECT n FROM gone.merged", "1")
	w.want(path+"never/_bulk", remove("a"), 200, "UNIQUE KEY(_id)")
	s.want("SHOW TABLES FROM gone LIKE 'never'")
}
