package storage

import (
	"bytes"
	"context"
	"math"
	"slices"

	"dorisgo/block"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// A fold by the Codec takes over ten milliseconds however few its rows are, and several times as
// long for each row. A reader of a busy table needs one for each tablet in each call. So small folds
// are done here. What has subtle rules, such as a sum that overflows, is declined and left to the
// Codec. No rowset is made this way.

// smallFoldBytes bounds the rows of a fold in memory.
func (j *plainJob) smallFoldBytes() int64 { return j.e.opts.LargeWorkBytes / 2 }

// runsToFold is runsOf, but also reads the files of loads if that makes for a small fold. Merged
// files have ranks of their own, and are left to the Codec.
func (j *plainJob) runsToFold(ctx context.Context, rowsets []*tablet.Rowset) ([]Run, error) {
	runs, err := runsOf(ctx, j.db, j.state, rowsets, j.hidden)
	merged := func(rs *tablet.Rowset) bool { return rs.Kind == rowset.File && !rs.Unfolded() }
	if err != nil || rowBytes(rowsets) > j.smallFoldBytes() || slices.ContainsFunc(rowsets, merged) {
		return runs, err
	}
	for i, r := range runs {
		if r.Rows != nil {
			continue
		}
		runs[i].File, runs[i].Rows = File{}, block.New(value.Types(r.Columns))
		for b, err := range j.e.opts.Codec.ReadParquet(ctx, r.File, r.Columns) {
			if err != nil {
				return nil, err
			}
			runs[i].Rows.AppendBlock(b)
		}
	}
	return runs, nil
}

// smallFoldRoom is how many bytes of rows foldSmall takes beside runs. It is negative if it does
// not take these.
func (j *plainJob) smallFoldRoom(runs []Run) int64 {
	room := j.smallFoldBytes()
	for _, r := range runs {
		if room -= r.Bytes; r.Rows == nil {
			return -1
		}
	}
	return room
}

// foldSmall returns folded rows with their ranks, sorted by key, or nil if it declines. It then
// leaves earlier, whose rows have ranks, as it was.
func (j *plainJob) foldSmall(earlier *block.Block, runs []Run) (*block.Block, error) {
	defer earlier.Truncate(earlier.Rows())
	for _, r := range runs {
		if err := j.appendRanked(earlier, r); err != nil {
			return nil, err
		}
	}
	return foldRanked(earlier, j.req.Columns), nil
}

func (j *plainJob) appendRanked(to *block.Block, r Run) error {
	b, err := r.Rows.Project(r.Columns, j.req.Columns)
	if err != nil {
		return err
	}
	for i := range to.NumCols() {
		if i < b.NumCols() {
			to.Col(i).AppendColumn(b.Col(i))
			continue
		}
		for range b.Rows() {
			to.Col(i).AppendInt64(r.Rank)
		}
	}
	to.EndRows(b.Rows())
	return nil
}

// smallLayer is fold for rows that foldSmall has folded.
func (j *plainJob) smallLayer(ctx context.Context, rows *block.Block) (layer, error) {
	f, err := j.deriveRows(ctx, int64(rows.Bytes()), ranked(j.req.Columns), func(yield func(*block.Block, error) bool) { yield(rows, nil) })
	if err != nil {
		return layer{}, err
	}
	ranks := 8 * int64(rows.NumCols()-len(j.req.Columns)) * f.Rows // other layers are measured without them
	return j.layerOf(&piece{file: f, columns: j.req.Columns, rowBytes: f.RowBytes - ranks})
}

// foldRanked folds rows of cols and their ranks. Of equal ranks, the later row wins. It returns nil
// if it declines.
func foldRanked(all *block.Block, cols []value.Column) *block.Block {
	if all.Col(len(cols)).NullCount() > 0 {
		return nil
	}
	keys := rowset.KeyColumns(cols)
	order, folded := all.SortPermutation(keys), block.New(all.Types())
	// Most keys have one row, which is copied with the others, column by column.
	copied, picks := !slices.ContainsFunc(cols, changesAlone), make([]block.Pick, 0, len(order))
	var rows []int
	for ; len(order) > 0; order = order[len(rows):] {
		rows = append(rows[:0], int(order[0]))
		for len(rows) < len(order) && all.CompareRows(keys, rows[0], int(order[len(rows)])) == 0 {
			rows = append(rows, int(order[len(rows)]))
		}
		switch {
		case copied && len(rows) == 1:
			picks = append(picks, block.Pick{Row: order[0]})
		case foldKey(folded, all, cols, rows):
			picks = append(picks, block.Pick{Block: 1, Row: int32(folded.Rows() - 1)})
		default:
			return nil
		}
	}
	if !copied {
		return folded
	}
	out := block.New(all.Types())
	out.AppendPicked([]*block.Block{all, folded}, picks)
	return out
}

// changesAlone reports whether foldKey may change or decline a column of a key's only row.
func changesAlone(c value.Column) bool {
	switch c.Aggregation {
	case value.Sum, value.Min, value.Max:
		return c.Type.Kind == value.Float || c.Type.Kind == value.Double
	default:
		return !c.Key && c.Aggregation != value.Replace
	}
}

// foldKey appends the row of one key, unless it declines.
func foldKey(out, all *block.Block, cols []value.Column, rows []int) (ok bool) {
	rowRank := len(cols)
	newest, valueRank := latest(all.Col(rowRank), rows), rowRank
	out.Col(rowRank).AppendFrom(all.Col(rowRank), newest)
	values := make([]int, 0, 16)
	for i, c := range cols {
		to, from := out.Col(i), all.Col(i)
		values = slices.DeleteFunc(append(values[:0], rows...), from.IsNull)
		switch {
		case c.Key || c.Aggregation == value.Replace:
			to.AppendFrom(from, newest)
		case c.Aggregation == value.ReplaceIfNotNull && len(values) == 0:
			valueRank++
			to.AppendNull()
			out.Col(valueRank).AppendNull()
		case c.Aggregation == value.ReplaceIfNotNull:
			valueRank++
			if slices.ContainsFunc(values, all.Col(valueRank).IsNull) {
				return false
			}
			row := latest(all.Col(valueRank), values)
			to.AppendFrom(from, row)
			out.Col(valueRank).AppendFrom(all.Col(valueRank), row)
		case len(values) == 0:
			to.AppendNull()
		case c.Aggregation == value.Sum && appendSum(to, from, values):
		case (c.Aggregation == value.Min || c.Aggregation == value.Max) && appendExtreme(to, from, values, c.Aggregation == value.Max):
		default:
			return false
		}
	}
	out.EndRow()
	return true
}

// latest is the last of the rows with the highest rank.
func latest(ranks *block.Column, rows []int) int {
	best := rows[0]
	for _, row := range rows {
		if ranks.Int64(row) >= ranks.Int64(best) {
			best = row
		}
	}
	return best
}

// appendSum declines a sum that is beyond its type or, for floats, beyond a FLOAT.
func appendSum(to, from *block.Column, rows []int) (ok bool) {
	switch t := from.Type(); t.Kind {
	case value.Float, value.Double:
		sum := 0.0
		for _, row := range rows {
			sum += from.Float64(row)
		}
		to.AppendFloat64(sum)
		return math.Abs(sum) <= math.MaxFloat32
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt:
		var sum value.Int128
		for _, row := range rows {
			sum = sum.Add(value.Int128FromInt64(from.Int64(row)))
		}
		n, fits := sum.Int64()
		to.AppendInt64(n)
		return fits && n>>(8*t.Width()-1) == n>>63
	case value.LargeInt, value.Decimal:
		var sum value.Int128
		for _, row := range rows {
			was, v := sum, from.Int128(row)
			if sum = sum.Add(v); sum.Cmp(was) != v.Sign() {
				return false
			}
		}
		to.AppendInt128(sum)
		return t.Kind == value.LargeInt || sum.FitsDecimal(t.Precision)
	}
	return false
}

// appendExtreme appends the least or the greatest value. It declines NaN and -0.
func appendExtreme(to, from *block.Column, rows []int, greatest bool) (ok bool) {
	var best int
	var bestKey, key []byte
	for i, row := range rows {
		if k := from.Type().Kind; k == value.Float || k == value.Double {
			if v := from.Float64(row); math.IsNaN(v) || v == 0 && math.Signbit(v) {
				return false
			}
		}
		if key = from.AppendKey(key[:0], row); i == 0 || bytes.Compare(key, bestKey) > 0 == greatest {
			best, bestKey, key = row, key, bestKey
		}
	}
	to.AppendFrom(from, best)
	return true
}
