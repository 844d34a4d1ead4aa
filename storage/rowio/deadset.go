package rowio

import (
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"dorisgo/internal/bitmap"
	"dorisgo/storage/pk"
	"dorisgo/storage/tablet"
)

// deadSet has the rows of a rowset that are dead at some version. Once readDead has returned it, its
// rows never change, so queries share it. A nil set is empty.
type deadSet struct {
	count int64
	// parts has the rows' positions in the rowsets that loads brought them in, by partOf.
	parts map[pk.Row]bitmap.Bitmap
	// bytes is about its size, once all positions are known.
	bytes int64

	// The rest is for a merged file, where the rows have other positions. Those are found on demand:
	// for the whole file, or for row groups, by their first position.
	positions atomic.Pointer[bitmap.Bitmap]
	groups    sync.Map
	file      *mergedFile
}

// deadSets has an entry for each rowset of a tablet.
type deadSets map[*tablet.Rowset]*deadSet

// partBytes is about the size of an entry in a map of parts.
const partBytes = 64

// partOf is the address of the first row of the rowset that a load brought a row in.
func partOf(row pk.Row) pk.Row { return pk.At(row.Version, row.Part(), 0) }

// asLoaded are the positions in a rowset that no merge has made.
func (d *deadSet) asLoaded(rs *tablet.Rowset) bitmap.Bitmap {
	if d == nil {
		return nil
	}
	return d.parts[pk.At(rs.End, rs.Seq, 0)]
}

// partFinder is several times faster than its map for the rows of a merged file, whose parts take turns.
type partFinder[T any] struct {
	parts  map[pk.Row]T
	recent [256]struct {
		part  pk.Row
		value T
	}
}

func (f *partFinder[T]) of(row pk.Row) T {
	part := partOf(row)
	r := &f.recent[byte(row.Version+row.N>>32*37)]
	if r.part != part {
		r.part, r.value = part, f.parts[part]
	}
	return r.value
}

// readDead finds the dead rows at Version of some neighbouring rowsets. It reads only the marks that
// are news to known, which is of that version or an earlier one.
func (r *Reader) readDead(of []*tablet.Rowset, known deadVersion) (deadSets, error) {
	sets, first := make(deadSets, len(of)), int64(math.MaxInt64)
	for i, rs := range of {
		d, ok := known.sets[rs]
		if ok {
			first = min(first, known.version+1)
		} else {
			first = min(first, tablet.FirstDeath(of[i:i+1]))
		}
		sets[rs] = d
	}
	var last *deadUpdate // marks come sorted, so most are for the same rowset as the one before
	updates := map[*tablet.Rowset]*deadUpdate{}
	holder, born := tablet.Holders(r.Rowsets), pk.Span{First: of[0].Start, Last: of[len(of)-1].End}
	err := r.Index.DeadOf(r.DB, born, pk.Span{First: first, Last: r.Version}, func(row pk.Row, died int64) {
		rs := holder(row, died)
		if rs == nil {
			return
		}
		if last == nil || last.rs != rs {
			if updates[rs] == nil {
				updates[rs] = newDeadUpdate(rs, sets[rs])
			}
			last = updates[rs]
		}
		last.add(row)
	})
	for rs, u := range updates {
		sets[rs] = u.finish()
	}
	return sets, err
}

// deadUpdate makes a set from an earlier one, with which it shares the parts that do not change.
type deadUpdate struct {
	rs      *tablet.Rowset
	earlier *deadSet
	// changed has its own copies of parts. bits are those of the part at hand, and own says that they are such a copy.
	changed map[pk.Row]bitmap.Bitmap
	part    pk.Row
	bits    bitmap.Bitmap
	own     bool
	added   int64
	// positions are kept up to date if index is set.
	positions bitmap.Bitmap
	index     *AddressIndex
}

func newDeadUpdate(rs *tablet.Rowset, earlier *deadSet) *deadUpdate {
	if earlier == nil {
		earlier = &deadSet{parts: map[pk.Row]bitmap.Bitmap{}, file: &mergedFile{}, bytes: 8*partBytes + rs.Rows/8}
	}
	u := &deadUpdate{rs: rs, earlier: earlier, changed: map[pk.Row]bitmap.Bitmap{}}
	if positions, index := earlier.positions.Load(), earlier.file.index.Load(); positions != nil && index != nil {
		u.positions, u.index = slices.Clone(*positions), index
	}
	return u
}

func (u *deadUpdate) add(row pk.Row) {
	if part := partOf(row); part != u.part {
		u.turnTo(part)
	}
	if u.bits.Has(int(row.Position())) {
		return
	}
	if !u.own {
		u.bits, u.own = slices.Clone(u.bits), true
	}
	u.bits, u.added = u.bits.With(int(row.Position())), u.added+1
	if position, ok := u.index.Find(row); ok {
		u.positions = u.positions.With(int(position))
	}
}

func (u *deadUpdate) turnTo(part pk.Row) {
	if u.own {
		u.changed[u.part] = u.bits
	}
	u.part = part
	u.bits, u.own = u.changed[part]
	if !u.own {
		u.bits = u.earlier.parts[part]
	}
}

func (u *deadUpdate) finish() *deadSet {
	u.turnTo(pk.Row{})
	was := u.earlier
	if u.added == 0 {
		return was
	}
	d := &deadSet{count: was.count + u.added, parts: maps.Clone(was.parts), bytes: was.bytes, file: was.file}
	if u.index != nil {
		d.positions.Store(new(u.positions))
	}
	for part, bits := range u.changed {
		d.parts[part] = bits
		d.bytes += 8 * int64(cap(bits)-cap(was.parts[part]))
	}
	d.bytes += partBytes * int64(len(d.parts)-len(was.parts))
	return d
}
