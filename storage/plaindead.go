package storage

import (
	"context"
	"iter"
	"math/bits"
	"sort"

	"dorisgo/block"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/tablet"
	"dorisgo/value"
)

// bitmap is a set of positions.
type bitmap struct {
	words []uint64
	count int64
}

func (m *bitmap) has(position int64) bool {
	return position>>6 < int64(len(m.words)) && m.words[position>>6]>>(position&63)&1 != 0
}

func (m *bitmap) add(position int64) {
	if m.has(position) {
		return
	}
	if lacking := int(position>>6) + 1 - len(m.words); lacking > 0 {
		m.words = append(m.words, make([]uint64, lacking)...)
	}
	m.words[position>>6] |= 1 << (position & 63)
	m.count++
}

// all yields the positions in ascending order.
func (m *bitmap) all(yield func(int64) bool) {
	for i, w := range m.words {
		for ; w != 0; w &= w - 1 {
			if !yield(int64(i<<6 + bits.TrailingZeros64(w))) {
				return
			}
		}
	}
}

// without is a rowfile.Filter that drops the rows at the positions.
func (m *bitmap) without(b *block.Block, position int) (*block.Block, error) {
	rows := make([]int32, 0, b.Rows())
	for i := range b.Rows() {
		if !m.has(int64(position + i)) {
			rows = append(rows, int32(i))
		}
	}
	if len(rows) == b.Rows() {
		return b, nil
	}
	return b.Gather(rows), nil
}

// deadSet has the rows of a rowset that delete marks or the predicates of DELETEs hide.
type deadSet struct {
	bitmap
	// It holds for the versions in [changed, through].
	changed, through int64
	// lookups counts how often addresses had to be found in the rowset's file.
	lookups int
	index   *addressIndex
}

// findDead brings the dead rows of all rowsets to the job's version.
func (j *plainJob) findDead(ctx context.Context) error {
	unique := pk.Unique(j.rowsets[0].Columns)
	if !unique && j.hidden == nil && len(j.deadSets) == 0 {
		return nil
	}
	sets := make(map[*tablet.Rowset]*deadSet, len(j.rowsets))
	for _, rs := range j.rowsets {
		d, alive := j.deadSets[rs], max(rs.Start-1, rs.Purged)
		if d == nil {
			d = &deadSet{through: alive}
		} else if j.Version < d.changed {
			d.bitmap, d.changed, d.through = bitmap{}, 0, alive
		}
		sets[rs] = d
	}
	if j.deadSets = sets; unique {
		return j.findMarked(ctx)
	}
	return j.findMatched(ctx)
}

// deadIn counts and lists the dead rows of a piece.
func (j *plainJob) deadIn(p *piece) (count int64, _ iter.Seq[int64]) {
	for _, rs := range p.sources {
		if d := j.deadSets[rs]; d != nil {
			count += d.count
		}
	}
	return count, func(yield func(int64) bool) {
		var first int64
		for _, rs := range p.sources {
			for position := range j.deadSets[rs].all {
				if !yield(first + position) {
					return
				}
			}
			first += rs.Rows
		}
	}
}

// findMarked reads the delete marks that are new to some rowset.
func (j *plainJob) findMarked(ctx context.Context) error {
	known := j.Version
	for _, d := range j.deadSets {
		known = min(known, d.through)
	}
	marked := deadRows{}
	err := j.state.index(j.indexGen).Dead(j.db, known+1, j.Version, func(row pk.Row, died int64) {
		if rs := tablet.Holder(j.rowsets, row, died); rs != nil && died > j.deadSets[rs].through {
			marked[rs], j.deadSets[rs].changed = append(marked[rs], row), max(j.deadSets[rs].changed, died)
		}
	})
	if err != nil {
		return err
	}
	for rs, d := range j.deadSets {
		if err := j.mark(ctx, rs, d, marked[rs]); err != nil {
			return err
		}
		d.through = max(d.through, j.Version)
	}
	return nil
}

// mark adds rows of a rowset to its set.
func (j *plainJob) mark(ctx context.Context, rs *tablet.Rowset, d *deadSet, rows []pk.Row) (err error) {
	if !addressed(rs) || len(rows) == 0 {
		for _, row := range rows {
			d.add(int64(row.Position()))
		}
		return nil
	}
	// A reader that comes only once does not pay for an index.
	if d.lookups++; d.lookups == 2 {
		if d.index, err = j.indexAddresses(ctx, rs); err != nil {
			return err
		}
	}
	missing := make(map[pk.Row]struct{})
	for _, row := range rows {
		if position, ok := d.index.find(row); ok {
			d.add(position)
		} else {
			missing[row] = struct{}{}
		}
	}
	if len(missing) == 0 {
		return nil
	}
	err = j.addresses(ctx, rs, func(row pk.Row, position int64) bool {
		if _, ok := missing[row]; ok {
			d.add(position)
			delete(missing, row)
		}
		return len(missing) > 0
	})
	if err == nil && len(missing) > 0 {
		return corrupt("rowset %s lacks %d rows that are marked as deleted", rs.ID, len(missing))
	}
	return err
}

// addresses visits the rows of a merged file until visit returns false.
func (j *plainJob) addresses(ctx context.Context, rs *tablet.Rowset, visit func(row pk.Row, position int64) bool) error {
	if err := j.spend(ctx, 16*rs.Rows, addressWork); err != nil {
		return err
	}
	var position int64
	for b, err := range j.e.blocks(ctx, j.db, j.state, rs, rowfile.AddressColumns) {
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

// indexAddresses returns nil if all indexes together would take more than half of Options.CacheBytes.
func (j *plainJob) indexAddresses(ctx context.Context, rs *tablet.Rowset) (*addressIndex, error) {
	limit, used := j.e.opts.CacheBytes/2, &j.e.plain.indexBytes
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

// findMatched tests each rowset with the DELETEs that are new to it.
func (j *plainJob) findMatched(ctx context.Context) error {
	var versions []int64
	for _, rs := range j.rowsets {
		if rs.Delete != nil {
			versions = append(versions, rs.End)
		}
	}
	for _, rs := range j.rowsets {
		// The predicates of a rowset are the last ones of the tablet.
		d, predicates := j.deadSets[rs], j.hidden[rs]
		untried := len(versions) - sort.Search(len(versions), func(i int) bool { return versions[i] > d.through })
		if predicates = predicates[max(len(predicates)-untried, 0):]; len(predicates) > 0 {
			d.changed = max(d.changed, versions[len(versions)-1])
			if err := j.match(ctx, rs, d, predicates); err != nil {
				return err
			}
		}
		d.through = max(d.through, j.Version)
	}
	return nil
}

// match adds the rows that predicates match to a rowset's set.
func (j *plainJob) match(ctx context.Context, rs *tablet.Rowset, d *deadSet, predicates []block.Predicate) error {
	tested := block.Tested(predicates)
	if err := j.spend(ctx, rs.Bytes*int64(len(tested))/int64(len(rs.Columns)), matchWork); err != nil {
		return err
	}
	numbered := append(tested[:len(tested):len(tested)], rowfile.AddressColumns[1])
	var first int64
	for b, err := range j.e.blocks(ctx, j.db, j.state, rs, tested) {
		if err != nil {
			return err
		}
		numbers := block.New(value.Types(numbered[len(tested):]))
		for i := range b.Rows() {
			numbers.Col(0).AppendInt64(int64(i))
		}
		numbers.EndRows(b.Rows())
		left, err := b.Beside(numbers).Without(numbered, predicates)
		if err != nil {
			return err
		}
		next := 0
		for i := range int64(b.Rows()) {
			if next < left.Rows() && left.Col(len(tested)).Int64(next) == i {
				next++
			} else {
				d.add(first + i)
			}
		}
		first += int64(b.Rows())
	}
	return nil
}
