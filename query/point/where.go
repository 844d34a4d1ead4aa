package point

import (
	"cmp"
	"slices"
	"sort"
	"strconv"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// From is the one table of a statement.
type From struct {
	// Alias is empty if the table goes by its name.
	DB, Alias string
	Table     *meta.Table
}

// column returns the index of the column that e names, or -1.
func (f *From) column(e syntax.Expr) int {
	n, ok := e.(*syntax.Column)
	if !ok || n.Table != "" && n.Table != cmp.Or(f.Alias, f.Table.Name) || n.DB != "" && n.DB != f.DB {
		return -1
	}
	return f.Table.ColumnByName(n.Name)
}

// Condition is what is understood of a WHERE.
type Condition struct {
	// Selection has all rows that meet the condition, and maybe others.
	Selection
	// Exact says that Matches is the whole condition; Plain, that Selection is.
	Exact, Plain bool

	tests []test
}

// comparison is a part of a condition that compares a column, or for block.In a tuple of
// columns, with rows of operands.
type comparison struct {
	cols []int
	op   block.Op
	// nullSafe is <=>.
	nullSafe bool
	rows     int
	// operands has one row after the other.
	operands []syntax.Expr
}

// test is a comparison whose operands are values: distinct rows, in ascending order.
type test struct {
	cols   []int
	op     block.Op
	values *block.Block
}

// Where reads the condition of a statement over a UNIQUE KEY table. Of the parts that AND
// joins, it understands comparisons of columns with literals, BETWEEN, IN and IS NULL. loc is
// the session's time zone.
func Where(from From, cond syntax.Expr, loc *time.Location) *Condition {
	list, all := from.appendComparisons(nil, cond)
	c := &Condition{Exact: all}
	for _, part := range list {
		if !c.add(from.Table, &part, func(col *block.Column, i int) bool {
			return appendConstant(col, literalConstant(part.operands[i]), loc)
		}) {
			c.Exact = false
		}
	}
	c.selectRows(from.Table)
	return c
}

// add adds the test for a comparison, if operand can append each of its operands to a column.
func (c *Condition) add(t *meta.Table, part *comparison, operand func(col *block.Column, i int) bool) bool {
	values, width := blockOf(t, part.cols), len(part.cols)
	for i := range part.rows * width {
		if !operand(values.Col(i%width), i) {
			return false
		}
	}
	values.EndRows(part.rows)
	c.tests = append(c.tests, test{part.cols, part.op, distinct(values)})
	return true
}

var operators = map[syntax.Op]block.Op{
	syntax.Equal: block.In, syntax.NullSafeEqual: block.In, syntax.In: block.In, syntax.NotEqual: block.NotIn, syntax.NotIn: block.NotIn,
	syntax.Less: block.Less, syntax.LessEqual: block.LessEqual, syntax.Greater: block.Greater, syntax.GreaterEqual: block.GreaterEqual,
	syntax.IsNull: block.IsNull, syntax.IsNotNull: block.NotNull,
}

// appendComparisons appends the comparisons among the parts of a condition that AND joins, in
// the order of the text. all reports whether it has no other parts.
func (f *From) appendComparisons(list []comparison, cond syntax.Expr) (_ []comparison, all bool) {
	add := func(left syntax.Expr, op syntax.Op, rows ...syntax.Expr) bool {
		c, ok := f.comparison(left, op, rows)
		if ok {
			list = append(list, c)
		}
		return ok
	}
	switch e := cond.(type) {
	case *syntax.Logic:
		all = e.Op == syntax.And
		for i := 0; e.Op == syntax.And && i < len(e.Args); i++ {
			var ok bool
			list, ok = f.appendComparisons(list, e.Args[i])
			all = all && ok
		}
	case *syntax.Unary:
		all = add(e.X, e.Op)
	case *syntax.Between:
		all = !e.Not && add(e.X, syntax.GreaterEqual, e.Low) && add(e.X, syntax.LessEqual, e.High)
	case *syntax.Binary:
		if e.Op != syntax.In && e.Op != syntax.NotIn {
			all = e.Quantifier == "" && add(e.Left, e.Op, e.Right)
		} else if rows, ok := e.Right.(*syntax.Tuple); ok {
			all = add(e.Left, e.Op, rows.Items...)
		}
	}
	return list, all
}

func (f *From) comparison(left syntax.Expr, op syntax.Op, rows []syntax.Expr) (c comparison, ok bool) {
	c = comparison{op: operators[op], nullSafe: op == syntax.NullSafeEqual, rows: len(rows)}
	for _, e := range items(left) {
		col := f.column(e)
		if col < 0 || slices.Contains(c.cols, col) {
			return c, false
		}
		c.cols = append(c.cols, col)
	}
	for _, row := range rows {
		if len(items(row)) != len(c.cols) {
			return c, false
		}
		c.operands = append(c.operands, items(row)...)
	}
	for i, e := range c.operands {
		if l, ok := e.(*syntax.Literal); ok && function.IsYear(f.Table.Columns[c.cols[i%len(c.cols)]].Declared) {
			if year, short := value.FullYear(l.Value, l.Kind == syntax.String); short {
				c.operands[i] = &syntax.Literal{Span: l.Span, Kind: syntax.Integer, Value: strconv.Itoa(year)}
			}
		}
	}
	return c, c.op != 0 && c.rows <= MaxRows && (len(c.cols) == 1 || op == syntax.Equal || op == syntax.In)
}

// items are those of a tuple, or else e itself.
func items(e syntax.Expr) []syntax.Expr {
	if t, ok := e.(*syntax.Tuple); ok && len(t.Items) > 1 {
		return t.Items
	}
	return []syntax.Expr{e}
}

// Matches reports whether a row meets all that is understood. cols has the index in the
// table of each column of rows; nil stands for all of the table's.
func (c *Condition) Matches(rows *block.Block, cols []int, row int) bool {
	column := func(col int) *block.Column {
		if cols != nil {
			col = slices.Index(cols, col)
		}
		return rows.Col(col)
	}
	for i := range c.tests {
		if !c.tests[i].passes(column, row) {
			return false
		}
	}
	return true
}

func (t *test) passes(column func(int) *block.Column, row int) bool {
	if len(t.cols) == 1 {
		return (&block.Term{Op: t.op, Values: t.values}).Passes(column(t.cols[0]), row)
	}
	_, found := sort.Find(t.values.Rows(), func(i int) (order int) {
		for n := 0; n < len(t.cols) && order == 0; n++ {
			c := column(t.cols[n])
			if c.IsNull(row) {
				return -1
			}
			order = value.Compare(c.Type(), c.Raw(row), t.values.Col(n).Raw(i))
		}
		return order
	})
	return found
}

// distinct returns each row of b once, in ascending order.
func distinct(b *block.Block) *block.Block {
	if b.Rows() < 2 {
		return b
	}
	cols := block.ColumnNumbers(b.NumCols())
	return b.Gather(slices.CompactFunc(b.SortPermutation(cols), func(i, j int32) bool { return b.CompareRows(cols, int(i), int(j)) == 0 }))
}
