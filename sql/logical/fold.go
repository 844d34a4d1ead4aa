package logical

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/printer"
	"dorisgo/sql/ranges"
	"dorisgo/value"
)

// Constants are folded by the engine itself, from the SQL that the statement has for them, so no function
// is implemented twice. The statement then gets their values, and backends need not compute them again.

const (
	// maxFolded bounds the constants that one statement folds, and maxFoldedBytes the text of each value.
	maxFolded      = 256
	maxFoldedBytes = 1024
)

// valueOf returns the value of a constant. If that is not known yet, the constant is noted for fold.
func (t *Tree) valueOf(n *expr.Node) (ranges.Constant, bool) {
	if l := n.Literal(); l != nil {
		return ranges.Constant{Type: n.Type, Text: l.Text}, true
	}
	if n.Kind == expr.Constant {
		return ranges.Constant{Null: true}, true
	}
	c, known := t.values[n.ID()]
	if !known && ranges.Supports(n.Type) && len(t.unfolded) < maxFolded && !slices.ContainsFunc(t.unfolded, n.Equal) {
		t.unfolded = append(t.unfolded, n)
	}
	return c, known
}

// fold computes the constants that valueOf has noted, in one query, and reports whether it did.
// If one fails, all stay in the statement, which fails only if it comes to need that value.
func (t *Tree) fold() bool {
	if t.Fold == nil || t.unfolded == nil {
		return false
	}
	var texts, constants []*expr.Node
	for i, n := range t.unfolded {
		// As text, since a block cannot hold every value of the engine, such as a date before the year 0.
		texts = append(texts, expr.SQL("typeof(c$1), left(CAST(c$1 AS VARCHAR), $2)", i, maxFoldedBytes+1))
		constants = append(constants, expr.SQL("$1 AS c$2", n, i))
	}
	p := printer.Printer{Limit: t.Budget.Bytes}
	sql := p.Print(expr.SQL("SELECT $1 FROM (SELECT $2)", texts, constants))
	if p.Check() != nil {
		return false
	}
	row, err := t.Fold(sql)
	if err != nil {
		return false
	}
	t.values, t.literals = map[expr.ID]ranges.Constant{}, map[expr.ID]*expr.Node{}
	for i, n := range t.unfolded {
		typ, text := expr.Raw(string(row.Col(2*i).Raw(0))), row.Col(2*i+1)
		c := ranges.Constant{Type: n.Type, Text: string(text.Raw(0)), Null: text.IsNull(0)}
		if len(c.Text) > maxFoldedBytes {
			continue
		}
		t.values[n.ID()] = c
		if !c.Null {
			t.literals[n.ID()] = expr.SQL("CAST($1 AS $2)", expr.Quote(c.Text), typ)
		}
	}
	return true
}

// inlineConstants replaces the columns and subqueries in x that only pass a constant on, as those of
// WITH bounds AS (SELECT curdate() AS since) do.
func (t *Tree) inlineConstants(x *expr.Node) *expr.Node {
	var constants map[expr.ID]*expr.Node
	x.Walk(func(n *expr.Node) bool {
		it := passedOn(n)
		if it == nil || it.Type != n.Type || it.as.Kind != value.Invalid || it.Null || !t.spend(it.Node.Size()) {
			return n.Has(expr.Columns | expr.References)
		}
		if c := t.inlineConstants(it.Node); c.IsConstant() && !(c.Has(expr.Scopes) && x.Has(expr.Scopes)) && t.spend(c.Size()) {
			if constants == nil {
				constants = map[expr.ID]*expr.Node{}
			}
			constants[n.ID()] = c
		}
		return false
	})
	if constants == nil {
		return x
	}
	return x.Substitute(constants)
}

// passedOn is the item that gives a column or a subquery its only value, or nil.
func passedOn(n *expr.Node) *Item {
	if c := ColumnOf(n); c != nil && !c.Source.Padded && !c.Source.In.Sets && c.Query.hasOneRow() {
		return &c.Query.Items[c.Index]
	}
	if q, _ := n.Ref.(*Query); n.Kind == expr.Subquery && n.Name == "" && q.hasOneRow() {
		return &q.Items[0]
	}
	return nil
}

// hasOneRow reports whether a query is only a select list, perhaps over another such query.
func (q *Query) hasOneRow() bool {
	if q == nil || q.Arms != nil || q.Where != nil || q.Grouped || q.Having != nil || q.Qualify != nil || q.Limit != nil || q.Volatile {
		return false
	}
	return q.From == nil || len(q.Joined) == 1 && q.Joined[0].query().hasOneRow()
}
