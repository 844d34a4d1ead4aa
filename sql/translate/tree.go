package translate

import (
	"slices"
	"strings"
)

// node is a query's place in the tree of its statement. The rules (prune.go, push.go,
// match.go, cut.go) work on this tree, after all names are resolved.
type node struct {
	// sources are those whose columns the query can name; conditions are its WHERE and
	// the ON of its joins.
	sources    []*source
	conditions []condition
	views      []*lateral
	// exploded says that it has views, or an arm or a derived table has. early has the indexes of the
	// columns that were added for what its readers compute before those, by expression (once.go).
	exploded bool
	early    map[string]int
	// keys are the expressions of GROUP BY; sets says that they make several grouping sets.
	keys          []expr
	grouped, sets bool
	// windows has the PARTITION BY of each window function.
	windows [][]string
	// derived says that the query stands in a FROM, compared that it follows IN, ANY or ALL; readers
	// counts the mentions of a CTE.
	derived, compared bool
	readers           int
	// conjuncts counts the conditions of all its clauses.
	conjuncts int
	planning
	// volatile says that the query must run as it is written, in one place.
	volatile bool
	// wanted are the output columns that are used; nil is all.
	wanted map[int]bool

	// tables are those in its own FROM, matches what its conditions say of them.
	tables  []*tableRef
	matches []match
	// uses is what its own text refers to; link fills it in.
	uses
	// within is the query and all that it contains, outer the queries around it whose
	// columns these use; survey fills both in.
	within, outer []*query
}

// condition is a WHERE or ON.
type condition struct {
	sql string
	// drops are the sources whose rows have no effect unless they meet the condition;
	// filters are those of them for which no earlier join makes rows of NULLs.
	drops, filters []*source
}

func (s *scope) require(sql string, drops []*source) {
	s.conditions = append(s.conditions, condition{sql, slices.Clone(drops), unpadded(drops)})
}

func unpadded(sources []*source) []*source {
	return slices.DeleteFunc(slices.Clone(sources), func(s *source) bool { return s.padded })
}

// finish keeps what the rules need of a SELECT's scope.
func (t *translator) finish(q *query, sc *scope) {
	q.sources, q.conditions, q.windows, q.planning = sc.sources, sc.conditions, sc.windows, sc.planning
	q.views, q.exploded = sc.views, sc.exploded()
	for _, c := range append([]condition{{sql: q.having}, {sql: q.qualify}}, q.conditions...) {
		if c.sql != "" {
			q.conjuncts += len(t.conjuncts(c.sql))
		}
	}
	for _, s := range sc.joined {
		s.in = q
		if ref := s.table(); ref != nil {
			q.tables = append(q.tables, ref)
		}
		for _, c := range s.cols {
			t.columns[c.text()] = c
		}
	}
}

// uses are the columns, aggregate functions and queries in a text, each once.
type uses struct {
	cols     []*sourceColumn
	calls    []*aggregate
	children []*query
}

// usesOf looks into aggregate functions, but not into queries.
func (t *translator) usesOf(text string) (u uses) {
	seen := map[string]bool{}
	var visit func(string)
	visit = func(text string) {
		for atom := range atoms(text) {
			if seen[atom] {
				continue
			}
			seen[atom] = true
			switch kind, n := numberIn(atom); {
			case kind == aggregateKind:
				u.calls = append(u.calls, &t.aggregates[n])
				visit(t.aggregates[n].call)
			case kind == queryKind:
				u.children = append(u.children, t.queries[n])
			case kind == cteKind:
				u.children = append(u.children, t.ctes[n].query)
			case t.columns[atom] != nil:
				u.cols = append(u.cols, t.columns[atom])
			}
		}
	}
	visit(text)
	return u
}

// analyze applies the rules that hold wherever the statement runs.
func (t *translator) analyze(root *query) {
	for i, ref := range t.tables {
		ref.number = i
		clear(ref.used)
	}
	t.link(root)
	if len(t.linked) > maxQueries {
		return
	}
	survey(root)
	for _, q := range root.within {
		for i := range q.conditions {
			t.push(&q.conditions[i])
			t.match(q, &q.conditions[i])
		}
		t.pushLimit(q)
	}
	t.carry(root)
}

// maxQueries bounds the SELECTs of a statement that the rules look at, since their time
// grows with the square. A larger statement runs whole.
const maxQueries = 1024

// link finds what each query uses, from the outside in: a query comes after all that can
// name its columns, so that the unused ones are known by then.
func (t *translator) link(q *query) {
	if t.linked[q] {
		return
	}
	t.linked[q] = true
	t.prune(q)
	q.finishViews()
	for _, ref := range q.tables {
		q.from += numbered(tableKind, ref.number)
	}
	if q.uses = (uses{children: q.arms}); q.arms == nil {
		q.uses = t.usesOf(q.columns() + q.clauses() + q.tail())
	}
	for _, c := range q.cols {
		c.need()
	}
	for _, a := range q.calls {
		// An aggregate of outer columns alone groups the query that has them.
		cols := t.usesOf(a.call).cols
		q.volatile = q.volatile || cols != nil && !slices.ContainsFunc(cols, func(c *sourceColumn) bool { return c.src.in == q })
	}
	for _, derived := range []bool{false, true} {
		for _, c := range q.children {
			if c.derived == derived && c.readers == 0 {
				t.link(c)
			}
		}
	}
	for _, c := range slices.Backward(q.with) {
		t.link(c.query)
	}
}

// survey sums up what a query contains, from the inside out.
func survey(q *query) {
	if q.within != nil {
		return
	}
	q.within = []*query{q}
	for _, c := range q.cols {
		q.outer = append(q.outer, c.src.in)
	}
	for _, c := range q.children {
		survey(c)
		q.within, q.outer = append(q.within, c.within...), append(q.outer, c.outer...)
		q.volatile = q.volatile || c.volatile
	}
	q.within = unique(q.within)
	q.outer = slices.DeleteFunc(unique(q.outer), func(o *query) bool { return o == q })
}

func unique[T comparable](list []T) []T {
	seen := map[T]bool{}
	return slices.DeleteFunc(list, func(x T) bool {
		again := seen[x]
		seen[x] = true
		return again
	})
}

func (q *query) correlated() bool { return len(q.outer) > 0 }

// transparent reports whether a rule may reach into a query on behalf of one reader.
func (q *query) transparent() bool { return q.readers < 2 && q.limit == "" && !q.volatile }

// separates reports whether rows with different values of an expression never meet in a
// group or a window.
func (q *query) separates(sql string) bool {
	if q.grouped && (q.sets || !slices.ContainsFunc(q.keys, func(k expr) bool { return k.sql == sql })) {
		return false
	}
	return !slices.ContainsFunc(q.windows, func(partition []string) bool { return !slices.Contains(partition, sql) })
}

// shape is what the rules know of a condition.
type shape struct {
	// and and or are its operands.
	and, or []string
	// equal are the sides of =. For IN they are the left ones, and in is the subquery.
	equal []string
	in    *query
	// among says that the condition is true only where an expression equals a literal.
	among *among
	// limits hold where the condition is true.
	limits []limit
	// search is set for a MATCH with a literal.
	search *sought
}

// among is an expression, compared as it is, and literals.
type among struct {
	left string
	lits []*literal
}

// shaped is a condition of a known shape.
func (t *translator) shaped(sql string, s shape) expr {
	t.shapes[mark(sql)] = s
	return expr{sql: sql, typ: boolType}
}

// conjuncts are the conditions that all hold where this one does.
func (t *translator) conjuncts(sql string) (out []string) {
	and := t.shapes[sql].and
	if and == nil {
		return []string{sql}
	}
	for _, c := range and {
		out = append(out, t.conjuncts(c)...)
	}
	return out
}

// either is the shape of an OR.
func (t *translator) either(parts []string) shape {
	if len(parts) > longOr {
		return shape{}
	}
	var all among
	for i, p := range parts {
		a := t.shapes[p].among
		if a == nil || i > 0 && a.left != all.left {
			return shape{or: parts}
		}
		all = among{a.left, append(all.lits, a.lits...)}
	}
	return shape{or: parts, among: &all}
}

func joinedBy(word string, parts []string) string { return "(" + strings.Join(parts, word) + ")" }
