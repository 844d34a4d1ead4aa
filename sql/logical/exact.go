package logical

import (
	"slices"

	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/ranges"
	"dorisgo/sql/syntax"
	"dorisgo/value"
	"dorisgo/value/domain"
)

// guarantees reports whether a condition is true for all rows in the table's domain. A domain may be too
// wide, so this is not read off its making: the condition must be neither NULL nor false anywhere in it.
func (s *solver) guarantees(cond *expr.Node) bool {
	if !s.neverNull(cond) {
		return false
	}
	for column, failing := range s.where(cond, false) {
		if own, ok := s.ref.Domain[column]; failing.Empty() || ok && !s.ref.isTest(column) && domain.Intersection(own, failing).Empty() {
			return true
		}
	}
	return false
}

// decides reports whether a condition is true for all rows that a scan selects, by the domain and by its searches.
func (s *solver) decides(cond *expr.Node) bool {
	return slices.ContainsFunc(s.ref.searched, cond.Equal) || s.guarantees(cond)
}

// neverNull reports whether an expression has a value for all rows in the table's domain.
func (s *solver) neverNull(x *expr.Node) bool {
	if _, stored := function.StoredConstant(x); stored {
		return true
	}
	if x.IsConstant() {
		c, known := s.t.valueOf(x)
		return known && !c.Null
	}
	switch op := syntax.Op(x.Name); {
	case x.Kind == expr.Operator && (op == syntax.IsNull || op == syntax.IsNotNull), x.Kind == expr.Compare && op == syntax.NullSafeEqual, isTruthTest(x):
		return true
	case slices.Contains([]expr.Kind{expr.Not, expr.And, expr.Or, expr.In, expr.Between, expr.Compare}, x.Kind), isLike(x):
		return !slices.ContainsFunc(x.Args, func(arg *expr.Node) bool { return !s.neverNull(arg) })
	}
	if key, typ, ok := s.domainKey(unquoted(x)); ok && typ.Kind == value.Variant {
		own, ok := s.ref.Domain[key]
		return ok && !own.Null
	}
	if sum := s.t.partSumOf(x); sum != nil {
		return s.neverNull(sum.date)
	}
	if column, _, ok := s.remainderOf(x); ok {
		return s.neverNull(column)
	}
	c, trend, ok := s.trend(x)
	if !ok {
		return false
	}
	own, ok := s.ref.Domain[c.Index]
	return ok && !own.Null && (trend == nil || domain.Intersection(own, trend.Regular.Complement()).Empty())
}

// trend finds the column that x is, or of which it is a monotonic function. Only a function has a trend.
func (s *solver) trend(x *expr.Node) (*Column, *ranges.Trend, bool) {
	x, path := monotonicPath(x)
	if _, ok := s.ref.ColumnIndex(x); !ok || !ranges.Supports(x.Type) {
		return nil, nil, false
	}
	if path == nil {
		return ColumnOf(x), nil, true
	}
	s.inverted += len(path) * len(path)
	calls, ok := s.callsOf(path)
	if !ok || s.inverted > maxInverted {
		return nil, nil, false
	}
	trend, ok := ranges.TrendOf(x.Type, calls)
	return ColumnOf(x), &trend, ok
}
