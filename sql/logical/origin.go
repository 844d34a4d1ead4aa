package logical

import (
	"cmp"
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/value"
)

// origin is the function.Origin of a derived table's column, or nil. Its query gets a further column for it, if that is needed.
func (c *Column) origin() *function.Origin {
	if c.Origin != nil {
		return c.Origin(c.Source)
	}
	if c.Query == nil || c.Query.Items[c.Index].Origin() == nil {
		return nil
	}
	return c.Query.Items[c.Index].Origin().From(func() function.Value {
		instant := c.Query.output(c.Query.ShowOrigin(c.Index))
		instant.Source = c.Source
		return function.Value{Node: instant.expr(), Type: instant.Type}
	})
}

// ShowOrigin is the index of the column that has the origin of another.
func (q *Query) ShowOrigin(i int) int {
	if q.Items[i].originAt == 0 {
		typ := function.AnInstant
		if o := q.Items[i].Origin(); o != nil {
			typ = o.Instant().Type
		}
		q.show(typ, func(s *Query) *expr.Node {
			o := cmp.Or(s.Items[i].Origin(), function.Possible(s.Items[i].Value))
			if o == nil {
				return function.NullOf(value.Type{Kind: value.DateTime}).Node
			}
			return o.Instant().Node
		})
		q.Items[i].originAt = len(q.Items) - 1
	}
	return q.Items[i].originAt
}

// mergesOrigins reports whether a set operation compares rows that have columns for origins.
func (q *Query) mergesOrigins() bool {
	return q.Arms != nil && q.Op != "UNION ALL" && len(q.Items) > q.Width
}

// copiesKept says how many of some equal rows a set operation keeps, of which $1 are in its left arm and $2 in the right.
var copiesKept = map[string]expr.Template{
	"UNION": "least(1, $1 + $2)", "INTERSECT": "least(1, $1, $2)", "INTERSECT ALL": "least($1, $2)", "EXCEPT": "least(1, $1) - $2", "EXCEPT ALL": "$1 - $2",
}

// mergeByShown writes a set operation that compares only what its rows show. Of equal rows, the left arm's earliest stay.
func (q *Query) mergeByShown(left, right *expr.Node) *expr.Node {
	cols := make([]*expr.Node, len(q.Items))
	for i := range cols {
		cols[i] = q.output(i).Ident
	}
	equal := expr.SQL("PARTITION BY $1", cols[:q.Width])
	kept := expr.SQL(copiesKept[q.Op], expr.SQL("sum(1 - arm) OVER ($1)", equal), expr.SQL("sum(arm) OVER ($1)", equal))
	return expr.SQL("SELECT $1 FROM (SELECT *, 0 AS arm FROM ($2) UNION ALL SELECT *, 1 FROM ($3)) QUALIFY row_number() OVER ($4 ORDER BY arm, $5) <= $6",
		cols, left, right, equal, cols[q.Width:], kept)
}

// leaves are the SELECTs and VALUES of a set operation, or else the query itself.
func (q *Query) leaves() []*Query {
	if q.Arms == nil {
		return []*Query{q}
	}
	return append(q.Arms[0].leaves(), q.Arms[1].leaves()...)
}

// Unify gives column i of a set operation the common type of its arms.
func (q *Query) Unify(i int) {
	l, r := q.Arms[0].Items[i].Value, q.Arms[1].Items[i].Value
	// Rows that are compared as texts must not lose one of the repeated hours.
	if q.Op != "UNION ALL" && l.Type.IsInstant() != r.Type.IsInstant() && function.CommonType([]function.Value{l, r}) == function.StringType {
		q.Restate(i, func(x function.Value) function.Value { return x })
		return
	}
	q.widen(i)
}

func (q *Query) widen(i int) {
	arms := []function.Value{q.Arms[0].Items[i].Value, q.Arms[1].Items[i].Value}
	it := &q.Items[i]
	it.Type = function.CommonType(arms)
	o := function.ChosenOrigin(arms, func([]*expr.Node) *expr.Node { return SetColumn(i) }) // ShowOrigin asks the arms
	if it.Class() == function.NestedClass {
		o = nil
	}
	it.Value = it.WithOrigin(o)
	for _, arm := range q.Arms {
		arm.Want(i, it.Type)
	}
}

// Restate converts column i in each SELECT of a query. Rows keep their order.
func (q *Query) Restate(i int, convert func(function.Value) function.Value) {
	leaves := q.leaves()
	vals := make([]function.Value, len(leaves))
	for n, s := range leaves {
		vals[n] = convert(s.Items[i].Value)
	}
	function.BesideInstants(vals)
	for n, s := range leaves {
		it := &s.Items[i]
		if vals[n].Node.Equal(it.Node) && vals[n].Type == it.Type {
			continue
		}
		at := slices.IndexFunc(s.Order, func(o expr.Order) bool { return o.Position == i+1 })
		if at >= 0 && !s.Distinct && !it.Node.IsConstant() {
			s.Order[at].Key, s.Order[at].Position = it.Node, 0
		}
		vals[n].Zone = it.Zone
		it.Value, it.From, it.OrgName = vals[n], nil, ""
	}
	q.retype(i)
}

func (q *Query) retype(i int) {
	q.Items[i].as = value.Type{}
	for _, arm := range q.Arms {
		arm.retype(i)
	}
	if q.Arms != nil {
		q.widen(i)
	}
}
