package tablet

import (
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// Unfolded reports whether the rowset is a load's in an AGGREGATE tablet, and so may have
// several rows of one key.
func (rs *Rowset) Unfolded() bool { return rs.TxnID != 0 && value.Aggregated(rs.Columns) }

// FoldRun returns an Unfolded file through a version, nil if there is none. It is worth
// rewriting by itself: it may shrink a thousandfold, or be too large for any other merge.
func (g *Graph) FoldRun(version int64) []*Rowset {
	for _, rs := range g.live {
		if rs.Kind == rowset.File && !rs.Damaged && !rs.Merging && rs.End <= version && rs.Unfolded() {
			return []*Rowset{rs}
		}
	}
	return nil
}
