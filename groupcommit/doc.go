// Package groupcommit turns many small loads into few transactions: the loads
// of one table, schema version and mode that arrive within an interval become
// one group, one transaction, one version.
//
// Only loads in sync_mode and async_mode come here. A default INSERT (off_mode) never passes the
// Manager: be/write batches those in drafts of its own, and settles a failed one by FailedDraft too.
//
//	Add -> open group: rows to the block, record to the WAL -> ack (async)
//	seal (bytes, interval, reader, memory, backlog, schema, stop) -> Write -> Commit -> ack (sync)
//	-> WAL unlinked -> group record released
//
// A group is an opening until its transaction has begun (open.go), then a queue that
// takes loads (queue.go), then a batch that is committed (commit.go). An async one that
// cannot be committed is parked until its replay (replay.go), and so are those whose
// WALs a start finds (recover.go). What its loads wait for stays the same group
// (group.go). A sync group with an automatic interval needs no opening (draft.go), and an async
// load into a quiet table no WAL (atonce.go).
//
// The WAL of an async group may have a second copy on another backend. mirror.go is the side
// of the origin, copies.go that of the witness, and holder.go what both do with a closed file.
// After a restart they compare their copies (compare.go).
//
// Where to start: Manager.Add (add.go) is a load's way. The package sees only a Sink,
// the WAL and blocks. Every table has one mutex, table.mu: under it a load gets its place in the
// block and in the WAL together.
//
// # Invariants
//
// Each names the test that fails without it.
//
//  1. No acknowledged row is lost. An async load is answered after the fsync of
//     its record or its commit, a sync one after VISIBLE, and a group with acknowledged rows is
//     committed sooner or later, never aborted: TestCrashAtEveryFileOperation,
//     TestFailedCommitIsReplayed, TestWALErrorCommitsFromMemory.
//  2. No request's rows come twice. A request id that is known is answered from
//     its first load; Begin and Commit are asked again with the same id until they
//     are decided; a replay commits the group's own transaction:
//     TestRepeatedRequest, TestUnknownOutcomesAreAskedAgain,
//     TestCrashAtEveryFileOperation.
//  3. A load joins whole or not at all, and one load's bytes cannot harm
//     another's: TestBadBlockHarmsNobody.
//  4. Sync and async loads never share a group: TestModesAndSchemasDoNotMix.
//  5. A failed commit is told to every sync waiter; "failed" is said only if it
//     is decided: TestSyncFailureIsTold, TestUnknownOutcomesAreAskedAgain,
//     TestForgottenCommit, TestLateCommit.
//  6. After a WAL error the group is sealed and committed from memory; its
//     unconfirmed loads wait for VISIBLE and never hear "failed":
//     TestWALErrorCommitsFromMemory.
//  7. A failed begin leaves nothing behind: TestFailedBeginLeavesNothing.
//  8. A group seals at its interval and size, and at once when the memory budget
//     is used up: TestIntervalAndSize, TestMemoryBudgetSealsAtOnce.
//  9. A WAL is unlinked only after COMMITTED, and its group is released only
//     after the unlink is durable: TestTraceOfAGroup. An unknown, damaged or
//     aborted one is quarantined, never deleted: TestRecoverStates.
//  10. WALs that cannot be replayed block async loads of their own table only,
//     and drain by themselves: TestWALLimit.
//  11. Async groups of an ordered table commit in opening order, replays too:
//     TestOrderedTableCommitsInOrder, TestRandomOrder.
//  12. Every wait ends with its context, that for a group sooner, and Stop leaves
//     nothing running: TestNoPlace, TestStop, and goleak in TestMain.
//  13. No load joins a group whose lifetime is over, whatever this backend hears from the
//     cluster: TestTruncateWaitsForACutOffBackend, TestRandomTruncate.
//  14. An early seal (early.go) makes no async writer wait, and is rationed unless clients wait for
//     an automatic interval: TestReadersShareASeal, TestAutomaticInterval, TestRationsOfSeals,
//     TestWaitingClientsSetThePace, TestRandomReaders.
//  15. Loads with the same token are stored once, whichever backends take them, and a
//     repeat does not inherit a failure: TestRandomTokens, TestAFailureIsNotRemembered.
//  16. A group that reuses a block (pool.go) has its own rows alone, and unused memory is
//     bounded and given up in time: TestGroupsReuseBlocks, TestStockIsBounded.
//  17. With two copies, either one has every acknowledged row, and is removed only after the
//     decision: TestCrashOfAHolderAtEveryFileOperation, TestRandomHolders.
//  18. Success needs proof: both fsyncs, or this process's own commit of the load:
//     TestAnotherHoldersCommitProvesNothing, TestAFoundCopyAnswersNoRepeat.
//  19. A holder that restarts commits all frames that the other one has, if that answers:
//     TestTheLongerCopyWins.
//  20. Async writers are slowed to the rate of their table's commits (throttle.go), and those of
//     other tables are not: TestVisibilityIsBounded, TestLightTablesDoNotWaitForMemory.
//  21. A reader is told that a group is empty (flush.go) only if this process opened it, and it has
//     taken no load: TestFlush, TestFlushAfterARestart.
package groupcommit
