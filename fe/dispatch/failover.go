package dispatch

import (
	"slices"

	"dorisgo/doriserr"
	"dorisgo/query/plan"
)

// failover is what a query learns from its failures, as long as its client has
// seen nothing: which replicas not to read again. It belongs to one query.
type failover struct {
	avoid plan.Avoid
	// gone are the places that said that a version is gone: the first time the
	// query is planned again at the version that is visible then.
	gone  []doriserr.Place
	plans int
	// lost is how many coordinators went away while they ran it.
	lost int
	// last is the latest failure, as the client would be told of it.
	last error
}

const (
	// maxPlans bounds how often one query is planned.
	maxPlans = 12
	// maxLost bounds how many coordinators one query may lose: the next one
	// could be lost because of it.
	maxLost = 2
)

// failedAt is where a plan failed, if another replica may not; a tablet of 0 is
// a backend that could not be reached.
func failedAt(p *plan.Plan, err error) (doriserr.Place, bool) {
	if place, ok := doriserr.PlaceOf(err); ok {
		return place, true
	}
	return doriserr.Place{BackendID: p.Coordinator.ID}, unreachable(err)
}

// unreachable reports whether err says that a backend is gone.
func unreachable(err error) bool {
	kind := doriserr.KindOf(err)
	return kind == doriserr.Unknown || kind == doriserr.NoBackend || kind == doriserr.Stopping
}

// again reports whether the query is worth another plan after err, with which p
// failed at a place when it had come as far as at. Every plan leaves out
// something more, or is at newer versions, so that a replica is tried once.
func (f *failover) again(p *plan.Plan, place doriserr.Place, at progress, err error) bool {
	if f.plans++; at == begun || f.plans >= maxPlans {
		return false
	}
	unreached := place == doriserr.Place{BackendID: p.Coordinator.ID}
	if unreached && p.Request.GetOutfile() != nil {
		return false // it may have written the files
	}
	if unreached && at == running {
		if f.lost++; f.lost >= maxLost {
			return false
		}
	}
	f.learn(place, err)
	return true
}

// learn notes what the next plan leaves out.
func (f *failover) learn(place doriserr.Place, err error) {
	if doriserr.Is(err, doriserr.VersionGone) && !slices.Contains(f.gone, place) {
		f.gone = append(f.gone, place)
	} else {
		f.avoid = append(f.avoid, place)
	}
}

// noPlan is the error of a query that cannot be planned. After a failure the
// failure is the reason: no other replica is left.
func (f *failover) noPlan(err error) error {
	if f.last != nil && doriserr.Is(err, doriserr.NoBackend) {
		return f.last
	}
	return err
}
