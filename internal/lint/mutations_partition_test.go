package lint

// partitionMutations break the rules of partitions.
var partitionMutations = []mutation{
	{"rows-follow-partitions: the partition comes before the answer", "be/write/group.go", `w.Sink.Cover(ctx, load.Table, 0, rows)`, `w.Sink.Cover(ctx, load.Table, 0, rows.Gather(nil))`, "test/testcluster", "TestWALsFollowTheirPartitions"},
	{"rows-follow-partitions: a new partition takes older groups", "meta/command_partition.go", `s.newPartitions(parts, 0)`, `s.newPartitions(parts, t.Epoch)`, "test/testcluster", "TestAStreamOutlastsADrop"},
	{"rows-follow-partitions: a dropped one keeps its rows", "sql/partition/locate.go", `t.Dropped[i].Until > epoch`, `false`, "sql/partition", "TestModel"},
	{"rows-follow-partitions: and gets no later ones", "sql/partition/locate.go", `.Until > epoch`, `.Until >= epoch`, "sql/partition", "TestModel"},
	{"rows-follow-partitions: a recovered one is found", "sql/partition/locate.go", `l.table.PartitionByID(d.ID)`, `l.table.PartitionByID(0)`, "sql/partition", "TestModel"},
	{"rows-follow-partitions: a trace outlives older groups", "meta/command_partition.go", `x.TableEpoch < d.Until`, `false`, "sql/partition", "TestModel"},
	{"rows-follow-partitions: another drop loses no rows", "meta/state_txn.go", `return t.TruncatedEpoch()`, `return t.Epoch`, "sql/partition", "TestModel"},
	{"write-order: passed in one partition is passed in all", "meta/txn/order.go", ` || len(g.Group.Passed) > 0`, ``, "sql/partition", "TestModel"},
	{"write-order: equal ranks commit in order", "meta/txn/order.go", `g.CountsAs(pc.PartitionID) == version`, `false`, "sql/partition", "TestModel"},
	{"safe-retention: one clock drops nothing", "fe/retention/remove.go", `2*agree <= all`, `false`, "fe/retention", "TestMostBackendsConfirmTheTime"},
	{"safe-retention: an empty partition does not count", "fe/retention/rules.go", `if c.hasRows {`, `if true {`, "fe/retention", "TestEmptyPartitionsCostNoRows"},
	{"safe-retention: what has changed is measured again", "fe/retention/measure.go", `v.Visible > c.version`, `v.Visible < c.version`, "fe/retention", "TestAWriteDuringTheMeasurementSavesRows"},
	{"safe-retention: a table may fill its bound", "fe/retention/size.go", `len(past) && left > r.limit`, `len(past) && left >= r.limit`, "fe/retention", "TestRules"},
	{"safe-retention: an outdated rule erases nothing", "fe/retention/measure.go", `now.Props != m.table.Props`, `false`, "fe/retention", "TestMeasuring"},
	{"live-size: what may be cold is not erased", "fe/retention/size.go", `!c.local &&`, `false && !c.local &&`, "fe/retention", "TestColdPartitionsAreSpared"},
	{"history-of-views: a backfill keeps its period open", "fe/retention/remove.go", `t.ClosesPeriods() && !r.erase`, `false`, "fe/retention", "TestOnlyIdlePeriodsClose"},
	{"history-of-views: each view gets a last attempt", "fe/history/keeper.go", `j.Expired != failed.Expired`, `true`, "fe/history", "TestOnAFullDisk"},
	{"safe-retention: a precommitted load keeps its partition", "meta/command_partition.go", `p != nil && held[p.ID]`, `p != nil && held[0]`, "meta", "TestPrecommittedLoadKeepsItsPartition"},
	{"history-of-views: the copy waits for older loads", "meta/history.go", `x.TableEpoch < d.Until`, `false`, "meta", "TestHistory"},
	{"history-of-views: a copy is of the last version", "meta/command_history.go", `v.Committed != c.Versions[id]`, `false`, "meta", "TestHistory"},
	{"history-of-views: a recovered partition counts once", "meta/command_partition.go", `s.eraseCopies(d)`, ``, "meta", "TestHistory"},
	{"history-of-views: an expired key is not stored again", "meta/command_partition.go", `s.closePeriods(&next)`, ``, "meta", "TestHistory"},
	{"safe-retention: what was recovered stays", "sql/partition/calendar.go", ` && !p.Kept`, ``, "sql/partition", "TestDue"},
}
