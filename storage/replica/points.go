package replica

import (
	"slices"

	"dorisgo/storage/rowio"
	"dorisgo/storage/tablet"
)

// Series is the index of a tablet of points, for the publish that holds its partition's index lock.
func (t *Replica) Series() *rowio.SeriesIndex {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.series == nil {
		t.series = &rowio.SeriesIndex{}
	}
	return t.series
}

// dropIdleSeries frees that index once the tablet has had no rows for a while.
func (t *Replica) dropIdleSeries() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.env.Now().Sub(t.writtenAt) >= quietMerge {
		t.series = nil
	}
}

// NoteClean says that the predicates of a published version match rows of only some rowsets of the view before it.
// That spares queries and compactions the others.
func (t *Replica) NoteClean(before *rowio.Reader, hit []*tablet.Rowset, version int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, rs := range before.Rowsets {
		if len(before.Deletes[rs]) == 0 && !slices.Contains(hit, rs) {
			rs.Clean = max(rs.Clean, version)
		}
	}
}
