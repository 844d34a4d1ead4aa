package lint

// viewMutations let a summary of a materialized view stand for other rows than its own.
var viewMutations = []mutation{
	{"summaries: rows die", "query/exec/summary/store.go", `dead > 0 {`, `dead < 0 {`, "test/testcluster", "TestViewFollowsChanges"},
	{"summaries: rows are deleted", "query/exec/summary/store.go", `encoded = block.AppendPredicate(encoded, p)`, `block.AppendPredicate(encoded, p)`, "test/testcluster", "TestViewFollowsChanges"},
	{"summaries: only whole slots", "query/exec/views.go", `if view.Times != nil {`, `if false {`, "test/testcluster", "TestMaterializedViewMatching"},
	{"summaries: the same partials", "sql/logical/rollup.go", `r.groups(), r.partials)`, `r.groups(), r.partials[:1])`, "query/exec", "TestSummariesAreReadOnlyIfTheyPayAndMatch"},
}
