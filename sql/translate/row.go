package translate

import "dorisgo/sql/syntax"

// operand is a side of a comparison: a value, or else a row such as (a, b).
type operand struct {
	expr
	row []operand
}

func (t *translator) operand(e syntax.Expr, sc *scope) (o operand, err error) {
	tuple, ok := e.(*syntax.Tuple)
	if !ok {
		o.expr, err = t.expr(e, sc)
		return o, err
	}
	o.row = make([]operand, len(tuple.Items))
	for i := 0; i < len(o.row) && err == nil; i++ {
		o.row[i], err = t.operand(tuple.Items[i], sc)
	}
	return o, err
}

// compareOperands compares (a, b) with (c, d) element by element.
func (t *translator) compareOperands(l operand, op syntax.Op, r operand) (expr, error) {
	switch {
	case l.row == nil && r.row == nil:
		return t.compare(l.expr, op, r.expr)
	case l.row == nil || r.row == nil:
		return expr{}, operandColumns(1)
	case len(l.row) != len(r.row):
		return expr{}, operandColumns(len(l.row))
	case orders(op):
		return expr{}, unsupported("the order of row values")
	case op == syntax.NotEqual:
		equal, err := t.compareOperands(l, syntax.Equal, r)
		return expr{sql: "(NOT " + equal.sql + ")", typ: boolType}, err
	}
	parts := make([]string, len(l.row))
	for i := range parts {
		x, err := t.compareOperands(l.row[i], op, r.row[i])
		if err == nil {
			err = t.take(len(x.sql), "a compared row")
		}
		if err != nil {
			return expr{}, err
		}
		parts[i] = mark(x.sql)
		for _, inner := range outermost(x.sql) {
			if t.volatiles[inner] {
				t.volatiles[parts[i]] = true
			}
		}
	}
	return t.shaped(joinedBy(" AND ", parts), shape{and: parts}), nil
}

// rowIn is IN, or NOT IN, of a row and a list of rows.
func (t *translator) rowIn(left syntax.Expr, list []syntax.Expr, not string, sc *scope) (expr, error) {
	l, err := t.operand(left, sc)
	if err != nil {
		return expr{}, err
	}
	parts := make([]expr, len(list))
	for i, x := range list {
		if _, ok := x.(*syntax.Tuple); !ok {
			return expr{}, operandColumns(len(l.row))
		}
		r, err := t.operand(x, sc)
		if err == nil {
			parts[i], err = t.compareOperands(l, syntax.Equal, r)
		}
		if err != nil {
			return expr{}, err
		}
	}
	return expr{sql: "(" + not + anyOf(parts).sql + ")", typ: boolType}, nil
}
