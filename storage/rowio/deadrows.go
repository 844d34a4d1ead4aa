package rowio

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/internal/bitmap"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// without drops the rows at some positions.
func without(b *block.Block, dead bitmap.Bitmap) *block.Block {
	if dead == nil {
		return b
	}
	return b.Where(func(i int) bool { return !dead.Has(i) })
}

// keepLive makes of a rowset's rows, which have the columns have, the live ones as rows of cols
// and AddressColumns.
func keepLive(rs *tablet.Rowset, have, cols []value.Column, dead *deadSet) rowfile.Filter {
	want := asStored(rs, cols)
	return func(b *block.Block, position int) (*block.Block, error) {
		b, err := b.Project(have, want)
		if err != nil {
			return nil, err
		}
		if !rs.Addressed() {
			return without(withAddresses(b, rs, position), dead.asLoaded(rs).Cut(position, b.Rows())), nil
		}
		if dead == nil {
			return b, nil
		}
		positions := bitmap.New(b.Rows())
		dead.search(b, positions, 0)
		return without(b, positions), nil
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
		row := pk.At(rs.End, rs.Seq, position+i)
		addresses.Col(0).AppendInt64(row.Version)
		addresses.Col(1).AppendInt64(row.N)
	}
	return b.Beside(addresses)
}
