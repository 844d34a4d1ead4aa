package arrow

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/flight"

	"dorisgo/block"
	"dorisgo/block/blocktest"
	"dorisgo/value"
	"dorisgo/value/valuetest"
)

// pipe keeps messages for Arrow's own reader.
type pipe struct {
	messages []*Message
	largest  int
}

func (p *pipe) Send(m *Message) error {
	p.messages = append(p.messages, &Message{DataHeader: bytes.Clone(m.DataHeader), DataBody: bytes.Clone(m.DataBody)})
	p.largest = max(p.largest, len(m.DataHeader)+len(m.DataBody))
	return nil
}

func (p *pipe) Recv() (*Message, error) {
	if len(p.messages) == 0 {
		return nil, io.EOF
	}
	m := p.messages[0]
	p.messages = p.messages[1:]
	return m, nil
}

// received is what a client makes of a stream of one column.
type received struct {
	field            arrow.Field
	values           []string
	batches, largest int
}

func pass(t testing.TB, typ value.Type, blocks ...*block.Block) (got received, _ error) {
	t.Helper()
	var p pipe
	w := NewWriter(&p, []Field{{Name: "c", Type: typ}})
	for _, b := range blocks {
		if err := w.Write(b); err != nil {
			return got, err
		}
	}
	if err := w.Close(); err != nil {
		return got, err
	}
	r, err := flight.NewRecordReader(&p)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Release()
	for got.field, got.largest = r.Schema().Field(0), p.largest; r.Next(); got.batches++ {
		c := r.RecordBatch().Column(0)
		if err := array.ValidateFull(c); err != nil && c.DataType().ID() != arrow.NULL || c.Len() == 0 { // the reader's null arrays fail its own check
			t.Errorf("a batch of %d rows: %v", c.Len(), err)
		}
		for i := range c.Len() {
			got.values = append(got.values, c.ValueStr(i))
		}
	}
	return got, r.Err()
}

func blockOf(t testing.TB, typ value.Type, texts ...string) *block.Block {
	t.Helper()
	b := block.New([]value.Type{typ})
	for _, text := range texts {
		if text == `\N` {
			b.Col(0).AppendNull()
		} else if err := b.Col(0).AppendText([]byte(text), &block.ConvertOptions{}); err != nil {
			t.Fatal(err)
		}
		b.EndRow()
	}
	return b
}

func nested(t testing.TB, text string) value.Type {
	t.Helper()
	typ, err := value.ParseNestedType(text)
	if err != nil {
		t.Fatal(err)
	}
	return typ
}

func TestTypes(t *testing.T) {
	kind := func(k value.Kind, scale uint8) value.Type { return value.Type{Kind: k, Scale: scale} }
	for _, c := range []struct {
		typ                value.Type
		arrow, texts, want string
	}{
		{kind(value.Boolean, 0), "bool", "1|0", "true|false"},
		{kind(value.TinyInt, 0), "int8", "-128|127", "-128|127"},
		{kind(value.SmallInt, 0), "int16", "-32768", "-32768"},
		{kind(value.Int, 0), "int32", "2147483647", "2147483647"},
		{kind(value.BigInt, 0), "int64", "-9223372036854775808", "-9223372036854775808"},
		{kind(value.LargeInt, 0), "utf8", "-170141183460469231731687303715884105728|0", "-170141183460469231731687303715884105728|0"},
		{kind(value.Float, 0), "float32", "1.5|nan", "1.5|NaN"},
		{kind(value.Double, 0), "float64", "-inf|0.1", "-Inf|0.1"},
		{value.Type{Kind: value.Decimal, Precision: 9, Scale: 2}, "decimal(9, 2)", "-1.25", "-1.25"},
		{kind(value.Date, 0), "date32", "0001-01-01|9999-12-31", "0001-01-01|9999-12-31"},
		// Berlin's clocks skipped the first of these.
		{kind(value.DateTime, 0), "timestamp[s]", "2024-03-31 02:30:00|1969-12-31 23:59:59", "2024-03-31T02:30:00|1969-12-31T23:59:59"},
		{kind(value.DateTime, 2), "timestamp[ms]", "1960-01-01 00:00:00.25", "1960-01-01T00:00:00.25"},
		{kind(value.DateTime, 4), "timestamp[us]", "9999-12-31 23:59:59.9999", "9999-12-31T23:59:59.9999"},
		{kind(value.Time, 3), "float64", "-00:00:00.5", "-500000"},
		{kind(value.String, 0), "utf8", "|日本|null", "|日本|null"},
		{kind(value.JSON, 0), "utf8", `{"a": 1}`, `{"a":1}`},
		{kind(value.Variant, 0), "utf8", `{"a": [1]}`, `{"a":[1]}`},
		{nested(t, "array<string>"), "list<item: utf8, nullable>", `[]|["null", null, "a\"], \n"]`, `[]|["null",null,"a\"], \n"]`},
		{nested(t, "array<array<boolean>>"), "list<item: list<item: bool, nullable>, nullable>", `[[1, null], null, [], [0]]`, `[[true,null],null,[],[false]]`},
		{nested(t, "array<largeint>"), "list<item: utf8, nullable>", `[-5, null]`, `["-5",null]`},
		{nested(t, "map<date,decimal(5,1)>"), "map<date32, decimal(5, 1), items_nullable>", `{}|{"2020-01-02":1.5, "2020-01-03":null}`,
			`[]|[{"key":"2020-01-02","value":"1.5"},{"key":"2020-01-03","value":null}]`},
		{nested(t, "struct<a:int,b:struct<c:array<int>>>"), "struct<a: int32 nullable, b: struct<c: list<item: int32, nullable> nullable> nullable>",
			`{"a":1}|{"b":{"c":[2]}}`, `{"a":1,"b":null}|{"a":null,"b":{"c":[2]}}`},
	} {
		got, err := pass(t, c.typ, blockOf(t, c.typ, strings.Split(`\N|`+c.texts, "|")...))
		values := strings.ReplaceAll(strings.Join(got.values, "|"), "\n", "")
		if err != nil || fmt.Sprint(got.field.Type) != c.arrow || values != "(null)|"+c.want {
			t.Errorf("%s: %s of %s, %v; want (null)|%s of %s", c.typ, values, got.field.Type, err, c.want, c.arrow)
		}
	}
}

func TestWhatArrowLacks(t *testing.T) {
	text, large := value.Type{Kind: value.String}, value.Type{Kind: value.LargeInt}
	sum, keyed := value.Type{Kind: value.Decimal, Precision: 39}, nested(t, "map<int,int>")
	broken := block.New([]value.Type{text})
	for _, half := range []string{"a\xc3", "\xa9b"} { // together they would be valid
		broken.Col(0).AppendBytes([]byte(half))
		broken.EndRow()
	}
	for _, c := range []struct {
		typ  value.Type
		rows *block.Block
		want string
	}{
		{text, broken, "[a\uFFFD \uFFFDb]"},
		{value.Type{}, blockOf(t, text, `\N`), "[(null)]"},
		{sum, blockOf(t, large, "-12"), "[-12]"},
		{sum, blockOf(t, large, "1"+strings.Repeat("0", 38)), "more digits than Arrow's decimal128"},
		{keyed, blockOf(t, keyed, "{null:1}"), `column "c": a MAP has the key NULL`},
	} {
		if got, err := pass(t, c.typ, c.rows); !strings.Contains(fmt.Sprint(got.values, err), c.want) {
			t.Errorf("%s: %q, %v; want %s", c.typ, got.values, err, c.want)
		}
	}
}

// TestAnyCut: rows are the same wherever a batch begins.
func TestAnyCut(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, typ := range valuetest.Types() {
		b := blocktest.Random(r, blocktest.Columns(typ), 40)
		if typ.IsNested() {
			typ = nested(t, "array<text>")
			b = blockOf(t, typ, strings.Fields(strings.Repeat(`["a",null] \N [] ["bc"] `, 10))...)
		}
		c := newColumn(typ)
		whole, err := pass(t, typ, b)
		for from := 0; from < b.Rows(); from += 13 {
			data, failed := c.array(b.Col(0), from, b.Rows())
			if err != nil || failed != nil {
				t.Fatal(typ, err, failed)
			}
			for i, part := 0, array.MakeFromData(data); i < part.Len(); i++ {
				if got := part.ValueStr(i); got != whole.values[from+i] {
					t.Fatalf("%s from row %d: %s, want %s", typ, from, got, whole.values[from+i])
				}
			}
		}
	}
}

func TestBatches(t *testing.T) {
	text, tiny, wide := value.Type{Kind: value.String}, value.Type{Kind: value.TinyInt}, nested(t, "array<decimal(38,0)>")
	repeat := func(typ value.Type, text string, rows int) *block.Block {
		b, one := block.New([]value.Type{typ}), blockOf(t, typ, text)
		for range rows {
			b.AppendBlock(one)
		}
		return b
	}
	small := repeat(text, "x", 3)
	for name, c := range map[string]struct {
		typ           value.Type
		blocks        []*block.Block
		rows, batches int
	}{
		"no row":       {text, []*block.Block{repeat(text, "", 0)}, 0, 0},
		"gathered":     {text, []*block.Block{small, small, small}, 9, 1},
		"cut by bytes": {text, []*block.Block{small, repeat(text, strings.Repeat("x", 100<<10), 50), small}, 56, 9},
		"cut by rows":  {tiny, []*block.Block{repeat(tiny, "1", maxBatchRows+1)}, maxBatchRows + 1, 2},
		"a large row":  {text, []*block.Block{repeat(text, strings.Repeat("x", 2<<20), 2)}, 2, 2},
		"growing rows": {wide, []*block.Block{repeat(wide, "["+strings.Repeat("null,", 10)+strings.Repeat("0,", 990)+"0]", 200)}, 200, 2},
	} {
		got, err := pass(t, c.typ, c.blocks...)
		if err != nil || len(got.values) != c.rows || got.batches != c.batches || got.largest > 4<<20 {
			t.Errorf("%s: %d rows in %d batches of up to %d bytes, %v; want %d in %d", name, len(got.values), got.batches, got.largest, err, c.rows, c.batches)
		}
	}
}

// FuzzNested: whatever a column takes is sent, or has the key NULL.
func FuzzNested(f *testing.F) {
	f.Add(`[{"m":{"k":[1.5, null]}, "t":"2020-01-01 01:02:03.4"}, null, {{"null":[]}, null}]`)
	typ := nested(f, "array<struct<m:map<string,array<double>>,t:datetime(1)>>")
	f.Fuzz(func(t *testing.T, text string) {
		b := block.New([]value.Type{typ})
		if b.Col(0).AppendText([]byte(text), &block.ConvertOptions{}) != nil {
			return
		}
		b.EndRow()
		if _, err := pass(t, typ, b); err != nil && !strings.Contains(err.Error(), "key NULL") {
			t.Fatal(err)
		}
	})
}
