package translate

import (
	"maps"
	"slices"
	"strings"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/doriserr"
)

func (t *translator) selectList(s *sqlparser.Select, sc *scope, q *query) error {
	if s.SelectExprs == nil {
		return unsupported("an empty select list")
	}
	sc.aliases, sc.stmt = map[string]expr{}, s
	list := s.SelectExprs.Exprs
	for i, se := range list {
		switch se := se.(type) {
		case *sqlparser.StarExpr:
			if err := t.star(se, exceptOf(list, i+1), sc, q); err != nil {
				return err
			}
		case *sqlparser.AliasedExpr:
			if exceptOf(list, i) != nil {
				continue
			}
			it, err := t.item(se, sc)
			if err != nil {
				return err
			}
			q.items = append(q.items, it)
		default:
			return unsupported("%s", nodeName(se))
		}
	}
	for i := len(q.items) - 1; i >= 0; i-- {
		if it := q.items[i]; it.named {
			sc.aliases[strings.ToLower(it.name)] = it.expr
		}
	}
	return nil
}

// exceptMark is the function that rewrite makes of EXCEPT after * or t.*.
const exceptMark = "__except"

// exceptOf is the EXCEPT that rewrite made an item behind a *, nil if item i is none.
func exceptOf(list []sqlparser.SelectExpr, i int) *sqlparser.FuncExpr {
	if i == 0 || i >= len(list) {
		return nil
	}
	_, star := list[i-1].(*sqlparser.StarExpr)
	a, ok := list[i].(*sqlparser.AliasedExpr)
	if !star || !ok {
		return nil
	}
	if f, ok := a.Expr.(*sqlparser.FuncExpr); ok && f.Name.Lowered() == exceptMark {
		return f
	}
	return nil
}

// star lists the columns that * or t.* stands for, without those of except.
func (t *translator) star(se *sqlparser.StarExpr, except *sqlparser.FuncExpr, sc *scope, q *query) error {
	left := map[string]bool{} // of except, and whether it was found
	if except != nil {
		for _, n := range except.Exprs {
			c, ok := n.(*sqlparser.ColName)
			if !ok {
				return unsupported("EXCEPT %s", nodeName(n))
			}
			left[c.Name.Lowered()] = false
		}
	}
	first := len(q.items)
	table, db := se.TableName.Name.String(), se.TableName.Qualifier.String()
	add := func(c *sourceColumn) {
		if _, out := left[strings.ToLower(c.name)]; out {
			left[strings.ToLower(c.name)] = true
			return
		}
		q.items = append(q.items, item{expr: c.expr(), name: c.name, named: true, org: c.name, table: c.src.alias, db: c.src.db})
	}
	found := false
	done := map[string]bool{}
	if table == "" {
		// Columns of USING come first and once.
		for _, src := range sc.sources {
			for _, c := range src.cols {
				key := strings.ToLower(c.name)
				if m := sc.merged[key]; m != nil && !done[key] {
					done[key] = true
					add(m)
				}
			}
		}
	}
	for _, src := range sc.sources {
		if (table != "" && src.alias != table) || (db != "" && src.db != db) {
			continue
		}
		found = true
		for _, c := range src.cols {
			if table == "" && done[strings.ToLower(c.name)] || c.hidden && !t.env.ShowHidden {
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
	if err := t.take(columnRoom*(len(q.items)-first), "*"); err != nil {
		return err
	}
	switch {
	case found && except != nil && (len(left) == 0 || len(q.items) == first):
		return doriserr.New(doriserr.Analysis, "EXCEPT must name some columns, and leave others")
	case found:
		return nil
	case table == "":
		return doriserr.New(doriserr.Analysis, "No tables used")
	}
	return doriserr.New(doriserr.Analysis, "Unknown table '%s'", table)
}
