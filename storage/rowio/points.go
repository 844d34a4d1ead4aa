package rowio

import (
	"bytes"
	"context"
	"math"
	"slices"

	"dorisgo/block"
	"dorisgo/storage/record"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// In a tablet of points, rows with the same time and the same value.PointColumn are one point, whose later values
// replace the earlier ones (docs/internals/protocol/changes.md#points). A key index would find them, but it costs more than
// the rows themselves, and nearly all points are later than any other of their series. So a publish looks up only the
// others, in the rows. It drops a row that changes nothing, and hides a changed one by a predicate, as a DELETE does.
//
// Invariant: a tablet has at most one live row of a point. What a publish leaves depends only on the live rows
// before it, so all replicas agree, whatever each has merged or remembers.

// HasPoints reports whether rows with these columns are points.
func HasPoints(cols []value.Column) bool {
	return len(cols) > 0 && cols[len(cols)-1].Name == value.PointColumn
}

// pointColumns are the time and the id.
func pointColumns(cols []value.Column) []int { return []int{rowset.KeyColumns(cols)[0], len(cols) - 1} }

type point struct{ time, id int64 }

// pointAt returns the point of a row, given the positions of its time and id. A row without an id is not a point.
func pointAt(b *block.Block, at []int, row int) (_ point, ok bool) {
	return point{b.Col(at[0]).Int64(row), b.Col(at[1]).Int64(row)}, !b.Col(at[1]).IsNull(row)
}

// pointMerge is one call of MergePoints.
type pointMerge struct {
	*Completion
	index *SeriesIndex
	// before is the tablet without the version.
	before  *Reader
	version int64
	oldest  bool
	// deletes are the predicates of the version so far.
	deletes []block.Predicate
}

// MergePoints sets c.Parts to what a version publishes in the place of its pending rowsets, which are among them if
// they repeat no point. With oldest, its values lose to the stored ones. The tablet is opened only if it is needed.
func (c *Completion) MergePoints(ctx context.Context, index *SeriesIndex, open func() Reader, pending []*tablet.Rowset, version int64, oldest bool) error {
	m := &pointMerge{Completion: c, index: index, version: version, oldest: oldest}
	for _, part := range pending {
		if part.Delete != nil {
			m.addDelete(part)
			continue
		}
		suspects, err := m.suspectsOf(ctx, part, open)
		if err != nil {
			return err
		}
		if len(suspects) == 0 {
			c.Parts = append(c.Parts, part)
			continue
		}
		if err := m.merge(ctx, part, suspects); err != nil {
			return err
		}
	}
	return nil
}

func (m *pointMerge) addDelete(rs *tablet.Rowset) {
	m.Parts, m.deletes = append(m.Parts, rs), append(m.deletes, rs.Delete)
}

// reader also reads the parts that were written here.
func (m *pointMerge) reader() *Reader { return &Reader{Store: m.Store, DB: m.Staged} }

// earlier are the rowsets before the next part that may have points of some times.
func (m *pointMerge) earlier(ctx context.Context, times span) ([]*tablet.Rowset, error) {
	return m.index.within(ctx, m.reader(), slices.Concat(m.before.Rowsets, m.Parts), times)
}

// suspectsOf counts the rows that a part has of each point that may have come before.
func (m *pointMerge) suspectsOf(ctx context.Context, part *tablet.Rowset, open func() Reader) (map[point]int, error) {
	points, times := make([]point, 0, part.Rows), noTimes
	err := m.reader().eachPoint(ctx, part, allTimes, func(p point) { points, times = append(points, p), times.with(p.time) })
	if err != nil {
		return nil, err
	}
	if unknown := m.index.unknown(times.least); unknown.least <= unknown.most {
		m.before = new(open())
		if err := m.learn(ctx, unknown); err != nil {
			return nil, err
		}
	}
	var suspects map[point]int
	for _, p := range points {
		if late := m.index.note(p); late {
			if suspects == nil {
				suspects = map[point]int{}
			}
			suspects[p] = 0
		}
	}
	if suspects == nil {
		return nil, nil
	}
	for _, p := range points {
		if n, ok := suspects[p]; ok {
			suspects[p] = n + 1
		}
	}
	m.before = new(open())
	return suspects, nil
}

// learn enters the stored points of some times into the index.
func (m *pointMerge) learn(ctx context.Context, times span) error {
	rowsets, err := m.earlier(ctx, times)
	if err != nil {
		return err
	}
	for _, rs := range rowsets {
		if err := m.reader().eachPoint(ctx, rs, times, func(p point) { m.index.note(p) }); err != nil {
			return err
		}
	}
	m.index.from = times.least
	return nil
}

// merge adds a part that may repeat points.
func (m *pointMerge) merge(ctx context.Context, part *tablet.Rowset, suspects map[point]int) error {
	m.Steps <- struct{}{}
	defer func() { <-m.Steps }()
	out, err := m.newPart(part, m.version, slices.Concat(m.before.Rowsets, m.Parts))
	if err != nil {
		return err
	}
	rows, holders, err := m.lookUp(ctx, suspects, out.Columns)
	if err != nil {
		return err
	}
	repeats := len(holders) > 0
	for _, n := range suspects {
		repeats = repeats || n > 1
	}
	if !repeats {
		m.Parts = append(m.Parts, part)
		return nil
	}
	own, err := m.reader().ReadAll(ctx, part)
	if err == nil {
		own, err = own.Project(part.Columns, out.Columns)
	}
	if err != nil {
		return err
	}
	rows.AppendBlock(own)
	at := pointColumns(out.Columns)
	merged, changed := foldPoints(rows, at, len(holders), m.oldest)
	replaced := map[*tablet.Rowset][]point{}
	for _, row := range changed {
		p, _ := pointAt(rows, at, row)
		replaced[holders[row]] = append(replaced[holders[row]], p)
	}
	if err := m.remove(ctx, part, replaced); err != nil {
		return err
	}
	m.Parts = append(m.Parts, out)
	return m.writeRows(ctx, out, merged)
}

// lookUp returns the live rows of some points as rows of cols, and the rowset of each.
func (m *pointMerge) lookUp(ctx context.Context, points map[point]int, cols []value.Column) (rows *block.Block, holders []*tablet.Rowset, _ error) {
	rows, times := block.New(value.Types(cols)), noTimes
	for p := range points {
		times = times.with(p.time)
	}
	rowsets, err := m.earlier(ctx, times)
	if err != nil {
		return nil, nil, err
	}
	for _, rs := range rowsets {
		found, err := m.reader().rowsOfPoints(ctx, rs, times, func(p point) bool { return points[p] > 0 })
		if err == nil && !slices.Contains(m.Parts, rs) {
			found, err = found.Without(rs.Columns, slices.Concat(m.before.Deletes[rs], m.deletes))
		}
		if err == nil {
			found, err = found.Project(rs.Columns, cols)
		}
		if err != nil {
			return nil, nil, err
		}
		rows.AppendBlock(found)
		holders = append(holders, slices.Repeat([]*tablet.Rowset{rs}, found.Rows())...)
	}
	return rows, holders, nil
}

// foldPoints makes one row of each point, in which the last value of each column counts that is not NULL. The first rows are stored ones.
// It returns the rows to store in the order of the new ones, and the numbers of the stored rows that they replace.
func foldPoints(rows *block.Block, at []int, stored int, oldest bool) (merged *block.Block, changed []int) {
	copies := map[point][]int{}
	for row := range rows.Rows() {
		if p, ok := pointAt(rows, at, row); ok {
			copies[p] = append(copies[p], row)
		}
	}
	merged = block.New(rows.Types())
	picks := make([]int, rows.NumCols())
	for row := stored; row < rows.Rows(); row++ {
		p, ok := pointAt(rows, at, row)
		from := copies[p]
		if !ok || len(from) == 1 {
			merged.AppendRow(rows, row)
			continue
		}
		if row != from[len(from)-1] {
			continue
		}
		first, isNew := from[0], from[0] >= stored
		if oldest && !isNew {
			from = append(from[1:], first)
		}
		differs := isNew
		for i := range picks {
			col := rows.Col(i)
			picks[i] = lastValue(col, from)
			differs = differs || col.IsNull(picks[i]) != col.IsNull(first) || !col.IsNull(first) && !bytes.Equal(col.Raw(picks[i]), col.Raw(first))
		}
		if !differs {
			continue
		}
		for i, pick := range picks {
			merged.Col(i).AppendFrom(rows.Col(i), pick)
		}
		merged.EndRow()
		if !isNew {
			changed = append(changed, first)
		}
	}
	return merged, changed
}

// lastValue is the last of some rows that has a value, or else the first.
func lastValue(col *block.Column, rows []int) int {
	for _, row := range slices.Backward(rows) {
		if !col.IsNull(row) {
			return row
		}
	}
	return rows[0]
}

// remove takes points out of their rowsets: by a predicate, or by writing an earlier part again, since a predicate spares its own version.
func (m *pointMerge) remove(ctx context.Context, part *tablet.Rowset, replaced map[*tablet.Rowset][]point) error {
	for i, rs := range m.Parts {
		if replaced[rs] == nil {
			continue
		}
		if err := m.rewrite(ctx, i, predicateOf(rs.Columns, replaced[rs])); err != nil {
			return err
		}
	}
	var points []point
	for _, rs := range m.before.Rowsets {
		if replaced[rs] != nil {
			points, m.Hit = append(points, replaced[rs]...), append(m.Hit, rs)
		}
	}
	if points == nil {
		return nil
	}
	out, err := m.newPart(part, m.version, m.before.Rowsets)
	if err != nil {
		return err
	}
	out.Delete = predicateOf(out.Columns, points)
	m.addDelete(out)
	return m.writeRows(ctx, out, block.New(value.Types(out.Columns)))
}

// rewrite replaces part i by one without the rows that match a predicate.
func (m *pointMerge) rewrite(ctx context.Context, i int, without block.Predicate) error {
	old := m.Parts[i]
	out, err := m.newPart(old, m.version, nil)
	if err != nil {
		return err
	}
	rows, err := m.reader().ReadAll(ctx, old)
	if err == nil {
		rows, err = rows.Without(old.Columns, []block.Predicate{without})
	}
	if err != nil {
		return err
	}
	if at := slices.Index(m.files, old.ID); at >= 0 {
		m.Store.Remove(old.ID)
		m.files = slices.Delete(m.files, at, at+1)
	}
	if err := m.Staged.Delete(record.DataKey(old.TabletID, old.TxnID, old.ID), nil); err != nil {
		return err
	}
	m.Parts[i] = out
	return m.writeRows(ctx, out, rows)
}

func (m *pointMerge) writeRows(ctx context.Context, out *tablet.Rowset, rows *block.Block) error {
	out.Rows, out.Bytes = int64(rows.Rows()), int64(rows.Bytes())
	if rows.Rows() == 0 || m.fitsInline(out) {
		return m.stageInline(out, rows)
	}
	if err := m.Store.Root.CheckSpace(out.Bytes, true); err != nil {
		return err
	}
	return m.stageFile(ctx, out, rowfile.One(rows, nil))
}

// predicateOf matches some points.
func predicateOf(cols []value.Column, points []point) block.Predicate {
	at := pointColumns(cols)
	pairs := block.New([]value.Type{cols[at[0]].Type, cols[at[1]].Type})
	for _, p := range points {
		pairs.Col(0).AppendInt64(p.time)
		pairs.Col(1).AppendInt64(p.id)
		pairs.EndRow()
	}
	return block.InPairs(cols[at[0]], cols[at[1]], pairs)
}

// span is a range of times, with both ends.
type span struct{ least, most int64 }

var allTimes, noTimes = span{math.MinInt64, math.MaxInt64}, span{math.MaxInt64, math.MinInt64}

func (s span) with(time int64) span { return span{min(s.least, time), max(s.most, time)} }

func (s span) overlaps(o span) bool { return max(s.least, o.least) <= min(s.most, o.most) }
