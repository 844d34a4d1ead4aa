package main

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/client/admin"
	"dorisgo/groupcommit/wal"
	"dorisgo/value"
)

// TestExportWAL: texts with quotes and line ends, or that look like NULL, are what they were,
// and a damaged file gives what is sound.
func TestExportWAL(t *testing.T) {
	fs := vfs.NewMem()
	m, err := wal.Open(fs, []string{"/wal"}, wal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	columns := []value.Column{
		{Name: "id", Type: value.Type{Kind: value.Int}},
		{UniqueID: 1, Name: `a "b"`, Type: value.Type{Kind: value.String}, Nullable: true},
		{UniqueID: 2, Name: "price", Type: value.Type{Kind: value.Decimal, Precision: 9, Scale: 2}, Nullable: true},
	}
	w, err := m.Create(t.Context(), &wal.Header{Label: "group_1", DBID: 1, TableID: 2, Columns: columns}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for load, texts := range [][]string{{`\N`, "a,\"b\"\n\x01"}, {"é", "last"}} {
		b := block.New(value.Types(columns))
		for i, text := range texts {
			b.Col(0).AppendInt64(int64(10*load + i))
			b.Col(1).AppendBytes([]byte(text))
			b.Col(2).AppendNull()
			b.EndRow()
		}
		b.Col(0).AppendInt64(99)
		b.Col(1).AppendNull()
		if err := b.Col(2).AppendText([]byte("1.5"), &block.ConvertOptions{}); err != nil {
			t.Fatal(err)
		}
		b.EndRow()
		p, err := w.Enqueue([16]byte{byte(load + 1)}, b.Rows(), block.AppendEncoded(nil, b))
		if err != nil {
			t.Fatal(err)
		}
		if <-p.Done(); p.Err() != nil {
			t.Fatal(p.Err())
		}
	}
	w.Seal()
	<-w.Finished()
	for _, tt := range []struct {
		asJSON bool
		want   string
	}{
		{false, "\"id\",\"a \"\"b\"\"\",\"price\"\n" + `0,"\N",\N` + "\n1,\"a,\"\"b\"\"\n\x01\"," + `\N` + "\n" + `99,\N,1.50` + "\n10,\"é\"," + `\N` + "\n" + `11,"last",\N` + "\n" + `99,\N,1.50` + "\n"},
		{true, `{"id":"0","a \"b\"":"\\N","price":null}` + "\n" + `{"id":"1","a \"b\"":"a,\"b\"\n\u0001","price":null}` + "\n" + `{"id":"99","a \"b\"":null,"price":"1.50"}` + "\n" +
			"{\"id\":\"10\",\"a \\\"b\\\"\":\"é\",\"price\":null}\n" + `{"id":"11","a \"b\"":"last","price":null}` + "\n" + `{"id":"99","a \"b\"":null,"price":"1.50"}` + "\n"},
	} {
		var out strings.Builder
		if err := exportWALs(&out, io.Discard, fs, []string{w.Path()}, tt.asJSON); err != nil || out.String() != tt.want {
			t.Errorf("JSON %v: %v\n%s\nwant\n%s", tt.asJSON, err, out.String(), tt.want)
		}
	}
	// The last frame's rows are damaged.
	f, err := fs.OpenReadWrite(w.Path(), vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	if _, err = f.WriteAt([]byte("!"), w.Bytes()-3); err != nil {
		t.Fatal(err)
	}
	f.Close()
	var out strings.Builder
	err = exportWALs(&out, io.Discard, fs, []string{w.Path()}, false)
	if _, part := errors.AsType[partialError](err); !part || strings.Count(out.String(), "\n") != 5 {
		t.Errorf("damaged: %v\n%s", err, out.String())
	}
}

// TestExportOldestFirst: whatever the order of the names, a delete follows its upsert.
func TestExportOldestFirst(t *testing.T) {
	fs := vfs.NewMem()
	m, err := wal.Open(fs, []string{"/wal"}, wal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	columns := []value.Column{{Name: "__DORIS_DELETE_SIGN__", Type: value.Type{Kind: value.TinyInt}}}
	var files []string
	for sign, label := range []string{"group_b", "group_a"} {
		w, err := m.Create(t.Context(), &wal.Header{Label: label, DBID: 1, TableID: 2, Columns: columns, CreatedMs: int64(sign)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		b := block.New(value.Types(columns))
		b.Col(0).AppendInt64(int64(sign))
		b.EndRow()
		p, err := w.Enqueue([16]byte{1}, 1, block.AppendEncoded(nil, b))
		if err != nil {
			t.Fatal(err)
		}
		<-p.Done()
		w.Seal()
		<-w.Finished()
		files = append([]string{w.Path()}, files...)
	}
	var out, notes strings.Builder
	err = exportWALs(&out, &notes, fs, files, false)
	if err != nil || !strings.HasSuffix(out.String(), "\n0\n1\n") || !strings.Contains(notes.String(), "-H 'hidden_columns: __DORIS_DELETE_SIGN__'") {
		t.Errorf("%v\n%s%s", err, out.String(), notes.String())
	}
}

// TestExportDoubtful: the rows of all replicas come once and in order, and what no load can repeat is named.
func TestExportDoubtful(t *testing.T) {
	fs, columns := vfs.NewMem(), []value.Column{{Name: "k", Type: value.Type{Kind: value.Int}}}
	var files []string
	for _, dir := range []string{"/be1", "/be2"} {
		m, err := wal.Open(fs, []string{dir}, wal.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer m.Close()
		for label, keys := range map[string][]int64{"txn_1": {7, 8}, "txn_2": nil, "txn_3": {7}} {
			b := block.New(value.Types(columns))
			for _, k := range keys {
				b.Col(0).AppendInt64(k)
				b.EndRow()
			}
			if err := m.SaveDoubtful(&wal.Header{Label: label, TableID: 2, Columns: columns}, b.Rows(), block.AppendEncoded(nil, b)); err != nil {
				t.Fatal(err)
			}
			files = append(files, dir+"/tmp/0_2_3_0_"+label+".0.doubtful")
		}
	}
	var out strings.Builder
	err := exportWALs(&out, io.Discard, fs, files, false)
	if out.String() != "\"k\"\n7\n8\n7\n" || err == nil || !strings.Contains(err.Error(), "txn_2.0.doubtful has a DELETE") {
		t.Errorf("%v\n%s", err, out.String())
	}
}

// TestAskWALs: a backend that is down hides the files of no other one.
func TestAskWALs(t *testing.T) {
	answers := map[string]string{
		"/api/get_wal_size?host_ports=db1%3A9050": `{"msg":"Error","code":1,"data":"backend db1:9050 did not report its WALs","count":0}`,
		"/api/get_wal_size?host_ports=db2%3A9050": `{"msg":"success","code":0,"data":["db2:9050:3"],"count":0}`,
	}
	got, err := askWALs([]admin.Backend{{Address: "db1:9050"}, {Address: "db2:9050"}}, func(path string) ([]byte, error) { return []byte(answers[path]), nil })
	if err != nil || len(got) != 2 || got[0].Files != nil || got[0].Problem != "backend db1:9050 did not report its WALs" ||
		got[1].Files == nil || *got[1].Files != 3 || got[1].Problem != "" {
		t.Errorf("%+v, %v", got, err)
	}
}
