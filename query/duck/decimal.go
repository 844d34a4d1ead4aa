package duck

import (
	"fmt"
	"math/bits"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value"
)

// DuckDB divides DECIMALs as DOUBLEs and refuses products of more than 38 digits,
// so every instance has exact functions: decimal_multiply_<scale>(a, b) and
// decimal_divide_<scale>(a, b) take DECIMALs of any type and give a
// DECIMAL(38, scale), because a function's type is fixed when it is registered.

func decimalFunctions() []function {
	var out []function
	for name, run := range map[string]func(call){"decimal_multiply": decimalMultiply, "decimal_divide": decimalDivide} {
		for scale := range uint8(value.MaxDecimalPrecision + 1) {
			f := function{
				name: fmt.Sprintf("%s_%d", name, scale), run: run,
				args: []mapping.Type{mapping.TypeAny, mapping.TypeAny}, result: mapping.CreateDecimalType(value.MaxDecimalPrecision, scale),
			}
			out = append(out, f.with(ownNulls)) // NULL comes of a division by 0 as well
		}
	}
	return out
}

func decimalMultiply(c call) {
	if multiplySmall(c) {
		return
	}
	c.eachDecimal(func(a, b value.Int128, scales [3]int) (v value.Int128, null, ok bool) {
		v, ok = value.MulDecimal(a, b, scales[2]-scales[0]-scales[1])
		return v, false, ok
	})
}

// multiplySmall is the fast path for the usual vectors: nothing needs rounding, and the
// factors fit into 64 bits, so no product has more than 38 digits. It reports whether
// that was so.
func multiplySmall(c call) bool {
	a, b := decimalsOf(mapping.DataChunkGetVector(c.input, 0)), decimalsOf(mapping.DataChunkGetVector(c.input, 1))
	result, n := decimalsOf(c.output), c.rows
	if result.scale != a.scale+b.scale {
		return false
	}
	for i := range n {
		x, xFits := a.small(i)
		y, yFits := b.small(i)
		if (!xFits || !yFits) && !a.null(i) && !b.null(i) {
			return false
		}
		hi, lo := bits.Mul64(uint64(x), uint64(y))
		// A negative factor was taken as 2^64 too large.
		product := at[[2]uint64](result.data, i)
		product[0], product[1] = lo, hi-uint64(x>>63&y)-uint64(y>>63&x)
	}
	a.passNulls(c.output, n)
	b.passNulls(c.output, n)
	return true
}

func decimalDivide(c call) {
	c.eachDecimal(func(a, b value.Int128, scales [3]int) (v value.Int128, null, ok bool) {
		if b.Sign() == 0 {
			return v, true, true
		}
		v, ok = value.DivDecimal(a, b, scales[2]-scales[0]+scales[1])
		return v, false, ok
	})
}

// eachDecimal calls op for the unscaled values of each row. scales are those of
// the two arguments and of the result.
func (c call) eachDecimal(op func(a, b value.Int128, scales [3]int) (v value.Int128, null, ok bool)) {
	mapping.VectorEnsureValidityWritable(c.output)
	a, b := decimalsOf(mapping.DataChunkGetVector(c.input, 0)), decimalsOf(mapping.DataChunkGetVector(c.input, 1))
	result := decimalsOf(c.output)
	scales := [3]int{a.scale, b.scale, result.scale}
	for i := range c.rows {
		null := a.null(i) || b.null(i)
		if !null {
			var v value.Int128
			var ok bool
			if v, null, ok = op(a.get(i), b.get(i), scales); !ok {
				c.fail("Arithmetic overflow: a DECIMAL result has more than 38 digits")
				return
			}
			*at[[2]uint64](result.data, i) = [2]uint64{v.Lo, uint64(v.Hi)}
		}
		if null {
			result.setNull(i)
		}
	}
}

// decimals is a vector of DECIMALs.
type decimals struct {
	vector
	scale int
	width int // of a value, in bytes
}

func decimalsOf(vec mapping.Vector) decimals {
	t := mapping.VectorGetColumnType(vec)
	defer mapping.DestroyLogicalType(&t)
	return decimals{readable(vec), int(mapping.DecimalScale(t)), decimalWidth(mapping.DecimalWidth(t))}
}

// small returns value i and whether it fits into 64 bits. It avoids calls to stay inlinable.
func (d *decimals) small(i int) (int64, bool) {
	p := unsafe.Add(d.data, i*d.width)
	switch d.width {
	case 2:
		return int64(*(*int16)(p)), true
	case 4:
		return int64(*(*int32)(p)), true
	}
	v := *(*int64)(p)
	return v, d.width == 8 || (*[2]int64)(p)[1] == v>>63
}

func (d *decimals) get(i int) value.Int128 {
	if v, ok := d.small(i); ok {
		return value.Int128FromInt64(v)
	}
	return wideDecimal(d.data, i)
}

func wideDecimal(data unsafe.Pointer, i int) value.Int128 {
	p := at[[2]uint64](data, i)
	return value.Int128{Lo: p[0], Hi: int64(p[1])}
}
