package fitness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"dorisgo/internal/probe"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// tooSlow is the delay at which a statement, with its many round trips, takes seconds.
const tooSlow = 500 * time.Millisecond

// advantage is why one frontend is clearly better off than another, from the least reason to the gravest.
type advantage int

const (
	none advantage = iota
	moreFrontends
	moreBackends
	faster
	moreTablets
	ableToLead
)

func (a advantage) String() string {
	return [...]string{"is no better off", "reaches more frontends", "reaches more backends", "has a faster disk or faster links", "reaches more tablets", "has a working disk and reaches a majority"}[a]
}

// layout is what comparisons need to know of the cluster.
type layout struct {
	// replicaSets are the distinct sets of backends that share a tablet. A sound cluster never asks for them.
	replicaSets func() [][]int64
	expires     time.Time
}

// replicaSetsOf includes the set of all backends, which stands for the tables that are yet to be created.
func replicaSetsOf(backends []*meta.Backend, tables []*meta.Table) [][]int64 {
	var ids []int64
	for _, b := range backends {
		ids = append(ids, b.ID)
	}
	sets := map[string][]int64{"all": ids}
	for _, t := range tables {
		for _, p := range t.Partitions {
			for _, tablet := range p.Tablets {
				ids = nil
				for _, r := range tablet.Replicas {
					if !r.Cloning {
						ids = append(ids, r.BackendID)
					}
				}
				slices.Sort(ids)
				sets[fmt.Sprint(ids)] = ids
			}
		}
	}
	return slices.Collect(maps.Values(sets))
}

// compareCoverage is positive if the backends a can read or write more tablets than the backends b, and negative if fewer.
func (l layout) compareCoverage(a, b []int64) (difference int) {
	if slices.Equal(a, b) {
		return 0
	}
	for _, set := range l.replicaSets() {
		difference += coverage(set, a) - coverage(set, b)
	}
	return difference
}

// coverage is 2 if enough replicas are reached to write, 1 if enough to read, and otherwise 0.
func coverage(replicas, reached []int64) int {
	n := len(replicas) - len(without(replicas, reached...))
	if n > len(replicas)/2 {
		return 2
	}
	return min(n, 1)
}

func without(ids []int64, others ...int64) []int64 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int64) bool { return slices.Contains(others, id) })
}

func micros(n int64) time.Duration { return time.Duration(n) * time.Microsecond }

// delay is the slowest step of a commit that a frontend leads.
func delay(h *fepb.FrontendHealth) time.Duration {
	return micros(max(h.DiskUs, h.BackendDelayUs, h.FrontendDelayUs))
}

// servingDelay is what a statement waits for the metadata: an entry crosses the link, and is then synced.
func servingDelay(h *fepb.FrontendHealth) time.Duration {
	return micros(h.DiskUs + max(h.BackendDelayUs, h.FrontendDelayUs))
}

// eligible reports whether a frontend could lead, and has run for long enough to know its delays.
func eligible(h *fepb.FrontendHealth) bool { return h.GetCanLead() && h.DiskUs > 0 }

// backendsToLead are those that would work with a frontend as their leader.
func backendsToLead(h *fepb.FrontendHealth) []int64 {
	return slices.Sorted(slices.Values(slices.Concat(h.Mutual, h.Starting)))
}

// asLeader says why other would be a clearly better leader than own. No chain of advantages leads back to its start.
func (l layout) asLeader(own, other *fepb.FrontendHealth) advantage {
	if !eligible(other) {
		return none
	}
	ours, theirs := backendsToLead(own), backendsToLead(other)
	switch tablets := l.compareCoverage(theirs, ours); {
	case !own.CanLead:
		return ableToLead
	case tablets > 0:
		return moreTablets
	case tablets < 0:
		return none
	case probe.Slow(delay(own), delay(other)):
		return faster
	case delay(other) > delay(own) && probe.Slow(2*delay(other), 0):
		return none // other is halfway to slow, and might have to hand back
	case len(theirs) > len(ours):
		return moreBackends
	case len(theirs) == len(ours) && other.Linked > own.Linked:
		return moreFrontends
	}
	return none
}

// best returns the candidate over which no later one has an advantage.
func (l layout) best(candidates []string, health map[string]*fepb.FrontendHealth) (best string) {
	for _, id := range candidates {
		if best == "" || l.asLeader(health[best], health[id]) != none {
			best = id
		}
	}
	return best
}

// asServer says why clients should leave own for other, and is empty if they need not.
func (l layout) asServer(own, other *fepb.FrontendHealth) string {
	if !eligible(other) || other.Unready != "" {
		return ""
	}
	switch tablets := l.compareCoverage(other.Mutual, own.Usable); {
	case own.DiskHangs:
		return "has a disk that hangs"
	case tablets > 0:
		return "reaches too few backends"
	case servingDelay(own) >= tooSlow && probe.Slow(delay(own), delay(other)) && l.compareCoverage(other.Mutual, own.Mutual) >= 0:
		return "has a disk or links that are too slow"
	}
	return ""
}

// unready says why clients should leave own for any of the others.
func (l layout) unready(own *fepb.FrontendHealth, others map[string]*fepb.FrontendHealth) (why string) {
	for _, other := range others {
		why = cmp.Or(why, l.asServer(own, other))
	}
	return why
}
