package lint

// These break the rules of ARRAY, MAP and STRUCT.
func init() {
	mutations = append(mutations, []mutation{
		{"nested: no token has a control character", "value/entries.go", `c >= ' ' && `, ``, "value", "TestNestedValues"},
		{"nested: a text's unknown field is not matched by position", "value/nested.go", ` && c.ByPosition`, ``, "value", "TestNestedValues"},
		{"nested: texts give no order", "sql/function/nested.go", `if x.Class() == NestedClass {`, `if x.Class() == NestedClass && use == "" {`, "test/sqltest", "TestGolden"},
	}...)
}
