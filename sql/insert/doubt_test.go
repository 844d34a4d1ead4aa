package insert

import (
	"encoding/binary"
	"math"
	"strings"
	"testing"
	"time"

	"dorisgo/block"
	"dorisgo/value"
)

var narrow = table(
	col("n", typeInt, false),
	col("price", value.Type{Kind: value.Decimal, Precision: 9, Scale: 1}, true),
	col("day", value.Type{Kind: value.Date}, true),
	col("f", value.Type{Kind: value.Float}, true),
	col("list", value.Type{Kind: value.Array, Of: "int"}, true))

func wantRounded(t *testing.T, name string, res Result, err error, want ...string) {
	t.Helper()
	ok := err == nil && len(res.Rounded) == len(want)
	for i := 0; ok && i < len(want); i++ {
		ok = strings.HasPrefix(res.Rounded[i], want[i])
	}
	if !ok {
		t.Errorf("%s: %q, %v, want %q", name, res.Rounded, err, want)
	}
}

func TestRoundedLiterals(t *testing.T) {
	lenient, err := NewTarget(narrow, nil, testNow, time.UTC, false)
	if err != nil {
		t.Fatal(err)
	}
	for values, want := range map[string][]string{
		"(1.0, 1.50, '2025-10-01 00:00:00', 0.1, [1.0])":                      nil,
		"(1, 1, NULL, 0, []), (1, 19.99, NULL, 0, []), (1, .01, NULL, 0, [])": {"column 'price': the value '19.99' in row 2 is the first that was rounded to decimal(9,1)."},
		"(3/2, 1, '2025-10-01 23:30:00', 16777217, [2.5])": {
			"column 'n': the value '1.5", "column 'day': the value '2025-10-01 23:30:00' in row 1 is the first that lost its time of day",
			"column 'f': the value '16777217'", "column 'list': the value '2.5'",
		},
		"(NULL, 1.11, NULL, 0, []), (1, 2.22, NULL, 0, [])": {"column 'price': the value '2.22' in row 2"}, // the first row is filtered
	} {
		res, err := (&Decoder{Expressions: true}).Text([]byte(values), 0, lenient, block.New(narrow.Types()))
		wantRounded(t, values, res, err, want...)
	}
}

func TestRoundedParameters(t *testing.T) {
	var p packet
	for row := 1; row <= 20; row++ {
		price, f := "1.50", 0.1
		if row >= 9 {
			price, f = "1.55", math.Pi
		}
		p.add(typeTiny, 0, 1)
		p.add(typeVarChar, 0, append([]byte{4}, price...)...)
		p.add(typeDouble, 0, binary.LittleEndian.AppendUint64(nil, math.Float64bits(f))...)
	}
	var params Params
	params.Bind(p.types, make([]byte, len(p.types)), p.values, nil)
	sql := strings.Repeat("(?, ?, ?), ", 19) + "(?, ?, ?)"
	res, err := new(Decoder).Binary([]byte(sql), 0, &params, newTarget(t, narrow, []string{"n", "price", "f"}), block.New(narrow.Types()))
	wantRounded(t, "a batch", res, err, "column 'price': the value '1.55' in row 9", "column 'f': the value '3.141592653589793' in row 9")
}

func TestRoundedResultOfQuery(t *testing.T) {
	src := block.New([]value.Type{typeInt, {Kind: value.Double}})
	for _, price := range []float64{3.5, 19.99} {
		src.Col(0).AppendInt64(1)
		src.Col(1).AppendFloat64(price)
		src.EndRow()
	}
	c := NewConverter(newTarget(t, narrow, []string{"n", "price"}))
	err := c.Append(block.New(narrow.Types()), src)
	wantRounded(t, "a query", c.Result(), err, "column 'price': the value '19.99' in row 2")
}
