package tablet

import (
	"sort"

	"dorisgo/storage/pk"
)

// Unique reports whether the tablet has rowsets of a UNIQUE KEY table.
func (g *Graph) Unique() bool { return len(g.live) > 0 && pk.Unique(g.live[0].Columns) }

// Holder finds the rowset that still holds a row which died at a version, nil if
// none does. The rowsets are in order and begin with the tablet's first.
func Holder(rowsets []*Rowset, row pk.Row, died int64) *Rowset {
	if rs := Covering(rowsets, row); rs != nil && died > rs.Purged {
		return rs
	}
	return nil
}

// Covering finds the rowset that has the place of a row, whether it has kept the row or not.
func Covering(rowsets []*Rowset, row pk.Row) *Rowset {
	i := sort.Search(len(rowsets), func(i int) bool {
		rs := rowsets[i]
		return rs.End > row.Version || rs.End == row.Version && rs.Seq >= row.Part()
	})
	if i == len(rowsets) {
		return nil
	}
	return rowsets[i]
}

// CountDead counts a dead row in the live rowset that holds it.
func (g *Graph) CountDead(row pk.Row, died int64) {
	if rs := Holder(g.live, row, died); rs != nil {
		rs.Dead++
	}
}

// wasteful reports whether a fifth of a rowset is dead, so that rewriting it copies at
// most four rows for each that it drops.
func (rs *Rowset) wasteful() bool { return rs.Dead > 0 && rs.Dead*5 >= rs.Rows }

// PurgeRun returns a file that is worth rewriting without the rows that are dead at a
// version, nil if there is none.
func (g *Graph) PurgeRun(version int64) []*Rowset {
	return g.loneRun(version, func(rs *Rowset) bool { return rs.wasteful() && rs.Purged < version })
}

// Oldest returns, in order, the oldest form of each row that Capture may return.
func (g *Graph) Oldest() []*Rowset { return oldest(nil, g.live) }

func oldest(dst, from []*Rowset) []*Rowset {
	for _, rs := range from {
		if rs.inputs == nil {
			dst = append(dst, rs)
		} else {
			dst = oldest(dst, rs.inputs)
		}
	}
	return dst
}

// Addressed reports whether the rowset is a merged file of a UNIQUE tablet, which stores the
// address of each row.
func (rs *Rowset) Addressed() bool { return rs.Purged != 0 && pk.Unique(rs.Columns) }
