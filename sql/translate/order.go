package translate

import (
	"strconv"
	"strings"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/doriserr"
)

// orderLimit translates ORDER BY and LIMIT. NULL is the smallest value.
func (t *translator) orderLimit(order sqlparser.OrderBy, limit *sqlparser.Limit, sc *scope, q *query) (err error) {
	sc.mode = aliasFirst
	defer func() { sc.mode = noAlias }()
	for _, o := range order {
		key, way := sortKey(o)
		e, err := t.orderExpr(key, sc, q)
		if err != nil {
			return err
		}
		q.order = append(q.order, sortItem{e, way})
	}
	if limit == nil {
		return nil
	}
	if q.limit, err = t.limitNumber(limit.Rowcount); err == nil && limit.Offset != nil {
		q.offset, err = t.limitNumber(limit.Offset)
	}
	return err
}

// nullsMark and "first" or "last" are the functions that rewrite makes of NULLS FIRST and
// NULLS LAST.
const nullsMark = "__nulls_"

// sortKey is what an item of ORDER BY sorts by, and in which direction.
func sortKey(o *sqlparser.Order) (key sqlparser.Expr, direction string) {
	way, nulls := " ASC", " NULLS FIRST"
	if o.Direction == sqlparser.DescOrder {
		way, nulls = " DESC", " NULLS LAST"
	}
	if f, ok := o.Expr.(*sqlparser.FuncExpr); ok && len(f.Exprs) == 1 {
		switch f.Name.Lowered() {
		case nullsMark + "first":
			return f.Exprs[0], way + " NULLS FIRST"
		case nullsMark + "last":
			return f.Exprs[0], way + " NULLS LAST"
		}
	}
	return o.Expr, way + nulls
}

// orderExpr is a position wherever the expression is an output column: DISTINCT
// and UNION demand it.
func (t *translator) orderExpr(oe sqlparser.Expr, sc *scope, q *query) (string, error) {
	i, ok, err := position(oe, len(q.items), "order")
	if err != nil {
		return "", err
	}
	if ok {
		return strconv.Itoa(i + 1), scalars("ORDER BY", q.items[i].expr)
	}
	if n, isName := oe.(*sqlparser.ColName); isName && q.arms != nil {
		for i, it := range q.items {
			if strings.EqualFold(it.name, n.Name.String()) {
				return strconv.Itoa(i + 1), scalars("ORDER BY", it.expr)
			}
		}
		return "", doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in 'order clause'", n.Name.String())
	}
	if q.arms != nil {
		return "", unsupported("ORDER BY an expression after UNION")
	}
	e, err := t.expr(oe, sc)
	if err == nil {
		err = scalars("ORDER BY", e)
	}
	if err != nil {
		return "", err
	}
	for i, it := range q.items {
		if it.sql == e.sql {
			return strconv.Itoa(i + 1), nil
		}
	}
	if e.lit != nil || e.null {
		return "CAST(" + e.sql + " AS VARCHAR)", nil
	}
	return e.sql, nil
}

func (t *translator) limitNumber(e sqlparser.Expr) (string, error) {
	if _, param := e.(*sqlparser.Argument); param && t.env.Params {
		return "0", nil
	}
	l, ok := e.(*sqlparser.Literal)
	// Perl's DBI binds every parameter as a string.
	if !ok || l.Type != sqlparser.IntVal && l.Type != sqlparser.StrVal {
		return "", unsupported("LIMIT %s", nodeName(e))
	}
	n, err := strconv.ParseUint(l.Val, 10, 64)
	if err != nil {
		return "", doriserr.New(doriserr.Analysis, "LIMIT %s is out of range", l.Val)
	}
	return strconv.FormatUint(min(n, maxLimit), 10), nil
}

// maxLimit is more rows than any table has, and still a BIGINT for DuckDB.
const maxLimit = 1 << 62
