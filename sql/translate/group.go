package translate

import (
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
)

// walkOutput visits the clauses that come after grouping.
func walkOutput(s *syntax.Select, visit func(syntax.Node) bool) {
	syntax.Walk(&syntax.Select{Items: s.Items, Having: s.Having, Qualify: s.Qualify, Windows: s.Windows, Clauses: syntax.Clauses{OrderBy: s.OrderBy}}, visit)
}

// aggregating reports whether a node calls an aggregate function, and not as a window function.
func aggregating(n syntax.Node) bool {
	f, ok := n.(*syntax.Call)
	return ok && f.Over == nil && aggregate.Is(f.Name)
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

// groupedConstant makes an expression of a constant in the select list that is in some
// grouping sets: the engine then makes it NULL in the others, as it does a column.
func (b *binder) groupedConstant(e function.Value, item *syntax.Item, sc *scope) function.Value {
	s := sc.stmt
	if e.Literal == nil || s.GroupBy == nil {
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
				return inSet && g.Kind == syntax.Integer && g.Value == strconv.Itoa(n)
			}
			return false
		})
	}
	if !names(s.GroupBy, false) {
		return e
	}
	// The position keeps it apart from an equal constant.
	return function.Typed(e.Type, "(CASE WHEN $1 > 0 THEN $2 END)", n, e.Node).Meaning(expr.Node{Kind: expr.Cast, Args: []*expr.Node{e.Node}})
}

// groupingArgs translates the arguments of grouping(), which may be aliases, as in GROUP BY.
func (b *binder) groupingArgs(list []syntax.Expr, sc *scope) []function.Value {
	out := make([]function.Value, len(list))
	for i, arg := range list {
		name, ok := arg.(*syntax.Column)
		x, err := attempt(func() function.Value { return b.expr(arg, sc) })
		at := -1
		if err != nil && ok && name.Table == "" && sc.stmt != nil && sc.inAggregate == 0 {
			at = slices.IndexFunc(sc.stmt.Items, func(it *syntax.Item) bool { return strings.EqualFold(it.Alias, name.Name) })
		}
		if at < 0 {
			out[i] = must(x, err)
			continue
		}
		it := b.item(sc.stmt.Items[at], sc)
		out[i], b.aliased[name] = it.Value, true
		b.pins.noteAlias(name, sc, sc)
	}
	return out
}

// withKeysOfAll replaces GROUP BY ALL by the positions of the items without aggregate or window functions.
func withKeysOfAll(s *syntax.Select, q *logical.Query) *syntax.Select {
	if len(s.GroupBy) != 1 {
		return s
	}
	if _, all := s.GroupBy[0].(*syntax.Star); !all {
		return s
	}
	s = new(*s)
	s.GroupBy = nil
	aggregated := aggregates(s)
	for i, it := range q.Items {
		// A constant key would keep an aggregate of no rows from giving one.
		if !it.Node.Has(expr.Aggregates|expr.Windows) && (it.Node.Has(expr.Columns) || !aggregated) {
			n := strconv.Itoa(i + 1)
			s.GroupBy = append(s.GroupBy, &syntax.Literal{Span: syntax.Span{Text: n}, Kind: syntax.Integer, Value: n})
		}
	}
	if s.GroupBy == nil && !aggregated {
		panic(refusal(doriserr.Analysis, "GROUP BY ALL finds nothing to group by: name the keys"))
	}
	return s
}

// groupBy translates GROUP BY; the scope knows the groups afterwards.
func (b *binder) groupBy(s *syntax.Select, sc *scope, q *logical.Query) *expr.Node {
	if s.GroupBy == nil {
		return nil
	}
	if len(s.GroupBy) > logical.MaxKeys {
		panic(bailout{expr.TooComplex("GROUP BY has more than %d keys", logical.MaxKeys)})
	}
	sc.mode = aliasLast
	defer func() { sc.mode = noAlias }()
	groups := map[expr.ID]bool{}
	parts, sets := make([]*expr.Node, len(s.GroupBy)), 1
	for i, ge := range s.GroupBy {
		if _, row := ge.(*syntax.Tuple); row {
			panic(bailout{operandColumns(1)})
		}
		sql, n := b.groupItem(ge, sc, q, groups)
		sets *= n
		if sets > maxGroupingSets {
			panic(refusal(doriserr.Analysis, "Too many sets in GROUP BY clause, the max grouping sets item is %d", maxGroupingSets))
		}
		parts[i] = sql
	}
	sc.groups = groups
	return expr.Join(parts, ", ")
}

// groupItem is an expression, or ROLLUP, CUBE or GROUPING SETS, which make several
// grouping sets. It adds the expressions to groups.
func (b *binder) groupItem(ge syntax.Expr, sc *scope, q *logical.Query, groups map[expr.ID]bool) (sql *expr.Node, sets int) {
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
	q.Sets = q.Sets || sets > 0
	if sets == 0 {
		if b.strict() {
			b.assign(ge, anyColumn)
		}
		e := b.groupExpr(ge, sc, q)
		if e.Node.Has(expr.Windows) {
			panic(bailout{aliasOfWindow(nodeName(ge))})
		}
		b.noteGrouped(e, groups)
		sc.noteOrigin(e)
		if e.Literal != nil || e.Null {
			// A bare number would be a position.
			e.Node = expr.SQL("CAST($1 AS VARCHAR)", e.Node)
		} else {
			q.Keys = append(q.Keys, e.Node)
		}
		// A condition mentions the key without its checks. That is the same value, so it makes no more groups.
		if plain := b.withoutChecks(e.Node); len(b.unchecked) > 0 && !plain.Equal(e.Node) && plain.Has(expr.Columns) {
			groups[plain.ID()], q.Keys = true, append(q.Keys, plain)
			return expr.SQL("($1, $2)", e.Node, plain), 1
		}
		return e.Node, 1
	}
	parts := make([]*expr.Node, len(args))
	for i, a := range args {
		if l, ok := a.(*syntax.Literal); ok && l.Kind == syntax.Null && word == "GROUPING SETS " {
			parts[i] = expr.SQL("()")
		} else {
			parts[i], _ = b.groupItem(a, sc, q, groups)
		}
	}
	return expr.SQL("$1($2)", word, parts), sets
}

// noteGrouped adds a key of GROUP BY to groups.
func (b *binder) noteGrouped(key function.Value, groups map[expr.ID]bool) {
	groups[key.Node.ID()] = true
	if c := logical.DocumentOf(key); c != nil {
		b.groupedColumns = append(b.groupedColumns, c)
	}
}

// checkGrouped refuses columns outside of aggregate functions and grouped expressions, unless they
// depend on the keys. DuckDB would refuse them too, in words that mention its names.
func (b *binder) checkGrouped(s *syntax.Select, sc *scope, q *logical.Query) {
	grouped := b.groupDependents(s, sc)
	for _, c := range sc.deps.correlated {
		grouped(c)
	}
	walkOutput(s, func(n syntax.Node) bool {
		e, ok := n.(syntax.Expr)
		if !ok {
			return true
		}
		sql, translated := b.nodes[e]
		if _, subquery := e.(*syntax.Subquery); subquery || aggregating(e) || translated && sc.groups[sql.ID()] {
			if !subquery && !aggregating(e) {
				b.noteGroupKey(e)
			}
			return false
		}
		if c, ok := e.(*syntax.Column); ok && translated && !b.aliased[c] && !grouped(sc.own(c)) {
			b.loose(looseColumn{node: c}, displayName(c))
		}
		return true
	})
	for i, it := range q.Items {
		if it.Star != nil && !sc.groups[it.Node.ID()] && !grouped(it.From) {
			b.loose(looseColumn{it.Star, i}, it.Name)
		}
	}
}

// looseColumn is a column that is neither grouped nor aggregated: a name, or a star and the
// column's place in the result.
type looseColumn struct {
	node  syntax.Expr
	place int
}

// loose refuses such a column, or notes it for the second translation.
func (b *binder) loose(c looseColumn, name string) {
	if !b.env.AnyGrouped {
		panic(refusal(doriserr.Analysis, "'%s' must appear in the GROUP BY clause or be used in an aggregate function", name))
	}
	if b.ungrouped == nil {
		b.ungrouped = map[looseColumn]bool{}
	}
	b.ungrouped[c] = true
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

// anyValuesOf applies any_value to the ungrouped columns of a star, which are the items from first on.
func (b *binder) anyValuesOf(star *syntax.Star, q *logical.Query, first int) {
	for i := first; i < len(q.Items); i++ {
		if !b.anyValues[looseColumn{star, i}] {
			continue
		}
		it := q.Items[i]
		e := must(aggregate.Call{Name: "any_value"}.Translate(b.rules, []function.Value{it.Value}))
		e = e.Meaning(expr.Node{Kind: expr.Aggregate, Name: "any_value", Args: []*expr.Node{it.Node}})
		q.Items[i] = logical.Item{Value: e, Name: it.Name, Named: true, Generated: it.Generated}
	}
}

// groupExpr is an expression, a position or an alias.
func (b *binder) groupExpr(ge syntax.Expr, sc *scope, q *logical.Query) function.Value {
	if i, ok := position(ge, len(q.Items), "group"); ok {
		return must(q.Items[i].Value, b.budget.Take(q.Items[i].Node.Size(), "a position in GROUP BY"))
	}
	b.pins.noteKey(ge, sc, q)
	key := b.expr(ge, sc)
	if n, ok := ge.(*syntax.Column); ok && n.Table == "" {
		if alias, taken := sc.aliases[strings.ToLower(n.Name)]; taken && !alias.Node.Equal(key.Node) {
			b.rules.Warn("Column '" + n.Name + ambiguousKey)
		}
	}
	return key
}

const ambiguousKey = "' in group statement is ambiguous: it means the table's column. To group by the alias, write its position, as in GROUP BY 1"

// WarningCode is MySQL's number for the text of a warning.
func WarningCode(text string) int {
	if strings.HasSuffix(text, ambiguousKey) {
		return 1052
	}
	return 1105
}

// position reads 1, 2, ... in GROUP BY and ORDER BY.
func position(e syntax.Expr, n int, clause string) (int, bool) {
	l, ok := e.(*syntax.Literal)
	if !ok || l.Kind != syntax.Integer {
		return 0, false
	}
	i, err := strconv.Atoi(l.Value)
	if err != nil || i < 1 || i > n {
		panic(refusal(doriserr.UnknownColumn, "Unknown column '%s' in '%s statement'", l.Value, clause))
	}
	return i - 1, true
}
