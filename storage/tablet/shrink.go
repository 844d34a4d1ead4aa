package tablet

import (
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// TinyBytes of rows, or fewer, take less space and are read faster without a file of their own.
const TinyBytes = 32 << 10

// CheapBytes of rows take so little time to rewrite that any gain is worth it.
const CheapBytes = 1 << 20

// RestRun is CompactRun for a tablet that expects no more files. It leaves a file alone until its
// neighbours have a quarter of its size, or each late row would have the whole tablet rewritten.
func (g *Graph) RestRun(p CompactPolicy) []*Rowset { return g.newestRun(p, worthAtRest) }

func worthAtRest(files int, bytes, largest int64) bool {
	return files > 1 && (bytes <= CheapBytes || 4*bytes >= 5*largest)
}

// ShrinkRun returns files whose merge leaves out dead rows or folds rows, nil if there are none.
func (g *Graph) ShrinkRun(p CompactPolicy) []*Rowset {
	if g.aggregated() {
		if run := g.newestRun(p, func(files int, _, _ int64) bool { return files > 1 }); run != nil {
			return run
		}
	}
	return g.loneRun(p.UpTo, func(rs *Rowset) bool { return rs.shrinks(p.UpTo) })
}

func (g *Graph) aggregated() bool { return len(g.live) > 0 && value.Aggregated(g.live[0].Columns) }

// shrinks reports whether a file is worth rewriting by itself to save space. A large one is not, for less than 1 % of its rows.
func (rs *Rowset) shrinks(version int64) bool {
	return rs.Unfolded() || rs.Dead > 0 && rs.Purged < version && (rs.Bytes <= 16*CheapBytes || 100*rs.Dead >= rs.Rows)
}

// LiveShare is the part of some bytes of the rowset that falls to its live rows.
func (rs *Rowset) LiveShare(bytes int64) int64 {
	if rs.Dead >= rs.Rows {
		return 0
	}
	return int64(float64(bytes) * float64(rs.Rows-rs.Dead) / float64(rs.Rows))
}

// Contents are what a tablet is sure to keep through all flushes and merges.
type Contents struct {
	// Bytes are those of live rows on the disk, without the Grown ones that compactions have added.
	// MostBytes is what Bytes can become without new rows.
	Bytes, Grown, MostBytes int64
	// Cold says that some rows are in S3. Neither their objects nor their stubs count in Bytes.
	Cold bool
	// Neither HasRows nor Empty is set while a DELETE may or may not have left some rows.
	HasRows, Empty bool
}

// Contents are those at the version p.UpTo. Whatever may still shrink counts as no bytes.
func (g *Graph) Contents(p CompactPolicy) Contents {
	c, deleted := Contents{Empty: true}, g.Deletes(p.UpTo).Last()
	var overlapping int64
	for _, rs := range g.live {
		rows := rs.Rows - rs.Dead
		c.Empty = c.Empty && rows <= 0
		c.Cold = c.Cold || rs.Cold()
		if rows <= 0 || rs.Start > p.UpTo {
			continue
		}
		bytes := rs.DiskBytes() - rs.Grown
		c.MostBytes += bytes
		if rs.cleanThrough() < deleted {
			continue
		}
		c.HasRows = true
		if rs.Bytes < TinyBytes { // its flush may have made it larger
			bytes = min(bytes, rs.Bytes)
		} else {
			c.Grown += rs.LiveShare(rs.Grown)
		}
		switch {
		case rs.Kind != rowset.File || rs.Cold() || rs.Merging || rs.shrinks(p.UpTo):
		case g.aggregated() && rs.Bytes <= p.MaxBytes/2: // these may all have the same keys
			overlapping = max(overlapping, bytes)
		default:
			c.Bytes += rs.LiveShare(bytes)
		}
	}
	c.Bytes += overlapping
	return c
}

// KeptInlineBytes is the size of the inline rowsets, live or replaced.
func (g *Graph) KeptInlineBytes() (n int64) {
	for _, rs := range g.byID {
		if rs.Kind == rowset.Inline {
			n += rs.Bytes
		}
	}
	return n
}
