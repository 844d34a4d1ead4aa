package logical

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/printer"
)

// writer arranges the queries of one fragment as nodes for the printer.
type writer struct {
	cut *cutter
	at  place
	// written has what stands for each query and CTE that the fragment mentions.
	written map[any]*expr.Node
	// selects are those whose FROM and WHERE the fragment has.
	selects []*Query
	// hoisted are the CTEs that the fragment begins with, for the sake of a range join.
	hoisted []*CTE
}

// place is a kind of fragment. Only the root has WITH: the others repeat what they need of it.
type place uint8

const (
	inRoot place = iota
	inShared
	inLeaf
)

func (w *writer) query(q *Query) *expr.Node {
	c := w.cut
	if w.at == inLeaf && c.shared[q] == nil && q.shareable() {
		own := c.writer(inShared)
		f, _ := own.fragment(own.query(q)) // Cut looks at the budget
		c.shared[q] = c.add(f)
	}
	if c.shared[q] != nil {
		return expr.SQL("SELECT * FROM $1", c.shared[q])
	}
	if c.distribute != nil && w.at != inLeaf {
		rest, ok := c.divide(q)
		if ok {
			return w.with(q, w.resolve(rest))
		}
	}
	return w.with(q, w.uncut(q))
}

// uncut writes a query as it is; those within it may still be cut.
func (w *writer) uncut(q *Query) *expr.Node {
	switch {
	case q.SortsOutside:
		return expr.SQL("SELECT * FROM ($1)$2", w.union(q), q.tail())
	case q.Arms != nil:
		return expr.Concat(w.union(q), q.tail())
	}
	w.selects = append(w.selects, q)
	return w.resolve(q.selectOf(q.values(), q.clauses(), q.tail()))
}

func (w *writer) union(q *Query) *expr.Node {
	parts := make([]*expr.Node, len(q.Arms))
	for i, a := range q.Arms {
		a.clientNames = q.clientNames
		for c := range a.Items {
			a.Items[c].Name = q.Items[c].Name
		}
		parts[i] = w.query(a)
		if a.Order != nil || a.Limit != nil || len(a.With) > 0 || a.Arms != nil && (i > 0 || strings.HasPrefix(q.Op, "INTERSECT")) {
			parts[i] = expr.SQL("($1)", parts[i])
		}
	}
	if q.mergesOrigins() {
		return q.mergeByShown(parts[0], parts[1])
	}
	return expr.Join(parts, " "+q.Op+" ")
}

// with puts WITH before a query: all of it, or what the leaves have left of it.
func (w *writer) with(q *Query, body *expr.Node) *expr.Node {
	var list []*expr.Node
	for _, c := range slices.Backward(q.With) {
		hoists := w.cut.t.hasRangeJoin && !c.Query.correlated()
		if w.at != inRoot || w.written[c] == nil && (hoists || w.cut.distribute != nil) {
			continue
		}
		w.written[c.Query] = w.query(c.Query)
		if hoists {
			w.hoisted = append(w.hoisted, c)
		} else {
			list = append(list, expr.SQL("$1 AS ($2)", expr.Ident(c.Name), expr.Refer(c.Name, c.Query)))
		}
	}
	if list == nil {
		return body
	}
	slices.Reverse(list)
	return expr.SQL("WITH $1 $2", list, body)
}

// clauses are those between the select list and ORDER BY.
func (q *Query) clauses() *expr.Node { return expr.Concat(q.rows(), q.after()) }

func (q *Query) rows() *expr.Node {
	return q.hideChords(expr.Concat(expr.Optional(" FROM $1", q.From), whereClause(append(slices.Clip(q.Where), q.pinPadded()...))))
}

func whereClause(conds []*expr.Node) *expr.Node {
	return expr.Optional(" WHERE $1", expr.Join(conds, " AND "))
}

func (q *Query) after() *expr.Node {
	return expr.Concat(expr.Optional(" GROUP BY $1", q.Group), expr.Optional(" HAVING $1", q.Having), expr.Optional(" QUALIFY $1", q.Qualify))
}

// fragment prints a query that the writer has arranged. The error says that it is too much for the engine.
func (w *writer) fragment(n *expr.Node) (*Fragment, error) {
	f := &Fragment{}
	p := printer.Printer{Limit: w.cut.budget, Folded: w.cut.t.literals, Resolve: func(ref any) *expr.Node {
		switch ref := ref.(type) {
		case *TableRef:
			f.Tables = append(f.Tables, ref.number)
			return expr.Ident(ref.Name)
		case *Fragment:
			f.Inputs = append(f.Inputs, ref)
			return expr.Ident(ref.Name)
		}
		return w.written[ref]
	}}
	f.Views, p.Mark = w.viewMatches()
	n = w.withPreamble(n)
	f.SQL = p.Print(n)
	w.cut.budget -= len(f.SQL)
	for _, q := range w.selects {
		f.Blocking = f.Blocking || q.Grouped || q.Distinct || q.Order != nil
		f.Unjoined = len(w.selects) == 1 && f.Inputs == nil && len(q.Joined) == 1 && len(q.tables) == 1 && q.Windows == nil
	}
	if f.Unjoined && w.selects[0].tables[0].stored() {
		w.printWithinDomain(f, n, w.selects[0], p.Resolve)
	}
	slices.Sort(f.Tables)
	f.Tables, f.Inputs = slices.Compact(f.Tables), unique(f.Inputs)
	return f, p.Check()
}

// printWithinDomain prints n, a SELECT from one table, without the conditions that its scan decides. The engine spends
// more time on planning them than a small scan does on its rows, and a search would have it read the texts.
func (w *writer) printWithinDomain(f *Fragment, n *expr.Node, q *Query, resolve func(any) *expr.Node) {
	ref, all := q.tables[0], conjunctsOf(q.Where)
	rest := all
	if ref.Domain != nil || ref.searched != nil {
		rest = slices.DeleteFunc(slices.Clone(all), (&solver{t: w.cut.t, ref: ref}).decides)
	}
	f.DomainDecides = len(rest) == 0
	if len(rest) == len(all) {
		return
	}
	where := whereClause(q.Where)
	n = n.Rewrite(func(m *expr.Node) *expr.Node {
		if m.Equal(where) {
			return cmp.Or(whereClause(rest), expr.Raw(""))
		}
		return nil
	})
	p := printer.Printer{Limit: math.MaxInt, Folded: w.cut.t.literals, Resolve: resolve}
	f.WithinDomain, f.CountsWithinDomain = p.Print(n), usesOf(n).cols == nil
}

// resolve arranges the queries that a node refers to, and returns the node.
func (w *writer) resolve(n *expr.Node) *expr.Node {
	for _, ref := range usesOf(n).refs {
		switch c, named := ref.(*CTE); {
		case w.written[ref] != nil, w.cut.budget < 0:
		case !named:
			q := ref.(*Query)
			w.written[ref] = q.sealed(w.query(q))
		case w.at == inRoot:
			w.written[ref] = expr.Ident(c.Name)
		default:
			w.written[ref] = expr.SQL("($1)", w.query(c.Query))
		}
	}
	return n
}

func (q *Query) selectOf(values []*expr.Node, clauses, tail *expr.Node) *expr.Node {
	return expr.SQL("SELECT $1$2$3$4", aggregate.DistinctWord(q.Distinct), q.labeled(values), clauses, tail)
}

// labeled gives values the names of the query's columns, in place.
func (q *Query) labeled(values []*expr.Node) []*expr.Node {
	for i, x := range values {
		name := q.Items[i].Name
		if !q.clientNames {
			name = "c" + strconv.Itoa(i)
		}
		values[i] = expr.SQL("$1 AS $2", x, expr.Ident(name))
	}
	return values
}

// hiddenKey is a key that the engine does not trace to a column.
const hiddenKey = "COALESCE($1, NULL)"

// mayLoseLimit reports whether the engine may count too few rows for the query. DuckDB 2.0.1 bounds any join by the product
// of its sides, even an empty one, and grouping sets by their input. It then drops a LIMIT above the bound, unless that has an OFFSET.
func (q *Query) mayLoseLimit() bool {
	if q.within == nil { // the statement was too large to survey
		return q.Items != nil
	}
	return slices.ContainsFunc(q.within, func(in *Query) bool {
		return in.Sets || in.Exploded || len(Unpadded(in.Sources)) < len(in.Joined) || in != q && (in.Compared || in.correlated())
	})
}

// tail is ORDER BY and LIMIT.
func (q *Query) tail() *expr.Node {
	tail := expr.Optional(" ORDER BY $1", expr.OrderList(q.Order))
	if q.Limit == nil {
		return tail
	}
	tail = expr.SQL("$1 LIMIT $2", tail, q.Limit.Count)
	if q.Limit.Offset > 0 || q.Limit.Count < MaxLimit && q.mayLoseLimit() {
		tail = expr.SQL("$1 OFFSET $2", tail, q.Limit.Offset)
	}
	return tail
}
