package point

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/token"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// Plan is what all statements of one shape over one definition of a table share.
type Plan struct {
	From
	// cols are the indexes in the table of the columns that are read, the key's first.
	// Items and order name columns by their place in it.
	cols   []int
	keys   int // how many of cols are the key's
	stored []value.Column
	wire   []*bepb.ColumnDesc
	// storedTypes are the types of stored.
	storedTypes []value.Type

	items               []item
	types               []value.Type
	order               []sortKey
	distinct, aggregate bool
}

// item is a column of the result.
type item struct {
	// name is what ORDER BY may call it.
	name string
	fn   function
	// col is -1 for count(*), and for a constant, which is number.
	col    int
	number int64
}

type function uint8

const (
	itself function = iota
	count
	sum
	least
	greatest
)

var functions = map[string]function{"count": count, "sum": sum, "min": least, "max": greatest}

type sortKey struct {
	col        int
	descending bool
}

// Compile plans a statement whose WHERE is c. It returns nil if the statement needs the
// general path. The plan may be used only if it Agrees with that.
func Compile(st *Statement, from From, c *Condition) *Plan {
	p := &Plan{From: from, cols: from.Table.KeyColumns()}
	p.keys = len(p.cols)
	if !c.Exact || !p.selectList(scan(st.list)) || !p.orderBy(scan(st.order)) {
		return nil
	}
	for _, t := range c.tests {
		for _, col := range t.cols {
			p.read(col)
		}
	}
	all := from.Table.Stored()
	for _, col := range p.cols {
		if !all[col].Key && !all[col].RowStore {
			return nil // files are read by queries that wait for their turn
		}
		p.stored = append(p.stored, all[col])
	}
	p.wire, p.storedTypes = schema.ToPB(p.stored), value.Types(p.stored)
	return p
}

// Agrees reports whether the general path understands the select list in the same way.
func (p *Plan) Agrees(tr *translate.Translated) bool {
	if len(tr.Tables) != 1 || tr.Tables[0].Table != p.Table || len(tr.Columns) != len(p.items) {
		return false
	}
	for i, it := range p.items {
		if c := &tr.Columns[i]; c.Type != p.types[i] || it.fn == itself && it.col >= 0 && c.OrgName != p.stored[it.col].Name {
			return false
		}
	}
	return true
}

// read returns the place of a column of the table among those that are read.
func (p *Plan) read(col int) int {
	if !slices.Contains(p.cols, col) {
		p.cols = append(p.cols, col)
	}
	return slices.Index(p.cols, col)
}

func (p *Plan) typeOf(col int) value.Type { return p.Table.Columns[p.cols[col]].Type }

// sortable leaves out the types whose equal values may look different, as 0 and -0 do, and
// those without an order.
func (p *Plan) sortable(col int) bool {
	t := p.typeOf(col)
	return t.Kind != value.Float && t.Kind != value.Double && t.Kind != value.JSON && !t.IsNested()
}

func (p *Plan) selectList(s scanner) bool {
	p.distinct = s.word("DISTINCT")
	for more := true; more; more = s.sign(",") {
		if !p.item(&s) {
			return false
		}
	}
	p.aggregate = p.items[0].fn != itself
	for _, it := range p.items {
		typ, ok := p.resultType(it)
		if !ok || p.aggregate != (it.fn != itself) {
			return false
		}
		p.types = append(p.types, typ)
	}
	return s.ended() && !(p.distinct && p.aggregate)
}

func (p *Plan) item(s *scanner) bool {
	it := item{col: -1}
	if s.tok.Kind == token.Word && s.lex.Peek().Is(s.lex.Src, '(') {
		if it.fn = functions[strings.ToLower(string(s.text()))]; it.fn == itself {
			return false
		}
		s.next()
		s.next()
	}
	if n, err := strconv.ParseInt(string(s.text()), 10, 32); err == nil {
		it.number = n
		s.next()
	} else if it.fn != count || !s.sign("*") {
		name, ok := s.path()
		if ok && name[0] == "" && it.fn == itself {
			for _, c := range p.Table.Visible() {
				p.items = append(p.items, item{name: c.Name, col: p.read(p.column(path{c.Name}))})
			}
			return true
		}
		col := p.column(name)
		if !ok || col < 0 {
			return false
		}
		it.name, it.col = name[0], p.read(col)
	}
	if it.fn != itself && !s.sign(")") {
		return false
	}
	if alias := s.alias(); alias != "" {
		it.name = alias
	}
	p.items = append(p.items, it)
	return true
}

// summableDigits is the precision up to which no sum of shortRows numbers overflows.
const summableDigits = 30

func (p *Plan) resultType(it item) (_ value.Type, ok bool) {
	switch {
	case it.fn == count:
		return value.Type{Kind: value.BigInt}, true
	case it.col < 0:
		return value.Type{Kind: value.Int}, it.fn == itself && !p.distinct
	case it.fn != sum:
		return p.typeOf(it.col), it.fn == itself && !p.distinct || p.sortable(it.col)
	}
	switch t := p.typeOf(it.col); t.Kind {
	case value.Boolean, value.TinyInt, value.SmallInt, value.Int:
		return value.Type{Kind: value.BigInt}, true
	case value.BigInt:
		return value.Type{Kind: value.LargeInt}, true
	case value.Decimal:
		return value.Type{Kind: value.Decimal, Precision: value.MaxDecimalPrecision, Scale: t.Scale}, t.Precision <= summableDigits
	}
	return value.Type{}, false
}

func (p *Plan) orderBy(s scanner) bool {
	if s.ended() {
		return true
	}
	if p.aggregate || !s.word("ORDER") || !s.word("BY") {
		return false
	}
	for more := true; more; more = s.sign(",") {
		col := p.sortColumn(&s)
		if col < 0 || !p.sortable(col) || p.distinct && !slices.ContainsFunc(p.items, func(it item) bool { return it.col == col }) {
			return false
		}
		p.order = append(p.order, sortKey{col, !s.word("ASC") && s.word("DESC")})
	}
	return s.ended()
}

// sortColumn takes a position in the select list, a name in it, or a column; else -1.
func (p *Plan) sortColumn(s *scanner) int {
	if n, err := strconv.Atoi(string(s.text())); err == nil && 1 <= n && n <= len(p.items) {
		s.next()
		return p.items[n-1].col
	}
	name, ok := s.path()
	if !ok || name[0] == "" {
		return -1
	}
	if i := slices.IndexFunc(p.items, func(it item) bool { return strings.EqualFold(it.name, name[0]) }); i >= 0 && name[1] == "" {
		return p.items[i].col
	}
	if col := p.column(name); col >= 0 {
		return p.read(col)
	}
	return -1
}
