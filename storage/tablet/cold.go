package tablet

import (
	"slices"

	"dorisgo/storage/rowset"
)

// Rewritable reports whether a replica may merge the rowset's file by itself. A cold file is rewritten only on the leader's order.
func (rs *Rowset) Rewritable() bool { return rs.Kind == rowset.File && !rs.Damaged && !rs.Cold() }

// AnyCold reports whether one of some rowsets is cold.
func AnyCold(rowsets []*Rowset) bool {
	return slices.ContainsFunc(rowsets, func(rs *Rowset) bool { return rs.Cold() })
}

// ColdState says how far a replica has cooled.
type ColdState struct {
	// ID is equal for replicas that have the same objects, and 0 without any.
	ID uint64
	// Through is the last version in an object, or before the first live row on the disk.
	Through int64
	// Weight falls with each step of cooling or compaction that leaves Through as it is.
	Weight int64
	// Bytes is the size of the objects, and Files their number.
	Bytes, Files int64
	// Debt is set only by a replica.
	Debt Debt
	// Warm says that some rows are on the replica's disk.
	Warm bool
}

// ColdStateOf sums up a replica's rowsets.
func ColdStateOf(rowsets []*Rowset) (s ColdState) {
	var localRows, weight int64
	for _, rs := range rowsets {
		switch {
		case rs.Cold():
			s.ID += rs.Object.ID.Group() | 1
			s.Bytes, s.Files = s.Bytes+rs.Object.Bytes, s.Files+1
			weight += rs.Rows + 1
		case rs.Rows > 0:
			s.Warm = true
			localRows += rs.Rows - rs.Dead
			weight += rs.Rows + 2
		}
		if rs.Cold() || localRows == 0 || rs.End == s.Through { // a version may have several files
			s.Through, s.Weight = rs.End, weight
		}
	}
	return s
}

// ColdState is that of the live rowsets.
func (g *Graph) ColdState() ColdState { return ColdStateOf(g.live) }

// CoolRun returns the first file through a version that has rows on the disk, nil if there is none.
func (g *Graph) CoolRun(version int64) []*Rowset {
	return g.loneRun(version, func(rs *Rowset) bool { return rs.Rows > 0 })
}

// ColdDeletes counts the DELETEs through a version that no flush can drop yet, since they may hide cold rows, and the others.
func (g *Graph) ColdDeletes(version int64) (kept, others int) {
	clean := version
	for _, rs := range g.live {
		switch {
		case rs.Cold():
			clean = min(clean, rs.cleanThrough())
		case rs.Delete == nil || rs.End > version:
		case rs.End > clean:
			kept++
		default:
			others++
		}
	}
	return kept, others
}
