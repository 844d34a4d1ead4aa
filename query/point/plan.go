package point

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
	"dorisgo/sql/translate"
	"dorisgo/value"
)

// Plan is what all statements of one shape over one definition of a table share.
type Plan struct {
	From
	// Lock is FOR UPDATE or its like.
	Lock bool
	// List is set if the select list has expressions. It is the statement without its other clauses, which the
	// caller computes for the rows of Query.Result. Those then have the columns of Read.
	List *syntax.Select

	// where are the parts of WHERE, without operands: those are the literals of each statement.
	where []comparison
	// offsetFirst is LIMIT offset, rows.
	offsetFirst bool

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
	fn   itemFunc
	// col is -1 for count(*), and for a constant, which is number.
	col    int
	number int64
}

type itemFunc uint8

const (
	itself itemFunc = iota
	count
	sum
	least
	greatest
)

var functions = map[string]itemFunc{"count": count, "sum": sum, "min": least, "max": greatest}

type sortKey struct {
	col        int
	descending bool
}

// Parse returns the tree of a statement for Compile, or nil if it does not parse as a query.
func Parse(sql string, noBackslash bool) syntax.Query {
	q, err := syntax.ParseQuery(sql, noBackslash)
	if err != nil {
		return nil
	}
	return q
}

// Compile plans the shape of st, whose tree is q. db is the session's database. It returns nil
// if the shape needs the general path. The plan may be used only if it Agrees with that.
func Compile(q syntax.Query, st *Statement, db string, catalog translate.Catalog) *Plan {
	sel, name := simpleSelect(q)
	if name == nil {
		return nil
	}
	from := From{DB: cmp.Or(name.DB, db), Alias: name.Alias}
	from.Table, _ = catalog.Table(from.DB, name.Name)
	if from.Table == nil || !slices.ContainsFunc(from.Table.Stored(), func(c value.Column) bool { return c.RowStore }) {
		return nil
	}
	p := &Plan{From: from, Lock: sel.Lock, cols: from.Table.KeyColumns(), distinct: sel.Distinct}
	p.keys = len(p.cols)
	if plain := p.selectList(sel.Items); !plain && !p.computedList(sel) || !p.orderBy(sel.OrderBy) || !p.whereAndLimit(sel, st) {
		return nil
	}
	all := from.Table.Stored()
	for _, col := range p.cols {
		if !all[col].Key && !all[col].RowStore {
			return nil // files are read by queries that wait for a slot
		}
		p.stored = append(p.stored, all[col])
	}
	p.wire, p.storedTypes = schema.ToPB(p.stored), value.Types(p.stored)
	if p.List != nil {
		p.items, p.types = make([]item, len(p.cols)), p.storedTypes
		for i := range p.items {
			p.items[i].col = i
		}
	}
	return p
}

// simpleSelect recognizes a SELECT from one whole table, without clauses that a Plan lacks. It returns
// no table for anything else.
func simpleSelect(q syntax.Query) (*syntax.Select, *syntax.TableName) {
	s, ok := q.(*syntax.Select)
	if !ok || len(s.From) != 1 || s.With != nil || s.GroupBy != nil || s.Having != nil || s.Qualify != nil || s.Windows != nil || s.Outfile != nil {
		return nil, nil
	}
	if name, ok := s.From[0].(*syntax.TableName); ok && name.Partitions == nil && name.Tablets == nil {
		return s, name
	}
	return nil, nil
}

// whereAndLimit reports whether the operands of WHERE and LIMIT are the literals of st, to the
// letter. Only then do the literals of another statement of the shape stand for them.
func (p *Plan) whereAndLimit(sel *syntax.Select, st *Statement) bool {
	var operands []syntax.Expr
	where, all := p.appendComparisons(nil, sel.Where)
	for i, c := range where {
		for _, col := range c.cols {
			p.read(col)
			all = all && !function.IsYear(p.Table.Columns[col].Declared) // another statement of the shape may have a short year
		}
		operands, where[i].operands = append(operands, c.operands...), nil
	}
	p.where, p.offsetFirst = where, sel.Offset != nil && sel.Limit != nil && sel.Offset.Source().Pos < sel.Limit.Source().Pos
	switch {
	case p.offsetFirst:
		operands = append(operands, sel.Offset, sel.Limit)
	case sel.Limit != nil && sel.Offset != nil:
		operands = append(operands, sel.Limit, sel.Offset)
	case sel.Limit != nil:
		operands = append(operands, sel.Limit)
	}
	l := st.readLiterals()
	for _, e := range operands {
		if t := nextSigned(&l); string(st.literals[t.Pos:t.End]) != e.Source().Text {
			return false
		}
	}
	return all && l.Next().Kind == token.EOF
}

// Agrees reports whether the general path understands the select list in the same way.
func (p *Plan) Agrees(tr *translate.Translated) bool {
	if len(tr.Tables) != 1 || tr.Tables[0].Table != p.Table {
		return false
	}
	if p.List != nil || len(tr.Columns) != len(p.items) {
		return p.List != nil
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
// those without an order, or with another than that of their values.
func (p *Plan) sortable(col int) bool {
	t := p.typeOf(col)
	return t.Kind != value.Float && t.Kind != value.Double && !t.IsJSON() && !t.IsNested() && !t.IsSet() &&
		!function.IsEnumerated(p.Table.Columns[p.cols[col]].Declared)
}

func (p *Plan) selectList(items []*syntax.Item) bool {
	for _, it := range items {
		if !p.item(it) {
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
	return !p.distinct || !p.aggregate
}

// computedList makes the select list the plan's List, and reads all columns that it may name. Its items serve only for ORDER BY.
func (p *Plan) computedList(sel *syntax.Select) bool {
	p.items, p.aggregate = nil, false
	for _, it := range sel.Items {
		switch it.Expr.(type) {
		case *syntax.Star, *syntax.Column:
			if !p.item(it) {
				return false
			}
		default:
			p.items = append(p.items, item{name: cmp.Or(it.Alias, it.Text), col: -1})
		}
	}
	p.List = &syntax.Select{Items: sel.Items, From: sel.From}
	for i, c := range p.Table.Columns {
		if syntax.MayName(p.List, c.Name) {
			p.read(i)
		}
	}
	overRows := func(c *syntax.Call) bool { return c.Over != nil || aggregate.Is(c.Name) }
	return !sel.Distinct && !syntax.Contains(p.List, overRows) && !syntax.Contains[*syntax.Subquery](p.List, nil)
}

func (p *Plan) item(written *syntax.Item) bool {
	it, e := item{name: written.Alias, col: -1}, written.Expr
	if call, ok := e.(*syntax.Call); ok {
		if it.fn = functions[call.Name]; it.fn == itself || call.Distinct || call.Over != nil || len(call.Args) != 1 && !call.Star {
			return false
		}
		if call.Star {
			p.items = append(p.items, it)
			return true
		}
		e = call.Args[0]
	}
	switch e := e.(type) {
	case *syntax.Star:
		for _, c := range p.Table.Visible() {
			p.items = append(p.items, item{name: c.Name, col: p.read(p.column(&syntax.Column{Name: c.Name}))})
		}
		return e.Except == nil
	case *syntax.Column:
		col := p.column(e)
		if col < 0 {
			return false
		}
		it.name, it.col = cmp.Or(it.name, e.Name), p.read(col)
	default:
		var ok bool
		if it.number, ok = smallInteger(e); !ok {
			return false
		}
	}
	p.items = append(p.items, it)
	return true
}

// smallInteger is the value of a literal of type INT.
func smallInteger(e syntax.Expr) (int64, bool) {
	l, ok := e.(*syntax.Literal)
	if !ok || l.Kind != syntax.Integer {
		return 0, false
	}
	n, err := strconv.ParseInt(l.Value, 10, 32)
	return n, err == nil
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

func (p *Plan) orderBy(order []syntax.Order) bool {
	for _, o := range order {
		col := p.sortColumn(o.Expr)
		if col < 0 || p.aggregate || o.NullsFirst == o.Desc || !p.sortable(col) ||
			p.distinct && !slices.ContainsFunc(p.items, func(it item) bool { return it.col == col }) {
			return false
		}
		p.order = append(p.order, sortKey{col, o.Desc})
	}
	return true
}

// sortColumn resolves a position in the select list, a name in it, or a column; else it is -1.
func (p *Plan) sortColumn(e syntax.Expr) int {
	if n, ok := smallInteger(e); ok && 1 <= n && int(n) <= len(p.items) {
		return p.items[n-1].col
	}
	if name, ok := e.(*syntax.Column); ok && name.Table == "" {
		if i := slices.IndexFunc(p.items, func(it item) bool { return strings.EqualFold(it.name, name.Name) }); i >= 0 {
			return p.items[i].col
		}
	}
	if col := p.column(e); col >= 0 {
		return p.read(col)
	}
	return -1
}
