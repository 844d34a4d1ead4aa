package translate

import (
	"slices"

	"vitess.io/vitess/go/vt/sqlparser"
)

// Cut is a statement in pieces: its leaves run where the tablets lie.
type Cut struct {
	// SQL is the statement over the results of the leaves, and over the tables that are in
	// none. Empty: the only leaf's result is that of the statement.
	SQL    string
	Leaves []Leaf
}

// Leaf is a SELECT of which each of several backends computes a part. The parts together,
// in any order, are the relation Name with the columns c0, c1 and so on.
type Leaf struct {
	Name, SQL string
	// Dealt are the tables, by their index in Translated.Tables, of which each backend
	// reads other tablets; of the others each needs all rows.
	Dealt []int
}

// Block is a SELECT that can become a leaf. Tables are indexes in Translated.Tables.
type Block struct {
	// Tables are all that it mentions.
	Tables []int
	// Spread are those of which one can be dealt out.
	Spread []int
	q      *query
	t      *translator
}

// Beside are the tables whose rows meet only rows of the table i in the bucket of the
// same number: where they lie together they can be dealt out together.
func (b *Block) Beside(i int) (out []int) {
	a := b.t.tables[i]
	for _, k := range b.Tables {
		if other := b.t.tables[k]; other != a && b.q.once(other) && b.t.bucketsMeet(a, other) {
			out = append(out, k)
		}
	}
	return out
}

// bucketsMeet reports whether a condition makes all columns equal by which two tables are
// distributed.
func (t *translator) bucketsMeet(a, b *tableRef) bool {
	x, y := a.Table, b.Table
	if len(x.DistCols) == 0 || len(x.DistCols) != len(y.DistCols) || x.Buckets != y.Buckets || x.HashVersion != y.HashVersion || len(x.Partitions) != 1 || len(y.Partitions) != 1 {
		return false
	}
	for i, c := range x.DistCols {
		l, r := columnAt{a, c}, columnAt{b, y.DistCols[i]}
		if !slices.Contains(t.equals, [2]columnAt{l, r}) && !slices.Contains(t.equals, [2]columnAt{r, l}) {
			return false
		}
	}
	return true
}

type columnAt struct {
	ref   *tableRef
	index int
}

// together notes the columns of tables that a condition makes equal. The condition of a
// join counts where it compares one side with the other: rows that differ do not meet.
func (t *translator) together(cond sqlparser.Expr, lefts []*source, sc *scope) {
	for _, c := range operands(cond, true) {
		e, ok := c.(*sqlparser.ComparisonExpr)
		if !ok || e.Operator != sqlparser.EqualOp {
			continue
		}
		l, lok := e.Left.(*sqlparser.ColName)
		r, rok := e.Right.(*sqlparser.ColName)
		if !lok || !rok {
			continue
		}
		// Names that are unknown or ambiguous were refused before.
		a, _ := sc.find(l)
		b, _ := sc.find(r)
		if a != nil && b != nil && (lefts == nil || slices.Contains(lefts, a.src) != slices.Contains(lefts, b.src)) {
			t.equal(a, b)
		}
	}
}

// equal notes two columns whose values are compared as they are.
func (t *translator) equal(a, b *sourceColumn) {
	if a.ref != nil && b.ref != nil && a.typ.Kind == b.typ.Kind && a.typ.Scale == b.typ.Scale {
		t.equals = append(t.equals, [2]columnAt{{a.ref, a.index}, {b.ref, b.index}})
	}
}

// shares is what is known of a SELECT for the day that it is cut.
type shares struct {
	grouped, windows bool
	// keys are the expressions of GROUP BY, sets says that they make several grouping sets.
	keys    []expr
	sets    bool
	sources []*source
	// mentions are all tables in the text, spread those whose rows are each in no more than
	// one row of FROM. A query that names columns of the ones around it has none.
	mentions, spread []*tableRef
}

// once reports whether a query mentions a table once.
func (s *shares) once(ref *tableRef) bool {
	i := slices.Index(s.mentions, ref)
	return i >= 0 && !slices.Contains(s.mentions[i+1:], ref)
}

// passed are the tables whose rows are each in no more than one row of the result.
func (q *query) passed() []*tableRef {
	if q.arms != nil || q.grouped || q.windows || q.distinct || q.limit != "" {
		return nil
	}
	return q.spread
}

// block watches over a SELECT; what it returns ends that.
func (t *translator) block(sc *scope, q *query) func() {
	first, volatile, outmost := len(t.mentions), t.volatile, t.outmost
	t.outmost = sc.level
	return func() {
		q.sources, q.windows = sc.sources, sc.windows > 0 || q.qualify != ""
		q.mentions = slices.Clone(t.mentions[first:])
		if t.outmost == sc.level && t.volatile == volatile {
			for _, s := range sc.sources {
				if !s.padded {
					q.spread = append(q.spread, slices.DeleteFunc(slices.Clone(s.spread), func(r *tableRef) bool { return !q.once(r) })...)
				}
			}
		}
		t.outmost = min(t.outmost, outmost)
	}
}

// Cut takes the statement apart. deal chooses, for a SELECT, the tables that are dealt
// out; nil leaves it whole, and those within it are asked for.
func (tr *Translated) Cut(deal func(*Block) []int) *Cut {
	out := &Cut{}
	w := &writer{t: tr.t, deal: deal, cut: out, room: tr.t.room}
	out.SQL = unmark.Replace(w.query(tr.query))
	return out
}

// divide makes a leaf of a SELECT, and returns what is left to do with its rows.
func (w *writer) divide(q *query) (rest string, ok bool) {
	if len(q.spread) == 0 {
		return "", false
	}
	b := &Block{q: q, t: w.t}
	for i, ref := range w.t.tables {
		if slices.Contains(q.mentions, ref) {
			b.Tables = append(b.Tables, i)
		}
		if slices.Contains(q.spread, ref) {
			b.Spread = append(b.Spread, i)
		}
	}
	plain := !q.grouped && !q.windows && !q.distinct && q.limit == ""
	if plain && len(b.Tables) == 1 && q != w.t.outermost {
		return "", false // its rows are those that the table's backends send anyway
	}
	dealt := w.deal(b)
	if dealt == nil {
		return "", false
	}
	l := &leaf{w: w, q: q, number: len(w.cut.Leaves)}
	l.name = quoteName(LeafName(l.number))
	w.cut.Leaves = append(w.cut.Leaves, Leaf{Name: LeafName(l.number), Dealt: dealt})
	switch {
	case plain && len(q.order) == 0 && q == w.t.outermost:
		l.list = []string{q.columns()}
		l.write(q.clauses())
		return "", true
	case !q.windows && (!q.grouped || w.local(q, dealt)):
		return l.whole(), true
	}
	if rest, ok = l.partial(); !ok && len(b.Tables) > 1 {
		rest, ok = l.columns()
	}
	if !ok {
		w.cut.Leaves = w.cut.Leaves[:l.number]
	}
	return rest, ok
}

// LeafName is the relation of the leaf with an index.
func LeafName(i int) string { return "__l" + itoa(i) }

// local reports whether all rows of a group are in one bucket of a table that is dealt out.
func (w *writer) local(q *query, dealt []int) bool {
	return !q.sets && slices.ContainsFunc(dealt, func(i int) bool {
		ref := w.t.tables[i]
		loose := func(c int) bool {
			return !slices.ContainsFunc(q.keys, func(k expr) bool { return k.sql == ref.column(c) })
		}
		return slices.Contains(q.spread, ref) && len(ref.Table.DistCols) > 0 && len(ref.Table.Partitions) == 1 && !slices.ContainsFunc(ref.Table.DistCols, loose)
	})
}
