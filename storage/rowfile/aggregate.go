package rowfile

import (
	"slices"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage/rowset"
	"dorisgo/value"
	"dorisgo/value/sets"
)

// aggregate returns a new block with one row for each key, or several (see splitOverflows). b has the Ranked columns of cols, and order
// lists its rows by key. Of rows with equal keys and ranks, the later one wins. If b has only cols, all ranks are equal.
func aggregate(b *block.Block, order []int32, cols []value.Column, limit Limiter) (*block.Block, error) {
	keys := groupByKey(b, order, rowset.KeyColumns(cols))
	groups, parts, err := limit.splitOverflows(b, cols, keys)
	if err != nil {
		return nil, err
	}
	ranks := func(i int) *block.Column {
		if b.NumCols() == len(cols) {
			return nil
		}
		return b.Col(i)
	}
	rank := len(cols)
	newest := make([]int32, len(groups))
	for i, rows := range groups {
		if rows == nil {
			rows = parts[i]
		}
		newest[i] = rows[len(rows)-1]
		if r := ranks(rank); r != nil {
			newest[i] = latest(r, r, rows)
		}
	}
	// That is the result for keys, REPLACE columns and the row's rank.
	out := b.Gather(newest)
	for i, c := range cols {
		from := b.Col(i)
		switch c.Aggregation {
		case value.Replace:
			if r := ranks(len(cols)); r != nil && len(groups) > len(keys) {
				*out.Col(i) = *gather(from, pickEach(groups, func(rows []int32) int32 { return latest(r, r, rows) }))
			}
		case value.ReplaceIfNotNull:
			rank++
			known := pickEach(groups, func(rows []int32) int32 { return latest(from, ranks(rank), rows) })
			*out.Col(i) = *gather(from, known)
			if r := ranks(rank); r != nil {
				*out.Col(rank) = *gather(r, known)
			}
		case value.Sum, value.Min, value.Max:
			// A key's only value stays as it is, except that -0 becomes 0.
			if len(keys) < len(order) || isFloat(c.Type) {
				*out.Col(i) = *combine(from, parts, c.Aggregation)
			}
		case value.BitmapUnion, value.HLLUnion:
			unions, err := unite(from, parts)
			if err != nil {
				return nil, doriserr.Wrap(doriserr.Corrupt, err, "cannot merge a value of column %s", c.Name)
			}
			*out.Col(i) = *unions
		default:
		}
	}
	return out, limit.apply(out, cols)
}

// unite is the column of each group's union.
func unite(from *block.Column, groups [][]int32) (*block.Column, error) {
	to := block.NewColumn(from.Type())
	var text []byte
	for _, rows := range groups {
		if len(rows) == 1 || !slices.ContainsFunc(rows, func(row int32) bool { return !from.IsNull(int(row)) }) {
			to.AppendFrom(from, int(rows[0]))
			continue
		}
		union := sets.NewUnion(from.Kind())
		for _, row := range rows {
			if from.IsNull(int(row)) {
				continue
			}
			if err := union.Add(from.Raw(int(row))); err != nil {
				return nil, err
			}
		}
		text = union.AppendTo(text[:0])
		to.AppendBytes(text)
	}
	return to, nil
}

// groupByKey cuts order where the key changes.
func groupByKey(b *block.Block, order []int32, keys []int) (groups [][]int32) {
	for len(order) > 0 {
		n := 1
		for step := 1; step > 0; { // steps grow while the key stays, since a key may have most of the rows
			if n+step <= len(order) && b.CompareRows(keys, int(order[0]), int(order[n+step-1])) == 0 {
				n, step = n+step, 2*step
			} else {
				step /= 2
			}
		}
		groups, order = append(groups, order[:n]), order[n:]
	}
	return groups
}

// noRow stands for a key whose values are all NULL.
const noRow = -1

func pickEach(groups [][]int32, pick func(rows []int32) int32) []int32 {
	picked := make([]int32, len(groups))
	for i, rows := range groups {
		picked[i] = pick(rows)
	}
	return picked
}

func gather(from *block.Column, rows []int32) *block.Column {
	to := block.NewColumn(from.Type())
	for _, row := range rows {
		if row == noRow {
			to.AppendNull()
		} else {
			to.AppendFrom(from, int(row))
		}
	}
	return to
}

// latest is the last of the rows with the highest rank, among those that have a value.
func latest(values, ranks *block.Column, rows []int32) int32 {
	best := int32(noRow)
	for _, row := range rows {
		if !values.IsNull(int(row)) && (best == noRow || ranks == nil || ranks.Int64(int(row)) >= ranks.Int64(int(best))) {
			best = row
		}
	}
	return best
}

func isFloat(t value.Type) bool { return t.Kind == value.Float || t.Kind == value.Double }

// combine is the column of each group's sum, least or greatest value.
func combine(from *block.Column, groups [][]int32, how value.Aggregation) *block.Column {
	to := block.NewColumn(from.Type())
	var values []int
	for _, rows := range groups {
		values = values[:0]
		for _, row := range rows {
			if !from.IsNull(int(row)) {
				values = append(values, int(row))
			}
		}
		switch {
		case len(values) == 0:
			to.AppendNull()
		case how == value.Sum:
			appendSum(to, from, values)
		default:
			appendExtreme(to, from, values, how)
		}
	}
	return to
}

// appendSum wraps around if the sum does not fit, which only checksums let happen.
func appendSum(to, from *block.Column, rows []int) {
	switch from.Kind() {
	case value.Float, value.Double:
		var sum float64
		for _, row := range rows {
			sum += from.Float64(row)
		}
		to.AppendFloat64(sum)
	case value.LargeInt:
		var sum value.Int128
		for _, row := range rows {
			sum = sum.Add(from.Int128(row))
		}
		to.AppendInt128(sum)
	case value.Decimal:
		to.AppendInt128(decimalSum(from, rows))
	default:
		var sum int64
		for _, row := range rows {
			sum += from.Int64(row)
		}
		to.AppendInt64(sum) // which keeps the bytes that the type has
	}
}

// largestDecimals are the greatest unscaled values, by precision.
var largestDecimals = func() (largest [value.MaxDecimalPrecision + 1]value.Int128) {
	for precision := range largest {
		limit, _ := value.Int128FromBig(value.Pow10(precision)) // 10^38 fits
		largest[precision] = limit.Sub(value.Int128FromInt64(1))
	}
	return largest
}()

func decimalSum(from *block.Column, rows []int) value.Int128 {
	var sum wideSum
	for _, row := range rows {
		sum.add(from.Int128(row))
	}
	most := largestDecimals[from.Type().Precision]
	return value.WrapSum(sum.high, sum.low, most.Neg(), most)
}

func appendExtreme(to, from *block.Column, rows []int, how value.Aggregation) {
	t, best := from.Type(), rows[0]
	for _, row := range rows[1:] {
		if order := value.Compare(t, from.Raw(row), from.Raw(best)); order > 0 == (how == value.Max) {
			best = row
		}
	}
	if isFloat(t) && from.Float64(best) == 0 {
		to.AppendFloat64(0) // 0 and -0 are equal, and either might have won
	} else {
		to.AppendFrom(from, best)
	}
}
