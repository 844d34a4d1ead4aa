package logical

import (
	"cmp"
	"maps"
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/ranges"
	"dorisgo/sql/syntax"
	"dorisgo/value"
	"dorisgo/value/domain"
)

const (
	// maxOperands bounds the values of an IN, and the operands of an AND or OR, that give a domain.
	maxOperands = 1024
	// maxNested bounds the monotonic functions around a column, and maxInverted those of all comparisons.
	maxNested   = 16
	maxInverted = 4096
	// A search of the calendar counts as searchCost of those. Each of maxRounds narrows the next one, as
	// a year does the search for a month, and that month the search for a day.
	searchCost = 64
	maxRounds  = 3
)

// findDomains gives each table the Domain that follows from its conditions.
func (t *Tree) findDomains() {
	t.solveFilters()
	if t.fold() {
		t.solveFilters()
	}
	// A domain passes along chains of joins in the order of the text, and back.
	for _, ref := range t.Tables {
		t.carryDomains(ref)
	}
	for _, ref := range slices.Backward(t.Tables) {
		t.carryDomains(ref)
	}
}

func (t *Tree) carryDomains(to *TableRef) {
	for _, m := range to.Matches {
		s, ok := t.Tables[m.From].Domain[m.FromColumn]
		if typ := to.Table.Columns[m.Column].Type; ok && typ.Width() == s.Type.Width() && !typ.IsJSON() && t.spend(len(s.Ranges)) {
			s.Type = typ
			to.Domain = both(to.Domain, domain.Columns{m.Column: s})
		}
	}
}

func (t *Tree) solveFilters() {
	s := solver{t: t}
	for _, ref := range t.Tables {
		s.ref, s.searched, ref.Domain = ref, false, nil
		for round := 0; round == 0 || s.searched && round < maxRounds; round++ {
			for _, f := range ref.known() {
				ref.Domain = both(ref.Domain, s.where(f, true))
			}
		}
		for _, f := range ref.paddedFilters {
			// The join makes rows of NULLs in place of skipped ones, and those must fail too.
			if d := s.where(f, true); rejectsNulls(d) {
				ref.Domain = both(ref.Domain, d)
			}
		}
	}
}

func rejectsNulls(d domain.Columns) bool {
	for _, s := range d {
		if !s.Null {
			return true
		}
	}
	return false
}

// both is the intersection of two domains, which it takes over.
func both(a, b domain.Columns) domain.Columns {
	if a == nil {
		return b
	}
	for i, s := range b {
		a.Restrict(i, s)
	}
	return a
}

// solver finds the domains of conditions on one table. A nil domain is all rows.
type solver struct {
	t        *Tree
	ref      *TableRef
	inverted int
	// searched says that a domain came from a search of the calendar, which a narrower ref.Domain may improve.
	searched bool
}

var orders = map[syntax.Op]domain.Order{
	syntax.Less: domain.Less, syntax.LessEqual: domain.Less | domain.Equal, syntax.Equal: domain.Equal, syntax.NullSafeEqual: domain.Equal,
	syntax.Greater: domain.Greater, syntax.GreaterEqual: domain.Greater | domain.Equal, syntax.NotEqual: domain.Less | domain.Greater,
}

// where is a domain that has all rows for which a condition has a truth value, and is not NULL.
func (s *solver) where(cond *expr.Node, truth bool) domain.Columns {
	args, op := cond.Args, syntax.Op(cond.Name)
	compare := func(l *expr.Node, o domain.Order, r *expr.Node) domain.Columns {
		if !truth {
			o = o.Negated()
		}
		return s.compare(l, o, r)
	}
	switch {
	case cond.IsConstant():
		if c, known := s.t.valueOf(cond); known && (c.Null || c.IsTrue() != truth) {
			return s.none()
		}
	case cond.Kind == expr.Not:
		return s.where(args[0], !truth)
	case cond.Kind == expr.And, cond.Kind == expr.Or:
		return s.combine(len(args), (cond.Kind == expr.And) == truth, func(i int) domain.Columns { return s.where(args[i], truth) })
	case cond.Kind == expr.In:
		return s.in(args[0], args[1:], truth)
	case cond.Kind == expr.Between:
		return s.combine(2, truth, func(i int) domain.Columns {
			return compare(args[0], [...]domain.Order{domain.Greater, domain.Less}[i]|domain.Equal, args[1+i])
		})
	case cond.Kind == expr.Compare && op == syntax.NullSafeEqual:
		return s.nullSafeEqual(args[0], args[1], truth)
	case cond.Kind == expr.Compare:
		return compare(args[0], orders[op], args[1])
	case cond.Kind == expr.Operator && (op == syntax.IsNull || op == syntax.IsNotNull):
		return s.isNull(args[0], (op == syntax.IsNull) == truth)
	case isTruthTest(cond):
		return s.truthTest(args[0], op == syntax.IsTrue || op == syntax.IsNotTrue, (op == syntax.IsTrue || op == syntax.IsFalse) == truth)
	case isLike(cond):
		return s.like(cond, (op != syntax.NotLike) == truth)
	case cond.Kind == expr.Column && cond.Type.Kind == value.Boolean:
		return compare(cond, domain.Equal, isTrue)
	}
	return nil
}

var isTrue = expr.New(expr.Node{Kind: expr.Constant, Type: function.BoolType, Ref: &expr.Literal{Text: "1"}}, expr.Raw("TRUE"))

// none is the domain without rows.
func (s *solver) none() domain.Columns { return domain.Columns{0: {Type: s.ref.Table.Columns[0].Type}} }

// combine is the domain in which all of n conditions hold, or any of them. It visits each, so that
// one pass finds all constants.
func (s *solver) combine(n int, all bool, operand func(int) domain.Columns) domain.Columns {
	if n > maxOperands {
		return nil
	}
	sets, possible := map[int][]domain.Set{}, 0
	for i := range n {
		if d := operand(i); all || !d.Empty() {
			possible++
			for column, set := range d {
				sets[column] = append(sets[column], set)
			}
		}
	}
	if possible == 0 {
		return s.none()
	}
	out := domain.Columns{}
	for column, list := range sets {
		if all {
			out[column] = domain.Intersection(list...)
		} else if len(list) == possible {
			out[column] = domain.Union(list...)
		}
	}
	return out
}

func (s *solver) in(x *expr.Node, list []*expr.Node, truth bool) domain.Columns {
	if truth {
		return s.solve(x, domain.Equal, list, domain.Union)
	}
	return s.solve(x, domain.Equal.Negated(), list, domain.Intersection)
}

func (s *solver) compare(l *expr.Node, o domain.Order, r *expr.Node) domain.Columns {
	if l.IsConstant() {
		l, o, r = r, o.Swapped(), l
	}
	if d := s.solveRemainder(l, o, r); d != nil {
		return d
	}
	return s.solve(l, o, []*expr.Node{r}, domain.Intersection)
}

func (s *solver) nullSafeEqual(l, r *expr.Node, truth bool) domain.Columns {
	if l.IsConstant() {
		l, r = r, l
	}
	if !r.IsConstant() {
		return nil
	}
	if c, _ := s.t.valueOf(r); c.Null {
		return s.isNull(l, truth)
	}
	if truth {
		return s.compare(l, domain.Equal, r)
	}
	return nil
}

func (s *solver) isNull(x *expr.Node, truth bool) domain.Columns {
	column, typ, ok := s.domainKey(unquoted(x))
	if !ok {
		return nil
	}
	if truth {
		return domain.Columns{column: {Type: typ, Null: true}}
	}
	return domain.Columns{column: domain.NotNull(typ)}
}

// isTruthTest finds IS [NOT] TRUE and IS [NOT] FALSE of a condition.
func isTruthTest(n *expr.Node) bool {
	tests := []syntax.Op{syntax.IsTrue, syntax.IsNotTrue, syntax.IsFalse, syntax.IsNotFalse}
	return n.Kind == expr.Operator && slices.Contains(tests, syntax.Op(n.Name)) && n.Args[0].Type.Kind == value.Boolean
}

// truthTest has the rows in which x has a truth value, or else those in which x has the other one or is NULL.
func (s *solver) truthTest(x *expr.Node, truth, has bool) domain.Columns {
	if has {
		return s.where(x, truth)
	}
	either := []domain.Columns{s.where(x, !truth), s.isNull(x, true)}
	return s.combine(len(either), false, func(i int) domain.Columns { return either[i] })
}

// isLike finds [NOT] LIKE and starts_with.
func isLike(n *expr.Node) bool {
	op := syntax.Op(n.Name)
	return n.Kind == expr.Operator && (op == syntax.Like || op == syntax.NotLike) || n.Kind == expr.Call && n.Name == "starts_with"
}

// like has the rows whose text may match the pattern of a condition, or else may fail to.
func (s *solver) like(cond *expr.Node, matches bool) domain.Columns {
	pattern, escape := cond.Args[1], `\`
	if len(cond.Args) > 2 {
		escape = cond.Args[2].Literal().Text
	}
	if function.ClassOf(pattern.Type) != function.TextClass || pattern.Type.IsJSON() || isHex(pattern) {
		return nil
	}
	d := s.invert(cond.Args[0], cond.Args[1:2], func(column value.Type, calls []ranges.Call, values []ranges.Constant) domain.Set {
		p := ranges.Pattern{Prefix: values[0].Text, Open: true}
		switch {
		case values[0].Null:
			return domain.Set{Type: column}
		case cond.Kind == expr.Operator:
			p = ranges.ParsePattern(values[0].Text, escape)
		}
		return p.Solve(column, calls, matches, cmp.Or(cond.Zone, s.t.Zone))
	})
	// It would not pay to read long texts only to find those that are NULL.
	maps.DeleteFunc(d, func(_ int, set domain.Set) bool { return len(set.Complement().Ranges) == 0 })
	return d
}

// solve joins the solutions of "x o c" for some constants.
func (s *solver) solve(x *expr.Node, o domain.Order, constants []*expr.Node, join func(...domain.Set) domain.Set) domain.Columns {
	if d := s.solveStored(x, o, constants, join); d != nil {
		return d
	}
	return s.invert(x, constants, func(column value.Type, calls []ranges.Call, values []ranges.Constant) domain.Set {
		sets := make([]domain.Set, len(values))
		for i, c := range values {
			sets[i] = ranges.Solve(column, calls, o, c)
		}
		return join(sets...)
	})
}

// invert is the domain of a condition on x and some constants, if x is a column or a partSum within monotonic
// functions. solve returns the values of that operand for which the condition may hold.
func (s *solver) invert(x *expr.Node, constants []*expr.Node, solve func(value.Type, []ranges.Call, []ranges.Constant) domain.Set) domain.Columns {
	x, path := monotonicPath(x)
	sum, cost := s.t.partSumOf(x), len(path)*len(constants)
	var datePath []*expr.Node
	if sum != nil {
		x, datePath = monotonicPath(sum.date)
		cost += searchCost * (1 + len(datePath))
	}
	column, typ, ok := s.domainKey(x)
	if !ok || !ranges.Supports(typ) || len(constants) > maxOperands || s.inverted+cost > maxInverted || slices.ContainsFunc(constants, varies) {
		return nil
	}
	s.inverted += cost
	values, ok := s.valuesOf(constants)
	calls, known := s.callsOf(slices.Concat(path, datePath))
	switch {
	case !ok || !known:
		return nil
	case sum == nil:
		return domain.Columns{column: solve(typ, calls, values)}
	}
	near := s.ref.Domain[column]
	near.Type, s.searched = typ, true
	return domain.Columns{column: sum.Solve(near, calls[len(path):], solve(ranges.SumType, calls[:len(path)], values))}
}

// monotonicPath returns the monotonic functions around an operand, the outermost first.
func monotonicPath(x *expr.Node) (operand *expr.Node, path []*expr.Node) {
	for len(path) < maxNested && function.Monotonic(x) != nil {
		at := slices.IndexFunc(x.Args, varies)
		if _, converted := function.ConvertedVariant(x); converted || at < 0 || slices.ContainsFunc(x.Args[at+1:], varies) {
			break
		}
		path, x = append(path, x), x.Args[at]
	}
	return x, path
}

// callsOf describes the functions of a path, and reports whether all their constants are known.
func (s *solver) callsOf(path []*expr.Node) ([]ranges.Call, bool) {
	calls, ok := make([]ranges.Call, len(path)), true
	for i, n := range path {
		at := slices.IndexFunc(n.Args, varies)
		args, known := s.valuesOf(slices.Concat(n.Args[:at], n.Args[at+1:]))
		calls[i] = ranges.Call{Func: *function.Monotonic(n), Operand: n.Args[at].Type, Result: n.Type, Position: at, Args: args, Zone: cmp.Or(n.Zone, s.t.Zone)}
		ok = ok && known && !slices.ContainsFunc(n.Args, isHex)
	}
	return calls, ok
}

func varies(n *expr.Node) bool { return !n.IsConstant() }

// isHex finds a literal such as 0x31, which one function reads as the text '1' and another as 49.
func isHex(n *expr.Node) bool { return n.Literal() != nil && n.Literal().Hex }

func (s *solver) valuesOf(constants []*expr.Node) ([]ranges.Constant, bool) {
	values, all := make([]ranges.Constant, len(constants)), true
	for i, n := range constants {
		c, known := s.t.valueOf(n)
		values[i], all = c, all && known
	}
	return values, all
}
