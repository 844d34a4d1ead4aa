package storage

import (
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// deadRows are the dead rows that rowsets hold, sorted.
type deadRows map[*tablet.Rowset][]pk.Row

// readDead finds the rows of a tablet's rowsets that are dead at a version.
func readDead(db pebble.Reader, x pk.Index, rowsets []*tablet.Rowset, version int64) (deadRows, error) {
	dead := deadRows{}
	// Marks come sorted, so most are for the same rowset as the one before.
	var last *tablet.Rowset
	var rows []pk.Row
	err := x.Dead(db, 0, version, func(row pk.Row, died int64) {
		rs := tablet.Holder(rowsets, row, died)
		if rs == nil {
			return
		}
		if rs != last {
			dead[last] = rows
			last, rows = rs, dead[rs]
		}
		rows = append(rows, row)
	})
	dead[last] = rows
	delete(dead, nil)
	for _, rows := range dead {
		slices.SortFunc(rows, pk.Row.Compare)
	}
	return dead, err
}

// setDead lists the dead rows of a rowset's file.
func setDead(f *File, rs *tablet.Rowset, dead []pk.Row) {
	if len(dead) == 0 {
		return
	}
	if !rs.Addressed() {
		for _, row := range dead {
			f.Deleted = append(f.Deleted, row.Position())
		}
		return
	}
	f.Dead = block.New(value.Types(rowfile.AddressColumns))
	for _, row := range dead {
		appendAddress(f.Dead, 0, row)
		f.Dead.EndRow()
	}
}

// shareDead joins the lists of files of one tablet, in which no address occurs twice.
func shareDead(files []File) {
	var all *block.Block
	for i, f := range files {
		if all == nil {
			all = f.Dead
		} else if f.Dead != nil {
			all.AppendBlock(f.Dead)
			files[i].Dead = all
		}
	}
}

func appendAddress(b *block.Block, col int, row pk.Row) {
	b.Col(col).AppendInt64(row.Version)
	b.Col(col + 1).AppendInt64(row.N)
}

func decodeInline(rs *tablet.Rowset, data []byte) (*block.Block, error) {
	b := block.New(value.Types(rs.Columns))
	if _, err := block.DecodeAppend(b, data); err != nil {
		return nil, damaged(rs, "unreadable: "+err.Error())
	}
	return b, nil
}

// liveInline returns an inline rowset without its dead rows.
func liveInline(rs *tablet.Rowset, data []byte, dead []pk.Row) (InlineRowset, error) {
	if len(dead) == 0 {
		return InlineRowset{&rs.Record, data}, nil
	}
	b, err := decodeInline(rs, data)
	if err != nil {
		return InlineRowset{}, err
	}
	return inlineOf(rs, without(b, dead, func(i int) pk.Row { return pk.At(rs.End, rs.Seq, i) })), nil
}

// inlineOf is an inline rowset with only some of its rows.
func inlineOf(rs *tablet.Rowset, b *block.Block) InlineRowset {
	data := block.AppendEncoded(nil, b)
	rec := &rowset.Record{Meta: rs.Meta, ColumnsID: rs.ColumnsID, Kind: rs.Kind, Start: rs.Start, End: rs.End, Seq: rs.Seq}
	rec.Rows, rec.Bytes, rec.Checksum = int64(b.Rows()), int64(len(data)), rowset.Checksum(data)
	return InlineRowset{rec, data}
}

func without(b *block.Block, dead []pk.Row, address func(i int) pk.Row) *block.Block {
	if len(dead) == 0 {
		return b
	}
	live := make([]int32, 0, b.Rows())
	for i := range b.Rows() {
		if _, found := slices.BinarySearchFunc(dead, address(i), pk.Row.Compare); !found {
			live = append(live, int32(i))
		}
	}
	return b.Gather(live)
}

// blocks reads some columns of all rows of a rowset, in order.
func (e *Engine) blocks(ctx context.Context, db pebble.Reader, t *tabletState, rs *tablet.Rowset, cols []value.Column) iter.Seq2[*block.Block, error] {
	if rs.Kind == rowset.File {
		return e.codec.Read(ctx, fileOf(t, rs), cols)
	}
	return func(yield func(*block.Block, error) bool) {
		var b *block.Block
		var decodeErr error
		err := inlineData(ctx, db, []*tablet.Rowset{rs}, func(_ *tablet.Rowset, data []byte) bool {
			b, decodeErr = decodeInline(rs, data)
			return true
		})
		if err := errors.Join(err, decodeErr); err != nil {
			yield(nil, err)
			return
		}
		yield(b.Project(rs.Columns, cols))
	}
}

// keepLive makes of a rowset's rows, which have the columns have, the live ones as rows of cols
// and AddressColumns.
func keepLive(rs *tablet.Rowset, have, cols []value.Column, dead []pk.Row) rowfile.Filter {
	n, want := len(cols), cols
	if rs.Addressed() {
		want = slices.Concat(cols, rowfile.AddressColumns)
	}
	return func(b *block.Block, position int) (*block.Block, error) {
		b, err := b.Project(have, want)
		if err != nil {
			return nil, err
		}
		if !rs.Addressed() {
			b = withAddresses(b, rs, position)
		}
		return without(b, dead, func(i int) pk.Row { return pk.Row{Version: b.Col(n).Int64(i), N: b.Col(n + 1).Int64(i)} }), nil
	}
}

// liveBlocks reads the live rows of a rowset as rows of cols and AddressColumns.
func (s *Snapshot) liveBlocks(ctx context.Context, rs *tablet.Rowset, cols []value.Column) iter.Seq2[*block.Block, error] {
	read := cols
	if rs.Addressed() {
		read = slices.Concat(cols, rowfile.AddressColumns)
	}
	return rowfile.Filtered(s.e.blocks(ctx, s.db, s.state, rs, read), keepLive(rs, read, cols, s.dead[rs]))
}

// storedColumns are the columns that a rowset's data were written with.
func storedColumns(rs *tablet.Rowset) []value.Column {
	if rs.Addressed() {
		return slices.Concat(rs.Columns, rowfile.AddressColumns)
	}
	return rs.Columns
}

// withAddresses adds AddressColumns to rows of a load's rowset that begin at a position.
func withAddresses(b *block.Block, rs *tablet.Rowset, position int) *block.Block {
	addresses := block.New(value.Types(rowfile.AddressColumns))
	for i := range b.Rows() {
		appendAddress(addresses, 0, pk.At(rs.End, rs.Seq, position+i))
	}
	return b.Beside(addresses)
}

// mergeLimit is the last version that a flush or compaction may take in. For a UNIQUE
// tablet its marks must all be here, and counted. t.mu is held.
func (e *Engine) mergeLimit(t *tabletState) int64 {
	part := e.partition(t.PartitionID)
	limit := t.mergeable(part.visible.Load())
	if t.graph.Unique() {
		limit = min(limit, t.gapFree(part.published.Load()))
	}
	return limit
}

// writeLive is writeMerged for a UNIQUE tablet.
func (e *Engine) writeLive(ctx context.Context, t *tabletState, inputs []*tablet.Rowset, out *tablet.Rowset) (sums []byte, err error) {
	t.mu.Lock()
	out.Purged = max(e.mergeLimit(t), out.End)
	all, x, db := slices.Collect(t.graph.Live()), t.index(t.indexGen), t.root.DB.NewSnapshot()
	t.mu.Unlock()
	defer func() { err = errors.Join(err, db.Close()) }()
	for _, in := range inputs {
		out.Purged = max(out.Purged, in.Purged)
	}
	dead, err := readDead(db, x, all, out.Purged)
	if err != nil {
		return nil, err
	}
	var rows int64
	for _, rs := range inputs {
		rows += rs.Rows - int64(len(dead[rs]))
	}
	return e.writeKept(ctx, db, t, inputs, out, slices.Concat(out.Columns, rowfile.AddressColumns), rows, func(rs *tablet.Rowset) rowfile.Filter {
		return keepLive(rs, storedColumns(rs), out.Columns, dead[rs])
	})
}

// sweepMarks removes the marks of rows that no readable rowset holds any more.
func (t *tabletState) sweepMarks() error {
	t.mu.Lock()
	if t.marksSwept || t.DroppedMs != 0 || !t.graph.Unique() {
		t.mu.Unlock()
		return nil
	}
	t.marksSwept = true
	kept, last, x := t.graph.Oldest(), t.graph.Last(), t.index(t.indexGen)
	t.mu.Unlock()
	// Rowsets of the last version and of later ones may be missing from kept.
	return x.Sweep(func(row pk.Row, died int64) bool { return row.Version < last && tablet.Holder(kept, row, died) == nil })
}
