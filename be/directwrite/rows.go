package directwrite

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/block"
	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// partSource gives a table's part to one load, and notes in the records which rows are filtered. It implements
// ingest.Source and load.Decoder.
type partSource struct {
	*tablePart
	load    ingest.Load
	options ingest.Options
	kept    *ingest.KeptMapping
	// errorLog takes the filtered rows. lastReason says why the last one was filtered.
	errorLog   load.ErrorSink
	lastReason string

	columns []meta.Column
	fields  [][]byte
	line    []byte
	// collisions and series may be nil.
	collisions *record.Collisions
	series     *record.Series
	arrivals   record.Arrivals
	// change is nil unless the load runs under a table lease.
	change *documentChange
	// trial converts single rows for checkAlone.
	trial *load.Rows
	// done counts the rows that were begun, and size is about the bytes of the last row.
	done, size int
	// timeAt is the column that gets localTime, or -1.
	timeAt int
	zone   *time.Location
	local  [len("2006-01-02 15:04:05.000000")]byte
}

// Map implements ingest.Source. The fields are the table's columns.
func (d *partSource) Map(ctx context.Context, l *ingest.Load) (*load.Mapping, error) {
	return l.NewMapping(ctx, d.kept, func(o load.MappingOptions) (*load.Mapping, error) {
		o.Strict = true
		return load.NewMapping(l.Plan.Table, o)
	})
}

// Open implements ingest.Source.
func (d *partSource) Open(_ context.Context, m *load.Mapping, o load.RowOptions) (load.Decoder, load.RowOptions, error) {
	l, t := &d.load, m.Table()
	l.Received, d.begun = d.table.Bytes, true
	d.bindTo(t)
	d.collisions, d.series = d.key.Collisions(&d.s.recent, l.Plan.Location), d.key.Series(d.table, &d.Binding)
	d.columns, d.fields = t.Visible(), make([][]byte, m.Fields())
	d.timeAt, d.zone = -1, cmp.Or(l.Plan.Location, time.UTC)
	if d.collisions == nil || !d.table.Layout.Documents { // else the collisions need the zone in the text
		d.timeAt = slices.IndexFunc(d.columns, func(c meta.Column) bool {
			return c.Name == d.table.Layout.Time && c.Type.Kind == value.DateTime && !c.Type.IsInstant()
		})
	}
	if d.checksAlone {
		d.trial = load.NewRows(m, load.RowOptions{Omit: d.documents.Omit})
		d.trial.Start(block.New(m.Types()))
	}
	if d.readsTable() || d.checksRepeats() {
		l.Store = d.storeChange
	}
	d.errorLog, o.Sink, o.Line, o.Omit = o.Sink, d, d.sourceLine, d.documents.Omit
	if d.key.Replaces || d.collisions != nil {
		o.Check, o.Redact = d.check, d.redact
	}
	return d, o, nil
}

// RowError implements load.ErrorSink. It notes why the pipeline has filtered the current row.
func (d *partSource) RowError(reason string, line []byte) {
	d.lastReason = reason
	d.errorLog.RowError(reason, line)
}

// Decode implements load.Decoder.
func (d *partSource) Decode(rows *load.Rows, maxBytes int) error {
	full := load.NewFull(rows.Mapping(), maxBytes)
	for d.done < len(d.rows) {
		row := &d.records.Rows[d.rows[d.done]]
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
		d.lastReason = ""
		switch {
		case row.Reason != "":
			rows.Reject(row.Reason, nil)
		case row.Action == record.Delete:
			rows.Delete(d.fields, nil)
			row.Reason = d.lastReason
		default:
			rows.Append(d.fields, nil)
			row.Reason = d.lastReason
		}
		if full.Add(rows, 1, d.size) && d.done < len(d.rows) {
			return nil
		}
	}
	return io.EOF
}

func (d *partSource) current() *record.Row { return &d.records.Rows[d.rows[d.done-1]] }

// sourceLine returns the current row as the client sent it.
func (d *partSource) sourceLine() []byte { return d.records.Line(d.current(), &d.line) }

// localTime returns the text of a row's time without a zone, which converts several times faster.
func (d *partSource) localTime(row *record.Row, inUTC []byte) []byte {
	_, offset := time.UnixMicro(row.Micros).In(d.zone).Zone()
	if offset == 0 {
		return inUTC[:len(inUTC)-len("Z")]
	}
	return value.AppendDateTime(d.local[:0], row.Micros+int64(offset)*1e6, value.MaxDateTimeScale)
}

// check gives the reason to filter the current row for its key, or "". The row has been converted to row n of b.
func (d *partSource) check(b *block.Block, n int) (reason string) {
	row := d.current()
	if reason := d.series.Check(&d.s.points, d.records, row, b, n); reason != "" {
		return reason
	}
	if d.documents.Untimed() {
		if reason := d.key.CheckUntimed(&d.arrivals, b, n); reason != "" {
			return reason
		}
	}
	switch {
	case d.change != nil && d.collisions != nil:
		taken := d.change.latest(string(b.AppendKey(nil, d.key.Columns, n))).Live
		if reason := d.collisions.CheckAgainst(taken, row, d.fields, b, n); reason != "" {
			return reason
		}
		fallthrough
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

// redact removes the value from the reason why an updated row cannot be converted. Such a row has stored values, which
// the sender may have no right to read.
func (d *partSource) redact(reason string) string {
	if d.current().Outcome != record.Updated {
		return reason
	}
	column, _, _ := strings.Cut(reason, "], ")
	return column + "], the updated value does not fit the column: check its type, its length and whether it may be NULL"
}

// widest is the most bytes of a value that is not a text.
const widest = 16

// fill sets the fields of a row, or gives the reason to filter it.
func (d *partSource) fill(row *record.Row) (reason string) {
	for i := range d.fields {
		d.fields[i] = load.Missing
	}
	size := widest * len(d.fields)
	values := d.records.Values(row)
	if reason := d.series.CheckTags(values); reason != "" {
		return reason
	}
	if d.documents != nil {
		if reason := d.documents.Fill(d.records, row, d.fields); reason != "" {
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
			return d.explainMisfit(values, v)
		}
		d.fields[at] = d.records.Bytes(v.Text)
		if at == d.timeAt {
			d.fields[at] = d.localTime(row, d.fields[at])
		}
		size += len(d.fields[at])
		if len(d.fields[at]) > record.ExactDigits && d.table.Columns[v.Column].Role == record.Field && v.Kind.Rounds(d.fields[at], d.columns[at].Type) {
			return fmt.Sprintf("column_name[%s], field type conflict: the column is DOUBLE, which would round the integer %.40s", d.columns[at].Name, d.fields[at])
		}
	}
	d.size = size
	if most := d.load.Limits.MaxRowBytes; size > most { // the row would fail the whole load
		return fmt.Sprintf("the row exceeds the limit of %d bytes (%s)", most, load.RowLimit)
	}
	return d.key.Complete(row, d.fields)
}

// explainMisfit gives the reason to filter a row whose value v has no column of its type. It prefers to name a type
// conflict, since a conflict keeps the row's new columns from being added.
func (d *partSource) explainMisfit(values []record.Value, v record.Value) string {
	i := slices.IndexFunc(values, d.conflicts)
	if i < 0 {
		return fmt.Sprintf("cannot add column %s: %s", d.Name(d.stored, int(v.Column)), cmp.Or(d.refusal, "it was dropped meanwhile"))
	}
	c := &d.columns[d.Places[values[i].Column]]
	return fmt.Sprintf("column_name[%s], field type conflict: the value is %s, and the column is %s", c.Name, values[i].Kind, strings.ToUpper(c.Type.String()))
}

// checkAlone puts the fields of one row through the checks that fail a whole load. It gives the reason to filter the row, or "".
func (d *partSource) checkAlone() (reason string) {
	t, b := d.stored, d.trial.Block()
	b.Reset()
	d.trial.Append(d.fields, nil)
	needed, err := partition.Needed(t, t.Epoch, b)
	if err := cmp.Or(err, d.s.writer.CheckRows(t, b)); err != nil {
		return err.Error()
	}
	if len(needed) > 0 {
		return d.noPartitions
	}
	return ""
}
