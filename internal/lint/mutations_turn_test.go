package lint

// turnMutations break the rules of turns (docs/protocol.md, rule 16).
var turnMutations = []mutation{
	{"H77: one turn at a time", "meta/turn.go", `if s.book.TurnTaken(c.Uses) {`, `if false {`, "meta", "TestModelOfTurns"},
	{"H77: loads wait for it", "meta/txn/commit.go", `b.TurnTaken(t.Tables())`, `false`, "meta", "TestModelOfTurns"},
	{"H77: a second phase may come back", "meta/apply.go", `!errors.Is(err, txn.ErrTurnTaken)`, `true || errors.Is(err, txn.ErrTurnTaken)`, "meta", "TestModelOfTurns"},
	{"H77: the commit names what was read", "meta/turn.go", `slices.Equal(now, c.Bases)`, `slices.Equal(now, now)`, "meta", "TestModelOfTurns"},
	{"H77: which is visible first", "fe/exec/turn_wait.go", "\t\treturn visible\n", "\t\treturn true\n", "fe/exec", "TestWritersAreServedInOrderOfArrival"},
	{"H78: acknowledged rows come first", "meta/txn/turn.go", `g.ID >= barrier && `, ``, "meta", "TestModelOfTurns"},
	{"H78: and those that were passed", "meta/txn/turn.go", ` && len(g.Group.Passed) == 0`, ``, "meta", "TestATurnPassesOnlyGroupsOfTablesThatItDoesNotRead"},
	{"H78: each table ranks by its own kind", "meta/txn/order.go", `into = r.Targets[pc.PartitionID]`, ``, "meta", "TestATurnPassesOnlyGroupsOfTablesThatItDoesNotRead"},
	{"H79: first come, first served", "txnmgr/turn.go", `m.line = append(m.line, w)`, `m.line = slices.Insert(m.line, 0, w)`, "fe/exec", "TestWritersAreServedInOrderOfArrival"},
	{"H79: a turn expires without grace", "meta/txn/tick.go", `b.expireTurns(wallMs)`, ``, "meta", "TestModelOfTurns"},
	{"H80: only an abort proves a failure", "fe/exec/turn.go", `case failed != nil:`, `case false:`, "fe/exec", "TestAChangeIsStoredOnceOrNotAtAll"},
	{"H81: all partitions are published", "txnmgr/publisher.go", `if p.confirmedAll(s, s.Txn(id)) {`, `if true {`, "txnmgr", "TestTablesBecomeVisibleTogether"},
}
