package arrow

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	apache "github.com/apache/arrow-go/v18/arrow"
	arrays "github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"dorisgo/load"
	"dorisgo/load/loadtest"
)

// column is a field with its values as a JSON array.
type column struct {
	name   string
	typ    apache.DataType
	values string
}

// stream has Arrow's own library write one batch.
func stream(t testing.TB, columns []column, o ...ipc.Option) string {
	t.Helper()
	var fields []apache.Field
	var values []apache.Array
	for _, c := range columns {
		a, _, err := arrays.FromJSON(memory.DefaultAllocator, c.typ, strings.NewReader(c.values))
		if err != nil {
			t.Fatalf("%s: %v", c.typ, err)
		}
		fields, values = append(fields, apache.Field{Name: c.name, Type: c.typ, Nullable: true}), append(values, a)
	}
	return write(t, fields, values, o...)
}

func write(t testing.TB, fields []apache.Field, values []apache.Array, o ...ipc.Option) string {
	t.Helper()
	var b bytes.Buffer
	schema := apache.NewSchema(fields, nil)
	w := ipc.NewWriter(&b, append(o, ipc.WithSchema(schema))...)
	if err := errors.Join(w.Write(arrays.NewRecordBatch(schema, values, int64(values[0].Len()))), w.Close()); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// run is a load of a body. Its zero limits are generous.
type run struct {
	table, body string
	maxRow      int
	o           Options
	// pieces are the sizes in which the body arrives.
	pieces []int
}

func (r run) decode(t testing.TB) *loadtest.Result {
	t.Helper()
	m, err := load.NewMapping(loadtest.Table(t, r.table), load.MappingOptions{Now: loadtest.Now, Location: time.FixedZone("", 8*3600)})
	if err != nil {
		t.Fatal(err)
	}
	if r.o.MaxBytes == 0 {
		r.o.MaxBytes = 1 << 30
	}
	if r.o.Canceled == nil {
		r.o.Canceled = func() error { return nil }
	}
	in := load.NewInput(loadtest.Cut(r.body, append(r.pieces, 1<<20)...), 0, r.maxRow)
	defer in.Close()
	return loadtest.Run(t, m, NewDecoder(in, m, r.o), 1, false)
}

var (
	ints    = apache.PrimitiveTypes
	texts   = apache.BinaryTypes
	fixed   = apache.FixedWidthTypes
	members = apache.StructOf(apache.Field{Name: "n", Type: ints.Int32, Nullable: true}, apache.Field{Name: "s", Type: texts.String, Nullable: true})
)

// types has values of each type, the column that they go to, and its rows.
var types = []struct {
	typ              apache.DataType
	values, to, want string
}{
	{apache.Null, `[null, null]`, "INT", "NULL;NULL"},
	{fixed.Boolean, `[true, null, false]`, "BOOLEAN", "1;NULL;0"},
	{fixed.Boolean, `[true, false]`, "INT", "1;0"},
	{fixed.Boolean, `[true, false]`, "JSON", "true;false"},
	{ints.Int8, `[-128, null, 127]`, "INT", "-128;NULL;127"},
	{ints.Int16, `[-32768]`, "INT", "-32768"},
	{ints.Int32, `[1,2,3,4,5,6,7,8,null,10]`, "INT", "1;2;3;4;5;6;7;8;NULL;10"},
	{ints.Int32, `[]`, "INT", ""},
	{ints.Int64, `[-9223372036854775808]`, "BIGINT", "-9223372036854775808"},
	{ints.Uint8, `[255]`, "INT", "255"},
	{ints.Uint64, `[18446744073709551615]`, "LARGEINT", "18446744073709551615"},
	{ints.Float32, `[0.1]`, "FLOAT", "0.1"},
	{ints.Float64, `[-1.5e300, 0.1]`, "DOUBLE", "-1.5e+300;0.1"},
	{&apache.Decimal32Type{Precision: 9, Scale: 3}, `["-0.005", "0", "123456.789"]`, "STRING", "-0.005;0.000;123456.789"},
	{&apache.Decimal64Type{Precision: 18}, `["-42"]`, "STRING", "-42"},
	{&apache.Decimal128Type{Precision: 38, Scale: 2}, `["-123456789012345678901234567890.12"]`, "DECIMAL(38,2)", "-123456789012345678901234567890.12"},
	{&apache.Decimal256Type{Precision: 60, Scale: 1}, `["-12345678901234567890123456789012345678901234567890.5", "1.5"]`, "STRING", "-12345678901234567890123456789012345678901234567890.5;1.5"},
	{fixed.Date32, `["1969-12-31", "9999-12-31"]`, "DATE", "1969-12-31;9999-12-31"},
	{fixed.Date32, `[3000000]`, "DATE", "NULL"},
	{fixed.Date64, `["2026-01-02"]`, "DATE", "2026-01-02"},
	{fixed.Time32s, `["23:59:59"]`, "STRING", "23:59:59"},
	{fixed.Time32ms, `["01:02:03.5"]`, "STRING", "01:02:03.5"},
	{fixed.Time64ns, `["01:02:03.000000004"]`, "STRING", "01:02:03.000000004"},
	{&apache.TimestampType{Unit: apache.Second}, `[0, 9000000000000000]`, "DATETIME", "1970-01-01 00:00:00;NULL"},
	{&apache.TimestampType{Unit: apache.Millisecond}, `[-1]`, "DATETIME(3)", "1969-12-31 23:59:59.999"},
	{&apache.TimestampType{Unit: apache.Microsecond, TimeZone: "UTC"}, `[1]`, "DATETIME(6)", "1970-01-01 08:00:00.000001"},
	{&apache.TimestampType{Unit: apache.Nanosecond, TimeZone: "+01:00"}, `[1000]`, "DATETIME(6)", "1970-01-01 08:00:00.000001"},
	{texts.String, `["", null, "é\t\\N", "\\N"]`, "STRING", ";NULL;é\t\\N;\\N"},
	{texts.LargeString, `["a", "bc"]`, "STRING", "a;bc"},
	{texts.StringView, `["twelve bytes", null, "more than twelve bytes"]`, "STRING", "twelve bytes;NULL;more than twelve bytes"},
	{texts.Binary, `["YWJj"]`, "STRING", "abc"},
	{&apache.FixedSizeBinaryType{ByteWidth: 2}, `["YWI=", "Y2Q="]`, "STRING", "ab;cd"},
	{apache.ListOf(ints.Int32), `[[1, null], [], null]`, "ARRAY<INT>", "[1, null];[];NULL"},
	{apache.LargeListOf(texts.String), `[["null", "\""]]`, "ARRAY<STRING>", `["null", "\""]`},
	{apache.FixedSizeListOf(2, ints.Float64), `[[1, 2], ["NaN", 4]]`, "JSON", `[1,2];["NaN",4]`},
	{apache.ListOf(fixed.Date32), `[["2026-01-02"]]`, "ARRAY<DATE>", `["2026-01-02"]`},
	{apache.MapOf(ints.Int32, fixed.Boolean), `[[{"key": 1, "value": true}, {"key": 2, "value": null}]]`, "MAP<INT,BOOLEAN>", "{1:1, 2:null}"},
	{apache.MapOf(ints.Int32, fixed.Boolean), `[[{"key": 1, "value": true}]]`, "JSON", `{"1":true}`},
	{members, `[{"n": 1, "s": "a"}, null]`, "STRUCT<n:INT,s:STRING>", `{"n":1, "s":"a"};NULL`},
	{apache.ListOf(members), `[[], [{"n": 1}, {"s": "b"}]]`, "JSON", `[];[{"n":1,"s":null},{"n":null,"s":"b"}]`},
}

var compressions = [][]ipc.Option{nil, {ipc.WithLZ4()}, {ipc.WithZstd()}, {ipc.WithZstd(), ipc.WithMinSpaceSavings(0.99)}}

func TestTypes(t *testing.T) {
	for _, tt := range types {
		for i, o := range compressions {
			if i > 0 && tt.typ.ID() != apache.INT32 && tt.typ.ID() != apache.LIST && tt.typ.ID() != apache.STRING_VIEW {
				continue // compressors take long to start, and see only bytes
			}
			res := run{table: "v " + tt.to, body: stream(t, []column{{"v", tt.typ, tt.values}}, o...), pieces: []int{1, 7}}.decode(t)
			if got := strings.Join(res.Rows, ";"); res.Err != nil || got != tt.want || len(res.Errors) > 0 {
				t.Errorf("%s into %s, compression %d: %q, %v, %v; want %q", tt.typ, tt.to, i, got, res.Errors, res.Err, tt.want)
			}
		}
	}
}

func TestStreamsFollowEachOther(t *testing.T) {
	first := stream(t, []column{{"S", texts.String, `["a", "too long"]`}, {"unused", members, `[null, null]`}, {"id", ints.Int32, `[1, 2]`}})
	second := stream(t, []column{{"id", ints.Int64, `[3]`}})
	unended := second[:len(second)-prefixBytes]
	res := run{table: "id INT NOT NULL, s VARCHAR(3) DEFAULT x", body: first + second + unended + unended}.decode(t)
	if want := []string{"1 | a", "3 | x", "3 | x", "3 | x"}; res.Err != nil || !slices.Equal(res.Rows, want) {
		t.Errorf("%q, %v; want %q", res.Rows, res.Err, want)
	}
	if len(res.Errors) != 1 || !strings.HasSuffix(res.Errors[0], `<- "2\ttoo long"`) {
		t.Errorf("filtered %q, want the second row", res.Errors)
	}
	if res := (run{table: "id INT"}).decode(t); res.Err != nil || len(res.Rows) > 0 {
		t.Errorf("an empty body: %q, %v", res.Rows, res.Err)
	}
}

// TestCutBodyIsRefused: only between messages may a body end.
func TestCutBodyIsRefused(t *testing.T) {
	body := stream(t, []column{{"v", texts.String, `["a", "b"]`}})
	schemaEnd := prefixBytes + int(binary.LittleEndian.Uint32([]byte(body[4:])))
	for n := 1; n < len(body); n++ {
		res := run{table: "v STRING", body: body[:n]}.decode(t)
		if whole := n == schemaEnd || n == len(body)-prefixBytes; whole != (res.Err == nil) {
			t.Errorf("%d of %d bytes: %q, %v", n, len(body), res.Rows, res.Err)
		}
	}
}

func TestRefusals(t *testing.T) {
	one := func(typ apache.DataType, values string, o ...ipc.Option) string {
		return stream(t, []column{{"v", typ, values}}, o...)
	}
	good, long := one(ints.Int32, `[1]`), `["`+strings.Repeat("x", 5000)+`"]`
	schemaEnd := prefixBytes + int(binary.LittleEndian.Uint32([]byte(good[4:])))
	deep := ints.Int32
	for range maxDepth {
		deep = apache.ListOf(deep)
	}
	wide := apache.StructOf(slices.Repeat([]apache.Field{{Type: apache.Null}}, maxFields)...)
	nulls := write(t, []apache.Field{{Name: "v", Type: apache.Null}}, []apache.Array{arrays.NewNull(1 << 40)})
	for _, tt := range []struct {
		run
		want string
	}{
		{run{body: "1,a\n2,b\n3,c\n"}, "not in Arrow's IPC streaming format"},
		{run{body: good + "\n"}, "not in Arrow's IPC streaming format"},
		{run{body: "ARROW1\x00\x00" + good}, "is an Arrow file"},
		{run{body: good + good[schemaEnd:]}, "neither a schema nor a batch that follows one"},
		{run{body: continuation + "\xff\xff\xff\xff"}, "negative size"},
		{run{body: continuation + "\xff\xff\xff\x7f"}, "write smaller batches"},
		{run{body: continuation + "\x04\x00\x00\x00\xf0\xff\xff\xff"}, "points outside itself"},
		{run{body: one(fixed.Duration_s, `[]`)}, `field "v" is a duration`},
		{run{body: one(fixed.Float16, `[]`)}, `field "v" is of an unknown type or width`},
		{run{body: one(&apache.DictionaryType{IndexType: ints.Int8, ValueType: texts.String}, `["a"]`)}, `field "v" is dictionary encoded`},
		{run{body: one(deep, `[]`)}, "nested 32 deep"},
		{run{body: one(wide, `[]`)}, "may have 10000 fields"},
		{run{body: nulls}, "more values than its batch can hold"},
		{run{body: one(texts.String, long), maxRow: 4096}, "write smaller batches"},
		{run{body: one(texts.String, long, ipc.WithZstd()), maxRow: 4096}, "write smaller batches"},
		{run{body: one(apache.ListOf(apache.Null), "[["+strings.Repeat("null,", 1000)+"null]]"), maxRow: 4096}, "a row exceeds the limit"},
		{run{body: one(texts.String, long), o: Options{MaxBytes: 4096}}, "the unpacked body exceeds"},
		{run{body: good, o: Options{Canceled: func() error { return context.Canceled }}}, "canceled"},
		{run{body: good, table: "v INT, k INT NOT NULL"}, "the Arrow stream has no column k"},
		{run{body: good, table: "k INT"}, "has none of the columns"},
	} {
		if tt.table == "" {
			tt.table = "v STRING"
		}
		if res := tt.decode(t); res.Err == nil || !strings.Contains(res.Err.Error(), tt.want) {
			t.Errorf("%v, want %q", res.Err, tt.want)
		}
	}
}

// survive loads any bytes, which must neither panic nor depend on how they arrive.
func survive(t testing.TB, body string) {
	r := run{table: "v STRING", body: body, maxRow: 1 << 16, o: Options{MaxBytes: 1 << 16}}
	whole := r.decode(t)
	r.pieces = []int{3, 50, 1}
	if cut := r.decode(t); !slices.Equal(whole.Rows, cut.Rows) || (whole.Err == nil) != (cut.Err == nil) {
		t.Errorf("%q, %v at once, but %q, %v in pieces", whole.Rows, whole.Err, cut.Rows, cut.Err)
	}
}

// TestEachByteDamaged changes every byte of a body that has all layouts.
func TestEachByteDamaged(t *testing.T) {
	all := apache.StructOf(
		apache.Field{Name: "m", Type: apache.MapOf(texts.String, fixed.Boolean)},
		apache.Field{Name: "l", Type: apache.FixedSizeListOf(2, texts.StringView)},
		apache.Field{Name: "t", Type: apache.ListOf(fixed.Time64us)})
	body := stream(t, []column{{"v", all, `[{"m": [{"key": "k", "value": true}], "l": ["more than twelve bytes", null], "t": [1]}]`}})
	for i := range len(body) {
		for _, flip := range []byte{1, 0x80} {
			survive(t, body[:i]+string([]byte{body[i] ^ flip})+body[i+1:])
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, tt := range types {
		f.Add(stream(f, []column{{"v", tt.typ, tt.values}}))
	}
	for _, o := range compressions[1:] {
		f.Add(stream(f, []column{{"v", texts.String, `["aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", null]`}}, o...))
	}
	f.Fuzz(func(t *testing.T, body string) { survive(t, body) })
}

func TestRoundedMembers(t *testing.T) {
	for _, c := range []column{{"x", ints.Float32, "[7, 16777216]"}, {"x", ints.Float64, "[7, 9007199254740992]"}, {"x", apache.ListOf(ints.Float64), "[[7], [7, 9007199254740992]]"}} {
		m, err := load.NewMapping(loadtest.Table(t, "b BITMAP"), load.MappingOptions{Columns: []string{"x"}, Derived: []load.Derived{{Column: "b", Expr: "to_bitmap(x)"}}})
		if err != nil {
			t.Fatal(err)
		}
		in := load.NewInput(strings.NewReader(stream(t, []column{c})), 0, 0)
		got := loadtest.Run(t, m, NewDecoder(in, m, Options{MaxBytes: 1 << 20, Canceled: t.Context().Err}), 1, false)
		in.Close()
		if len(got.Rows) != 1 || len(got.Errors) != 1 || !strings.Contains(got.Errors[0], "may be a rounded member") {
			t.Errorf("%s: %+v", c.typ, got)
		}
	}
}
