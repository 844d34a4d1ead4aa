package sim

import (
	"fmt"
	"math/rand/v2"
	"strconv"

	"dorisgo/value/sets"
)

// defineSets adds a BITMAP and an HLL, to which each write adds the id of its change.
func defineSets(d *drawnTable, _ *rand.Rand) {
	d.hasSets = true
	d.values += ", ids BITMAP BITMAP_UNION, sketch HLL HLL_UNION"
}

// sqlCall is a value that tuple does not quote.
type sqlCall string

func (c sqlCall) GoString() string { return string(c) }

// data returns what a change writes, for a Stream Load or for an INSERT.
func (d *drawnTable) data(c *change, stream bool) (columns string, rows [][]any) {
	rows = rowsOf(c.writes, c.id)
	switch {
	case !d.hasSets:
		return drawnColumns, rows
	case stream:
		return drawnColumns + ", ids = to_bitmap(change_id), sketch = hll_hash(change_id)", rows
	}
	for i := range rows {
		rows[i] = append(rows[i], sqlCall(fmt.Sprintf("to_bitmap(%d)", c.id)), sqlCall(fmt.Sprintf("hll_hash(%d)", c.id)))
	}
	return drawnColumns + ", ids, sketch", rows
}

// checkSets wants a row's sets to have exactly the writes that its sum counts.
func checkSets(r storedRow, writes map[int64]fate, report reporter) {
	var ids sets.Bitmap
	var sketch sets.HLL
	if err := ids.Add([]byte(r.ids)); err != nil || ids.Count() != uint64(r.count) {
		report("key %d of %s counts %d writes, and its bitmap %d: %v", r.k, r.day, r.count, ids.Count(), err)
	}
	for id, f := range writes {
		has := ids.Contains(uint64(id))
		if has && f == gone || !has && f == kept {
			report("change %d should be %s in the bitmap of key %d of %s", id, f, r.k, r.day)
		}
		if has {
			one, _ := sets.Makers["hll_hash"].Append(nil, strconv.AppendInt(nil, id, 10))
			sketch.Add(one)
		}
	}
	if string(sketch.AppendTo(nil)) != r.sketch {
		report("the HLL of key %d of %s has other writes than its bitmap", r.k, r.day)
	}
}
