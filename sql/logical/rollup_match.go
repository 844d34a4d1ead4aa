package logical

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/aggregate"
	"dorisgo/sql/expr"
	"dorisgo/sql/printer"
	"dorisgo/value/domain"
)

// A SELECT matches a materialized view if it cannot tell the rows of a summary's group apart, except
// by aggregates that the summary has. Its plan stays as it is. Each backend decides whether summaries
// pay, and only then edits the aggregates in its SQL.

// viewMatch is a view that a SELECT on a table can use.
type viewMatch struct {
	*Rollup
	t    *Tree
	ref  *TableRef
	view *meta.Table
	// times is bepb.ViewMatch.Times, and used has the partials that alternatives name.
	times *bepb.ColumnDomain
	used  []int32
}

// alternative is the SQL that replaces an accumulator if the backend reads summaries. The accumulator has it as its Ref.
type alternative struct {
	table int
	sql   *expr.Node
}

// matchViews finds the best view for a SELECT, and notes in its tables what EXPLAIN says of their views.
func (t *Tree) matchViews(q *Query) {
	for _, ref := range q.tables {
		for _, v := range ref.Table.MaterializedViews() {
			m := &viewMatch{t: t, ref: ref, view: v, used: []int32{0}}
			if err := m.try(q); err != nil {
				ref.ViewNotes = append(ref.ViewNotes, ViewNote{v.Name, err})
			} else if q.view == nil || m.coarserThan(q.view.Rollup) {
				q.view = m
			}
		}
	}
	if q.view == nil {
		return
	}
	q.view.ref.View = q.view.view.Name
	marked := map[expr.ID]*expr.Node{}
	for _, a := range q.calls {
		marked[a.ID()] = q.view.mark(a)
	}
	q.replaceCalls(marked)
}

// hasBitmapsFor reports whether a view can count the distinct values of a SELECT, which a shortcut would have to read.
func (t *Tree) hasBitmapsFor(q *Query) bool {
	if len(q.tables) != 1 || !slices.ContainsFunc(q.calls, func(a *expr.Node) bool { return a.Distinct }) {
		return false
	}
	return slices.ContainsFunc(q.tables[0].Table.MaterializedViews(), func(v *meta.Table) bool {
		m := &viewMatch{t: t, ref: q.tables[0], view: v}
		return m.try(q) == nil && slices.ContainsFunc(q.calls, m.countsByBitmaps)
	})
}

// coarserThan guesses whether a rollup has fewer rows than another. A grain of 0 is the coarsest.
func (r *Rollup) coarserThan(other *Rollup) bool {
	return cmp.Or(len(other.keys)-len(r.keys), cmp.Compare(uint64(r.grain-1), uint64(other.grain-1))) > 0
}

// try returns why the SELECT does not match, or nil.
func (m *viewMatch) try(q *Query) (err error) {
	if err := m.checkShape(q); err != nil {
		return err
	}
	m.Rollup, err = m.t.RollupOf(m.view, q.Joined[0])
	if err != nil {
		return err
	}
	keys := q.Keys
	if !q.Grouped {
		keys = q.outputs()
	}
	for _, key := range keys {
		if err := m.checkSteady(key); err != nil {
			return err
		}
	}
	for _, a := range q.calls {
		if !m.needsOneRow(a) && m.fromPartials(a) == nil {
			return fmt.Errorf("it lacks one of the query's aggregates of %s", cmp.Or(columnNames(a), "constants"))
		}
	}
	return m.checkConditions(conjunctsOf(q.Where))
}

// checkShape makes the tests that need no translation of the view.
func (m *viewMatch) checkShape(q *Query) error {
	switch shortcut, first := m.ref.Shortcut.GetSummary(), m.ref.Shortcut.GetFirst(); {
	case m.t.RollupOf == nil:
		return errors.New("enable_materialized_view_rewrite or enable_scan_shortcuts is off")
	case len(q.Joined) > 1 || q.children != nil || q.correlated():
		return errors.New("the SELECT that reads the table has a join or a subquery")
	case !q.Grouped && (!q.Distinct || q.Windows != nil):
		return errors.New("the SELECT that reads the table does not group its rows")
	case q.Volatile:
		return errors.New("the query has a random function")
	case shortcut != nil && shortcut.Weight != nil:
		return errors.New("the statistics of the files are enough")
	case first != nil && !first.Groups: // that shortcut filters by a column which summaries may not store
		return errors.New("the shortcut looks for a single row")
	case slices.ContainsFunc(m.ref.Stored(), isNamedAsPartial):
		return errors.New("the name of a column begins with " + partialPrefix)
	}
	for _, i := range m.ref.wholeColumns(q.cols) {
		if c := &m.ref.Table.Columns[i]; !slices.Contains(m.view.View.Materialized.Reads, c.UniqueID) {
			return fmt.Errorf("it lacks the column %s", c.Name)
		}
	}
	return nil
}

// checkSteady refuses an expression that may differ among the rows of a summary's group.
func (m *viewMatch) checkSteady(x *expr.Node) error {
	switch grain, ok := m.decides(m.t, x); {
	case !ok:
		return fmt.Errorf("its groups are too coarse for what the query asks of %s", columnNames(x))
	case grain != 0 && grain%m.grain != 0:
		return fmt.Errorf("its buckets of %s are too coarse: in its time zone, the query needs %s", m.grain, grain.With(m.grain))
	}
	return nil
}

func columnNames(x *expr.Node) string {
	var names []string
	for _, c := range usesOf(x).cols {
		names = append(names, cmp.Or(c.Name, string(c.Path)))
	}
	return strings.Join(names, ", ")
}

// checkConditions finds the slots of time in which each condition holds for all rows of a group, or for none.
func (m *viewMatch) checkConditions(conds []*expr.Node) error {
	for _, own := range m.where {
		if !slices.ContainsFunc(conds, own.Equal) {
			return errors.New("the query lacks a condition of the view's WHERE")
		}
	}
	conds = slices.DeleteFunc(conds, func(c *expr.Node) bool { return m.checkSteady(c) == nil })
	if m.time != nil && slices.Contains(m.ref.Columns, m.time.Index) {
		s, times := &solver{t: m.t, ref: new(*m.ref)}, domain.NotNull(m.time.Type)
		for _, c := range conds {
			if failing, ok := s.where(c, false)[m.time.Index]; ok {
				times = domain.Intersection(times, failing.Complement())
			}
		}
		times = m.grain.Slots(times)
		if times.Empty() {
			return fmt.Errorf("the range of %s has none of its buckets of %s in full", m.time.Name, m.grain)
		}
		s.ref.Domain, m.times = domain.Columns{m.time.Index: times}, schema.SetToPB(int(m.ref.place(m.time)), times)
		conds = slices.DeleteFunc(conds, func(c *expr.Node) bool {
			return slices.Equal(m.ref.wholeColumns(usesOf(c).cols), []int{m.time.Index}) && s.guarantees(c)
		})
	}
	if len(conds) > 0 {
		return m.checkSteady(conds[0])
	}
	return nil
}

// needsOneRow reports whether any row of each group gives an accumulator the same result as all of them.
func (m *viewMatch) needsOneRow(a *expr.Node) bool {
	return aggregate.IgnoresRepeats(a) && m.checkSteady(a.Body()) == nil
}

// fromPartials rewrites an accumulator for a mix of table rows and summary rows. It is nil if the view lacks a partial aggregate.
func (m *viewMatch) fromPartials(a *expr.Node) *expr.Node {
	complete := true
	sql := m.inTwoPhases(a, func(p *expr.Node) *expr.Node {
		i := m.partialIndex(p)
		if m.countsRows(p) {
			i = 0
		}
		complete, m.used = complete && i >= 0, append(m.used, int32(i))
		return expr.SQL("(CASE WHEN $1.$2 IS NULL THEN $3 ELSE $1.$4 END)", expr.Ident(m.ref.Name), PartialName(0), aggregate.OfOneRow(p), PartialName(i))
	})
	if !complete {
		return nil
	}
	return sql
}

// inTwoPhases is aggregate.InTwoPhases, with the view's bitmaps where they serve. m may be nil.
func (m *viewMatch) inTwoPhases(a *expr.Node, send func(*expr.Node) *expr.Node) *expr.Node {
	if m.countsByBitmaps(a) {
		return aggregate.CountByBitmaps(aggregate.IntegersOf(a), send)
	}
	return aggregate.InTwoPhases(a, send)
}

// countsByBitmaps reports whether an accumulator is a count(DISTINCT) that only bitmaps can answer. m may be nil.
func (m *viewMatch) countsByBitmaps(a *expr.Node) bool {
	return m != nil && a.Distinct && aggregate.IntegersOf(a) != nil && !m.needsOneRow(a)
}

// countsRows reports whether a partial aggregate equals count(*).
func (m *viewMatch) countsRows(p *expr.Node) bool {
	column, ok := m.ref.ColumnIndex(p.Args[0])
	return aggregate.CountsRows(p) || p.Name == "count" && !p.Distinct && ok && !m.ref.Table.Columns[column].Nullable
}

// mark gives an accumulator its alternative. m may be nil.
func (m *viewMatch) mark(a *expr.Node) *expr.Node {
	if m == nil || m.needsOneRow(a) {
		return a
	}
	marked := *a
	marked.Ref = &alternative{m.ref.number, m.fromPartials(a)}
	return &marked
}

// viewMatches returns Fragment.Views, and the printer's Mark that fills in their edits.
func (w *writer) viewMatches() (map[int]*bepb.ViewMatch, func(ref any, pos, end int)) {
	var views map[int]*bepb.ViewMatch
	for _, q := range w.selects {
		if m := q.view; m != nil {
			if views == nil {
				views = map[int]*bepb.ViewMatch{}
			}
			views[m.ref.number] = &bepb.ViewMatch{Key: m.Key, Times: m.times, Partials: unique(slices.Clone(m.used))}
		}
	}
	return views, func(ref any, pos, end int) {
		alt := ref.(*alternative)
		if v := views[alt.table]; v != nil && w.cut.t.spend(alt.sql.Size()) {
			v.Edits = append(v.Edits, &bepb.SqlEdit{Pos: int32(pos), End: int32(end), Text: printer.String(alt.sql)})
		} else {
			delete(views, alt.table)
		}
	}
}
