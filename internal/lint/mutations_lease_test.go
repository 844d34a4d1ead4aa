package lint

// leaseMutations break the rules of leases.
var leaseMutations = []mutation{
	{"table-leases: one lease at a time", "meta/lease.go", `if s.book.LeaseHeld(c.Uses) {`, `if false {`, "meta", "TestModelOfLeases"},
	{"table-leases: loads wait for it", "meta/txn/commit.go", `b.LeaseHeld(t.Tables())`, `false`, "meta", "TestModelOfLeases"},
	{"table-leases: a second phase may come back", "meta/apply.go", `!errors.Is(err, txn.ErrLeaseHeld)`, `true || errors.Is(err, txn.ErrLeaseHeld)`, "meta", "TestModelOfLeases"},
	{"table-leases: the commit names what was read", "meta/lease.go", `slices.Equal(now, c.Bases)`, `slices.Equal(now, now)`, "meta", "TestModelOfLeases"},
	{"table-leases: which is visible first", "fe/dispatch/lease_wait.go", "\t\treturn visible\n", "\t\treturn true\n", "fe/dispatch", "TestWritersAreServedInOrderOfArrival"},
	{"acknowledged-rows-first: acknowledged rows come first", "meta/txn/lease.go", `g.ID >= barrier && `, ``, "meta", "TestModelOfLeases"},
	{"acknowledged-rows-first: and those that were passed", "meta/txn/lease.go", ` && len(g.Group.Passed) == 0`, ``, "meta", "TestALeasePassesOnlyGroupsOfTablesThatItDoesNotRead"},
	{"acknowledged-rows-first: each table ranks by its own kind", "meta/txn/order.go", `into = r.Targets[pc.PartitionID]`, ``, "meta", "TestALeasePassesOnlyGroupsOfTablesThatItDoesNotRead"},
	{"acknowledged-rows-first: in tables that are only read", "fe/dispatch/acknowledged.go", `Barrier: st.NextTxnID()`, `Barrier: 0`, "fe/dispatch", "TestAwaitAcknowledged"},
	{"acknowledged-rows-first: with a late publish", "fe/dispatch/acknowledged.go", `committedInto(st, uses)`, `committedInto(st, nil)`, "fe/dispatch", "TestAwaitAcknowledged"},
	{"abandoned-loads: the frontend begins first", "fe/dispatch/abandon.go", `d.preempt(ctx, item)`, ``, "test/sim", "TestTheAdvisedLookUpIsFinal"},
	{"abandoned-loads: a late begin fails", "fe/dispatch/load.go", `alone && item.BeginBy == 0`, `false`, "test/sim", "TestAnAbandonedLoadOutlivesItsLabel"},
	{"fair-leases: first come, first served", "txnmgr/lease.go", `m.line = append(m.line, w)`, `m.line = slices.Insert(m.line, 0, w)`, "fe/dispatch", "TestWritersAreServedInOrderOfArrival"},
	{"fair-leases: a handover passes nobody", "txnmgr/lease.go", ` || m.behindOthers(w) {`, ` {`, "txnmgr", "TestAHandoverPassesNoEarlierWaiter"},
	{"fair-leases: no handover while the clock is behind", "txnmgr/lease.go", `behind >= 2*m.cfg.Tick`, `behind < 0`, "txnmgr", "TestALateTickShortensNoLease"},
	{"fair-leases: a commit wakes the next client", "txnmgr/manager.go", "m.publish(res.Txn)\n\tm.move()", `m.publish(res.Txn)`, "txnmgr", "TestTheNextLeaseIsAnsweredAtOnce"},
	{"fair-leases: also one without an answer", "txnmgr/unanswered.go", `m.notify()`, ``, "txnmgr", "TestTheNextLeaseIsAnsweredAtOnce"},
	{"fair-leases: a lease expires without grace", "meta/txn/tick.go", `b.expireLeases(wallMs)`, ``, "meta", "TestModelOfLeases"},
	{"abort-before-retry: only an abort proves a failure", "fe/dispatch/lease.go", `case failed != nil:`, `case false:`, "fe/dispatch", "TestAChangeIsStoredOnceOrNotAtAll"},
	{"ordered-publish: all partitions are published", "txnmgr/publisher.go", `if p.confirmedAll(s, s.Txn(id)) {`, `if true {`, "txnmgr", "TestTablesBecomeVisibleTogether"},
	{"rounds: a hole reaches the log", "txnmgr/round.go", `len(o.reply.Holes) > 0 || `, ``, "txnmgr", "TestTroubleInARound"},
	{"rounds: a late partition travels alone", "txnmgr/round.go", `p.apart[partition] = 0`, `_ = partition`, "txnmgr", "TestTroubleInARound"},
}
