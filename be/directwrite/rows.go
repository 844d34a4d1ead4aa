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
	"dorisgo/be/write"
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
	fieldFiller
	load    ingest.Load
	options ingest.Options
	kept    *ingest.KeptMapping
	// errorLog takes the filtered rows. lastReason says why the last one was filtered.
	errorLog   load.ErrorSink
	lastReason string

	// line is the buffer of sourceLine.
	line []byte
	// collisions and guard may be nil.
	collisions *record.Collisions
	guard      *record.Guard
	// change is nil unless the load runs under a table lease.
	change *documentChange
	// trial converts single rows for checkAlone.
	trial *load.Rows
	// done counts the rows that were begun.
	done int
}

// Map implements ingest.Source. The fields are the table's columns.
func (d *partSource) Map(ctx context.Context, l *ingest.Load) (*load.Mapping, error) {
	return l.NewMapping(ctx, d.kept, func(o load.MappingOptions) (*load.Mapping, error) {
		o.Strict = true
		if t := l.Plan.Table; t.Props.MergePoints { // the hidden one too
			for i := range t.Columns {
				o.Columns = append(o.Columns, t.Columns[i].Name)
			}
		}
		return load.NewMapping(l.Plan.Table, o)
	})
}

// Open implements ingest.Source.
func (d *partSource) Open(_ context.Context, m *load.Mapping, o load.RowOptions) (load.Decoder, load.RowOptions, error) {
	l, t := &d.load, m.Table()
	l.Received, d.begun = d.table.Bytes, true
	d.bindTo(t)
	d.collisions, d.series = d.key.Collisions(&d.s.recent, l.Plan.Location), d.key.Series(d.table, &d.Binding)
	d.columns, d.fields, d.maxRowBytes = t.Visible(), slices.Grow(d.fields[:0], m.Fields())[:m.Fields()], l.Limits.MaxRowBytes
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
	d.guard = d.newGuard()
	if d.readsTable() || d.comparesRows(d.guard) || d.checksRepeats() {
		l.StoreRows = d.storeChange
	}
	d.errorLog, o.Sink, o.Line, o.Omit = o.Sink, d, d.sourceLine, d.documents.Omit
	if d.key.Replaces || d.collisions != nil || d.guard != nil {
		o.Check, o.Redact = d.check, d.redact
	}
	return d, o, nil
}

// checksRepeats reports whether the load has points in a repeated hour, and is small enough to check them under a table
// lease.
func (d *partSource) checksRepeats() bool {
	return d.collisions != nil && d.stored.Keys == meta.UniqueKeys && d.convertedBytes() < d.changeLimit() &&
		slices.ContainsFunc(d.rows, func(i int32) bool { return d.collisions.InRepeatedHour(&d.records.Rows[i]) })
}

// storeChange stores the rows under a table lease.
func (d *partSource) storeChange(ctx context.Context) error {
	d.change = &documentChange{
		fieldFiller: &d.fieldFiller, load: &d.load, limit: d.changeLimit(), compares: d.comparesRows(d.guard),
		keyOf: map[*record.Row]string{}, own: make(write.RowsByKey, len(d.rows)), existing: write.RowsByKey{},
	}
	token := d.load.Token.WithSum() // before the stored rows make any row bad
	if err := d.change.findKeys(d.collisions != nil); err != nil {
		return err
	}
	tx, err := d.s.writer.LeaseCommit(ctx, d.stored, token, d.change.compute)
	d.load.Result.Label, d.load.Result.TxnID = tx.Label, tx.ID
	return err
}

// RowError implements load.ErrorSink. It notes why the pipeline has filtered the current row.
func (d *partSource) RowError(reason string, line []byte) {
	d.lastReason = reason
	d.errorLog.RowError(reason, line)
}

// Decode implements load.Decoder.
func (d *partSource) Decode(rows *load.Rows, maxBytes int) error {
	full := load.NewFull(rows.Mapping(), maxBytes)
	tooOld := rows.TooOld()
	for d.done < len(d.rows) {
		row := &d.records.Rows[d.rows[d.done]]
		d.done++
		wasGood, unplaced := row.Reason == "", rows.Unplaced()
		if wasGood {
			row.Reason = d.fill(row)
		}
		if row.Reason == "" && row.Action == record.Update {
			row.Reason = d.change.update(row)
		}
		if row.Reason == "" && d.trial != nil {
			row.Reason = d.checkAlone(row)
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
		if wasGood && row.Reason != "" {
			d.markBlocked(row, rows.Unplaced() > unplaced)
			row.Expired = rows.TooOld() > tooOld
			tooOld = rows.TooOld()
		}
		if isFull := full.Add(rows, 1, d.size); isFull && d.done < len(d.rows) {
			return nil
		}
	}
	if row := firstBlocked(d.records, d.rows); row != nil {
		return fmt.Errorf("%w: %s", errBlocked, row.Reason)
	}
	return io.EOF
}

func (d *partSource) currentRow() *record.Row { return &d.records.Rows[d.rows[d.done-1]] }

// sourceLine returns the current row as the client sent it.
func (d *partSource) sourceLine() []byte { return d.records.Line(d.currentRow(), &d.line) }

// check returns the reason to filter the current row for its key, or "". The row has been converted to row n of b.
func (d *partSource) check(b *block.Block, n int) (reason string) {
	row := d.currentRow()
	if d.guard != nil {
		if reason := d.guard.Check(row, d.pairOf(b, n)); reason != "" {
			return reason
		}
	}
	if reason := d.series.Check(&d.s.points, d.records, row, b, n); reason != "" {
		return reason
	}
	if d.collisions != nil {
		reason = d.checkCollisions(row, b, n)
	}
	if reason == "" && d.change != nil {
		return d.change.add(row, b, n)
	}
	return reason
}

// pairOf returns row n of b and, under a table lease, the row that it would overwrite.
func (d *partSource) pairOf(b *block.Block, n int) record.Pair {
	pair := record.Pair{New: b, NewRow: n}
	if d.change != nil {
		if old := d.change.latestRow(string(b.AppendKey(nil, d.key.Columns, n))); old.Live {
			pair.Old, pair.OldRow = old.Block, old.N
		}
	}
	return pair
}

func (d *partSource) checkCollisions(row *record.Row, b *block.Block, n int) (reason string) {
	switch {
	case d.stored.Keys != meta.UniqueKeys:
	case d.change != nil:
		taken := d.change.latestRow(string(b.AppendKey(nil, d.key.Columns, n))).Live
		return d.collisions.CheckAgainst(taken, row, d.fields, b, n)
	case d.collisions.InRepeatedHour(row):
		// The request is too large to look up its keys, and smaller ones may have stored either hour.
		return d.collisions.CheckAgainst(true, row, d.fields, b, n)
	}
	return d.collisions.Check(row, d.fields, b, n)
}

// redact removes the value from the reason why an updated row cannot be converted. Such a row has stored values, which
// the sender may have no right to read.
func (d *partSource) redact(reason string) string {
	if d.currentRow().Outcome != record.Updated {
		return reason
	}
	column, _, _ := strings.Cut(reason, "], ")
	return column + "], the updated value does not fit the column: check its type, its length and whether it may be NULL"
}

// checkAlone puts the fields of one row through the checks that fail a whole load. It returns the reason to filter the row, or "".
func (d *partSource) checkAlone(row *record.Row) (reason string) {
	t, b := d.stored, d.trial.Block()
	b.Reset()
	d.trial.Append(d.fields, nil)
	needed, err := partition.Needed(t, t.Epoch, b)
	if err := cmp.Or(err, d.s.writer.CheckRows(t, b)); err != nil {
		return err.Error()
	}
	if len(needed) == 0 {
		return ""
	}
	if d.partitionLimit && d.deservesPartition(row) {
		row.Outcome = record.NoPartition
	}
	return d.noPartitions
}
