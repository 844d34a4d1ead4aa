package compaction

import (
	"slices"
	"time"

	"dorisgo/block/parquet"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
)

// The merges of a table with a series key regroup its rows (parquet.Writer.Regroup). A file is open until
// it has been regrouped and is large enough to stay as it is.
const (
	// See RegroupAt.
	shortPause, longPause = 3 * time.Second, time.Minute
	// maxOpenFiles are merged even if they fill no slice.
	maxOpenFiles = 128
	// worthSlices of rows that were never regrouped slow queries down enough for a merge.
	worthSlices = 1.0 / 16
)

// RegroupAt is when a tablet regroups rows that fill no slice, given the times of its last merge and its last
// write. Such rows are rewritten again later, so they wait longer while more keep coming and nobody reads them.
func RegroupAt(merged, written time.Time, read bool) time.Time {
	if read {
		return merged.Add(shortPause)
	}
	return merged.Add(min(written.Sub(merged), longPause) + shortPause)
}

func (c Policy) slicesOf(rs *tablet.Rowset) float64 {
	return parquet.Slices(rs.Rows, rs.Bytes, c.GroupBytes)
}

func (c Policy) open(rs *tablet.Rowset) bool {
	return rs.Rewritable() && (!rs.Merged() || c.slicesOf(rs) < parquet.FinishedSlices)
}

// ForSeries is BySize for a table with a series key, whose smaller row groups make larger footers.
func (c Policy) ForSeries(g *tablet.Graph) tablet.CompactPolicy {
	p := c.BySize(g)
	if c.MaxBytes == 0 {
		p.MaxBytes = max(p.MaxBytes/4, keyedFileBytes)
	}
	return p
}

// RegroupRun picks the files of such a table to be merged. Unless they are urgent, they wait until RegroupAt.
func (c Policy) RegroupRun(g *tablet.Graph, p tablet.CompactPolicy) (run []*tablet.Rowset, urgent bool) {
	var neighbours, fresh []*tablet.Rowset
	var size, freshSize float64
	var bytes int64
	for rs := range g.Live() {
		bytes += rs.Bytes
		if !c.open(rs) || rs.Merging || rs.End > p.UpTo || bytes > p.MaxBytes {
			neighbours, fresh, size, freshSize, bytes = nil, nil, 0, 0, 0
			continue
		}
		neighbours, size = append(neighbours, rs), size+c.slicesOf(rs)
		if (size >= 1 || len(neighbours) >= maxOpenFiles) && p.Sizes.Has(neighbours[:1]) && p.Sizes.Has(neighbours) {
			return neighbours, true
		}
		fresh, freshSize = append(fresh, rs), freshSize+c.slicesOf(rs)
		if rs.Merged() {
			fresh, freshSize = nil, 0
		} else if freshSize >= worthSlices && p.Sizes.Has(fresh[:1]) && p.Sizes.Has(fresh) {
			run = fresh
		}
	}
	// Open files at the end are still to fill their slice. Among finished ones they would stay as they are.
	finished := p
	finished.UpTo = -1
	for rs := range g.Live() {
		if rs.Kind == rowset.File && !c.open(rs) && rs.End <= p.UpTo {
			finished.UpTo = rs.End
		}
	}
	if older := g.CompactRun(finished); older != nil {
		return older, true
	}
	if run != nil {
		return run, false
	}
	run = g.CompactRun(p)
	run = slices.DeleteFunc(run, func(rs *tablet.Rowset) bool { return rs.End <= finished.UpTo })
	if len(run) < 2 {
		return nil, false
	}
	return run, false
}

// RegroupBacklog is Backlog for such a table. Open files count by the slices that they fill, since those of one wait on purpose.
func (c Policy) RegroupBacklog(g *tablet.Graph) int {
	p, behind := c.ForSeries(g), 0.0
	for rs := range g.Live() {
		if !rs.Merged() && c.open(rs) && rs.Bytes <= p.MaxBytes/2 {
			behind += min(4*max(c.slicesOf(rs), 1.0/maxOpenFiles), 1)
		}
	}
	return int(behind) - c.MinFiles
}
