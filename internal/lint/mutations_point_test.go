package lint

// These break the rules of reads by key.
func init() {
	mutations = append(mutations, []mutation{
		{"point: no literal is rounded", "query/point/literal.go", `exact = len(fraction) <= int(t.Scale)`, `exact = true`, "query/point", "TestWhere"},
		{"point: OR selects nothing", "query/point/where.go", `i := 0; e.Op == syntax.And && `, `i := 0; `, "query/point", "TestWhere"},
		{"point: a shape hides no operand", "query/point/plan.go", `!= e.Source().Text`, `+e.Source().Text == ""`, "query/point", "TestOnlyLiteralOperandsArePlanned"},
		{"point: NULL is in no range", "query/point/selection.go", `slices.Concat(prefix, afterNull)`, `prefix`, "query/point", "TestWhere"},
		{"point: held versions are read", "query/point/read.go", `cmp.Or(at[p.ID], v.Visible)`, `v.Visible`, "test/testcluster", "TestShortCircuit"},
		{"point: a kept plan is checked", "fe/exec/point.go", `err != nil || pr.isBarred(q) {`, `err != nil {`, "test/testcluster", "TestShortCircuit"},
		{"point: a prepared read stays in its database", "fe/exec/prepared.go", `k.db != pr.vars.DB || `, ``, "test/testcluster", "TestPreparedReadByKey"},
		{"queries obey NO_BACKSLASH_ESCAPES", "fe/exec/translator.go", `ParseQuery(string(sql), tl.vars.NoBackslashEscapes())`, `ParseQuery(string(sql), false)`, "test/testcluster", "TestShortCircuit"},
		{"riders have the same hints", "fe/exec/riders.go", ` || !slices.Equal(hintsOf(next.SQL, noBackslash), in.hints)`, ``, "fe/exec", "TestRiders"},
	}...)
}
