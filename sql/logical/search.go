package logical

import (
	"cmp"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/internal/fulltext"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/inverted"
)

// A text is searched by the index of the column that it was read from. Below a UNION ALL that
// may differ from row to row, so each arm gets one more column, which names its analyzer.

// Analysis is how the texts of an expression are split into words.
type Analysis struct {
	// columns are those that the texts come from, nil if no column decides their words.
	columns []tableColumn
	// Analyzers are the distinct ones. OfRow is the String of a row's, if there are several.
	Analyzers []fulltext.Analyzer
	OfRow     *expr.Node
	// Err is why the texts cannot be searched.
	Err error
}

// tableColumn is a column of a table in a FROM clause.
type tableColumn struct {
	ref   *TableRef
	index int
}

var defaultAnalysis = Analysis{Analyzers: []fulltext.Analyzer{fulltext.Default}}

// AnalysisOf is that of the only column that an expression reads, or else its SharedAnalysis. All paths of a
// VARIANT count as that column.
func AnalysisOf(x *expr.Node) Analysis {
	only := defaultAnalysis
	for _, c := range x.Columns() {
		w := ColumnOf(c).searched()
		if w.columns == nil || only.columns != nil && !slices.Equal(w.columns, only.columns) {
			return SharedAnalysis(x)
		}
		only = w
	}
	if only.columns == nil {
		return SharedAnalysis(x)
	}
	return only
}

// PassedOn is the analysis of values that are made of these texts. It is never the parser none, which
// would make one word of texts that were joined.
func (w Analysis) PassedOn() Analysis {
	if w.Err != nil || len(w.Analyzers) != 1 || w.Analyzers[0].Parser == fulltext.None {
		return defaultAnalysis
	}
	return w
}

func (w *Analysis) add(more Analysis) {
	w.columns, w.Analyzers, w.Err = with(w.columns, more.columns), with(w.Analyzers, more.Analyzers), cmp.Or(w.Err, more.Err)
}

func columnAnalysis(c *Column) Analysis {
	switch {
	case c.Table != nil:
		return tableColumn{c.Table, c.Table.wholeColumn(c)}.analysis()
	case c.Inherited != nil:
		return c.Inherited()
	case c.Query == nil:
		return defaultAnalysis
	}
	w := c.Query.ItemAnalysis(c.Index)
	if w.Err != nil || len(w.Analyzers) == 1 {
		return w
	}
	c.Query.showAnalyzer(c.Index)
	shown := c.Query.output(len(c.Query.Items) - 1)
	shown.Source = c.Source
	w.OfRow = shown.expr()
	return w
}

func (c tableColumn) analysis() Analysis {
	w := Analysis{columns: []tableColumn{c}, Analyzers: defaultAnalysis.Analyzers}
	if x := inverted.On(c.ref.Table, c.ref.Table.Columns[c.index].Name); x != nil {
		a, err := inverted.Analyzer(x)
		w.Analyzers = []fulltext.Analyzer{a}
		if err != nil {
			w.Err = doriserr.New(doriserr.Unsupported, "cannot search column '%s' by index '%s': %v", x.Columns[0], x.Name, err)
		}
	}
	return w
}

// ItemAnalysis is that of a query's column i.
func (q *Query) ItemAnalysis(i int) (w Analysis) {
	if q.Arms == nil && q.Items[i].Inherited != nil {
		return q.Items[i].Inherited()
	}
	if q.Arms == nil {
		w = AnalysisOf(q.Items[i].Node)
	}
	for _, arm := range q.rowArms() {
		if arm.Arms == nil && arm.Items[i].Null {
			continue
		}
		w.add(arm.ItemAnalysis(i))
	}
	if w.Analyzers == nil {
		return defaultAnalysis
	}
	merges := q.Grouped || q.Distinct || q.Arms != nil && q.Op != "UNION ALL"
	if len(w.Analyzers) > 1 && merges && w.Err == nil {
		w.Err = doriserr.New(doriserr.Unsupported, "cannot search column '%s': it merges the rows of tables whose indexes differ (%s and %s). Search each table by itself, or join them by UNION ALL alone",
			q.Items[i].Name, w.Analyzers[0], w.Analyzers[1])
	}
	return w
}

// rowArms are those whose rows a query has. Of EXCEPT and INTERSECT that is the first.
func (q *Query) rowArms() []*Query {
	if q.Op != "UNION ALL" && q.Op != "UNION" {
		return q.Arms[:min(1, len(q.Arms))]
	}
	return q.Arms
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
func (q *Query) showAnalyzer(i int) {
	if q.Op == "UNION ALL" {
		for _, arm := range q.Arms {
			arm.showAnalyzer(i)
		}
		q.Items = append(q.Items, Item{Value: function.Value{Node: SetColumn(len(q.Items)), Type: function.StringType}})
		return
	}
	if w := q.ItemAnalysis(i); len(w.Analyzers) > 1 {
		q.Items = append(q.Items, Item{Value: function.Value{Node: w.OfRow, Type: function.StringType}})
	} else {
		q.show(function.StringType, func(*Query) *expr.Node { return expr.Quote(w.Analyzers[0].String()) })
	}
}

// SharedAnalysis is the one that all texts of an expression, its aggregates and its parameters' arrays have, or else the default.
func SharedAnalysis(x *expr.Node) (w Analysis) {
	parts := []*expr.Node{x}
	for i := 0; i < len(parts); i++ {
		for _, p := range parts[i].Find(func(n *expr.Node) bool { return n.Kind == expr.Parameter }) {
			parts = with(parts, p.Args)
		}
	}
	for _, c := range usesOf(parts...).cols {
		if c.Type.IsVar() {
			w.add(c.searched())
		}
	}
	return w.PassedOn()
}

func (c *Column) searched() Analysis {
	if c.analysis == nil {
		c.analysis = new(columnAnalysis(c))
	}
	return *c.analysis
}
