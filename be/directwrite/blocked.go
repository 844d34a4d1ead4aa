package directwrite

import (
	"errors"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/prometheus"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/value"
)

// A row is blocked if nothing is wrong with it, but it cannot be stored until an operator acts. Its sender should keep
// it and retry. However, most protocols can only retry a whole request, which would repeat the rows that were stored.
// And to refuse those too would let one measurement without a table stop all the others of its sender. So a request
// fails for its blocked rows only if it has stored no row, and a retry holds up no other table (senders.go). Otherwise they become bad rows.

// errBlocked ends a load that has blocked rows and no good one, before it puts them into t$rejected.
var errBlocked = errors.New("no row can be stored")

// firstBlocked returns the first of some rows that is blocked. It returns nil if one of them is good.
func firstBlocked(b *record.Batch, rows []int32) (first *record.Row) {
	for _, i := range rows {
		if row := &b.Rows[i]; row.Reason == "" {
			return nil
		} else if first == nil && row.Blocked() {
			first = row
		}
	}
	return first
}

// retryIfBlocked fails a request that has blocked rows and has stored no row. Labels of series may be stored again.
func retryIfBlocked(b *record.Batch) {
	if b.SharesQueue || slices.ContainsFunc(b.Rows, func(row record.Row) bool { return row.Reason == "" && row.Table.Layout != prometheus.SeriesLayout }) {
		return
	}
	for _, t := range b.Tables {
		if row := firstBlocked(b, t.Rows); row != nil {
			askToRetry(row)
		}
	}
}

func askToRetry(row *record.Row) {
	if t := row.Table; t.Err == nil {
		t.Err = doriserr.New(doriserr.NotAdmitted, "cannot write to table %s: %s", t.Name, row.Reason)
	}
}

// outcomeOf returns the outcome of the rows of a load that would always fail with err.
func (p *tablePart) outcomeOf(err error) record.Outcome {
	if p.begun && doriserr.Is(err, doriserr.DataQuality) { // the rows are at fault
		return 0
	}
	return record.Mismatched
}

// markBlocked marks the row that was just filtered as blocked, if the table is at fault. unplaced says that the row has no partition.
func (d *partSource) markBlocked(row *record.Row, unplaced bool) {
	if unplaced && !d.stored.Partitioning.Auto && d.deservesPartition(row) {
		row.Outcome = record.NoPartition
	}
	for at := range d.columns {
		c := &d.columns[at]
		required := !c.Nullable && c.Default == nil && !c.AutoIncrement
		if required && d.isBeyondSenders(at, c) && load.IsMissing(d.fields[at]) && !slices.Contains(d.Places, at) {
			row.Outcome = record.Mismatched
			row.Reason += "; " + d.explainUnfilled(c) // the reason so far may be about another column
			return
		}
	}
}

// explainUnfilled says what to do about a NOT NULL column that no sender fills.
func (d *partSource) explainUnfilled(c *meta.Column) string {
	text := "the NOT NULL column " + c.Name + " gets no value: make it nullable"
	if c.Type.Kind == value.DateTime {
		text += ", or name it " + d.table.Layout.Time + " if it is meant for the sender's time"
	}
	return text
}

// isBeyondSenders reports whether no sender would fill a column of the user's: either the protocol has fixed columns, or
// the column is the table's time under another name.
func (d *partSource) isBeyondSenders(at int, c *meta.Column) bool {
	l := d.table.Layout
	return l.Fixed || c.Type.Kind == value.DateTime && (!l.Documents || at == 0 && c.Type.IsInstant())
}

// deservesPartition reports whether an operator would add the partition that a row lacks. A row from a wrong clock
// would block its sender's queue for good.
func (p *tablePart) deservesPartition(row *record.Row) bool {
	if !p.isPartitionedByTime() {
		return !p.stored.Props.Dynamic.Expires()
	}
	now := time.Now().UnixMicro()
	return now-present <= row.Micros && row.Micros <= now+oneDay
}
