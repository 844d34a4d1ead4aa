package bulk

import (
	"encoding/json"
	"maps"
	"reflect"
	"strings"
	"testing"
	"time"

	"dorisgo/load/loadtest"
	"dorisgo/load/record"
	"dorisgo/load/record/recordtest"
	"dorisgo/meta"
	"dorisgo/value"
)

var now = time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)

const (
	index   = `{"index":{}}` + "\n"
	update  = `{"update":{"_id":7}}` + "\n"
	arrived = " time=2026-03-04 05:06:07.000000Z"
	notJSON = "logs bad: the document is not a JSON object on one line, of at most 100 levels"

	conditional = " is not supported, and without it the document could replace a newer one: leave it out, and give the table a sequence column to keep the newest"
)

var examples = []struct{ body, want string }{
	{"\n", ""},
	{index + `{"a":1}`, "logs" + arrived + ` doc={"a":1}`},
	{`{ "create" : {"_index":"app.x-2026.03.04","_id":"k\u0031","pipeline":"p"} }` + "\r\n{}\r\n\n" + `{"index":{"_id":null}}` + "\n{}\n",
		"app_x" + arrived + " doc={}\r _id=k1 | logs" + arrived + " doc={}"},

	{`{"index":{"pipeline":null},"attempts":0}` + "\n{}", "logs" + arrived + " doc={}"},
	{index + `{"message":"cut \ud83d","\ude00":1}`, "logs" + arrived + " message=cut \uFFFD" + ` doc={"\ufffd":1}`},
	{index + "{\"a\":\"caf\xe9\"}", "logs" + arrived + " doc={\"a\":\"caf\uFFFD\"}"},

	{index + `{"message":"a\n\"b\"","x":1}`, "logs" + arrived + " message=a\n\"b\" doc={\"x\":1}"},
	{index + `{"msg":"c", "log" : "b" , "message":{}}`, "logs" + arrived + ` message=b doc={"msg":"c" , "message":{}}`},
	{index + `{"log":{"offset":1},"message":""}`, "logs" + arrived + ` message= doc={"log":{"offset":1}}`},
	{index + `{"Log":"l","MESSAGE":"m"}`, "logs" + arrived + ` message=m doc={"Log":"l"}`},
	{index + `{"Message":"a","msg":"m","LOG":"b"}`, "logs" + arrived + ` message=m doc={"Message":"a","LOG":"b"}`},
	{index + `{ "msg":"m" }`, "logs" + arrived + " message=m doc={}"},

	{index + `{"@timestamp":"2025-01-02T03:04:05.678+01:00"}`, `logs time=2025-01-02 02:04:05.678000Z doc={"@timestamp":"2025-01-02T03:04:05.678+01:00"}`},
	{index + `{"@timestamp":1700000000123,"time":"2025-01-02T03:04:05Z"}`, `logs time=2023-11-14 22:13:20.123000Z doc={"@timestamp":1700000000123,"time":"2025-01-02T03:04:05Z"}`},
	{index + `{"@timestamp":null,"timereported":"2025-01-02T03:04:05Z"}`, `logs time=2025-01-02 03:04:05.000000Z doc={"@timestamp":null,"timereported":"2025-01-02T03:04:05Z"}`},
	{index + `{"time":"3 ms","timestamp":17}`, "logs" + arrived + ` doc={"time":"3 ms","timestamp":17}`},
	{index + `{"@timestamp":"NaN"}`, `logs bad: column_name[time], the @timestamp "NaN" is neither a time in ISO 8601 nor milliseconds since 1970`},

	{index + "[]\n" + index + "{a:1}\n" + index + "\n" + index, strings.Repeat(notJSON+" | ", 3) + notJSON},
	{`{"delete":{}}` + "\n" + `{"update":{}}` + "\n{}\n" + index + "{}",
		"logs bad: the action delete needs an _id | " +
			"logs bad: the action update needs an _id | logs" + arrived + " doc={}"},
	{update + `{"doc":{"msg":"m","log":{"offset":1}},"upsert":{"x":2}}`, "logs" + arrived + ` message=m doc={"log":{"offset":1}} _id=7`},
	{update + `{"script":"x","upsert":{}}`, "logs bad: an update with a script is not supported: send the changed fields in doc, or change rows with SQL"},
	{index + `{"a":1,}` + "\n" + index + `{"a":1}}`, notJSON + " | " + notJSON},
	{`{"delete":{"_id":7}}`, "logs _id=7"},
	{`{"delete":{"_id":7,"version":3,"version_type":"external"}}`, "logs bad: version" + conditional},
	{`{"index":{"_id":7,"if_seq_no":3}}` + "\n{}", "logs bad: if_seq_no" + conditional},
	{`{"index":{"version":null}}` + "\n{}", "logs" + arrived + " doc={}"},
	{`{"index":{"_index":""}}` + "\n{}", `? bad: the name of a measurement or index must have 1 to 65535 bytes`},

	{index + "{}\n" + `{"message":"a document without its action"}`, "line 3 is not an action"},
	{`{"attempts":0,"index":{}}` + "\n{}", "line 1 is not an action"},
	{`{"index":1}` + "\n{}", "line 1 is not an action"},
	{`{"index":{}`, "line 1 is not an action"},
}

func TestDecode(t *testing.T) {
	for _, e := range examples {
		b := recordtest.New(e.body)
		err := Decode(b, "logs", now)
		got := strings.Join(recordtest.Rows(t, b), " | ")
		if err != nil {
			got, _, _ = strings.Cut(err.Error(), " such as")
		}
		if got != e.want {
			t.Errorf("%q\n got %q\nwant %q", e.body, got, e.want)
		}
	}
}

func TestDatesOfIndexes(t *testing.T) {
	d := decoder{b: recordtest.New("")}
	d.b.Find = func(name string) *meta.Table { return map[string]*meta.Table{"own-20260303": {}}[name] }
	for index, want := range map[string]string{
		"app-20260304": "app", "app_2026_03_04": "app", "app.2026-03-04": "app", "app-2026.03.04.23": "app", "app-7.1-20260304": "app-7.1",
		"app-12345678": "app-12345678", "app-20261304": "app-20261304", "app-2026.03": "app-2026.03", "20260304": "20260304", "-20260304": "-20260304",
		"own-20260303": "own-20260303", "own-20260304": "own",
	} {
		if got := d.undated([]byte(index)); string(got) != want {
			t.Errorf("%s gives %s", index, got)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, e := range examples {
		f.Add(e.body)
	}
	table := loadtest.Table(f, "time DATETIME(3), _id INT, a DATE, x INT, log.offset STRING, message STRING, doc STRING")
	f.Fuzz(func(t *testing.T, body string) {
		b := recordtest.New(body)
		b.Find = func(string) *meta.Table { return table }
		if Decode(b, "logs", now) != nil {
			return
		}
		recordtest.Rows(t, b)
		for i := range b.Rows {
			r := &b.Rows[i]
			values := map[string][]byte{}
			for _, v := range b.Values(r) {
				values[r.Table.Columns[v.Column].Name] = b.Bytes(v.Text)
			}
			if r.Reason == "" {
				wantSameFromNotes(t, b, r, table)
			}
			if r.Reason == "" && r.Action != record.Delete && r.Action != record.Update {
				_, sent, _ := strings.Cut(string(b.Bytes(r.Source)), "\n")
				wantOnlyMessageMoved(t, string(repaired([]byte(sent))), values["doc"], values["message"] != nil)
			}
		}
	})
}

// wantSameFromNotes compares what Decode has noted with what a table gets that has changed since.
func wantSameFromNotes(t *testing.T, b *record.Batch, r *record.Row, table *meta.Table) {
	noted, parsed := make([][]byte, len(table.Columns)), make([][]byte, len(table.Columns))
	c := ColumnsOf(r.Table, table, "logs")
	first, second := c.Fill(b, r, noted), ColumnsOf(r.Table, new(*table), "logs").Fill(b, r, parsed)
	// Whether a field is the time depends on the clock.
	if first != second || !reflect.DeepEqual(noted[1:], parsed[1:]) {
		t.Fatalf("noted %q %s, parsed %q %s", noted, first, parsed, second)
	}
	if r.Action == record.Update && c.Update(b, r, parsed, noted) == "" && !value.ValidJSON(noted[c.docAt]) {
		t.Fatalf("the update gives %q", noted)
	}
}

func wantOnlyMessageMoved(t *testing.T, sent string, doc []byte, moved bool) {
	var want, got map[string]json.RawMessage
	if json.Unmarshal([]byte(sent), &want) != nil || json.Unmarshal(doc, &got) != nil || !value.ValidJSON(doc) {
		t.Fatalf("%q became %q", sent, doc)
	}
	isMessage := func(key string, _ json.RawMessage) bool { return moved && messageRank([]byte(key)) != noMessage }
	maps.DeleteFunc(want, isMessage)
	maps.DeleteFunc(got, isMessage)
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("%q became %q", sent, doc)
	}
}
