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
	if c.Query == nil || c.Query.Items[c.Index].Origin() == nil {
		return nil
	}
	return c.Query.Items[c.Index].Origin().From(func() function.Value {
		instant := c.Query.output(c.Query.showOrigin(c.Index))
		instant.Source = c.Source
		return function.Value{Node: instant.expr(), Type: instant.Type}
	})
}

// showOrigin is the index of the column that has the origin of another.
func (q *Query) showOrigin(i int) int {
	if q.Items[i].originAt == 0 {
		// Where arms' rows are compared, a partial origin must not keep a plain local time from its equal.
		sparse := q.Items[i].Origin().Partial && len(q.selects()) != len(q.leaves())
		q.show(q.Items[i].Origin().Instant().Type, func(s *Query) *expr.Node {
			it := &s.Items[i]
			switch o := cmp.Or(it.Origin(), function.Possible(it.Value)); {
			case o == nil:
				return function.NullOf(value.Type{Kind: value.DateTime}).Node
			case sparse:
				return o.IfRepeated(it.Zone)
			default:
				return o.Instant().Node
			}
		})
		q.Items[i].originAt = len(q.Items) - 1
	}
	return q.Items[i].originAt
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
	if l.Type.IsInstant() != r.Type.IsInstant() && function.CommonType([]function.Value{l, r}) == function.StringType {
		q.Restate(i, func(x function.Value) function.Value { return x })
		return
	}
	q.widen(i)
}

func (q *Query) widen(i int) {
	arms := []function.Value{q.Arms[0].Items[i].Value, q.Arms[1].Items[i].Value}
	it := &q.Items[i]
	it.Type = function.CommonType(arms)
	o := function.ChosenOrigin(arms, func([]*expr.Node) *expr.Node { return SetColumn(i) }) // showOrigin asks the arms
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
