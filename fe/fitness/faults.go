package fitness

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/fe/backends"
	"dorisgo/internal/probe"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

// names has the addresses of nodes, by id.
type names struct {
	frontends map[string]string
	backends  map[int64]*meta.Backend
}

func (n names) ofBackends(ids []int64) string {
	var list []string
	for _, id := range ids {
		if b := n.backends[id]; b != nil {
			list = append(list, "backend "+net.JoinHostPort(b.Host, strconv.Itoa(b.HeartbeatPort)))
		}
	}
	return strings.Join(list, ", ")
}

// findFaults returns the faults of all frontends that report, each under a key that stays when its details change.
func (s *survey) findFaults(self string, n names) map[string]backends.Fault {
	all := map[string]*fepb.FrontendHealth{self: s.own}
	maps.Copy(all, s.others)
	maps.DeleteFunc(all, func(_ string, h *fepb.FrontendHealth) bool { return h == nil })
	found := map[string]backends.Fault{}
	for id, h := range all {
		before := len(found)
		add := func(f backends.Fault, what, detail string) {
			key := "frontend " + n.frontends[id] + " " + what
			f.What, f.Slow = key+detail, f.Slow && h.Unready == ""
			found[key] = f
		}
		addIfSlow := func(disk bool, what string, us func(*fepb.FrontendHealth) int64) {
			var best time.Duration
			for _, other := range all {
				best = probe.Best(best, micros(us(other)))
			}
			if took := micros(us(h)); probe.Slow(took, best) {
				add(backends.Fault{Disk: disk, Slow: true}, what, fmt.Sprintf(" takes %d ms", took.Milliseconds()))
			}
		}
		addIfSlow(true, "has a slow disk: a write to its meta_dir", (*fepb.FrontendHealth).GetDiskUs)
		addIfSlow(false, "has slow links: a round trip to the backends", (*fepb.FrontendHealth).GetBackendDelayUs)
		addIfSlow(false, "has slow links: a round trip to the other frontends", (*fepb.FrontendHealth).GetFrontendDelayUs)
		if h.DiskHangs {
			add(backends.Fault{Disk: true}, "has a disk that hangs: a write to its meta_dir does not end", "")
		}
		for _, to := range h.Unreached {
			if reachedByAny(to, all) {
				add(backends.Fault{}, "cannot reach frontend "+n.frontends[to], "")
			}
		}
		for _, to := range h.SlowFrontends {
			if slices.Contains(all[to].GetSlowFrontends(), id) { // otherwise all links of the other end are slow
				add(backends.Fault{Slow: true}, "has a slow link to frontend "+n.frontends[to], "")
			}
		}
		if slow := n.ofBackends(without(h.SlowBackends, s.own.SlowBackends...)); slow != "" {
			add(backends.Fault{Slow: true}, "has a slow link to ", slow)
		}
		if cut := n.ofBackends(without(s.own.Usable, h.Usable...)); cut != "" {
			add(backends.Fault{}, "cannot reach ", cut)
		}
		if cut := n.ofBackends(without(h.Usable, h.Mutual...)); cut != "" && id != self {
			add(backends.Fault{}, "cannot be reached by ", cut)
		}
		// A frontend shows its own findings only as the leader or without one, and then a stale catalog is not a link's fault.
		if h.Unready != "" && len(found) == before && (id != self || h.Unready != stale) {
			add(backends.Fault{}, "is not ready: it ", h.Unready)
		}
	}
	return found
}

// reachedByAny tells a frontend with a cut link from one that is down.
func reachedByAny(id string, all map[string]*fepb.FrontendHealth) bool {
	for _, h := range all {
		if !slices.Contains(h.Unreached, id) {
			return true
		}
	}
	return false
}
