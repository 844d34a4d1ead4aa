package lint

// readMutations break the rules of early seals and of reads after writes (docs/protocol.md, rule 18).
var readMutations = []mutation{
	{"H130: the next group is open first", "groupcommit/early.go", `q.follow(); t.opening[q.key] != nil`, `q.follow(); false`, "groupcommit", "TestReadersShareASeal"},
	{"H130: one commit at a time", "groupcommit/early.go", `lane.committing > 0`, `false`, "groupcommit", "TestAutomaticInterval"},
	{"H130: seals are rationed", "groupcommit/early.go", `r.next = at.Add(sealSpacing)`, ``, "groupcommit", "TestRationsOfSeals"},
	{"H130: readers have their own ration", "groupcommit/early.go", `SealReader, &m.readerSeals`, `SealReader, &m.autoSeals`, "groupcommit", "TestRationsOfSeals"},
	{"H131: one commit counts for little", "groupcommit/early.go", `min(took, 2*c.mean+sealSpacing)`, `took`, "groupcommit", "TestALongCommitSlowsNobodyElse"},
	{"H132: waiting WALs slow the seals", "groupcommit/early.go", `time.Duration(t.waiting())*parkedPause`, `0`, "groupcommit", "TestFailingCommitsSlowEarlySeals"},

	{"H133: a session keeps all its transactions", "fe/exec/own_writes.go", `append(o.list, ownWrite{txnID: reply.TxnId})`, `append(o.list[:0], ownWrite{txnID: reply.TxnId})`, "fe/exec", "TestModelOfReads"},
	{"H133: until they are visible", "fe/exec/own_writes.go", `return t == nil && err == nil`, `return (t == nil || t.State == txn.Committed) && err == nil`, "fe/exec", "TestModelOfReads"},
	{"H134: committed is not visible", "fe/exec/visibility.go", `case t.State == txn.Visible:`, `case t.State != txn.Prepare:`, "fe/exec", "TestModelOfReads"},
	{"H134: the backend's answer ends no wait", "fe/exec/visibility.go", `w.err = s.awaitVisible(ctx, id)`, `s.askForSeal(ctx, id)`, "fe/exec", "TestModelOfReads"},
	{"H134: a lost request is repeated", "fe/exec/visibility.go", `if err == nil {`, `if err == nil || true {`, "fe/exec", "TestModelOfReads"},
	{"H134: readers share it", "fe/exec/visibility.go", `w == nil || w.ended()`, `true`, "fe/exec", "TestReadersShareARequest"},
	{"H134: the backend keeps it over a commit", "groupcommit/early.go", `t.lane(g.async).committing--
		t.sealEarly()`, `t.lane(g.async).committing--`, "groupcommit", "TestRandomReaders"},
	{"H134: and over a begin", "groupcommit/open.go", `t.sealEarly()`, ``, "groupcommit", "TestRandomReaders"},
	{"H134: and over a commit that fails", "groupcommit/queue.go", `q.leaveLane()`, ``, "groupcommit", "TestEarlySealAfterAFailedGroup"},
	{"H135: nobody waits for a dead backend", "fe/exec/visibility.go", `be != nil && !be.Alive`, `be != nil && false`, "fe/exec", "TestWhatAReaderHears"},
	{"H135: strict does not go on", "fe/exec/own_writes.go", `!r.Strict && `, ``, "fe/exec", "TestWhatAReaderHears"},
}
