package ingest

import (
	"context"
	"slices"
	"sync"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/schema"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// A row is copied whole by whatever reads or merges it, so max_row_bytes is what keeps a backend
// within its memory. It is checked where a client's rows arrive. Replays and schema changes do not
// pass here: what was acknowledged or stored stays, whatever its size.

const raiseRowLimit = "or raise max_row_bytes and mem_limit of the backends"

// isLong reports whether a column takes values of megabytes.
func isLong(t value.Type) bool { return t.IsVar() && t.Kind != value.Char && t.Kind != value.VarChar }

// outlasts reports whether a long value may stay in its row while later loads fill other columns.
func outlasts(c *value.Column) bool {
	return c.Aggregation != value.NoAggregation && c.Aggregation != value.Replace && isLong(c.Type)
}

// rowLimits are the most bytes of a row, and of a value that outlasts its load. Nobody knows the rest of an
// aggregated row before it is read, so such values share the limit equally.
func (w *Writer) rowLimits(t *meta.Table) (row, share int) {
	row, n := w.MaxRowBytes(), 0
	if t.Keys == meta.AggregateKeys {
		cols := t.Stored()
		for i := range cols {
			if outlasts(&cols[i]) {
				n++
			}
		}
	}
	return row, row / max(n, 1)
}

// checkSize refuses a block with a row that is too large. Most blocks are too small to have one.
func (w *Writer) checkSize(t *meta.Table, b *block.Block) error {
	limit, share := w.rowLimits(t)
	if b.Bytes() <= share {
		return nil
	}
	cols := t.Stored()
	for row := range b.Rows() {
		size := 0
		for i := range cols {
			n := len(b.Col(i).Raw(row))
			size += n
			if n > share && outlasts(&cols[i]) {
				return doriserr.New(doriserr.DataQuality, "a value of column `%s` has %d bytes, more than its share of %d in a row of table %s: shorten it, %s",
					cols[i].Name, n, share, t.Name, raiseRowLimit)
			}
		}
		if size > limit {
			return rowTooLarge(t, size, limit)
		}
	}
	return nil
}

func rowTooLarge(t *meta.Table, size, limit int) error {
	return doriserr.New(doriserr.DataQuality, "a row of table %s would have %d bytes, more than %d: shorten it, %s", t.Name, size, limit, raiseRowLimit)
}

// sized is checkSize for each block of a stream.
func (w *Writer) sized(t *meta.Table, next groupcommit.Stream) groupcommit.Stream {
	return func(ctx context.Context) (*block.Block, error) {
		b, err := next(ctx)
		if err == nil {
			err = w.checkSize(t, b)
		}
		return b, err
	}
}

// checkGrowth refuses rows of a partial update that are too large with the values that they keep.
// It looks only at rows with a large value: all smaller ones together add a quarter of the limit at most.
func (u *partialUpdate) checkGrowth(ctx context.Context, b *block.Block) error {
	var long []int
	for i := range u.cols {
		if isLong(u.cols[i].Type) {
			long = append(long, i)
		}
	}
	if len(long) < 2 {
		return nil // the row's own size was checked
	}
	large := u.w.MaxRowBytes() / 4 / len(long)
	if b.Bytes() <= large {
		return nil
	}
	for row := range b.Rows() {
		if slices.ContainsFunc(long, func(i int) bool { return len(b.Col(i).Raw(row)) > large }) {
			if err := u.checkGrown(ctx, b.Slice(row, row+1)); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkGrown is checkGrowth for a block of one row.
func (u *partialUpdate) checkGrown(ctx context.Context, row *block.Block) error {
	table, err := u.w.Sink.Cover(ctx, u.table, u.epoch, row)
	if err != nil {
		return err
	}
	tablets, err := sink.Distribute(table, u.epoch, row)
	if err != nil {
		return err
	}
	t, key := tablets[0], row.AppendKey(nil, u.keys, 0)
	given, sizes := row.Col(len(u.cols)).Raw(0), valueSizes{}
	for i := range u.cols {
		if given[i] != rowset.Omitted {
			sizes[u.cols[i].UniqueID] = len(row.Col(i).Raw(0))
		}
	}
	// First the loads under way, then the stored row: one that ends in between is then in both.
	coming := u.w.growing.add(u.txnID, growingRow{t.Tablet.ID, string(key)}, sizes)
	reply, err := askReplicas(ctx, u.w.BackendID, t.Tablet, u.w.HasKeys, &bepb.HasKeysRequest{
		PartitionId: t.PartitionID, TabletId: t.Tablet.ID, LeastVersion: u.versions[t.PartitionID], Keys: [][]byte{key}, Measure: schema.ToPB(u.cols),
	})
	if err != nil {
		return err
	}
	size := 0
	for i := range u.cols {
		n, ok := sizes[u.cols[i].UniqueID]
		if !ok {
			n = coming[u.cols[i].UniqueID]
			if i < len(reply.Sizes) {
				n = max(n, int(reply.Sizes[i]))
			}
		}
		size += n
	}
	if limit := u.w.MaxRowBytes(); size > limit {
		return rowTooLarge(u.table, size, limit)
	}
	return nil
}

// growing has the large values of this backend's partial updates under way, which no stored row shows yet.
type growing struct {
	mu    sync.Mutex
	loads map[int64]map[growingRow]valueSizes // by transaction
}

type growingRow struct {
	tablet int64
	key    string
}

// valueSizes are bytes by column id.
type valueSizes map[int32]int

func (s valueSizes) raise(to valueSizes) {
	for id, n := range to {
		s[id] = max(s[id], n)
	}
}

// add notes an update of a row, and returns the largest value of each column that is under way.
func (g *growing) add(txnID int64, row growingRow, sizes valueSizes) valueSizes {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.loads == nil {
		g.loads = map[int64]map[growingRow]valueSizes{}
	}
	if g.loads[txnID] == nil {
		g.loads[txnID] = map[growingRow]valueSizes{}
	}
	if g.loads[txnID][row] == nil {
		g.loads[txnID][row] = valueSizes{}
	}
	g.loads[txnID][row].raise(sizes)
	largest := valueSizes{}
	for _, rows := range g.loads {
		largest.raise(rows[row])
	}
	return largest
}

// end forgets the updates of a load that is answered.
func (g *growing) end(txnID int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.loads, txnID)
}
