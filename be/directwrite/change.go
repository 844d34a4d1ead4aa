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
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// The result of the _bulk actions create and update depends on the stored row with the same key. So a load with such
// actions reads the stored rows, decodes and commits under a table lease. A load with points in the hour that repeats
// when clocks go back does the same, because its keys may belong to points of the other hour. So does a load
// whose rows do not fit the table's key (record.Guard), and one whose table enforces a PRIMARY KEY.

// maxChangeBytes bounds both the rows that such a load reads and the rows that it writes.
const maxChangeBytes = 64 << 20

func (p *tablePart) changeLimit() int { return int(min(maxChangeBytes, p.s.pipeline.Memory.Total/4)) }

// convertedBytes is about the size of the part's rows in a block.
func (p *tablePart) convertedBytes() int {
	return int(p.table.Bytes) + maxFixedBytes*len(p.stored.Visible())*len(p.rows)
}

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
	*fieldFiller
	load *ingest.Load
	// creates and updates have the keys of the rows with those actions. keyOf has the encoded key of each update.
	creates, updates *block.Block
	keyOf            map[*record.Row]string
	// compares says that updates has all rows, since each is compared with the stored one.
	compares bool
	// own has the rows of this load, earlier those of the round's earlier loads, and existing those of the table.
	own, earlier, existing write.RowsByKey
	// limit is maxChangeBytes, or less if the backend has little memory. merged counts the bytes that updates have started from.
	limit, merged int
}

// findKeys converts the keys that must be looked up: those of creates and updates, or of every row if all is set.
func (c *documentChange) findKeys(all bool) error {
	m := c.load.Rows().Mapping()
	filter, err := partition.NewFilter(c.stored, nil)
	if err != nil {
		return err
	}
	filter.Awaited = c.load.Plan.Awaited
	c.creates, c.updates = block.New(m.Types()), block.New(m.Types())
	keys := load.NewRows(m, load.RowOptions{Partitions: filter, Omit: c.documents.Omit})
	for _, i := range c.rows {
		row, into := &c.records.Rows[i], c.creates
		if row.Action == record.Update || c.compares {
			into = c.updates
		} else if row.Action != record.Create && !all {
			continue
		}
		if filled := row.Reason == "" && c.fill(row) == ""; !filled {
			continue
		}
		n := into.Rows()
		keys.Start(into)
		c.appendKey(keys)
		if into.Bytes() > c.limit { // a key takes the room of a row of NULLs
			return c.tooLargeError()
		}
		if row.Action == record.Update && into.Rows() > n {
			c.keyOf[row] = string(into.AppendKey(nil, c.key.Columns, n))
		}
	}
	return nil
}

// appendKey converts the fields as a delete, since an update may lack all other values. A row to compare is converted
// whole, since its key may need defaults, and its table may take no deletes.
func (c *documentChange) appendKey(keys *load.Rows) {
	if c.compares {
		keys.Append(c.fields, nil)
		return
	}
	for at := range c.fields {
		if !c.columns[at].Key && c.columns[at].Name != c.stored.Sequence() {
			c.fields[at] = load.Missing
		}
	}
	keys.Delete(c.fields, nil)
}

// compute reads the stored rows and decodes the load. It is a write.Compute.
func (c *documentChange) compute(ctx context.Context, r *write.Round) (*block.Block, write.RowsByKey, error) {
	var memory ingest.Share
	defer memory.Init(c.s.pipeline.Memory).Release()
	defer func() { c.existing = nil }()
	c.earlier = r.Written
	if err := c.readStored(ctx, r, &memory); err != nil {
		return nil, nil, err
	}
	rows, complete, err := c.load.Collect(ctx, c.limit)
	switch {
	case err != nil:
		return nil, nil, err
	case !complete && rows.Bytes() >= c.limit:
		return nil, nil, c.tooLargeError()
	case !complete:
		return nil, nil, doriserr.New(doriserr.ExceededLimit, "other loads use this backend's memory for loads; try again later")
	}
	if err := r.Admit(ctx, rows); err != nil {
		return nil, nil, err
	}
	return rows, c.own, c.load.KeepBadRows(ctx, true) // the lease must not wait for another table's group
}

func (c *documentChange) tooLargeError() error {
	return doriserr.New(doriserr.DataQuality, "the size of the documents that the request creates or updates exceeds the limit of %d bytes: send smaller batches", c.limit)
}

// readStored finds out which keys of the creates exist, and reads the rows that the updates start from.
func (c *documentChange) readStored(ctx context.Context, r *write.Round, memory *ingest.Share) error {
	if err := r.FindKeys(ctx, c.creates, c.existing); err != nil {
		return err
	}
	rows, err := r.ReadRows(ctx, c.updates, c.limit, memory.Grow)
	if errors.Is(err, write.ErrTooLarge) {
		return c.tooLargeError()
	}
	for n := range rows.Rows() {
		c.existing[string(rows.AppendKey(nil, c.key.Columns, n))] = write.KeyedRow{Block: rows, N: n, Live: true}
	}
	return err
}

// latestRow returns the row that a key has at this point of the load.
func (c *documentChange) latestRow(key string) write.KeyedRow {
	if row, ok := c.own[key]; ok {
		return row
	}
	if row, ok := c.earlier[key]; ok {
		return row
	}
	return c.existing[key]
}

// update sets the fields for a row with the action update, or returns the reason to filter the row.
func (c *documentChange) update(row *record.Row) (reason string) {
	if c.merged > c.limit {
		return c.tooLargeError().Error()
	}
	old := fieldTexts(c.latestRow(c.keyOf[row]), len(c.fields))
	for _, field := range old {
		c.merged += len(field)
		c.size += len(field)
	}
	return c.documents.Update(c.records, row, old, c.fields)
}

// add notes that a row was converted to row n of b, or returns the reason to filter the row.
func (c *documentChange) add(row *record.Row, b *block.Block, n int) (reason string) {
	var room [128]byte
	key := string(b.AppendKey(room[:0], c.key.Columns, n))
	if row.Action == record.Create && c.key.HasID && c.latestRow(key).Live {
		row.Outcome = record.Exists
		return "version conflict, document already exists: use the action index to replace it"
	}
	if c.needsNewKeys() && c.latestRow(key).Live && !c.key.GetsNewID(b, n) {
		return write.DuplicateKey(c.stored, b, n).Error()
	}
	c.own[key] = write.KeyedRow{Block: b, N: n, Live: row.Action != record.Delete}
	return ""
}
