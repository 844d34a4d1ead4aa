package cluster

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// DelayedStop is a node that an upgrade has told to stop, and that a majority still needs.
type DelayedStop struct {
	Host string
	// Awaited are the hosts that are down or behind.
	Awaited []string
	// Until is when the node stops all the same.
	Until time.Time
	asked time.Time
}

// delayedStops has the last answer to each node that has asked.
type delayedStops struct {
	mu     sync.Mutex
	byNode map[nodeID]DelayedStop
}

// nodeID has one of its fields.
type nodeID struct {
	backend  int64
	frontend string
}

// stoppedAfter is how long a node still counts as waiting, or as stopping, after it has last asked.
const stoppedAfter = 10 * time.Second

// DelayedStops lists the nodes that wait, on the leader.
func (f *Facts) DelayedStops() []DelayedStop {
	f.stops.mu.Lock()
	defer f.stops.mu.Unlock()
	maps.DeleteFunc(f.stops.byNode, func(_ nodeID, s DelayedStop) bool { return time.Since(s.asked) > stoppedAfter })
	all := slices.SortedFunc(maps.Values(f.stops.byNode), func(a, b DelayedStop) int { return cmp.Compare(a.Host, b.Host) })
	return slices.DeleteFunc(all, func(s DelayedStop) bool { return len(s.Awaited) == 0 })
}

// released reports whether a node has just been allowed to stop, which heartbeats may not show yet. mu is held.
func (d *delayedStops) released(id nodeID) bool {
	s := d.byNode[id]
	return len(s.Awaited) == 0 && time.Since(s.asked) < stoppedAfter
}

// MayStop returns the hosts that must be back before a node can stop without taking a majority along.
// It is for the leader. up reports whether a backend can store rows.
func (f *Facts) MayStop(r *fepb.MayStopRequest, up func(*meta.Backend) bool) (awaited []string) {
	stop := DelayedStop{Until: time.Now().Add(time.Duration(r.RemainingMs) * time.Millisecond), asked: time.Now()}
	f.stops.mu.Lock()
	defer f.stops.mu.Unlock()
	if r.ServerId != "" {
		stop.Host, stop.Awaited = f.awaitedFrontends(r.ServerId)
	} else {
		stop.Host, stop.Awaited = f.awaitedBackends(r.BackendId, func(b *meta.Backend) bool { return up(b) && !f.stops.released(nodeID{backend: b.ID}) })
	}
	slices.Sort(stop.Awaited)
	stop.Awaited = slices.Compact(stop.Awaited)
	if f.stops.byNode == nil {
		f.stops.byNode = map[nodeID]DelayedStop{}
	}
	f.stops.byNode[nodeID{r.BackendId, r.ServerId}] = stop
	return stop.Awaited
}

// losesMajority reports whether a group in which some members are down has no majority once one more stops.
func losesMajority(members, down int) bool { return members-down-1 <= members/2 }

func (f *Facts) awaitedFrontends(id string) (host string, down []string) {
	voters := meta.Read(f.Catalog, (*meta.State).Frontends)
	voters = slices.DeleteFunc(voters, func(fe *meta.Frontend) bool { return !f.Members.Votes(fe.ID) })
	for _, fe := range voters {
		switch seen, alive := f.Members.Seen(fe.ID); {
		case fe.ID == id:
			host = fe.Host
		case f.stops.released(nodeID{frontend: fe.ID}), fe.ID != f.ID && (!alive || seen.Leader != f.ID || seen.Health.GetDiskHangs() || seen.Health.GetUnready() != ""):
			down = append(down, fe.Host)
		}
	}
	if host == "" || !losesMajority(len(voters), len(down)) {
		return host, nil
	}
	return host, down
}

func (f *Facts) awaitedBackends(id int64, up func(*meta.Backend) bool) (host string, awaited []string) {
	st := meta.CopyOf(f.Catalog)
	if b := st.Backend(id); b != nil {
		host = b.Host
	}
	for _, t := range st.Tables(0) {
		for _, p := range t.AllPartitions() {
			for _, tablet := range p.Tablets {
				awaited = append(awaited, awaitedReplicas(st, p.ID, tablet, id, up)...)
			}
		}
	}
	return host, awaited
}

// awaitedReplicas returns the hosts of a tablet's replicas that are down or behind, if the tablet needs the one that stops.
func awaitedReplicas(st *meta.State, partitionID int64, tablet *meta.Tablet, stops int64, up func(*meta.Backend) bool) (down []string) {
	var replicas int
	var affected, repairable bool
	for _, r := range tablet.Replicas {
		b := st.Backend(r.BackendID)
		if r.Cloning || b == nil {
			continue
		}
		replicas++
		complete := st.FirstMissing(partitionID, tablet.ID, b.ID) == 0
		repairable = repairable || complete
		if b.ID == stops {
			affected = true
		} else if !complete || !up(b) {
			down = append(down, b.Host)
		}
	}
	if !affected || !repairable || !losesMajority(replicas, len(down)) {
		return nil
	}
	return down
}
