package logical

import (
	"slices"

	"dorisgo/internal/fulltext"
	"dorisgo/sql/expr"
	"dorisgo/sql/inverted"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// Search is what a MATCH with a literal looks for.
type Search struct {
	Analyzer fulltext.Analyzer
	Query    *fulltext.Query
}

// findWords gives a table the Words that follow from its filters.
func (t *Tree) findWords(ref *TableRef) {
	if t.NoIndexes || len(ref.known()) == 0 {
		return
	}
	f := wordFinder{ref, inverted.Fields(ref.Table)}
	if f.fields == nil {
		return
	}
	var all []*fulltext.Condition
	for _, cond := range expr.Unique(conjunctsOf(ref.known())) {
		c, exact := f.where(cond, fulltext.Outcome{})
		all = append(all, c)
		if exact && ref.stored() && t.Shortcuts {
			ref.searched = append(ref.searched, cond)
		}
	}
	ref.Words = fulltext.AllOf(all...)
}

// wordFinder finds what conditions on one table say about its indexed texts.
type wordFinder struct {
	ref    *TableRef
	fields []fulltext.Field
}

// where returns what the rows have in which a condition has an outcome, nil for nothing, and whether only those rows have it.
func (f wordFinder) where(cond *expr.Node, want fulltext.Outcome) (_ *fulltext.Condition, exact bool) {
	args, op := cond.Args, syntax.Op(cond.Name)
	// truthTest is for a condition that is never NULL: it is true if its operand has an outcome, and else false.
	truthTest := func(o fulltext.Outcome) (*fulltext.Condition, bool) {
		return f.where(args[0], fulltext.Outcome{Negated: o.Negated != want.Negated, OrNull: o.OrNull != want.Negated})
	}
	switch x, lits := among(cond); {
	case x != nil && want == fulltext.Outcome{}:
		return f.ask(x, func(field fulltext.Field) *fulltext.Condition { return equalsCondition(field, lits) }), false
	case cond.Kind == expr.Match:
		c := f.ask(args[0], func(field fulltext.Field) *fulltext.Condition { return cond.Ref.(*Search).decided(field, want) })
		return c, c != nil
	case cond.Kind == expr.Not:
		return f.where(args[0], fulltext.Outcome{Negated: !want.Negated, OrNull: want.OrNull})
	case cond.Kind == expr.And, isShortOr(cond):
		return f.combine(args, (cond.Kind == expr.And) != want.Negated, want)
	case isTruthTest(cond):
		return truthTest(fulltext.Outcome{Negated: op == syntax.IsFalse || op == syntax.IsNotTrue, OrNull: op == syntax.IsNotTrue || op == syntax.IsNotFalse})
	case isFalseForNull(cond):
		return truthTest(fulltext.Outcome{})
	case cond.Kind == expr.Operator && len(args) == 2 && !want.OrNull:
		return f.pattern(args[0], op, args[1].Literal(), want.Negated), false
	}
	return nil, false
}

// isFalseForNull finds coalesce(x, false), where x is a condition.
func isFalseForNull(n *expr.Node) bool {
	if n.Kind != expr.Call || n.Name != "coalesce" || len(n.Args) != 2 || n.Type.Kind != value.Boolean {
		return false
	}
	l := n.Args[1].Literal()
	return n.Args[0].Type.Kind == value.Boolean && l != nil && l.Text == "0" && !l.String
}

func (f wordFinder) combine(operands []*expr.Node, all bool, want fulltext.Outcome) (c *fulltext.Condition, exact bool) {
	conds, known := make([]*fulltext.Condition, len(operands)), make([]bool, len(operands))
	for i, o := range operands {
		conds[i], known[i] = f.where(o, want)
	}
	if all {
		c = fulltext.AllOf(conds...)
	} else {
		c = fulltext.AnyOf(conds...)
	}
	return c, c != nil && !slices.Contains(known, false)
}

// maxLiteralBytes bounds the patterns in which words are looked for.
const maxLiteralBytes = 4096

// pattern is for an operator that may be LIKE or REGEXP, and must be false if negated is set.
func (f wordFinder) pattern(x *expr.Node, op syntax.Op, l *expr.Literal, negated bool) *fulltext.Condition {
	switch {
	case l == nil || !l.String || l.Hex || len(l.Text) > maxLiteralBytes:
	case op == syntax.Like && !negated, op == syntax.NotLike && negated:
		return f.ask(x, func(field fulltext.Field) *fulltext.Condition { return field.Like(l.Text) })
	case op == syntax.Regexp && !negated, op == syntax.NotRegexp && negated:
		return f.ask(x, func(field fulltext.Field) *fulltext.Condition { return field.Regexp(l.Text) })
	}
	return nil
}

// ask asks each index of x, if that is a column.
func (f wordFinder) ask(x *expr.Node, condition func(fulltext.Field) *fulltext.Condition) *fulltext.Condition {
	var conds []*fulltext.Condition
	for _, field := range f.fields {
		if i, ok := f.ref.ColumnIndex(x); ok && i == f.ref.Table.ColumnByID(field.Column) {
			conds = append(conds, condition(field))
		}
	}
	return fulltext.AllOf(conds...)
}

func (s *Search) decided(f fulltext.Field, want fulltext.Outcome) *fulltext.Condition {
	if f.Analyzer != s.Analyzer {
		return nil
	}
	return s.Query.Decided(f.Column, want)
}

// maxEquals bounds the literals whose words are looked up.
const maxEquals = 64

// equalsCondition says that a text has all words of one of some literals.
func equalsCondition(f fulltext.Field, lits []*expr.Literal) *fulltext.Condition {
	if len(lits) > maxEquals {
		return nil
	}
	conds := make([]*fulltext.Condition, len(lits))
	for i, l := range lits {
		if q, err := fulltext.NewQuery(f.Analyzer, fulltext.All, l.Text); err == nil && l.String && !l.Hex {
			conds[i] = q.Condition(f.Column)
		}
	}
	return fulltext.AnyOf(conds...)
}
