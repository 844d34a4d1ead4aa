package tablet

import (
	"math"
	"slices"

	"dorisgo/storage/rowset"
)

// Debt says how much a replica's cold files need a compaction. The numbers travel in reports.
type Debt int32

// The degrees of debt.
const (
	NoDebt Debt = iota
	// SomeDebt can wait for days, so that one rewrite serves many DELETEs.
	SomeDebt
	UrgentDebt
)

const (
	// A merge of cold files makes at most coldMergeBytes of rows. That doubles with every coldCrowd
	// cold files of the tablet, so their number stays bounded.
	coldMergeBytes, coldCrowd = 64 << 20, 32
	// coldMergeFiles bounds the downloads that share the cache.
	coldMergeFiles = 16
)

// ColdDebt is urgent with manyDeletes DELETEs that may hide cold rows, with p.MinFiles cold files to merge, or if half of the cold rows are dead.
func (g *Graph) ColdDebt(p CompactPolicy, manyDeletes int) Debt {
	var rows, dead int64
	for _, rs := range g.live {
		if rs.Cold() {
			rows, dead = rows+rs.Rows, dead+rs.Dead
		}
	}
	if rows == 0 {
		return NoDebt
	}
	deletes, _ := g.ColdDeletes(g.Last())
	files := len(WithRows(g.coldMerge(p)))
	switch {
	case deletes >= manyDeletes || files >= p.MinFiles || 2*dead >= rows:
		return UrgentDebt
	case deletes > 0 || files > 0 || dead > 0:
		return SomeDebt
	}
	return NoDebt
}

// ColdRun returns the inputs of the next step in a compaction of the cold files through p.UpTo, nil if none is left.
// That is one file with dead rows or unapplied DELETEs, or the rowsets of a merge. They may be Merging or Damaged.
func (g *Graph) ColdRun(p CompactPolicy) []*Rowset {
	merge, deleted := g.coldMerge(p), g.Deletes(p.UpTo).Last()
	for _, rs := range g.live {
		switch {
		case merge != nil && rs == merge[0]: // no earlier rowset needs the DELETEs that the merge drops
			return merge
		case rs.End > p.UpTo:
			return nil
		case rs.Cold() && (rs.cleanThrough() < deleted || rs.Dead > 0 && rs.Purged < p.UpTo):
			return []*Rowset{rs}
		case rs.cleanThrough() < deleted:
			merge = nil
		}
	}
	return nil
}

// coldMerge returns the oldest cold files that are worth a merge, with the DELETEs and empty files between them.
func (g *Graph) coldMerge(p CompactPolicy) []*Rowset {
	most := p.MaxBytes
	if !g.aggregated() { // otherwise the files may all have the same keys
		most = min(most, coldMergeBytes<<min(g.ColdState().Files/coldCrowd, 16))
	}
	if p.UpTo == 0 {
		p.UpTo = math.MaxInt64
	}
	for start, rs := range g.live {
		if !rs.Cold() {
			continue
		}
		if run := coldMergeFrom(g.live[start:], most, p.UpTo); run != nil {
			return slices.Clone(run)
		}
	}
	return nil
}

// coldMergeFrom returns the longest such run at the start of some rowsets.
func coldMergeFrom(rowsets []*Rowset, most, upTo int64) (run []*Rowset) {
	var files int
	var bytes, largest int64
	for i, rs := range rowsets {
		if rs.Rows == 0 && !rs.Cold() {
			continue
		}
		files++
		bytes, largest = bytes+rs.Bytes, max(largest, rs.Bytes)
		if !rs.Cold() || rs.End > upTo || bytes > most || files > coldMergeFiles {
			break
		}
		if worthAtRest(files, bytes, largest) {
			run = rowsets[:i+1]
		}
	}
	return run
}

// Objects returns the objects of the live rowsets, and those that a reader or an upload may still need.
func (g *Graph) Objects() (live, held []string) {
	for _, rs := range g.byID {
		switch {
		case rs.Cold() && rs.live:
			live = append(live, rs.Object.ID.String())
		case rs.Cold():
			held = append(held, rs.Object.ID.String())
		}
		// Only the cooling of a local file uses the object of a failed attempt again.
		if rs.Upload != (rowset.ID{}) && (rs.Merging || !rs.Cold()) {
			held = append(held, rs.Upload.String())
		}
	}
	return live, held
}
