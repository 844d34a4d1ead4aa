package translate

import (
	"slices"

	"dorisgo/meta"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// dependencies say which columns of a SELECT follow from others. As in MySQL, a column that follows
// from the keys of GROUP BY need not be listed there.
type dependencies struct {
	// keyed are the sources that have one row for each key.
	keyed  []keyedSource
	equals []equality
	// correlated are the columns that subqueries name after the grouping.
	correlated []*logical.Column
}

type keyedSource struct {
	*logical.Source
	table *meta.Table
}

// equality says that rows with the same value in from have the same value in to. from is nil for a constant.
type equality struct{ from, to *logical.Column }

// noteTable records the key of a source that reads a table.
func (s *scope) noteTable(src *logical.Source, t *meta.Table) {
	if t.Keys == meta.UniqueKeys || t.Keys == meta.AggregateKeys {
		s.deps.keyed = append(s.deps.keyed, keyedSource{src, t})
	}
}

// noteJoin records the equalities of ON. In a LEFT JOIN, any further condition could give one row of a
// group a partner and another row none.
func (s *scope) noteJoin(j *syntax.Join, rights []*logical.Source) {
	switch j.Kind {
	case syntax.InnerJoin:
		s.noteEqualities(j.On, false)
	case syntax.LeftJoin:
		for _, e := range s.equalitiesOf(j.On) {
			if e.from != nil && !slices.Contains(rights, e.from.Source) && slices.Contains(rights, e.to.Source) {
				s.deps.equals = append(s.deps.equals, e)
			}
		}
	}
}

// noteEqualities records those that a condition requires. A comparison with a constant counts only
// in WHERE, since an outer join may yet pad the column.
func (s *scope) noteEqualities(cond syntax.Expr, where bool) {
	if all, ok := cond.(*syntax.Logic); ok && all.Op == syntax.And {
		for _, c := range all.Args {
			s.noteEqualities(c, where)
		}
	}
	for _, e := range s.equalitiesOf(cond) {
		if where || e.from != nil {
			s.deps.equals = append(s.deps.equals, e)
		}
	}
}

// equalitiesOf reads a = b, in both directions. A comparison that converts, as in '01' = 1, proves nothing.
func (s *scope) equalitiesOf(cond syntax.Expr) (found []equality) {
	eq, ok := cond.(*syntax.Binary)
	if !ok || eq.Op != syntax.Equal {
		return nil
	}
	for _, sides := range [][2]syntax.Expr{{eq.Left, eq.Right}, {eq.Right, eq.Left}} {
		from, to := s.own(sides[0]), s.own(sides[1])
		constant, _ := sides[0].(*syntax.Literal)
		switch {
		case to == nil:
		case from != nil && comparedExactly(from.Type, to.Type),
			constant != nil && constant.Kind == syntax.Integer && comparedExactly(function.BigType, to.Type),
			constant != nil && constant.Kind == syntax.String && comparedExactly(function.StringType, to.Type):
			found = append(found, equality{from, to})
		}
	}
	return found
}

func comparedExactly(a, b value.Type) bool {
	switch class := function.ClassOf(a); {
	case class != function.ClassOf(b), a.IsJSON(), b.IsJSON():
		return false
	case class == function.IntegerClass, class == function.TextClass:
		return true
	default:
		return a == b && (class == function.DateClass || class == function.DecimalClass)
	}
}

// own is the column of this SELECT's sources that e names, or nil.
func (s *scope) own(e syntax.Expr) *logical.Column {
	name, ok := e.(*syntax.Column)
	if !ok {
		return nil
	}
	c, _ := s.find(name) // nil for an ambiguous name
	if c == nil || c.Sides != nil {
		return nil
	}
	return c
}

// dependents are the columns that have one value in each group.
func (s *scope) dependents() map[*logical.Column]bool {
	known := map[*logical.Column]bool{}
	for _, src := range s.Sources {
		for _, c := range src.Columns {
			if c.Mentioned() && s.groups[c.Value().Node.ID()] {
				known[c] = true
			}
		}
	}
	for before := -1; before < len(known); {
		before = len(known)
		for _, e := range s.deps.equals {
			if e.from == nil || known[e.from] {
				known[e.to] = true
			}
		}
		for _, src := range s.deps.keyed {
			if src.identifiedBy(known) {
				for _, c := range src.Columns {
					known[c] = true
				}
			}
		}
	}
	return known
}

// identifiedBy reports whether some columns include the source's key. A NULL key cannot be told from
// the NULLs of an outer join.
func (src keyedSource) identifiedBy(known map[*logical.Column]bool) bool {
	return !slices.ContainsFunc(src.table.Columns, func(key meta.Column) bool {
		return key.Key && (key.Nullable && src.Padded ||
			!slices.ContainsFunc(src.Columns, func(c *logical.Column) bool { return c.Name == key.Name && known[c] }))
	})
}

// groupDependents returns a function that adds a column to GROUP BY if that changes no group, and
// reports whether the column, which may be nil, is then grouped.
func (b *binder) groupDependents(s *syntax.Select, sc *scope) func(*logical.Column) bool {
	var known map[*logical.Column]bool
	return func(c *logical.Column) bool {
		if s.GroupBy == nil || sc.Sets || b.listedKeys || c == nil {
			return false
		}
		if known == nil {
			sc.noteEqualities(s.Where, true)
			known = sc.dependents()
		}
		key := c.Value()
		if !known[c] || sc.groups[key.Node.ID()] {
			return known[c]
		}
		if len(sc.groups) >= logical.MaxKeys {
			panic(bailout{expr.TooComplex("GROUP BY has more than %d keys, with the columns that depend on them", logical.MaxKeys)})
		}
		b.noteGrouped(key, sc.groups)
		sc.noteOrigin(key)
		sc.Keys, sc.Group = append(sc.Keys, key.Node), expr.Join([]*expr.Node{sc.Group, key.Node}, ", ")
		return true
	}
}
