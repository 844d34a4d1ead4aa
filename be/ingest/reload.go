package ingest

import (
	"context"
	"fmt"
	"slices"

	"dorisgo/meta"
)

// reloadWarnings tell of a partition that the table has gained during the load, in a period that the history of a view has.
// A UNIQUE KEY table refuses such rows.
func (l *Load) reloadWarnings(ctx context.Context) []string {
	before := l.plan.Table
	if len(l.plan.Histories) == 0 || before.ClosesPeriods() {
		return nil
	}
	now, _ := l.p.o.Tables.Plan(ctx, l.d.DB, l.d.Table) // the table may be gone by now
	if now == nil || now.Table == before || now.Table.ID != before.ID {
		return nil
	}
	var expired []*meta.Partition
	for _, history := range l.plan.Histories {
		// Only TRUNCATE gives a history's partition an epoch.
		expired = append(expired, slices.DeleteFunc(meta.AsExpired(history.Partitions), func(p *meta.Partition) bool { return p.Epoch != 0 })...)
		for _, d := range before.PendingFor(history.ID) {
			expired = append(expired, d.Partition)
		}
	}
	for _, p := range now.Table.GainedSince(before) {
		if slices.ContainsFunc(expired, p.Overlaps) {
			return []string{fmt.Sprintf("The new partition %s is in a period that has expired into the history of a materialized view, "+
				"which counts rows twice if they were loaded before: DELETE that period from the history before you load it again.", p.Name)}
		}
	}
	return nil
}
