package translate

import (
	"slices"
	"strconv"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
)

// union joins the arms, by whichever operator, and gives their columns one type each.
func (b *binder) union(u *syntax.SetOp, parent *scope) *logical.Query {
	sc := newScope(parent)
	q := sc.Query
	q.With = b.withs(u.With, sc)
	left := b.query(u.Left, sc)
	right := b.query(u.Right, sc)
	if len(left.Items) != len(right.Items) {
		panic(bailout{unevenArms()})
	}
	q.Op = string(u.Op)
	if u.All {
		q.Op += " ALL"
	}
	q.Arms, q.Exploded = []*logical.Query{left, right}, left.Exploded || right.Exploded
	q.Items, q.Width = make([]logical.Item, len(left.Items)), len(left.Items)
	for i := range q.Items {
		l, r := &left.Items[i], &right.Items[i]
		q.Items[i] = logical.Item{
			Value: function.Value{Node: logical.SetColumn(i), Null: l.Null && r.Null, Declared: l.Declared && r.Declared},
			Name:  l.Name, Named: l.Named, Generated: l.Generated,
		}
		q.Unify(i)
	}
	sc.mode = noAlias
	b.orderLimit(&u.Clauses, sc, q)
	return q
}

func unevenArms() error {
	return doriserr.New(doriserr.Analysis, "The used SELECT statements have a different number of columns")
}

// values translates VALUES (1, 'a'), (2, 'b') as a query. Its columns are column_0,
// column_1, ..., of the type that all rows can take.
func (b *binder) values(v *syntax.Values, parent *scope) *logical.Query {
	sc := newScope(parent)
	q := sc.Query
	q.With = b.withs(v.With, sc)
	cols := make([][]function.Value, len(v.Rows[0]))
	if len(cols) == 0 {
		panic(refusal(doriserr.Analysis, "VALUES needs a column"))
	}
	for i, r := range v.Rows {
		if len(r) != len(cols) {
			panic(refusal(doriserr.Analysis, "Column count doesn't match value count at row %d", i+1))
		}
		row := b.exprs(r, sc)
		for c := range cols {
			cols[c] = append(slices.Grow(cols[c], len(v.Rows)-i), row[c])
		}
		b.args = b.args[:len(b.args)-len(row)] // they are arguments of nothing
	}
	src := &logical.Source{Ident: expr.Ident(b.tree.NewName("__d"))}
	var nodes [][]*expr.Node
	for c, vals := range cols {
		// An origin gets a column only if the statement needs it.
		o := function.ChosenOrigin(vals, func(instants []*expr.Node) *expr.Node {
			nodes = append(nodes, instants)
			q.From = valuesTable(nodes, src)
			return (&logical.Column{Source: src, Ident: columnIdent(len(nodes) - 1), Type: function.AnInstant}).Value().Node
		})
		col := &logical.Column{Source: src, Name: "column_" + strconv.Itoa(c), Ident: columnIdent(c), Type: function.Unify(vals).Type}
		nodes, src.Columns = append(nodes, function.NodesOf(vals)), append(src.Columns, col)
		q.Items = append(q.Items, logical.Item{Value: col.Value().WithOrigin(o), Name: col.Name, Named: true})
	}
	check(sc.Add(src))
	q.From = valuesTable(nodes, src)
	b.orderLimit(&v.Clauses, sc, q)
	return q
}

// valuesTable is the engine's VALUES for some columns.
func valuesTable(cols [][]*expr.Node, src *logical.Source) *expr.Node {
	rows, names := make([]*expr.Node, len(cols[0])), make([]*expr.Node, len(cols))
	for i := range rows {
		row := make([]*expr.Node, len(cols))
		for c := range cols {
			row[c] = cols[c][i]
		}
		rows[i] = expr.SQL("($1)", row)
	}
	for c := range names {
		names[c] = columnIdent(c)
	}
	return expr.SQL("(VALUES $1) AS $2($3)", rows, src.Ident, names)
}

// columnIdent is what the engine calls a column of a subquery.
func columnIdent(i int) *expr.Node { return expr.Ident("c" + strconv.Itoa(i)) }
