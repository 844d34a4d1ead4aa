package show

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dorisgo/fe/retention"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/sql/partition"
	"dorisgo/sql/token"
)

// retentionReport collects what keeps retention and new partitions from working as their rules say.
type retentionReport struct {
	st *meta.State
	// now is in the global time zone.
	now               time.Time
	problems, notices []Problem
}

// reportRetention returns what needs an operator now, and what an operator should only know.
func (s *Server) reportRetention(now time.Time) (problems, notices []Problem) {
	doubt, limits := s.Retention.Clock.Judge(now), s.Limits()
	// With an unknown zone the rules fail, and the report says so.
	if zone, err := s.Catalog.Zone(); err == nil {
		now = now.In(zone)
	}
	st := meta.CopyOf(s.Catalog)
	r, tables := &retentionReport{st: st, now: now}, st.Tables(0)
	if text := doubt.String(); text != "" && st.HasRetention() {
		r.add(doubt.NeedsOperator(), Problem{
			Kind: problemRetention, What: text,
			Cure: fmt.Sprintf("the leader's clock shows %s. If that is wrong, correct the clock. If it is right, run ADMIN CONFIRM CLOCK", now.Format("2006-01-02 15:04 MST")),
		})
	}
	r.checkRounds(tables, s.Retention, !limits.KeepPartitions)
	for _, t := range tables {
		r.checkBudget(t, limits.MaxAutoPartitions)
		r.checkExcess(t, s.Retention.Status(t.ID).Excess)
		r.checkBin(t, t)
		for _, h := range t.Histories {
			dated := *t
			dated.Partitions, dated.Props.Dynamic = nil, meta.Dynamic{TTL: h.TTL, Zone: t.Props.Dynamic.Zone, PeriodZone: t.Props.Dynamic.PeriodZone}
			r.checkBin(st.Table(h.TableID), &dated)
		}
	}
	return r.problems, r.notices
}

func (r *retentionReport) add(urgent bool, p Problem) {
	if urgent {
		r.problems = append(r.problems, p)
	} else {
		r.notices = append(r.notices, p)
	}
}

// A table's upkeep is a problem after failingRounds failures in a row, since a round may fail while a node
// restarts. If rounds are rare, one failure is enough once it is failingAfter old.
const (
	failingRounds = 3
	failingAfter  = 5 * time.Minute
)

// checkRounds has one problem for each reason why upkeep fails, since one reason may stop all tables.
func (r *retentionReport) checkRounds(tables []*meta.Table, keeper *retention.Keeper, off bool) {
	type failure struct {
		reason, cure string
		intended     bool
	}
	var failures []failure
	affected := map[failure][]int64{}
	for _, t := range tables {
		var f failure
		switch u := keeper.Status(t.ID); {
		case !t.HasRetention() && !t.Props.Dynamic.Enable && !t.IsRejected():
			continue
		case off && !t.IsRejected():
			f = failure{"dynamic_partition_enable is false on the leader", `ADMIN SET FRONTEND CONFIG ("dynamic_partition_enable" = "true") on the leader, and set it in fe.conf`, true}
		case u.Failures >= failingRounds || u.Failures > 0 && time.Since(u.At) >= failingAfter:
			f = failure{strings.ReplaceAll(errors.Join(u.Add, u.Drop).Error(), "\n", "; "), "remove the reason, mostly backends that are down or clocks that differ; the leader tries again by itself", false}
		default:
			continue
		}
		if affected[f] == nil {
			failures = append(failures, f)
		}
		affected[f] = append(affected[f], t.ID)
	}
	for _, f := range failures {
		on, table := namedTable(r.st, affected[f][0])
		if others := len(affected[f]) - 1; others > 0 {
			table += fmt.Sprintf(" and %d more", others)
		}
		r.add(true, Problem{Kind: problemRetention, On: on, What: fmt.Sprintf("retention or dynamic partitioning cannot run for %s: %s", table, f.reason), Cure: f.cure, Intended: f.intended})
	}
}

// excessPercent is by how much a table may exceed its bound in bytes before that is a problem.
const excessPercent = 10

// checkExcess lists a table that exceeds its bound by bytes for which nothing is erased.
func (r *retentionReport) checkExcess(t *meta.Table, excess int64) {
	limit := t.Props.Dynamic.RetentionBytes
	if excess == 0 || limit == 0 {
		return
	}
	on, table := namedTable(r.st, t.ID)
	r.add(excess > limit/100*excessPercent, Problem{
		Kind: problemRetention, On: on,
		What: fmt.Sprintf("%s is %d bytes above partition.retention_bytes. Nothing is erased for them, because they came from a RESTORE, a RECOVER, an overwrite, a schema change or a compaction", table, excess),
		Cure: "raise the property if the disks have room, or drop the partitions that you no longer need",
	})
}

// nearPercent is the share of its limit from which a table's partitions are listed.
const nearPercent = 90

// checkBudget lists a table that will reach its limit of partitions.
func (r *retentionReport) checkBudget(t *meta.Table, maxAuto int) {
	b, has := partition.BudgetOf(t, maxAuto), len(t.Partitions)
	full, bounded := has >= b.Limit, b.Needed > 0 && b.Needed <= b.Limit
	on, table := namedTable(r.st, t.ID)
	switch {
	case b.Limit == 0 || t.Hidden():
	case full || 100*has >= nearPercent*b.Limit && !bounded:
		// Unlike periods, the values of a LIST may never become more.
		r.add(full || t.Partitioning.Kind == meta.ByRange, Problem{
			Kind: problemPartitionLimit, On: on, Cure: b.Cure,
			What: fmt.Sprintf("%s has %d partitions, and %s allows %d: at that number, loads that need a new one fail", table, has, b.Bound, b.Limit),
		})
	case b.Shortfall() != "":
		r.add(false, Problem{On: on, What: fmt.Sprintf("in %s, %s", table, b.Shortfall()), Cure: b.Cure})
	}
}

// namesInList is how many partitions a message names.
const namesInList = 20

// checkBin lists the partitions of t that retention has dropped, and that the rules of dated would keep now.
// That is a problem if the clock was ahead at the drop. Otherwise somebody has changed the rule.
func (r *retentionReport) checkBin(t, dated *meta.Table) {
	var dropped []*meta.Partition
	early := map[int64]bool{}
	for _, d := range t.Dropped {
		early[d.ID] = d.DroppedMs > r.now.Add(time.Minute).UnixMilli()
		// The oldest entries of the bin do not say whether retention dropped them.
		byRule := d.Expired || early[d.ID] && dated.HasRetention()
		if v, _ := r.st.PartitionVersion(d.ID); byRule && d.InBin() && !d.Erase && v.Committed > txn.FirstVersion {
			dropped = append(dropped, d.Partition)
		}
	}
	if len(dropped) == 0 {
		return
	}
	if t.IsHistory {
		dropped = meta.AsExpired(dropped)
	}
	kept, err := partition.Unexpired(dated, dropped, r.now)
	if err != nil || len(kept) == 0 { // the rule fails with the same error, which checkRounds reports
		return
	}
	var names []string
	for _, p := range kept[:min(len(kept), namesInList)] {
		names = append(names, p.Name)
	}
	if len(kept) > namesInList {
		names = append(names, "...")
	}
	urgent, why := slices.ContainsFunc(kept, func(p *meta.Partition) bool { return early[p.ID] }), ""
	if urgent {
		why = "were dropped while the clock showed a later time, and "
	}
	on, table := namedTable(r.st, t.ID)
	r.add(urgent, Problem{
		Kind: problemExpiredEarly, On: on, Cure: cureExpiredEarly(on, t, kept),
		What: fmt.Sprintf("%d partitions of %s %swill be erased from the recycle bin, although retention would keep them now: %s", len(kept), table, why, strings.Join(names, ", ")),
	})
}

func cureExpiredEarly(on meta.Scope, t *meta.Table, kept []*meta.Partition) string {
	name := func(text string) string { return string(token.AppendName(nil, text)) }
	replaced := func(p *meta.Partition) bool { return !t.IsHistory && t.Covers(&p.Bounds) }
	example := kept[max(slices.IndexFunc(kept, func(p *meta.Partition) bool { return !replaced(p) }), 0)]
	var caveat string
	if i := slices.IndexFunc(kept, replaced); i >= 0 {
		caveat = fmt.Sprintf(`. A newer partition has the range of %s: see "Partitions expired too early" in docs/troubleshooting.md`, kept[i].Name)
	}
	return fmt.Sprintf("recover each, as in RECOVER PARTITION %s FROM %s.%s, or give it up with DROP CATALOG RECYCLE BIN%s", name(example.Name), name(on.DB), name(on.Table), caveat)
}
