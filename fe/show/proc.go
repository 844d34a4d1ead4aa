package show

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/fe/backends"
	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/sql/ddl"
)

// procs are the paths of SHOW PROC that we answer, with Doris' columns where it has them.
var procs = map[string]func(context.Context, *request, *ddl.Show) (*Result, error){
	"/backends":                        showBackends,
	"/frontends":                       showFrontends,
	"/trash":                           showTrash,
	"/colocation_group":                showColocations,
	"/cluster_health/notices":          showNotices,
	"/cluster_health/problems":         showProblems,
	"/cluster_health/tablet_health":    showTabletHealth,
	"/cluster_balance/running_tablets": showRunningTablets,
}

func showProc(ctx context.Context, s *request, st *ddl.Show) (*Result, error) {
	show := procs[strings.TrimSuffix(st.Name, "/")]
	if show == nil {
		return nil, doriserr.New(doriserr.Unsupported, "SHOW PROC '%s' is not supported, the paths are %s", st.Name, strings.Join(slices.Sorted(maps.Keys(procs)), ", "))
	}
	return show(ctx, s, st)
}

// tabletHealth counts the tablets of a database by what they lack.
type tabletHealth struct {
	tablets, healthy int
	// missing have too few replicas on live backends, behind enough, of which some lack
	// versions, leaving enough, of which some are on backends that are decommissioned.
	// Nobody can read unreadable ones.
	missing, behind, leaving, unreadable int
	cloning                              int
	// unavailable ones lack the majority that a write needs, and those atRisk would after one more failure.
	unavailable, atRisk int
}

// add counts a tablet. broken has the backends that send heartbeats, but are of no use.
func (h *tabletHealth) add(want int, visible int64, t *tabletState, broken map[int64]backends.Fault) {
	h.tablets++
	alive, complete, staying := 0, 0, 0
	holders, writable := 0, 0
	for i := range t.replicas {
		r := &t.replicas[i]
		if !r.Cloning {
			holders++
		}
		status := r.status(visible)
		if status == "DEAD" || broken[r.BackendID].Unreached {
			continue
		}
		alive++
		if status == "OK" && !r.Cloning {
			complete++
			if !broken[r.BackendID].Broken {
				writable++
			}
			if !r.backend.Decommissioned {
				staying++
			}
		}
	}
	if majority := holders/2 + 1; writable < majority {
		h.unavailable++
	} else if writable == majority {
		h.atRisk++
	}
	switch {
	case staying >= want:
		h.healthy++
	case complete == 0:
		h.unreadable++
	case complete >= want:
		h.leaving++
	case alive < want:
		h.missing++
	default:
		h.behind++
	}
}

func showTabletHealth(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"DbId", "DbName", "TabletNum", "HealthyNum", "ReplicaMissingNum", "VersionIncompleteNum", "ReplicaRelocatingNum", "RedundantNum",
		"ReplicaMissingForTagNum", "ForceRedundantNum", "ColocateMismatchNum", "ColocateRedundantNum", "NeedFurtherRepairNum", "UnrecoverableNum",
		"ReplicaCompactionTooSlowNum", "InconsistentNum", "OversizeNum", "CloningNum", "UnavailableNum", "AtRiskNum"}}
	cloning := map[int64]bool{}
	for _, c := range s.Cluster.Repairs.Running() {
		cloning[c.Tablet] = true
	}
	broken := s.brokenBackends()
	for _, d := range meta.Read(s.Catalog, (*meta.State).Databases) {
		var h tabletHealth
		for _, t := range s.Catalog.Tables(d.ID) {
			for _, p := range s.statesOf(t.Partitions) {
				for i := range p.tablets {
					h.add(int(t.Props.ReplicationNum), p.version.Visible, &p.tablets[i], broken)
					if cloning[p.tablets[i].ID] {
						h.cloning++
					}
				}
			}
		}
		r.Rows = append(r.Rows, []string{itoa(d.ID), d.Name, itoa(h.tablets), itoa(h.healthy), itoa(h.missing), itoa(h.behind), itoa(h.leaving), "0", "0", "0", "0", "0", "0",
			itoa(h.unreadable), "0", "0", "0", itoa(h.cloning), itoa(h.unavailable), itoa(h.atRisk)})
	}
	return r, nil
}

func showRunningTablets(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"TabletId", "Type", "Medium", "Status", "State", "SchedCode", "Priority", "RealPriorityVal", "SrcBe", "SrcPath", "DestBe", "DestPath",
		"Timeout", "Create", "LstSched", "LstVisit", "Finished", "ReplicaSize", "Rate", "FailedSched", "FailedRunning", "VisibleVer", "CmtVer", "ErrMsg"}}
	for _, c := range s.Cluster.Repairs.Running() {
		row := slices.Repeat([]string{result.Null}, len(r.Columns))
		row[0], row[1], row[4], row[8], row[10], row[22], row[23] = itoa(c.Tablet), "REPAIR", "RUNNING", itoa(c.Source), itoa(c.Replica.BackendID), itoa(c.Version), ""
		r.Rows = append(r.Rows, row)
	}
	return r, nil
}

// showColocations lists the groups of colocated tables. A group has the id of its oldest table.
func showColocations(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"GroupId", "GroupName", "TableIds", "BucketsNum", "ReplicaAllocation", "DistCols", "IsStable", "ErrorMsg"}}
	for g, tables := range meta.Read(s.Catalog, (*meta.State).Colocations) {
		first, name, apart := tables[0], g.Name, ""
		if g.DBID != 0 {
			name = itoa(g.DBID) + "_" + name
		}
		var ids, types []string
		for _, t := range tables {
			ids = append(ids, itoa(t.ID))
			for _, p := range t.Partitions {
				if !slices.EqualFunc(p.Tablets, meta.Guide(tables).Tablets, sameBackends) {
					apart = "some buckets of table " + t.Name + " are apart from those of " + first.Name
				}
			}
		}
		for _, t := range first.DistTypes() {
			types = append(types, t.String())
		}
		r.Rows = append(r.Rows, []string{itoa(g.DBID) + "." + ids[0], name, strings.Join(ids, ", "), itoa(first.Buckets),
			prop.Allocation(first.Props.ReplicationNum), strings.Join(types, ", "), strconv.FormatBool(apart == ""), apart})
	}
	slices.SortFunc(r.Rows, slices.Compare)
	return r, nil
}

func sameBackends(a, b *meta.Tablet) bool {
	cloning := func(t *meta.Tablet) map[int64]bool {
		on := map[int64]bool{}
		for _, r := range t.Replicas {
			on[r.BackendID] = r.Cloning
		}
		return on
	}
	return maps.Equal(cloning(a), cloning(b))
}
