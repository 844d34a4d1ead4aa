package plan

import (
	"maps"
	"math"
	"slices"

	"dorisgo/sql/logical"
)

// maxSent bounds what each backend gets of the tables that a leaf needs whole, in bytes.
const maxSent = 256 << 20

// deal chooses the tables of which each backend reads its own tablets, such that the
// fewest bytes travel. The others are sent to all of these backends. It returns nil if it
// is cheaper to gather everything on the coordinator.
func (r *reader) deal(b *logical.Block) (best []int) {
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
		if least == 0 {
			return best
		}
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
func (r *reader) colocated(b *logical.Block, first int) []int {
	dealt := []int{first}
	on := r.common(dealt)
	for n := 0; n < len(dealt); n++ {
		for _, i := range b.Beside(dealt[n]) {
			if r.stored(i) && !r.apart[first] && !r.apart[i] && !slices.Contains(dealt, i) && on.has(r.tables[i]) {
				on.narrow(r.tables[i])
				dealt = append(dealt, i)
			}
		}
	}
	return dealt
}

// sent is about how many bytes the backends of a leaf fetch, infinite if it is too much for one.
func (r *reader) sent(b *logical.Block, dealt []int) (total float64) {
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

// slot is the position of a tablet in its table. Colocated tables keep equal keys in equal slots.
type slot struct{ partition, bucket int }

// sites are the backends that can read all tablets in a slot.
type sites map[slot][]int64

// common are the sites of some tables.
func (r *reader) common(tables []int) sites {
	on := sites{}
	for _, i := range tables {
		on.narrow(r.tables[i])
	}
	return on
}

// has reports whether narrow would leave each slot a backend.
func (s sites) has(tablets []*tablet) bool {
	return !slices.ContainsFunc(tablets, func(tb *tablet) bool { return s[tb.slot] != nil && !slices.ContainsFunc(s[tb.slot], tb.heldBy) })
}

// narrow keeps the backends that can read these tablets too.
func (s sites) narrow(tablets []*tablet) {
	for _, tb := range tablets {
		if s[tb.slot] == nil {
			s[tb.slot] = slices.Clone(tb.holders)
		}
		s[tb.slot] = slices.DeleteFunc(s[tb.slot], func(id int64) bool { return !tb.heldBy(id) })
	}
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
			if n == 0 && at[tb.slot] == 0 {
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
