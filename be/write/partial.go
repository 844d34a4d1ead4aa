package write

import (
	"bytes"
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"dorisgo/be/sink"
	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/rpc/schema"
	"dorisgo/storage/rowset"
	"dorisgo/value"
)

// maxInserted bounds the number of inserted keys that a flexible update remembers.
const maxInserted = 1 << 20

// partialUpdate prepares the rows of one partial update for the replicas, which complete the rows when they publish. It
// checks for missing keys, because the client can no longer be told of them after the commit.
type partialUpdate struct {
	load.Partial
	w     *Writer
	table *meta.Table
	txnID int64
	epoch uint64
	cols  []value.Column
	keys  []int
	// versions has for each partition a version with all rows that were acknowledged before the load.
	versions map[int64]int64
	// inserted has the hashes of the keys for which the load had a row with all required values.
	inserted map[uint64]bool
	seed     maphash.Seed
	// remembers says that inserted is needed, because only some rows may have all values to insert their keys.
	remembers bool
}

func (w *Writer) newPartialUpdate(t *meta.Table, p *load.Partial) *partialUpdate {
	u := &partialUpdate{Partial: *p, w: w, table: t, cols: t.Stored(), inserted: map[uint64]bool{}, seed: maphash.MakeSeed()}
	u.keys = rowset.KeyColumns(u.cols)
	u.remembers = u.Flexible && u.NewKeys == load.AppendNewKeys &&
		slices.ContainsFunc(t.Columns, func(c meta.Column) bool { return !c.Key && !c.Nullable && c.Default == nil })
	return u
}

// prepareRows checks the quota and size of a stream's rows and, unless p is nil, turns them into the partial update p. A partial
// update first waits for earlier async rows, at most for wait. It stays in w.underWay until drive or the caller ends it.
func (w *Writer) prepareRows(tx sink.Txn, t *meta.Table, p *load.Partial, wait time.Duration, rows groupcommit.Stream) groupcommit.Stream {
	next := func(ctx context.Context) (*block.Block, error) {
		b, err := rows(ctx)
		if err == nil {
			err = w.admit(t, b)
		}
		return b, err
	}
	if p == nil {
		return next
	}
	u := w.newPartialUpdate(t, p)
	u.txnID, u.epoch = tx.ID, tx.TableEpoch
	return func(ctx context.Context) (b *block.Block, err error) {
		if u.versions == nil {
			if u.versions, err = w.Sink.AwaitEarlier(ctx, tx, wait); err != nil {
				return nil, err
			}
		}
		if b, err = next(ctx); err != nil {
			return nil, err
		}
		b, toCheck := u.mark(b)
		if b, err = u.check(ctx, b, toCheck); err != nil {
			return nil, err
		}
		return b, u.checkGrowth(ctx, b)
	}
}

// mark adds rowset.GivenColumn, and lists the rows whose keys must be in the table.
func (u *partialUpdate) mark(b *block.Block) (out *block.Block, toCheck []int32) {
	if u.remembers {
		u.borrow(b)
	}
	n := len(u.cols)
	out = block.New(append(value.Types(u.cols), rowset.GivenColumn.Type))
	for i := range n {
		out.Col(i).AppendColumn(b.Col(i))
	}
	sign := b.Col(slices.IndexFunc(u.cols, func(c value.Column) bool { return c.DeleteSign }))
	given := bytes.Repeat([]byte{rowset.Given}, n+1)
	for _, i := range u.Omitted {
		given[i] = rowset.Omitted
	}
	for row := range b.Rows() {
		var hash uint64
		if u.Flexible {
			for i, omitted := range b.Col(n).Raw(row) {
				given[i] = [...]byte{rowset.Given, rowset.Omitted}[omitted]
			}
		}
		if u.remembers {
			hash = maphash.Bytes(u.seed, b.AppendKey(nil, u.keys, row))
		}
		given[n] = rowset.MayInsert
		switch {
		case sign.Int64(row) != 0:
		case u.NewKeys != load.AppendNewKeys || u.missingColumn(b, row) != "":
			given[n] = rowset.OnlyUpdate
			if !u.inserted[hash] {
				toCheck = append(toCheck, int32(row))
			}
		case u.remembers && len(u.inserted) < maxInserted:
			u.inserted[hash] = true
		}
		out.Col(n).AppendBytes(given)
	}
	out.EndRows(b.Rows())
	return out, toCheck
}

// borrow lets a flexible update build a new row from several rows of a block. If a row omits a NOT NULL column
// that has no default, the value of the key's next row serves as the default. A stored row keeps its own value.
func (u *partialUpdate) borrow(b *block.Block) {
	var next []int32
	for i, c := range u.cols {
		col := b.Col(i)
		if c.Nullable || slices.Contains(u.Omitted, i) {
			continue
		}
		var from []int32 // the row whose value each row gets
		for row := b.Rows() - 1; row >= 0; row-- {
			if !col.IsNull(row) {
				continue
			}
			if next == nil {
				next = u.successors(b)
			}
			if from == nil {
				from = make([]int32, b.Rows())
				for r := range from {
					from[r] = int32(r)
				}
			}
			from[row] = from[next[row]]
		}
		if from != nil {
			filled := block.New([]value.Type{c.Type}).Col(0)
			for _, row := range from {
				filled.AppendFrom(col, int(row))
			}
			*col = *filled
		}
	}
}

// successors maps each row to the next row with the same key. It returns the row itself if there is no next row, or
// if the next row deletes the key or has a lower sequence value.
func (u *partialUpdate) successors(b *block.Block) []int32 {
	sign := b.Col(slices.IndexFunc(u.cols, func(c value.Column) bool { return c.DeleteSign }))
	seq := slices.IndexFunc(u.cols, func(c value.Column) bool { return c.Sequence })
	isOlder := func(row, than int) bool {
		omitted := b.Col(len(u.cols))
		return seq >= 0 && omitted.Raw(row)[seq]+omitted.Raw(than)[seq] == 0 && b.CompareRows([]int{seq}, row, than) < 0
	}
	next, later := make([]int32, b.Rows()), map[string]int{}
	for row := b.Rows() - 1; row >= 0; row-- {
		key := string(b.AppendKey(nil, u.keys, row))
		n, ok := later[key]
		if !ok || sign.Int64(n) != 0 || isOlder(n, row) {
			n = row
		}
		next[row], later[key] = int32(n), row
	}
	return next
}

// missingColumn names a column without which the row cannot be inserted, or returns "".
func (u *partialUpdate) missingColumn(b *block.Block, row int) string {
	for i := range u.cols {
		if !u.cols[i].Nullable && b.Col(i).IsNull(row) {
			return u.cols[i].Name
		}
	}
	return ""
}

// newKeys reports for each row whether it is in toCheck, and the table lacks its key.
func (u *partialUpdate) newKeys(ctx context.Context, b *block.Block, toCheck []int32) ([]bool, error) {
	isNew := make([]bool, b.Rows())
	if len(toCheck) == 0 {
		return isNew, nil
	}
	asked := b.Gather(toCheck)
	table, err := u.w.Sink.Cover(ctx, u.w.Tables.Catalog.Placed(ctx, u.table, 0), u.epoch, asked)
	if err != nil {
		return nil, err
	}
	err = keysByTablet(table, u.epoch, asked, func(t sink.TabletRows, keys [][]byte) error {
		reply, err := u.w.hasKeys(ctx, t, u.versions, keys, nil)
		for i, ok := range reply.GetFound() {
			isNew[toCheck[t.Rows[i]]] = !ok
		}
		return err
	})
	return isNew, err
}

// check filters or refuses the rows in toCheck whose keys the table lacks.
func (u *partialUpdate) check(ctx context.Context, b *block.Block, toCheck []int32) (*block.Block, error) {
	if len(toCheck) == 0 {
		return b, nil
	}
	isNew, err := u.newKeys(ctx, b, toCheck)
	if err != nil {
		return nil, err
	}
	var kept []int32
	for row := range isNew {
		if !isNew[row] {
			kept = append(kept, int32(row))
		} else if err := u.refuse(b, row); err != nil {
			return nil, err
		}
	}
	return b.Gather(kept), nil
}

// refuse filters a row whose key is new, or returns the error that fails the load.
func (u *partialUpdate) refuse(b *block.Block, row int) error {
	var parts [][]byte
	for _, i := range u.keys {
		text := []byte("NULL")
		if c := b.Col(i); !c.IsNull(row) {
			text = value.AppendText(nil, c.Type(), c.Raw(row))
		}
		parts = append(parts, text)
	}
	key := fmt.Appendf(nil, "key=[%s]", bytes.Join(parts, []byte(",")))
	reason := "Can't append new rows in partial update when partial_update_new_key_behavior is ERROR"
	switch u.NewKeys {
	case load.FilterNewKeys:
		reason = "a partial update in strict mode appends no new rows unless partial_update_new_key_behavior is APPEND"
	case load.AppendNewKeys:
		reason = fmt.Sprintf("the unmentioned column `%s` should have default value or be nullable for newly inserted rows", u.missingColumn(b, row))
	}
	if u.Filter == nil || u.NewKeys == load.RefuseNewKeys {
		return doriserr.New(doriserr.DataQuality, "%s. Row with %s is not in table.", reason, key)
	}
	u.Filter(reason, key)
	return nil
}

// checkGrowth refuses rows that would be too large together with the stored values that they keep. It checks only rows
// with a large value, since all smaller values together add a quarter of the limit at most.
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
			if err := u.checkRowGrowth(ctx, b.Slice(row, row+1)); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkRowGrowth does the check of checkGrowth for a block of one row.
func (u *partialUpdate) checkRowGrowth(ctx context.Context, row *block.Block) error {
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
	// The running loads are read before the stored row, so that a load which ends in between is not missed.
	coming := u.w.underWay.add(u.txnID, updatedRow{t.Tablet.ID, string(key)}, sizes)
	reply, err := u.w.hasKeys(ctx, t, u.versions, [][]byte{key}, schema.ToPB(u.cols))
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
