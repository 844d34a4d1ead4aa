package rowio

import (
	"context"
	"math/bits"
	"slices"

	"dorisgo/block"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// readDead finds the rows of some neighbouring rowsets that are dead at Version, sorted.
func (r *Reader) readDead(of []*tablet.Rowset) (map[*tablet.Rowset][]pk.Row, error) {
	dead := map[*tablet.Rowset][]pk.Row{}
	// Marks come sorted, so most are for the same rowset as the one before.
	var last *tablet.Rowset
	var rows []pk.Row
	holder, born := tablet.Holders(r.Rowsets), pk.Span{First: of[0].Start, Last: of[len(of)-1].End}
	err := r.Index.DeadOf(r.DB, born, pk.Span{First: tablet.FirstDeath(of), Last: r.Version}, func(row pk.Row, died int64) {
		rs := holder(row, died)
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
		pk.Sort(rows)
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

// rowSet is a hash table of rows, in which the zero Row marks a free place. A merge asks it for each
// row, in the order of the keys and so at random.
type rowSet []pk.Row

func newRowSet(rows []pk.Row) rowSet {
	s := make(rowSet, 2*len(rows))
	for _, row := range rows {
		*s.place(row) = row
	}
	return s
}

// place is where a row is, or would be.
func (s rowSet) place(row pk.Row) *pk.Row {
	const golden = 0x9e3779b97f4a7c15
	i, _ := bits.Mul64((uint64(row.Version)*golden+uint64(row.N))*golden, uint64(len(s)))
	for s[i].Version != 0 && s[i] != row {
		i++
		if i == uint64(len(s)) {
			i = 0
		}
	}
	return &s[i]
}

func without(b *block.Block, dead rowSet, address func(i int) pk.Row) *block.Block {
	if len(dead) == 0 {
		return b
	}
	return b.Where(func(i int) bool { return dead.place(address(i)).Version == 0 })
}

// keepLive makes of a rowset's rows, which have the columns have, the live ones as rows of cols
// and AddressColumns.
func keepLive(rs *tablet.Rowset, have, cols []value.Column, dead []pk.Row) rowfile.Filter {
	n, want, set := len(cols), asStored(rs, cols), newRowSet(dead)
	return func(b *block.Block, position int) (*block.Block, error) {
		b, err := b.Project(have, want)
		if err != nil {
			return nil, err
		}
		if !rs.Addressed() {
			b = withAddresses(b, rs, position)
		}
		return without(b, set, func(i int) pk.Row { return pk.Row{Version: b.Col(n).Int64(i), N: b.Col(n + 1).Int64(i)} }), nil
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
