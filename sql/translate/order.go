package translate

import (
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
)

// orderLimit translates ORDER BY and LIMIT.
func (t *translator) orderLimit(c *syntax.Clauses, sc *scope, q *query) (err error) {
	sc.mode = aliasFirst
	defer func() { sc.mode = noAlias }()
	for _, o := range c.OrderBy {
		e, err := t.orderExpr(o.Expr, sc, q)
		if err != nil {
			return err
		}
		q.order = append(q.order, sortItem{e, direction(o)})
	}
	t.guardTopN(c, q) // also without a LIMIT: sql_select_limit, or the query around q, may bring one
	if c.Limit == nil {
		return nil
	}
	if q.limit, err = t.limitNumber(c.Limit); err == nil && c.Offset != nil {
		q.offset, err = t.limitNumber(c.Offset)
	}
	return err
}

// guardTopN sets q.sortAll where the engine's top-N could lose rows.
func (t *translator) guardTopN(c *syntax.Clauses, q *query) {
	if len(q.order) == 0 {
		// The engine joins a LIMIT with the ORDER BY of a subquery.
		q.sortAll = t.sortsAll
		return
	}
	key := q.order[0].key
	q.sortAll = t.outerJoins && c.OrderBy[0].NullsFirst && t.mayBePadded(q, key) || t.widenedArms && q.mayBeWideInteger(key)
	t.sortsAll = t.sortsAll || q.sortAll && c.Limit == nil
}

// mayBeWideInteger reports whether a key of q's ORDER BY may be an integer that a cast has widened.
func (q *query) mayBeWideInteger(key string) bool {
	n, err := strconv.Atoi(key)
	return err != nil || isWideInteger(q.items[n-1].typ)
}

// mayBePadded reports whether a key of q's ORDER BY may have NULLs that an outer join made up.
func (t *translator) mayBePadded(q *query, key string) bool {
	if n, err := strconv.Atoi(key); err == nil {
		key = q.items[n-1].sql
	}
	c := t.columns[key]
	return q.arms != nil || c == nil || c.ref == nil || c.src.padded
}

// direction is what follows the key of an item of ORDER BY.
func direction(o syntax.Order) string {
	way := " ASC"
	if o.Desc {
		way = " DESC"
	}
	if o.NullsFirst {
		return way + " NULLS FIRST"
	}
	return way + " NULLS LAST"
}

// orderExpr is a position wherever the expression is an output column: DISTINCT
// and UNION demand it.
func (t *translator) orderExpr(oe syntax.Expr, sc *scope, q *query) (string, error) {
	i, ok, err := position(oe, len(q.items), "order")
	if err != nil {
		return "", err
	}
	if ok {
		return q.orderByItem(i)
	}
	if n, isName := oe.(*syntax.Column); isName && q.arms != nil {
		for i, it := range q.items {
			if strings.EqualFold(it.name, n.Name) {
				return q.orderByItem(i)
			}
		}
		return "", doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in 'order clause'", n.Name)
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
			return q.orderByItem(i)
		}
	}
	if e.lit != nil || e.null {
		return "CAST(" + e.sql + " AS VARCHAR)", nil
	}
	return sortKey(e), nil
}

// orderByItem is the key that sorts by an output column.
func (q *query) orderByItem(i int) (string, error) {
	x := q.items[i].expr
	if sortKey(x) == x.sql {
		return strconv.Itoa(i + 1), scalars("ORDER BY", x)
	}
	if q.arms != nil {
		x.sql, q.sortsOutside = "#"+strconv.Itoa(i+1), true
	}
	return sortKey(x), nil
}

func (t *translator) limitNumber(e syntax.Expr) (string, error) {
	if _, param := e.(*syntax.Param); param && t.env.Params {
		return "0", nil
	}
	l, ok := e.(*syntax.Literal)
	// Perl's DBI binds every parameter as a string, and mysql2 every number as a DOUBLE.
	if !ok || l.Kind != syntax.Integer && l.Kind != syntax.String && l.Kind != syntax.Float {
		return "", unsupported("LIMIT %s", nodeName(e))
	}
	digits := l.Value
	if l.Kind == syntax.Float {
		f, _ := strconv.ParseFloat(digits, 64) // infinite if it is too large
		digits = strconv.FormatFloat(f, 'f', -1, 64)
	}
	n, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		return "", doriserr.New(doriserr.Analysis, "LIMIT %s is out of range", l.Value)
	}
	return strconv.FormatUint(min(n, maxLimit), 10), nil
}

// maxLimit is more rows than any table has, and still a BIGINT for DuckDB.
const maxLimit = 1 << 62
