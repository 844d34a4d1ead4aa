package placement

import (
	"cmp"
	"slices"

	"dorisgo/meta"
)

// Choose is Beside if there is a guide with as many buckets, and Spread otherwise. It counts
// its choice in nodes.
func Choose(nodes []Node, guide *meta.Partition, buckets, n int) (places [][]int64) {
	if guide != nil && len(guide.Tablets) == buckets { // the log refuses a group that does not fit
		places = Beside(nodes, guide, n)
	} else {
		places = Spread(nodes, buckets, n)
	}
	count(nodes, places)
	return places
}

// Spread chooses backends for a partition: for each of its buckets the ids of n
// different ones, the primary first. It returns nil if there are fewer nodes
// than n.
//
// A tablet's replicas are in as many zones as possible, and then on as many machines. Among the backends that
// this leaves, those with fewest replicas of this partition are taken first, then those with fewest of all,
// and the one of them
// that is primary of fewest tablets is the primary. nodes is left as it is.
func Spread(nodes []Node, buckets, n int) [][]int64 {
	if n > len(nodes) {
		return nil
	}
	nodes = slices.Clone(nodes)
	out, here := make([][]int64, buckets), map[int64]int{}
	for b := range out {
		var set []*Node
		for range n {
			next := pick(nodes, set, here)
			set = append(set, next)
		}
		slices.SortStableFunc(set, func(x, y *Node) int { return cmp.Compare(x.Primaries, y.Primaries) })
		for i, node := range set {
			node.Replicas++
			here[node.ID]++
			if i == 0 {
				node.Primaries++
			}
			out[b] = append(out[b], node.ID)
		}
	}
	return out
}

// Beside is Spread for a partition whose buckets belong with those of another one. Where
// that has replicas on backends that are not among nodes, others stand in.
func Beside(nodes []Node, other *meta.Partition, n int) [][]int64 {
	if n > len(nodes) {
		return nil
	}
	nodes = slices.Clone(nodes)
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
		for _, node := range set[:n] {
			node.Replicas++
			out[b] = append(out[b], node.ID)
		}
	}
	return out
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
