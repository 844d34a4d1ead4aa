package lint

// partitionMutations break the rules of partitions (docs/protocol.md, H100 to H105).
var partitionMutations = []mutation{
	{"H100: the partition comes before the answer", "be/loads.go", `return l.sink.Cover(ctx, t, 0, rows)`, `return l.sink.Cover(ctx, t, 0, rows.Gather(nil))`, "internal/testcluster", "TestWALsFollowTheirPartitions"},
	{"H101: a new partition takes older groups", "meta/apply_partition.go", `s.newPartitions(parts, 0)`, `s.newPartitions(parts, t.Epoch)`, "internal/testcluster", "TestAStreamOutlastsADrop"},
	{"H101: a dropped one keeps its rows", "sql/partition/locate.go", `t.Dropped[i].Until > epoch`, `false`, "sql/partition", "TestModel"},
	{"H101: and gets no later ones", "sql/partition/locate.go", `.Until > epoch`, `.Until >= epoch`, "sql/partition", "TestModel"},
	{"H101: a recovered one is found", "sql/partition/locate.go", `l.table.PartitionByID(d.ID)`, `l.table.PartitionByID(0)`, "sql/partition", "TestModel"},
	{"H101: a trace outlives older groups", "meta/apply_partition.go", `x.TableEpoch < d.Until`, `false`, "sql/partition", "TestModel"},
	{"H103: another drop loses no rows", "meta/state_txn.go", `return t.TruncatedEpoch()`, `return t.Epoch`, "sql/partition", "TestModel"},
	{"H104: passed in one partition is passed in all", "meta/txn/order.go", ` || len(g.Group.Passed) > 0`, ``, "sql/partition", "TestModel"},
	{"H104: equal ranks commit in order", "meta/txn/order.go", `g.CountsAs(pc.PartitionID) == version`, `false`, "sql/partition", "TestModel"},
	{"H105: one clock drops nothing", "fe/exec/upkeep.go", `2*agree <= all`, `false`, "internal/testcluster", "TestRetention"},
	{"H105: what was recovered stays", "sql/partition/calendar.go", ` && !p.Kept`, ``, "sql/partition", "TestDue"},
}
