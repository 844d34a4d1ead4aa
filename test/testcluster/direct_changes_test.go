package testcluster

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

var itemStatus = regexp.MustCompile(`"status":(\d+)`)

// bulk sends actions, each written as "action id document" with - for no id, and returns
// their statuses. Like a shipper it retries a 503.
func (s sender) bulk(index, mode string, actions ...string) (statuses, answer string) {
	var body strings.Builder
	for _, a := range actions {
		parts := strings.SplitN(a+" ", " ", 3)
		fmt.Fprintf(&body, "{%q:{\"_id\":%s}}\n%s\n", parts[0], strings.Replace(`"`+parts[1]+`"`, `"-"`, "null", 1), parts[2])
	}
	for try, code := 0, http.StatusServiceUnavailable; try < 5 && code == http.StatusServiceUnavailable; try++ {
		w := s.post(s.t.Context(), "/elasticsearch/"+index+"/_bulk", strings.NewReader(body.String()), "group_commit", mode)
		if code, answer = w.Code, w.Body.String(); code != http.StatusOK {
			s.t.Log(answer)
		}
	}
	for _, m := range itemStatus.FindAllStringSubmatch(answer, -1) {
		statuses += " " + m[1]
	}
	return strings.TrimSpace(statuses), answer
}

// items demands the statuses of some actions.
func (s sender) items(index, want string, actions ...string) {
	s.t.Helper()
	if got, answer := s.bulk(index, "sync_mode", actions...); got != want {
		s.t.Errorf("%.200q\n got %.1000s\nwant %s", actions, answer, want)
	}
}

func documentCreates(s *session, w sender) {
	s.exec("CREATE DATABASE created")
	s.exec("CREATE TABLE created.t (_id INT, n TINYINT NOT NULL) UNIQUE KEY(_id) DISTRIBUTED BY HASH(_id) BUCKETS 2")
	w.bulk("created/t", "async_mode", `index 1 {"n":1}`)
	w.items("created/t", "409 400 201 409 201 409", `create 1 {"n":0}`, `create 2 {"n":300}`, `create 2 {"n":2}`, `create 02 {"n":0}`, `index 3 {"n":0}`, `create 3 {"n":0}`)
	w.items("created/t", "200 201 400", `delete 3`, `create 3 {"n":3}`, `create x {"n":0}`)
	s.exec("ALTER TABLE created.t ADD COLUMN more INT")
	w.items("created/t", "409", `create 3 {"n":0}`)
	s.want("SELECT _id, n FROM created.t ORDER BY 1", "1,1", "2,2", "3,3")
	s.exec("TRUNCATE TABLE created.t")
	w.items("created/t", "201", `create 3 {"n":0}`)

	s.exec(`CREATE TABLE created.days (_id VARCHAR(20), day DATE NOT NULL, n INT) UNIQUE KEY(_id, day)
		AUTO PARTITION BY RANGE (date_trunc(day, 'day')) () DISTRIBUTED BY HASH(_id) BUCKETS 1`)
	w.items("created/days", "201", `create a {"day":"2024-01-02","n":1}`)
	w.items("created/days", "201 409 201 400", `create b {"day":"2024-01-01","n":2}`, `create a {"day":"2024-01-02"}`, `create - {"day":"2024-01-03","n":3}`, `update a {"doc":{}}`)
	s.want("SELECT n FROM created.days ORDER BY 1", "1", "2", "3")
}

func documentUpdates(s *session, w sender) {
	const index = "updated/t"
	w.items(index, "404 201 201 200 400", `update a {"doc":{"n":0}}`, `update a {"doc":{"n":1},"doc_as_upsert":true}`,
		`update b {"doc":{"n":0},"upsert":{"m":2}}`, `update b {"doc":{"n":3},"upsert":{"m":0}}`, `update b {"n":0}`)
	s.want("SELECT _id, doc FROM updated.t ORDER BY 1", `a,{"n":1}`, `b,{"m":2,"n":3}`)
	w.items(index, "200 404", `delete a`, `update a {"doc":{}}`)
	w.items(index+"-2026.03.04", "404", `update b {"doc":{}}`)
	var stores, updates, rows []string
	for i, c := range []struct{ stored, patch, row string }{
		{`{"message":"m","o":{"a":1,"b":[1]},"x":1}`, `{"o":{"b":[2],"c":{}},"x":{"y":1}}`, `m,{"o":{"a":1,"b":[2],"c":{}},"x":{"y":1}}`},
		{`{"message":"m","n":9007199254740993}`, `{"message":"cut \ud83d"}`, "cut \uFFFD" + `,{"n":9007199254740993}`},
		{`{"message":"m"}`, `{"msg":"other"}`, `m,{"msg":"other"}`},
		{`{"msg":"m"}`, `{"msg":"new"}`, `new,{"msg":"new"}`},
		{`{"log":"l"}`, `{"message":"m"}`, `m,{"log":"l"}`},
		{`{"message":"m","a":{"b":1}}`, `{"message":5,"\u0061":2}`, `NULL,{"a":2,"message":5}`},
	} {
		stores, updates = append(stores, fmt.Sprintf("index c%d %s", i, c.stored)), append(updates, fmt.Sprintf(`update c%d {"doc":%s}`, i, c.patch))
		rows = append(rows, c.row)
	}
	w.bulk(index, "async_mode", stores...)
	w.bulk(index, "async_mode", updates...)
	s.want("SELECT message, doc FROM updated.t WHERE _id > 'c' ORDER BY _id", rows...)

	w.items(index, "201", `index big {"a":"`+strings.Repeat("x", 90_000)+`"}`)
	w.want("/elasticsearch/"+index+"/_bulk", strings.Repeat(`{"update":{"_id":"big"}}`+"\n"+`{"doc":{}}`+"\n", 50), 200, "send smaller batches")
	w.want("/elasticsearch/updated/logs/_bulk", `{"index":{}}`+"\n{}", 200, `"errors":false`)
	w.items("updated/logs", "400", `update a {"doc":{},"doc_as_upsert":true}`)
}

func updatedColumns(s *session, w sender) {
	const index, query = "patched/t", "SELECT unix_timestamp(time), n, `host.name`, tags, v, note, id = first FROM patched.t"
	s.exec("CREATE DATABASE patched")
	s.exec("CREATE TABLE patched.t (_id VARCHAR(9), time DATETIME, n INT NOT NULL, `host.name` STRING, tags ARRAY<STRING>, v VARIANT, note STRING DEFAULT 'd', " +
		"id BIGINT NOT NULL AUTO_INCREMENT, first BIGINT) UNIQUE KEY(_id) DISTRIBUTED BY HASH(_id) BUCKETS 1")
	w.items(index, "201 400", `update a {"doc":{"@timestamp":1700000000,"n":1,"host":{"name":"h"},"tags":["a\",b",null],"v":{"a":"1"}},"doc_as_upsert":true}`,
		`update b {"doc":{},"doc_as_upsert":true}`)
	s.exec("UPDATE patched.t SET note = '', first = id WHERE note = 'd'")
	w.items(index, "200 400", `update a {"doc":{"host":{"ip":1},"v":{"b":2}}}`, `update a {"doc":{"n":"many","note":"lost"}}`)
	s.want(query, `1700000000,1,h,["a\",b", null],{"a":"1","b":2},,1`)
	w.items(index, "200 200", `update a {"doc":{"@timestamp":1700000005,"host":null,"tags":null,"v":"7"}}`, `update a {"doc":{"N":2}}`)
	s.want(query, "1700000005,2,NULL,NULL,7,,1")

	s.exec("CREATE TABLE patched.objects (_id INT, v VARCHAR(20), s STRUCT<a:STRING,b:INT>, m MAP<INT,INT>) UNIQUE KEY(_id) DISTRIBUTED BY HASH(_id) BUCKETS 1")
	w.items("patched/objects", "201 200", `index 1 {"v":{"a":"secret"},"s":{"a":"secret"},"m":{"1":2,"3":0}}`, `update 1 {"doc":{"m":{"3":4}}}`)
	s.want("SELECT m FROM patched.objects", "{1:2, 3:4}")
	got, answer := w.bulk("patched/objects", "", `update 1 {"doc":{"v":{"b":"too long"}}}`, `update 1 {"doc":{"s":{"b":"x"}}}`)
	if got != "400 400" || strings.Contains(answer, "secret") || !strings.Contains(answer, "column_name[s], ") {
		w.t.Errorf("want errors that name the columns and quote no stored value: %s", answer)
	}
}

// TestRivalChangesOfDocuments: of the senders to all backends one creates each document, and no update is lost.
func TestRivalChangesOfDocuments(t *testing.T) {
	t.Parallel()
	const senders, documents = 9, 3
	c := startWith(t, directOptions(1, 3))
	s := connect(t, c, 0)
	s.exec("CREATE DATABASE d")
	s.exec("CREATE TABLE d.t (_id VARCHAR(9), time DATETIME, message STRING, doc VARIANT) UNIQUE KEY(_id) DISTRIBUTED BY HASH(_id) BUCKETS 2 PROPERTIES ('replication_num' = '2')")
	var created atomic.Int64
	var all sync.WaitGroup
	for i := range senders {
		w := toBackend(t, c, i%3)
		all.Go(func() {
			for d := range documents {
				w.bulk("d/t", "async_mode", fmt.Sprintf("index own%d-%d {}", i, d))
				got, answer := w.bulk("d/t", "", fmt.Sprintf("create own%d-%d {}", i, d), fmt.Sprintf("create %d {}", d), fmt.Sprintf(`update %d {"doc":{"f%d":1}}`, d, i))
				if got == "409 201 200" {
					created.Add(1)
				} else if got != "409 409 200" {
					t.Error(answer)
				}
			}
		})
	}
	all.Wait()
	if created.Load() != documents {
		t.Errorf("%d creates succeeded for %d documents", created.Load(), documents)
	}
	s.want("SELECT sum(size(doc)) FROM d.t", fmt.Sprint(senders*documents))
}
