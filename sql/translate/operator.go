package translate

import (
	"slices"
	"strings"

	"dorisgo/sql/syntax"
	"dorisgo/value"
)

func (t *translator) unary(e *syntax.Unary, sc *scope) (expr, error) {
	x, err := t.expr(e.X, sc)
	if err != nil {
		return expr{}, err
	}
	switch e.Op {
	case syntax.Collate:
		return x, nil
	case syntax.Minus:
		return t.minus(x), nil
	case syntax.BitNot:
		return result(bigType, "(~", t.bits(x), ")")
	case syntax.Not:
		return result(boolType, "(NOT ", t.truthOf(x), ")")
	case syntax.IsNull, syntax.IsNotNull:
		return result(boolType, "(", x.sql, " ", string(e.Op), ")")
	case syntax.IsTrue, syntax.IsNotTrue, syntax.IsFalse, syntax.IsNotFalse:
		return result(boolType, "(", t.truthOf(x), " ", string(e.Op), ")")
	}
	return expr{}, unsupported("%s", nodeName(e))
}

func (t *translator) binary(e *syntax.Binary, sc *scope) (expr, error) {
	switch e.Op {
	case syntax.Xor:
		l, r, err := t.pair(e.Left, e.Right, sc)
		return expr{sql: "(" + t.truthOf(l) + " <> " + t.truthOf(r) + ")", typ: boolType}, err
	case syntax.In, syntax.NotIn:
		return t.in(e, sc)
	case syntax.Like, syntax.NotLike:
		return t.like(e, sc)
	case syntax.MatchAny, syntax.MatchAll, syntax.MatchPhrase, syntax.MatchPhrasePrefix, syntax.MatchRegexp:
		return t.search(e, sc)
	case syntax.Regexp, syntax.NotRegexp:
		l, r, err := t.pair(e.Left, e.Right, sc)
		s := "regexp_matches(" + besidePattern(l, r) + ", " + regexpArg(t, r) + ")"
		if e.Op == syntax.NotRegexp {
			s = "(NOT " + s + ")"
		}
		return expr{sql: s, typ: boolType}, err
	}
	if comparisonWords[e.Op] != "" {
		return t.comparison(e, sc)
	}
	return t.calculation(e, sc)
}

var comparisonWords = map[syntax.Op]string{
	syntax.Equal: "=", syntax.Less: "<", syntax.Greater: ">", syntax.LessEqual: "<=",
	syntax.GreaterEqual: ">=", syntax.NotEqual: "<>", syntax.NullSafeEqual: "IS NOT DISTINCT FROM",
}

// orders reports whether a comparison asks which value is the greater one.
func orders(op syntax.Op) bool {
	return op == syntax.Less || op == syntax.LessEqual || op == syntax.Greater || op == syntax.GreaterEqual
}

func (t *translator) comparison(e *syntax.Binary, sc *scope) (expr, error) {
	if e.Quantifier != "" {
		return t.quantified(e, sc)
	}
	l, err := t.operand(e.Left, sc)
	if err != nil {
		return expr{}, err
	}
	r, err := t.operand(e.Right, sc)
	if err != nil {
		return expr{}, err
	}
	return t.compareOperands(l, e.Op, r)
}

// compare is a comparison of two values.
func (t *translator) compare(l expr, op syntax.Op, r expr) (_ expr, err error) {
	word := comparisonWords[op]
	if orders(op) {
		if err := scalars(word, l, r); err != nil {
			return expr{}, err
		}
		t.doubtQuotes(l, r)
	}
	hasLiteral := r.lit != nil
	left, lit := l, r.lit
	if !hasLiteral {
		left, lit = r, l.lit
	}
	if !orders(op) {
		l, r = asStored(l, r)
	}
	if l, r, err = t.coerce(l, r); err != nil {
		return expr{}, err
	}
	s := shape{limits: t.limits(l, op, r)}
	if op == syntax.Equal {
		s.equal = []string{l.sql, r.sql}
	}
	// A literal that does not convert has become NULL, which <=> finds.
	nullSafe := op == syntax.NullSafeEqual && (l.lit != nil || r.lit != nil)
	if (s.equal != nil || nullSafe) && lit != nil && (l.sql == left.sql || r.sql == left.sql) {
		s.among = &among{left.sql, []*literal{lit}}
	}
	out := t.shaped("("+l.sql+" "+word+" "+r.sql+")", s)
	if op == syntax.Equal && hasLiteral {
		out.equal = &[2]expr{l, r}
	}
	return out, nil
}

// longOr is how many operands of an OR the engine gets as they are. Its optimizer's
// time grows with their square, and it cannot be interrupted.
const longOr = 64

// anyOf is an OR of conditions. In a long one, the comparisons of an expression with
// literals of one type are an IN. What is still long stands in a COALESCE, which hides
// it from the optimizer's search for what it says of each column.
func anyOf(conds []expr) expr {
	if len(conds) > longOr {
		conds = gather(conds)
	}
	parts := make([]string, len(conds))
	for i, c := range conds {
		parts[i] = c.sql
	}
	s := "(" + strings.Join(parts, " OR ") + ")"
	if len(conds) > longOr {
		s = "COALESCE(" + s + ", NULL)"
	}
	return expr{sql: s, typ: boolType}
}

// gather makes one IN of all comparisons that have the left side and the type of the
// right one in common.
func gather(conds []expr) (out []expr) {
	type key struct {
		left string
		typ  value.Type
	}
	lists := map[key][]string{}
	for _, c := range conds {
		if c.equal == nil {
			out = append(out, c)
			continue
		}
		k := key{c.equal[0].sql, c.equal[1].typ}
		lists[k] = append(lists[k], c.equal[1].sql)
		if len(lists[k]) == 1 {
			out = append(out, c)
		}
	}
	for i, c := range out {
		if c.equal == nil {
			continue
		}
		l := c.equal[0].sql
		out[i].sql = "(" + l + " IN (" + strings.Join(lists[key{l, c.equal[1].typ}], ", ") + "))"
	}
	return out
}

func (t *translator) pair(l, r syntax.Expr, sc *scope) (a, b expr, err error) {
	if a, err = t.expr(l, sc); err == nil {
		b, err = t.expr(r, sc)
	}
	return a, b, err
}

func (t *translator) in(e *syntax.Binary, sc *scope) (expr, error) {
	if _, ok := e.Right.(*syntax.Subquery); ok {
		return t.withRows(e, string(e.Op), sc)
	}
	not := ""
	if e.Op == syntax.NotIn {
		not = "NOT "
	}
	list, ok := e.Right.(*syntax.Tuple)
	if !ok {
		return expr{}, unsupported("IN %s", nodeName(e.Right))
	}
	if _, ok := e.Left.(*syntax.Tuple); ok {
		return t.rowIn(e.Left, list.Items, not, sc)
	}
	l, err := t.expr(e.Left, sc)
	if err != nil {
		return expr{}, err
	}
	rs, err := t.exprs(list.Items, sc)
	if err != nil {
		return expr{}, err
	}
	var lits []*literal
	for _, r := range rs {
		if !r.null {
			lits = append(lits, r.lit)
		}
	}
	if l.class() == text && !l.isVariant() && slices.ContainsFunc(rs, func(r expr) bool { return r.class() == text }) {
		// Strings among the elements: all are compared as strings.
		for i := range rs {
			if rs[i].class() != text || rs[i].isVariant() {
				rs[i] = expr{sql: t.text(rs[i]), typ: stringType}
			}
		}
	}
	// Elements of one kind share a left side. The engine would compare all as DOUBLEs if one is.
	type side struct {
		sql    string
		double bool
	}
	var lefts []side
	elems := map[side][]string{}
	for _, r := range rs {
		l2, r2, err := t.coerce(asStored(l, r))
		if err == nil {
			// A left side is looked up here, and not written: that costs far less.
			err = t.take(len(l2.sql)/64, "a compared expression")
		}
		if err != nil {
			return expr{}, err
		}
		left := side{l2.sql, l2.exact() && r2.class() == float}
		if elems[left] == nil {
			lefts = append(lefts, left)
		}
		elems[left] = append(elems[left], r2.sql)
	}
	parts := make([]string, len(lefts))
	for i, l := range lefts {
		parts[i] = sc.inList(l.sql, elems[l])
	}
	s := "(" + strings.Join(parts, " OR ") + ")"
	if not != "" {
		return expr{sql: "(NOT " + s + ")", typ: boolType}, nil
	}
	if len(lefts) > 1 || lefts[0].sql != l.sql || slices.Contains(lits, nil) {
		return expr{sql: s, typ: boolType}, nil
	}
	return t.shaped(s, shape{among: &among{l.sql, lits}}), nil
}

// quantified is a comparison with ANY or ALL rows of a subquery.
func (t *translator) quantified(e *syntax.Binary, sc *scope) (expr, error) {
	_, row := e.Left.(*syntax.Tuple)
	switch {
	case e.Op == syntax.Equal && e.Quantifier == syntax.Any:
		return t.withRows(e, "IN", sc)
	case e.Op == syntax.NotEqual && e.Quantifier == syntax.All:
		return t.withRows(e, "NOT IN", sc)
	case e.Op == syntax.NullSafeEqual:
		return expr{}, unsupported("<=> with ANY or ALL")
	case row:
		return expr{}, operandColumns(1)
	}
	return t.withRows(e, string(e.Op)+" "+string(e.Quantifier), sc)
}

// withRows compares a value or a row with the rows of the subquery on the right, by an
// operator of the engine such as IN or < ALL.
func (t *translator) withRows(e *syntax.Binary, word string, sc *scope) (expr, error) {
	list := []syntax.Expr{e.Left}
	if tuple, ok := e.Left.(*syntax.Tuple); ok {
		list = tuple.Items
	}
	ls, err := t.exprs(list, sc)
	if err != nil {
		return expr{}, err
	}
	q, err := t.subquery(e.Right.(*syntax.Subquery), sc)
	if err != nil {
		return expr{}, err
	}
	if len(q.items) != len(ls) {
		return expr{}, operandColumns(len(ls))
	}
	q.compared = true
	// The columns are compared as by =. They convert around the subquery, whose DISTINCT and
	// ORDER BY mean the values as they are.
	parts, columns, converted := make([]string, len(ls)), make([]string, len(ls)), false
	for i, l := range ls {
		column := expr{sql: `"__in".c` + itoa(i), typ: q.items[i].typ, null: q.items[i].null}
		l, r, err := t.coerce(l, column)
		if err == nil && orders(e.Op) {
			err = scalars(string(e.Op), l, r)
		}
		if err != nil {
			return expr{}, err
		}
		// The subquery keeps the comparison as a whole from being bound.
		l = t.bindRepeated(e, expr{sql: l.sql}, ls[i:i+1], sc)
		parts[i], columns[i], converted = l.sql, r.sql, converted || r.sql != column.sql
	}
	s, rows := strings.Join(parts, ", "), t.inside(q)
	if len(parts) > 1 {
		s = "(" + s + ")"
	}
	if converted {
		rows = "SELECT " + strings.Join(columns, ", ") + " FROM (" + rows + `) AS "__in"`
	}
	if s = "(" + s + " " + word + " (" + rows + "))"; word != "IN" || converted {
		return expr{sql: s, typ: boolType}, nil // any NULL in the subquery decides NOT IN
	}
	return t.shaped(s, shape{equal: parts, in: q}), nil
}

func (t *translator) between(e *syntax.Between, sc *scope) (expr, error) {
	x, err := t.expr(e.X, sc)
	if err != nil {
		return expr{}, err
	}
	from, to, err := t.pair(e.Low, e.High, sc)
	if err == nil {
		err = scalars("BETWEEN", x, from, to)
	}
	if err != nil {
		return expr{}, err
	}
	t.doubtQuotes(x, from, to)
	l1, from, err := t.coerce(x, from)
	if err != nil {
		return expr{}, err
	}
	l2, to, err := t.coerce(x, to)
	if err != nil {
		return expr{}, err
	}
	s := "(" + l1.sql + " BETWEEN " + from.sql + " AND " + to.sql + ")"
	// The engine copies the left side of a BETWEEN. Nested ones would double where no limit sees it.
	// And it compares all three as DOUBLEs if one is.
	if l1.sql != l2.sql || strings.Contains(l1.sql, " BETWEEN ") || l1.exact() && from.exact() != to.exact() {
		s = "(" + l1.sql + " >= " + from.sql + " AND " + l2.sql + " <= " + to.sql + ")"
	}
	if e.Not {
		return expr{sql: "(NOT " + s + ")", typ: boolType}, nil
	}
	if from.class() != to.class() { // the engine compares all three as one type
		return expr{sql: s, typ: boolType}, nil
	}
	return t.shaped(s, shape{limits: append(t.below(from, l1, false), t.below(l2, to, false)...)}), nil
}

// like: the escape is a backslash unless the statement says otherwise. DuckDB
// refuses a pattern that ends with the escape; in MySQL it means itself.
func (t *translator) like(e *syntax.Binary, sc *scope) (expr, error) {
	l, r, err := t.pair(e.Left, e.Right, sc)
	if err != nil {
		return expr{}, err
	}
	escape := `\`
	if e.Escape != nil {
		esc, err := t.expr(e.Escape, sc)
		if err != nil {
			return expr{}, err
		}
		if esc.lit == nil || !esc.lit.string || len(esc.lit.text) > 1 {
			return expr{}, unsupported("ESCAPE %s", nodeName(e.Escape))
		}
		escape = esc.lit.text
	}
	pattern := t.text(r)
	if r.lit != nil && r.lit.string && !strings.Contains(r.lit.text, escape) {
		escape = "" // the engine searches faster without
	}
	if r.lit != nil && r.lit.string && escape != "" {
		n := 0
		for s := r.lit.text; strings.HasSuffix(s, escape); s = s[:len(s)-1] {
			n++
		}
		if n%2 == 1 {
			pattern = quote(r.lit.text + escape)
		}
	}
	if r.lit == nil && escape == `\` {
		pattern = "regexp_replace(" + pattern + `, '((?:^|[^\\])(?:\\\\)*\\)$', '\1\\')`
	}
	word := " LIKE "
	if e.Op == syntax.NotLike {
		word = " NOT LIKE "
	}
	s := "(" + besidePattern(l, r) + word + pattern
	if escape != "" {
		s += " ESCAPE " + quote(escape)
	}
	return expr{sql: s + ")", typ: boolType}, nil
}
