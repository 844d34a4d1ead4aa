package translate

import (
	"slices"
	"strings"
	"time"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/value"
)

// What a backend may leave out of the rows that it sends for a table: rows that the
// table's conjuncts refuse. The statement that the rows are for says them again, so that
// too many rows are right and too few never are.

// reach counts what ties a part of a statement to more than one table's rows.
type reach struct {
	tables, derived, outer, volatile int
}

func (t *translator) reach() reach {
	return reach{tables: len(t.tables), derived: t.derived, outer: t.outer, volatile: t.volatile}
}

// push notes those conjuncts of a condition that concern one of the sources alone. No
// join around the condition may make rows of NULLs for these sources: a condition is
// true of such rows although the table has none of the kind.
func (t *translator) push(cond sqlparser.Expr, sources []*source, sc *scope) error {
	for _, c := range operands(cond, true) {
		ref := owner(c, sources, sc)
		if ref == nil {
			continue
		}
		before := t.reach()
		x, err := t.expr(c, sc)
		if err != nil {
			return err
		}
		if t.reach() != before {
			continue
		}
		ref.filter = append(ref.filter, t.truthOf(x))
		ref.equals(x)
	}
	return nil
}

// maxAmong bounds the values that a column is looked up by.
const maxAmong = 64

// equals notes which values a column has in all rows that are needed.
func (r *tableRef) equals(x expr) {
	if x.among == nil || len(x.among.lits) > maxAmong {
		return
	}
	for i := range r.used {
		if x.among.left != r.column(i) {
			continue
		}
		texts := []string{}
		for _, l := range x.among.lits {
			if !oneValue(r.Table.Columns[i].Type, l) {
				return
			}
			texts = append(texts, l.text)
		}
		if r.Among == nil {
			r.Among = map[int][]string{}
		}
		r.Among[i] = texts
	}
}

// oneValue reports whether no more than one value of a type equals a literal, which has
// its text. Of texts several equal a number, and of large integers a floating one.
func oneValue(t value.Type, l *literal) bool {
	switch (expr{typ: t}).class() {
	case text:
		return l.string
	case integer, decimal:
		return !l.string && !l.hex && strings.Trim(l.text, "-.0123456789") == ""
	case date:
		_, day := time.Parse(time.DateOnly, l.text)
		_, moment := time.Parse(time.DateTime, l.text)
		return l.string && (day == nil || moment == nil)
	}
	return false
}

// owner is the table of all columns in an expression, nil if there is not just one,
// or it may be filled up with NULLs, or there is a subquery.
func owner(e sqlparser.Expr, sources []*source, sc *scope) (ref *tableRef) {
	ok := true
	_ = sqlparser.Walk(func(n sqlparser.SQLNode) (bool, error) {
		switch n := n.(type) {
		case *sqlparser.Subquery:
			ok = false
		case *sqlparser.ColName:
			// A name of a query around this one is not found.
			c, err := sc.find(n)
			if err != nil || c == nil || c.ref == nil || c.src.padded || (ref != nil && ref != c.ref) || !slices.Contains(sources, c.src) {
				ok = false
				break
			}
			ref = c.ref
		}
		return ok, nil
	}, e)
	if !ok {
		return nil
	}
	return ref
}

// padded notes that a join fills rows up with NULLs for these sources.
func padded(sources []*source) {
	for _, s := range sources {
		s.padded = true
	}
}
