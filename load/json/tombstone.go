package json

import (
	"bytes"
	"fmt"
	"slices"

	"dorisgo/load"
	"dorisgo/value/jsonscan"
)

// DecodeKey reads the whole input, which is in memory, as the key of a Kafka tombstone, and deletes that key's row.
// The key is a JSON object, or else the values of the key's fields. separator is that of a load of CSV, or empty.
func (d *Decoder) DecodeKey(r *load.Rows, separator string) error {
	if err := r.Begin(d.in); err != nil {
		return err
	}
	rr, key, fields := d.row, d.in.Bytes(), r.Mapping().KeyFields()
	rr.rows = r
	rr.readTypes(r.Mapping(), value{})
	rr.reset()
	var v value
	if start := jsonscan.SkipSpace(key, 0); start < len(key) {
		if end, escaped := jsonscan.Value(key, start, maxDepth); end >= 0 && jsonscan.SkipSpace(key, end) == len(key) {
			v = rr.unwrap(value{key[start:end], escaped})
		}
	}
	texts := [][]byte{key}
	if separator != "" && len(fields) > 1 {
		texts = bytes.SplitN(key, []byte(separator), len(fields)+1)
	}
	switch {
	case len(key) == 0:
		r.Reject("the tombstone has no key", key)
	case v.kind() == '{':
		rr.collectKey(r.Mapping(), v)
		d.emit(r, key, true)
	case len(texts) != len(fields):
		r.Reject(fmt.Sprintf("the tombstone's key does not have the %d fields of the table's key: write it as a JSON object", len(fields)), key)
	case v.raw != nil && separator == "":
		rr.fields[fields[0]], rr.escaped[fields[0]] = v.raw, v.escaped
		d.emit(r, key, true)
	default:
		row := slices.Clone(rr.fields)
		for i, f := range fields {
			row[f] = texts[i]
		}
		r.Delete(row, key)
	}
	return r.Stopped()
}

// collectKey is collect for a key, which is flat even if jsonpaths lead deep into the messages' values.
func (rr *rowReader) collectKey(m *load.Mapping, key value) {
	rr.collect(key)
	if rr.paths == nil {
		return
	}
	for _, f := range m.KeyFields() {
		found := member(key, m.FieldName(f))
		// The id of $.customer.id is not the key's own id.
		if last := rr.paths[f].LastKey(); found.raw == nil && !slices.Contains(m.KeyFields(), m.FieldOf(last)) {
			found = member(key, last)
		}
		if found.raw != nil && !isPresent(rr.fields[f]) {
			rr.fields[f], rr.escaped[f] = found.raw, found.escaped
		}
	}
}
