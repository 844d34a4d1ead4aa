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
	send("orders", "", "cannot add column", `{"id":3,"note":"has no column"}`)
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
	send("timed", "", "send @timestamp", `{}`)
	s.want("SELECT time FROM d.timed ORDER BY 1", "2023-11-14 10:00:00", "2023-11-15 00:13:20")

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
