package backends

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/internal/probe"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// Fault is a link or a disk that does not answer, or is only slow. That of a frontend has no BackendID.
type Fault struct {
	BackendID  int64
	Disk, Slow bool
	// Broken says that the backend's replicas are of no use to writes, and Unreached that they are of none to reads either.
	Broken, Unreached bool
	What              string
}

// sighting is what a poll has found of a backend.
type sighting struct {
	*meta.Backend
	probe.Reading[*bepb.Vitals]
	// present counts the polls since the backend started or was last away.
	present int
	// onset counts down the polls after its disk has become slow, in which the disks of the others may follow.
	onset int
	// stuck says that calls no longer wait for its disk.
	stuck bool
	// beats says that its heartbeats arrive here, which they do only at the leader.
	beats bool
}

// settled reports whether the backend has answered for so long that a silence between it and others is the link's fault.
func (s sighting) settled() bool { return s.present >= settlePolls }

func (s sighting) name() string { return net.JoinHostPort(s.Host, strconv.Itoa(s.HeartbeatPort)) }

type verdict struct {
	suspects router.Suspects
	faults   []Fault
	reach    Reach
	busy     []int64
}

func micros(n int64) time.Duration { return time.Duration(n) * time.Microsecond }

// judge finds the suspects as the frontend at the address self sees them.
func judge(all []sighting, self string) *verdict {
	v := &verdict{suspects: router.Suspects{}}
	settled := slices.DeleteFunc(slices.Clone(all), func(s sighting) bool { return !s.settled() })
	v.judgeDisks(settled)
	v.judgePeers(settled, slices.DeleteFunc(slices.Clone(all), func(s sighting) bool { return !s.Silent || !s.Alive }), weights(all))
	v.measureReach(all, self)
	v.judgeOwnLinks(all, self)
	// A broken backend gives up its groups and its clients, which only helps while enough others can take them.
	all = slices.DeleteFunc(slices.Clone(all), func(s sighting) bool { return s.Silent && !s.Alive })
	broken := slices.DeleteFunc(slices.Clone(all), func(s sighting) bool { return !v.suspects.Broken(s.ID) })
	if 2*len(broken) > len(all) {
		for _, s := range broken {
			v.suspects[s.ID] = fepb.Suspicion_SILENT
		}
	}
	return v
}

func (v *verdict) blame(s sighting, level fepb.Suspicion, f Fault, format string, args ...any) {
	v.suspects.Raise(s.ID, level)
	f.Broken = level == fepb.Suspicion_BROKEN
	f.BackendID, f.What = s.ID, "backend "+s.name()+" "+fmt.Sprintf(format, args...)
	v.faults = append(v.faults, f)
}

// median is over the backends whose time is known. Only a minority can be slow beside it, so the loads of a busy cluster never pile up on one idle backend.
func median(all []sighting, took func(sighting) time.Duration) time.Duration {
	var known []time.Duration
	for _, s := range all {
		if t := took(s); t > 0 {
			known = append(known, t)
		}
	}
	if len(known) == 0 {
		return 0
	}
	slices.Sort(known)
	return known[(len(known)-1)/2]
}

func (s sighting) slowestDisk() (took time.Duration) {
	for _, d := range s.Answer.GetDisks() {
		took = max(took, micros(d.RoundTripUs))
	}
	return took
}

// tripTo is the longer of the round trips that the backend and a frontend have measured between them.
func (s sighting) tripTo(frontend string) time.Duration {
	return max(s.RoundTrip, micros(s.Answer.GetFrontends()[frontend].GetRoundTripUs()))
}

func (v *verdict) judgeDisks(all []sighting) {
	usual := median(all, sighting.slowestDisk)
	for _, s := range all {
		for _, dir := range slices.Sorted(maps.Keys(s.Answer.GetDisks())) {
			d := s.Answer.Disks[dir]
			if took := micros(d.RoundTripUs); d.Silent {
				v.blame(s, fepb.Suspicion_BROKEN, Fault{Disk: true}, "has a disk that hangs: a write to %s does not end", dir)
			} else if probe.Slow(took, usual) && s.onset == 0 {
				v.blame(s, fepb.Suspicion_SLOW, Fault{Disk: true, Slow: true}, "has a slow disk: a write to %s takes %d ms", dir, took.Milliseconds())
			}
		}
	}
}

// badLinks are those of one backend, in either direction.
type badLinks struct {
	// peers are the other ends, and unreached those of them whose links are cut.
	peers, unreached []int64
	// cut and slow describe the links for an operator.
	cut, slow []string
}

func findBadLinks(s sighting, all []sighting, usual time.Duration) (l badLinks) {
	for _, other := range all {
		out, in := s.Answer.GetPeers()[other.ID], other.Answer.GetPeers()[s.ID]
		switch took := micros(max(out.GetRoundTripUs(), in.GetRoundTripUs())); {
		case out.GetSilent():
			l.cut = append(l.cut, "cannot reach backend "+other.name())
		case in.GetSilent():
			l.cut = append(l.cut, "cannot be reached by backend "+other.name())
		case probe.Slow(took, usual):
			l.slow = append(l.slow, fmt.Sprintf("%d ms to backend %s", took.Milliseconds(), other.name()))
		default:
			continue
		}
		l.peers = append(l.peers, other.ID)
		if out.GetSilent() || in.GetSilent() {
			l.unreached = append(l.unreached, other.ID)
		}
	}
	return l
}

// fullWeight is that of a backend, or of a whole zone. Usual sizes of zones divide it.
const fullWeight = 720720

// weights returns how much some backends count towards a majority. With three zones, a tablet has a replica in each, so a zone counts as one backend.
func weights(all []sighting) func(ids ...int64) int {
	sizes, zones := map[string]int{}, map[int64]string{}
	for _, s := range all {
		sizes[s.Site.Zone]++
		zones[s.ID] = s.Site.Zone
	}
	return func(ids ...int64) (sum int) {
		if len(sizes) < 3 {
			return fullWeight * len(ids)
		}
		for _, id := range ids {
			sum += fullWeight / sizes[zones[id]]
		}
		return sum
	}
}

// judgePeers blames each bad link on the end that has more faults, or else on both. silent are the live backends that do not answer this frontend.
func (v *verdict) judgePeers(all, silent []sighting, weight func(...int64) int) {
	usual := median(all, func(s sighting) time.Duration { return micros(s.Answer.GetBestPeerUs()) })
	links, faults := map[int64]badLinks{}, map[int64]int{}
	total := 0
	for _, s := range all {
		total += weight(s.ID)
		links[s.ID] = findBadLinks(s, all, usual)
		faults[s.ID] = weight(links[s.ID].peers...)
		if v.suspects[s.ID] != fepb.Suspicion_SOUND {
			faults[s.ID] += fullWeight
		}
	}
	for _, s := range all {
		l, level := links[s.ID], fepb.Suspicion_DOUBTFUL
		total := total
		for _, other := range silent {
			if s.Answer != nil && !s.Answer.Peers[other.ID].GetSilent() { // the fault is this frontend's, and the two can still write together
				total += weight(other.ID)
			}
		}
		switch {
		case !slices.ContainsFunc(l.peers, func(id int64) bool { return faults[id] <= faults[s.ID] }):
			continue
		case 2*weight(l.unreached...) >= total:
			level = fepb.Suspicion_BROKEN
		case 2*weight(l.peers...) >= total:
			level = fepb.Suspicion_SLOW
		}
		if len(l.cut) > 0 {
			v.blame(s, level, Fault{}, "%s", firstFew(l.cut))
		}
		if len(l.slow) > 0 {
			v.blame(s, level, Fault{Slow: true}, "has slow links: a round trip takes %s", firstFew(l.slow))
		}
	}
}

func firstFew(links []string) string {
	const most = 4
	if len(links) > most {
		return fmt.Sprintf("%s (and %d more links)", strings.Join(links[:most], ", "), len(links)-most)
	}
	return strings.Join(links, ", and ")
}

func (v *verdict) measureReach(all []sighting, self string) {
	usable := slices.DeleteFunc(slices.Clone(all), func(s sighting) bool { return s.Silent || v.suspects.Broken(s.ID) })
	for _, s := range usable {
		v.reach.Usable = append(v.reach.Usable, s.ID)
		if !s.misses(self) {
			v.reach.Mutual = append(v.reach.Mutual, s.ID)
		}
	}
	v.reach.Delay = median(usable, func(s sighting) time.Duration { return s.tripTo(self) })
	for _, s := range usable {
		if s.Answer.GetBusy() || s.tripTo(self) >= 2*v.reach.Delay+lateBy {
			v.busy = append(v.busy, s.ID)
		}
	}
}

// lateBy is the least delay by which a backend counts as busy, and so loses the advantage of its zone.
const lateBy = 10 * time.Millisecond

// misses reports whether the backend answers a frontend, but cannot dial it.
func (s sighting) misses(frontend string) bool {
	return s.settled() && s.Answer.GetFrontends()[frontend].GetSilent()
}

func (v *verdict) judgeOwnLinks(all []sighting, self string) {
	usual := median(all, func(s sighting) time.Duration { return s.tripTo(self) })
	for _, s := range all {
		reaches := func(o sighting) bool { return o.settled() && o.Answer != nil && !o.Answer.Peers[s.ID].GetSilent() }
		switch took := s.tripTo(self); {
		case s.Narrow && s.Quiet > lostPolls:
			v.blame(s, fepb.Suspicion_BROKEN, Fault{Unreached: true}, "answers pings, but larger messages from frontend %s do not reach it", self)
		case s.Quiet > lostPolls+awayPolls && (s.beats || slices.ContainsFunc(all, reaches)): // by now the others would have noticed a crash
			v.blame(s, fepb.Suspicion_BROKEN, Fault{Unreached: true}, "runs, but cannot be reached by frontend %s", self)
		case s.Quiet > lostPolls:
			v.suspects.Raise(s.ID, fepb.Suspicion_BROKEN)
		case s.Silent:
			v.suspects.Raise(s.ID, fepb.Suspicion_SILENT)
		case s.misses(self): // loads need no such link to a follower, and without one to the leader the backend counts as dead
			v.blame(s, fepb.Suspicion_SOUND, Fault{}, "runs, but cannot reach frontend %s", self)
		case probe.Slow(took, usual):
			v.reach.Slow = append(v.reach.Slow, s.ID)
			v.blame(s, fepb.Suspicion_SLOW, Fault{Slow: true}, "has a slow link: a round trip takes %d ms to frontend %s", took.Milliseconds(), self)
		}
	}
}
