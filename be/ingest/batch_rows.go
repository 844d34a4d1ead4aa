package ingest

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/sql/partition"
)

// partDecoder hands a table's part of a batch to its load, and notes in the batch which rows are
// filtered. It implements load.Decoder.
type partDecoder struct {
	*tablePart
	bad     *badRows
	columns []meta.Column
	fields  [][]byte
	line    []byte
	// change is nil unless the part readsTable.
	change *documentChange
	// trial converts single rows for the checker.
	trial *load.Rows
	// maxRow is in bytes. A larger row would fail the whole load.
	maxRow int
	done   int
}

func (l *Load) partDecoder(m *load.Mapping) *partDecoder {
	p, t := l.d.part, m.Table()
	l.body.bytes = p.table.Bytes
	p.begun = true
	p.bindTo(t)
	p.collisions = p.key.Collisions(&p.bs.recent)
	d := &partDecoder{tablePart: p, bad: &l.bad, columns: t.Visible(), fields: make([][]byte, m.Fields()), maxRow: l.limits.MaxRowBytes}
	if p.checker != nil {
		d.trial = load.NewRows(m, load.RowOptions{})
		d.trial.Start(block.New(m.Types()))
	}
	return d
}

// Decode implements load.Decoder.
func (d *partDecoder) Decode(rows *load.Rows, maxBytes int) error {
	full := load.NewFull(maxBytes)
	for d.done < len(d.rows) {
		row := &d.batch.Rows[d.rows[d.done]]
		source := d.batch.Line(row, &d.line)
		d.done++
		if row.Reason == "" {
			row.Reason = d.fill(row)
		}
		if row.Reason == "" && row.Action == record.Update {
			row.Reason = d.change.update(row)
		}
		if row.Reason == "" && d.trial != nil {
			row.Reason = d.checkAlone()
		}
		switch d.bad.lastReason = ""; {
		case row.Reason != "":
			rows.Reject(row.Reason, source)
		case row.Action == record.Delete:
			rows.Delete(d.fields, source)
			row.Reason = d.bad.lastReason
		default:
			rows.Append(d.fields, source)
			row.Reason = d.bad.lastReason
		}
		if full.Add(rows, 1, len(source)) && d.done < len(d.rows) {
			return nil
		}
	}
	return io.EOF
}

// check is load.RowOptions.Check.
func (d *partDecoder) check(b *block.Block, n int) (reason string) {
	switch row := &d.batch.Rows[d.rows[d.done-1]]; {
	case d.change != nil:
		return d.change.add(row, b, n)
	case d.collisions != nil:
		return d.collisions.Check(row, d.fields, b, n)
	}
	return ""
}

// fill sets the fields of a row, or gives the reason to filter it.
func (d *partDecoder) fill(row *record.Row) (reason string) {
	for i := range d.fields {
		d.fields[i] = load.Missing
	}
	const widest = 16 // of the values that are not texts
	size := widest * len(d.fields)
	values := d.batch.Values(row)
	if reason := d.key.TagOutside(d.table, &d.Binding, values); reason != "" {
		return reason
	}
	if d.documents != nil {
		if reason := d.documents.Fill(d.batch, row, d.fields); reason != "" {
			return reason
		}
		for _, field := range d.fields {
			size += len(field)
		}
	}
	for _, v := range values {
		at := d.Places[v.Column]
		if d.documents.Spares(at) {
			continue
		}
		if at < 0 || !v.Kind.Fits(d.columns[at].Type) {
			return d.misfit(values, v)
		}
		d.fields[at] = d.batch.Bytes(v.Text)
		size += len(d.fields[at])
		if len(d.fields[at]) > record.ExactDigits && d.table.Columns[v.Column].Role == record.Field && v.Kind.Rounds(d.fields[at], d.columns[at].Type) {
			return fmt.Sprintf("column_name[%s], field type conflict: the column is DOUBLE, which would round the integer %.40s", d.columns[at].Name, d.fields[at])
		}
	}
	if size > d.maxRow {
		return fmt.Sprintf("the row exceeds the limit of %d bytes (%s)", d.maxRow, load.RowLimit)
	}
	return d.key.Complete(row, d.fields)
}

// misfit is the reason to filter a row with a value v that has no column of its type. A conflict
// comes first, since it keeps the row's new columns from being added.
func (d *partDecoder) misfit(values []record.Value, v record.Value) string {
	i := slices.IndexFunc(values, d.conflicts)
	if i < 0 {
		return fmt.Sprintf("cannot add column %s: %s", d.Name(d.stored, int(v.Column)), cmp.Or(d.refusal, "it was dropped meanwhile"))
	}
	c := &d.columns[d.Places[values[i].Column]]
	return fmt.Sprintf("column_name[%s], field type conflict: the value is %s, and the column is %s", c.Name, values[i].Kind, strings.ToUpper(c.Type.String()))
}

// checkAlone puts the fields of one row through the checks that fail a whole load. It gives the reason to filter the row, or "".
func (d *partDecoder) checkAlone() (reason string) {
	t, b := d.stored, d.trial.Block()
	b.Reset()
	d.trial.Append(d.fields, nil)
	needed, err := partition.Needed(t, t.Epoch, b)
	if err := cmp.Or(err, d.checker.checkSize(t, b), checkRowsFit(t, b)); err != nil {
		return err.Error()
	}
	if len(needed) > 0 {
		return d.noPartitions
	}
	return ""
}
