package rowio

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// readDead finds the rows of each rowset that are dead at Version, sorted.
func (r *Reader) readDead() (map[*tablet.Rowset][]pk.Row, error) {
	dead := map[*tablet.Rowset][]pk.Row{}
	// Marks come sorted, so most are for the same rowset as the one before.
	var last *tablet.Rowset
	var rows []pk.Row
	err := r.Index.Dead(r.DB, 0, r.Version, func(row pk.Row, died int64) {
		rs := tablet.Holder(r.Rowsets, row, died)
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
func setDead(f *rowfile.File, rs *tablet.Rowset, dead []pk.Row) {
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
func shareDead(files []rowfile.File) {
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

func without(b *block.Block, dead []pk.Row, address func(i int) pk.Row) *block.Block {
	if len(dead) == 0 {
		return b
	}
	return b.Where(func(i int) bool {
		_, found := slices.BinarySearchFunc(dead, address(i), pk.Row.Compare)
		return !found
	})
}

// keepLive makes of a rowset's rows, which have the columns have, the live ones as rows of cols
// and AddressColumns.
func keepLive(rs *tablet.Rowset, have, cols []value.Column, dead []pk.Row) rowfile.Filter {
	n, want := len(cols), asStored(rs, cols)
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
func (s *Live) liveBlocks(ctx context.Context, rs *tablet.Rowset, cols []value.Column) rowfile.Blocks {
	read := asStored(rs, cols)
	return rowfile.Filtered(s.Read(ctx, rs, read), keepLive(rs, read, cols, s.dead[rs]))
}

// asStored are cols, followed by AddressColumns if a rowset's data were written with those.
func asStored(rs *tablet.Rowset, cols []value.Column) []value.Column {
	if rs.Addressed() {
		return slices.Concat(cols, rowfile.AddressColumns)
	}
	return cols
}

// withAddresses adds AddressColumns to rows of a load's rowset that begin at a position.
func withAddresses(b *block.Block, rs *tablet.Rowset, position int) *block.Block {
	addresses := block.New(value.Types(rowfile.AddressColumns))
	for i := range b.Rows() {
		appendAddress(addresses, 0, pk.At(rs.End, rs.Seq, position+i))
	}
	return b.Beside(addresses)
}
