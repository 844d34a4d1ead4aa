package plan

import (
	"maps"
	"math"
	"slices"

	"dorisgo/sql/translate"
)

// maxSent bounds what each backend gets of the tables that a leaf needs whole, in bytes.
const maxSent = 256 << 20

// deal chooses the tables of which each backend reads its own tablets, such that the
// fewest bytes travel. The others are sent to all of these backends. It returns nil if it
// is cheaper to gather everything on the coordinator.
func (r *reader) deal(b *translate.Block) (best []int) {
	if slices.ContainsFunc(b.Tables, r.isFiles) {
		return nil // every backend would read them
	}
	least := math.Inf(1)
	for _, first := range b.Spread {
		if !r.stored(first) {
			continue
		}
		dealt := r.colocated(b, first)
		if sent := r.sent(b, dealt); sent < least {
			best, least = dealt, sent
		}
	}
	if least == 0 {
		return best
	}
	gathered := 0.0
	for _, i := range b.Tables {
		gathered += r.away(i, r.at)
	}
	if least >= gathered {
		return nil
	}
	return best
}

// colocated is a table and those whose buckets lie beside its own.
func (r *reader) colocated(b *translate.Block, first int) []int {
	dealt := []int{first}
	for n := 0; n < len(dealt); n++ {
		for _, i := range b.Beside(dealt[n]) {
			if r.stored(i) && !slices.Contains(dealt, i) && r.together(append(slices.Clone(dealt), i)) {
				dealt = append(dealt, i)
			}
		}
	}
	return dealt
}

// sent is about how many bytes the backends of a leaf fetch, infinite if it is too much for one.
func (r *reader) sent(b *translate.Block, dealt []int) (total float64) {
	// Only a trial: the tablets are not given away yet.
	defer func(load map[int64]int) { r.load = load }(maps.Clone(r.load))
	for _, id := range slices.Sorted(maps.Keys(r.places(dealt))) {
		own := 0.0
		for _, i := range b.Tables {
			if !slices.Contains(dealt, i) {
				own += r.away(i, id)
			}
		}
		if own > maxSent {
			return math.Inf(1)
		}
		total += own
	}
	return total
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

// places spreads the slots of some tables over backends. If pruning left none, the
// coordinator gets an empty share: count(*) of nothing is still a row.
func (r *reader) places(tables []int) map[int64]share {
	empty := share{}
	for _, i := range tables {
		empty[i] = nil
	}
	on, at := r.common(tables), map[slot]int64{}
	out := map[int64]share{}
	for n, i := range tables {
		for _, tb := range r.tables[i] {
			if n == 0 {
				at[tb.slot] = r.choose(on[tb.slot])
			}
			id, needed := at[tb.slot] // the others matter only beside the first table
			if !needed {
				continue
			}
			if out[id] == nil {
				out[id] = maps.Clone(empty)
			}
			out[id][i] = append(out[id][i], tb)
		}
	}
	if len(out) == 0 {
		out[r.at] = empty
	}
	return out
}
