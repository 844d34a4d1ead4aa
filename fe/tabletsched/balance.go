package tabletsched

import (
	"cmp"
	"slices"

	"dorisgo/meta"
	"dorisgo/meta/placement"
)

// overwritten are the tablets that a staged partition is about to replace. They neither count nor
// move: the staged one began with their placement, and a move of theirs would be lost.
func overwritten(tables []*meta.Table) map[int64]bool {
	tablets := map[int64]bool{}
	for _, t := range tables {
		for _, o := range t.Overwrites {
			for _, staged := range o.Staged {
				if i, ok := meta.Alike(t.Partitions, staged); ok {
					for _, tablet := range t.Partitions[i].Tablets {
						tablets[tablet.ID] = true
					}
				}
			}
		}
	}
	return tablets
}

// weight is how much a replica of the tablet adds to its backend's load. Followers count
// where they will end up: with their guide.
func (p *planner) weight(tablet *meta.Tablet) int {
	if p.guides[tablet.ID] != nil || p.overwritten[tablet.ID] {
		return 0
	}
	return 1 + p.followers[tablet.ID]
}

// sizesWaitMs is how long balancing waits for the sizes of all tablets, which a new leader lacks at first.
const sizesWaitMs = 120_000

// balancer plans moves. A move adds a replica; the one too many is dropped once the new one is complete.
//
// It evens out three things, in this order: the replicas of each current partition of a large table, which get its
// writes and most reads; the bytes; and the number of all replicas. The number alone would be evened out by moving tiny
// tablets. A move narrows a gap of one kind and widens none of an earlier kind, so balancing comes to rest.
type balancer struct {
	*planner
	pieces        []piece
	bytes, number scale
	// shifted has what the moves that are planned or under way change in the shares of partitions.
	shifted map[partitionOn]int64
	moved   map[int64]bool
	// filled has the backends that a move would have taken beyond the watermark. The others go on without them.
	filled map[int64]bool
}

type partitionOn struct{ partition, backend int64 }

// piece is a partition as balancing sees it.
type piece struct {
	*survey
	// weight is planner.weight, which is the same for all of its tablets.
	weight int64
	// current says that it gets the new rows of a large table, and growing that it is empty but is likely to become large.
	current, growing bool
}

// scale is one kind of load.
type scale struct {
	load map[int64]int64
	// of is the load of one replica of a piece's i-th tablet.
	of func(x *piece, i int) int64
}

// move is a replica that leaves a backend.
type move struct {
	part   *meta.Partition
	tablet *meta.Tablet
	from   int64
}

// balance reports false if it waits for sizes.
func (p *planner) balance(tables []*meta.Table) (done bool) {
	b := &balancer{planner: p, shifted: map[partitionOn]int64{}, moved: map[int64]bool{}, filled: map[int64]bool{}}
	b.gather(tables)
	m, unsized := &p.in.Memory, slices.ContainsFunc(b.pieces, func(x piece) bool { return x.sizes == nil })
	if !m.unsized {
		m.unsizedMs = p.in.NowMs
	}
	m.unsized = unsized
	if unsized && p.in.NowMs-m.unsizedMs < sizesWaitMs {
		return false
	}
	b.pieces = slices.DeleteFunc(b.pieces, func(x piece) bool { return x.sizes == nil })
	b.measure()
	b.relieveAll()
	groups := p.peers()
	for i := range b.pieces {
		if x := &b.pieces[i]; x.current && slices.ContainsFunc(x.shares, func(sh share) bool { return sh.replicas > 1 }) {
			for _, backends := range groups {
				b.even(backends, b.pieces[i:i+1], b.scaleOf(x), nil)
			}
		}
	}
	for _, backends := range groups {
		b.even(backends, b.pieces, b.bytes, nil)
	}
	for _, backends := range groups {
		b.even(backends, b.pieces, b.number, func(x *piece, i int, from, to int64) bool {
			return !x.growing && x.sizes[i] <= max(b.bytes.load[from]-b.bytes.load[to], 0)
		})
	}
	return true
}

// gather makes the pieces. A guide has the sizes of its followers, which are not pieces themselves.
func (b *balancer) gather(tables []*meta.Table) {
	followed := map[*meta.Tablet][]*survey{} // by the guide's first tablet
	for _, t := range tables {
		first := len(b.pieces)
		for i, part := range t.AllPartitions() {
			s := b.survey(t, part)
			if guide := b.guides[part.Tablets[0].ID]; guide != nil {
				followed[guide] = append(followed[guide], s)
				continue
			}
			b.pieces = append(b.pieces, piece{survey: s, weight: int64(b.weight(part.Tablets[0])), current: i < len(t.Partitions)})
		}
		markCurrent(t, b.pieces[first:])
	}
	for i := 0; i < len(b.pieces) && len(followed) > 0; i++ {
		if x := &b.pieces[i]; followed[x.part.Tablets[0]] != nil {
			x.survey = x.with(followed[x.part.Tablets[0]])
			x.current, x.growing = x.large, false
		}
	}
}

// markCurrent leaves current those partitions in use that are large. Of ranges, it leaves the last large one and the empty ones after it.
func markCurrent(t *meta.Table, pieces []piece) {
	last := -1
	for i, x := range pieces {
		if x.current && x.large {
			last = i
		}
	}
	for i := range pieces {
		x := &pieces[i]
		x.growing = last >= 0 && i > last && x.empty
		if t.Partitioning.Kind == meta.ByRange {
			x.current = x.current && (i == last || x.growing)
		} else {
			x.current = x.current && x.large
		}
	}
}

// with returns a guide's survey with the sizes of its followers added.
func (s *survey) with(followers []*survey) *survey {
	sum := slices.Clone(s.sizes)
	for _, f := range followers {
		if f.sizes == nil || sum == nil {
			sum = nil
			break
		}
		for i, size := range f.sizes {
			sum[i] += size
		}
	}
	s = new(*s)
	s.weigh(sum)
	return s
}

// measure fills the scales, as if the moves that are under way were over.
func (b *balancer) measure() {
	b.bytes = scale{map[int64]int64{}, func(x *piece, i int) int64 { return x.sizes[i] }}
	b.number = scale{map[int64]int64{}, func(x *piece, _ int) int64 { return x.weight }}
	for id, n := range b.count {
		b.number.load[id] = int64(n)
	}
	leaving := map[*meta.Partition][]move{}
	for _, m := range b.moves {
		leaving[m.part] = append(leaving[m.part], m)
	}
	for _, x := range b.pieces {
		for _, sh := range x.shares {
			if sh.bytes > 0 {
				b.bytes.load[sh.backend] += sh.bytes
			}
		}
		for _, m := range leaving[x.part] {
			b.bytes.load[m.from] -= x.sizes[slices.Index(x.part.Tablets, m.tablet)]
			b.shifted[partitionOn{x.part.ID, m.from}]--
		}
	}
}

// scaleOf counts the replicas of one piece.
func (b *balancer) scaleOf(x *piece) scale {
	s := scale{map[int64]int64{}, func(*piece, int) int64 { return 1 }}
	for _, be := range b.in.Memory.backends {
		s.load[be.ID] = b.replicasOn(x, be.ID)
	}
	return s
}

func (b *balancer) replicasOn(x *piece, backend int64) int64 {
	n := b.shifted[partitionOn{x.part.ID, backend}]
	if i := slices.IndexFunc(x.shares, func(sh share) bool { return sh.backend == backend }); i >= 0 {
		n += x.shares[i].replicas
	}
	return n
}

// even moves replicas of some pieces to the backend with the least load, while another has clearly more. allowed may be nil.
func (b *balancer) even(backends []*meta.Backend, pieces []piece, s scale, allowed func(x *piece, i int, from, to int64) bool) {
	to, overloaded := b.extremes(backends, s)
	if len(overloaded) == 0 || b.moving >= b.in.Limits.MaxBalancing {
		return
	}
	// In the order of the catalog, a new backend would get all of the first tables and nothing of the others.
	slices.SortFunc(pieces, func(x, y piece) int { return cmp.Compare(scatter(x.part.ID), scatter(y.part.ID)) })
	for at, fruitless := 0, 0; fruitless < len(pieces) && len(overloaded) > 0 && b.moving < b.in.Limits.MaxBalancing; at++ {
		x := &pieces[at%len(pieces)]
		fruitless++
		i, from := b.choose(x, s, overloaded, to, allowed)
		if from == 0 {
			continue
		}
		if b.filled[to.ID] = !b.fits(to, x.part.Tablets[i]); !b.filled[to.ID] {
			fromLoad, toLoad := s.load[from]-s.of(x, i), s.load[to.ID]+s.of(x, i)
			b.plan(x, i, from, to.ID)
			s.load[from], s.load[to.ID] = fromLoad, toLoad
		}
		to, overloaded = b.extremes(backends, s)
		fruitless = 0
	}
}

// scatter is Fibonacci hashing, which spreads any run of ids evenly.
func scatter(id int64) uint64 { return uint64(id) * 0x9e3779b97f4a7c15 }

// extremes returns the backend with the least load that takes replicas, and those with clearly more, the fullest first.
func (b *balancer) extremes(backends []*meta.Backend, s scale) (low *meta.Backend, overloaded []int64) {
	byLoad := func(x, y int64) int {
		return cmp.Or(cmp.Compare(s.load[x], s.load[y]), cmp.Compare(b.bytes.load[x], b.bytes.load[y]), cmp.Compare(b.number.load[x], b.number.load[y]))
	}
	var sum int64
	for _, be := range backends {
		if be.InService() {
			overloaded, sum = append(overloaded, be.ID), sum+s.load[be.ID]
		}
		if b.hasRoom(be, 0) && !b.filled[be.ID] && (low == nil || byLoad(be.ID, low.ID) < 0) {
			low = be
		}
	}
	if low == nil {
		return nil, nil
	}
	n := int64(len(overloaded))
	// Less than a tenth apart is as good as even: moves cost more than they bring.
	overloaded = slices.DeleteFunc(overloaded, func(id int64) bool {
		return s.load[id]*n <= sum || s.load[id]-s.load[low.ID] < max(2, s.load[id]/10)
	})
	slices.SortStableFunc(overloaded, func(x, y int64) int { return byLoad(y, x) })
	return low, overloaded
}

// choose returns a tablet of a piece whose move narrows a gap, and the backend that it leaves. That is 0 if there is none.
func (b *balancer) choose(x *piece, s scale, overloaded []int64, to *meta.Backend, allowed func(*piece, int, int64, int64) bool) (tablet int, from int64) {
	if x.weight == 0 {
		return 0, 0
	}
	there := b.replicasOn(x, to.ID)
	for _, from := range overloaded {
		if b.replicasOn(x, from) <= there {
			continue
		}
		gap := s.load[from] - s.load[to.ID]
		for i, tablet := range x.part.Tablets {
			// The margin keeps a small change of a size from reversing the move.
			if w := s.of(x, i); w > 0 && w < gap && w+w/2 <= gap && (allowed == nil || allowed(x, i, from, to.ID)) && b.movable(x, tablet, from, to) {
				return i, from
			}
		}
	}
	return 0, 0
}

func (b *balancer) movable(x *piece, tablet *meta.Tablet, from int64, to *meta.Backend) bool {
	if len(tablet.Replicas) != x.want || tablet.On(from) < 0 || tablet.On(to.ID) >= 0 || b.moved[tablet.ID] || b.unhealthy[tablet.ID] {
		return false
	}
	var set []placement.Node
	for _, r := range tablet.Replicas {
		be := b.s.Backend(r.BackendID)
		if be == nil {
			return false
		}
		set = append(set, placement.NodeOf(be))
	}
	return moveCost(set, tablet.On(from), to) <= 0
}

func (b *balancer) plan(x *piece, i int, from, to int64) {
	tablet := x.part.Tablets[i]
	b.out.Adds = append(b.out.Adds, Add{tablet.ID, to})
	b.moved[tablet.ID], b.leaving[tablet.ID] = true, from
	b.moving++
	b.expect(tablet, to)
	for _, s := range []scale{b.bytes, b.number} {
		s.load[from] -= s.of(x, i)
		s.load[to] += s.of(x, i)
	}
	b.shifted[partitionOn{x.part.ID, from}]--
	b.shifted[partitionOn{x.part.ID, to}]++
}
