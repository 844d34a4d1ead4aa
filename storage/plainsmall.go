package storage

import (
	"bytes"
	"context"
	"math"
	"slices"

	"dorisgo/block"
	"dorisgo/block/parquet"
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

// foldSmall makes a layer of earlier rows, which have ranks, and of runs. It reports false if it declines.
func (j *plainJob) foldSmall(earlier *block.Block, runs []Run) (_ layer, ok bool, _ error) {
	all, err := joinRanked(earlier, runs, j.req.Columns)
	if err != nil {
		return layer{}, false, err
	}
	rows, order := foldRanked(all, j.req.Columns)
	if rows == nil {
		return layer{}, false, nil
	}
	f, err := j.deriveParquet(int64(rows.Bytes()), ranked(j.req.Columns), func(w *parquet.Writer) error { return w.WriteRows(rows, order) })
	if err != nil {
		return layer{}, false, err
	}
	ranks := 8 * int64(rows.NumCols()-len(j.req.Columns)) * f.Rows // other layers are measured without them
	l, err := j.layerOf(&piece{file: f, columns: j.req.Columns, rowBytes: f.RowBytes - ranks})
	return l, true, err
}

// joinRanked copies earlier rows and those of runs into one block of cols and their ranks.
func joinRanked(earlier *block.Block, runs []Run, cols []value.Column) (_ *block.Block, err error) {
	parts := make([]*block.Block, len(runs), len(runs)+1)
	for n, r := range runs {
		if parts[n], err = r.Rows.Project(r.Columns, cols); err != nil {
			return nil, err
		}
	}
	all := withRoomFor(earlier.Types(), append(parts, earlier))
	all.AppendBlock(earlier)
	for n, b := range parts {
		for i := range all.NumCols() {
			if i < len(cols) {
				all.Col(i).AppendColumn(b.Col(i))
				continue
			}
			for range b.Rows() {
				all.Col(i).AppendInt64(runs[n].Rank)
			}
		}
		all.EndRows(b.Rows())
	}
	return all, nil
}

// withRoomFor returns an empty block with the memory for parts, and for a quarter more that
// foldRanked may add. Growing step by step would cost more than the fold.
func withRoomFor(types []value.Type, parts []*block.Block) *block.Block {
	b := block.New(types)
	for i, t := range types {
		var rows, bytes int
		for _, p := range parts {
			if rows += p.Rows(); t.IsVar() {
				bytes += len(p.Col(i).Data())
			}
		}
		b.Col(i).Allot(rows+rows/4, bytes+bytes/4, nil)
	}
	b.Reset()
	return b
}

// foldRanked folds rows of cols and their ranks, and may append to them. Of equal ranks, the later row
// wins. The result is the rows of b that picked names, in the order of their keys. b is nil if it declines.
func foldRanked(all *block.Block, cols []value.Column) (b *block.Block, picked []int32) {
	if all.Col(len(cols)).NullCount() > 0 {
		return nil, nil
	}
	keys := rowset.KeyColumns(cols)
	order, folded := all.SortPermutation(keys), block.New(all.Types())
	// Most keys have one row, which stays where it is.
	stays, first := !slices.ContainsFunc(cols, changesAlone), 0
	if stays {
		first = all.Rows()
	}
	var rows []int
	for picked = order[:0]; len(order) > 0; order = order[len(rows):] {
		rows = append(rows[:0], int(order[0]))
		for len(rows) < len(order) && all.CompareRows(keys, rows[0], int(order[len(rows)])) == 0 {
			rows = append(rows, int(order[len(rows)]))
		}
		switch {
		case stays && len(rows) == 1:
			picked = append(picked, order[0])
		case foldKey(folded, all, cols, rows):
			picked = append(picked, int32(first+folded.Rows()-1))
		default:
			return nil, nil
		}
	}
	if !stays {
		return folded, picked
	}
	all.AppendBlock(folded)
	return all, picked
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
