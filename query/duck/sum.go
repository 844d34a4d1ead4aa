package duck

/*
void dorisgo_wrap_sum(void *, void *, void *);
*/
import "C"

import (
	"fmt"
	"math/big"
	"strings"
	"unsafe"

	"github.com/duckdb/duckdb-go/v2/mapping"

	"dorisgo/value"
)

const (
	twoTo64 = "18446744073709551616"
	low64   = "18446744073709551615"
	// plainSumDigits is the widest DECIMAL that DuckDB's 38 digits can add up: it leaves room
	// for ten billion values.
	plainSumDigits = 28
)

// sumOf is the sum of a SUM column v. It never fails, or one key could stop all
// queries: exact numbers wrap around within their type, and others become infinite.
func sumOf(v string, t value.Type, over string) string {
	sumAll := func(x string) string { return "sum(" + x + ")" + over }
	same := func(x string) string { return x }
	// whole makes an integer of a value's digits, and typed undoes that.
	sum, whole, typed := sumAll(v), same, same
	most, least := new(big.Int), new(big.Int)
	switch t.Kind {
	case value.Double:
		return sum
	case value.Float:
		return fmt.Sprintf("coalesce(TRY_CAST(%s AS FLOAT), CAST(%[1]s * CAST('inf' AS DOUBLE) AS FLOAT))", sum)
	case value.Decimal:
		unit := fmt.Sprintf("CAST('%s' AS DECIMAL(38,%d))", value.AppendDecimal(nil, value.Int128FromInt64(1), t.Scale), t.Scale)
		whole = func(x string) string { return fmt.Sprintf("CAST(decimal_divide_0(%s, %s) AS HUGEINT)", x, unit) }
		typed = func(x string) string {
			return fmt.Sprintf("decimal_multiply_%d(CAST(%s AS DECIMAL(38,0)), %s)", t.Scale, x, unit)
		}
		most.SetString(strings.Repeat("9", int(t.Precision)), 10)
		least.Neg(most)
	default:
		most.Not(least.Lsh(big.NewInt(-1), uint(8*t.Width()-1)))
	}
	wrap := func(half func(string) string, n string) string {
		return typed(fmt.Sprintf("wrap_sum(%s, %s, CAST('%s' AS HUGEINT), CAST('%s' AS HUGEINT))", half(n+" >> 64"), half(n+" & "+low64), least, most))
	}
	if t.Kind == value.LargeInt || t.Precision > plainSumDigits {
		return wrap(sumAll, whole(v))
	}
	return fmt.Sprintf("coalesce(TRY_CAST(%s AS %s), CAST(%s AS %[2]s))", sum, t.EngineName(), wrap(same, whole(sum)))
}

// wrapSumFunction is value.WrapSum as wrap_sum(high, low, least, most).
func wrapSumFunction() function {
	f := function{name: "wrap_sum", call: C.dorisgo_wrap_sum, result: mapping.CreateLogicalType(mapping.TypeHugeInt)}
	for range 4 {
		f.args = append(f.args, mapping.CreateLogicalType(mapping.TypeHugeInt))
	}
	return f
}

//export dorisgo_wrap_sum
func dorisgo_wrap_sum(_, input, output unsafe.Pointer) {
	chunk, out := mapping.DataChunk{Ptr: input}, mapping.Vector{Ptr: output}
	mapping.VectorEnsureValidityWritable(out)
	var args [4]decimals
	for i := range args {
		vec := mapping.DataChunkGetVector(chunk, mapping.IdxT(i))
		args[i] = decimals{data: mapping.VectorGetData(vec), valid: mapping.VectorGetValidity(vec), width: 16}
	}
	data, valid := mapping.VectorGetData(out), mapping.VectorGetValidity(out)
	for i := range int(mapping.DataChunkGetSize(chunk)) {
		if args[0].null(i) {
			*at[uint64](valid, i/64) &^= 1 << (i % 64)
			continue
		}
		v := value.WrapSum(args[0].get(i), args[1].get(i), args[2].get(i), args[3].get(i))
		*at[[2]uint64](data, i) = [2]uint64{v.Lo, uint64(v.Hi)}
	}
}
