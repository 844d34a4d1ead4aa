// Package series keeps SQL statements from hiding Prometheus' samples, which PromQL finds through the table series
// (docs/internals/protocol/tables.md#labels-before-samples).
//
// A row of series carries the end of its day in UTC, but holds the labels for the whole day. So a statement that erases
// the rows from noon on would hide the samples of the morning too.
package series

import (
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/load/prometheus"
	"dorisgo/meta"
	"dorisgo/sql/logical"
	"dorisgo/value/domain"
)

// View calls f with the metadata.
type View func(f func(*meta.State))

// CheckDelete refuses a DELETE from a table of series whose condition matches the end of a day but not the whole day.
func CheckDelete(view View, t *meta.Table, predicate block.Predicate) error {
	if IsSeries(view, t) && slices.ContainsFunc(predicate, splitsDay) {
		return refusal("DELETE", t, "delete whole days from both tables")
	}
	return nil
}

// CheckOverwrite refuses an INSERT OVERWRITE of a table of series whose query keeps a part of a day but not its end.
// The query may read that table, or a copy of it.
func CheckOverwrite(view View, t *meta.Table, scans []logical.TableRef) error {
	if !IsSeries(view, t) {
		return nil
	}
	var kept []domain.Set
	for _, scan := range scans {
		if !hasLayout(scan.Table) {
			continue
		}
		days, narrowed := scan.Domain[scan.Table.ColumnByName(prometheus.SeriesLayout.Time)]
		if !narrowed {
			return nil
		}
		kept = append(kept, days)
	}
	if kept != nil && endsWithinDay(domain.Union(kept...)) {
		return refusal("INSERT OVERWRITE", t, "keep whole days in both tables")
	}
	return nil
}

func refusal(statement string, t *meta.Table, wholeDays string) error {
	return doriserr.New(doriserr.Analysis, "this %s could hide earlier samples from PromQL, because a row of %s holds the labels for a whole day in UTC: "+
		"delete the period only from samples, or %s, with >= and < at midnight in UTC", statement, t.Name, wholeDays)
}

// IsSeries reports whether PromQL may find samples through t. That includes a table that no remote write has claimed, such as a restored dump, if it has samples beside it.
func IsSeries(view View, t *meta.Table) bool {
	if t.HoldsSeries() || t.Name != prometheus.SeriesTable {
		return t.HoldsSeries() && hasLayout(t)
	}
	var samples *meta.Table
	view(func(st *meta.State) { samples = st.TableByName(t.DBID, prometheus.SamplesTable) })
	return samples != nil && prometheus.CheckTable(samples) == nil && hasLayout(t)
}

// hasLayout ignores the table's name, since a renamed table may get its name back.
func hasLayout(t *meta.Table) bool {
	named := *t
	named.Name = prometheus.SeriesTable
	return prometheus.CheckTable(&named) == nil
}

// splitsDay reports whether a test of the column day may match the end of a day in UTC without matching the whole day.
func splitsDay(term block.Term) (splits bool) {
	if !strings.EqualFold(term.Column.Name, prometheus.SeriesLayout.Time) {
		return false
	}
	for row := 0; row < term.Values.Rows() && !splits; row++ {
		bound := time.UnixMicro(term.Values.Col(0).Int64(row))
		end := time.UnixMilli(prometheus.DayEnd(bound.UnixMilli()))
		switch term.Op {
		case block.GreaterEqual:
			splits = !bound.Equal(bound.Truncate(24 * time.Hour))
		case block.Greater:
			splits = bound.Before(end)
		case block.NotIn:
			splits = !bound.Equal(end)
		case block.In:
			splits = bound.Equal(end)
		}
	}
	return splits
}

// endsWithinDay reports whether a set has a time, but not the end of its day.
func endsWithinDay(times domain.Set) bool {
	return slices.ContainsFunc(times.Ranges, func(r domain.Range) bool {
		if !r.High.Finite() {
			return false
		}
		last := int64(binary.LittleEndian.Uint64(r.High.Value))
		if r.High.Side == domain.Below {
			last--
		}
		end := binary.LittleEndian.AppendUint64(nil, uint64(1000*prometheus.DayEnd(time.UnixMicro(last).UnixMilli())))
		return !times.Overlaps(end, end)
	})
}
