// Package prometheus decodes Prometheus' remote write, versions 1.0 and 2.0, into the rows of two tables. The table
// samples has a row for each sample, and series has the labels of each series, once or a few times for each day.
// Package fe/promql reads both.
//
// Invariants:
//   - The id of a series and the text of a histogram are stored, so they never change (docs/internals/format/prometheus.md).
//   - A sample is stored only after the row of its series and day (be/directwrite/series.go).
//   - A damaged message fails the request. An invalid series or sample is a bad row, and the others are stored.
package prometheus

import (
	"iter"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/value"
)

// The names of the protocol, and of its tables.
const (
	Protocol     = "prometheus"
	SamplesTable = "samples"
	SeriesTable  = "series"
)

// Day is the length of a day in milliseconds, the unit of Prometheus' times.
const Day = int64(24 * time.Hour / time.Millisecond)

// MinTime and MaxTime bound the times of samples. Both lie within the years that record.Batch takes.
const (
	MinTime = -106_000 * Day
	MaxTime = 106_000 * Day
)

// DayEnd returns the last millisecond of a time's day in UTC. A row of series has that time, so that no ttl
// takes the row before the day's samples.
func DayEnd(ms int64) int64 { return ms - (ms%Day+Day)%Day + Day - 1 }

var (
	nameColumn = record.Column{Name: "name", Type: "VARCHAR(1024) NOT NULL"}
	idColumn   = record.Column{Name: "id", Type: "BIGINT NOT NULL"}

	samplesLayout = &record.Layout{Key: 3, Time: "time", Hashed: "id", Fixed: true, Identified: true, Columns: []record.Column{
		nameColumn, idColumn, {Name: "time", Type: "DATETIME(3) NOT NULL"}, {Name: "value", Type: "DOUBLE"}, {Name: "histogram", Type: "STRING"},
	}}
	// SeriesLayout is the layout of the table series.
	SeriesLayout = &record.Layout{Key: 2, Time: "day", Hashed: "id", Fixed: true, Columns: []record.Column{
		nameColumn, idColumn, {Name: "day", Type: "DATETIME(3) NOT NULL"}, {Name: "labels", Type: "VARIANT"},
	}}
)

// kinds are those of the columns in both tables.
var kinds = map[string]value.Kind{
	"name": value.VarChar, "id": value.BigInt, "time": value.DateTime, "day": value.DateTime,
	"value": value.Double, "histogram": value.String, "labels": value.Variant,
}

// CheckTable refuses a table named samples or series that would change or merge rows. t may be nil.
func CheckTable(t *meta.Table) error {
	if t == nil {
		return nil
	}
	refuse := func(cause string) error {
		return doriserr.New(doriserr.WrongObject, "table %s cannot hold Prometheus' metrics, since %s: alter the table to fit, rename it, or use another database", t.Name, cause)
	}
	layout := samplesLayout
	if t.Name == SeriesTable {
		layout = SeriesLayout
	}
	switch owner := t.ClaimedBy(); {
	case owner != "" && owner != t.Name:
		return refuse("it belongs to another sender")
	case t.View != nil || t.Keys != meta.DuplicateKeys:
		return refuse("it is not a DUPLICATE KEY table")
	}
	for _, want := range layout.Columns {
		i := t.ColumnByName(want.Name)
		if i < 0 || t.Columns[i].Type.Kind != kinds[want.Name] || t.Columns[i].Default != nil && t.Columns[i].Default.Kind != meta.DefaultNull {
			return refuse("it needs the column " + want.Name + " " + want.Type + ", without a default")
		}
		if typ := t.Columns[i].Type; typ.Kind == value.DateTime && (!typ.IsInstant() || typ.ShowsOffset() || typ.Scale < 3) {
			return refuse("its column " + want.Name + " is not a DATETIME(3) WITH LOCAL TIME ZONE")
		}
	}
	return nil
}

// SeriesDay identifies a row of series. Day is a result of DayEnd.
type SeriesDay struct {
	ID  uint64
	Day int64
}

// newSeries has the indexes of a batch's rows of series. It is the Notes of that table. The Note of a sample is such an
// index plus one, or 0 if the series was known.
type newSeries map[SeriesDay]int32

// StoredSeries yields the rows of a batch's table series that are not bad.
func StoredSeries(b *record.Batch, t *record.Table) iter.Seq[SeriesDay] {
	return func(yield func(SeriesDay) bool) {
		for s, row := range t.Notes.(newSeries) {
			if b.Rows[row].Reason == "" && !yield(s) {
				return
			}
		}
	}
}

// RejectOrphans marks the samples as bad whose rows of series are bad, since no PromQL query would find them.
func RejectOrphans(b *record.Batch) {
	for i := range b.Rows {
		if row := &b.Rows[i]; row.Note > 0 && row.Reason == "" {
			row.Reason = b.Rows[row.Note-1].Reason
		}
	}
}

// Counts says what has become of a batch's samples.
type Counts struct {
	Floats, Histograms, Bad int
	// FirstBad is nil if Bad is 0.
	FirstBad *record.Row
}

// Count counts the samples of a batch whose loads have ended.
func Count(b *record.Batch) (c Counts) {
	for _, t := range b.Tables {
		if t.Layout != samplesLayout {
			continue
		}
		for _, i := range slices.Backward(t.Rows) {
			if row := &b.Rows[i]; row.Reason != "" {
				c.Bad, c.FirstBad = c.Bad+1, row
			}
		}
		for _, i := range t.Notes.([]int32) { // the rows of histograms
			if b.Rows[i].Reason == "" {
				c.Histograms++
			}
		}
		c.Floats = len(t.Rows) - c.Bad - c.Histograms
	}
	return c
}
