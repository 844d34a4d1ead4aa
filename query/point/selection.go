package point

import (
	"bytes"
	"cmp"
	"slices"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/sql/partition"
	"dorisgo/storage/pk"
	"dorisgo/value"
)

// Selection names rows by their keys. The zero value is the whole table.
type Selection struct {
	// Keys has the key columns of distinct keys. If it is nil, Range counts.
	Keys  *block.Block
	Range pk.Range

	// prefix is nil, or one row: the leading columns that all keys of Range share.
	prefix *block.Block
}

// afterNull is where the encodings of a column's values begin.
var afterNull = pk.After([]byte{0})

// Bounded reports whether s is keys, or a range with two ends.
func (s *Selection) Bounded() bool {
	return s.Keys != nil || bytes.Compare(s.Range.From, afterNull) > 0 && len(s.Range.To) > 0
}

// fixed is the number of columns in the prefix.
func (s *Selection) fixed() int {
	if s.prefix == nil {
		return 0
	}
	return s.prefix.NumCols()
}

// selectRows derives the Selection from the tests.
func (c *Condition) selectRows(t *meta.Table) {
	var used int
	if c.Keys, used = c.combinations(t, t.KeyColumns(), MaxRows); used == 0 {
		used = c.selectRange(t)
	}
	c.Plain = c.Exact && used == len(c.tests)
}

// combinations returns all values that the tests leave to some key columns, and how
// many tests say so; nil if there may be more than most.
func (c *Condition) combinations(table *meta.Table, cols []int, most int) (_ *block.Block, used int) {
	lists, listed, rows := make([]*test, 0, 4), make([]bool, len(cols)), 1
	useless := func(col int) bool { return !slices.Contains(cols, col) || listed[slices.Index(cols, col)] }
	for i := range c.tests {
		t := &c.tests[i]
		if t.op != block.In || rows*t.values.Rows() > most || slices.ContainsFunc(t.cols, useless) {
			continue
		}
		lists, rows = append(lists, t), rows*t.values.Rows()
		for _, col := range t.cols {
			listed[slices.Index(cols, col)] = true
		}
	}
	if len(lists) == 0 || slices.Contains(listed, false) {
		return nil, 0
	}
	if len(cols) == 1 {
		return lists[0].values, 1
	}
	b := blockOf(table, cols)
	for row := range rows {
		for _, t := range lists {
			for i, col := range t.cols {
				b.Col(slices.Index(cols, col)).AppendFrom(t.values.Col(i), row%t.values.Rows())
			}
			row /= t.values.Rows()
		}
		b.EndRow()
	}
	return b, len(lists)
}

// blockOf is an empty block for some columns of a table.
func blockOf(t *meta.Table, cols []int) *block.Block {
	types := make([]value.Type, len(cols))
	for i, col := range cols {
		types[i] = t.Columns[col].Type
	}
	return block.New(types)
}

// selectRange sets Range by the leading columns that have one value and the bounds of the
// next one, and returns how many tests that took.
func (c *Condition) selectRange(table *meta.Table) (used int) {
	keys := table.KeyColumns()
	for n := len(keys) - 1; n > 0 && c.prefix == nil; n-- {
		c.prefix, used = c.combinations(table, keys[:n], 1)
	}
	var prefix []byte
	if c.prefix != nil {
		prefix = c.prefix.AppendKey(nil, block.ColumnNumbers(c.fixed()), 0)
		c.narrow(prefix, pk.After(prefix))
	}
	for _, t := range c.tests {
		if t.cols[0] != keys[c.fixed()] || t.op < block.Less || t.op > block.GreaterEqual {
			continue
		}
		used++
		bound := t.values.AppendKey(slices.Clone(prefix), []int{0}, 0)
		if t.op == block.LessEqual || t.op == block.Greater {
			bound = pk.After(bound)
		}
		if t.op == block.Less || t.op == block.LessEqual {
			c.narrow(slices.Concat(prefix, afterNull), bound)
		} else {
			c.narrow(bound, nil)
		}
	}
	if r := c.Range; r.To != nil && bytes.Compare(r.From, r.To) >= 0 {
		c.Selection = Selection{Keys: blockOf(table, keys)}
	}
	return used
}

func (s *Selection) narrow(from, to []byte) {
	if bytes.Compare(from, s.Range.From) > 0 {
		s.Range.From = from
	}
	if s.Range.To == nil || to != nil && bytes.Compare(to, s.Range.To) < 0 {
		s.Range.To = to
	}
}

// share is what a selection asks of one tablet; no keys stand for the range.
type share struct {
	part   *meta.Partition
	tablet *meta.Tablet
	keys   [][]byte
}

// byTablet returns the tablets that can have rows of s.
func (s *Selection) byTablet(t *meta.Table) (shares []share) {
	keys := t.KeyColumns()
	hashed, parted := positions(keys, t.DistCols), positions(keys, t.Partitioning.Columns)
	if s.Keys != nil {
		return s.keyShares(t, hashed, parted)
	}
	leading := t.Partitioned() && slices.Equal(parted, block.ColumnNumbers(len(parted)))
	for _, part := range t.Partitions {
		if leading && !part.Meets(meta.Span{From: string(s.Range.From), To: cmp.Or(string(s.Range.To), meta.MaxKey)}) {
			continue
		}
		tablets := part.Tablets
		if slices.Max(hashed) < s.fixed() {
			tablets = tablets[s.prefix.Bucket(hashed, len(tablets), 0):][:1]
		}
		for _, tablet := range tablets {
			shares = append(shares, share{part: part, tablet: tablet})
		}
	}
	return shares
}

func (s *Selection) keyShares(t *meta.Table, hashed, parted []int) (shares []share) {
	l, cols, at := partition.NewLocator(t, t.Epoch), block.ColumnNumbers(s.Keys.NumCols()), map[*meta.Tablet]int{}
	l.Columns = parted
	for row := range s.Keys.Rows() {
		part := l.Find(s.Keys, row)
		if part == nil {
			continue
		}
		tablet := part.Tablets[s.Keys.Bucket(hashed, len(part.Tablets), row)]
		i, ok := at[tablet]
		if !ok {
			i, at[tablet] = len(shares), len(shares)
			shares = append(shares, share{part: part, tablet: tablet})
		}
		shares[i].keys = append(shares[i].keys, s.Keys.AppendKey(nil, cols, row))
	}
	return shares
}

// positions are the places of some columns in the key.
func positions(keys, cols []int) []int {
	out := make([]int, len(cols))
	for i, col := range cols {
		out[i] = slices.Index(keys, col)
	}
	return out
}
