package storage

import (
	"slices"

	"dorisgo/storage/pk"
	"dorisgo/storage/rowset"
)

// changeBytes is what a publish holds for each key that it changes.
const changeBytes = 256

// publishRoom is where a publish takes a place before it reads any rows, nil if it needs none.
// Nothing can refuse a publish its memory, so only their number bounds it. Those of at most one
// step have room of their own: they are short, and wait for no long one.
func (e *Engine) publishRoom(work [][]*pendingRowset) chan struct{} {
	var bytes int64
	for _, rowsets := range work {
		for _, rs := range rowsets {
			bytes += heldBytes(rs)
		}
	}
	switch {
	case bytes <= smallStep:
		return nil
	case bytes <= stepBytes:
		return e.mediumPublishes
	}
	return e.largePublishes
}

// heldBytes estimates what passes through memory when a rowset of a UNIQUE tablet is published.
func heldBytes(rs *pendingRowset) int64 {
	if rs.Kind == rowset.File && !rs.Partial() && !pk.HasRowStore(rs.Columns) {
		return 0 // only keys, a block at a time, and the codec bounds its readers
	}
	perRow := int64(changeBytes)
	if t := rs.tablet; rs.Partial() {
		t.mu.Lock()
		perRow += int64(stepBytes / firstStep(slices.Collect(t.graph.Live())))
		t.mu.Unlock()
	}
	return rs.Bytes + rs.Rows*perRow
}
