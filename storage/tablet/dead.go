package tablet

import (
	"math"
	"sort"

	"dorisgo/storage/pk"
)

// Unique reports whether the tablet has rowsets of a UNIQUE KEY table.
func (g *Graph) Unique() bool { return len(g.live) > 0 && pk.Unique(g.live[0].Columns) }

// Holder finds the rowset that still holds a row which died at a version, nil if
// none does. The rowsets are in order and begin with the tablet's first.
func Holder(rowsets []*Rowset, row pk.Row, died int64) *Rowset {
	return Holders(rowsets)(row, died)
}

// Holders is Holder for many rows. It is fastest if they come in order, as the marks of a version do.
func Holders(rowsets []*Rowset) func(row pk.Row, died int64) *Rowset {
	i := 0
	return func(row pk.Row, died int64) *Rowset {
		if i == len(rowsets) || !rowsets[i].reaches(row) || i > 0 && rowsets[i-1].reaches(row) {
			i = place(rowsets, row)
		}
		if i < len(rowsets) && died > rowsets[i].Purged {
			return rowsets[i]
		}
		return nil
	}
}

// Covering finds the rowset that has the place of a row, whether it has kept the row or not.
func Covering(rowsets []*Rowset, row pk.Row) *Rowset {
	if i := place(rowsets, row); i < len(rowsets) {
		return rowsets[i]
	}
	return nil
}

func place(rowsets []*Rowset, row pk.Row) int {
	return sort.Search(len(rowsets), func(i int) bool { return rowsets[i].reaches(row) })
}

// reaches reports whether a row came with the rowset or before it.
func (rs *Rowset) reaches(row pk.Row) bool {
	return rs.End > row.Version || rs.End == row.Version && rs.Seq >= row.Part()
}

// DeadCounter returns what counts a dead row in the live rowset that holds it.
func (g *Graph) DeadCounter() func(row pk.Row, died int64) {
	holder := Holders(g.live)
	return func(row pk.Row, died int64) {
		if rs := holder(row, died); rs != nil {
			rs.Dead++
		}
	}
}

// FirstDeath is the first version whose marks may name a row that one of some rowsets still holds.
func FirstDeath(rowsets []*Rowset) int64 {
	first := int64(math.MaxInt64)
	for _, rs := range rowsets {
		first = min(first, max(rs.Start, rs.Purged+1))
	}
	return first
}

// PurgeRun returns a file in which at least one of so many rows is dead, to be rewritten without the
// rows that are dead at a version; nil if there is none.
func (g *Graph) PurgeRun(version, oneOf int64) []*Rowset {
	return g.loneRun(version, func(rs *Rowset) bool { return rs.Dead > 0 && rs.Dead*oneOf >= rs.Rows && rs.Purged < version })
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
