package keyrun

import "math"

// Lane is a range of sizes of merges. Each has a worker, so that a short merge waits for no long one.
type Lane int

// Lanes is their number. The last one has the largest merges.
const Lanes Lane = 3

var laneBytes = [Lanes + 1]int64{0, 4 << 20, 256 << 20, math.MaxInt64}

const (
	// fanIn runs of about one size are merged, and at most maxFanIn.
	fanIn, maxFanIn = 4, 16
	// tinyBytes is the size below which runs count as equal.
	tinyBytes = 4 << 10
	// Crowd is the number of runs beyond which those of unequal sizes are merged too.
	Crowd = 24
)

func (l List) size() (n int64) {
	for _, r := range l {
		n += r.size
	}
	return n
}

// due returns the newest neighbours that are worth a merge and together have a size within some limits.
// Each merge puts an entry into a run several times as large.
func (l List) due(above, through int64) (inputs List) {
	var cheapest List
	for end := len(l); end >= fanIn && inputs == nil; end-- {
		var size, weight, largest int64
		for start := end - 1; start >= max(end-maxFanIn, 0) && !l[start].merging; start-- {
			one := max(l[start].size, tinyBytes)
			size, weight, largest = size+l[start].size, weight+one, max(largest, one)
			if 2*weight >= (2*fanIn-1)*largest && size > above && size <= through {
				inputs = l[start:end]
			}
			if len(l) > Crowd && end-start == fanIn && (cheapest == nil || size < cheapest.size()) {
				cheapest = l[start:end]
			}
		}
	}
	if size := cheapest.size(); inputs == nil && size > above && size <= through {
		return cheapest
	}
	return inputs
}

// wasteful returns the oldest runs if a merge would drop a third of them, or entries that Purge has asked to drop.
func (l List) wasteful(h horizon) (inputs List) {
	var raw, waste int64
	for i := 0; l.Complete() && i < len(l) && l[i].newest <= h.oldest && !l[i].merging; i++ {
		raw, waste = raw+l[i].raw, waste+l[i].replaced
		if l[i].newest <= h.forget {
			waste += l[i].deletes
		}
		if waste > 0 && 3*waste >= raw || l[i].replaced > 0 && l[i].newest <= h.purge {
			inputs = l[:i+1]
		}
	}
	return inputs
}

// pick returns the inputs of a lane's next merge, of at most so many bytes. s.mu is held.
func (s *Set) pick(lane Lane, room int64) List {
	above, through := laneBytes[lane], min(laneBytes[lane+1], room)
	if inputs := s.list.wasteful(s.horizon); inputs.size() > above && inputs.size() <= through {
		return inputs
	}
	return s.list.due(above, through)
}

// wantMerges asks for the merges that are due, and on the last lane for Adopt. s.mu is held.
func (s *Set) wantMerges() {
	for lane := range Lanes {
		if s.pick(lane, math.MaxInt64) != nil || lane == Lanes-1 && len(s.list) > 0 && !s.list.Complete() {
			s.WantMerge(lane)
		}
	}
}
