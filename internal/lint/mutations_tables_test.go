package lint

// tableMutations break the rules of automatic ids and schema changes.
var tableMutations = []mutation{
	{"automatic-ids: an explicit id raises the counter", "internal/autoid/filler.go", ` && r.Above <= passed.(int64)`, ` && passed != nil`, "internal/autoid", "TestAutomaticIDsExceedAllEarlierOnes"},
	{"automatic-ids: a deposed leader gives out nothing", "internal/autoid/counters.go", `(ctx, false); err != nil {`, `(ctx, false); false {`, "internal/autoid", "TestAutomaticIDsExceedAllEarlierOnes"},
	{"automatic-ids: each term starts above the bound", "internal/autoid/counters.go", `if c.term != term {`, `if c.term == 0 {`, "internal/autoid", "TestAutomaticIDsExceedAllEarlierOnes"},
	{"automatic-ids: a fence keeps stalled rows out", "internal/autoid/fence.go", `level >= meta.FenceLevel`, `level == 0`, "test/sim", "TestAStalledWriteKeepsNoIDThatWasTaken"},
	{"automatic-ids: the bound is in the log", "internal/autoid/counters.go", `if last > t.AutoReserved {`, `if false {`, "internal/autoid", "TestAutomaticIDsExceedAllEarlierOnes"},
	{"light-changes: old rows keep their default", "sql/ddl/alter_build.go", `was.Name, was.Initial,`, `was.Name, nil,`, "sql/ddl", "TestDefinitions"},
	{"light-changes: the newest columns, not the last", "storage/tablet/schema.go", `if rs.SchemaVersion >= newest.SchemaVersion {`, `if true {`, "test/testcluster", "TestSchemaChangeModel"},
	{"light-changes: checksums share their columns", "storage/rowio/checksum.go", `tablet.Newest(s.Rowsets)`, `tablet.Newest(s.Rowsets[:1])`, "test/testcluster", "TestSchemaChangeModel"},
	{"light-changes: a refused load begins again", "be/write/resolver.go", ` || now.SchemaVersion > t.SchemaVersion`, ``, "test/testcluster", "TestSchemaChangeInTheMiddle"},
	{"light-changes: a read checks its columns", "query/plan/replicas.go", `t.SchemaVersion != ref.Table.SchemaVersion`, `false`, "query/plan", "TestSchemaChangesAfterTranslation"},
	{"delete-predicates: a predicate keeps its schema", "meta/command_alter.go", `return t.Rows == 0`, `return false`, "meta", "TestAlterOvertakes"},
	{"delete-predicates: a predicate reaches new partitions", "meta/command_txn.go", `!considered[b.PartitionID] || `, ``, "be", "TestADeleteReachesNewPartitions"},
}
