package logical

import (
	"slices"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// maxAsofKeys bounds the equalities of an ASOF JOIN, which LimitEqualities must not hide.
const maxAsofKeys = 32

// JoinNearest notes an ASOF JOIN, which drops the rows of some sources unless they have a partner, and
// returns its condition for the engine. on may be nil.
func (q *Query) JoinNearest(match, on *expr.Node, lefts, rights, drops []*Source) (*expr.Node, error) {
	conds := append(on.Conjuncts(), match)
	if len(conds)-1 > maxAsofKeys {
		return nil, expr.TooComplex("an ASOF JOIN has more than %d conditions in ON", maxAsofKeys)
	}
	var ofLeft, ofRight []*expr.Node
	for _, c := range conds {
		l, r := opposed(c, lefts, rights)
		switch {
		case c == match && (l == nil || !function.Orders(syntax.Op(c.Name))):
			return nil, doriserr.New(doriserr.Analysis, "MATCH_CONDITION must compare a value from each side of the ASOF JOIN by <, <=, > or >=")
		case c == match && !onOneScale(l.Uncoerced().Type, r.Uncoerced().Type):
			return nil, doriserr.New(doriserr.Analysis, "MATCH_CONDITION must compare two dates or two numbers, not %s and %s: cast them", l.Uncoerced().Type, r.Uncoerced().Type)
		case c != match && (l == nil || !isEquality(c)):
			return nil, doriserr.New(doriserr.Analysis, "the ON of an ASOF JOIN takes only equalities between its two sides, joined by AND: "+
				"filter in a subquery before the match, or in WHERE after it")
		}
		ofLeft, ofRight = append(ofLeft, l), append(ofRight, r)
	}
	q.Require(expr.AllOf(conds), drops)
	for _, s := range rights {
		s.Padded, s.competes = true, true
	}
	// DuckDB 1.5.6 checks only its first key for NULL, so one more key keeps all rows with a NULL apart. Its
	// operator also rules out a nested loop, which the engine would choose by a guess, and which fails on EXCEPT ALL.
	return expr.SQL("CAST($1 IS NULL AS TINYINT) IS NOT DISTINCT FROM -CAST($2 IS NULL AS TINYINT) AND $3",
		expr.Join(ofLeft, " IS NULL OR "), expr.Join(ofRight, " IS NULL OR "), expr.Join(conds, " AND ")), nil
}

// opposed are the operands of a comparison between the sides of a join, and nil for any other condition.
func opposed(cond *expr.Node, lefts, rights []*Source) (l, r *expr.Node) {
	within := func(x *expr.Node, side []*Source) bool {
		cols := usesOf(x).cols
		return cols != nil && !slices.ContainsFunc(cols, func(c *Column) bool { return !slices.Contains(side, c.Source) })
	}
	if cond.Kind == expr.Compare && cond.IsScalar() && !cond.Has(expr.Volatile) {
		for i, x := range cond.Args {
			if within(x, lefts) && within(cond.Args[1-i], rights) {
				return x, cond.Args[1-i]
			}
		}
	}
	return nil, nil
}

func onOneScale(a, b value.Type) bool {
	x, y := function.ClassOf(a), function.ClassOf(b)
	return x == function.DateClass && x == y || x.Numeric() && y.Numeric()
}

func competes(s *Source) bool { return s.competes }
