package record

import (
	"encoding/binary"

	"github.com/zeebo/xxh3"

	"dorisgo/meta"
)

// ShowsRepeats reports whether a second request with the same rows for a stored table can only be a retry
// (docs/internals/protocol/groups.md#derived-tokens). In doubt it is false: a doubled row is better than a lost one.
func (b *Batch) ShowsRepeats(t *Table, stored *meta.Table) bool {
	// Whoever sums points of one series and time takes them for events.
	identified := stored.Keys != meta.AggregateKeys
	precise, fraction := false, int64(0)
	for _, i := range t.Rows {
		row := &b.Rows[i]
		if !row.counts() {
			continue
		}
		if row.Untimed {
			return false
		}
		identified = identified && (t.Layout.Identified || b.HasID(row))
		if row.Micros%1e6 != 0 {
			precise, fraction = precise || fraction != 0 && fraction != row.Micros, row.Micros
		}
		precise = precise || row.Micros%1e3 != 0 || row.Nanos != 0
	}
	return identified || precise
}

// counts reports whether a row is among those that tell a retry. One that has expired may have been good in the first try.
func (r *Row) counts() bool { return r.Reason == "" || r.Expired }

// HasID reports whether a row is a document whose action has an _id.
func (b *Batch) HasID(row *Row) bool {
	values := b.Values(row)
	if len(values) == 0 || !row.Table.Layout.Documents {
		return false
	}
	last := values[len(values)-1]
	return row.Table.Columns[last.Column].Name == IDColumn && len(b.Bytes(last.Text)) > 0
}

// Digest is a hash of some of a table's rows as they were sent, and of what else decides their meaning. Bad rows do not
// count, so a request gets another hash once more of its rows can be stored. Expired ones do, and their number is returned.
func (b *Batch) Digest(t *Table, rows []int32, context ...string) (_ xxh3.Uint128, expired int) {
	var h xxh3.Hasher
	var number [4]byte
	write := func(n int, text []byte) {
		binary.LittleEndian.PutUint32(number[:], uint32(n))
		_, _ = h.Write(number[:]) // a hash does not fail
		_, _ = h.Write(text)
	}
	for _, text := range context {
		write(len(text), []byte(text))
	}
	if t.Layout.Fixed { // a row has no text of its own
		write(len(b.Body()), b.Body())
	}
	for n, i := range rows {
		row := &b.Rows[i]
		if row.Reason != "" && row.Expired {
			expired++
		}
		switch {
		case t.Layout.Fixed && !row.counts():
			write(n, nil)
		case !t.Layout.Fixed && row.counts():
			write(len(b.Bytes(row.Source)), b.Bytes(row.Source))
		}
	}
	return h.Sum128(), expired
}
