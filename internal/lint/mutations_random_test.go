package lint

// randomEnv lets random queries and the simulation search for longer than in make test-all. A search ends
// at its first failure, so the time only has to be enough on a busy machine.
var randomEnv = []string{"RANDTEST_SEED=1", "RANDTEST_FOR=15m", "RANDTEST_MARIADB=", "SIM_FOR=15m"}

// These mutations give wrong rows, which the generator of random queries must find.
func init() {
	for _, m := range []struct{ rule, file, old, new string }{
		{"leaves keep the rows of OFFSET", "sql/logical/query.go", `q.Limit.Count + q.Limit.Offset`, `q.Limit.Count`},
		{"a side with NULLs is not dealt out", "sql/logical/cut.go", `range Unpadded(q.Sources)`, `range q.Sources`},
		{"ON spares the preserved side", "sql/translate/from.go", `if !k.keepLeft {`, `if true {`},
		{"every value of IN keeps its bucket", "sql/partition/prune.go", `s.Ranges[at]`, `s.Ranges[0]`},
		{"only matching buckets join in place", "sql/logical/cut.go", `m.sameBucket(q.matches)`, `true`},
		{"windows need all their rows", "sql/logical/cut.go", `return !covers(partition, ref)`, `return false`},
		{"grouping sets are made last", "sql/logical/query.go", `if q.Sets {`, `if false {`},
		{"distinct values are counted once", "sql/logical/leaf.go", `!slices.ContainsFunc(calls, scattered)`, `scattered != nil`},
		{"nothing passes a LIMIT", "sql/logical/query.go", `!q.Volatile && q.Limit == nil`, `!q.Volatile`},
		{"DISTINCT uses all columns", "sql/logical/tree.go", ` || q.Distinct || q.SortsOutside`, ` || q.SortsOutside`},
		{"an OR filters by all its branches", "sql/logical/push.go", `expr.AnyOf(parts)`, `parts[0]`},
		{"local groups need all distribution columns", "sql/logical/cut.go", `ref.Table.DistCols, missing`, `ref.Table.DistCols[:1], missing`},
		{"a CTE is filtered only if each reader has a filter", "sql/logical/push.go", `len(needs) == q.Readers && `, ``},
	} {
		mutations = append(mutations, mutation{"random: " + m.rule, m.file, m.old, m.new, "test/randtest", "TestRandomQueries"})
	}
}
