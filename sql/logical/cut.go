package logical

import (
	"slices"
	"strconv"

	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/value"
)

// Fragment is a SELECT over tables and over the results of other fragments. The root gives
// the statement's result. Any other is a leaf, or else shared: a subquery with few rows
// that runs once, before the leaves that need it, so that all of them see the same rows.
type Fragment struct {
	// Name is what other fragments call its result, whose columns are c0, c1 and so on.
	Name string
	// SQL is empty in a root whose only leaf gives the result of the statement.
	SQL string
	// WithinDomain is SQL without the conditions that the Domain and the Words of its only table imply; empty if there are none.
	WithinDomain string
	// CountsWithinDomain says that WithinDomain names no column.
	CountsWithinDomain bool
	// DomainDecides says that SQL reads one stored table, whose scan decides all conditions of the WHERE.
	DomainDecides bool
	// Tables are those that SQL names, by their indexes in Translated.Tables.
	Tables []int
	// Distributed makes the fragment a leaf: it runs on several backends, and their rows together
	// are its result. Each reads its own tablets of these tables, and all rows of the others.
	Distributed []int
	// Bulky says that a leaf neither groups nor limits its rows, and that its reader keeps them.
	Bulky bool
	// Unjoined says that SQL is one SELECT from one table, without windows.
	Unjoined bool
	// Blocking says that one of its SELECTs groups or sorts, unless the fragment is Bulky.
	Blocking bool
	// Inputs are the leaves and shared fragments that SQL names.
	Inputs []*Fragment
	// Views are for those of Tables whose rows SQL groups as a materialized view does.
	Views map[int]*bepb.ViewMatch
}

// Block is a SELECT that can become a leaf. Tables are indexes in Translated.Tables.
type Block struct {
	// Tables are all that the leaf would read.
	Tables []int
	// Spread are those of which any one can be distributed.
	Spread []int
	beside map[int][]int
}

// Beside are the tables of which a bucket of table i needs only the bucket of the same
// number. Where these lie together, they can be distributed together.
func (b *Block) Beside(i int) []int { return b.beside[i] }

// cutter is the state of one Cut.
type cutter struct {
	t          *Tree
	distribute func(*Block) []int // nil while the statement is written whole
	// fragments are those that others read; shared has those of subqueries.
	fragments []*Fragment
	shared    map[*Query]*expr.Node
	// budget is how many bytes may still be written, below 0 if they were not enough.
	budget int
}

func (c *cutter) writer(at place) *writer {
	return &writer{cut: c, at: at, written: map[any]*expr.Node{}}
}

// add names a fragment for others to read, and returns a reference to it.
func (c *cutter) add(f *Fragment) *expr.Node {
	f.Name = "__f" + strconv.Itoa(len(c.fragments))
	c.fragments = append(c.fragments, f)
	return expr.Refer(f.Name, f)
}

// maxSharedRows is the largest LIMIT of a subquery that travels with the requests for leaves.
const maxSharedRows = 10_000

// shareable reports whether a subquery has few rows and can run by itself.
func (q *Query) shareable() bool {
	few := q.Grouped && q.Group == nil || q.Limit != nil && q.Limit.Count <= maxSharedRows
	return few && !q.correlated() && q.reads(func(*TableRef) bool { return true }) &&
		!slices.ContainsFunc(q.Items, func(it Item) bool { return it.Type.Kind == value.Invalid }) &&
		!slices.ContainsFunc(q.within[1:], func(in *Query) bool { return in.Readers > 1 })
}

// reads reports whether a query contains a table of some kind.
func (q *Query) reads(kind func(*TableRef) bool) bool {
	return slices.ContainsFunc(q.within, func(in *Query) bool { return slices.ContainsFunc(in.tables, kind) })
}

// unshared are the queries that would run in a leaf made of q, q first.
func (q *Query) unshared() []*Query {
	out, seen := []*Query{q}, map[*Query]bool{}
	for i := 0; i < len(out); i++ {
		for _, c := range out[i].children {
			if !seen[c] && !c.shareable() {
				out = append(out, c)
			}
			seen[c] = true
		}
	}
	return out
}

// spread are the tables whose buckets partition the rows of FROM: computed for each
// bucket alone, the rows add up to the whole.
func (q *Query) spread() (out []*TableRef) {
	for _, s := range Unpadded(q.Sources) {
		if ref := s.table(); ref != nil {
			out = append(out, ref)
		}
		in := s.query()
		// The rows of several backends would lose the order of a subquery, which only a join need not keep.
		if in == nil || in.Readers > 1 || !in.filterable() || in.Order != nil && len(q.Joined) == 1 {
			continue
		}
		items := make([]*expr.Node, len(in.Items))
		for i, it := range in.Items {
			items[i] = it.Node
		}
		for _, ref := range in.spread() {
			if in.local(ref) && (!in.Distinct || covers(items, ref)) {
				out = append(out, ref)
			}
		}
	}
	return out
}

// local reports whether each group and window of q lies in one bucket of a spread table.
func (q *Query) local(ref *TableRef) bool {
	if q.Grouped && !covers(q.commonKeys(), ref) {
		return false
	}
	return !slices.ContainsFunc(q.Windows, func(partition []*expr.Node) bool { return !covers(partition, ref) })
}

// covers reports whether rows that are equal in some expressions are in one tablet.
func covers(exprs []*expr.Node, ref *TableRef) bool {
	missing := func(col int) bool {
		return !slices.ContainsFunc(exprs, func(e *expr.Node) bool {
			c := origin(e)
			return c != nil && c.Table == ref && c.Index == col
		})
	}
	return bucketed(ref.Table) && !slices.ContainsFunc(ref.Table.DistCols, missing) && !slices.ContainsFunc(ref.Table.Partitioning.Columns, missing)
}

// bucketed reports whether the distribution columns decide a row's tablet in its partition.
func bucketed(t *meta.Table) bool { return len(t.DistCols) > 0 }

// blockOf describes the leaf that some queries would make.
func blockOf(queries []*Query, spread []*TableRef) *Block {
	b := &Block{beside: map[int][]int{}}
	for _, ref := range spread {
		b.Spread = append(b.Spread, ref.number)
	}
	for _, q := range queries {
		for _, ref := range q.tables {
			b.Tables = append(b.Tables, ref.number)
		}
		for _, m := range q.matches {
			if from := m.from.Table.number; m.sameBucket(q.matches) {
				b.beside[from] = unique(append(b.beside[from], m.to.Table.number))
			}
		}
	}
	return b
}

// divide makes a leaf of a SELECT, and returns what is left to do with its rows.
func (c *cutter) divide(q *Query) (rest *expr.Node, ok bool) {
	spread := q.spread()
	if spread == nil || q.Volatile || q.correlated() {
		return nil, false
	}
	queries := q.unshared()
	b := blockOf(queries, spread)
	scan := len(b.Tables) == 1 && q.children == nil // its backends send just these rows anyway
	merged := q.Distinct || q.Limit != nil
	if scan && !q.Grouped && q.Windows == nil && !merged && q != c.t.root {
		return nil, false
	}
	l := &leaf{c: c, q: q, distributed: c.distribute(b)}
	distributed := func(ref *TableRef) bool { return slices.Contains(l.distributed, ref.number) }
	// What every backend computes for itself has to come out the same on all.
	differs := func(in *Query) bool { return !in.correlated() && !in.reads(distributed) && !in.deterministic() }
	if l.distributed == nil || slices.ContainsFunc(queries[1:], differs) {
		return nil, false
	}
	l.spread = slices.DeleteFunc(spread, func(ref *TableRef) bool { return !distributed(ref) })
	if slices.ContainsFunc(l.spread, func(ref *TableRef) bool { return q.local(ref) }) {
		if merged || q.Order != nil || q != c.t.root {
			return l.whole(), true
		}
		l.list = q.labeled(q.values())
		l.write(q.clauses())
		return nil, true
	}
	rest, ok = l.partial()
	if ok || scan {
		return rest, ok
	}
	return l.columns()
}

// Cut takes the statement apart, from the outside in, and returns the root; nil if it is too large for that.
// distribute chooses the tables of a block that are distributed. If it returns nil, the block stays whole.
func (t *Tree) Cut(distribute func(*Block) []int) *Fragment {
	if t.root.within == nil {
		return nil
	}
	c := &cutter{t: t, distribute: distribute, shared: map[*Query]*expr.Node{}, budget: t.Budget.Bytes}
	w := c.writer(inRoot)
	root, _ := w.fragment(w.query(t.root)) // the whole statement has been checked
	if c.budget < 0 {
		return nil
	}
	if root.SQL == "" {
		root.Inputs = c.fragments[len(c.fragments)-1:] // the outermost one is made last
	}
	return root
}

// deterministic reports whether a query gives the same rows in whichever order it reads them.
func (q *Query) deterministic() bool {
	return q.Limit == nil && q.Windows == nil && !slices.ContainsFunc(q.calls, aggregate.DependsOnOrder) && !slices.ContainsFunc(q.Joined, competes)
}
