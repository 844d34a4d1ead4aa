package files

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"pgregory.net/rapid"

	"dorisgo/block"
	"dorisgo/internal/filestore/s3test"
	"dorisgo/load"
	"dorisgo/load/csv"
	"dorisgo/query/duck"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/value"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newService(t *testing.T) *Service {
	scratch := t.TempDir()
	db, err := duck.Open(duck.Options{Dirs: []string{scratch}, Threads: 1})
	check(t, err)
	s, err := New(Config{Host: "be", Directory: t.TempDir(), Duck: db, Scratch: scratch, Room: func() int64 { return 1 << 30 }, Logger: slog.New(slog.DiscardHandler)})
	check(t, err)
	t.Cleanup(func() {
		if left, _ := os.ReadDir(scratch); len(left) > 0 || s.scratchBytes.Load() != 0 {
			t.Errorf("temporary files %v, %d bytes reserved", left, s.scratchBytes.Load())
		}
		db.Close()
	})
	return s
}

// props reads "key=value key=value".
func props(text string) map[string]string {
	out := map[string]string{}
	for pair := range strings.FieldsSeq(text) {
		k, v, _ := strings.Cut(pair, "=")
		out[k] = v
	}
	return out
}

// result collects what is sent.
type result struct {
	cols []value.Column
	rows []string
}

func (r *result) send(c *bepb.QueryChunk) error {
	if c.Block == nil {
		r.cols = schema.FromPB(c.Columns)
		return nil
	}
	b := block.New(value.Types(r.cols))
	_, err := block.DecodeAppend(b, c.Block)
	for i := range b.Rows() {
		cells := make([]string, len(r.cols))
		for k := range cells {
			if cells[k] = "NULL"; !b.Col(k).IsNull(i) {
				cells[k] = string(value.AppendText(nil, r.cols[k].Type, b.Col(k).Raw(i)))
			}
		}
		r.rows = append(r.rows, strings.Join(cells, "|"))
	}
	return err
}

// read describes a table function and reads some of its columns, by default all.
func read(t *testing.T, s *Service, function, properties string, only ...string) (names, rows []string, err error) {
	scan, r := &bepb.FileScan{Function: function, Properties: props(properties), TimeZone: "+08:00"}, &result{}
	if err := s.Read(t.Context(), scan, r.send); err != nil {
		return nil, nil, err
	}
	for _, c := range schema.ToPB(r.cols) {
		if scan.Names = append(scan.Names, c.Name); only == nil || slices.Contains(only, c.Name) {
			scan.Wanted = append(scan.Wanted, c)
		}
	}
	err = s.Read(t.Context(), scan, r.send)
	return scan.Names, r.rows, err
}

// write exports n rows of a number and a kilobyte, from a query that then returns end().
func write(ctx context.Context, s *Service, uri, format, properties string, n int, end func() error) (string, error) {
	cols, r := []value.Column{{Type: value.Type{Kind: value.Int}}, {Type: stringType}}, &result{}
	request := &bepb.QueryRequest{QueryId: "q", Outfile: &bepb.Outfile{Uri: uri, Format: format, Properties: props(properties), Columns: []string{"n", "text"}}}
	err := s.Export(ctx, request, func(_ context.Context, _ *bepb.QueryRequest, send Send) error {
		err, b := send(&bepb.QueryChunk{Columns: schema.ToPB(cols)}), block.New(value.Types(cols))
		for i := 0; i < n && err == nil; i++ {
			b.Col(0).AppendInt64(int64(i))
			b.Col(1).AppendBytes(fmt.Appendf(nil, "%1000d", i))
			if b.EndRow(); b.Rows() == 1000 || i == n-1 {
				err = errors.Join(send(&bepb.QueryChunk{Block: block.AppendEncoded(nil, b)}), send(&bepb.QueryChunk{}))
				b.Reset()
			}
		}
		if err == nil && end != nil {
			err = end()
		}
		return err
	}, r.send)
	return fmt.Sprint(r.rows), err
}

func TestReadText(t *testing.T) {
	s := newService(t)
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	z.Write([]byte("a\tb\n"))
	z.Close()
	// Files are separated by §.
	for i, tt := range []struct{ properties, files, want string }{
		{"format=csv", "1\t\\N\n§§2\t\n", "[c1 c2] [1|NULL 2|] <nil>"},
		{"format=csv skip_lines=1 column_separator=, trim_double_quotes=true", "title\n\"a\",b", "[c1 c2] [a|b] <nil>"},
		{"format=csv compress_type=GZ", packed.String(), "[a|b] <nil>"},
		{"format=csv compress_type=gz", packed.String()[:20], "file 3_0: "},
		{"format=csv", "", "[__dummy_col] [] <nil>"},
		{"format=csv", "1\t2\n3\n", "Column count mismatch"},
		{"format=csv csv_schema=k:int;d:decimal(4,2);t:datetime", "\t1.5\t2024-01-01T00:00:00Z", "[k d t] [NULL|1.50|2024-01-01 08:00:00] <nil>"},
		{"format=csv csv_schema=k:int", "x", "column k: "},
		{"format=csv csv_schema=price:int", "19.99", "column price: "},
		{"format=csv_with_names", bom + "a\t\r\n1\t2\r\n§\nA\t\n3\t4", "[a c2] [1|2 3|4] <nil>"},
		{"format=csv_with_names", "a\tb\n§b\ta\n", "differ from those of the first file"},
		{"format=csv_with_names", "a\tA\n", "Duplicate column name"},
		{"format=csv_with_names", "a\x00\n", "invalid column name"},
		{"format=csv_with_names_and_types", "a\nint\n1\n", "[a] [1] <nil>"},
		{"format=json", `{"b":1.10,"a":[1]}` + "\n" + `{"a":"x"}`, "[b a] [1.10|[1] NULL|x] <nil>"},
		{"format=json strip_outer_array=true json_root=$.r", `{"r":[{"k":true}]}`, "[k] [true] <nil>"},
		{`format=json jsonpaths=["$.a.b","$.l[0]"]`, `{"a":{"b":1},"l":[2]}`, "[b c2] [1|2] <nil>"},
		{"format=json", `[{"k":1}]`, "strip_outer_array"},
		{"format=json", `{"Name":"a","name":"b"}`, "another value than an earlier key"},
		{"format=json", `7`, "Expect json object"},
		{"format=parquet", "PAR1", "not a Parquet file"},
		{"format=parquet", "PAR1junk\x04\x00\x00\x00PAR1", "cannot read the file as Parquet"},
	} {
		for k, text := range strings.Split(tt.files, "§") {
			check(t, os.WriteFile(fmt.Sprintf("%s/%d_%d", s.Directory, i, k), []byte(text), 0o600))
		}
		if got := fmt.Sprint(read(t, s, "local", fmt.Sprintf("backend_id=1 file_path=%d_* %s", i, tt.properties))); !strings.Contains(got, tt.want) {
			t.Errorf("%s over %q: %s, want %s", tt.properties, tt.files, got, tt.want)
		}
	}
}

func TestReadParquetOfOthers(t *testing.T) {
	s := newService(t)
	check(t, os.Mkdir(s.Scratch, 0o700))
	for i, list := range []string{
		"255::UTINYINT AS u, [TIMESTAMP '2024-01-01'] AS l, 'x'::BLOB AS b, TIMESTAMPTZ '2024-01-01 00:00:00+00' AS t, 1 AS n",
		"2::BIGINT AS N, 7::UTINYINT AS u",
	} {
		rows, err := s.Duck.Query(t.Context(), &duck.Query{SQL: fmt.Sprintf("COPY (SELECT %s) TO '%s/f' (FORMAT parquet)", list, s.Scratch)})
		check(t, err)
		rows.Close()
		check(t, os.Rename(s.Scratch+"/f", fmt.Sprint(s.Directory, "/", i)))
	}
	const want = `[u l b t n] [255|["2024-01-01 00:00:00"]|x|2024-01-01 00:00:00.000000+00:00|1 7|NULL|NULL|NULL|2] <nil>`
	if got := fmt.Sprint(read(t, s, "local", "backend_id=1 file_path=* format=parquet")); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	s.Room = func() int64 { return 100 }
	if _, _, err := read(t, s, "local", "backend_id=1 file_path=* format=parquet"); !strings.Contains(fmt.Sprint(err), "no room") {
		t.Errorf("on a full disk: %v", err)
	}
}

func TestExportSplitsAndKeepsOrder(t *testing.T) {
	s := newService(t)
	for _, format := range []string{"csv_with_names", "parquet"} {
		for n, files := range map[int]int{0: 1, 6000: 2} {
			prefix := fmt.Sprint(format, n, "_")
			got, err := write(t.Context(), s, "file://"+s.Directory+"/"+prefix, format, "max_file_size=5MB success_file_name=OK file_suffix=x", n, nil)
			check(t, err)
			size := int64(0)
			for _, name := range []string{"OK", "q_0.x", "q_1.x"}[:1+files] {
				info, err := os.Stat(filepath.Join(s.Directory, prefix+name))
				check(t, err)
				if size += info.Size(); info.Size() > 5<<20 {
					t.Errorf("%s has %d bytes", name, info.Size())
				}
			}
			if want := fmt.Sprintf("[%d|%d|%d|file:///be%s/%sq_*]", files, n, size, s.Directory, prefix); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
			names, rows, err := read(t, s, "local", "backend_id=1 format="+format+" file_path="+prefix+"*")
			if len(names) != 2 || len(rows) != n || err != nil {
				t.Fatalf("%s: %q, %d rows, %v", prefix, names, len(rows), err)
			}
			for i, row := range rows {
				if row != fmt.Sprintf("%d|%1000d", i, i) {
					t.Fatalf("%s: row %d is %.20s", prefix, i, row)
				}
			}
		}
	}
}

func TestOnlyWantedColumnsAreFetched(t *testing.T) {
	var fetched atomic.Int64
	s, at := newService(t), " s3.endpoint=http://"+s3test.Start(t, func(_ http.ResponseWriter, r *http.Request) bool {
		var from, to int64
		fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-%d", &from, &to)
		fetched.Add(to - from)
		return false
	}).Endpoint
	_, err := write(t.Context(), s, "s3://lake/", "parquet", "compress_type=plain"+at, 3000, nil)
	check(t, err)
	for _, tt := range []struct {
		column      string
		least, most int64
	}{{"n", 1, 600e3}, {"text", 3e6, 4e6}} {
		_, rows, err := read(t, s, "s3", "uri=s3://lake/q_0.parquet format=parquet"+at, tt.column)
		if n := fetched.Swap(0); err != nil || len(rows) != 3000 || strings.TrimSpace(rows[2999]) != "2999" || n < tt.least || n > tt.most {
			t.Errorf("%s: %d rows from %d bytes, %v", tt.column, len(rows), n, err)
		}
	}
}

func TestFailedExportLeavesNothing(t *testing.T) {
	s, lake := newService(t), s3test.Start(t, func(w http.ResponseWriter, r *http.Request) bool {
		refuse := r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "taken")
		if refuse {
			w.WriteHeader(http.StatusForbidden)
		}
		return refuse
	})
	check(t, os.WriteFile(s.Directory+"/taken", nil, 0o600))
	for uri, at := range map[string]string{"file://" + s.Directory + "/": "", "s3://lake/": " s3.endpoint=http://" + lake.Endpoint} {
		for _, format := range []string{"csv", "parquet"} {
			// Each failure comes after a complete file, the last one after its publication.
			for _, want := range []string{"broken", "canceled", "taken"} {
				ctx, cancel := context.WithCancel(t.Context())
				_, err := write(ctx, s, uri, format, "max_file_size=5MB success_file_name=taken"+at, 5500, map[string]func() error{
					"broken": func() error { return errors.New("broken") }, "canceled": func() error { cancel(); return nil },
				}[want])
				cancel()
				if local, _ := os.ReadDir(s.Directory); !strings.Contains(fmt.Sprint(err), want) || len(local) != 1 || lake.Keys(t) != nil {
					t.Fatalf("%s as %s, %s: %v; left %v and %v", uri, format, want, err, local, lake.Keys(t))
				}
			}
		}
	}
}

func TestRefusals(t *testing.T) {
	s := newService(t)
	here := "file://" + s.Directory
	for _, tt := range []struct{ where, properties, want string }{
		{here + "-sibling/x", "", "outside user_files_secure_path"},
		{here, "", "outside user_files_secure_path"},
		{here + "/../x", "", "'..'"},
		{here + "/none/x", "", "no such file"},
		{here + "/", "file_suffix=/../x", "slash"},
		{here + "/", "max_file_size=3GB", "between 5MB and 2GB"},
		{here + "/", "column_separator=0", "could not be read back"},
		{here + "/", "colum_separator=,", `"colum_separator" is not supported`},
		{here + "/", "delete_existing_files=true", "not supported"},
		{"hdfs://x/y", "", "must start with"},
		{"s3://lake/", "", "s3.endpoint is required"},
		{"s3://lake/", "s3.endpoint=good@evil", "s3.endpoint is required"},
		{"s3://evil.org#/", "s3.endpoint=good", "no valid bucket"},
		{"s3://lake/", "s3.endpoint=a endpoint=b", "twice"},
		{"s3://lake/", "s3.endpoint=a s3.access_key=k", "or neither"},
		{"s3://lake/", "s3.endpoint=127.0.0.1:1 s3.credentials_provider_type=instance_profile", "never the machine's"},
		{"s3://lake/", "s3.endpoint=127.0.0.1:1 s3.credentials_provider_type=default s3.access_key=k s3.secret_key=s", "not both"},
		{"local", "format=orc file_path=x shared_storage=true", `"orc" is not supported`},
		{"local", "format=csv file_path=x backend_id=1 csv_schema=a:blob", "invalid csv_schema"},
		{"local", "format=csv backend_id=1 file_path=" + s.Directory + "/x", "file_path is relative to user_files_secure_path"},
		{"s3", "format=csv", `"uri" is required`},
	} {
		_, _, err := read(t, s, tt.where, tt.properties)
		if strings.Contains(tt.where, ":") {
			_, err = write(t.Context(), s, tt.where, "csv", tt.properties, 1, nil)
		}
		if !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("%s with %s: %v, want %s", tt.where, tt.properties, err, tt.want)
		}
	}
	s.Directory = ""
	if _, _, err := read(t, s, "local", "format=csv file_path=x backend_id=1"); !strings.Contains(fmt.Sprint(err), "allows no local files") {
		t.Errorf("without a directory: %v", err)
	}
}

func TestPodIdentity(t *testing.T) {
	issuer := httptest.NewServer(http.HandlerFunc(s3test.IssueKeys))
	defer issuer.Close()
	s3test.SetIdentity(t, s3test.WebIdentity, issuer.URL)
	var signed atomic.Value
	lake := s3test.Start(t, func(_ http.ResponseWriter, r *http.Request) bool {
		signed.Store("token " + r.Header.Get("X-Amz-Security-Token"))
		return false
	})
	off := newService(t)
	config := off.Config
	config.PodIdentity = true
	on, err := New(config)
	check(t, err)
	for _, tt := range []struct {
		s                *Service
		properties, want string
	}{
		{on, "s3.credentials_provider_type=WEB_IDENTITY", "token for-pod: <nil>"},
		{on, "", "token : <nil>"},
		{on, "s3.access_key=k s3.secret_key=s s3.session_token=mine", "token mine: <nil>"},
		{off, "s3.credentials_provider_type=WEB_IDENTITY", "no request: backends may not use their pod's identity"},
	} {
		properties := "s3.endpoint=http://" + lake.Endpoint + " " + tt.properties
		expect := func(what string, err error) {
			if got := fmt.Sprintf("%s: %v", signed.Swap("no request"), err); !strings.HasPrefix(got, tt.want) {
				t.Errorf("%s with %q: %s", what, tt.properties, got)
			}
		}
		_, err := write(t.Context(), tt.s, "s3://lake/f", "csv", properties, 1, nil)
		expect("an export", err)
		_, _, err = read(t, tt.s, "s3", "format=csv uri=s3://lake/f* "+properties)
		expect("s3()", err)
		store, _, err := tt.s.OpenRepository("s3://lake/vault", props(properties))
		if err == nil {
			err = errors.Join(store.Remove(t.Context(), "a", "b"), store.Close())
		}
		expect("a repository", err)
	}
}

func TestFormsOfURI(t *testing.T) {
	for _, properties := range []string{"uri=s3://lake/a/b? aws_endpoint=Host:9", "uri=https://lake.host:9/a/b?", "uri=https://host:9/lake/a/b? use_path_style=true"} {
		s, err := ParseSource("s3", props("format=csv "+properties))
		if err != nil || s.S3.Endpoint != "host:9" || s.S3.Plain || s.S3.Bucket != "lake" || s.path != "a/b?" {
			t.Errorf("%s: %+v, %s, %v", properties, s.S3, s.path, err)
		}
	}
}

func TestCSVReadsBackOrIsRefused(t *testing.T) {
	pieces := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "a", "|", ",", "\n", "\r", `"`, null, bom}), 0, 2)
	rapid.Check(t, func(t *rapid.T) {
		o := csv.Options{
			Separator: rapid.SampledFrom([]string{",", "||"}).Draw(t, "separator"), Delimiter: rapid.SampledFrom([]string{"\n", "\r\n", "|\n"}).Draw(t, "delimiter"),
			Enclose: rapid.SampledFrom([]byte{0, '"'}).Draw(t, "enclose"),
		}
		want := rapid.SliceOfN(rapid.Map(pieces, func(p []string) string { return strings.Join(p, "") }), 1, 3).Draw(t, "row")
		w := newCSVWriter(want, o)
		if err := w.row(func(dst []byte, i int) ([]byte, bool) { return append(dst, want[i]...), false }); err != nil && o.Enclose == 0 {
			return
		}
		in := load.NewInput(bytes.NewReader(w.buf), -1, 0)
		defer in.Close()
		if got, err := csv.FirstRow(in, 9, o); !slices.Equal(got, want) {
			t.Fatalf("%q reads as %q, %v", w.buf, got, err)
		}
	})
}
