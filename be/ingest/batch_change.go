package ingest

import (
	"context"
	"errors"
	"slices"

	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// What the actions create and update of _bulk store depends on the row that has their key. So
// their load reads those rows, and is decoded and committed, under a table lease. So is one
// with points of a repeated hour, whose keys may be those of the other hour.

// maxChangeBytes bounds both the rows that such a load reads and those that it writes.
const maxChangeBytes = 64 << 20

// fields are the texts of the first columns of a row, as a load reads them. They are nil unless it is live.
func fieldsOf(r write.KeyedRow, columns int) [][]byte {
	if !r.Live {
		return nil
	}
	fields := make([][]byte, columns)
	for i := range fields {
		switch c := r.Block.Col(i); {
		case c.IsNull(r.N):
		case c.Type().IsJSON():
			fields[i] = slices.Clone(c.Raw(r.N))
		default:
			fields[i] = value.AppendText([]byte{}, c.Type(), c.Raw(r.N))
		}
	}
	return fields
}

// documentChange is the state of one such load.
type documentChange struct {
	l *Load
	d *partDecoder
	// creates and updates have the keys of the rows with those actions. keyOf finds that of an update.
	creates, updates *block.Block
	keyOf            map[*record.Row]string
	// These are the rows of this load, of those before it in its round, and of the table.
	own, earlier, stored write.RowsByKey
	// limit is maxChangeBytes, or less if the backend has little memory. merged counts the bytes that updates have started from.
	limit, merged int
}

// readsTable reports whether a part's load must be a documentChange.
func (p *tablePart) readsTable() bool {
	return p.key.HasID && p.stored.Keys == meta.UniqueKeys && p.mayLease() && (p.table.Has(record.Create) || p.table.Has(record.Update))
}

// checksRepeats reports whether it must be one for its points of a repeated hour, and is small enough.
func (d *partDecoder) checksRepeats(limit int) bool {
	return d.collisions != nil && d.stored.Keys == meta.UniqueKeys && d.mayLease() && int(d.table.Bytes)+widest*len(d.fields)*len(d.rows) < limit &&
		slices.ContainsFunc(d.rows, func(i int32) bool { return d.collisions.InRepeatedHour(&d.batch.Rows[i]) })
}

func (l *Load) changeLimit() int { return int(min(maxChangeBytes, l.p.budget.total/4)) }

func (p *tablePart) mayLease() bool { return p.bs.w.Sink.FeatureLevel() >= write.LeaseLevel }

// writeChange is Load.write for a part that readsTable.
func (l *Load) writeChange(ctx context.Context, d *partDecoder) error {
	d.change = &documentChange{
		l: l, d: d, keyOf: map[*record.Row]string{}, own: make(write.RowsByKey, len(d.rows)), stored: write.RowsByKey{}, limit: l.changeLimit(),
	}
	if err := d.change.findKeys(); err != nil {
		return err
	}
	tx, err := d.bs.leases.Run(ctx, d.stored, d.change.compute)
	l.out.Label, l.out.TxnID = tx.Label, tx.ID
	return err
}

// findKeys converts the keys to look up, as those of deletes: an update may lack all other values.
func (c *documentChange) findKeys() error {
	d, m := c.d, c.l.source.rows.Mapping()
	filter, err := partition.NewFilter(d.stored, nil)
	if err != nil {
		return err
	}
	c.creates, c.updates = block.New(m.Types()), block.New(m.Types())
	keys := load.NewRows(m, load.RowOptions{Partitions: filter})
	for _, i := range d.rows {
		row, into := &d.batch.Rows[i], c.creates
		if row.Action == record.Update {
			into = c.updates
		} else if row.Action != record.Create && d.collisions == nil {
			continue
		}
		if row.Reason != "" || d.fill(row) != "" {
			continue
		}
		for at := range d.fields {
			if !d.columns[at].Key && d.columns[at].Name != d.stored.Sequence() {
				d.fields[at] = load.Missing
			}
		}
		n := into.Rows()
		keys.Start(into)
		keys.Delete(d.fields, nil)
		if into.Bytes() > c.limit { // a key takes the room of a row of NULLs
			return c.tooLarge()
		}
		if into == c.updates && into.Rows() > n {
			c.keyOf[row] = string(into.AppendKey(nil, d.key.Columns, n))
		}
	}
	return nil
}

// compute is that of a change.
func (c *documentChange) compute(ctx context.Context, r *write.Round) (*block.Block, write.RowsByKey, error) {
	var memory share
	defer memory.of(c.l.p.budget).release()
	defer func() { c.stored = nil }()
	c.earlier = r.Written
	if err := c.readStored(ctx, r, &memory); err != nil {
		return nil, nil, err
	}
	rows, complete, err := c.l.source.collect(ctx, c.limit)
	switch {
	case err != nil:
		return nil, nil, err
	case !complete && rows.Bytes() >= c.limit:
		return nil, nil, c.tooLarge()
	case !complete:
		return nil, nil, doriserr.New(doriserr.ExceededLimit, "other loads use this backend's memory for loads; try again later")
	}
	if err := r.Admit(ctx, rows); err != nil {
		return nil, nil, err
	}
	return rows, c.own, c.l.bad.keep(ctx, true) // the lease must not wait for another table's group
}

func (c *documentChange) tooLarge() error {
	return doriserr.New(doriserr.DataQuality, "the size of the documents that the request creates or updates exceeds the limit of %d bytes: send smaller batches", c.limit)
}

// readStored finds out which keys of the creates exist, and reads the rows that the updates start from.
func (c *documentChange) readStored(ctx context.Context, r *write.Round, memory *share) error {
	if err := r.FindKeys(ctx, c.creates, c.stored); err != nil {
		return err
	}
	rows, err := r.ReadRows(ctx, c.updates, c.limit, memory.grow)
	if errors.Is(err, write.ErrTooLarge) {
		return c.tooLarge()
	}
	for n := range rows.Rows() {
		c.stored[string(rows.AppendKey(nil, c.d.key.Columns, n))] = write.KeyedRow{Block: rows, N: n, Live: true}
	}
	return err
}

// latest is what a key has at this point of the load.
func (c *documentChange) latest(key string) write.KeyedRow {
	if row, ok := c.own[key]; ok {
		return row
	}
	if row, ok := c.earlier[key]; ok {
		return row
	}
	return c.stored[key]
}

// update sets the decoder's fields for a row with that action, or gives the reason to filter it.
func (c *documentChange) update(row *record.Row) (reason string) {
	if c.merged > c.limit {
		return c.tooLarge().Error()
	}
	old := fieldsOf(c.latest(c.keyOf[row]), len(c.d.fields))
	for _, field := range old {
		c.merged += len(field)
		c.d.size += len(field)
	}
	return c.d.documents.Update(c.d.batch, row, old, c.d.fields)
}

// add notes that a row was converted to row n of b, or gives the reason to filter it.
func (c *documentChange) add(row *record.Row, b *block.Block, n int) (reason string) {
	var room [128]byte
	key := string(b.AppendKey(room[:0], c.d.key.Columns, n))
	if row.Action == record.Create && c.d.key.HasID && c.latest(key).Live {
		row.Outcome = record.Exists
		return "version conflict, document already exists: use the action index to replace it"
	}
	c.own[key] = write.KeyedRow{Block: b, N: n, Live: row.Action != record.Delete}
	return ""
}
