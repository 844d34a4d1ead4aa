package translate

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
)

// walkOutput visits the clauses that come after grouping.
func walkOutput(s *syntax.Select, visit func(syntax.Node) bool) {
	syntax.Walk(&syntax.Select{Items: s.Items, Having: s.Having, Qualify: s.Qualify, Windows: s.Windows, Clauses: syntax.Clauses{OrderBy: s.OrderBy}}, visit)
}

// aggregating reports whether a node calls an aggregate function, and not as a window function.
func aggregating(n syntax.Node) bool {
	f, ok := n.(*syntax.Call)
	return ok && f.Over == nil && isAggregate(f.Name)
}

// aggregates reports whether a SELECT aggregates without GROUP BY.
func aggregates(s *syntax.Select) (found bool) {
	walkOutput(s, func(n syntax.Node) bool {
		_, subquery := n.(*syntax.Subquery)
		found = found || aggregating(n)
		return !found && !subquery
	})
	return found
}

// maxGroupingSets is Doris' limit.
const maxGroupingSets = 64

// groupingFuncs say which of their arguments a row of several grouping sets sums up.
var groupingFuncs = map[string]function{
	"grouping":    {1, 1, plain("grouping", bigType, asItIs)},
	"grouping_id": {1, many, plain("grouping", bigType, asItIs)},
}

// groupedConstant makes an expression of a constant in the select list that is in some
// grouping sets: the engine then makes it NULL in the others, as it does a column.
func (t *translator) groupedConstant(e expr, item *syntax.Item, sc *scope) expr {
	s := sc.stmt
	if e.lit == nil || s.GroupBy == nil {
		return e
	}
	n := slices.Index(s.Items, item) + 1
	var names func(list []syntax.Expr, inSet bool) bool
	names = func(list []syntax.Expr, inSet bool) bool {
		return slices.ContainsFunc(list, func(g syntax.Expr) bool {
			switch g := g.(type) {
			case *syntax.Call:
				return makesSets(g) && names(g.Args, true)
			case *syntax.Tuple:
				return names(g.Items, inSet)
			case *syntax.Column:
				return inSet && g.Table == "" && strings.EqualFold(g.Name, item.Alias)
			case *syntax.Literal:
				return inSet && g.Kind == syntax.Integer && g.Value == itoa(n)
			}
			return false
		})
	}
	if !names(s.GroupBy, false) {
		return e
	}
	// The position keeps it apart from an equal constant.
	sql := mark("(CASE WHEN " + itoa(n) + " > 0 THEN " + e.sql + " END)")
	t.types[sql] = e.typ
	return expr{sql: sql, typ: e.typ}
}

// groupingArgs translates the arguments of grouping(), which may be aliases, as in GROUP BY.
func (t *translator) groupingArgs(list []syntax.Expr, sc *scope) ([]expr, error) {
	out := make([]expr, len(list))
	for i, arg := range list {
		var err error
		if out[i], err = t.expr(arg, sc); err == nil {
			continue
		}
		name, ok := arg.(*syntax.Column)
		if !ok || name.Table != "" || sc.stmt == nil || sc.inAggregate > 0 {
			return nil, err
		}
		at := slices.IndexFunc(sc.stmt.Items, func(it *syntax.Item) bool { return strings.EqualFold(it.Alias, name.Name) })
		if at < 0 {
			return nil, err
		}
		it, err := t.item(sc.stmt.Items[at], sc)
		if err != nil {
			return nil, err
		}
		out[i], t.aliased[name] = it.expr, true
		t.pins.noteAlias(name, sc, sc)
	}
	return out, nil
}

// groupBy translates GROUP BY; the scope knows the groups afterwards.
func (t *translator) groupBy(s *syntax.Select, sc *scope, q *query) (string, error) {
	if s.GroupBy == nil {
		return "", nil
	}
	if len(s.GroupBy) > maxKeys {
		return "", tooComplex("GROUP BY has more than " + itoa(maxKeys) + " keys")
	}
	sc.mode = aliasLast
	defer func() { sc.mode = noAlias }()
	groups := map[string]bool{}
	parts, sets := make([]string, len(s.GroupBy)), 1
	for i, ge := range s.GroupBy {
		if _, row := ge.(*syntax.Tuple); row {
			return "", operandColumns(1)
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
func (t *translator) groupItem(ge syntax.Expr, sc *scope, q *query, groups map[string]bool) (sql string, sets int, err error) {
	word, args := "", []syntax.Expr(nil)
	switch e := ge.(type) {
	case *syntax.Call:
		switch args = e.Args; e.Name {
		case "rollup":
			word, sets = "ROLLUP ", len(args)+1
		case "cube":
			word, sets = "CUBE ", 1<<min(len(args), 30)
		case syntax.GroupingSets:
			word, sets = "GROUPING SETS ", len(args)
		}
	case *syntax.Tuple:
		args, sets = e.Items, 1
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
		if c := e.document(); c != nil {
			t.groupedColumns = append(t.groupedColumns, c)
		}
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
		if l, ok := a.(*syntax.Literal); ok && l.Kind == syntax.Null && word == "GROUPING SETS " {
			parts[i] = "()"
		} else if parts[i], _, err = t.groupItem(a, sc, q, groups); err != nil {
			return "", 0, err
		}
	}
	return word + "(" + strings.Join(parts, ", ") + ")", sets, nil
}

// checkGrouped refuses columns outside of aggregate functions and grouped
// expressions. DuckDB would too, in words that mention its names.
func (t *translator) checkGrouped(s *syntax.Select, sc *scope, q *query) error {
	var err error
	walkOutput(s, func(n syntax.Node) bool {
		e, ok := n.(syntax.Expr)
		if !ok {
			return true
		}
		sql, translated := t.sqls[e]
		if _, subquery := e.(*syntax.Subquery); err != nil || subquery || aggregating(e) || translated && sc.groups[sql] {
			return false
		}
		if c, ok := e.(*syntax.Column); ok && translated && !t.aliased[c] {
			err = t.loose(looseColumn{node: c}, displayName(c))
		}
		return true
	})
	for i, it := range q.items {
		if err == nil && it.star != nil && !sc.groups[it.sql] {
			err = t.loose(looseColumn{it.star, i}, it.name)
		}
	}
	return err
}

// looseColumn is a column that is neither grouped nor aggregated: a name, or a star and the
// column's place in the result.
type looseColumn struct {
	node  syntax.Expr
	place int
}

// loose refuses such a column, or notes it for the second translation.
func (t *translator) loose(c looseColumn, name string) error {
	if !t.env.AnyGrouped {
		return doriserr.New(doriserr.Analysis, "'%s' must appear in the GROUP BY clause or be used in an aggregate function", name)
	}
	if t.ungrouped == nil {
		t.ungrouped = map[looseColumn]bool{}
	}
	t.ungrouped[c] = true
	return nil
}

func isStar(it *syntax.Item) bool {
	_, ok := it.Expr.(*syntax.Star)
	return ok
}

// makesSets reports whether a key of GROUP BY is ROLLUP, CUBE or GROUPING SETS.
func makesSets(key *syntax.Call) bool {
	return key.Name == "rollup" || key.Name == "cube" || key.Name == syntax.GroupingSets
}

// existsStar finds the SELECT of EXISTS (SELECT * …), unless DISTINCT or ORDER BY may use the columns.
func existsStar(e *syntax.Subquery) (*syntax.Select, bool) {
	s, ok := e.Query.(*syntax.Select)
	return s, ok && e.Exists && !s.Distinct && s.OrderBy == nil && len(s.Items) == 1 && s.Items[0].Text == "*"
}

// withoutGroupedStar has 1 for the star of EXISTS (SELECT * … GROUP BY …), whose columns need not be grouped.
func withoutGroupedStar(e *syntax.Subquery) *syntax.Subquery {
	mayBePosition := func(key syntax.Expr) bool {
		_, literal := key.(*syntax.Literal)
		call, ok := key.(*syntax.Call)
		return literal || ok && makesSets(call)
	}
	s, ok := existsStar(e)
	if !ok || s.GroupBy == nil || slices.ContainsFunc(s.GroupBy, mayBePosition) {
		return e
	}
	s = new(*s)
	s.Items = []*syntax.Item{{Expr: &syntax.Literal{Kind: syntax.Integer, Value: "1"}}}
	return &syntax.Subquery{Span: e.Span, Query: s, Exists: true}
}

// anyValue is any_value(column), for a column that is not grouped.
func (t *translator) anyValue(column *syntax.Column, sc *scope) (expr, error) {
	return t.aggregateCall(&syntax.Call{Name: "any_value", Args: []syntax.Expr{new(*column)}}, sc)
}

// anyValuesOf is anyValue for the columns of a star, which are the items from first on.
func (t *translator) anyValuesOf(star *syntax.Star, q *query, first int) error {
	for i := first; i < len(q.items); i++ {
		if !t.anyValues[looseColumn{star, i}] {
			continue
		}
		it := q.items[i]
		t.types[it.sql] = it.typ
		e, err := ofItsType("any_value")(t, []expr{it.expr})
		if err != nil {
			return err
		}
		e.sql = mark(e.sql)
		t.types[e.sql], q.items[i] = e.typ, item{expr: e, name: it.name, named: true, generated: it.generated}
	}
	return nil
}

// groupExpr is an expression, a position or an alias.
func (t *translator) groupExpr(ge syntax.Expr, sc *scope, q *query) (expr, error) {
	if i, ok, err := position(ge, len(q.items), "group"); ok || err != nil {
		if err != nil {
			return expr{}, err
		}
		return q.items[i].expr, t.take(len(q.items[i].sql), "a position in GROUP BY")
	}
	t.pins.noteKey(ge, sc, q)
	return t.expr(ge, sc)
}

// position reads 1, 2, ... in GROUP BY and ORDER BY.
func position(e syntax.Expr, n int, clause string) (int, bool, error) {
	l, ok := e.(*syntax.Literal)
	if !ok || l.Kind != syntax.Integer {
		return 0, false, nil
	}
	i, err := strconv.Atoi(l.Value)
	if err != nil || i < 1 || i > n {
		return 0, false, doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in '%s statement'", l.Value, clause)
	}
	return i - 1, true, nil
}
