package lint

// These break what docs/page.md promises under "Security".
func init() {
	mutations = append(mutations, []mutation{
		{"page: a new password voids tickets", "fe/page/ticket.go", `a.Stamp()`, `""`, "test/testcluster", "TestPage"},
		{"page: Log out voids a ticket", "fe/page/ticket.go", ` && !a.LoginHasEnded(c.until)`, ``, "test/testcluster", "TestLogOutVoidsATicketEverywhere"},
		{"page: a foreign name needs a password", "fe/page/ticket.go", `route.Rebound(r, q.Password, p.cfg.Host)`, `route.Rebound(r, "x", p.cfg.Host)`, "test/testcluster", "TestPage"},
		{"page: curves count only the user's tables", "be/write/activity.go", `; !asked {`, `; !asked && false {`, "test/testcluster", "TestPage"},
		{"page: feeds need privileges", "fe/page/viewer.go", `mine.See(on)`, `mine.See(on) || true`, "test/testcluster", "TestPage"},
	}...)
}
