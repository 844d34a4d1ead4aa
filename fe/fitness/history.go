package fitness

import (
	"maps"
	"slices"
	"time"

	"dorisgo/fe/backends"
)

// The patience of a leader doubles at most maxDoublings times, and is reset after forgetAfter without a handover.
const (
	maxDoublings = 6
	forgetAfter  = 30 * time.Minute
)

// reportAge is how many polls old another frontend's report can be. A backend that recovers is missing from it for
// that long, which must not restart the wait for a handover.
const reportAge = 2

// history counts for how many polls in a row each finding has held, so that a passing one has no effect.
type history struct {
	worse  int
	better map[string]int
	// lagging counts the polls in which a frontend's report has fewer backends than this one's.
	lagging map[string]int
	faults  map[string]int
	// doublings has the recent handovers for each reason that may have been in vain.
	doublings    [ableToLead + 1]int
	lastHandOver time.Time
}

// unready says why clients should go elsewhere.
func (h *history) unready(s *survey) string {
	why := s.unready(s.own, s.others)
	h.worse++
	if why == "" {
		h.worse = 0
	}
	if h.worse <= patience {
		return ""
	}
	return why
}

// successor is the frontend that should lead instead of this one, if any. Followers count too, so that a sick one
// gives way as soon as it wins an election.
func (h *history) successor(s *survey) (id string, why advantage) {
	if time.Since(h.lastHandOver) > forgetAfter {
		clear(h.doublings[:])
	}
	var candidates []string
	better, lagging := map[string]int{}, map[string]int{}
	for _, id := range slices.Sorted(maps.Keys(s.others)) {
		why := s.asLeader(s.own, s.others[id])
		if why == none {
			if len(s.others[id].GetMutual()) < len(s.own.GetMutual()) {
				lagging[id] = h.lagging[id] + 1
				if lagging[id] <= reportAge {
					better[id] = h.better[id]
				}
			}
			continue
		}
		better[id] = h.better[id] + 1
		if better[id] > patience<<h.doublings[why] {
			candidates = append(candidates, id)
		}
	}
	h.better, h.lagging = better, lagging
	id = s.best(candidates, s.others)
	return id, s.asLeader(s.own, s.others[id])
}

// handedOver slows down the next handover, unless this one has ended an outage. The leader's own work may be what
// makes it slow, and a link may come and go.
func (h *history) handedOver(to string, why advantage, done bool) {
	h.lastHandOver = time.Now()
	if !done {
		delete(h.better, to)
	}
	if !done || why < moreTablets {
		h.doublings[why] = min(h.doublings[why]+1, maxDoublings)
	}
}

// lasting returns the faults whose keys have been found for long enough.
func (h *history) lasting(found map[string]backends.Fault) (list []backends.Fault) {
	polls := map[string]int{}
	for _, key := range slices.Sorted(maps.Keys(found)) {
		polls[key] = h.faults[key] + 1
		if polls[key] > patience {
			list = append(list, found[key])
		}
	}
	h.faults = polls
	return list
}
