package lint

// witnessMutations break the backends' rules for the second copy of a WAL.
var witnessMutations = []mutation{
	{"two-copies: an answer needs both fsyncs", "groupcommit/wal/writer.go", `mirrored != nil && err == nil`, `mirrored != nil && false`, "groupcommit", "TestAFrameAfterTheCloseIsNotAcknowledged"},
	{"two-copies: a witness checks the chain", "groupcommit/wal/copy.go", `sent != [frameHeader]byte(frame)`, `len(sent) == 0`, "groupcommit/wal", "TestACopyChecksWhatItIsSent"},
	{"two-copies: an idle group is sealed too", "groupcommit/mirror.go", `b.sealFor(SealWitness)`, ``, "groupcommit", "TestAFailedWitnessFailsNoLoad"},
	{"two-copies: another holder's commit proves nothing", "groupcommit/holder.go", `p.resolve(Outcome{}, unknownAsync())`, `p.resolve(Outcome{}, nil)`, "groupcommit", "TestAnotherHoldersCommitProvesNothing"},
	{"two-copies: nor does it for a repeat with a token", "groupcommit/claim.go", `case p.witnessed && (state == txn.Committed || state == txn.Visible || `, `case p.witnessed && (`, "groupcommit", "TestAFoundCopyAnswersNoRepeat"},
	{"two-copies: the begin names the incarnation that has the file", "meta/witness.go", `w.BootEpoch != c.WitnessBootEpoch`, `false`, "groupcommit", "TestAWitnessIsLostBeforeTheBegin"},
	{"holders-take-over: a closed copy refuses frames", "groupcommit/witness/server.go", `key.refuse(ErrExpired)`, `send(key.conn, message{kind: Stored, id: key.id})`, "groupcommit", "TestAFrameAfterTheCloseIsNotAcknowledged"},
	{"holders-take-over: the witness's catalog may lack a column", "be/sink/group.go", `ok && t.ModIndex >= index`, `ok`, "be/sink", "TestConvertDropsNoNewColumn"},
	{"spoiled-copies: a holder reports one", "groupcommit/holder.go", `return fepb.WalCopy_WAL_SPOILED`, `return fepb.WalCopy_WAL_SOUND`, "groupcommit", "TestASpoiledCopyYields"},
	{"spoiled-copies: also of a group that it parked", "groupcommit/replay.go", `true, p.blk != nil`, `true, true`, "groupcommit", "TestAParkedCopyIsInspected"},
	{"spoiled-copies: or that has lost whole frames since", "groupcommit/inspect.go", `rows < p.rows &&`, `false &&`, "groupcommit", "TestAParkedCopyThatShrankYields"},
	{"the-longer-copy-wins: an origin compares", "groupcommit/recover.go", `p.unsure = true`, ``, "groupcommit", "TestTheLongerCopyWins"},
	{"the-longer-copy-wins: so does a witness", "groupcommit/recover.go", `watch(files, true)`, `watch(files, false)`, "groupcommit", "TestTheLongerCopyWins"},
	{"buried-labels: an empty copy says so", "groupcommit/holder.go", `return fepb.WalCopy_WAL_EMPTY`, `return fepb.WalCopy_WAL_SOUND`, "groupcommit", "TestAWitnessIsLostBeforeTheBegin"},
	{"buried-labels: a refusal may follow an unanswered begin", "groupcommit/open.go", `errors.Is(err, ErrUnanswered)`, `false`, "groupcommit", "TestAnUnansweredBeginLeavesNothing"},
	{"wal-errors: the rows of a dead file stay in memory", "groupcommit/commit.go", `if logged || b.log == nil {`, `if true {`, "groupcommit", "TestRowsOfADeadWALOutlastASlowRefusal"},
}
