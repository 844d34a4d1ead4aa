// Package blocktest makes random rows for tests.
package blocktest

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"

	"dorisgo/block"
	"dorisgo/value"
)

// Types has a type for each way in which values are stored.
var Types = []value.Type{
	{Kind: value.Boolean}, {Kind: value.TinyInt}, {Kind: value.SmallInt}, {Kind: value.Int}, {Kind: value.BigInt}, {Kind: value.LargeInt},
	{Kind: value.Float}, {Kind: value.Double}, {Kind: value.Date}, {Kind: value.DateTime, Scale: 6}, {Kind: value.Time, Scale: 6},
	{Kind: value.Decimal, Precision: 4, Scale: 2}, {Kind: value.Decimal, Precision: 9}, {Kind: value.Decimal, Precision: 10, Scale: 10},
	{Kind: value.Decimal, Precision: 18, Scale: 3}, {Kind: value.Decimal, Precision: 19}, {Kind: value.Decimal, Precision: 38, Scale: 9},
	{Kind: value.VarChar, Length: 2000}, {Kind: value.String},
}

// Columns are columns of types, with the unique ids 0, 1, …
func Columns(types ...value.Type) []value.Column {
	cols := make([]value.Column, len(types))
	for i, t := range types {
		cols[i] = value.Column{UniqueID: int32(i), Name: fmt.Sprint("c", i), Type: t, Nullable: true}
	}
	return cols
}

// Random makes rows. Each column has a share of NULLs, a number of distinct values, a length of
// runs and a magnitude of its own, and the limits of its type turn up.
func Random(r *rand.Rand, cols []value.Column, rows int) *block.Block {
	b := block.New(value.Types(cols))
	for i := range cols {
		c := b.Col(i)
		nulls := []float64{0, 0, 0, 0.01, 0.5, 1}[r.IntN(6)]
		distinct, repeat := []int{1, 2, 50, 3000, math.MaxInt}[r.IntN(5)], []float64{0, 0, 0.95}[r.IntN(3)]
		base, bits, n := r.Uint64(), 1+r.IntN(80), 0
		var source rand.PCG
		for range rows {
			if r.Float64() >= repeat {
				n = r.IntN(distinct)
			}
			if r.Float64() < nulls {
				c.AppendNull()
				continue
			}
			source.Seed(base, uint64(n))
			appendValue(c, rand.New(&source), bits)
		}
	}
	b.EndRows(rows)
	return b
}

// appendValue appends a value of about so many bits; beyond 64, often a limit.
func appendValue(c *block.Column, r *rand.Rand, bits int) {
	limit := bits > 64 && r.IntN(4) == 0
	between := func(least, most int64) int64 {
		if limit {
			return []int64{least, most, 0}[r.IntN(3)]
		}
		return min(max(int64(r.Uint64())>>max(64-bits, 0), least), most)
	}
	switch t := c.Type(); t.Kind {
	case value.Boolean:
		c.AppendBool(r.IntN(2) == 0)
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt:
		least := int64(-1) << (8*t.Width() - 1)
		c.AppendInt64(between(least, ^least))
	case value.Date:
		c.AppendInt64(between(int64(value.MinDate), int64(value.MaxDate)))
	case value.DateTime:
		c.AppendInt64(between(value.MinDateTime, value.MaxDateTime))
	case value.Time:
		c.AppendInt64(between(-value.MaxTime, value.MaxTime))
	case value.Float, value.Double:
		f := r.NormFloat64() * float64(bits)
		if limit {
			f = []float64{math.Inf(1), math.Inf(-1), math.NaN(), 0, math.Copysign(0, -1), math.SmallestNonzeroFloat32}[r.IntN(6)]
		}
		c.AppendFloat64(f)
	case value.LargeInt:
		c.AppendInt128(value.Int128{Hi: between(math.MinInt64+1, math.MaxInt64), Lo: r.Uint64()})
	case value.Decimal:
		digits := []byte("-" + strings.Repeat("9", int(t.Precision)))
		if !limit {
			digits = digits[:2+r.IntN(min(bits, int(t.Precision)))]
			for i := 1; i < len(digits); i++ {
				digits[i] = byte('0' + r.IntN(10))
			}
		}
		v, _ := value.ParseInt128(digits[r.IntN(2):]) // 38 digits always fit
		c.AppendInt128(v)
	default:
		var text []byte
		if bits%4 == 0 {
			text = bytes.Repeat([]byte([]string{"a", "€", "\x7f"}[bits%3]), bits) // beyond the length of bounds
		}
		for range r.IntN(bits) {
			text = append(text, []string{"a", "b", "z", " ", "\x00", "ß", "€", "\U0010ffff"}[r.IntN(8)]...)
		}
		c.AppendBytes(text)
	}
}

// Diff names the first difference between two blocks, and is empty if there is none.
func Diff(got, want *block.Block) string {
	if got.Rows() != want.Rows() || got.NumCols() != want.NumCols() {
		return fmt.Sprintf("%d rows of %d columns, want %d of %d", got.Rows(), got.NumCols(), want.Rows(), want.NumCols())
	}
	for n := range want.NumCols() {
		g, w := got.Col(n), want.Col(n)
		for i := range want.Rows() {
			if g.IsNull(i) != w.IsNull(i) || !bytes.Equal(g.Raw(i), w.Raw(i)) {
				return fmt.Sprintf("row %d of column %d (%s) is %x (NULL: %t), want %x (NULL: %t)", i, n, w.Type(), g.Raw(i), g.IsNull(i), w.Raw(i), w.IsNull(i))
			}
		}
		if g.NullCount() != w.NullCount() {
			return fmt.Sprintf("column %d counts %d NULLs, want %d", n, g.NullCount(), w.NullCount())
		}
	}
	return ""
}
