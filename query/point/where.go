package point

import (
	"bytes"
	"slices"
	"time"

	"dorisgo/block"
	"dorisgo/sql/token"
	"dorisgo/storage/pk"
	"dorisgo/value"
)

// Condition is what is understood of a WHERE.
type Condition struct {
	// Selection has all rows that meet the condition, and maybe others.
	Selection
	// Exact says that Matches is the whole condition; Plain, that Selection is.
	Exact, Plain bool

	tests []test
}

// test compares a column, or for block.In a tuple of columns, with literals.
type test struct {
	cols []int
	op   block.Op
	// values are the literals, distinct and ascending; keys are their encodings.
	values *block.Block
	keys   [][]byte
}

var operators = []struct {
	signs string
	op    block.Op
}{
	{"=", block.In}, {"<=>", block.In}, {"<>", block.NotIn}, {"!=", block.NotIn},
	{"<=", block.LessEqual}, {">=", block.GreaterEqual}, {"<", block.Less}, {">", block.Greater},
}

// Where reads the text behind the WHERE of a statement over a UNIQUE KEY table. Of the
// parts that AND joins, it understands comparisons of columns with literals, BETWEEN, IN
// and IS NULL. loc is the session's time zone.
func Where(from From, cond []byte, loc *time.Location) *Condition {
	p := whereParser{scanner: scan(cond), from: from, loc: loc}
	if !p.conjunction(0) || !p.ended() {
		return &Condition{}
	}
	c := &Condition{tests: p.tests, Exact: !p.skipped}
	used := c.selectKeys(from.Table)
	if used == 0 {
		used = c.selectRange(from.Table)
	}
	c.Plain = c.Exact && used == len(c.tests)
	return c
}

// Matches reports whether a row meets all that is understood. cols has the index in the
// table of each column of rows; nil stands for all of the table's.
func (c *Condition) Matches(rows *block.Block, cols []int, row int) bool {
	key := make([]byte, 0, 64)
	for i := range c.tests {
		t, null := &c.tests[i], false
		key = key[:0]
		for _, col := range t.cols {
			if cols != nil {
				col = slices.Index(cols, col)
			}
			null = null || rows.Col(col).IsNull(row)
			key = pk.AppendKey(key, rows, []int{col}, row)
		}
		if null != (t.op == block.IsNull) || !t.admits(key) {
			return false
		}
	}
	return true
}

func (t *test) admits(key []byte) bool {
	smaller, found := slices.BinarySearchFunc(t.keys, key, bytes.Compare)
	switch t.op {
	case block.In:
		return found
	case block.NotIn:
		return !found
	case block.Less:
		return smaller == 0 && !found
	case block.LessEqual:
		return smaller == 0
	case block.Greater:
		return smaller > 0
	case block.GreaterEqual:
		return smaller > 0 || found
	}
	return true
}

// maxDepth bounds the parentheses that are looked into.
const maxDepth = 16

type whereParser struct {
	scanner
	from    From
	loc     *time.Location
	tests   []test
	skipped bool
	// loose takes literals that are not values of their columns.
	loose bool
}

// conjunction takes parts up to the end or a closing parenthesis. It fails unless it is
// sure that AND joins them.
func (p *whereParser) conjunction(depth int) bool {
	for {
		ok := p.try(p.comparison) ||
			p.try(func() bool { return depth < maxDepth && p.sign("(") && p.conjunction(depth+1) && p.sign(")") }) ||
			p.skip()
		if !ok || !p.word("AND") {
			return ok
		}
	}
}

// try undoes take unless it took a whole part.
func (p *whereParser) try(take func() bool) bool {
	before := *p
	if take() && (p.ended() || p.at("AND") || p.atSign(")")) {
		return true
	}
	*p = before
	return false
}

// skip passes over a part that is not understood.
func (p *whereParser) skip() bool {
	p.skipped = true
	for depth, betweens := 0, 0; !p.ended(); p.next() {
		switch {
		case p.atSign("("):
			depth++
		case p.atSign(")"):
			if depth--; depth < 0 {
				return true
			}
		case depth > 0:
		case p.at("OR", "XOR", "CASE", "SELECT", "INTERVAL"), p.atSign("|:,[{"), p.tok.Kind == token.Unterminated:
			return false // it binds less than AND, or may enclose one
		case p.at("BETWEEN"):
			betweens++
		case p.at("AND"):
			if betweens--; betweens < 0 {
				return true
			}
		}
	}
	return true
}

func (p *whereParser) comparison() bool {
	var cols []int
	tuple := p.sign("(")
	for more := true; more; more = tuple && p.sign(",") {
		name, ok := p.path()
		col := p.from.column(name)
		if !ok || col < 0 || slices.Contains(cols, col) {
			return false
		}
		cols = append(cols, col)
	}
	switch {
	case tuple && !p.sign(")"):
		return false
	case p.word("IN"):
		return p.sign("(") && p.values(cols, block.In, MaxRows) && p.sign(")")
	case len(cols) > 1:
		return p.sign("=") && p.values(cols, block.In, 1)
	case p.word("NOT"):
		return p.word("IN") && p.sign("(") && p.values(cols, block.NotIn, MaxRows) && p.sign(")")
	case p.word("BETWEEN"):
		return p.values(cols, block.GreaterEqual, 1) && p.word("AND") && p.values(cols, block.LessEqual, 1)
	case p.word("IS"):
		t := test{cols: cols, op: block.IsNull}
		if p.word("NOT") {
			t.op = block.NotNull
		}
		p.tests = append(p.tests, t)
		return p.word("NULL")
	}
	if p.loose && p.try(func() bool { return p.sign("<=>") && p.looseNull(cols) }) {
		return true
	}
	for _, o := range operators {
		if p.sign(o.signs) {
			return p.values(cols, o.op, 1)
		}
	}
	return false
}

// values takes a list of literals, or of tuples, and adds their test.
func (p *whereParser) values(cols []int, op block.Op, most int) bool {
	if p.loose && len(cols) == 1 {
		return p.looseValues(cols[0], op, most)
	}
	types := make([]value.Type, len(cols))
	for i, col := range cols {
		types[i] = p.from.Table.Columns[col].Type
	}
	b := block.New(types)
	for more := true; more; more = b.Rows() < most && p.sign(",") {
		tuple := p.sign("(")
		for i := range cols {
			if i > 0 && !(tuple && p.sign(",")) || !p.literal(b.Col(i), p.loc) {
				return false
			}
		}
		if tuple && !p.sign(")") {
			return false
		}
		b.EndRow()
	}
	p.add(cols, op, b)
	return true
}

// add adds the test of some columns against the rows of b.
func (p *whereParser) add(cols []int, op block.Op, b *block.Block) {
	all := upTo(len(cols))
	if b.Rows() > 1 {
		b = b.Gather(distinct(b, all))
	}
	t := test{cols: cols, op: op, values: b, keys: make([][]byte, b.Rows())}
	for row := range t.keys {
		t.keys[row] = pk.AppendKey(nil, b, all, row)
	}
	p.tests = append(p.tests, t)
}

// distinct returns one row for each value of some columns, in their order.
func distinct(b *block.Block, cols []int) []int32 {
	return slices.CompactFunc(b.SortPermutation(cols), func(i, j int32) bool { return b.CompareRows(cols, int(i), int(j)) == 0 })
}

// upTo returns 0, 1, … n-1.
func upTo(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	return all
}
