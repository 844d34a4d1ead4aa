package duck

import (
	"fmt"
	"math/big"
	"strings"

	"dorisgo/value"
)

const (
	twoTo64 = "18446744073709551616"
	low64   = "18446744073709551615"
	// plainSumDigits is the widest DECIMAL that DuckDB's 38 digits can add up: it leaves room
	// for ten billion values.
	plainSumDigits = 28
)

// sumOf is the sum of a SUM column v. If that does not fit the column, it fails and names the key, whose text is in key.
func sumOf(v string, col value.Column, key, over string) string {
	t, sum := col.Type, "sum("+v+")"+over
	fitting := fmt.Sprintf("TRY_CAST(%s AS %s)", sum, t.EngineName())
	switch {
	case t.Kind == value.Double:
		fitting = fmt.Sprintf("CASE WHEN isfinite(%s) OR NOT bool_and(isfinite(%s))%s THEN %[1]s END", sum, v, over)
	case t.Kind == value.LargeInt || t.Precision > plainSumDigits:
		sum, fitting = wideSumOf(v, t, over)
	}
	before, after := col.OverflowText()
	return fmt.Sprintf("coalesce(%s, CASE WHEN %s IS NOT NULL THEN error(%s || %s || %s) END)", fitting, sum, quoteString(before), key, quoteString(after))
}

// wideSumOf adds up the halves of values apart, since the engine's sum could overflow on the way to a total that fits.
// high is NULL if all values are, and fitting also if the total does not fit.
func wideSumOf(v string, t value.Type, over string) (high, fitting string) {
	least := new(big.Int).Lsh(big.NewInt(-1), 127)
	most := new(big.Int).Not(least)
	unit := fmt.Sprintf("CAST('%s' AS DECIMAL(38,%d))", value.AppendDecimal(nil, value.Int128FromInt64(1), t.Scale), t.Scale)
	if t.Kind == value.Decimal {
		v = fmt.Sprintf("CAST(decimal_divide_0(%s, %s) AS HUGEINT)", v, unit)
		most.SetString(strings.Repeat("9", int(t.Precision)), 10)
		least.Neg(most)
	}
	high, low := "sum("+v+" >> 64)"+over, "sum("+v+" & "+low64+")"+over
	wrapped := fmt.Sprintf("wrap_sum(%s, %s, CAST('%s' AS HUGEINT), CAST('%s' AS HUGEINT))", high, low, least, most)
	total := wrapped
	if t.Kind == value.Decimal {
		total = fmt.Sprintf("decimal_multiply_%d(CAST(%s AS DECIMAL(38,0)), %s)", t.Scale, wrapped, unit)
	}
	// Wrapping around changes the upper half.
	return high, fmt.Sprintf("CASE WHEN (%s >> 64) = %s + (%s >> 64) THEN %s END", wrapped, high, low, total)
}

// wrap_sum(high, low, least, most) is value.WrapSum.
func wrapSum(c call) {
	out := writable(c.output)
	high, low, least, most := c.arg(0), c.arg(1), c.arg(2), c.arg(3)
	for i := range c.rows {
		if high.null(i) {
			out.setNull(i)
			continue
		}
		v := value.WrapSum(wideDecimal(high.data, i), wideDecimal(low.data, i), wideDecimal(least.data, i), wideDecimal(most.data, i))
		*at[[2]uint64](out.data, i) = [2]uint64{v.Lo, uint64(v.Hi)}
	}
}
