package lint

// randomEnv lets random queries and the simulation search for longer than in make test. A search ends
// at its first failure, so the time only has to be enough on a busy machine.
var randomEnv = []string{"RANDTEST_SEED=1", "RANDTEST_FOR=15m", "RANDTEST_MARIADB=", "SIM_FOR=15m"}

// These mutations give wrong rows, which the generator of random queries must find.
func init() {
	for _, m := range []struct{ rule, file, old, new string }{
		{"leaves keep the rows of OFFSET", "sql/translate/leaf.go", `FormatUint(n+skipped,`, `FormatUint(n,`},
		{"a side with NULLs is not dealt out", "sql/translate/cut.go", `range unpadded(q.sources)`, `range q.sources`},
		{"ON spares the preserved side", "sql/translate/from.go", `if !k.keepLeft {`, `if true {`},
		{"every value of IN keeps its bucket", "query/plan/replicas.go", `texts[n%len(texts)]`, `texts[0]`},
		{"only matching buckets join in place", "sql/translate/cut.go", `m.sameBucket(q.matches)`, `true`},
		{"windows need all their rows", "sql/translate/cut.go", `return !t.covers(partition, ref)`, `return false`},
		{"grouping sets are made last", "sql/translate/cut.go", `if q.sets {`, `if false {`},
		{"distinct values are counted once", "sql/translate/leaf.go", `!slices.ContainsFunc(l.q.calls, scattered)`, `scattered != nil`},
		{"nothing passes a LIMIT", "sql/translate/tree.go", ` && q.limit == ""`, ``},
		{"DISTINCT uses all columns", "sql/translate/prune.go", ` || q.distinct`, ``},
		{"an OR filters by all its branches", "sql/translate/push.go", `joinedBy(" OR ", parts)`, `parts[0]`},
		{"local groups need all distribution columns", "sql/translate/cut.go", `ref.Table.DistCols, missing`, `ref.Table.DistCols[:1], missing`},
		{"a CTE with two readers takes no filter", "sql/translate/tree.go", `q.readers < 2 && `, ``},
	} {
		mutations = append(mutations, mutation{"random: " + m.rule, m.file, m.old, m.new, "test/randtest", "TestRandomQueries"})
	}
}
