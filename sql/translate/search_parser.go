package translate

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/internal/fulltext"
	"dorisgo/sql/inverted"
)

// A text is searched by the index of the column that it was read from. Below a UNION ALL that
// may differ from row to row, so each arm gets one more column, which names its analyzer.

// wording is how the texts of an expression are split into words.
type wording struct {
	// columns are those that the texts come from, nil if no column decides their words.
	columns []tableColumn
	// analyzers are the distinct ones. sql is the String of a row's, if there are several.
	analyzers []fulltext.Analyzer
	sql       string
	// column is what sql reads.
	column *sourceColumn
	// err is why the texts cannot be searched.
	err error
}

// tableColumn is a column of a table in a FROM clause.
type tableColumn struct {
	ref   *tableRef
	index int
}

var defaultWording = wording{analyzers: []fulltext.Analyzer{fulltext.Default}}

// wordingOf is that of the only column that an expression reads, or else its sharedWording. All paths of a
// VARIANT count as that column. sc may be nil for the expressions of a query that is finished.
func (t *translator) wordingOf(sql string, sc *scope) wording {
	only := defaultWording
	for atom := range atoms(sql) {
		c := t.searchedColumn(atom, sc)
		if c == nil {
			continue
		}
		if c.wording.columns == nil || only.columns != nil && !slices.Equal(c.wording.columns, only.columns) {
			return t.sharedWording(sql, sc)
		}
		only = *c.wording
	}
	if only.columns == nil {
		return t.sharedWording(sql, sc)
	}
	return only
}

// sharedWording is the one that all texts of an expression, its aggregates and its parameters' arrays have, or else the default.
func (t *translator) sharedWording(sql string, sc *scope) wording {
	parts := []string{sql}
	for _, b := range slices.Backward(t.bindings) {
		if strings.Contains(strings.Join(parts, ""), b.value.sql) {
			parts = append(parts, b.array)
		}
	}
	for atom := range atoms(sql) {
		if kind, n := numberIn(atom); kind == aggregateKind {
			parts = append(parts, t.aggregates[n].call)
		}
	}
	var w wording
	for atom := range atoms(strings.Join(unique(parts), "")) {
		if c := t.searchedColumn(atom, sc); c != nil && c.typ.IsVar() {
			w.add(*c.wording)
		}
	}
	return w.passedOn()
}

// passedOn is the wording of values that are made of these texts. It is never the parser none, which
// would make one word of texts that were joined.
func (w wording) passedOn() wording {
	if w.err != nil || len(w.analyzers) != 1 || w.analyzers[0].Parser == fulltext.None {
		return defaultWording
	}
	return w
}

func (w *wording) add(more wording) {
	w.columns, w.analyzers, w.err = with(w.columns, more.columns), with(w.analyzers, more.analyzers), cmp.Or(w.err, more.err)
}

// searchedColumn is the column that an atom names, with its wording; nil if it names none.
func (t *translator) searchedColumn(atom string, sc *scope) *sourceColumn {
	c := t.columns[atom]
	for in := sc; c == nil && in != nil; in = in.parent {
		c = in.columnOf(atom)
	}
	if c != nil && c.wording == nil {
		outer := t.bindings
		t.bindings = nil // a lambda in the column's definition may use the same names
		c.wording = new(t.columnWording(c))
		t.bindings = outer
	}
	return c
}

func (t *translator) columnWording(c *sourceColumn) wording {
	switch {
	case c.ref != nil && c.path != "":
		return tableColumn{c.ref, c.ref.paths[c.index].column}.wording()
	case c.ref != nil:
		return tableColumn{c.ref, c.index}.wording()
	case c.inherited != nil:
		return c.inherited()
	case c.of == nil:
		return defaultWording
	}
	w := t.itemWording(c.of, c.index)
	if w.err != nil || len(w.analyzers) == 1 {
		return w
	}
	n := len(c.of.items)
	t.showAnalyzer(c.of, c.index)
	w.column = &sourceColumn{src: c.src, name: "the parser of " + c.name, sql: quoteName("c" + itoa(n)), typ: stringType, of: c.of, index: n}
	w.sql = w.column.text()
	t.columns[w.sql] = w.column
	return w
}

func (c tableColumn) wording() wording {
	w := wording{columns: []tableColumn{c}, analyzers: defaultWording.analyzers}
	if c.ref.Table == nil {
		return w
	}
	if x := inverted.On(c.ref.Table, c.ref.Table.Columns[c.index].Name); x != nil {
		a, err := inverted.Analyzer(x)
		if w.analyzers = []fulltext.Analyzer{a}; err != nil {
			w.err = doriserr.New(doriserr.Unsupported, "cannot search column '%s' by index '%s': %v", x.Columns[0], x.Name, err)
		}
	}
	return w
}

// itemWording is that of a query's column i.
func (t *translator) itemWording(q *query, i int) (w wording) {
	if q.arms == nil && q.items[i].inherited != nil {
		return q.items[i].inherited()
	}
	if q.arms == nil {
		w = t.wordingOf(q.items[i].sql, nil)
	}
	for _, arm := range q.rowArms() {
		if arm.arms == nil && arm.items[i].null {
			continue
		}
		w.add(t.itemWording(arm, i))
	}
	if w.analyzers == nil {
		return defaultWording
	}
	merges := q.grouped || q.distinct || q.arms != nil && q.op != "UNION ALL"
	if len(w.analyzers) > 1 && merges && w.err == nil {
		w.err = doriserr.New(doriserr.Unsupported, "cannot search column '%s': it merges the rows of tables whose indexes differ (%s and %s). Search each table by itself, or join them by UNION ALL alone",
			q.items[i].name, w.analyzers[0], w.analyzers[1])
	}
	return w
}

// rowArms are those whose rows a query has. Of EXCEPT and INTERSECT that is the first.
func (q *query) rowArms() []*query {
	if q.op != "UNION ALL" && q.op != "UNION" {
		return q.arms[:min(1, len(q.arms))]
	}
	return q.arms
}

// with is a set with some more members.
func with[T comparable](set, more []T) []T {
	if set == nil {
		return more
	}
	for _, x := range more {
		if !slices.Contains(set, x) {
			set = append(slices.Clip(set), x)
		}
	}
	return set
}

// showAnalyzer adds a column to a query, which has the analyzer of column i.
func (t *translator) showAnalyzer(q *query, i int) {
	if q.op == "UNION ALL" {
		for _, arm := range q.arms {
			t.showAnalyzer(arm, i)
		}
		q.items = append(q.items, item{expr: expr{sql: itoa(len(q.items) + 1), typ: stringType}})
		return
	}
	if w := t.itemWording(q, i); len(w.analyzers) > 1 {
		q.items = append(q.items, item{expr: expr{sql: w.sql, typ: stringType, column: w.column}})
	} else {
		q.show(stringType, func(*query) string { return quote(w.analyzers[0].String()) })
	}
}
