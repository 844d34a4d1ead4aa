package translate

import (
	"slices"
	"strconv"

	"dorisgo/meta"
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
	// Tables are those that SQL names, by their indexes in Translated.Tables.
	Tables []int
	// Dealt makes the fragment a leaf: it runs on several backends, and their rows together
	// are its result. Each reads its own tablets of these tables, and all rows of the others.
	Dealt []int
	// Bulky says that a leaf neither groups nor limits its rows, and that its reader keeps them.
	Bulky bool
	// Inputs are the leaves and shared fragments that SQL names.
	Inputs []*Fragment
}

// Block is a SELECT that can become a leaf. Tables are indexes in Translated.Tables.
type Block struct {
	// Tables are all that the leaf would read.
	Tables []int
	// Spread are those of which any one can be dealt out.
	Spread []int
	beside map[int][]int
}

// Beside are the tables of which a bucket of table i needs only the bucket of the same
// number. Where these lie together, they can be dealt out together.
func (b *Block) Beside(i int) []int { return b.beside[i] }

// cutter is the state of one Cut.
type cutter struct {
	t    *translator
	deal func(*Block) []int
	// fragments are what the numbers in texts stand for; shared has those of subqueries.
	fragments []*Fragment
	shared    map[*query]string
	room      int
}

// Whole is the statement as one fragment.
func (tr *Translated) Whole() *Fragment { return tr.whole }

// Cut takes the statement apart, from the outside in, and returns the root. deal chooses
// the tables of a block that are dealt out; if it returns nil, the block stays whole.
func (tr *Translated) Cut(deal func(*Block) []int) *Fragment {
	if tr.query.within == nil {
		return tr.Whole()
	}
	c := &cutter{t: tr.t, deal: deal, shared: map[*query]string{}, room: tr.t.room}
	root := c.fragment(c.writer(inRoot).query(tr.query))
	if c.room < 0 {
		return tr.Whole()
	}
	if root.SQL == "" {
		root.Inputs = c.fragments[len(c.fragments)-1:] // the outermost one is made last
	}
	return root
}

func (c *cutter) writer(at place) *writer {
	return &writer{t: c.t, cut: c, at: at, room: &c.room, written: map[*query]string{}}
}

// fragment finishes what a writer wrote.
func (c *cutter) fragment(text string) *Fragment {
	f := &Fragment{}
	f.SQL = unmark.Replace(fill(text, func(kind byte, n int) string {
		if kind == tableKind {
			f.Tables = append(f.Tables, n)
			return ""
		}
		f.Inputs = append(f.Inputs, c.fragments[n])
		return quoteName(c.fragments[n].Name)
	}))
	slices.Sort(f.Tables)
	f.Tables, f.Inputs = slices.Compact(f.Tables), unique(f.Inputs)
	return f
}

// add names a fragment for others to read, and returns its mark.
func (c *cutter) add(f *Fragment) string {
	f.Name = "__f" + itoa(len(c.fragments))
	c.fragments = append(c.fragments, f)
	return numbered(fragmentKind, len(c.fragments)-1)
}

// maxSharedRows is the largest LIMIT of a subquery that travels with the requests for leaves.
const maxSharedRows = 10_000

// shareable reports whether a subquery has few rows and can run by itself.
func (q *query) shareable() bool {
	n, err := strconv.Atoi(q.limit)
	few := q.grouped && q.group == "" || err == nil && n <= maxSharedRows
	return few && !q.correlated() && q.reads(func(*tableRef) bool { return true }) &&
		!slices.ContainsFunc(q.items, func(it item) bool { return it.typ.Kind == value.Invalid }) &&
		!slices.ContainsFunc(q.within[1:], func(in *query) bool { return in.readers > 1 })
}

// reads reports whether a query contains a table of some kind.
func (q *query) reads(kind func(*tableRef) bool) bool {
	return slices.ContainsFunc(q.within, func(in *query) bool { return slices.ContainsFunc(in.tables, kind) })
}

// unshared are the queries that would run in a leaf made of q, q first.
func (q *query) unshared() []*query {
	out, seen := []*query{q}, map[*query]bool{}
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
func (t *translator) spread(q *query) (out []*tableRef) {
	for _, s := range unpadded(q.sources) {
		if ref := s.table(); ref != nil {
			out = append(out, ref)
		}
		in := s.query()
		if in == nil || !in.transparent() {
			continue
		}
		items := make([]string, len(in.items))
		for i, it := range in.items {
			items[i] = it.sql
		}
		for _, ref := range t.spread(in) {
			if t.local(in, ref) && (!in.distinct || t.covers(items, ref)) {
				out = append(out, ref)
			}
		}
	}
	return out
}

// local reports whether each group and window of q lies in one bucket of a spread table.
func (t *translator) local(q *query, ref *tableRef) bool {
	if q.grouped && !t.covers(q.commonKeys(), ref) {
		return false
	}
	return !slices.ContainsFunc(q.windows, func(partition []string) bool { return !t.covers(partition, ref) })
}

// commonKeys are expressions that have one value in every group.
func (q *query) commonKeys() (out []string) {
	if q.sets {
		return nil
	}
	for _, k := range q.keys {
		out = append(out, k.sql)
	}
	return out
}

// covers reports whether rows that are equal in some expressions are in one tablet.
func (t *translator) covers(exprs []string, ref *tableRef) bool {
	missing := func(col int) bool {
		return !slices.ContainsFunc(exprs, func(e string) bool {
			c := t.origin(e)
			return c != nil && c.ref == ref && c.index == col
		})
	}
	return bucketed(ref.Table) && !slices.ContainsFunc(ref.Table.DistCols, missing) && !slices.ContainsFunc(ref.Table.Partitioning.Columns, missing)
}

// bucketed reports whether the distribution columns decide a row's tablet in its partition.
func bucketed(t *meta.Table) bool { return len(t.DistCols) > 0 }

// steady reports whether a query gives the same rows in whichever order it reads them.
func (t *translator) steady(q *query) bool {
	return q.limit == "" && q.windows == nil && !slices.ContainsFunc(q.calls, func(a *aggregate) bool {
		switch a.name {
		case "count", "min", "max", "bit_and", "bit_or", "bit_xor":
			return false
		case "sum", "avg":
			c := expr{typ: t.types[a.arg]}.class()
			return c != integer && c != decimal
		}
		return true
	})
}

// block describes the leaf that some queries would make.
func (t *translator) block(queries []*query, spread []*tableRef) *Block {
	b := &Block{beside: map[int][]int{}}
	for _, ref := range spread {
		b.Spread = append(b.Spread, ref.number)
	}
	for _, q := range queries {
		for _, ref := range q.tables {
			b.Tables = append(b.Tables, ref.number)
		}
		for _, m := range q.matches {
			if from := m.from.ref.number; m.sameBucket(q.matches) {
				b.beside[from] = unique(append(b.beside[from], m.to.ref.number))
			}
		}
	}
	return b
}

// divide makes a leaf of a SELECT, and returns what is left to do with its rows.
func (c *cutter) divide(q *query) (rest string, ok bool) {
	spread := c.t.spread(q)
	if spread == nil || q.volatile || q.correlated() {
		return "", false
	}
	queries := q.unshared()
	b := c.t.block(queries, spread)
	scan := len(b.Tables) == 1 && q.children == nil // its backends send just these rows anyway
	merged := q.distinct || q.limit != ""
	if scan && !q.grouped && q.windows == nil && !merged && q != c.t.outermost {
		return "", false
	}
	l := &leaf{c: c, q: q, dealt: c.deal(b)}
	dealt := func(ref *tableRef) bool { return slices.Contains(l.dealt, ref.number) }
	// What every backend computes for itself has to come out the same on all.
	differs := func(in *query) bool { return !in.correlated() && !in.reads(dealt) && !c.t.steady(in) }
	if l.dealt == nil || slices.ContainsFunc(queries[1:], differs) {
		return "", false
	}
	l.spread = slices.DeleteFunc(spread, func(ref *tableRef) bool { return !dealt(ref) })
	if slices.ContainsFunc(l.spread, func(ref *tableRef) bool { return c.t.local(q, ref) }) {
		if merged || q.order != nil || q != c.t.outermost {
			return l.whole(), true
		}
		l.list = []string{q.columns()}
		l.write(q.clauses())
		return "", true
	}
	if rest, ok = l.partial(); ok || scan {
		return rest, ok
	}
	return l.columns()
}
