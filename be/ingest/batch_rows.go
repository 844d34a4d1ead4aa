package ingest

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
)

// partDecoder hands a table's part of a batch to its load, and notes in the batch which rows are
// filtered. It implements load.Decoder.
type partDecoder struct {
	*tablePart
	bad     *badRows
	columns []meta.Column
	// places are the indexes in columns of the part's own, -1 for those that the table lacks.
	places []int
	fields [][]byte
	line   []byte
	guard  partitionGuard
	// maxRow is in bytes. A larger row would fail the whole load.
	maxRow int
	done   int
}

func (l *Load) partDecoder(m *load.Mapping) *partDecoder {
	p, t := l.d.part, m.Table()
	l.body.bytes = p.table.Bytes
	return &partDecoder{
		tablePart: p, bad: &l.bad, columns: t.Visible(), places: columnsIn(t, p.table.Columns), fields: make([][]byte, m.Fields()),
		guard: newPartitionGuard(m, p.table.Layout.Time, l.out.Start), maxRow: l.limits.MaxRowBytes,
	}
}

// columnsIn finds columns among those of a table, which mostly has them in the same order.
func columnsIn(t *meta.Table, wanted []record.Column) []int {
	has, places, next := t.Visible(), make([]int, len(wanted)), 0
	for i, c := range wanted {
		if next >= len(has) || has[next].Name != c.Name {
			next = slices.IndexFunc(has, func(h meta.Column) bool { return strings.EqualFold(h.Name, c.Name) })
		}
		places[i] = next
		next++
	}
	return places
}

// Decode implements load.Decoder.
func (d *partDecoder) Decode(rows *load.Rows, maxBytes int) error {
	full := load.NewFull(maxBytes)
	for d.done < len(d.table.Rows) {
		row := &d.batch.Rows[d.table.Rows[d.done]]
		source := d.batch.Line(row, &d.line)
		d.done++
		if row.Reason == "" {
			row.Reason = d.fill(row)
		}
		if row.Reason != "" {
			rows.Reject(row.Reason, source)
		} else {
			d.bad.lastReason = ""
			rows.Append(d.fields, source)
			row.Reason = d.bad.lastReason
		}
		if full.Add(rows, 1, len(source)) && d.done < len(d.table.Rows) {
			return nil
		}
	}
	return io.EOF
}

// fill sets the fields of a row, or gives the reason to filter it.
func (d *partDecoder) fill(row *record.Row) (reason string) {
	for i := range d.fields {
		d.fields[i] = load.Missing
	}
	const widest = 16 // of the values that are not texts
	size := widest * len(d.fields)
	for _, v := range d.batch.Values(row) {
		at := d.places[v.Column]
		if at < 0 {
			return fmt.Sprintf("cannot add column %s: %s", d.table.Columns[v.Column].Name, cmp.Or(d.refusal, "it was dropped meanwhile"))
		}
		if c := &d.columns[at]; !v.Kind.Fits(c.Type) {
			return fmt.Sprintf("column_name[%s], field type conflict: the value is %s, and the column is %s", c.Name, v.Kind, strings.ToUpper(c.Type.String()))
		}
		d.fields[at] = d.batch.Bytes(v.Text)
		size += len(d.fields[at])
	}
	if size > d.maxRow {
		return fmt.Sprintf("the row exceeds the limit of %d bytes (%s)", d.maxRow, load.RowLimit)
	}
	return d.guard.refuses(row.Micros)
}
