package ingest

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// partDecoder hands a table's part of a batch to its load, and notes in the batch which rows are
// filtered. It implements load.Decoder.
type partDecoder struct {
	*tablePart
	bad     *badRows
	columns []meta.Column
	fields  [][]byte
	line    []byte
	// series may be nil.
	series   *record.Series
	arrivals record.Arrivals
	// change is nil unless the part readsTable.
	change *documentChange
	// trial converts single rows for the checker.
	trial *load.Rows
	// maxRow is in bytes. A larger row would fail the whole load.
	maxRow int
	// done counts the rows that were begun, and size is about that of the last one.
	done, size int
	// timeAt is the column that gets localTime, or -1.
	timeAt int
	zone   *time.Location
	local  [len("2006-01-02 15:04:05.000000")]byte
}

func (l *Load) partDecoder(m *load.Mapping) *partDecoder {
	p, t := l.d.part, m.Table()
	l.body.bytes = p.table.Bytes
	p.begun = true
	p.bindTo(t)
	p.collisions = p.key.Collisions(&p.bs.recent, l.plan.Location)
	d := &partDecoder{tablePart: p, bad: &l.bad, columns: t.Visible(), fields: make([][]byte, m.Fields()), maxRow: l.limits.MaxRowBytes}
	d.series = p.key.Series(p.table, &p.Binding)
	d.timeAt, d.zone = -1, cmp.Or(l.plan.Location, time.UTC)
	if p.collisions == nil || !p.table.Layout.Documents { // else the collisions need the zone in the text
		d.timeAt = slices.IndexFunc(d.columns, func(c meta.Column) bool {
			return c.Name == p.table.Layout.Time && c.Type.Kind == value.DateTime && !c.Type.IsInstant()
		})
	}
	if p.checker != nil {
		d.trial = load.NewRows(m, load.RowOptions{Omit: d.documents.Omit})
		d.trial.Start(block.New(m.Types()))
	}
	return d
}

// Decode implements load.Decoder.
func (d *partDecoder) Decode(rows *load.Rows, maxBytes int) error {
	full := load.NewFull(rows.Mapping(), maxBytes)
	for d.done < len(d.rows) {
		row := &d.batch.Rows[d.rows[d.done]]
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
			rows.Reject(row.Reason, nil)
		case row.Action == record.Delete:
			rows.Delete(d.fields, nil)
			row.Reason = d.bad.lastReason
		default:
			rows.Append(d.fields, nil)
			row.Reason = d.bad.lastReason
		}
		if full.Add(rows, 1, d.size) && d.done < len(d.rows) {
			return nil
		}
	}
	return io.EOF
}

func (d *partDecoder) current() *record.Row { return &d.batch.Rows[d.rows[d.done-1]] }

// source is load.RowOptions.Line.
func (d *partDecoder) source() []byte { return d.batch.Line(d.current(), &d.line) }

// localTime is the text of a row's time without a zone, which converts several times faster.
func (d *partDecoder) localTime(row *record.Row, inUTC []byte) []byte {
	_, offset := time.UnixMicro(row.Micros).In(d.zone).Zone()
	if offset == 0 {
		return inUTC[:len(inUTC)-len("Z")]
	}
	return value.AppendDateTime(d.local[:0], row.Micros+int64(offset)*1e6, value.MaxDateTimeScale)
}

// check is load.RowOptions.Check.
func (d *partDecoder) check(b *block.Block, n int) (reason string) {
	row := d.current()
	if reason := d.series.Check(&d.bs.points, d.batch, row, b, n); reason != "" {
		return reason
	}
	if d.documents.Untimed() {
		if reason := d.key.CheckUntimed(&d.arrivals, b, n); reason != "" {
			return reason
		}
	}
	switch {
	case d.change != nil && d.collisions != nil:
		c := d.change
		if reason := d.collisions.CheckAgainst(c.latest(string(b.AppendKey(nil, d.key.Columns, n))).Live, row, d.fields, b, n); reason != "" {
			return reason
		}
		return c.add(row, b, n)
	case d.change != nil:
		return d.change.add(row, b, n)
	case d.collisions != nil && d.stored.Keys == meta.UniqueKeys && d.collisions.InRepeatedHour(row) && d.mayLease():
		// The request is too large to look up its keys, and smaller ones may have stored either hour.
		return d.collisions.CheckAgainst(true, row, d.fields, b, n)
	case d.collisions != nil:
		return d.collisions.Check(row, d.fields, b, n)
	}
	return ""
}

// redact is load.RowOptions.Redact. An updated row has stored values, which its sender may have no right to read.
func (d *partDecoder) redact(reason string) string {
	if d.current().Outcome != record.Updated {
		return reason
	}
	column, _, _ := strings.Cut(reason, "], ")
	return column + "], the updated value does not fit the column: check its type, its length and whether it may be NULL"
}

// widest is the most bytes of a value that is not a text.
const widest = 16

// fill sets the fields of a row, or gives the reason to filter it.
func (d *partDecoder) fill(row *record.Row) (reason string) {
	for i := range d.fields {
		d.fields[i] = load.Missing
	}
	size := widest * len(d.fields)
	values := d.batch.Values(row)
	if reason := d.series.CheckTags(values); reason != "" {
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
		if at < 0 && d.table.Columns[v.Column].Name == d.table.Layout.Exact && d.table.Layout.Exact != "" {
			d.rounded = true
			continue
		}
		if at < 0 || !v.Kind.Fits(d.columns[at].Type) {
			return d.misfit(values, v)
		}
		d.fields[at] = d.batch.Bytes(v.Text)
		if at == d.timeAt {
			d.fields[at] = d.localTime(row, d.fields[at])
		}
		size += len(d.fields[at])
		if len(d.fields[at]) > record.ExactDigits && d.table.Columns[v.Column].Role == record.Field && v.Kind.Rounds(d.fields[at], d.columns[at].Type) {
			return fmt.Sprintf("column_name[%s], field type conflict: the column is DOUBLE, which would round the integer %.40s", d.columns[at].Name, d.fields[at])
		}
	}
	d.size = size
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
	if err := cmp.Or(err, d.checker.CheckRows(t, b)); err != nil {
		return err.Error()
	}
	if len(needed) > 0 {
		return d.noPartitions
	}
	return ""
}
