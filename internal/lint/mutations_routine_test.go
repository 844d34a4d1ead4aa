package lint

// routineMutations break the rules of Routine Load.
var routineMutations = []mutation{
	{"offsets-move-with-rows: a batch begins at its cursor", "meta/commit_routine.go", `at.Next != r.From`, `false`, "meta", "TestBatchesTileTheOffsets"},
	{"offsets-move-with-rows: in its job's epoch", "meta/commit_routine.go", `(p.JobID, p.Epoch)`, `(p.JobID, 0)`, "meta", "TestARefusedBatchMovesNoCursor"},
	{"offsets-move-with-rows: and in its table's", "meta/commit_routine.go", `s.tables[j.TableID].Epoch != x.TableEpoch`, `false`, "meta", "TestARefusedBatchMovesNoCursor"},
	{"no-silent-gaps: another topic of the same name", "be/kafka/reader.go", `if r.topicID == none ||`, `if true ||`, "test/sim", "TestAJobPausesWhereMessagesMayBeMissing"},
	{"bad-messages-pass: a quote stays in its message", "be/kafka/messages.go", `s.CSV.Enclose == 0 ||`, `true ||`, "test/testcluster", "TestRoutineLoad/csv"},
	{"an update of the key deletes the old one", "load/json/feed.go", `a == upsert && old.kind() == '{'`, `false`, "test/testcluster", "TestChangeFeeds/loads"},
	{"backups-have-offsets: of the visible rows", "meta/routine.go", `if s.awaitsPublish(c) {`, `if false {`, "meta", "TestABackupHasTheOffsetsOfTheVisibleRows"},
}
