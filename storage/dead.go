package storage

import (
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dorisgo/block"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowset"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// AddressColumns hold each row's address (pk.Row) in the files that flushes and
// compactions make of a UNIQUE tablet. In a load's rowset the position gives it.
var AddressColumns = []value.Column{
	{UniqueID: 1 << 30, Name: "__DORIS_ROW_VERSION__", Type: value.Type{Kind: value.BigInt}},
	{UniqueID: 1<<30 + 1, Name: "__DORIS_ROW_NUMBER__", Type: value.Type{Kind: value.BigInt}},
}

func addressed(rs *tablet.Rowset) bool { return rs.Purged != 0 && pk.Unique(rs.Columns) }

// deadRows are the dead rows that rowsets hold, sorted.
type deadRows map[*tablet.Rowset][]pk.Row

// readDead finds the rows of a tablet's rowsets that are dead at a version.
func readDead(db pebble.Reader, x pk.Index, rowsets []*tablet.Rowset, version int64) (deadRows, error) {
	dead := deadRows{}
	err := x.Dead(db, 0, version, func(row pk.Row, died int64) {
		if rs := tablet.Holder(rowsets, row, died); rs != nil {
			dead[rs] = append(dead[rs], row)
		}
	})
	for _, rows := range dead {
		slices.SortFunc(rows, pk.Row.Compare)
	}
	return dead, err
}

// setDead lists the dead rows of a rowset's file.
func (f *File) setDead(rs *tablet.Rowset, dead []pk.Row) {
	if len(dead) == 0 {
		return
	}
	if !addressed(rs) {
		for _, row := range dead {
			f.Deleted = append(f.Deleted, row.Position())
		}
		return
	}
	f.Dead = block.New(value.Types(AddressColumns))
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
		return e.opts.Codec.ReadParquet(ctx, fileOf(t, rs), cols)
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

// liveSpec describes the live rows of rowsets as rows of cols, with their addresses.
func (e *Engine) liveSpec(ctx context.Context, db pebble.Reader, t *tabletState, rowsets []*tablet.Rowset, cols []value.Column, dead deadRows) *FileSpec {
	n := len(cols)
	spec := &FileSpec{Columns: slices.Concat(cols, AddressColumns), SortKey: rowset.KeyColumns(cols)}
	for _, rs := range rowsets {
		spec.Rows += rs.Rows - int64(len(dead[rs]))
	}
	spec.Chunks = func(yield func([]byte, error) bool) {
		var chunk []byte
		for _, rs := range rowsets {
			position, read := 0, cols
			if addressed(rs) {
				read = spec.Columns
			}
			for b, err := range e.blocks(ctx, db, t, rs, read) {
				if err != nil {
					yield(nil, err)
					return
				}
				if !addressed(rs) {
					b = withAddresses(b, rs, position)
				}
				position += b.Rows()
				live := without(b, dead[rs], func(i int) pk.Row { return pk.Row{Version: b.Col(n).Int64(i), N: b.Col(n + 1).Int64(i)} })
				if chunk = block.AppendEncoded(chunk[:0], live); !yield(chunk, nil) {
					return
				}
			}
		}
	}
	return spec
}

// storedColumns are the columns that a rowset's data were written with.
func storedColumns(rs *tablet.Rowset) []value.Column {
	if addressed(rs) {
		return slices.Concat(rs.Columns, AddressColumns)
	}
	return rs.Columns
}

// withAddresses adds AddressColumns to rows of a load's rowset that begin at a position.
func withAddresses(b *block.Block, rs *tablet.Rowset, position int) *block.Block {
	out := block.New(slices.Concat(b.Types(), value.Types(AddressColumns)))
	for i := range b.NumCols() {
		out.Col(i).AppendColumn(b.Col(i))
	}
	for i := range b.Rows() {
		appendAddress(out, b.NumCols(), pk.At(rs.End, rs.Seq, position+i))
	}
	out.EndRows(b.Rows())
	return out
}

// mergeLimit is the last version that a flush or compaction may take in. For a UNIQUE
// tablet its marks must all be here, and counted. t.mu is held.
func (e *Engine) mergeLimit(t *tabletState) int64 {
	part := e.partition(t.partitionID)
	limit := t.mergeable(part.visible.Load())
	if t.graph.Unique() {
		limit = min(limit, t.gapFree(part.published.Load()))
	}
	return limit
}

// writeMerged writes the file of a flush or compaction: the inputs' rows that are alive
// at the visible version. spec describes all of their rows.
func (e *Engine) writeMerged(ctx context.Context, t *tabletState, inputs []*tablet.Rowset, out *tablet.Rowset, spec *FileSpec) (err error) {
	if value.Aggregated(out.Columns) {
		return e.writeFolded(ctx, t, inputs, out)
	}
	if !pk.Unique(out.Columns) {
		if err := e.applyDeletes(ctx, t, inputs, out, spec); err != nil {
			return err
		}
		return e.writeLeft(ctx, t, out, spec)
	}
	t.mu.Lock()
	out.Purged = max(e.mergeLimit(t), out.End)
	all, x, db := slices.Collect(t.graph.Live()), t.index(t.indexGen), t.root.db.NewSnapshot()
	t.mu.Unlock()
	defer func() { err = errors.Join(err, db.Close()) }()
	for _, in := range inputs {
		out.Purged = max(out.Purged, in.Purged)
	}
	dead, err := readDead(db, x, all, out.Purged)
	if err != nil {
		return err
	}
	return e.writeLeft(ctx, t, out, e.liveSpec(ctx, db, t, inputs, out.Columns, dead))
}

// writeLeft writes the rows that a merge keeps.
func (e *Engine) writeLeft(ctx context.Context, t *tabletState, out *tablet.Rowset, spec *FileSpec) error {
	if spec.Rows < out.Rows {
		out.Rows, out.Bytes = spec.Rows, int64(float64(out.Bytes)*float64(spec.Rows)/float64(out.Rows))
	}
	return e.writeFile(ctx, t, &out.Record, spec)
}

// sweepMarks removes the marks of rows that no readable rowset holds any more.
func (t *tabletState) sweepMarks() error {
	t.mu.Lock()
	if t.marksSwept || t.droppedMs != 0 || !t.graph.Unique() {
		t.mu.Unlock()
		return nil
	}
	t.marksSwept = true
	kept, last, x := t.graph.Oldest(), t.graph.Last(), t.index(t.indexGen)
	t.mu.Unlock()
	// Rowsets of the last version and of later ones may be missing from kept.
	return x.Sweep(func(row pk.Row, died int64) bool { return row.Version < last && tablet.Holder(kept, row, died) == nil })
}
