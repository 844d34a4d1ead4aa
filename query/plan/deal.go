package plan

import (
	"cmp"
	"slices"

	"dorisgo/sql/translate"
)

// maxSent bounds what each backend gets of the tables that a leaf needs whole, in bytes.
const maxSent = 32 << 20

// deal chooses the tables of which each backend reads its own tablets: the largest one that
// allows it, with those whose buckets lie beside its own. The others are sent to all
// backends, if that is less than to bring the large one together.
func (r *reader) deal(b *translate.Block) []int {
	if slices.ContainsFunc(b.Tables, r.isFiles) {
		return nil // every backend would read them
	}
	spread := slices.DeleteFunc(slices.Clone(b.Spread), func(i int) bool { return r.Blocks[i] != nil })
	if len(spread) == 0 {
		return nil
	}
	first := slices.MaxFunc(spread, func(i, k int) int { return cmp.Compare(r.size(i), r.size(k)) })
	dealt := []int{first}
	for n := 0; n < len(dealt); n++ {
		for _, i := range b.Beside(dealt[n]) {
			if !slices.Contains(dealt, i) && r.together(append(slices.Clone(dealt), i)) {
				dealt = append(dealt, i)
			}
		}
	}
	sent := int64(0)
	for _, i := range b.Tables {
		if slices.Contains(dealt, i) || r.Blocks[i] != nil {
			continue
		}
		size := r.size(i)
		if size == 0 {
			r.wantsSizes = true
			return nil
		}
		sent += size
	}
	if sent > maxSent || sent > 0 && sent*int64(len(r.places(dealt))) > r.size(first) {
		return nil
	}
	return dealt
}

// size is about how many bytes the statement needs of a table, 0 if that is not known.
func (r *reader) size(i int) int64 {
	if r.Size == nil {
		return 0
	}
	ref := &r.Statement.Tables[i]
	return r.Size(ref.Table.ID) * int64(len(ref.Columns)) / int64(len(ref.Table.Columns))
}

// slot is what tablets of several tables have in common that hold rows with equal keys.
type slot struct{ partition, bucket int }

// common are the backends that can read the tablets in each slot of some tables.
func (r *reader) common(tables []int) map[slot][]int64 {
	out := map[slot][]int64{}
	for _, i := range tables {
		for _, tb := range r.tables[i] {
			on, seen := out[tb.slot]
			if !seen {
				on = tb.holders
			}
			out[tb.slot] = slices.DeleteFunc(slices.Clone(on), func(id int64) bool { return !slices.Contains(tb.holders, id) })
		}
	}
	return out
}

// together reports whether each slot has a backend that can read all of its tablets.
func (r *reader) together(tables []int) bool {
	for _, on := range r.common(tables) {
		if len(on) == 0 {
			return false
		}
	}
	return true
}

// places spreads the slots of some tables over backends: for each backend its tablets of
// each table.
func (r *reader) places(tables []int) map[int64]map[int][]*tablet {
	out := map[int64]map[int][]*tablet{}
	on, at := r.common(tables), map[slot]int64{}
	for _, i := range tables {
		for _, tb := range r.tables[i] {
			id, chosen := at[tb.slot]
			if !chosen {
				id = r.choose(on[tb.slot])
				at[tb.slot] = id
			}
			if out[id] == nil {
				out[id] = map[int][]*tablet{}
				for _, k := range tables {
					out[id][k] = nil
				}
			}
			out[id][i] = append(out[id][i], tb)
		}
	}
	return out
}
