package translate

import (
	"maps"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
)

func (t *translator) selectList(s *syntax.Select, sc *scope, q *query) error {
	sc.aliases, sc.stmt = map[string]expr{}, s
	for _, se := range s.Items {
		if star, ok := se.Expr.(*syntax.Star); ok {
			first := len(q.items)
			if err := t.star(star, sc, q); err != nil {
				return err
			}
			t.pins.noteStar(star, q.items[first:], sc)
			if err := t.anyValuesOf(star, q, first); err != nil {
				return err
			}
			continue
		}
		it, err := t.item(se, sc)
		if err != nil {
			return err
		}
		q.items = append(q.items, it)
	}
	for i := len(q.items) - 1; i >= 0; i-- {
		if it := q.items[i]; it.named {
			sc.aliases[strings.ToLower(it.name)] = it.expr
		}
	}
	return nil
}

// star lists the columns that * or t.* stands for, without those of its EXCEPT.
func (t *translator) star(se *syntax.Star, sc *scope, q *query) error {
	left := map[string]bool{} // of EXCEPT, and whether it was found
	for _, name := range se.Except {
		left[strings.ToLower(name)] = false
	}
	first := len(q.items)
	table, db := se.Table, se.DB
	add := func(c *sourceColumn) {
		if _, out := left[strings.ToLower(c.name)]; out {
			left[strings.ToLower(c.name)] = true
			return
		}
		q.items = append(q.items, item{expr: c.expr(), name: c.name, named: true, generated: c.generated, org: c.name, table: c.src.alias, db: c.src.db, from: c, star: se})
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
	case found && se.Except != nil && (len(left) == 0 || len(q.items) == first):
		return doriserr.New(doriserr.Analysis, "EXCEPT must name some columns, and leave others")
	case found:
		return nil
	case table == "":
		return doriserr.New(doriserr.Analysis, "No tables used")
	}
	return doriserr.New(doriserr.Analysis, "Unknown table '%s'", table)
}
