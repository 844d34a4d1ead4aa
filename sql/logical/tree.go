package logical

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"dorisgo/block"
	"dorisgo/meta"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/ranges"
	"dorisgo/value"
)

// Tree has the queries and tables of one statement.
type Tree struct {
	Budget *expr.Budget
	// Tables are in the order of the text.
	Tables []*TableRef
	// WholeDocuments keeps paths into VARIANTs from becoming columns, and NoIndexes scans from using word filters.
	WholeDocuments, NoIndexes bool
	// Zone is the session's. Shortcuts and Fold are those of translate.Env.
	Zone      *time.Location
	Shortcuts bool
	Fold      func(sql string) (*block.Block, error)
	// RollupOf translates a materialized view of the table in a source. If it is nil, no view is matched.
	RollupOf func(v *meta.Table, src *Source) (*Rollup, error)
	// QuotesHidden says that a view computes something from tables that the user may not read. So
	// the engine's errors and warnings may quote values that the view does not show.
	QuotesHidden bool

	root *Query
	// hasRangeJoin says that one of the SELECTs has a range join.
	hasRangeJoin bool
	// names counts the relations that have been named, subqueries those in other queries.
	names, subqueries int
	// linked are the queries that run.
	linked map[*Query]bool
	// outer has the results of outerSources. growth and copies are what flatten has added.
	outer          map[*Query][]*Source
	growth, copies int
	// shared are the CTEs with several readers, each after all of those, and readers their mentions.
	shared  []*Query
	readers map[*Query][]*Source
	// spent counts the bytes that rules have handled.
	spent int
	// unfolded are the constants that domains depend on. fold gives them values, and literals that are printed in their place.
	unfolded []*expr.Node
	values   map[expr.ID]ranges.Constant
	literals map[expr.ID]*expr.Node
}

// NewName is a name for a relation that no other one has.
func (t *Tree) NewName(prefix string) string {
	t.names++
	return prefix + strconv.Itoa(t.names-1)
}

// Refer stands for a query in the one around it.
func (t *Tree) Refer(q *Query) *expr.Node {
	t.subqueries++
	return expr.Refer(strconv.Itoa(t.subqueries), q)
}

// Analyze applies the rules that hold wherever the statement runs, and returns it as one fragment.
func (t *Tree) Analyze(root *Query) (*Fragment, error) {
	root.clientNames, t.root, t.linked = true, root, map[*Query]bool{}
	t.outer, t.readers = map[*Query][]*Source{}, map[*Query][]*Source{}
	t.link(root)
	for _, ref := range t.Tables {
		ref.settleColumns()
	}
	if len(t.linked) <= maxQueries {
		survey(root)
		t.hasRangeJoin = slices.ContainsFunc(root.within, (*Query).hasRangeJoin)
		for _, q := range root.within {
			for i := range q.conditions {
				t.push(&q.conditions[i])
				q.match(&q.conditions[i])
			}
			t.pushLimit(q)
		}
		for _, q := range t.shared {
			t.pushShared(q)
		}
		t.carry(root)
		t.findDomains()
	}
	for _, ref := range t.Tables {
		t.findWords(ref)
	}
	for _, q := range root.within {
		t.findShortcuts(q)
	}
	for _, q := range root.within {
		t.matchViews(q)
	}
	t.limitFiles(root)
	w := (&cutter{t: t, budget: t.Budget.Bytes}).writer(inRoot)
	whole, tooLarge := w.fragment(w.query(root))
	if err := cmp.Or(t.Budget.Err(), checkSteps(root), tooLarge); err != nil {
		return nil, err
	}
	for _, ref := range t.Tables {
		ref.finish(t)
	}
	return whole, nil
}

// maxQueries bounds the SELECTs of a statement that the rules look at, since their time
// grows with the square. A larger statement runs whole.
const maxQueries = 1024

// uses are the columns, aggregate functions and queries in some nodes, each once.
type uses struct {
	cols     []*Column
	calls    []*expr.Node
	children []*Query
	// refs are the Refs of the queries and CTEs.
	refs []any
}

// usesOf looks into aggregate functions, but not into queries.
func usesOf(nodes ...*expr.Node) (u uses) {
	seen := map[expr.ID]bool{}
	visit := func(n *expr.Node) bool {
		if n.Kind != expr.Column && n.Kind != expr.Accumulator && n.Kind != expr.Reference {
			return n.Has(expr.Columns | expr.Aggregates | expr.References)
		}
		if seen[n.ID()] {
			return false
		}
		seen[n.ID()] = true
		switch ref := n.Ref.(type) {
		case *Column:
			u.cols = append(u.cols, ref)
		case *Query:
			u.children, u.refs = append(u.children, ref), append(u.refs, ref)
		case *CTE:
			u.children, u.refs = append(u.children, ref.Query), append(u.refs, ref)
		case nil, *alternative:
			u.calls = append(u.calls, n)
		}
		return n.Kind == expr.Accumulator
	}
	for _, n := range nodes {
		n.Walk(visit)
	}
	return u
}

// link finds what each query uses, from the outside in: a query comes after all that can
// name its columns, so that the unused ones are known by then.
func (t *Tree) link(q *Query) {
	if t.linked[q] {
		return
	}
	t.linked[q] = true
	q.prune()
	if t.Shortcuts {
		t.flatten(q)
	}
	q.filterBeforeGrouping()
	q.finishViews()
	if q.Readers > 1 {
		t.shared = append(t.shared, q)
	}
	for _, src := range q.Joined {
		if in := src.query(); in != nil && in.Readers > 1 {
			t.readers[in] = append(t.readers[in], src)
		}
	}
	q.uses = usesOf(q.nodes()...)
	q.children = append(q.children, q.Arms...)
	for _, c := range q.cols {
		c.need()
	}
	q.noteValuedVariants()
	for _, a := range q.calls {
		// An aggregate of outer columns alone groups the query that has them.
		cols := usesOf(a).cols
		q.Volatile = q.Volatile || cols != nil && !slices.ContainsFunc(cols, func(c *Column) bool { return c.Source.In == q })
	}
	for _, derived := range []bool{false, true} {
		for _, c := range q.children {
			if c.derived == derived && c.Readers == 0 {
				t.link(c)
			}
		}
	}
	for _, c := range slices.Backward(q.With) {
		if !c.Query.absorbed {
			t.link(c.Query)
		}
	}
	q.With = slices.DeleteFunc(q.With, func(c *CTE) bool { return c.Query.absorbed })
}

// survey sums up what a query contains, from the inside out.
func survey(q *Query) {
	if q.within != nil {
		return
	}
	q.within = []*Query{q}
	for _, c := range q.cols {
		q.outer = append(q.outer, c.Source.In)
	}
	for _, c := range q.children {
		survey(c)
		q.within, q.outer = append(q.within, c.within...), append(q.outer, c.outer...)
		q.Volatile = q.Volatile || c.Volatile
	}
	q.within = unique(q.within)
	q.outer = slices.DeleteFunc(unique(q.outer), func(o *Query) bool { return o == q })
}

func unique[T comparable](list []T) []T {
	seen := map[T]bool{}
	return slices.DeleteFunc(list, func(x T) bool {
		again := seen[x]
		seen[x] = true
		return again
	})
}

// prune replaces with NULL the columns that a derived table or an EXISTS passes on and no one
// uses, so that SELECT * there reads and ships no more than is needed.
func (q *Query) prune() {
	if q.Wanted == nil || q.Distinct || q.SortsOutside || q.Arms != nil && q.Op != "UNION ALL" {
		return
	}
	for i := range q.Items {
		if slices.ContainsFunc(q.Order, func(o expr.Order) bool { return o.Position == i+1 }) {
			q.Wanted[i] = true
		}
		if it := &q.Items[i]; !q.Wanted[i] && it.Node.Kind == expr.Column {
			it.Node, it.Null = function.Null.Node, true
			if it.as.Kind != value.Invalid {
				it.Type = it.as
			}
		}
	}
	for _, arm := range q.Arms {
		arm.Wanted = maps.Clone(q.Wanted)
	}
}

// need notes that the statement uses a column.
func (c *Column) need() {
	switch {
	case c.Path != "":
		c.Table.paths[c.Index].used = true
	case c.Table != nil:
		c.Table.Columns = append(c.Table.Columns, c.Index)
	case c.Query != nil:
		c.Query.Wanted[c.Index] = true
	}
}

// Calls reports whether the analyzed statement calls a function of the engine.
func (t *Tree) Calls(name string) bool {
	found := false
	for q := range t.linked {
		expr.Concat(q.nodes()...).Walk(func(n *expr.Node) bool {
			found = found || n.Names(name)
			return !found
		})
	}
	return found
}
