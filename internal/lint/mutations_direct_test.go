package lint

// directMutations break the rules that keep the rows of direct writes apart.
var directMutations = []mutation{
	{"first-claim-wins: on a table", "meta/command_claim.go", `owner != "" && owner != c.Sent`, `false`, "meta", "TestFirstClaimWins"},
	{"first-claim-wins: a tag's is not a field's", "load/record/bind.go", ` && claims[j].Tag == (c.Role == Tag)`, ``, "load/record", "TestMappedNames"},
	{"labels-before-samples: bad labels make bad samples", "be/directwrite/series.go", `prometheus.RejectOrphans(b)`, ``, "test/testcluster", "TestPrometheus"},
	{"table-leases: a change of documents sees those before it", "be/directwrite/change.go", `c.own[key]; ok`, `c.own[key]; ok && false`, "test/testcluster", "TestDocumentsAndKeys"},
	{"table-leases: rows that do not fit their key meet the stored ones", "be/directwrite/change.go", `return c.existing[key]`, `return write.KeyedRow{}`, "test/testcluster", "TestGuardedKeys"},
	{"shared-loads: guarded rows stay out", "be/directwrite/share.go", ` && p.newGuard() == nil`, ``, "be/directwrite", "TestSharedLoads"},
	{"shared-loads: one protocol", "be/directwrite/share.go", `d.head.User, d.head.Protocol, mode`, `d.head.User, "", mode`, "be/directwrite", "TestSharedLoads"},
	{"shared-loads: an error ends a backend's turn", "fe/direct.go", `n.endTurnOf(be)`, ``, "test/sim", "TestADeadBackendLosesItsTurn"},
	{"forwarded-loads: not over a slow link", "be/forward.go", `) >= farPing`, `) >= 100*farPing`, "test/sim", "TestDirectWritesAvoidSlowLinks"},
}
