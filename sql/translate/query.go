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
func (b *binder) query(stmt syntax.Query, parent *scope) (q *logical.Query, err error) {
	if err := b.enter(); err != nil {
		return nil, err
	}
	defer b.leave()
	defer func(before int, inStep bool) {
		b.rules.InStep = inStep
		if err == nil {
			q.Volatile = b.rules.Volatile != before
		}
	}(b.rules.Volatile, b.rules.InStep)
	b.rules.InStep = stmt == b.currentStep
	switch s := stmt.(type) {
	case *syntax.Select:
		return b.selectQuery(s, parent)
	case *syntax.SetOp:
		return b.union(s, parent)
	}
	return b.values(stmt.(*syntax.Values), parent)
}

// withs translates WITH; the scope knows its names afterwards.
func (b *binder) withs(w *syntax.With, s *scope) ([]*logical.CTE, error) {
	if w == nil {
		return nil, nil
	}
	s.ctes = map[string]*namedQuery{}
	var out []*logical.CTE
	for _, c := range w.CTEs {
		var q *logical.Query
		var err error
		if w.Recursive && mentions(c.Query, c.Name) {
			q, err = b.recursive(c, s)
		} else {
			q, err = b.query(c.Query, s)
		}
		if err != nil {
			return nil, err
		}
		cols, err := q.Derive(c.Columns)
		if err != nil {
			return nil, err
		}
		e := &logical.CTE{Name: b.tree.NewName("__w"), Query: q}
		out = append(out, e)
		s.ctes[c.Name] = &namedQuery{CTE: e, cols: cols}
	}
	return out, nil
}

func (b *binder) selectQuery(s *syntax.Select, parent *scope) (*logical.Query, error) {
	sc := newScope(parent)
	q := sc.Query
	q.Distinct = s.Distinct
	var err error
	if sc.named, err = namedWindows(s.Windows); err != nil {
		return nil, err
	}
	if q.With, err = b.withs(s.With, sc); err != nil {
		return nil, err
	}
	if q.From, err = b.from(s.From, sc); err != nil {
		return nil, err
	}
	if s.Where != nil {
		c, err := b.condition(s.Where, sc)
		if err != nil {
			return nil, err
		}
		c = q.LimitEqualities(c)
		q.Where = append(q.Where, c)
		sc.Require(c, sc.Sources)
	}
	q.Grouped = s.GroupBy != nil || aggregates(s)
	sc.windowsHere = true
	if err := b.selectList(s, sc, q); err != nil {
		return nil, err
	}
	sc.windowsHere = false
	if q.Group, err = b.groupBy(s, sc, q); err != nil {
		return nil, err
	}
	if s.Having != nil {
		groups := sc.groups
		if sc.mode = aliasLast; groups == nil {
			sc.groups = map[expr.ID]bool{} // no column is grouped, so each alias wins
		}
		c, err := b.condition(s.Having, sc)
		sc.groups = groups
		if err != nil {
			return nil, err
		}
		c = q.LimitEqualities(c)
		if q.Grouped {
			q.Having = c
		} else {
			q.Where = append(q.Where, c)
		}
	}
	sc.windowsHere = true
	if s.Qualify != nil {
		sc.mode = aliasLast
		if q.Qualify, err = b.condition(s.Qualify, sc); err != nil {
			return nil, err
		}
	}
	if err = b.orderLimit(&s.Clauses, sc, q); err != nil {
		return nil, err
	}
	if q.Grouped {
		if err := b.checkGrouped(s, sc, q); err != nil {
			return nil, err
		}
	}
	b.tree.HoistClauses(q)
	return q, nil
}

func (b *binder) item(se *syntax.Item, sc *scope) (logical.Item, error) {
	if se.Assigns != "" {
		b.assign(se.Expr, se.Assigns)
	}
	e, err := b.expr(se.Expr, sc)
	if err != nil {
		return logical.Item{}, err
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
	return it, nil
}

func (b *binder) selectList(s *syntax.Select, sc *scope, q *logical.Query) error {
	sc.aliases, sc.stmt = map[string]function.Value{}, s
	for _, se := range s.Items {
		if star, ok := se.Expr.(*syntax.Star); ok {
			first := len(q.Items)
			if err := b.star(star, sc, q); err != nil {
				return err
			}
			b.pins.noteStar(star, q.Items[first:], sc)
			if err := b.anyValuesOf(star, q, first); err != nil {
				return err
			}
			continue
		}
		it, err := b.item(se, sc)
		if err != nil {
			return err
		}
		q.Items = append(q.Items, it)
	}
	for i := len(q.Items) - 1; i >= 0; i-- {
		if it := q.Items[i]; it.Named {
			sc.aliases[strings.ToLower(it.Name)] = it.Value
		}
	}
	return nil
}

// star lists the columns that * or t.* stands for, without those of its EXCEPT.
func (b *binder) star(se *syntax.Star, sc *scope, q *logical.Query) error {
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
			return doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in 'except list'", name)
		}
	}
	if err := b.budget.Take(columnBytes*(len(q.Items)-first), "*"); err != nil {
		return err
	}
	switch {
	case found && se.Except != nil && (len(left) == 0 || len(q.Items) == first):
		return doriserr.New(doriserr.Analysis, "EXCEPT must name some columns, and leave others")
	case found:
		return nil
	case table == "":
		return doriserr.New(doriserr.Analysis, "No tables used")
	}
	return doriserr.New(doriserr.Analysis, "Unknown table '%s'", table)
}
