package show

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"dorisgo/meta"
	"dorisgo/meta/placement"
)

// Risk is what would lose its majority with one zone, or with one machine.
type Risk struct {
	// Loss is "zone" or "machine".
	Loss      string
	Tablets   int
	Frontends bool
	// notices leave the cluster healthy: replicas may move for days after an upgrade, or be told not to.
	notices []Problem
}

const (
	lossOfZone, lossOfMachine = "zone", "machine"
	// fewestToSurvive is the number of copies from which a majority is left without one of them.
	fewestToSurvive = 3
)

// Risks has an entry for zones and one for machines. Nodes that name neither are at no risk.
func (s *Server) Risks() []Risk {
	var frontends []*meta.Frontend
	var all layout
	s.Catalog.View(func(st *meta.State) { frontends, all = st.Frontends(), layoutOf(st) })
	risks := []Risk{{Loss: lossOfZone}, {Loss: lossOfMachine}}
	frontends = slices.DeleteFunc(frontends, func(f *meta.Frontend) bool { return !s.Cluster.Members.Votes(f.ID) })
	for i := range risks {
		risks[i].addTablets(all)
		risks[i].addVoters(frontends)
	}
	return risks
}

// layout is what the walk over all tablets needs, so that the walk holds no lock.
type layout struct {
	backends []*meta.Backend
	tables   []*meta.Table
	dbNames  map[int64]string
}

func layoutOf(st *meta.State) layout {
	if !st.HasSites() {
		return layout{}
	}
	l := layout{st.Backends(), st.Tables(0), map[int64]string{}}
	for _, db := range st.Databases() {
		l.dbNames[db.ID] = db.Name
	}
	return l
}

// parts names the zone or machine of each node, or has "" for a node that does not say. It is nil if there is nothing
// to report: that a cluster on one machine needs that machine is no news.
func parts[N any](loss string, nodes []N, where func(N) (site meta.Site, host string)) (names []string) {
	for _, n := range nodes {
		site, host := where(n)
		switch {
		case loss == lossOfZone || site == meta.Site{}:
			names = append(names, site.Zone)
		case site.Zone == "":
			names = append(names, site.Machine)
		default:
			names = append(names, site.Or(host).Machine+" in zone "+site.Zone)
		}
	}
	if distinct := slices.Compact(slices.Clone(names)); len(distinct) == 1 && (distinct[0] == "" || loss == lossOfMachine) {
		return nil
	}
	return names
}

// fatal is a part without which the copies in the others are no majority of n, or "". It blames no machine for too few copies.
func (r *Risk) fatal(copies []string, n int) string {
	if r.Loss == lossOfMachine && n < fewestToSurvive {
		return ""
	}
	for _, lost := range copies {
		left := 0
		for _, part := range copies {
			if part != lost {
				left++
			}
		}
		if lost != "" && left <= n/2 {
			return lost
		}
	}
	return ""
}

func (r *Risk) addVoters(voters []*meta.Frontend) {
	lost := r.fatal(parts(r.Loss, voters, func(f *meta.Frontend) (meta.Site, string) { return f.Site, f.Host }), len(voters))
	if r.Frontends = lost != ""; r.Frontends {
		r.notices = append(r.notices, Problem{
			What: fmt.Sprintf("the frontends would not survive the loss of %s %s: the others that vote are no majority", r.Loss, lost),
			Cure: fmt.Sprintf("run three frontends in three %ss, or five with at most two in each", r.Loss),
		})
	}
}

// exposure counts the tablets at risk that have the same cure.
type exposure struct {
	tablets int
	first   string
	lost    map[string]bool
}

const cureMoves = "wait: their replicas move by themselves, if the other backends are up and have room, and disable_balance and disable_tablet_scheduler are false"

func (r *Risk) addTablets(all layout) {
	partOf, nodeOf, nodes := map[int64]string{}, map[int64]placement.Node{}, []placement.Node{}
	for i, name := range parts(r.Loss, all.backends, func(b *meta.Backend) (meta.Site, string) { return b.Site, b.Host }) {
		b := all.backends[i]
		partOf[b.ID], nodeOf[b.ID] = name, placement.NodeOf(b)
		if !b.Decommissioned {
			nodes = append(nodes, nodeOf[b.ID])
		}
	}
	if len(partOf) == 0 {
		return
	}
	var set []placement.Node
	var copies []string
	fatal := func(set []placement.Node, n int) string {
		copies = copies[:0]
		for _, node := range set {
			copies = append(copies, partOf[node.ID])
		}
		return r.fatal(copies, n)
	}
	byCure := map[string]*exposure{}
	cureBackends := fmt.Sprintf("add backends until they span three %ss, none of which needs half of a tablet's replicas. The replicas then move by themselves", r.Loss)
	for _, t := range all.tables {
		n := int(t.Props.ReplicationNum)
		widest := placement.Widest(nodes, n)
		for _, p := range t.Partitions {
			for _, tablet := range p.Tablets {
				set = appendHolders(set[:0], nodeOf, tablet)
				lost := fatal(set, n)
				if lost == "" || len(set) < n { // a missing replica is another problem
					continue
				}
				cure := cureBackends
				switch {
				case n < fewestToSurvive:
					cure = "set replication_num to 3 for the tables that have to survive it"
				case fatal(widest, n) == "" && placement.CrowdingOf(widest) < placement.CrowdingOf(set):
					cure = cureMoves
				}
				if byCure[cure] == nil {
					byCure[cure] = &exposure{first: "table " + all.dbNames[t.DBID] + "." + t.Name, lost: map[string]bool{}}
				}
				byCure[cure].tablets++
				byCure[cure].lost[lost] = true
			}
		}
	}
	for _, cure := range slices.Sorted(maps.Keys(byCure)) {
		r.report(byCure[cure], cure)
	}
}

func (r *Risk) report(e *exposure, cure string) {
	r.Tablets += e.tablets
	lost := strings.Join(slices.Sorted(maps.Keys(e.lost)), " or ")
	r.notices = append(r.notices, Problem{Cure: cure, What: fmt.Sprintf(
		"%d tablets, first of %s, would not survive the loss of %s %s: their other replicas are no majority", e.tablets, e.first, r.Loss, lost)})
}

// appendHolders appends the backends of the replicas that count for a tablet's majority.
func appendHolders(set []placement.Node, nodeOf map[int64]placement.Node, tablet *meta.Tablet) []placement.Node {
	for _, r := range tablet.Replicas {
		if node, ok := nodeOf[r.BackendID]; ok && !r.Cloning {
			set = append(set, node)
		}
	}
	return set
}
