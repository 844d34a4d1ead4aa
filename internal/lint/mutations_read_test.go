package lint

// readMutations break the rules of early seals and of reads after writes (docs/protocol.md, rule 18).
var readMutations = []mutation{
	{"H130: the next group is open first", "groupcommit/early.go", `q.follow(); t.opening[q.key] != nil`, `q.follow(); false`, "groupcommit", "TestReadersShareASeal"},
	{"H130: one commit at a time", "groupcommit/early.go", `lane.committing > 0`, `false`, "groupcommit", "TestAutomaticInterval"},
	{"H130: seals are rationed", "groupcommit/early.go", `r.next = at.Add(sealSpacing)`, ``, "groupcommit", "TestRationsOfSeals"},
	{"H130: readers have their own ration", "groupcommit/early.go", `SealReader, &m.readerSeals`, `SealReader, &m.autoSeals`, "groupcommit", "TestRationsOfSeals"},
	{"H131: one commit counts for little", "groupcommit/early.go", `min(took, 2*c.mean+sealSpacing)`, `took`, "groupcommit", "TestALongCommitSlowsNobodyElse"},
	{"H132: waiting WALs slow the seals", "groupcommit/early.go", `time.Duration(t.waiting())*parkedPause`, `0`, "groupcommit", "TestFailingCommitsSlowEarlySeals"},
}
