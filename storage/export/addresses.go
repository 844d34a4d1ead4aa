package export

import (
	"context"

	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
)

// addresses visits the rows of a merged file until visit returns false.
func (j *job) addresses(ctx context.Context, rs *tablet.Rowset, visit func(row pk.Row, position int64) bool) error {
	if err := j.spend(ctx, 16*rs.Rows, addressWork); err != nil {
		return err
	}
	var position int64
	for b, err := range j.Read(ctx, rs, rowfile.AddressColumns) {
		if err != nil {
			return err
		}
		for i := range b.Rows() {
			if !visit(pk.Row{Version: b.Col(0).Int64(i), N: b.Col(1).Int64(i)}, position) {
				return nil
			}
			position++
		}
	}
	return nil
}

// addressIndex finds the rows of a merged file, which is sorted by key, by their addresses. Without
// one, a single update would cost a pass over the file. A nil index finds nothing.
type addressIndex struct {
	// parts has a stretch of positions for each load's rowset, by the address of its first row.
	parts map[pk.Row]stretch
	// positions count from 1; 0 is a row that the file lacks.
	positions []uint32
}

type stretch struct{ start, length int64 }

// stretchBytes is about the size of an entry of addressIndex.parts.
const stretchBytes = 64

func partOf(row pk.Row) pk.Row { return pk.At(row.Version, row.Part(), 0) }

func (x *addressIndex) find(row pk.Row) (position int64, ok bool) {
	if x == nil {
		return 0, false
	}
	if s, n := x.parts[partOf(row)], int64(row.Position()); n < s.length {
		position = int64(x.positions[s.start+n])
	}
	return position - 1, position > 0
}

func (x *addressIndex) bytes() int64 {
	if x == nil {
		return 0
	}
	return int64(stretchBytes*len(x.parts) + 4*len(x.positions))
}

// indexAddresses returns nil if all indexes together would take more than Options.IndexBytes.
func (j *job) indexAddresses(ctx context.Context, rs *tablet.Rowset) (*addressIndex, error) {
	limit, used := j.e.opts.IndexBytes, &j.e.indexBytes
	room := limit - used.Load()
	if 4*rs.Rows > room {
		return nil, nil
	}
	x := &addressIndex{parts: map[pk.Row]stretch{}}
	err := j.addresses(ctx, rs, func(row pk.Row, _ int64) bool {
		if n := int64(row.Position()); n >= x.parts[partOf(row)].length {
			x.parts[partOf(row)] = stretch{length: n + 1}
		}
		return x.bytes() <= room
	})
	if err != nil || x.bytes() > room {
		return nil, err
	}
	var slots int64
	for part, s := range x.parts {
		x.parts[part] = stretch{slots, s.length}
		slots += s.length
	}
	size := x.bytes() + 4*slots
	if used.Add(size) > limit {
		used.Add(-size)
		return nil, nil
	}
	j.indexBytes += size
	x.positions = make([]uint32, slots)
	return x, j.addresses(ctx, rs, func(row pk.Row, position int64) bool {
		x.positions[x.parts[partOf(row)].start+int64(row.Position())] = uint32(position + 1)
		return true
	})
}
