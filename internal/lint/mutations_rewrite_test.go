package lint

// rewriteMutations break the rules of heavy schema changes.
var rewriteMutations = []mutation{
	{"shadow-partitions: a tablet is copied once", "meta/commit_shadow.go", ` || !slices.Contains(sh.Left, c.Copied.TabletID)`, ``, "meta", "TestRewriteRules"},
	{"shadow-partitions: no rows before the cut", "meta/commit_shadow.go", `, !sh.follows() && !precommit:`, `:`, "meta", "TestRewriteRules"},
	{"shadow-partitions: a missed commit spoils the shadow", "meta/commit_shadow.go", `tied || !names(t.Partitions, sh.ID)`, `tied`, "meta", "TestRewriteRules"},
	{"shadow-partitions: void deletes do not", "be/sink/mirror.go", `if rows.Rows() > 0 {`, `if true {`, "test/testcluster", "TestRewrite"},
	{"shadow-switch: older WALs come first", "meta/command_rewrite.go", `(x.ID < t.Rewrite.Since || `, `(`, "meta", "TestRewriteRules"},
	{"shadow-partitions: passed groups come first", "meta/command_rewrite.go", ` || x.CountsAs(sh.Source) != 0`, ``, "meta", "TestRewriteRules"},
	{"shadow-partitions: copies rank lowest", "meta/commit_shadow.go", `Oldest: table.Keys != DuplicateKeys || table.Props.MergePoints,`, ``, "meta", "TestRewriteRules"},
	{"shadow-partitions: deletes are kept", "meta/commit_shadow.go", `s.GroupTable(u.TableID).Rewrite != nil`, `false`, "meta", "TestRewriteRules"},
	{"shadow-switch: older WALs are converted", "be/sink/group.go", `h.SchemaVersion < t.Rewritten`, `false`, "be/sink", "TestConvertAfterARewrite"},
	{"shadow-switch: the switch breaks no precommit", "meta/command_rewrite.go", ` && len(s.switchAwaits(t)) == 0`, ``, "meta", "TestRewriteRules"},
}
