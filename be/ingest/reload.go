package ingest

import (
	"context"
	"fmt"
	"slices"

	"dorisgo/meta"
)

// ReloadWarning warns if the table has gained a partition since the version before, in a period that the history of
// a view already holds. The caller puts "the" in front of the text. A UNIQUE KEY table refuses such rows instead.
func (l *Load) ReloadWarning(ctx context.Context, before *meta.Table) string {
	if len(l.Plan.Histories) == 0 || before.ClosesPeriods() {
		return ""
	}
	now, _ := l.p.Tables.Plan(ctx, l.DB, l.Table) // the table may be gone by now
	if now == nil || now.Table == before || now.Table.ID != before.ID {
		return ""
	}
	var expired []*meta.Partition
	for _, history := range l.Plan.Histories {
		// Only TRUNCATE gives a history's partition an epoch.
		expired = append(expired, slices.DeleteFunc(meta.AsExpired(history.Partitions), func(p *meta.Partition) bool { return p.Epoch != 0 })...)
		for _, d := range before.PendingFor(history.ID) {
			expired = append(expired, d.Partition)
		}
	}
	for _, p := range now.Table.GainedSince(before) {
		if slices.ContainsFunc(expired, p.Overlaps) {
			return fmt.Sprintf("new partition %s is in a period that has expired into the history of a materialized view, "+
				"which counts rows twice if they were loaded before: DELETE that period from the history before you load it again.", p.Name)
		}
	}
	return ""
}
