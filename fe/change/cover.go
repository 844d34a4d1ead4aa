package change

import (
	"maps"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

const (
	// coverColumns bounds the columns that a Cover tests, which every scan must read until the rows are gone.
	coverColumns = 8
	// A Cover lists at most so many values of a column, and so many bytes.
	coverValues, coverBytes = 4096, 48 << 10
	// coverTuples bounds the hashes of Removed, so that they take at most half of a table's removals.
	coverTuples = txn.MaxRemovalBytes / 8
)

// Cover finds a predicate that matches all rows that it is given, and few others.
type Cover struct {
	// Rows counts the rows so far.
	Rows    int64
	columns []coveredColumn
	// tuple are the columns of Removed, and hashes those of the rows' values in them, or nil once they are too many.
	tuple  []value.Column
	hashes map[int32]bool
}

// coveredColumn has the values that a column has had so far.
type coveredColumn struct {
	column value.Column
	nulls  int64
	// listed is nil once the values are too many. seen has their bytes.
	listed *block.Block
	seen   map[string]bool
	// least and greatest have one row, or are nil before the first value.
	least, greatest *block.Block
}

// NewCover prefers the columns that choose the partition, and those that the condition of the DELETE names.
func NewCover(t *meta.Table, where syntax.Expr) *Cover {
	var preferred, others []coveredColumn
	for i, c := range t.Visible() {
		typ, stored := c.Type, c.Stored()
		// A predicate meets the rows of an AGGREGATE KEY table before they are aggregated.
		if typ.Kind == value.Float || typ.Kind == value.Double || typ.IsJSON() || typ.IsNested() || typ.IsSet() || t.Keys == meta.AggregateKeys && !c.Key {
			continue
		}
		if slices.Contains(t.Partitioning.Columns, i) || syntax.MayName(where, c.Name) {
			preferred = append(preferred, coveredColumn{column: stored})
		} else {
			others = append(others, coveredColumn{column: stored})
		}
	}
	all := slices.Concat(preferred, others)
	return &Cover{columns: all[:min(len(all), coverColumns)], tuple: decidingColumns(t, where), hashes: map[int32]bool{}}
}

// decidingColumns tell whether a row that is sent again has matched a condition. They are those that the condition
// names, or all that such a row has as it is stored, if the condition also names another.
func decidingColumns(t *meta.Table, where syntax.Expr) []value.Column {
	var named, all []value.Column
	namesOther := false
	for _, c := range t.Visible() {
		if c.Varies() || c.Type.IsSet() || t.Keys == meta.AggregateKeys && !c.Key {
			namesOther = namesOther || syntax.MayName(where, c.Name)
			continue
		}
		all = append(all, c.Stored())
		if syntax.MayName(where, c.Name) {
			named = append(named, c.Stored())
		}
	}
	if namesOther {
		return all
	}
	return named
}

// Names are those of the columns that Add takes. There may be none.
func (c *Cover) Names() (names []string) {
	for _, col := range c.columns {
		names = append(names, col.column.Name)
	}
	for _, col := range c.tuple {
		names = append(names, col.Name)
	}
	return names
}

// Add makes the predicate match some more rows. It never fails.
func (c *Cover) Add(rows *block.Block) error {
	for i := range c.columns {
		for row := range rows.Rows() {
			c.columns[i].add(rows.Col(i), row)
		}
	}
	for row := 0; row < rows.Rows() && c.hashes != nil; row++ {
		c.hashes[rows.TupleHash(row, len(c.columns))] = true
		if len(c.hashes) > coverTuples {
			c.hashes = nil
		}
	}
	c.Rows += int64(rows.Rows())
	return nil
}

// Removed separates the rows that the Cover was given from the others under its Predicate, so that a retry of a request
// does not store those others again (txn.Removal). It is nil if there are too many different rows for that.
func (c *Cover) Removed() block.Predicate {
	if len(c.tuple) == 0 || len(c.hashes) == 0 {
		return nil
	}
	return block.InTuples(c.tuple, slices.Sorted(maps.Keys(c.hashes)))
}

func (c *coveredColumn) add(from *block.Column, row int) {
	if from.IsNull(row) {
		c.nulls++
		return
	}
	typ, raw := c.column.Type, from.Raw(row)
	appended := func(b *block.Block) *block.Block {
		b.Col(0).AppendFrom(from, row)
		b.EndRow()
		return b
	}
	if c.least == nil {
		c.listed, c.seen = c.empty(), map[string]bool{}
	}
	if c.least == nil || value.Compare(typ, raw, c.least.Col(0).Raw(0)) < 0 {
		c.least = appended(c.empty())
	}
	if c.greatest == nil || value.Compare(typ, raw, c.greatest.Col(0).Raw(0)) > 0 {
		c.greatest = appended(c.empty())
	}
	switch {
	case c.listed == nil || c.seen[string(raw)]:
	case c.listed.Rows() == coverValues || c.listed.Bytes()+len(raw) > coverBytes:
		c.listed, c.seen = nil, nil
	default:
		c.seen[string(raw)] = true
		appended(c.listed)
	}
}

// mayLackLocalTime reports whether the column has an instant that some zones put outside the calendar, so that no literal could name it.
func (c *coveredColumn) mayLackLocalTime() bool {
	day := (24 * time.Hour).Microseconds()
	return c.column.Type.IsInstant() && (c.least.Col(0).Int64(0) < value.MinDateTime+day || c.greatest.Col(0).Int64(0) > value.MaxDateTime-day)
}

func (c *coveredColumn) empty() *block.Block { return block.New([]value.Type{c.column.Type}) }

// Predicate has about maxBytes at most, and is nil if it would match all rows. Its lists are not sorted.
// It has no range of texts, whose bounds the frontends' log would keep in clear.
func (c *Cover) Predicate(maxBytes int) (p block.Predicate) {
	for _, col := range c.columns {
		term := func(op block.Op, values *block.Block) {
			p = append(p, block.Term{Column: col.column, Op: op, Values: values})
		}
		switch {
		case col.nulls == c.Rows:
			term(block.IsNull, col.empty())
		case col.nulls > 0, col.mayLackLocalTime():
		case col.listed != nil && col.listed.Bytes() <= maxBytes:
			maxBytes -= col.listed.Bytes()
			term(block.In, col.listed)
		case !col.column.Type.IsVar():
			term(block.GreaterEqual, col.least)
			term(block.LessEqual, col.greatest)
		}
	}
	return p
}
