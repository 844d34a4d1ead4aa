package tablescan

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/value"
)

// The engine decompresses and decodes each row that it reads of a file. A Reader that has the columns cached is
// several times as fast, as long as it need not expand their texts or convert their numbers.

const (
	// maxDictionary is the largest dictionary by which the engine groups.
	maxDictionary = 19_999
	fewColumns    = 4
)

func worthKeeping(dictionary *block.Column) bool {
	return dictionary != nil && dictionary.Len() <= maxDictionary
}

// suitsCoded reports whether ReadCoded gives the rows of some row groups as they are cached, and the cache has room for them.
func (s *Scan) suitsCoded(ctx context.Context, groups []*Unit, q Query) (bool, error) {
	var rows, amongDead int64
	for _, u := range groups {
		rows += int64(u.Rows)
		if u.source.deadCount() > 0 {
			amongDead += int64(u.Rows)
		}
	}
	slow := func(u *Unit) bool { return slices.ContainsFunc(u.source.layout.columns, column.slow) }
	wide := slices.ContainsFunc(s.Columns, func(c value.Column) bool { return c.Type.Width() > 8 })
	// Dropping dead rows costs the engine as much as reading a few columns of any kind.
	pays := q.Blocking && !wide || 2*amongDead > rows && len(s.Columns) <= fewColumns
	if !pays || s.Words != nil || slices.ContainsFunc(groups, slow) {
		return false, nil
	}
	u, bytes := slices.MaxFunc(groups, func(a, b *Unit) int { return a.Rows - b.Rows }), int64(0)
	for i, c := range s.Columns {
		if c.Type.IsVar() {
			dictionary, err := u.Dictionary(ctx, i)
			if !worthKeeping(dictionary) {
				return false, err
			}
		}
	}
	for i := range s.Columns {
		v, err := u.Vector(ctx, i)
		if err != nil {
			return false, err
		}
		bytes += int64(v.MemSize())
	}
	return bytes*rows/int64(u.Rows) <= s.cache.limit()/4*3, nil
}

// Coded has rows in which a column i may be a dictionary. Then Codes[i] is not empty, and has each row's place in it.
type Coded struct {
	Rows  block.Block
	Codes [][]int32
}

// ReadCoded is ReadColumns that keeps small dictionaries, and caches all that it reads.
func (r *Reader) ReadCoded(ctx context.Context, u *Unit, out *Coded, columns []int) error {
	rows, err := r.Select(ctx, u)
	types := make([]value.Type, len(columns))
	for i, column := range columns {
		types[i] = r.scan.Columns[column].Type
	}
	out.Rows.Reuse(types)
	if len(rows) == 0 {
		return err
	}
	out.Codes = slices.Grow(out.Codes[:0], len(columns))[:len(columns)]
	for i, column := range columns {
		v, err := u.Vector(ctx, column)
		if err != nil {
			return err
		}
		out.set(i, v, rows)
	}
	out.Rows.EndRows(len(rows))
	return nil
}

func (c *Coded) set(i int, v *vector.Vector, rows []int32) {
	if dictionary := v.Dictionary(); worthKeeping(dictionary) {
		c.Rows.Col(i).AppendColumn(dictionary)
		c.Codes[i] = v.Codes(c.Codes[i], rows)
		return
	}
	v.Gather(c.Rows.Col(i), rows)
	c.Codes[i] = c.Codes[i][:0]
}
