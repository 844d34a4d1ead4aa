package testcluster

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	behttp "dorisgo/be/http"
	"dorisgo/fe/admin"
	decode "dorisgo/load"
)

// send produces lines of the form key|value, in which null is a tombstone, and waits until the job has read them.
func (f *feed) send(lines ...string) {
	f.t.Helper()
	var records []*kgo.Record
	for _, line := range lines {
		key, value, _ := strings.Cut(line, "|")
		r := kgo.KeyStringRecord(key, value)
		if records = append(records, r); value == "null" {
			r.Value = nil
		}
	}
	if err := f.producer.ProduceSync(f.t.Context(), records...).FirstErr(); err != nil {
		f.t.Fatal(err)
	}
	f.shows("Progress", fmt.Sprintf(`"0":"%d"`, records[len(records)-1].Offset))
}

// put returns the reply to a Stream Load. The headers are separated by semicolons.
func put(t *testing.T, c *Cluster, table, headers, body string) string {
	catchUpBackends(t, c)
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPut, "/api/"+table+"/_stream_load", strings.NewReader(body))
	r.SetBasicAuth("root", "")
	for header := range strings.SplitSeq(headers, ";") {
		name, value, _ := strings.Cut(header, ":")
		r.Header.Set(name, value)
	}
	reply := httptest.NewRecorder()
	locally(c.BEs[0].Node.Handler(behttp.Options{})).ServeHTTP(reply, r)
	return reply.Body.String()
}

func TestChangeFeeds(t *testing.T) {
	t.Parallel()
	c := startWith(t, Options{Frontends: 1, Backends: 1, DefaultLimits: admin.Limits{ReplicationNum: 1, IntervalMs: 10, DataBytes: 64 << 20, MaxBuckets: 8, MaxRoutineLoads: 100}})
	t.Run("recipes", func(t *testing.T) { feedRecipes(t, c) })
	t.Run("tombstones", func(t *testing.T) { feedTombstones(t, c) })
	t.Run("loads", func(t *testing.T) { feedLoads(t, c, "loads") })
	t.Run("types", func(t *testing.T) { feedLoads(t, c, "types") })
}

// feedRecipes runs the statements of the manual. testdata/feeds/README.md says where the messages come from.
func feedRecipes(t *testing.T, c *Cluster) {
	read := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(text))
	}
	page := read("../../docs/change-feeds.md")
	typed := func(start string) string { return regexp.MustCompile(start + `[^;]*`).FindString(page) }
	source := []string{
		"1,tea,3.50,1,2026-03-04,2026-03-01 10:00:00,2026-03-02 11:00:00.123456,26:30:00",
		`2,brown "rice",-1.99,0,1969-12-31,2026-03-01 12:00:00,NULL,NULL`,
		"4,café,NULL,NULL,NULL,2026-03-01 13:00:00,NULL,NULL",
	}
	const row, all = `"item":"a","placed":"2026-03-01"}`, "SELECT * FROM order_copy ORDER BY id"
	second := []string{"2,a,NULL,NULL,NULL,2026-03-01 00:00:00,NULL,NULL"}
	for i, test := range []struct {
		job, topic, messages string
		rows                 []string
	}{
		{"debezium", "mysql.shop.orders", read("testdata/feeds/debezium.txt"), source},
		{"debezium", "mysql.shop.orders", read("testdata/feeds/debezium-no-schema.txt"), source},
		{"canal", "canal", read("testdata/feeds/canal.txt"), source[1:]},
		{"maxwell", "maxwell", read("testdata/feeds/maxwell.txt"), []string{strings.Replace(source[0], "26:30", "16:30", 1), source[1], source[2]}},
		{"compacted", "orders", `1|{"id":1,` + row + "\n" + `2|{"id":2,` + row + "\n1|null", second},
		{"rows", "rows", `|{"id":1,` + row + "\n" + `|{"id":2,"gone":false,` + row + "\n" + `|{"id":1,"gone":true,` + row, second},
	} {
		t.Run(test.job, func(t *testing.T) {
			f, db := &feed{session: connect(t, c, 0), broker: startBroker(t, kfake.SeedTopics(1, test.topic)), topic: test.topic}, fmt.Sprint("recipe", i)
			f.producer = f.newProducer()
			f.exec("CREATE DATABASE " + db)
			f.exec("USE " + db)
			f.exec(typed("CREATE TABLE"))
			f.exec(strings.NewReplacer("kafka1:9092", f.broker.ListenAddrs()[0], "from_"+test.job, "j").Replace(typed("CREATE ROUTINE LOAD from_" + test.job)))
			f.send(strings.Split(test.messages, "\n")...)
			f.eventually(time.Minute, all, test.rows...)
			f.shows("Statistic", `"errorRows":0`, `"unconvertedValues":0`)
			f.exec("STOP ROUTINE LOAD FOR j")
			if len(test.rows) == 1 { // plain rows
				return
			}
			f.exec("TRUNCATE TABLE order_copy")
			values := regexp.MustCompile(`(?m)^.*?\|`).ReplaceAllString(test.messages, "")
			if reply := put(t, c, db+"/order_copy", "group_commit:async_mode;source_table:shop.ord*;format:"+test.job+"_json", values); !isClean(reply) || !strings.Contains(reply, ": note. Add columns") {
				t.Fatal(reply)
			}
			f.eventually(time.Minute, all, test.rows...)
		})
	}
}

// isClean allows one warning, since many of the tables have only some of their source's columns.
func isClean(reply string) bool {
	reply = regexp.MustCompile(`"Warnings": \[\s*"`+decode.UnreadKeys+`.*"\s*\]`).ReplaceAllString(reply, "")
	return strings.Contains(reply, `"Success"`) && !strings.Contains(reply, `"Warnings"`)
}

func feedTombstones(t *testing.T, c *Cluster) {
	const (
		kept  = ` DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("bad_rows_table" = "true")`
		one   = `(k VARCHAR(9), v INT NOT NULL) UNIQUE KEY(k)` + kept
		two   = `(k VARCHAR(9), n INT, v INT NOT NULL) UNIQUE KEY(k, n)` + kept
		props = ` PROPERTIES ("delete_on_tombstone" = "true", "format" = `
	)
	broker := startBroker(t)
	// Messages and rows are separated by blanks. bad are the offsets of the bad rows.
	for _, test := range []struct{ name, table, clauses, messages, rows, bad string }{
		{"one_field", one, props + `"json")`, `|{"k":"a","v":1}{"k":"b","v":1}{"k":"c","v":1}{"k":"7","v":1}{"k":"e","v":1}{"k":"f","v":1} a|null "b"|null {"K":"c"}|null 7|null ` +
			`{"schema":{"type":"string"},"payload":"e"}|null |null {"id":"f"}|null null|null unknown|null a|{"k":"a","v":2}`, "a,2 f,1", "6 7 8"},
		{"two_fields", two, `COLUMNS TERMINATED BY ","` + props + `"csv")`, `|a,1,1 |a,2,2 |a,3,3 |a,\N,4 a,1|null {"n":2,"k":"a"}|null a|null {"k":"a"}|null a,x|null a,3,3|null`, "a,NULL,4 a,3,3", "6 7 8 9"},
		{
			"expressions", one, `WITH MERGE COLUMNS(a, b, w, op, k = upper(coalesce(a, b)), v = w + 1), PRECEDING FILTER op != 'x', WHERE v > 0, DELETE ON op = 'd'` +
				props + `"json", "jsonpaths" = '["$.new.id", "$.old.id", "$.new.w", "$.op"]')`,
			`|{"op":"c","new":{"id":"a","w":1}} |{"op":"c","new":{"id":"b","w":1}} {"id":"a"}|null`, "B,2", "",
		},
		{"filtered", one, `COLUMNS(k, v, site), PRECEDING FILTER site = 'eu'` + props + `"json")`, `|{"k":"a","v":1,"site":"eu"} {"k":"a","site":"us"}|null`, "a,1", ""},
		{"flexible", one, props + `"json", "unique_key_update_mode" = "UPDATE_FLEXIBLE_COLUMNS")`, `|{"k":"a","v":1} |{"k":"b","v":1} a|null c|null`, "b,1", ""},
		{"partial", one, `COLUMNS(k, v)` + props + `"json", "partial_columns" = "true")`, `|{"k":"a","v":1} |{"k":"b","v":1} a|null c|null`, "b,1", ""},
		{
			"days", `(k DATE, n INT, v ARRAY<INT> NOT NULL) UNIQUE KEY(k)` + kept, props + `"debezium_json")`,
			`|{"op":"r","after":{"k":1,"v":[]}} |{"op":"r","after":{"k":2,"v":[]}} {"schema":{"fields":[{"name":"io.debezium.time.Date","field":"k"}]},"payload":{"k":1}}|null`, "1970-01-03,NULL,[]", "",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := newFeed(t, c, broker, test.name, test.table)
			f.exec(f.statement(test.clauses, ""))
			f.send(strings.Fields(test.messages)...)
			f.has(strings.Fields(test.rows)...)
			f.want("SELECT row_num FROM `t$rejected` ORDER BY 1", strings.Fields(test.bad)...)
		})
	}
	f := newFeed(t, c, broker, "advice", one)
	f.refused(f.statement(props+`"canal_json", "source_table" = "a.b")`, ""), "a tombstone names no table")
	f.exec(f.statement(asJSON, ""))
	f.send(`a|{"k":"a","v":1,"__DORIS_DELETE_SIGN__":0}`, "a|null")
	f.shows("OtherMsg", "delete_on_tombstone")
	f.has("a,1")
}

// feedLoads runs the cases of a file in testdata/feeds.
func feedLoads(t *testing.T, c *Cluster, name string) {
	text, err := os.ReadFile("testdata/feeds/" + name + ".txt")
	if err != nil {
		t.Fatal(err)
	}
	s := connect(t, c, 0)
	s.exec("CREATE DATABASE IF NOT EXISTS loads")
	s.exec("SET time_zone = 'Europe/Berlin'") // that of the source
	var headers, reply string
	for n, line := range strings.Split(string(text), "\n") {
		switch verb, rest, _ := strings.Cut(line, " "); verb {
		case "table":
			s.exec("DROP TABLE IF EXISTS loads.t FORCE")
			if !strings.Contains(rest, "PRIMARY KEY") {
				rest = strings.Replace(rest+" ;", " ;", " DISTRIBUTED BY HASH(k) BUCKETS 1", 1)
			}
			s.exec("CREATE TABLE loads.t " + rest)
		case "with":
			headers = rest
		case "load", "try":
			if reply = put(t, c, "loads/t", "format:json;"+headers, rest); verb == "load" && !isClean(reply) {
				t.Errorf("line %d: %s", n+1, reply)
			}
		case "says":
			if !strings.Contains(reply, rest) {
				t.Errorf("line %d: %s", n+1, reply)
			}
		case "has":
			if rows, err := s.rows("SELECT * FROM loads.t ORDER BY 1, 2"); err != nil || strings.Join(rows, " ") != rest {
				t.Errorf("line %d: %q, %v", n+1, rows, err)
			}
		case "hides":
			if rows, err := s.rows("SHOW TRANSACTION FROM loads WHERE status = 'ABORTED'"); err != nil || !strings.Contains(reply, rest) || strings.Contains(fmt.Sprint(rows), rest) {
				t.Errorf("line %d: %s: %q, %v", n+1, reply, rows, err)
			}
		case "", "#":
		default:
			t.Fatalf("line %d: %s", n+1, line)
		}
	}
}
