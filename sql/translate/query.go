package translate

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
)

// query translates a SELECT, UNION or parenthesized one.
func (b *binder) query(stmt syntax.Query, parent *scope) (q *logical.Query) {
	b.enter()
	defer b.leave()
	volatile, inStep := b.rules.Volatile, b.rules.InStep
	b.rules.InStep = stmt == b.currentStep
	switch s := stmt.(type) {
	case *syntax.Select:
		q = b.selectQuery(s, parent)
	case *syntax.SetOp:
		q = b.union(s, parent)
	case *syntax.Values:
		q = b.values(s, parent)
	}
	for i := range q.Items {
		q.Items[i].Zone = b.env.Now.Location() // those of a * have none yet
	}
	q.Volatile, b.rules.InStep = b.rules.Volatile != volatile, inStep
	if len(b.views.open) > 0 {
		b.views.queries = append(b.views.queries, q)
	}
	return q
}

// withs translates WITH; the scope knows its names afterwards.
func (b *binder) withs(w *syntax.With, s *scope) []*logical.CTE {
	if w == nil {
		return nil
	}
	s.ctes = map[string]*namedQuery{}
	var out []*logical.CTE
	for _, c := range w.CTEs {
		var q *logical.Query
		outerUses := s.parent.uses()
		if w.Recursive && mentions(c.Query, c.Name) {
			q = b.recursive(c, s)
		} else {
			q = b.query(c.Query, s)
		}
		cols := must(q.Derive(c.Columns))
		e := &logical.CTE{Name: b.tree.NewName("__w"), Query: q, Volatile: q.Volatile}
		out = append(out, e)
		s.ctes[c.Name] = &namedQuery{CTE: e, cols: cols, correlated: s.parent.uses() != outerUses}
	}
	return out
}

func (b *binder) selectQuery(s *syntax.Select, parent *scope) *logical.Query {
	sc := newScope(parent)
	q := sc.Query
	q.Distinct = s.Distinct
	sc.named = namedWindows(s.Windows)
	q.With = b.withs(s.With, sc)
	q.From = b.from(s.From, sc)
	if s.Where != nil {
		c := anchorDraws(q.LimitEqualities(b.filter(s.Where, sc)))
		q.Where = append(q.Where, c)
		sc.Require(c, sc.Sources)
	}
	q.Grouped = s.GroupBy != nil || aggregates(s)
	sc.windowsHere = true
	b.selectList(s, sc, q)
	sc.windowsHere = false
	s = withKeysOfAll(s, q)
	q.Group = b.groupBy(s, sc, q)
	if s.Having != nil {
		groups := sc.groups
		sc.mode = aliasLast
		if groups == nil {
			sc.groups = map[expr.ID]bool{} // no column is grouped, so each alias wins
		}
		c := b.filter(s.Having, sc)
		sc.groups = groups
		c = anchorDraws(q.LimitEqualities(c))
		if q.Grouped {
			q.Having = c
		} else {
			q.Where = append(q.Where, c)
			sc.Require(c, sc.Sources)
		}
	}
	sc.windowsHere = true
	if s.Qualify != nil {
		sc.mode = aliasLast
		q.Qualify = anchorDraws(b.filter(s.Qualify, sc))
	}
	for i := 0; s.Distinct && b.strict() && i < len(s.OrderBy); i++ {
		b.assign(s.OrderBy[i].Expr, anyColumn) // so that it equals its item
	}
	b.orderLimit(&s.Clauses, sc, q)
	if q.Grouped {
		b.checkGrouped(s, sc, q)
	}
	b.groupOrigins(sc, q)
	b.tree.HoistClauses(q)
	return q
}

func (b *binder) item(se *syntax.Item, sc *scope) logical.Item {
	if se.Assigns != "" {
		b.assign(se.Expr, "the new value of column '"+se.Assigns+"'")
	} else if b.strict() {
		b.assign(se.Expr, anyColumn)
	}
	e := b.expr(se.Expr, sc)
	if se.Instant {
		e = b.rules.Stored(e)
	}
	e = b.groupedConstant(e, se, sc)
	it := logical.Item{Value: e, Name: se.Alias, Named: se.Alias != ""}
	if n, ok := se.Expr.(*syntax.Column); ok {
		it.Name, it.Named = cmp.Or(se.Alias, n.Name), true
		if c, _ := sc.find(n); c != nil && !b.anyValues[looseColumn{node: n}] {
			it.OrgName, it.Table, it.DB, it.From = c.Name, c.Source.Alias, c.Source.DB, c
		}
	}
	if !it.Named {
		it.Name = nodeName(se.Expr)
	}
	return it
}

func (b *binder) selectList(s *syntax.Select, sc *scope, q *logical.Query) {
	sc.aliases, sc.stmt = map[string]function.Value{}, s
	for _, se := range s.Items {
		first := len(q.Items)
		if star, ok := se.Expr.(*syntax.Star); ok {
			b.star(star, sc, q)
			b.pins.noteStar(star, q.Items[first:], sc)
			b.anyValuesOf(star, q, first)
		} else {
			q.Items = append(q.Items, b.item(se, sc))
		}
		for i := first; i < len(q.Items); i++ {
			b.refineItem(se, i, sc)
		}
	}
	for i := len(q.Items) - 1; i >= 0; i-- {
		if it := q.Items[i]; it.Named {
			sc.aliases[strings.ToLower(it.Name)] = it.Value
		}
	}
}

// star lists the columns that * or t.* stands for, without those of its EXCEPT.
func (b *binder) star(se *syntax.Star, sc *scope, q *logical.Query) {
	left := map[string]bool{} // of EXCEPT, and whether it was found
	for _, name := range se.Except {
		left[strings.ToLower(name)] = false
	}
	first := len(q.Items)
	table, db := se.Table, se.DB
	add := func(c *logical.Column) {
		if _, out := left[strings.ToLower(c.Name)]; out {
			left[strings.ToLower(c.Name)] = true
			return
		}
		q.Items = append(q.Items, logical.Item{Value: c.Value(), Name: c.Name, Named: true, Generated: c.Generated, OrgName: c.Name, Table: c.Source.Alias, DB: c.Source.DB, From: c, Star: se})
	}
	found := false
	done := map[string]bool{}
	if table == "" {
		// Columns of USING come first and once.
		for _, src := range sc.Sources {
			for _, c := range src.Columns {
				key := strings.ToLower(c.Name)
				if m := sc.merged[key]; m != nil && !done[key] {
					done[key] = true
					add(m)
				}
			}
		}
	}
	for _, src := range sc.Sources {
		if (table != "" && src.Alias != table) || (db != "" && src.DB != db) {
			continue
		}
		found = true
		for _, c := range src.Columns {
			if table == "" && done[strings.ToLower(c.Name)] || c.Hidden && !b.env.ShowHidden {
				continue
			}
			add(c)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(left)) {
		if found && !left[name] {
			panic(refusal(doriserr.UnknownColumn, "Unknown column '%s' in 'except list'", name))
		}
	}
	check(b.budget.Take(columnBytes*(len(q.Items)-first), "*"))
	switch {
	case found && se.Except != nil && (len(left) == 0 || len(q.Items) == first):
		panic(refusal(doriserr.Analysis, "EXCEPT must name some columns, and leave others"))
	case found:
		return
	case table == "":
		panic(refusal(doriserr.Analysis, "No tables used"))
	}
	panic(refusal(doriserr.Analysis, "Unknown table '%s'", table))
}
