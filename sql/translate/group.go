package translate

import (
	"slices"
	"strconv"
	"strings"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/doriserr"
)

// walkOutput visits the clauses that come after grouping.
func walkOutput(s *sqlparser.Select, visit sqlparser.Visit) error {
	nodes := []sqlparser.SQLNode{s.OrderBy}
	if s.Having != nil {
		nodes = append(nodes, s.Having)
	}
	for _, w := range s.Windows {
		nodes = append(nodes, w)
	}
	return sqlparser.Walk(visit, s.SelectExprs, nodes...)
}

// aggregates reports whether a SELECT aggregates without GROUP BY.
func aggregates(s *sqlparser.Select) bool {
	found := false
	var visit sqlparser.Visit
	visit = func(n sqlparser.SQLNode) (bool, error) {
		if f, over := windowed(n); f != nil {
			return false, walkWindow(visit, f, over)
		}
		switch n := n.(type) {
		case *sqlparser.Subquery:
			return false, nil
		case sqlparser.AggrFunc:
			found = true
		case *sqlparser.FuncExpr:
			found = found || isAggregate(n.Name.Lowered())
		}
		return !found, nil
	}
	// The visitor returns no error.
	_ = walkOutput(s, visit)
	return found
}

// setsMark is the function that rewrite makes of GROUPING SETS.
const setsMark = "__grouping_sets"

// maxGroupingSets is Doris' limit.
const maxGroupingSets = 64

// groupingFuncs say which of their arguments a row of several grouping sets sums up.
var groupingFuncs = map[string]function{
	"grouping":    {1, 1, plain("grouping", bigType, asItIs)},
	"grouping_id": {1, many, plain("grouping", bigType, asItIs)},
}

// groupedConstant makes an expression of a constant in the select list that is in some
// grouping sets: the engine then makes it NULL in the others, as it does a column.
func (t *translator) groupedConstant(e expr, item *sqlparser.AliasedExpr, sc *scope) expr {
	s := sc.stmt
	if e.lit == nil || s.GroupBy == nil {
		return e
	}
	n := slices.Index(s.SelectExprs.Exprs, sqlparser.SelectExpr(item)) + 1
	var names func(list []sqlparser.Expr, inSet bool) bool
	names = func(list []sqlparser.Expr, inSet bool) bool {
		return slices.ContainsFunc(list, func(g sqlparser.Expr) bool {
			switch g := g.(type) {
			case *sqlparser.FuncExpr:
				return slices.Contains([]string{"rollup", "cube", setsMark}, g.Name.Lowered()) && names(g.Exprs, true)
			case sqlparser.ValTuple:
				return names(g, inSet)
			case *sqlparser.ColName:
				return inSet && g.Qualifier.IsEmpty() && g.Name.Equal(item.As)
			case *sqlparser.Literal:
				return inSet && g.Type == sqlparser.IntVal && g.Val == itoa(n)
			}
			return false
		})
	}
	if !names(s.GroupBy.Exprs, s.GroupBy.WithRollup) {
		return e
	}
	// The position keeps it apart from an equal constant.
	sql := mark("(CASE WHEN " + itoa(n) + " > 0 THEN " + e.sql + " END)")
	t.types[sql] = e.typ
	return expr{sql: sql, typ: e.typ}
}

// groupingArgs translates the arguments of grouping(), which may be aliases, as in GROUP BY.
func (t *translator) groupingArgs(list []sqlparser.Expr, sc *scope) ([]expr, error) {
	out := make([]expr, len(list))
	for i, arg := range list {
		var err error
		if out[i], err = t.expr(arg, sc); err == nil {
			continue
		}
		name, ok := arg.(*sqlparser.ColName)
		if !ok || !name.Qualifier.IsEmpty() || sc.stmt == nil || sc.inAggregate > 0 {
			return nil, err
		}
		items := sc.stmt.SelectExprs.Exprs
		at := slices.IndexFunc(items, func(se sqlparser.SelectExpr) bool {
			item, ok := se.(*sqlparser.AliasedExpr)
			return ok && item.As.Equal(name.Name)
		})
		if at < 0 {
			return nil, err
		}
		it, err := t.item(items[at].(*sqlparser.AliasedExpr), sc)
		if err != nil {
			return nil, err
		}
		out[i], t.aliased[name] = it.expr, true
	}
	return out, nil
}

// groupBy translates GROUP BY; the scope knows the groups afterwards.
func (t *translator) groupBy(s *sqlparser.Select, sc *scope, q *query) (string, error) {
	if s.GroupBy == nil {
		return "", nil
	}
	sc.mode = aliasLast
	defer func() { sc.mode = noAlias }()
	exprs := s.GroupBy.Exprs
	if s.GroupBy.WithRollup {
		exprs = []sqlparser.Expr{&sqlparser.FuncExpr{Name: sqlparser.NewIdentifierCI("rollup"), Exprs: exprs}}
	}
	groups := map[string]bool{}
	parts, sets := make([]string, len(exprs)), 1
	for i, ge := range exprs {
		if _, row := ge.(sqlparser.ValTuple); row {
			return "", doriserr.New(doriserr.Analysis, "Operand should contain 1 column(s)")
		}
		sql, n, err := t.groupItem(ge, sc, q, groups)
		if err != nil {
			return "", err
		}
		if sets *= n; sets > maxGroupingSets {
			return "", doriserr.New(doriserr.Analysis, "Too many sets in GROUP BY clause, the max grouping sets item is %d", maxGroupingSets)
		}
		parts[i] = sql
	}
	sc.groups = groups
	return strings.Join(parts, ", "), nil
}

// groupItem is an expression, or ROLLUP, CUBE or GROUPING SETS, which make several
// grouping sets. It adds the expressions to groups.
func (t *translator) groupItem(ge sqlparser.Expr, sc *scope, q *query, groups map[string]bool) (sql string, sets int, err error) {
	word, args := "", []sqlparser.Expr(nil)
	switch e := ge.(type) {
	case *sqlparser.FuncExpr:
		switch args = e.Exprs; e.Name.Lowered() {
		case "rollup":
			word, sets = "ROLLUP ", len(args)+1
		case "cube":
			word, sets = "CUBE ", 1<<min(len(args), 30)
		case setsMark:
			word, sets = "GROUPING SETS ", len(args)
		}
	case sqlparser.ValTuple:
		args, sets = e, 1
	}
	q.sets = q.sets || sets > 0
	if sets == 0 {
		e, err := t.groupExpr(ge, sc, q)
		switch {
		case err != nil:
			return "", 0, err
		case e.window:
			return "", 0, aliasOfWindow(nodeName(ge))
		}
		groups[e.sql] = true
		if e.lit != nil || e.null {
			// A bare number would be a position.
			e.sql = "CAST(" + e.sql + " AS VARCHAR)"
		} else {
			q.keys = append(q.keys, e)
		}
		return e.sql, 1, nil
	}
	parts := make([]string, len(args))
	for i, a := range args {
		if _, empty := a.(*sqlparser.NullVal); empty && word == "GROUPING SETS " {
			parts[i] = "()"
		} else if parts[i], _, err = t.groupItem(a, sc, q, groups); err != nil {
			return "", 0, err
		}
	}
	return word + "(" + strings.Join(parts, ", ") + ")", sets, nil
}

// checkGrouped refuses columns outside of aggregate functions and grouped
// expressions. DuckDB would too, in words that mention its names.
func (t *translator) checkGrouped(s *sqlparser.Select, sc *scope, q *query) error {
	loose := func(name string) error {
		return doriserr.New(doriserr.Analysis, "'%s' must appear in the GROUP BY clause or be used in an aggregate function", name)
	}
	var visit sqlparser.Visit
	visit = func(n sqlparser.SQLNode) (bool, error) {
		if f, over := windowed(n); f != nil {
			return false, walkWindow(visit, f, over)
		}
		switch n := n.(type) {
		case *sqlparser.Subquery, sqlparser.AggrFunc:
			return false, nil
		case *sqlparser.FuncExpr:
			if isAggregate(n.Name.Lowered()) {
				return false, nil
			}
		case sqlparser.ValTuple:
			return true, nil
		}
		e, ok := n.(sqlparser.Expr)
		if !ok {
			return true, nil
		}
		if sql, ok := t.sqls[e]; ok && sc.groups[sql] {
			return false, nil
		}
		if c, ok := e.(*sqlparser.ColName); ok && !t.aliased[c] {
			if _, outer := t.sqls[e]; outer {
				if t.env.AnyGrouped {
					if t.ungrouped == nil {
						t.ungrouped = map[*sqlparser.ColName]bool{}
					}
					t.ungrouped[c] = true
					return false, nil
				}
				return false, loose(displayName(c))
			}
		}
		return true, nil
	}
	if err := walkOutput(s, visit); err != nil {
		return err
	}
	for _, se := range s.SelectExprs.Exprs {
		if _, star := se.(*sqlparser.StarExpr); !star {
			continue
		}
		for _, it := range q.items {
			if it.org != "" && !sc.groups[it.sql] {
				return loose(it.name)
			}
		}
	}
	return nil
}

// anyValues puts any_value() around columns, which a statement is then translated with.
func anyValues(stmt sqlparser.TableStatement, columns map[*sqlparser.ColName]bool) sqlparser.TableStatement {
	named := func(c *sqlparser.Cursor) bool {
		if item, ok := c.Node().(*sqlparser.AliasedExpr); ok && item.As.IsEmpty() {
			if n, ok := item.Expr.(*sqlparser.ColName); ok && columns[n] {
				item.As = n.Name
			}
		}
		return true
	}
	return sqlparser.Rewrite(stmt, named, func(c *sqlparser.Cursor) bool {
		if n, ok := c.Node().(*sqlparser.ColName); ok && columns[n] {
			c.Replace(&sqlparser.AnyValue{Arg: n})
		}
		return true
	}).(sqlparser.TableStatement)
}

// groupExpr is an expression, a position or an alias.
func (t *translator) groupExpr(ge sqlparser.Expr, sc *scope, q *query) (expr, error) {
	if i, ok, err := position(ge, len(q.items), "group"); ok || err != nil {
		if err != nil {
			return expr{}, err
		}
		return q.items[i].expr, t.take(len(q.items[i].sql), "a position in GROUP BY")
	}
	return t.expr(ge, sc)
}

// position reads 1, 2, ... in GROUP BY and ORDER BY.
func position(e sqlparser.Expr, n int, clause string) (int, bool, error) {
	l, ok := e.(*sqlparser.Literal)
	if !ok || l.Type != sqlparser.IntVal {
		return 0, false, nil
	}
	i, err := strconv.Atoi(l.Val)
	if err != nil || i < 1 || i > n {
		return 0, false, doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in '%s statement'", l.Val, clause)
	}
	return i - 1, true, nil
}
