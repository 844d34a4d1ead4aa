package ingest

import (
	"cmp"
	"context"
	"slices"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/sql/partition"
	"dorisgo/value"
)

// What the actions create and update of _bulk store depends on the row that has their key. So
// their load reads those rows, and is decoded and committed, under a table lease. So is one
// with points of a repeated hour, whose keys may be those of the other hour.

// maxChangeBytes bounds both the rows that such a load reads and those that it writes.
const maxChangeBytes = 64 << 20

// rowsByKey is by block.Block.AppendKey.
type rowsByKey map[string]keyedRow

// keyedRow is row n of a block, which is nil if the values were not read. It is not live if it was deleted.
type keyedRow struct {
	rows *block.Block
	n    int
	live bool
}

// fields are the texts of the first columns of a row, as a load reads them. They are nil unless it is live.
func (r keyedRow) fields(columns int) [][]byte {
	if !r.live {
		return nil
	}
	fields := make([][]byte, columns)
	for i := range fields {
		switch c := r.rows.Col(i); {
		case c.IsNull(r.n):
		case c.Type().IsJSON():
			fields[i] = slices.Clone(c.Raw(r.n))
		default:
			fields[i] = value.AppendText([]byte{}, c.Type(), c.Raw(r.n))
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
	own, earlier, stored rowsByKey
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

func (p *tablePart) mayLease() bool { return p.bs.w.Sink.FeatureLevel() >= leaseLevel }

// writeChange is Load.write for a part that readsTable.
func (l *Load) writeChange(ctx context.Context, d *partDecoder) error {
	d.change = &documentChange{
		l: l, d: d, keyOf: map[*record.Row]string{}, own: make(rowsByKey, len(d.rows)), stored: rowsByKey{}, limit: l.changeLimit(),
	}
	if err := d.change.findKeys(); err != nil {
		return err
	}
	c := &change{compute: d.change.compute}
	err := d.bs.leases.run(ctx, d.stored, c)
	l.out.Label, l.out.TxnID = c.tx.Label, c.tx.ID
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
func (c *documentChange) compute(ctx context.Context, r *round) (*block.Block, rowsByKey, error) {
	var memory share
	defer memory.of(c.l.p.budget).release()
	defer func() { c.stored = nil }()
	c.earlier = r.written
	if err := c.findExisting(ctx, r); err != nil {
		return nil, nil, err
	}
	if err := c.readUpdated(ctx, r, &memory); err != nil {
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
	return rows, c.own, c.admit(ctx, r, rows)
}

// admit does what could fail for this load's rows, before they join those of others.
func (c *documentChange) admit(ctx context.Context, r *round, rows *block.Block) error {
	w := c.d.bs.w
	if err := cmp.Or(w.checkSize(r.table, rows), checkRowsFit(r.table, rows)); err != nil {
		return err
	}
	if _, err := w.ids.Fill(ctx, r.table, rows, false); err != nil {
		return err
	}
	covered, err := w.Sink.Cover(ctx, r.table, 0, rows)
	if err != nil {
		return err
	}
	r.table = covered
	return c.l.bad.keep(ctx, true) // the lease must not wait for another table's group
}

func (c *documentChange) tooLarge() error {
	return doriserr.New(doriserr.DataQuality, "the size of the documents that the request creates or updates exceeds the limit of %d bytes: send smaller batches", c.limit)
}

// eachStored calls do for those keys whose partitions exist and have ever had rows.
func (r *round) eachStored(keys *block.Block, do func(sink.TabletRows, [][]byte) error) error {
	if r.table.Partitioned() {
		var placed []int32
		l := partition.NewLocator(r.table, r.table.Epoch)
		for n := range keys.Rows() {
			if l.Find(keys, n) != nil {
				placed = append(placed, int32(n))
			}
		}
		keys = keys.Gather(placed)
	}
	if keys.Rows() == 0 {
		return nil
	}
	return keysByTablet(r.table, 0, keys, func(t sink.TabletRows, keys [][]byte) error {
		if r.versions[t.PartitionID] <= txn.FirstVersion {
			return nil
		}
		return do(t, keys)
	})
}

// findExisting needs only the index of keys.
func (c *documentChange) findExisting(ctx context.Context, r *round) error {
	w := c.d.bs.w
	return r.eachStored(c.creates, func(t sink.TabletRows, keys [][]byte) error {
		reply, err := askReplicas(ctx, w.BackendID, t.Tablet, w.HasKeys, &bepb.HasKeysRequest{
			PartitionId: t.PartitionID, TabletId: t.Tablet.ID, LeastVersion: r.versions[t.PartitionID], Keys: keys,
		})
		for i, found := range reply.GetFound() {
			if found {
				c.stored[string(keys[i])] = keyedRow{live: true}
			}
		}
		return err
	})
}

func (c *documentChange) readUpdated(ctx context.Context, r *round, memory *share) error {
	w, rows := c.d.bs.w, block.New(r.table.Types())
	err := r.eachStored(c.updates, func(t sink.TabletRows, keys [][]byte) error {
		room := int64(c.limit - rows.Bytes())
		at := &bepb.ScanTablet{PartitionId: t.PartitionID, TabletId: t.Tablet.ID, Version: r.versions[t.PartitionID]}
		reply, err := askReplicas(ctx, w.BackendID, t.Tablet, w.Lookup, &bepb.LookupRequest{MostBytes: room, Reads: []*bepb.TableLookup{{
			Columns: schema.ToPB(r.table.Stored()), MostRows: int64(len(keys)), MostBytes: room,
			Tablets: []*bepb.TabletLookup{{Tablet: at, Keys: slices.CompactFunc(keys, slices.Equal)}},
		}}})
		if err != nil {
			return err
		}
		if reply.Reads[0].TooLarge {
			return c.tooLarge()
		}
		for rest := reply.Reads[0].Blocks; len(rest) > 0; {
			if rest, err = block.DecodeAppend(rows, rest); err != nil {
				return err
			}
		}
		return memory.grow(ctx, int64(rows.Bytes()))
	})
	for n := range rows.Rows() {
		c.stored[string(rows.AppendKey(nil, c.d.key.Columns, n))] = keyedRow{rows, n, true}
	}
	return err
}

// latest is what a key has at this point of the load.
func (c *documentChange) latest(key string) keyedRow {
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
	old := c.latest(c.keyOf[row]).fields(len(c.d.fields))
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
	if row.Action == record.Create && c.d.key.HasID && c.latest(key).live {
		row.Outcome = record.Exists
		return "version conflict, document already exists: use the action index to replace it"
	}
	c.own[key] = keyedRow{b, n, row.Action != record.Delete}
	return ""
}
