package lint

// changeMutations break the rules of statements that read before they write (docs/changes.md).
var changeMutations = []mutation{
	{"files: a row group fits into memory", "storage/rowfile/write.go", `spec.Columns, c.GroupBytes)`, `spec.Columns, 1<<40)`, "query/duck", "TestWideRows"},
	{"change: a statement sees those before it in its batch", "fe/change/batch.go", `v.put(s.table, outcomes[i].wrote)`, ``, "fe/change", "TestHistories"},
	{"change: nothing is built on a failed request", "fe/change/batch.go", `v.finish(err == nil)`, `v.finish(true)`, "fe/change", "TestHistories"},
	{"change: members share the fate of their batch", "fe/change/batch.go", `if m.batch.err != nil {`, `if m.batch.err != nil && m.err == nil {`, "fe/change", "TestHistories"},
	{"change: COMMIT computes again", "fe/change/step.go", ` && slices.EqualFunc(rows, s.first.saw, row.equal)`, ``, "fe/change", "TestHistories"},
	{"change: rows that matched still do", "fe/change/step.go", `a.Matched == b.Matched`, `true`, "fe/change", "TestHistories"},
	{"change: so do rows read FOR UPDATE", "fe/change/txn.go", `lock || w.rows[id].loose`, `w.rows[id].loose`, "fe/change", "TestHistories"},
	{"change: and own rows that were shown", "fe/change/txn.go", `lock || w.rows[id].loose`, `lock || id == ""`, "fe/change", "TestHistories"},
	{"change: a withdrawn request writes nothing", "fe/change/batch.go", `m.state.Load() == withdrawn`, `false`, "fe/change", "TestGivingUp"},
	{"change: an unknown outcome is final", "fe/change/batch.go", ` && !doriserr.Is(err, doriserr.Unknown)`, ``, "fe/change", "TestAnUnknownOutcomeIsNotRepeated"},
	{"change: a failed batch is taken apart", "fe/change/batch.go", `len(m.batch.members) > 1 &&`, `false &&`, "fe/change", "TestFailuresStayApart"},
	{"change: a slow request leaves the queue", "fe/change/batch.go", `if b.alone {`, `if len(b.members) == 1 {`, "fe/change", "TestNobodyWaitsUnseenBehindASlowRequest"},
}
