package tablet

import (
	"cmp"
	"slices"

	"dorisgo/storage/rowset"
)

// CompactPolicy says which files of a tablet are merged.
type CompactPolicy struct {
	// MinFiles is the least number of files that are worth a merge, at least 2;
	// MaxFiles the largest number of one merge.
	MinFiles, MaxFiles int
	// MaxBytes is how large an output may become, in bytes of the block codec. A
	// file of more than half of that stays as it is.
	MaxBytes int64
	// Sizes are those of the outputs that are asked for now.
	Sizes Sizes
	// UpTo is the last version that may be merged, 0 for all.
	UpTo int64
}

// Sizes are the numbers of bytes above Above through Through. The zero value has all.
type Sizes struct{ Above, Through int64 }

// Has reports whether the rowsets together are of one of the sizes.
func (s Sizes) Has(rowsets []*Rowset) bool {
	bytes := RowBytes(rowsets)
	return (s.Above == 0 || bytes > s.Above) && (s.Through == 0 || bytes <= s.Through)
}

// RowBytes is the size of the rowsets' rows in the block codec.
func RowBytes(rowsets []*Rowset) (n int64) {
	for _, rs := range rowsets {
		n += rs.Bytes
	}
	return n
}

// Crowd is the number of files beyond which a tablet is merged more eagerly.
func (p CompactPolicy) Crowd() int { return p.MinFiles + 6 }

// CompactRun returns neighbouring files to be merged, nil if there is nothing to do. The newest
// run comes first, since it is the cheapest one.
//
// It is tiered by size: it waits for MinFiles files of which none is much larger than the others,
// so each merge puts a row into a file several times as large. A tablet whose tiers add up to a
// Crowd gets smaller merges too. With a MinFiles of 8 and loads of about one size, a row is
// rewritten less than twice in 100 loads and 3 times in 500 (TestCompactBounds).
func (g *Graph) CompactRun(p CompactPolicy) []*Rowset {
	run := g.newestRun(p, func(files int, bytes, largest int64) bool {
		return files >= p.MinFiles && 5*bytes >= 3*int64(p.MinFiles)*largest
	})
	if run != nil || g.Waiting(p) <= p.Crowd() {
		return run
	}
	return g.newestRun(p, func(files int, bytes, largest int64) bool { return files >= 3 && 3*bytes >= 5*largest })
}

// newestRun returns the longest of the runs that are worth a merge and end last.
func (g *Graph) newestRun(p CompactPolicy, worth func(files int, bytes, largest int64) bool) (run []*Rowset) {
	most := min(p.MaxBytes, cmp.Or(p.Sizes.Through, p.MaxBytes))
	for end := len(g.live); end > 0 && run == nil; end-- {
		var bytes, largest int64
		for start := end - 1; start >= max(end-p.MaxFiles, 0); start-- {
			rs := g.live[start]
			if bytes += rs.Bytes; !p.mergeable(rs) || rs.Merging || bytes > most {
				break
			}
			// Files that are nearly full could never be as many as a run wants.
			largest = max(largest, rs.Bytes)
			full := bytes > p.MaxBytes/2 && end-start > 1 && p.MaxBytes-bytes < largest && 3*bytes >= 5*largest
			if (full || worth(end-start, bytes, largest)) && p.Sizes.Has(g.live[start:end]) {
				run = g.live[start:end]
			}
		}
	}
	return slices.Clone(run)
}

// loneRun returns the first file through a version that is worth rewriting by itself, nil if there is none.
func (g *Graph) loneRun(version int64, worth func(*Rowset) bool) []*Rowset {
	for _, rs := range g.live {
		if rs.Rewritable() && !rs.Merging && rs.End <= version && worth(rs) {
			return []*Rowset{rs}
		}
	}
	return nil
}

func (p CompactPolicy) mergeable(rs *Rowset) bool {
	return rs.Rewritable() && rs.Bytes <= p.MaxBytes/2 && (p.UpTo == 0 || rs.End <= p.UpTo)
}

// Waiting counts the files that are still to be merged, or are being merged.
func (g *Graph) Waiting(p CompactPolicy) (files int) {
	for _, rs := range g.live {
		if p.mergeable(rs) {
			files++
		}
	}
	return files
}

// Behind is Waiting without the files that are no reason to slow loads: all but MinFiles of those
// of the inherited sizes, and small ones that are too few for a merge before a larger, full or damaged one.
func (g *Graph) Behind(p CompactPolicy, inherited Sizes) (files int) {
	neighbours, old, cold := 0, 0, false
	for _, rs := range g.live {
		cold = cold || rs.Cold()
		switch {
		case cold && rs.Delete != nil: // it keeps its neighbours apart for days
		case rs.Kind != rowset.File:
			continue // a flush makes it a file
		case p.mergeable(rs) && rs.Bytes <= inherited.Above:
			neighbours++
			continue
		case p.mergeable(rs) && rs.Bytes <= inherited.Through:
			old++
		case p.mergeable(rs):
			files++
		}
		if neighbours >= p.MinFiles {
			files += neighbours
		}
		neighbours = 0
	}
	return files + neighbours + min(old, p.MinFiles)
}

// InlineAmongFiles reports whether inline rowsets keep files from being neighbours.
func (g *Graph) InlineAmongFiles() bool {
	isInline := func(rs *Rowset) bool { return rs.Kind == rowset.Inline }
	i := slices.IndexFunc(g.live, isInline)
	return i >= 0 && slices.ContainsFunc(g.live[i:], func(rs *Rowset) bool { return !isInline(rs) })
}

// Len is the number of live rowsets.
func (g *Graph) Len() int { return len(g.live) }
