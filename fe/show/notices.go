package show

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/fe/cluster"
	"dorisgo/fe/result"
	"dorisgo/meta"
	"dorisgo/sql/ddl"
	"dorisgo/value"
)

// showNotices lists what an operator should know of a healthy cluster. As problems, these would
// stop the scripts that wait for its health after an upgrade.
func showNotices(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"DbName", "TableName", "Notice", "Cure"}}
	_, notices := s.reportRetention(time.Now())
	_, unclaimed := s.doubtedFolders()
	_, slow := s.nodeFaults()
	notices = slices.Concat(slow, notices, unclaimed, s.reachedLimits(), s.senderNotices(s.user), s.fullTargets(), s.outgrownBuckets(), s.overwrites())
	for _, risk := range s.Risks() {
		notices = append(notices, risk.notices...)
	}
	for _, n := range notices {
		r.Rows = append(r.Rows, []string{cmp.Or(n.On.DB, result.Null), cmp.Or(n.On.Table, result.Null), n.What, n.Cure})
	}
	zone, err := s.Catalog.Zone()
	if err != nil || !changesOffset(time.Now().In(zone)) {
		return r, err
	}
	s.Catalog.View(func(st *meta.State) {
		for _, t := range st.Tables(0) {
			if column := localTimeOfSenders(t); column != "" {
				on, table := namedTable(st, t.ID)
				r.Rows = append(r.Rows, []string{
					on.DB, on.Table, fmt.Sprintf("%s stores local times of %s in column %s, so two hours become one when summer time ends", table, zone, column),
					`convert the table, as "Tables with local times" in docs/direct-writes.md shows`,
				})
			}
		}
	})
	return r, nil
}

// fullTargets names the backends that a decommission may be waiting for.
func (s *Server) fullTargets() (list []Problem) {
	backends := meta.Read(s.Catalog, (*meta.State).Backends)
	if !slices.ContainsFunc(backends, func(b *meta.Backend) bool { return b.Decommissioned }) {
		return nil
	}
	for _, b := range backends {
		if !b.Decommissioned && s.Cluster.Full(b.ID) {
			list = append(list, Problem{
				What: fmt.Sprintf("backend %s takes no replicas from decommissioned backends, since its disks are too full", cluster.HostPort(b.Host, b.HeartbeatPort)),
				Cure: "free space there, add a backend, or raise storage_high_watermark_usage_percent",
			})
		}
	}
	return list
}

// overwrites lists the backends' warnings that direct writes may have overwritten different rows.
func (s *Server) overwrites() (list []Problem) {
	beats, seen := s.Cluster.Reports.Beats(), map[string]bool{}
	s.Catalog.View(func(st *meta.State) {
		for _, b := range st.Backends() {
			for _, w := range beats[b.ID].Findings.GetOverwrites() {
				on, table := namedTable(st, w.TableId)
				what := fmt.Sprintf("direct writes may overwrite different rows in %s: %s", table, w.Cause)
				if b.Alive && on.Table != "" && !seen[what] {
					seen[what] = true
					list = append(list, Problem{On: on, What: what, Cure: w.Cure})
				}
			}
		}
	})
	return list
}

// changesOffset reports whether the clocks are set within a year.
func changesOffset(now time.Time) bool {
	_, offset := now.Zone()
	for week := range 53 {
		if _, later := now.AddDate(0, 0, 7*week).Zone(); later != offset {
			return true
		}
	}
	return false
}

// localTimeOfSenders is the column in which direct writes lose their instants, or "". A table that no
// sender has claimed is known only by its shape.
func localTimeOfSenders(t *meta.Table) string {
	for _, c := range t.Columns {
		named := strings.EqualFold(c.Name, "time") || strings.EqualFold(c.Name, "timestamp")
		if named && c.Type.Kind == value.DateTime && !c.Type.IsInstant() && (t.ClaimedBy() != "" || c.Key && c.Type.Scale == value.MaxDateTimeScale) {
			return c.Name
		}
	}
	return ""
}
