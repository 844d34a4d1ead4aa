package directwrite

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/value"
)

// fieldFiller turns one row of a part at a time into fields: a text for each of the table's columns.
type fieldFiller struct {
	*tablePart
	columns []meta.Column
	// fields has the last row, and size is about its bytes.
	fields            [][]byte
	size, maxRowBytes int
	// series may be nil.
	series *record.Series
	// timeAt is the index of the column that gets localTime, or -1. local is the buffer for that text.
	timeAt int
	zone   *time.Location
	local  [len("2006-01-02 15:04:05.000000")]byte
	// point is the buffer for the field of value.PointColumn.
	point [len("-9223372036854775808")]byte
}

// maxFixedBytes is the size of the largest value that is not a text.
const maxFixedBytes = 16

// fill sets the fields from a row, or returns the reason to filter the row.
func (f *fieldFiller) fill(row *record.Row) (reason string) {
	for i := range f.fields {
		f.fields[i] = load.Missing
	}
	size := maxFixedBytes * len(f.fields)
	values := f.records.Values(row)
	if reason := f.checkValues(f.series, values); reason != "" {
		return reason
	}
	if f.documents != nil {
		if reason := f.documents.Fill(f.records, row, f.fields); reason != "" {
			return reason
		}
		for _, field := range f.fields {
			size += len(field)
		}
	}
	for _, v := range values {
		at := f.Places[v.Column]
		if f.documents.Spares(at) {
			continue
		}
		if at < 0 && f.table.Columns[v.Column].Name == f.table.Layout.Exact && f.table.Layout.Exact != "" {
			f.rounded = true
			continue
		}
		if at < 0 || !v.Kind.Fits(f.columns[at].Type) {
			return f.explainMisfit(row, v)
		}
		f.fields[at] = f.records.Bytes(v.Text)
		if at == f.timeAt {
			f.fields[at] = f.localTime(row, f.fields[at])
		}
		size += len(f.fields[at])
		if len(f.fields[at]) > record.ExactDigits && f.table.Columns[v.Column].Role == record.Field && v.Kind.Rounds(f.fields[at], f.columns[at].Type) {
			return fmt.Sprintf("column_name[%s], field type conflict: the column is DOUBLE, which would round the integer %.40s", f.columns[at].Name, f.fields[at])
		}
	}
	if len(f.fields) > len(f.columns) && f.mergesPoints() && !row.Untimed {
		f.fields[len(f.columns)] = strconv.AppendInt(f.point[:0], f.pointID(row, values), 10)
	}
	f.size = size
	if size > f.maxRowBytes { // the row would fail the whole load
		return fmt.Sprintf("the row exceeds the limit of %d bytes (%s)", f.maxRowBytes, load.RowLimit)
	}
	return f.key.Complete(row, f.fields)
}

// pointID is a row's value of value.PointColumn. Adding the nanoseconds keeps the ids of a series close, so that they compress well.
// Storage cannot tell a default from a value that was sent, so lines that give different columns with defaults stay different points.
func (f *fieldFiller) pointID(row *record.Row, values []record.Value) int64 {
	const spread = 0x9e3779b97f4a7c15
	id := row.Series + uint64(row.Nanos)
	for _, v := range values {
		if c := &f.columns[f.Places[v.Column]]; c.AutoIncrement || c.Default != nil && c.Default.Kind != meta.DefaultNull {
			id += bits.ReverseBytes64(uint64(c.UniqueID+1) * spread)
		}
	}
	return int64(id)
}

// explainMisfit returns the reason to filter a row whose value v has no column of its type. It prefers to name a type
// conflict, since a conflict keeps the row's new columns from being added.
func (f *fieldFiller) explainMisfit(row *record.Row, v record.Value) string {
	values := f.records.Values(row)
	i := slices.IndexFunc(values, f.conflicts)
	if i < 0 {
		row.Outcome = record.NotCreated
		return fmt.Sprintf("cannot add column %s: %s", f.Name(f.stored, int(v.Column)), cmp.Or(f.refusal, "it was dropped meanwhile"))
	}
	v = values[i]
	c := &f.columns[f.Places[v.Column]]
	reason := fmt.Sprintf("column_name[%s], field type conflict: the value is %s, and the column is %s", c.Name, v.Kind, strings.ToUpper(c.Type.String()))
	switch {
	case int(v.Column) < len(f.table.Layout.Columns):
		row.Outcome = record.Mismatched
		return reason + ": the protocol decides this column's type, so rename or drop the column"
	case f.table.Columns[v.Column].Role == record.Tag:
		return reason + ": a tag is always a string, so send it as a field, or change the column to VARCHAR"
	}
	return reason
}

// localTime returns the text of a row's time without a zone, which converts several times faster.
func (f *fieldFiller) localTime(row *record.Row, inUTC []byte) []byte {
	_, offset := time.UnixMicro(row.Micros).In(f.zone).Zone()
	if offset == 0 {
		return inUTC[:len(inUTC)-len("Z")]
	}
	return value.AppendDateTime(f.local[:0], row.Micros+int64(offset)*1e6, value.MaxDateTimeScale)
}
