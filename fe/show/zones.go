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
	// problems go away as replicas move. For notices, the operator has to change the cluster or its tables.
	problems, notices []Problem
}

const (
	lossOfZone, lossOfMachine = "zone", "machine"
	// fewestToSurvive is the number of copies from which a majority is left without one of them.
	fewestToSurvive = 3
)

// Risks has an entry for zones and one for machines. Nodes that name neither are at no risk.
func (s *Server) Risks() []Risk {
	var frontends []*meta.Frontend
	risks := []Risk{{Loss: lossOfZone}, {Loss: lossOfMachine}}
	s.Catalog.View(func(st *meta.State) {
		frontends = st.Frontends()
		for i := range risks {
			risks[i].addTablets(st)
		}
	})
	frontends = slices.DeleteFunc(frontends, func(f *meta.Frontend) bool { return !s.Cluster.Members.Votes(f.ID) })
	for i := range risks {
		risks[i].addVoters(frontends)
	}
	return risks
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

func (r *Risk) addTablets(st *meta.State) {
	backends := st.Backends()
	partOf, nodes := map[int64]string{}, []placement.Node{}
	for i, name := range parts(r.Loss, backends, func(b *meta.Backend) (meta.Site, string) { return b.Site, b.Host }) {
		partOf[backends[i].ID] = name
		if !backends[i].Decommissioned {
			nodes = append(nodes, placement.NodeOf(backends[i]))
		}
	}
	if len(partOf) == 0 {
		return
	}
	fatal := func(set []placement.Node, n int) string {
		copies := make([]string, len(set))
		for i, node := range set {
			copies[i] = partOf[node.ID]
		}
		return r.fatal(copies, n)
	}
	byCure := map[string]*exposure{}
	for _, t := range st.Tables(0) {
		n := int(t.Props.ReplicationNum)
		widest := placement.Widest(nodes, n)
		for _, p := range t.Partitions {
			for _, tablet := range p.Tablets {
				set := holders(st, tablet)
				lost := fatal(set, n)
				if lost == "" || len(set) < n { // a missing replica is another problem
					continue
				}
				cure := fmt.Sprintf("add backends until they span three %ss, none of which needs half of a tablet's replicas. The replicas then move by themselves", r.Loss)
				switch {
				case n < fewestToSurvive:
					cure = "set replication_num to 3 for the tables that have to survive it"
				case fatal(widest, n) == "" && placement.CrowdingOf(widest) < placement.CrowdingOf(set):
					cure = cureMoves
				}
				if byCure[cure] == nil {
					_, table := namedTable(st, t.ID)
					byCure[cure] = &exposure{first: table, lost: map[string]bool{}}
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
	p := Problem{Kind: problemSpread, Cure: cure, What: fmt.Sprintf(
		"%d tablets, first of %s, would not survive the loss of %s %s: their other replicas are no majority", e.tablets, e.first, r.Loss, lost)}
	if cure == cureMoves {
		r.problems = append(r.problems, p)
	} else {
		r.notices = append(r.notices, p)
	}
}

// holders are the backends of the replicas that count for a tablet's majority.
func holders(st *meta.State, tablet *meta.Tablet) (set []placement.Node) {
	for _, r := range tablet.Replicas {
		if b := st.Backend(r.BackendID); b != nil && !r.Cloning {
			set = append(set, placement.NodeOf(b))
		}
	}
	return set
}
