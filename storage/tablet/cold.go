package tablet

import (
	"slices"

	"dorisgo/storage/rowset"
)

// Rewritable reports whether a merge may read the rowset's file. A cold file stays as it is for good.
func (rs *Rowset) Rewritable() bool { return rs.Kind == rowset.File && !rs.Damaged && !rs.Cold() }

// AnyCold reports whether one of some rowsets is cold.
func AnyCold(rowsets []*Rowset) bool {
	return slices.ContainsFunc(rowsets, func(rs *Rowset) bool { return rs.Cold() })
}

// ColdState says how far a replica has cooled.
type ColdState struct {
	// ID is equal for replicas that have the same objects, and 0 without any.
	ID uint64
	// Through is the last version in an object. Bytes is the size of the objects, and Files their number.
	Through, Bytes, Files int64
	// Warm says that some rows are on the replica's disk.
	Warm bool
}

// ColdStateOf sums up a replica's rowsets.
func ColdStateOf(rowsets []*Rowset) (s ColdState) {
	for _, rs := range rowsets {
		if !rs.Cold() {
			s.Warm = s.Warm || rs.Rows > 0
			continue
		}
		s.ID += rs.Object.ID.Group() | 1
		s.Through, s.Bytes, s.Files = max(s.Through, rs.End), s.Bytes+rs.Object.Bytes, s.Files+1
	}
	return s
}

// ColdState is that of the live rowsets.
func (g *Graph) ColdState() ColdState { return ColdStateOf(g.live) }

// CoolRun returns the first file through a version that has rows on the disk, nil if there is none.
func (g *Graph) CoolRun(version int64) []*Rowset {
	return g.loneRun(version, func(rs *Rowset) bool { return rs.Rows > 0 })
}

// KeptDeletes counts the DELETEs through a version that no flush will ever drop, since they may hide cold rows, and the others.
func (g *Graph) KeptDeletes(version int64) (kept, others int) {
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
