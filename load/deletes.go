package load

import (
	"fmt"
	"slices"

	"dorisgo/block"
	"dorisgo/sql/partition"
	"dorisgo/value"
	"dorisgo/value/sets"
)

// Delete is Append for a row that deletes its key, and needs no other field. The mapping must be that of a
// UNIQUE KEY table. Without the option CheckKeys, the caller checks that the key is complete.
func (r *Rows) Delete(fields [][]byte, line []byte) {
	has := func(f int) bool { return !IsMissing(fields[f]) }
	// Some sources write null for each column that they do not know.
	allNull := !slices.ContainsFunc(r.m.keyFields, func(f int) bool { return has(f) && fields[f] != nil })
	for _, p := range r.m.parts {
		if p.fields != nil && (allNull || !slices.ContainsFunc(p.fields, has)) {
			r.Reject(fmt.Sprintf("column_name[%s], the delete lacks this key column: give the table the same key as its source has", r.m.table.Columns[p.col].Name), line)
			return
		}
	}
	r.deleting = true
	r.Append(fields, line)
	r.deleting = false
}

// Skip counts a message that has no row for this load.
func (r *Rows) Skip() {
	r.counts.Total++
	r.counts.Unselected++
}

// checkPartition gives the reason to filter a row that has no partition, or unselected if that row is a delete.
func (r *Rows) checkPartition(b *block.Block, row int) (reason string) {
	reason = r.o.Partitions.Refuses(b, row, 1)
	if reason == "" {
		return ""
	}
	if r.o.Partitions.Skips(b, row) {
		r.counts.Expired++
		return unselected
	}
	if r.o.Partitions.Expires(b, row) {
		r.tooOld++
	} else {
		r.unplaced++
	}
	return reason
}

// Unplaced returns how many rows were filtered for lack of a partition that retention would keep.
func (r *Rows) Unplaced() int64 { return r.unplaced }

// TooOld returns how many rows were filtered since retention would drop them.
func (r *Rows) TooOld() int64 { return r.tooOld }

// expiredWarnings tell of the deletes that checkPartition has left out.
func (r *Rows) expiredWarnings() []string {
	if r.counts.Expired == 0 {
		return nil
	}
	return []string{partition.SkipWarning(r.counts.Expired)}
}

// appendToDelete appends a column of a row of Delete if that is the sign, or needs a value that
// the row does not have. It reports whether it did.
func (r *Rows) appendToDelete(c *block.Column, col int, hasValue bool) bool {
	switch def := &r.m.table.Columns[col]; {
	case col == r.m.sign:
		appendSign(c, true)
	case def.Key || hasValue:
		return false
	case def.TakesNull():
		c.AppendNull()
	default:
		return c.AppendText([]byte(Placeholder(def.Type)), &r.opts) == nil
	}
	return true
}

// Placeholder is a text for a NOT NULL column in a delete, of which storage keeps only key and sequence value.
func Placeholder(t value.Type) string {
	switch t.Kind {
	case value.Date, value.DateTime:
		return "1970-01-01"
	case value.Time:
		return "00:00:00"
	case value.Array:
		return "[]"
	case value.Map, value.Struct:
		return "{}"
	case value.Bitmap, value.HLL:
		return sets.Empty
	}
	return "0"
}
