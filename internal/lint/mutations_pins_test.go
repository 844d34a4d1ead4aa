package lint

// pinMutations break the rule of pinned files.
var pinMutations = []mutation{
	{"pinned-moment: the frontend catches up", "fe/dispatch/files.go", `d.Catalog.CatchUp(ctx, false)`, `ctx.Err()`, "fe/dispatch", "TestFilesAreOfTheLatestVisibleMoment"},
	{"pinned-moment: versions are visible", "query/plan/whole.go", `tb, v.Visible, on}`, `tb, v.Committed, on}`, "fe/dispatch", "TestFilesAreOfTheLatestVisibleMoment"},
	{"pinned-moment: a listing is of one version", "be/pins/list.go", ` || l.version != t.Version`, ``, "be/pins", "TestOnlyChangesCost"},
	{"pinned-moment: pins in use stay", "be/pins/limits.go", `now.Sub(p.used) < idleAfter`, `false`, "be/pins", "TestTheLimitOnRetiredBytes"},
	{"pinned-moment: a full disk spares live files", "be/pins/limits.go", `short && p.retired`, `short`, "be/pins", "TestRetiredFilesGiveWayToAFullDisk"},
}
