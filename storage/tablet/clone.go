package tablet

import (
	"fmt"
	"slices"

	"dorisgo/storage/rowset"
)

// Straddled reports whether a rowset, of those given in version order, begins
// at or before a version and ends, or was purged, after it: then the version is not
// a boundary.
func Straddled(rowsets []*Rowset, version int64) bool {
	return slices.ContainsFunc(rowsets, func(rs *Rowset) bool { return rs.Start <= version && max(rs.End, rs.Purged) > version })
}

// Ended reports whether one of the rowsets, which are given in version order, ends with a
// version, and none straddles it.
func Ended(rowsets []*Rowset, version int64) bool {
	return slices.ContainsFunc(rowsets, func(rs *Rowset) bool { return rs.End == version }) && !Straddled(rowsets, version)
}

// Ends are the versions, ascending and not above upTo, after which another
// tablet's rowsets could follow: 1, the ends of live rowsets and upTo, as far
// as none straddles them.
func (g *Graph) Ends(upTo int64) []int64 {
	ends := []int64{1}
	add := func(v int64) {
		if v > ends[len(ends)-1] && v <= upTo && !Straddled(g.live, v) {
			ends = append(ends, v)
		}
	}
	for _, rs := range g.live {
		add(rs.End)
	}
	add(upTo)
	return ends
}

// After are the live rowsets that a clone which keeps a version replaces; false
// if one straddles it.
func (g *Graph) After(keep int64) ([]*Rowset, bool) {
	if Straddled(g.live, keep) {
		return nil, false
	}
	for i, rs := range g.live {
		if rs.Start > keep {
			return g.live[i:len(g.live):len(g.live)], true
		}
	}
	return nil, true
}

// CheckSwitch reports why a clone's rowsets, in version order, cannot take the
// place of those After keep.
func (g *Graph) CheckSwitch(keep int64, added []*Rowset) error {
	old, ok := g.After(keep)
	if !ok {
		return fmt.Errorf("version %d is within a rowset", keep)
	}
	var next Graph
	if n := len(g.live) - len(old); n > 0 {
		next.live = []*Rowset{g.live[n-1]}
	}
	for _, rs := range added {
		if g.byID[rs.ID] != nil {
			return fmt.Errorf("rowset %s appears twice", rs.ID)
		}
		if rs.Start <= keep {
			return fmt.Errorf("rowset %s begins with version %d, which is kept", rs.ID, rs.Start)
		}
		if err := next.check(rs); err != nil {
			return err
		}
		next.live = append(next.live, rs)
	}
	return nil
}

// Between is After without the rowsets that begin above the version through.
func (g *Graph) Between(keep, through int64) ([]*Rowset, bool) {
	after, ok := g.After(keep)
	return slices.DeleteFunc(slices.Clone(after), func(rs *Rowset) bool { return rs.Start > through }), ok
}

// Switch puts a clone's rowsets into the place of those Between two versions, which it
// retires: nothing reads them again, and they go by Sweep like replaced ones.
// CheckSwitch must have found nothing against it.
func (g *Graph) Switch(keep, through int64, added []*Rowset, nowMs int64) {
	after, _ := g.After(keep)
	old, _ := g.Between(keep, through)
	for _, rs := range old {
		rs.live, rs.ReplacedAtMs = false, nowMs
	}
	g.retired = append(g.retired, old...)
	g.live = slices.Concat(g.live[:len(g.live)-len(after)], added, after[len(old):])
	if g.byID == nil {
		g.byID = map[rowset.ID]*Rowset{}
	}
	for _, rs := range added {
		rs.live = true
		g.byID[rs.ID] = rs
	}
}
