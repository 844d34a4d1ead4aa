package lint

// copyMutations break the rules of witnessed groups that the metadata keep.
var copyMutations = []mutation{
	{"two-copies: a witness that has restarted is refused", "meta/witness.go", `w.BootEpoch != c.WitnessBootEpoch`, `false`, "meta", "TestWhoMayBeAWitness"},
	{"two-copies: its directories count as used", "meta/command_txn.go", `s.used(t.Witness(), c.WitnessBootEpoch)`, ``, "meta", "TestAWitnessWithAnOlderDirectory"},
	{"holders-take-over: only the origin's ends the loads", "meta/txn/takeover.go", `if r.BackendID == t.Origin() {`, `if true {`, "meta", "TestTruncateWaitsForTheOrigin"},
	{"holders-take-over: a dropped origin may still run", "meta/command_table.go", `b == nil && !g.Witnessed()`, `b == nil`, "meta", "TestTruncateWaitsForTheOrigin"},
	{"spoiled-copies: a spoiled copy yields", "meta/txn/takeover.go", `if t.Yields(r.BackendID) {`, `if false {`, "meta/txn", "TestCopies"},
	{"spoiled-copies: and decides nothing", "meta/txn/begin.go", `if t.Yields(o.BackendID) {`, `if false {`, "meta/txn", "TestCopies"},
	{"spoiled-copies: an older directory spoils it", "meta/command_backend.go", `Older: lost.olderWAL`, `Older: false`, "meta", "TestAWitnessWithAnOlderDirectory"},
	{"buried-labels: asking buries", "fe/rpc/takeover.go", `case t == nil && r.Copy`, `case false && r.Copy`, "fe/rpc", "TestAnEmptyCopyBuriesItsLabel"},
	{"buried-labels: a late begin fails", "meta/txn/begin.go", `t.State != Prepare || t.Owner.OwnerEpoch > 1`, `t.Owner.OwnerEpoch > 1`, "meta", "TestALateBeginFails"},
	{"buried-labels: so does one after a take-over", "meta/txn/begin.go", `t.State != Prepare || t.Owner.OwnerEpoch > 1`, `t.State != Prepare`, "meta", "TestALateBeginFails"},
	{"write-order: a witnessed group is not passed", "meta/txn/order.go", `g.Passable() && `, ``, "meta", "TestWitnessedGroupsAreNeverPassed"},
	{"write-order: it keeps its origin's place", "meta/txn/order.go", `g.Origin() == t.Origin() && !g.Group.Lost`, `g.Owner.BackendID == t.Origin() && !g.Group.Lost`, "meta", "TestWitnessedGroupsAreNeverPassed"},
	{"forgotten-groups: the second holder finds it published", "meta/command_txn.go", `s.noteFound(t)`, ``, "fe/rpc", "TestAForgottenGroupIsStoredOnce"},
}
