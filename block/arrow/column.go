package arrow

import (
	"bytes"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/value"
)

// column makes the arrays of one field. Each is valid until the next, whose memory it shares.
type column struct {
	typ   value.Type
	arrow arrow.DataType
	// nested is set for ARRAY, MAP and STRUCT.
	nested *member

	valid, data []byte
	offsets     []int32
	wide        []int64
}

func newColumn(t value.Type) *column {
	c := &column{typ: t, arrow: typeOf(t)}
	if len(t.Members()) > 0 {
		c.nested = newMember(t)
	}
	return c
}

// array converts the rows [from, to) of src, to which it may refer.
func (c *column) array(src *block.Column, from, to int) (arrow.ArrayData, error) {
	switch have := src.Type(); {
	case c.typ.Kind == value.Invalid:
		return newData(c.arrow, to-from, to-from, nil, nil), nil
	case have.Width() != c.typ.Width():
		return nil, fmt.Errorf("BUG: it has values of type %s instead of %s", have, c.typ)
	case c.nested != nil:
		return c.nested.parse(src, from, to)
	}
	nulls := 0
	if src.NullCount() > 0 {
		c.valid, nulls = bitmap(c.valid, to-from, func(i int) bool { return !src.IsNull(from + i) })
	}
	if c.arrow.ID() == arrow.STRING {
		offsets, text := c.texts(src, from, to)
		return newData(c.arrow, to-from, nulls, nil, c.valid, arrow.GetBytes(offsets), text), nil
	}
	values, err := c.fixed(src, from, to)
	return newData(c.arrow, to-from, nulls, nil, c.valid, values), err
}

// newData wraps buffers, of which the first is the validity.
func newData(t arrow.DataType, rows, nulls int, children []arrow.ArrayData, buffers ...[]byte) arrow.ArrayData {
	wrapped := make([]*memory.Buffer, len(buffers))
	for i, p := range buffers {
		if i > 0 || nulls > 0 && p != nil {
			wrapped[i] = memory.NewBufferBytes(p)
		}
	}
	return array.NewData(t, rows, wrapped, children, nulls, 0)
}

// bitmap packs n bits into the memory of p, and counts the zeros.
func bitmap(p []byte, n int, bit func(i int) bool) (_ []byte, zeros int) {
	p = resize(p, (n+7)/8)
	clear(p)
	for i := range n {
		if bit(i) {
			p[i>>3] |= 1 << (i & 7)
		} else {
			zeros++
		}
	}
	return p, zeros
}

func resize[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }

// fixed returns the values of a type of fixed width.
func (c *column) fixed(src *block.Column, from, to int) ([]byte, error) {
	values := src.Data()[from*c.typ.Width() : to*c.typ.Width()]
	switch t := c.typ; {
	case t.Kind == value.Boolean:
		c.data, _ = bitmap(c.data, to-from, func(i int) bool { return values[i] != 0 })
		return c.data, nil
	case t.Kind == value.Time, t.Kind == value.DateTime && t.Scale <= 3:
		return c.times(values), nil
	case t.Precision > value.MaxDecimalPrecision:
		for i := from; i < to; i++ {
			if v := src.Int128(i); !v.FitsDecimal(value.MaxDecimalPrecision) {
				return nil, doriserr.New(doriserr.Analysis, "%s has more digits than Arrow's decimal128: cast it to STRING", value.AppendInt128(nil, v))
			}
		}
	}
	return values, nil
}

// times converts microseconds. No digit is lost, since values are rounded to their scale.
func (c *column) times(values []byte) []byte {
	c.wide = resize(c.wide, len(values)/8)
	out := arrow.GetBytes(c.wide)
	copy(out, values) // which need not be aligned
	switch {
	case c.typ.Kind == value.Time:
		floats := arrow.GetData[float64](out)
		for i, v := range c.wide {
			floats[i] = float64(v)
		}
	case c.typ.Scale == 0:
		for i, v := range c.wide {
			c.wide[i] = v / 1_000_000
		}
	default:
		for i, v := range c.wide {
			c.wide[i] = v / 1000
		}
	}
	return out
}

// texts returns the buffers of a utf8 array.
func (c *column) texts(src *block.Column, from, to int) (offsets []int32, text []byte) {
	if c.typ.Kind == value.LargeInt {
		return c.print(src, from, to, func(dst []byte, i int) []byte { return value.AppendInt128(dst, src.Int128(i)) })
	}
	offsets = src.Offsets()[from : to+1]
	start := offsets[0]
	text = src.Data()[start:offsets[to-from]]
	if start > 0 {
		c.offsets = resize(c.offsets, len(offsets))
		for i, end := range offsets {
			c.offsets[i] = end - start
		}
		offsets = c.offsets
	}
	if allUTF8(offsets, text) {
		return offsets, text
	}
	// Functions of constants, and names in SHOW, can give any bytes. Clients refuse the whole batch.
	return c.print(src, from, to, func(dst []byte, i int) []byte {
		return append(dst, bytes.ToValidUTF8(src.Raw(i), []byte("\uFFFD"))...)
	})
}

// allUTF8 reports whether each of the texts is valid by itself.
func allUTF8(offsets []int32, text []byte) bool {
	for _, at := range offsets {
		if int(at) < len(text) && !utf8.RuneStart(text[at]) {
			return false
		}
	}
	return utf8.Valid(text)
}

// print makes a text of each value that is not NULL.
func (c *column) print(src *block.Column, from, to int, appendText func(dst []byte, i int) []byte) ([]int32, []byte) {
	c.offsets, c.data = append(c.offsets[:0], 0), c.data[:0]
	for i := from; i < to; i++ {
		if !src.IsNull(i) {
			c.data = appendText(c.data, i)
		}
		c.offsets = append(c.offsets, int32(len(c.data)))
	}
	return c.offsets, c.data
}
