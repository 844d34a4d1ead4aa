package lint

// rewriteMutations break the rules of heavy schema changes (docs/protocol.md, H120 to H124).
var rewriteMutations = []mutation{
	{"H120: a tablet is copied once", "meta/commit_shadow.go", ` || !slices.Contains(sh.Left, c.Copied.TabletID)`, ``, "meta", "TestRewriteRules"},
	{"H120: no rows before the cut", "meta/commit_shadow.go", `, !sh.follows() && !precommit:`, `:`, "meta", "TestRewriteRules"},
	{"H121: a missed commit spoils the shadow", "meta/commit_shadow.go", `tied || !names(t.Partitions, sh.ID)`, `tied`, "meta", "TestRewriteRules"},
	{"H121: void deletes do not", "be/sink/mirror.go", `if rows.Rows() > 0 {`, `if true {`, "internal/testcluster", "TestRewrite"},
	{"H122: older WALs come first", "meta/apply_rewrite.go", `(x.ID < t.Rewrite.Since || `, `(`, "meta", "TestRewriteRules"},
	{"H123: passed groups come first", "meta/apply_rewrite.go", ` || x.CountsAs(sh.Source) != 0`, ``, "meta", "TestRewriteRules"},
	{"H123: copies rank lowest", "meta/commit_shadow.go", `Oldest: table.Keys != DuplicateKeys,`, ``, "meta", "TestRewriteRules"},
	{"H123: deletes are kept", "meta/commit_shadow.go", `s.GroupTable(u.TableID).Rewrite != nil`, `false`, "meta", "TestRewriteRules"},
	{"H124: older WALs are converted", "be/sink/group.go", `h.SchemaVersion < t.Rewritten`, `false`, "be/sink", "TestConvertAfterARewrite"},
	{"H124: the switch breaks no precommit", "meta/apply_rewrite.go", ` && len(s.switchAwaits(t)) == 0`, ``, "meta", "TestRewriteRules"},
}
