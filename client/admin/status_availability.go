package admin

import (
	"fmt"
	"slices"
)

// Extent is for how much of a cluster's data something works.
type Extent string

// The extents.
const (
	Everywhere Extent = "all"
	Partly     Extent = "some"
	Nowhere    Extent = "none"
)

// Availability says what works in a cluster, whether or not it is healthy.
type Availability struct {
	// Summary is the rest in a sentence or two.
	Summary string `json:"summary"`
	Reads   Extent `json:"reads"`
	Writes  Extent `json:"writes"`
	// SurvivesFailure says that all reads and writes would continue if any one node failed now.
	SurvivesFailure bool `json:"survives_failure"`
	// UnderReplicated tablets lack a replica, but can be read and written. Unavailable ones take no writes.
	// Both are nil without a leader, since backends report to it.
	UnderReplicated *int64 `json:"under_replicated_tablets"`
	Unavailable     *int64 `json:"unavailable_tablets"`
}

// refusingKinds are the kinds of problems with which some writes fail although their tablets have a majority.
var refusingKinds = []string{"disk_full", "open_files", "unsettled"}

// availability judges the nodes and the tablets. found are the leader's problems.
func (s *Status) availability(found []row) Availability {
	voters, votersUp := s.countVoters()
	a := Availability{Reads: Nowhere, Writes: Nowhere}
	switch {
	case s.Leader == "" && votersUp <= voters/2:
		a.Summary = withoutMajority(votersUp, voters)
		return a
	case s.Leader == "":
		a.Summary = "Reads and writes are waiting for the frontends to elect a leader."
		return a
	}
	all := s.allTablets()
	unavailable := all.Unavailable
	a.Unavailable = &unavailable
	a.UnderReplicated = new(max(0, all.Tablets-all.Healthy-all.Moving-unavailable))
	if !slices.ContainsFunc(s.Backends, func(b Backend) bool { return b.Alive }) {
		a.Summary = "Reads and writes have stopped: no backend is up."
		return a
	}
	a.Reads = extent(all.Unreadable, all.Tablets)
	a.Writes = extent(unavailable, all.Tablets)
	switch {
	case all.Unreadable > 0:
		a.Summary = fmt.Sprintf("Reads fail on %d of %d tablets, and writes on %d.", all.Unreadable, all.Tablets, unavailable)
	case unavailable > 0:
		a.Summary = fmt.Sprintf("Reads work, but writes fail on %d of %d tablets, which lack a majority of their replicas.", unavailable, all.Tablets)
	case slices.ContainsFunc(found, func(r row) bool { return slices.Contains(refusingKinds, r["Kind"]) }):
		a.Writes = Partly
		a.Summary = "Reads work, but some writes are refused."
	case len(s.Frontends) == 1 && len(s.Backends) == 1:
		a.Summary = "Reads and writes work. With one frontend and one backend, any failure would stop them."
	case votersUp-1 <= voters/2:
		a.Summary = "Reads and writes work, but the next failure of a frontend would stop them."
		if all.AtRisk > 0 {
			a.Summary = "Reads and writes work, but one more failure would stop them."
		}
	case all.AtRisk > 0:
		a.Summary = fmt.Sprintf("Reads and writes work, but the next failure of a backend could stop writes to %d of %d tablets.", all.AtRisk, all.Tablets)
	default:
		a.SurvivesFailure = true
		a.Summary = "Reads and writes work, and would survive the failure of any one node."
	}
	return a
}

func withoutMajority(up, voters int) string {
	return fmt.Sprintf("Reads and writes have stopped: only %d of %d frontends can be reached, and a leader needs %d.", up, voters, voters/2+1)
}

func extent(failing, all int64) Extent {
	switch failing {
	case 0:
		return Everywhere
	case all:
		return Nowhere
	}
	return Partly
}

// countVoters leaves out the frontends that have not started or caught up yet.
func (s *Status) countVoters() (all, up int) {
	for _, f := range s.Frontends {
		if f.Role == "observer" || f.Problem != "" && !f.replaced {
			continue
		}
		all++
		if f.Alive {
			up++
		}
	}
	return all, up
}

// allTablets adds up the databases.
func (s *Status) allTablets() (all Health) {
	for _, d := range s.Databases {
		all.Tablets += d.Tablets
		all.Healthy += d.Healthy
		all.Moving += d.Moving
		all.Unreadable += d.Unreadable
		all.Unavailable += d.Unavailable
		all.AtRisk += d.AtRisk
	}
	return all
}
