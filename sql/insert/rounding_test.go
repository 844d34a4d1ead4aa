package insert

import (
	"encoding/binary"
	"math"
	"strings"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/value"
)

var narrow = table(
	col("n", typeInt, true),
	col("flag", value.Type{Kind: value.Boolean}, true),
	col("price", value.Type{Kind: value.Decimal, Precision: 9, Scale: 1}, true),
	col("day", value.Type{Kind: value.Date}, true),
	col("f", value.Type{Kind: value.Float}, true),
	col("list", value.Type{Kind: value.Array, Of: "int"}, true))

// stored is the rows of a block in one text, or the error.
func stored(b *block.Block, err error) string {
	if err != nil {
		return err.Error()
	}
	var texts []string
	for row := range b.Rows() {
		for i := range b.NumCols() {
			if c := b.Col(i); !c.IsNull(row) {
				texts = append(texts, string(value.AppendText(nil, c.Type(), c.Raw(row))))
			}
		}
	}
	return strings.Join(texts, " ")
}

func TestNumbersAreRounded(t *testing.T) {
	const same = "the same"
	for _, tt := range []struct{ column, values, want, lenient string }{
		{"n", "(2.9), (2.5), (-2.5), (2.5e0), (19.99e0 * 100), (7/2), (1.0), ('1.0')", "3 3 -3 2 1999 4 1 1", same},
		{"n", "('1.200')", "column_name[n], invalid value '1.200': it has a fraction", "1"},
		{"n", "(2147483647.5)", "column_name[n], value '2147483648' is out of range", ""},
		{"price", "(19.99), ('1.25')", "20.0 1.3", same},
		{"day", "('2025-10-01 23:30:00')", "2025-10-01", same},
		{"f", "(1e39)", "column_name[f], value '1e39' is out of range", "Infinity"},
		{"f", "('-inf'), (16777217)", "-Infinity 1.6777216e+07", same},
		{"list", "([2.5, -0.6]), ('[1.9]')", "[3, -1] [2]", "[2, 0] [1]"},
		{"list", "(['1.200'])", "column_name[list], invalid value", "[1]"},
		{"flag", "(2)", "column_name[flag], value '2' is out of range", "1"},
	} {
		for strict, want := range map[bool]string{true: tt.want, false: tt.lenient} {
			if want == same {
				want = tt.want
			}
			target, err := NewTarget(narrow, []string{tt.column}, testNow, time.UTC, strict)
			if err != nil {
				t.Fatal(err)
			}
			b := block.New(narrow.Types())
			_, err = (&Decoder{Expressions: true}).Decode([]byte(tt.values), 0, nil, target, b)
			if got := stored(b, err); got != want && (err == nil || !strings.HasPrefix(got, want)) {
				t.Errorf("%s, strict %t: %q, want %q", tt.values, strict, got, want)
			}
		}
	}
}

func TestParametersAreRounded(t *testing.T) {
	var p packet
	for range 4 {
		p.add(typeNewDecimal, 0, append([]byte{3}, "2.5"...)...)
		p.add(typeDouble, 0, binary.LittleEndian.AppendUint64(nil, math.Float64bits(2.5))...)
	}
	var params Params
	params.Bind(p.types, make([]byte, len(p.types)), p.values, nil)
	b := block.New(narrow.Types())
	_, err := new(Decoder).Decode([]byte(strings.Repeat("(?), ", 7)+"(?)"), 0, &params, newTarget(t, narrow, []string{"n"}), b)
	if got := stored(b, err); got != "3 2 3 2 3 2 3 2" {
		t.Error(got)
	}
}

func TestResultsAreRounded(t *testing.T) {
	for _, tt := range []struct {
		kind       value.Kind
		text, want string
	}{
		{value.Double, "1998.9999999999998", "1999"},
		{value.Variant, "2.5", "3"},
		{value.Variant, `"2.5"`, "column_name[n], invalid value"},
		{value.String, "2.5", "column_name[n], invalid value"},
	} {
		src, dst := block.New([]value.Type{{Kind: tt.kind}}), block.New(narrow.Types())
		if err := src.Col(0).AppendText([]byte(tt.text), &block.ConvertOptions{}); err != nil {
			t.Fatal(err)
		}
		src.EndRow()
		if got := stored(dst, NewConverter(newTarget(t, narrow, []string{"n"})).Append(dst, src)); !strings.HasPrefix(got, tt.want) {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}

// Release 0.8.0 took such a default, and cut it.
func TestStoredDefaultWithAFraction(t *testing.T) {
	old := table(col("id", typeInt, true), col("n", typeInt, true))
	old.Columns[1].Default = &meta.Default{Kind: meta.DefaultLiteral, Text: "1.5"}
	b := block.New(old.Types())
	_, err := new(Decoder).Decode([]byte("(7)"), 0, nil, newTarget(t, old, []string{"id"}), b)
	if got := stored(b, err); got != "7 1" {
		t.Error(got)
	}
}
