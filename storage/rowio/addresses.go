package rowio

import (
	"context"
	"encoding/binary"

	"dorisgo/block"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
)

// addressVectors are the data of rowfile.AddressColumns.
type addressVectors struct{ versions, numbers []byte }

// addressesIn takes the last two columns of a block.
func addressesIn(b *block.Block) addressVectors {
	return addressVectors{b.Col(b.NumCols() - 2).Data(), b.Col(b.NumCols() - 1).Data()}
}

func (a *addressVectors) at(i int) pk.Row {
	return pk.Row{Version: int64(binary.LittleEndian.Uint64(a.versions[8*i:])), N: int64(binary.LittleEndian.Uint64(a.numbers[8*i:]))}
}

// AddressVisitor takes a row of a merged file, and reports whether it wants the next.
type AddressVisitor func(row pk.Row, position int64) bool

// Addresses visits the rows of a merged file in order.
func (r *Reader) Addresses(ctx context.Context, rs *tablet.Rowset, visit AddressVisitor) error {
	var position int64
	for b, err := range r.Read(ctx, rs, rowfile.AddressColumns) {
		if err != nil {
			return err
		}
		addresses := addressesIn(b)
		for i := range b.Rows() {
			if !visit(addresses.at(i), position) {
				return nil
			}
			position++
		}
	}
	return nil
}

// AddressIndex finds the rows of a merged file, which is sorted by key, by their addresses. Without
// one, a single update costs a pass over the file. A nil index finds nothing.
type AddressIndex struct {
	// parts has a stretch of positions for each load's rowset, by partOf.
	parts map[pk.Row]stretch
	// positions count from 1; 0 is a row that the file lacks.
	positions []uint32
}

type stretch struct{ start, length int64 }

// Find returns the position of a row.
func (x *AddressIndex) Find(row pk.Row) (position int64, ok bool) {
	if x == nil {
		return 0, false
	}
	return x.in(x.parts[partOf(row)], int64(row.Position()))
}

func (x *AddressIndex) in(s stretch, n int64) (position int64, ok bool) {
	if n < s.length {
		position = int64(x.positions[s.start+n])
	}
	return position - 1, position > 0
}

// Bytes is about its size.
func (x *AddressIndex) Bytes() int64 {
	if x == nil {
		return 0
	}
	return int64(partBytes*len(x.parts) + 4*len(x.positions))
}

// IndexAddresses walks twice through a file of so many rows. It returns nil if the index needs more
// bytes than room, or if reserve refuses them.
func IndexAddresses(rows, room int64, reserve func(bytes int64) bool, walk func(AddressVisitor) error) (*AddressIndex, error) {
	if 4*rows > room {
		return nil, nil
	}
	x := &AddressIndex{parts: map[pk.Row]stretch{}}
	err := walk(func(row pk.Row, _ int64) bool {
		if n := int64(row.Position()); n >= x.parts[partOf(row)].length {
			x.parts[partOf(row)] = stretch{length: n + 1 + n/32} // the spare room saves most writes to the map
		}
		return x.Bytes() <= room
	})
	var slots int64
	for part, s := range x.parts {
		x.parts[part] = stretch{slots, s.length}
		slots += s.length
	}
	size := x.Bytes() + 4*slots
	reserved := err == nil && size <= room && reserve(size)
	if !reserved {
		return nil, err
	}
	x.positions = make([]uint32, slots)
	parts := partFinder[stretch]{parts: x.parts}
	return x, walk(func(row pk.Row, position int64) bool {
		x.positions[parts.of(row).start+int64(row.Position())] = uint32(position + 1)
		return true
	})
}
