package translate

import (
	"strconv"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// union joins the arms, by whichever operator, and gives their columns one type each.
func (t *translator) union(u *syntax.SetOp, parent *scope) (*query, error) {
	sc := parent.inner()
	q := &query{}
	var err error
	if q.with, err = t.withs(u.With, sc); err != nil {
		return nil, err
	}
	left, err := t.query(u.Left, sc)
	if err != nil {
		return nil, err
	}
	right, err := t.query(u.Right, sc)
	if err != nil {
		return nil, err
	}
	if len(left.items) != len(right.items) {
		return nil, unevenArms()
	}
	q.op = string(u.Op)
	if u.All {
		q.op += " ALL"
	}
	q.arms, q.exploded = []*query{left, right}, left.exploded || right.exploded
	q.items = make([]item, len(left.items))
	for i := range q.items {
		l, r := &left.items[i], &right.items[i]
		it := item{expr: expr{typ: common([]expr{l.expr, r.expr}), declared: l.declared && r.declared}, name: l.name, named: l.named, generated: l.generated}
		it.sql = strconv.Itoa(i + 1)
		it.null = l.null && r.null
		for _, arm := range q.arms {
			arm.want(i, it.typ)
			t.widenedArms = t.widenedArms || t.mayWiden(arm, i, it.typ)
		}
		q.items[i] = it
	}
	sc.mode = noAlias
	if err = t.orderLimit(&u.Clauses, sc, q); err != nil {
		return nil, err
	}
	return q, nil
}

// selects are the arms of a chain of UNION ALL, or else the query itself.
func (q *query) selects() []*query {
	if q.op != "UNION ALL" {
		return []*query{q}
	}
	return append(q.arms[0].selects(), q.arms[1].selects()...)
}

// show adds a column to a query, with the SQL that of gives for each SELECT in it.
func (q *query) show(typ value.Type, of func(*query) string) {
	for _, arm := range q.arms {
		arm.show(typ, of)
	}
	sql := itoa(len(q.items) + 1)
	if q.arms == nil {
		sql = of(q)
	}
	q.items = append(q.items, item{expr: expr{sql: sql, typ: typ}})
}

// mayWiden reports whether column i of an arm may be a scan's integer, cast to the wider type typ.
func (t *translator) mayWiden(arm *query, i int, typ value.Type) bool {
	if !isWideInteger(typ) {
		return false
	}
	if arm.arms != nil {
		return t.mayWiden(arm.arms[0], i, typ) || t.mayWiden(arm.arms[1], i, typ)
	}
	it := &arm.items[i]
	c := t.columns[it.sql]
	stored := c != nil && c.ref != nil && it.typ.Kind == typ.Kind
	return !stored && it.lit == nil && !it.null
}

func isWideInteger(t value.Type) bool { return t.Kind >= value.SmallInt && t.Kind <= value.LargeInt }

func unevenArms() error {
	return doriserr.New(doriserr.Analysis, "The used SELECT statements have a different number of columns")
}

// want makes column i of q have type typ, where that needs a cast: DuckDB
// finds the common type of numbers, but makes no text of anything.
func (q *query) want(i int, typ value.Type) {
	for _, a := range q.arms {
		a.want(i, typ)
	}
	if q.arms != nil || typ.Kind == value.Invalid {
		return
	}
	it := &q.items[i]
	if it.null {
		it.typ = typ
		return
	}
	if it.needsCast(typ) {
		it.as = typ
	}
}
