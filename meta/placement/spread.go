package placement

import (
	"cmp"
	"slices"

	"dorisgo/meta"
)

// Choose gives each bucket of a partition the ids of n different backends, the primary first, and counts
// its choice in nodes. It returns nil if there are fewer nodes than n. The buckets follow a guide that has as many.
func Choose(nodes []Node, guide *meta.Partition, buckets, n int) [][]int64 {
	switch {
	case n > len(nodes):
		return nil
	case guide != nil && len(guide.Tablets) == buckets: // the log refuses a group that does not fit
		return beside(nodes, guide, n)
	}
	return spread(nodes, buckets, n)
}

// spread puts a tablet's replicas in as many zones as possible, and then on as many machines. Among the backends that
// this leaves, those with fewest replicas of this partition are taken first, then those with fewest of all,
// and the one of them that is primary of fewest tablets is the primary.
func spread(nodes []Node, buckets, n int) [][]int64 {
	out, here := make([][]int64, buckets), map[int64]int{}
	for b := range out {
		var set []*Node
		for range n {
			next := pick(nodes, set, here)
			set = append(set, next)
			here[next.ID]++
		}
		slices.SortStableFunc(set, func(x, y *Node) int { return cmp.Compare(x.Primaries, y.Primaries) })
		out[b] = assign(set)
	}
	return out
}

// beside is spread for a partition whose buckets belong with those of another one. Where
// that has replicas on backends that are not among nodes, others stand in.
func beside(nodes []Node, other *meta.Partition, n int) [][]int64 {
	out := make([][]int64, len(other.Tablets))
	for b, tablet := range other.Tablets {
		var set []*Node
		for _, r := range tablet.Replicas {
			if i := slices.IndexFunc(nodes, func(x Node) bool { return x.ID == r.BackendID }); i >= 0 {
				set = append(set, &nodes[i])
			}
		}
		for len(set) < n {
			set = append(set, pick(nodes, set, nil))
		}
		out[b] = assign(set[:n])
	}
	return out
}

// assign counts a tablet's replicas on their nodes, the primary first, and returns the ids of those.
func assign(set []*Node) (ids []int64) {
	set[0].Primaries++
	for _, node := range set {
		node.Replicas++
		ids = append(ids, node.ID)
	}
	return ids
}

// pick is the node that suits a tablet best whose replicas are in set, nil if
// there is none: the least crowded, then that with fewest replicas here in the partition, then with fewest of all,
// then the smallest id.
func pick(nodes []Node, set []*Node, here map[int64]int) *Node {
	var best *Node
	var bestRank [4]int64
	for i := range nodes {
		n := &nodes[i]
		rank := [4]int64{0, int64(here[n.ID]), int64(n.Replicas), n.ID}
		taken := false
		for _, s := range set {
			taken = taken || s.ID == n.ID
			rank[0] += int64(n.Beside(*s))
		}
		if !taken && (best == nil || slices.Compare(rank[:], bestRank[:]) < 0) {
			best, bestRank = n, rank
		}
	}
	return best
}
