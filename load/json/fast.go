package json

import (
	"slices"

	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/value/jsonscan"
)

// fast reads the object at the start of w into a row of the batch and returns
// its end. Whatever is invalid, is incomplete, has half of a surrogate pair or none
// of the fields leaves no row and is -1: that is for the slow path to tell.
func (rr *rowReader) fast(batch *load.Batch, w []byte) int {
	base := batch.Offset(w)
	row := batch.Row()
	copy(row, rr.blank)
	i := jsonscan.SkipSpace(w, 1)
	if i < len(w) && w[i] == '}' {
		return rr.endObject(batch, row, base, w[:i+1])
	}
	for n := 0; ; n++ {
		var field int
		if n < len(rr.order) && hasPrefix(w[min(i, len(w)):], rr.order[n].key) {
			field = rr.order[n].field
			i += len(rr.order[n].key)
		} else if field, i = rr.key(w, n, i); i < 0 {
			break
		}
		if i = jsonscan.SkipSpace(w, i); i >= len(w) {
			break
		}
		start := i
		var escaped bool
		if i, escaped = jsonscan.Value(w, i, maxDepth-1); i < 0 || field >= 0 && !rr.set(batch, row, w, base, value{w[start:i], escaped}, field) {
			break
		}
		if i = jsonscan.SkipSpace(w, i); i >= len(w) {
			break
		}
		if w[i] == '}' {
			return rr.endObject(batch, row, base, w[:i+1])
		}
		if w[i] != ',' {
			break
		}
		i = jsonscan.SkipSpace(w, i+1)
	}
	batch.Drop()
	return -1
}

// set fills in what the value of a key means for the row; false if the value
// has half of a surrogate pair. base is where w lies in the batch's text.
func (rr *rowReader) set(batch *load.Batch, row []block.Cell, w []byte, base int, v value, field int) (ok bool) {
	if rr.paths == nil {
		row[field], ok = rr.cell(batch, base+cap(w)-cap(v.raw), v, field)
		return ok
	}
	for _, p := range rr.byKey[field] {
		row[p.field].Start = block.MissingCell
		if found, ok := p.rest.find(v); ok {
			if row[p.field], ok = rr.cell(batch, base+cap(w)-cap(found.raw), found, p.field); !ok {
				return false
			}
		}
	}
	return true
}

// cell is a value at an offset of the batch's text as the cell of a field.
func (rr *rowReader) cell(batch *load.Batch, at int, v value, field int) (c block.Cell, ok bool) {
	switch first := v.raw[0]; first {
	case '"':
		if rr.asJSON[field] && rr.staysString(v.raw) {
			break
		}
		if v.escaped {
			return batch.Text(func(dst []byte) ([]byte, bool) { return jsonscan.Unescape(dst, v.raw) })
		}
		return block.Cell{Start: int32(at + 1), End: int32(at + len(v.raw) - 1)}, true
	case '{', '[':
		if rr.hasHalfSurrogate(field, v.raw) {
			return c, false
		}
	case 'n':
		return block.Cell{Start: block.NullCell}, true
	case 't', 'f':
		if !rr.asWritten[field] {
			if first == 'f' {
				return load.FalseCell, true
			}
			return load.TrueCell, true
		}
	}
	return block.Cell{Start: int32(at), End: int32(at + len(v.raw))}, true
}

// endObject fills in the fields that are the object itself, and returns its length. A row
// without any field is dropped.
func (rr *rowReader) endObject(batch *load.Batch, row []block.Cell, base int, object []byte) int {
	end := len(object)
	for _, f := range rr.rootFields {
		if rr.hasHalfSurrogate(f, object) {
			batch.Drop()
			return -1
		}
		row[f] = block.Cell{Start: int32(base), End: int32(base + end)}
	}
	if rr.needsField && !slices.ContainsFunc(row, func(c block.Cell) bool { return c.Start != block.MissingCell }) {
		batch.Drop()
		return -1
	}
	if len(rr.unmatched) > 0 {
		rr.unmatched = slices.DeleteFunc(rr.unmatched, func(f int) bool { return row[f].Start != block.MissingCell })
	}
	return end
}

func hasPrefix(b, prefix []byte) bool {
	return len(b) >= len(prefix) && string(b[:len(prefix)]) == string(prefix)
}

// key reads the n-th key of an object and the colon behind it.
func (rr *rowReader) key(w []byte, n, i int) (field, end int) {
	keyEnd, end, escaped := jsonscan.Key(w, i)
	if end < 0 {
		return -1, -1
	}
	return rr.lookup(n, value{w[i:keyEnd], escaped}), end
}
