package rowfile

import (
	"math"
	"slices"

	"dorisgo/block"
	"dorisgo/value"
)

// A merge must neither fail on a sum that overflows, or one key could stop all flushes, nor lose it.
// So such a key keeps several rows, whose sums fit. Only readers fail, until the column is widened.
// So does a key whose set may not fit into memory.

// splitOverflows cuts the rows of each key into parts whose sums and sets fit. groups are the same, except that
// a key's last one has all its rows: its last row then has the values that replace those of the others.
// In a merge its other groups are nil, so that they keep no replaced value.
func (limit Limiter) splitOverflows(b *block.Block, cols []value.Column, keys [][]int32) (groups, parts [][]int32, _ error) {
	overflowing := func(rows []int32) int {
		for i := 0; len(rows) > 1 && i < len(cols); i++ {
			how := cols[i].Aggregation
			if how == value.Sum && !sumFits(b.Col(i), rows) || how == value.BitmapUnion && !limit.setsFit(b.Col(i), rows) {
				return i
			}
		}
		return -1
	}
	if limit.wraps || !slices.ContainsFunc(keys, func(rows []int32) bool { return overflowing(rows) >= 0 }) {
		return keys, keys, nil
	}
	var split func(rows []int32)
	split = func(rows []int32) {
		if overflowing(rows) < 0 {
			groups, parts = append(groups, rows), append(parts, rows)
			return
		}
		split(rows[:len(rows)/2])
		split(rows[len(rows)/2:])
	}
	for _, rows := range keys {
		if col := overflowing(rows); col >= 0 && limit.overflow != nil {
			if err := limit.overflow(b, cols, int(rows[0]), col); err != nil {
				return nil, nil, err
			}
		}
		first := len(groups)
		split(rows)
		if limit.overflow != nil {
			clear(groups[first:])
		}
		groups[len(groups)-1] = rows
	}
	return groups, parts, nil
}

func (limit Limiter) setsFit(from *block.Column, rows []int32) bool {
	var bytes int64
	for _, row := range rows {
		bytes += int64(len(from.Raw(int(row))))
	}
	return limit.partBytes == 0 || bytes <= limit.partBytes
}

// sumFits reports whether the total of some rows is a value of their column's type.
func sumFits(from *block.Column, rows []int32) bool {
	t := from.Type()
	if isFloat(t) {
		return floatSumFits(from, rows)
	}
	var sum wideSum
	for _, row := range rows {
		switch {
		case from.IsNull(int(row)):
		case t.Kind == value.Decimal || t.Kind == value.LargeInt:
			sum.add(from.Int128(int(row)))
		default:
			sum.add(value.Int128FromInt64(from.Int64(int(row))))
		}
	}
	high, ok := sum.high.Add(value.Int128FromInt64(sum.low.Hi)).Int64()
	total := value.Int128{Hi: high, Lo: sum.low.Lo}
	switch {
	case !ok || t.Kind == value.LargeInt:
		return ok
	case t.Kind == value.Decimal:
		most := largestDecimals[t.Precision]
		return total.Cmp(most) <= 0 && total.Cmp(most.Neg()) >= 0
	}
	n, ok := total.Int64()
	unused := 64 - 8*t.Width()
	return ok && n<<unused>>unused == n
}

// floatSumFits allows an infinite total only if a value was not finite.
func floatSumFits(from *block.Column, rows []int32) bool {
	var sum float64
	for _, row := range rows {
		if from.IsNull(int(row)) {
			continue
		}
		v := from.Float64(int(row))
		if math.IsInf(v, 0) || math.IsNaN(v) {
			return true
		}
		sum += v
	}
	if from.Kind() == value.Float {
		sum = float64(float32(sum))
	}
	return !math.IsInf(sum, 0)
}

// wideSum adds up the upper and the lower halves of values apart, so that neither overflows.
type wideSum struct{ high, low value.Int128 }

func (s *wideSum) add(v value.Int128) {
	s.high = s.high.Add(value.Int128FromInt64(v.Hi))
	s.low = s.low.Add(value.Int128{Lo: v.Lo})
}
