package directwrite

import (
	"context"
	"errors"
	"slices"

	"dorisgo/be/ingest"
	"dorisgo/be/write"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// The result of the _bulk actions create and update depends on the stored row with the same key. So a load with such
// actions reads the stored rows, decodes and commits under a table lease. A load with points in the hour that repeats
// when clocks go back does the same, because its keys may belong to points of the other hour.

// maxChangeBytes bounds both the rows that such a load reads and the rows that it writes.
const maxChangeBytes = 64 << 20

// fieldTexts returns the texts of a row's first columns, as a load reads them, or nil if the row is not live.
func fieldTexts(r write.KeyedRow, columns int) [][]byte {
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

// documentChange holds the state of a load that runs under a table lease.
type documentChange struct {
	d *partSource
	// creates and updates have the keys of the rows with those actions. keyOf has the encoded key of each update.
	creates, updates *block.Block
	keyOf            map[*record.Row]string
	// own has the rows of this load, earlier those of the round's earlier loads, and stored those of the table.
	own, earlier, stored write.RowsByKey
	// limit is maxChangeBytes, or less if the backend has little memory. merged counts the bytes that updates have started from.
	limit, merged int
}

// checksRepeats reports whether the load has points in a repeated hour, and is small enough to check them under a table
// lease.
func (d *partSource) checksRepeats() bool {
	return d.collisions != nil && d.stored.Keys == meta.UniqueKeys && d.mayLease() && int(d.table.Bytes)+widest*len(d.fields)*len(d.rows) < d.changeLimit() &&
		slices.ContainsFunc(d.rows, func(i int32) bool { return d.collisions.InRepeatedHour(&d.records.Rows[i]) })
}

func (d *partSource) changeLimit() int { return int(min(maxChangeBytes, d.s.pipeline.Memory.Total/4)) }

// storeChange stores the rows under a table lease.
func (d *partSource) storeChange(ctx context.Context) error {
	d.change = &documentChange{
		d: d, keyOf: map[*record.Row]string{}, own: make(write.RowsByKey, len(d.rows)), stored: write.RowsByKey{}, limit: d.changeLimit(),
	}
	if err := d.change.findKeys(); err != nil {
		return err
	}
	tx, err := d.s.leases.Run(ctx, d.stored, d.change.compute)
	d.load.Result.Label, d.load.Result.TxnID = tx.Label, tx.ID
	return err
}

// findKeys converts the keys that must be looked up. It converts them as deletes, since an update may lack all other
// values.
func (c *documentChange) findKeys() error {
	d, m := c.d, c.d.load.Rows().Mapping()
	filter, err := partition.NewFilter(d.stored, nil)
	if err != nil {
		return err
	}
	c.creates, c.updates = block.New(m.Types()), block.New(m.Types())
	keys := load.NewRows(m, load.RowOptions{Partitions: filter})
	for _, i := range d.rows {
		row, into := &d.records.Rows[i], c.creates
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

// compute reads the stored rows and decodes the load. It is a write.Compute.
func (c *documentChange) compute(ctx context.Context, r *write.Round) (*block.Block, write.RowsByKey, error) {
	var memory ingest.Share
	defer memory.Init(c.d.s.pipeline.Memory).Release()
	defer func() { c.stored = nil }()
	c.earlier = r.Written
	if err := c.readStored(ctx, r, &memory); err != nil {
		return nil, nil, err
	}
	rows, complete, err := c.d.load.Collect(ctx, c.limit)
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
	return rows, c.own, c.d.load.KeepBadRows(ctx, true) // the lease must not wait for another table's group
}

func (c *documentChange) tooLarge() error {
	return doriserr.New(doriserr.DataQuality, "the size of the documents that the request creates or updates exceeds the limit of %d bytes: send smaller batches", c.limit)
}

// readStored finds out which keys of the creates exist, and reads the rows that the updates start from.
func (c *documentChange) readStored(ctx context.Context, r *write.Round, memory *ingest.Share) error {
	if err := r.FindKeys(ctx, c.creates, c.stored); err != nil {
		return err
	}
	rows, err := r.ReadRows(ctx, c.updates, c.limit, memory.Grow)
	if errors.Is(err, write.ErrTooLarge) {
		return c.tooLarge()
	}
	for n := range rows.Rows() {
		c.stored[string(rows.AppendKey(nil, c.d.key.Columns, n))] = write.KeyedRow{Block: rows, N: n, Live: true}
	}
	return err
}

// latest returns the row that a key has at this point of the load.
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
	old := fieldTexts(c.latest(c.keyOf[row]), len(c.d.fields))
	for _, field := range old {
		c.merged += len(field)
		c.d.size += len(field)
	}
	return c.d.documents.Update(c.d.records, row, old, c.d.fields)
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
