package rowfile

import (
	"strings"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage/rowset"
	"dorisgo/value"
	"dorisgo/value/sets"
)

// A Limiter says what a fold does about values that grow without end. The zero Limiter keeps each set whole,
// and gives a key several rows if its sums overflow.
type Limiter struct {
	// set bounds the fold's memory. It gets each BITMAP_UNION among the rows that are folded so far, which begin
	// with cols, and returns the set with which the fold continues.
	set func(rows *block.Block, cols []value.Column, row, col int) ([]byte, error)
	// overflow gets a row of each key whose sum does not fit.
	overflow func(rows *block.Block, cols []value.Column, row, col int) error
	// wraps lets such a sum wrap around instead.
	wraps bool
	// partBytes, unless it is 0, gives a key several rows also if its bitmaps together are larger.
	partBytes int64
}

func (limit Limiter) apply(rows *block.Block, cols []value.Column) error {
	for i, c := range cols {
		if limit.set == nil || c.Aggregation != value.BitmapUnion {
			continue
		}
		kept := block.NewColumn(c.Type)
		for row := range rows.Rows() {
			if rows.Col(i).IsNull(row) {
				kept.AppendNull()
				continue
			}
			set, err := limit.set(rows, cols, row, i)
			if err != nil {
				return err
			}
			kept.AppendBytes(set)
		}
		*rows.Col(i) = *kept
	}
	return nil
}

// MaxUnionBytes is the largest set that a reader gets, given Codec.GroupBytes. Its fold takes several times as much
// memory. Ordinary compactions have smaller inputs than this, so a larger set stays in several files.
func MaxUnionBytes(groupBytes int64) int64 { return 32 * max(groupBytes, 2<<20) }

// ForMerge is the Limiter for flushes and compactions. It sets repeatsKeys if a key keeps several rows.
func ForMerge(repeatsKeys *bool) Limiter {
	return Limiter{overflow: func(*block.Block, []value.Column, int, int) error {
		*repeatsKeys = true
		return nil
	}}
}

// RefuseLarge is the Limiter for readers, which need each set and each sum whole.
func (c Codec) RefuseLarge() Limiter { return Limiter{set: c.refuseLargeSet, overflow: refuseOverflow} }

func (c Codec) refuseLargeSet(rows *block.Block, cols []value.Column, row, col int) ([]byte, error) {
	set, most := rows.Col(col).Raw(row), MaxUnionBytes(int64(c.GroupBytes))
	if int64(len(set)) <= most {
		return set, nil
	}
	return nil, doriserr.New(doriserr.ExceededLimit, "the set in column %s of the key (%s) has more than %d MB: "+
		"DELETE that key, or exclude it by comparing a key column with constants", cols[col].Name, keyText(rows, cols, row), most>>20)
}

func refuseOverflow(rows *block.Block, cols []value.Column, row, col int) error {
	before, after := cols[col].OverflowText()
	return doriserr.New(doriserr.Analysis, "%s%s%s", before, keyText(rows, cols, row), after)
}

func keyText(rows *block.Block, cols []value.Column, row int) string {
	var key []string
	for _, i := range rowset.KeyColumns(cols) {
		text := "NULL"
		if !rows.Col(i).IsNull(row) {
			text = string(value.AppendText(nil, cols[i].Type, rows.Col(i).Raw(row)))
		}
		key = append(key, text)
	}
	return strings.Join(key, ", ")
}

// KeepLowest is the Limiter for checksums. Neither the n lowest members of a union nor a sum that wraps around
// depend on what was merged before.
func KeepLowest(n uint64) Limiter {
	return Limiter{wraps: true, set: func(rows *block.Block, _ []value.Column, row, col int) ([]byte, error) {
		var set sets.Bitmap
		text := rows.Col(col).Raw(row)
		if err := set.Add(text); err != nil || set.Count() <= n {
			return text, err
		}
		return set.Slice(0, n).AppendTo(nil), nil
	}}
}

// EmitLarge is the Limiter for copies. It moves a set of more than maxBytes into an extra row of its key, and emits that
// at once. The extra row adds nothing to sums, and the key's final row replaces its other values.
func EmitLarge(maxBytes int, emit func(*block.Block) error) Limiter {
	return Limiter{set: func(rows *block.Block, cols []value.Column, row, col int) ([]byte, error) {
		if set := rows.Col(col).Raw(row); len(set) <= maxBytes {
			return set, nil
		}
		extra := block.New(value.Types(cols))
		for i, c := range cols {
			if from := rows.Col(i); c.Aggregation == value.Sum && !from.IsNull(row) {
				appendSum(extra.Col(i), from, nil)
			} else {
				extra.Col(i).AppendFrom(from, row)
			}
		}
		extra.EndRow()
		return []byte(sets.Empty), emit(extra)
	}}
}
