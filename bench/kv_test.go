package bench

import (
	"os"
	"strings"
	"testing"
)

func TestKVConfig(t *testing.T) {
	text, err := os.ReadFile("testdata/kv.conf")
	if err != nil {
		t.Fatal(err)
	}
	c, notes, err := ParseKVConfig(strings.ReplaceAll(string(text), "\n", "\r\n"))
	if err != nil || len(notes) != 4 || c.put.writeColumns != 2 || c.put.create || c.get.keys != (keyRange{1, 1000}) || c.readBatch != 128 {
		t.Errorf("%+v, %q, %v", c, notes, err)
	}
	for text, want := range map[string]string{
		"put.threads=1":                "put.threadSize",
		"put.threadSize=-1":            "positive",
		"put.threadSize":               "positive",
		"put.writeColumnCount=-1":      "",
		"get.async=perhaps":            "true or false",
		"put.orientation=rows":         "row,column",
		"get.keyRangeParams=L5-4":      "one range",
		"get.keyRangeParams=L1-2,I1-2": "one range",
	} {
		_, _, err := ParseKVConfig(text)
		wantError(t, err, want)
	}
}

func FuzzKVConfig(f *testing.F) {
	f.Add("# a\nget.keyRangeParams=I0-9\nput.columnCount = 1")
	f.Fuzz(func(t *testing.T, text string) {
		if c, _, err := ParseKVConfig(text); err == nil && (c.get.keys.count < 0 || c.put.columns < 1 || c.readBatch < 1) {
			t.Errorf("accepted %+v", c)
		}
	})
}

func TestKV(t *testing.T) {
	const base = "put.testByTime=false\nput.rowNumber=2500\nput.columnCount=2\nput.threadSize=2\nget.testTime=1\nget.keyRangeParams=L7-7\n"
	for _, c := range []struct {
		test, keys, lose string
		hide             int64
		connections      int
		saw, want        string
	}{
		{test: "INSERT", keys: "holoClient.writeThreadSize=3", connections: 6, saw: "sync_mode"},
		{test: "INSERT", keys: "put.writeColumnCount=1", connections: 2, saw: "enable_unique_key_partial_update"},
		{test: "FIXED_COPY", hide: 1, connections: 2, saw: "holo_perf/_stream_load", want: "is 2499, expected at least 2500"},
		{test: "PREPARE_GET_DATA", keys: "prepareGetData.rowNumber=5", connections: 2, saw: "store_row_column"},
		{test: "GET", keys: "holoClient.readBatchSize=3", connections: 1, saw: "`pk` IN (?,?,?)"},
		{test: "GET", keys: "get.async=false\nholoClient.readThreadSize=20", lose: "SELECT", connections: 10, saw: "`pk` = ?", want: "found 0 rows instead of 1"},
	} {
		config, _, err := ParseKVConfig(base + c.keys)
		wantError(t, err, "")
		kv, err := KV(config, c.test)
		wantError(t, err, "")
		f := &fake{lose: c.lose}
		f.hide.Store(c.hide)
		r, err := f.run(t, kv)
		wantError(t, err, c.want)
		if r.Connections != c.connections || !f.saw(c.saw) {
			t.Errorf("%+v: %+v after %q", c, r, f.seen)
		}
	}
}
