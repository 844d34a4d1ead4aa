package shortcut

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/rpc/bepb"
	"dorisgo/sql/partition"
	"dorisgo/storage/tablescan"
)

// count puts weighted rows in the place of the units that no condition cuts.
func (r *run) count(ctx context.Context, s *bepb.Summary) error {
	units, err := r.open(ctx, len(r.closed))
	if err != nil {
		return err
	}
	r.Scan.Units = nil
	stats := make([]vector.Stats, len(r.Scan.Columns))
	for len(units) > 0 {
		u := units[0]
		known, err := r.describe(ctx, u, s, stats)
		if err != nil {
			return err
		}
		rows, n := int64(0), 0
		if known && r.Rows.Bytes() < maxBytes {
			rows, n, err = liveRows(ctx, units, s.Extremes == nil && s.Counted == nil)
		}
		switch {
		case err != nil:
			return err
		case n == 0:
			r.Scan.Units = append(r.Scan.Units, u)
		case rows > 0: // a row of weight 0 would still make a group for a constant key
			r.standIn(r.Rows, s, stats, rows)
		}
		units, r.Saved = units[max(n, 1):], r.Saved+n
	}
	return nil
}

// liveRows counts the rows of the first n units, where n is 0 if they must be read for it. With byRowset it
// takes a whole rowset if it can, which knows how many rows are dead without looking for them.
func liveRows(ctx context.Context, units []*tablescan.Unit, byRowset bool) (rows int64, n int, _ error) {
	rs := units[0].Rowset()
	if byRowset && units[0].First == 0 && len(rs.Tablet.Deletes[rs.Rowset]) == 0 {
		for ; n < len(units) && units[n].Rowset() == rs && units[n].Covered(); n++ {
			rows += int64(units[n].Rows)
		}
		if rows == rs.Rows {
			return rows - rs.Tablet.DeadCount(rs.Rowset), n, nil
		}
	}
	live, known, err := units[0].LiveRows(ctx)
	if !known {
		return 0, 0, err
	}
	return int64(live), 1, nil
}

// describe fills in the statistics of the columns that matter, other than keys, and reports whether
// rows made of them can stand in for those of a unit.
func (r *run) describe(ctx context.Context, u *tablescan.Unit, s *bepb.Summary, stats []vector.Stats) (_ bool, err error) {
	if !u.Covered() || s.WholeRows || !u.Clean() && (s.Weight == nil || s.Extremes != nil) ||
		slices.ContainsFunc(s.Extremes, func(e *bepb.Extreme) bool { return e.Result != e.By || s.Keys != nil }) {
		return false, nil
	}
	for i := range stats {
		_, tested := r.Scan.Domain[i]
		valued := tested || slices.ContainsFunc(s.Extremes, func(e *bepb.Extreme) bool { return int(e.By) == i })
		counted := slices.Contains(s.Counted, int32(i))
		if !valued && !counted || slices.Contains(s.Keys, int32(i)) {
			continue
		}
		stats[i], err = u.Stats(ctx, i)
		if c := &stats[i]; err != nil || c.Nulls != c.Rows && (valued && !c.Exact || counted && c.Nulls != 0) {
			return false, err
		}
	}
	return true, nil
}

// standIn appends a row with a unit's least values and a weight. For extremes, one with the greatest values follows.
func (r *run) standIn(b *block.Block, s *bepb.Summary, stats []vector.Stats, weight int64) {
	for row := range 1 + min(len(s.Extremes), 1) {
		for i := range stats {
			if s.Weight != nil && int(*s.Weight) == i {
				b.Col(i).AppendInt64(weight)
			} else {
				r.appendBound(b, i, &stats[i], row > 0)
			}
		}
		b.EndRow()
		weight = 0
	}
}

// appendBound appends a bound to a column. Where describe needed none, any value will do.
func (r *run) appendBound(b *block.Block, column int, s *vector.Stats, greatest bool) {
	switch c := b.Col(column); {
	case s.Nulls == s.Rows && r.Scan.Columns[column].Nullable:
		c.AppendNull()
	case !s.Exact:
		partition.AppendPhysical(c, make([]byte, c.Type().Width()))
	case greatest:
		partition.AppendPhysical(c, s.Max)
	default:
		partition.AppendPhysical(c, s.Min)
	}
}
