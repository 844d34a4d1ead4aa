package lint

// mutations break the rules of docs/internals/protocol, whose names begin their labels,
// and our defences against what raft does not promise (docs/internals/dependencies.md).
var mutations = []mutation{
	{"peer-handshake: a connection is for one node", "rpc/peer/hello.go", `h.Target != "" && h.Target != there.UUID`, `false`, "rpc/peer", "TestNobodyButTheTarget"},
	{"peer-handshake: raft means one member", "raftfsm/stream.go", `peer.Node{UUID: id, Addr: addr}`, `peer.Node{Addr: addr}`, "raftfsm", "TestRaftFindsWhomItMeans"},
	{"peer-handshake: an order is for one backend", "fe/backends/backends.go", `peer.Node{UUID: b.UUID, Addr: `, `peer.Node{Addr: `, "fe/backends", "TestNobodyElseObeys"},

	{"backend-identity: an address goes to a known backend", "meta/command_backend.go", `if old == nil && holder != nil {`, `if holder != nil && holder != old {`, "meta", "TestBackendsSwapAddresses"},
	{"backend-identity: who had it has none", "meta/command_backend.go", `s.leaveAddress(holder, b.ID)`, ``, "meta", "TestBackendsSwapAddresses"},
	{"odd-voters: a frontend that lost its address has none", "meta/command_frontend.go", `next.Host, next.RaftAddr, next.RPCAddr = "", "", ""`, `_ = next`, "meta", "TestFrontends"},
	{"frontend-identity: a frontend is where it was seen last", "fe/member/members.go", `if s.RaftAddr != "" {`, `if false {`, "fe/member", "TestEverybodyMoves"},

	{"founding-once: a promise stands while its founder founds", "fe/member/enter.go", `if founder.ClusterId != was.Cluster {`, `if true {`, "fe/member", "TestAPromiseStands"},
	{"founding-once: a frontend gives itself to one cluster", "raftfsm/membership.go", `id.ClusterID != "" && (founder == "" || id.Founder != founder)`, `false`, "raftfsm", "TestALaterPromiseStays"},
	{"founding-once: what it takes back is that promise", "raftfsm/membership.go", `id.ClusterID != cluster || len(n.Members()) > 0`, `len(n.Members()) > 0`, "raftfsm", "TestALaterPromiseStays"},
	{"founding-once: nobody founds while one is silent", "fe/member/enter.go", `case len(silent) > 0:`, `case false:`, "fe/member", "TestNobodyFounds"},
	{"founding-once: nor if one expects another number", "fe/member/enter.go", `case int(s.Expected) != m.cfg.Expected:`, `case false:`, "fe/member", "TestNobodyFounds"},
	{"founding-once: nor with one too many", "fe/member/enter.go", `case len(ids) != m.cfg.Expected:`, `case len(ids) < m.cfg.Expected:`, "fe/member", "TestNobodyFounds"},
	{"founding-once: nor while a node of a cluster is in sight", "fe/member/enter.go", `inUse != "" {`, `false && inUse != "" {`, "fe/member", "TestNobodyFounds"},
	{"founding-once: the log is that of the directory's cluster", "raftfsm/node.go", `if id.ClusterID != "" && id.ClusterID != clusterID {`, `if false {`, "raftfsm", "TestMetadataOfAnotherCluster"},

	{"odd-voters: there are no two voters", "fe/member/lead.go", `voters + 1 + voters%2`, `voters + 1`, "fe/member", "TestOneBecomesThree"},
	{"odd-voters: who votes has caught up", "fe/member/lead.go", `caughtUp[r.ID] >= 3`, `true`, "fe/member", "TestWhoIsAwayGetsNoVote"},
	{"odd-voters: who lost its place has no vote", "fe/member/lead.go", `f.RaftAddr == "" && r.Voter && `, `false && `, "fe/member", "TestASecondLoss"},
	{"odd-voters: a voter that is needed stays", "fe/member/lead.go", `if !r.Voter || m.spare(members, r.ID) {`, `if true {`, "fe/member", "TestAVoterThatIsNeededStays"},

	{"backend-identity: an older copy of a backend is refused", "meta/command_backend.go", `case i >= 0 && epoch >= old.UsedEpoch && !confessed:`, `case i >= 0 && !confessed:`, "meta", "TestAnOlderCopyOfThisIncarnationIsRefused"},
	{"frontend-identity: an older copy is refused", "fe/member/members.go", `s.BootEpoch >= m.cfg.Node.BootEpoch()`, `false`, "fe/member", "TestAnOlderCopy"},
	{"frontend-identity: nor one of its present incarnation", "fe/member/members.go", `s.CallerApplied > m.cfg.Node.LastIndex() || s.CallerTerm > m.cfg.Node.Term()`, `false`, "fe/member", "TestACopyOfThisIncarnation"},
	{"frontend-identity: nor beside its owner", "fe/member/members.go", `is.Member && addr != ""`, `false && addr != ""`, "fe/member", "TestATwin"},
	{"frontend-identity: who has a successor ends", "fe/member/members.go", `if s.BootEpoch > m.cfg.Node.BootEpoch() {`, `if false {`, "fe/member", "TestATwin"},
	{"frontend-identity: who is not admitted is not elected", "raftfsm/node.go", `n.transport = newTransport(w)`, `n.transport = newTransport(w)
	n.transport.admitted.Store(true)`, "raftfsm", "TestWhoIsNotAdmittedIsNotElected"},

	{"meta-epochs: older metadata are not asked", "rpc/peer/hello.go", `case h.MetaEpoch > there.MetaEpoch && !joins && !looksAround:`, `case false:`, "rpc/peer", "TestWhoMaySpeakToWhom"},
	{"meta-epochs: nor obeyed", "rpc/peer/hello.go", `case h.MetaEpoch < there.MetaEpoch && !joins && !registers:`, `case false:`, "rpc/peer", "TestWhoMaySpeakToWhom"},
	{"meta-epochs: who was given up stays away", "meta/epoch.go", `if id != frontend {`, `if false {`, "raftfsm", "TestRecover"},
	{"meta-epochs: a forgotten transaction is not gone", "meta/state_txn.go", ` && !s.Unreconciled(id)`, ``, "meta", "TestWhatMetadataForgotIsNotGone"},
	{"meta-epochs: nor is a partition", "meta/epoch.go", `id >= l.id && id < l.nextID`, `false`, "meta", "TestWhatMetadataForgotIsNotGone"},
	{"noticing-older-metadata: an index alone proves nothing", "raftfsm/loss.go", `e.AppendedAt.UnixNano() == m.WrittenNs`, `true`, "raftfsm", "TestACopyLacksLaterEntries"},
	{"noticing-older-metadata: commands wait for a backend", "raftfsm/loss.go", `if !alive {`, `if !alive || true {`, "raftfsm", "TestCommandsWaitForABackend"},
	{"noticing-older-metadata: versions count too", "meta/epoch.go", ` || s.book.Beyond(partitionID, version)`, ``, "fe/rpc", "TestABackendProvesThatTheMetadataWentBack"},
	{"reconciling-partitions: backends publish what others have", "txnmgr/reconcile.go", `err := here.catchUp(ctx);`, `err := error(nil);`, "txnmgr", "TestReconcile"},
	{"reconciling-partitions: and know what that is", "txnmgr/held.go", `written := p.written(ctx, next)
		if err := p.majorities(); err != nil {`, `written := p.written(ctx, next)
		if err := error(nil); err != nil {`, "txnmgr", "TestNothingIsPublishedWithoutItsRows"},
	{"reconciling-partitions: what counts is decided once", "meta/txn/epoch.go", `p.reconciling == 0 || p.reconciledThrough != 0`, `p.reconciling == 0`, "meta/txn", "TestAPartitionIsReconciled"},
	{"reconciling-partitions: a replica with more is not complete", "txnmgr/held.go", ` || has > p.through`, ``, "txnmgr", "TestReconcileOnce"},
	{"reconciling-partitions: a clone keeps nothing that others lack", "storage/replica/clone.go", `if tablet.Ended(rowsets, end) {`, `if end <= through && !tablet.Straddled(rowsets, end) {`, "storage", "TestCloneOfAnotherHistory"},
	{"reconciling-partitions: nobody says what became of a transaction", "fe/rpc/server.go", `if st.Unreconciled(id) {`, `if false {`, "fe/rpc", "TestTakeOverAfterTheMetadataWentBack"},
	{"forgotten-groups: what was published does not begin again", "fe/rpc/takeover.go", `case found:`, `case false && found:`, "fe/rpc", "TestTakeOverAfterTheMetadataWentBack"},
	{"peer-handshake: another cluster is refused", "rpc/peer/hello.go", `h.Cluster != "" && there.Cluster != "" && h.Cluster != there.Cluster`, `false`, "rpc/peer", "TestWhoMaySpeakToWhom"},

	{"linearizable-reads: what others have applied is current", "raftfsm/leader.go", `index = n.committed()`, `index = n.AppliedIndex()`, "raftfsm", "TestWhatAFollowerShowedIsCurrent"},
	{"linearizable-reads: voters alone prove leadership", "raftfsm/read.go", `if s.Suffrage == raft.Voter {`, `if true {`, "raftfsm", "TestAFormerLeaderProvesNothing"},
	{"linearizable-reads: a majority of them", "raftfsm/read.go", `if same > len(voters)/2 {`, `if same > 0 {`, "raftfsm", "TestAFormerLeaderProvesNothing"},
	{"linearizable-reads: in its own term", "raftfsm/read.go", `if <-terms == term {`, `if <-terms > 0 {`, "raftfsm", "TestAnswersOfAnotherTermProveNothing"},
	{"linearizable-reads: the lease ends with a handover", "raftfsm/transport.go", `t.lease.end()`, ``, "raftfsm", "TestTheLeaseEndsWithAHandover"},
	{"linearizable-reads: for the rest of the term", "raftfsm/lease.go", `l.over = true`, ``, "raftfsm", "TestTheLeaseByItself"},
	{"linearizable-reads: it counts from when a heartbeat was sent", "raftfsm/transport.go", `t.lease.answered(id, m.Term, sent)`, `t.lease.answered(id, m.Term, sent.Add(time.Since(sent)))`, "raftfsm", "TestLateAnswersGiveNoLease"},
	{"linearizable-reads: who starts is silent", "raftfsm/transport.go", `retry.Sleep(ctx, silence)`, `retry.Sleep(ctx, 0*silence)`, "raftfsm", "TestARestartedMemberIsSilent"},
	{"linearizable-reads: labels over HTTP need a proof", "fe/access/catalog.go", `c.CatchUp(ctx, true)`, `c.CatchUp(ctx, false)`, "fe/exec", "TestWhatNeedsTheCluster"},
	{"linearizable-reads: labels in statements do", "fe/access/user.go", `u.Catalog.CatchUp(ctx, true)`, `u.Catalog.CatchUp(ctx, false)`, "fe/exec", "TestWhatNeedsTheCluster"},
	{"linearizable-reads: a question serves those who waited", "internal/batch/batch.go", `	b.seal()`, `	defer b.seal()`, "raftfsm", "TestWhoComesLateWaitsForTheNextRound"},
	{"linearizable-reads: the index changes with the state", "raftfsm/fsm.go", `		f.applied.Store(last)
	}
	catalog := f.state.CatalogIndex()
	f.mu.Unlock()`, `	}
	catalog := f.state.CatalogIndex()
	f.mu.Unlock()
	if last > 0 {
		f.applied.Store(last)
	}`, "raftfsm", "TestTheIndexIsNotBehindTheState"},

	{"linearizable-reads: a later leader's index says nothing of these entries", "raftfsm/committed.go", `c.stored.Term < c.known.Term`, `false`, "raftfsm", "TestCommitNotices"},

	{"catalog-leases: a change waits for them", "raftfsm/catalog_lease.go", `return time.Until(g.until)`, `return 0`, "test/sim", "TestChangesHoldAtOnceOnLeasedFollowers"},
	{"catalog-leases: a new leader waits for the old ones", "raftfsm/catalog_lease.go", `if leased {`, `if false {`, "test/sim", "TestChangesHoldAtOnceOnLeasedFollowers"},
	{"a-frontend-without-a-leader: only a lease confirms the catalog", "be/rpc/server.go", `CatalogLeased: leased`, `CatalogLeased: leased || true`, "test/sim", "TestACutOffFrontendTakesNoLoad"},
	{"a-frontend-without-a-leader: silence confirms nothing", "fe/catchup.go", `return newest, leased`, `return newest, leased || newest == 0`, "test/sim", "TestACutOffFrontendTakesNoLoad"},
	{"a-frontend-without-a-leader: a lease is enough", "be/rpc/server.go", `CatalogLeased: leased`, `CatalogLeased: leased && false`, "test/sim", "TestInsertsGoOnDuringAnElection"},
	{"a-frontend-without-a-leader: a login is checked again", "fe/access/user.go", `u.unconfirmed = account`, `_ = account`, "test/sim", "TestACutOffFrontendTakesNoLoad"},
	{"small-commits: writers wait for far replicas that lag", "txnmgr/progress.go", `time.Since(owed.since) > maxLag`, `false`, "test/sim", "TestWritersWaitForFarReplicasThatLag"},
	{"small-commits: the answer waits for the publish", "txnmgr/manager.go", `(!small || s.Readable(t, published.in(s, m.cfg.Zone)))`, `len(published) >= 0`, "test/sim", "TestASmallLoadWaitsForItsPublish"},
	{"small-commits: a full disk publishes what is visible", "storage/publish.go", ` && !p.readersAwait()`, ``, "storage", "TestAVisibleVersionIsPublishedOnAFullDisk"},
	{"drafts: a request has one transaction", "meta/txn/draft.go", `b.begunBy(request) == 0 && labels[label] == 0 && !b.archive.hasChosen(dbID, label)`, `len(labels) >= 0`, "meta", "TestARefusedDraftChangesNothing"},
	{"drafts: a forgotten request is not stored again", "meta/txn/draft.go", `max(b.forgottenBefore, b.clock-DraftLifeMs)`, `b.clock-DraftLifeMs`, "meta", "TestARefusedDraftChangesNothing"},
	{"drafts: a begin finds a committed draft", "fe/rpc/txn.go", `Committed: t.DraftID != 0`, `Committed: false`, "test/sim", "TestDraftsMeetFaults"},
	{"drafts: a forgotten draft leaves the outcome unknown", "groupcommit/draft.go", `!tx.Committed && f.MadeFSM < tx.ForgottenBefore`, `false`, "test/sim", "TestDraftsMeetFaults"},
	{"drafts: a command without an answer may be committed", "be/sink/draft.go", `case err != nil && unanswered:`, `case err != nil && unanswered && false:`, "test/sim", "TestDraftsMeetFaults"},
	{"drafts: no look-up is advised for a forgotten draft", "fe/dispatch/abandon.go", `case forgotten, `, `case forgotten && false, `, "test/sim", "TestDraftsMeetFaults"},
	{"drafts: the rows of a failed draft are removed", "be/heartbeat.go", `!asked && txn.IsDraftID(o.TxnId)`, `asked && txn.IsDraftID(o.TxnId)`, "test/sim", "TestDraftsMeetFaults"},
	{"drafts: a token needs a transaction", "groupcommit/table.go", `q.draft != nil && l.Token.Key != 0`, `q.draft != nil && false`, "test/sim", "TestDraftsGiveWay"},
	{"drafts: a draft waits only briefly for a lease", "txnmgr/lease.go", `time.Now().Add(draftLeaseWait)`, `time.Time{}`, "test/sim", "TestDraftsGiveWay"},
	{"writing-again: not after an unknown outcome", "be/write/drive.go", `doriserr.Is(err, doriserr.FewReplicas)`, `doriserr.Is(err, doriserr.FewReplicas), doriserr.Is(err, doriserr.Unknown)`, "be/write", "TestRetryRule"},
	{"writing-again: not a stream", "be/write/drive.go", `case !o.repeatable:`, `case false:`, "be/write", "TestRetryRule"},
	{"members: each has its own id", "be/write/share.go", `tx.ID += int64(m.place)`, ``, "test/sim", "TestMembersAreSeparateTransactions"},
	{"members: named partitions need a begin", "be/ingest/load.go", ` && l.Partitions == nil`, ``, "test/sim", "TestMembersAreSeparateTransactions"},
	{"members: a client's label needs a begin", "meta/txn/members.go", ` && label == Member{RequestID: request, Source: source}.Label()`, ``, "test/sim", "TestMembersAreSeparateTransactions"},
	{"drafts: a changed table refuses a draft", "meta/commit_draft.go", `table.ModIndex != d.TableIndex`, `false`, "meta", "TestARefusedDraftChangesNothing"},
	{"begun-ahead: a refused name ends the transaction", "meta/commit_ahead.go", `s.book.Discard(t)`, ``, "meta", "TestARefusedNameEndsTheTransaction"},
	{"begun-ahead: a request has one transaction", "meta/txn/ahead.go", `b.TxnByRequest(n.RequestID) != nil`, `false`, "meta", "TestARefusedNameEndsTheTransaction"},

	{"statements-once: a statement is of its frontend's present incarnation", "meta/requests.go", `fe.BootEpoch != c.BootEpoch`, `false`, "fe", "TestUnknownEnds"},
	{"statements-once: which an older one does not replace", "meta/command_frontend.go", `if old != nil && old.BootEpoch > 0 && fe.BootEpoch <= old.BootEpoch {`, `if false {`, "fe", "TestALateRegistration"},
	{"statements-once: what was given up has no effect", "meta/requests.go", `case c.Seq < r.done:`, `case false:`, "meta", "TestAnswersOfStatements"},
	{"statements-once: a statement is not given up while it waits", "fe/change.go", `defer c.open.end(seq)`, `c.open.end(seq)`, "fe", "TestAStatementWaitsBesideOthers"},
	{"statements-once: a repeat gets the first answer", "meta/requests.go", `r.answers[c.Seq] = a`, ``, "meta", "TestAnswersOfStatements"},
	{"statements-once: but not one of the incarnation before", "meta/command_frontend.go", `	s.frontends[fe.ID] = &fe
	delete(s.requests, fe.ID)`, `	s.frontends[fe.ID] = &fe`, "meta", "TestAnswersOfStatements"},

	{"stalled-leader: who waits asks who leads", "rpc/peer/leader.go", `func() { l.watch(ctx) }`, `func() {}`, "rpc/peer", "TestAPausedLeaderIsLeft"},
	{"stalled-leader: and goes there", "rpc/peer/leader.go", `a.cancel(errDeposed)`, ``, "rpc/peer", "TestAPausedLeaderIsLeft"},
	{"stalled-leader: an earlier leader does not count", "rpc/peer/leader.go", `term < l.term`, `false`, "rpc/peer", "TestAPausedLeaderIsLeft"},
	{"stalled-leader: what was left may have taken effect", "rpc/peer/leader.go", `maybe = maybe || !NotSent(err)`, ``, "rpc/peer", "TestAPausedLeaderIsLeft"},

	{"raft: a vote is asked for on a live connection", "raftfsm/transport.go", `for range pooled + 1 {`, `for range 1 {`, "raftfsm", "TestAVoteFindsTheNextIncarnation"},
	{"missed-promotions: a pre-vote", "raftfsm/transport.go", "same request\n\t\t\town.ID, m.Command = t.knownVoter(), &own", "same request\n\t\t\tm.Command = &own", "raftfsm", "TestAMemberVotesForAVoterThatItHasMissed"},
	{"missed-promotions: a vote", "raftfsm/transport.go", `!c.LeadershipTransfer`, `false`, "raftfsm", "TestAMemberVotesForAVoterThatItHasMissed"},
	{"missed-promotions: not in a handover", "raftfsm/transport.go", `!c.LeadershipTransfer`, `true`, "raftfsm", "TestALateHandoverElectsOnlyAVoter"},
	{"missed-promotions: only a voter stands", "raftfsm/transport.go", `s.ID == raft.ServerID(self)`, `true`, "raftfsm", "TestALateHandoverElectsOnlyAVoter"},
	{"peer-handshake: a lost frontend without a snapshot is refused", "rpc/peer/hello.go", ` && there.MetaEpoch == 1 `, ` `, "rpc/peer", "TestWhoMaySpeakToWhom"},
	{"peer-handshake: a recovered frontend knows its epoch at once", "raftfsm/node.go", `stored.RecoveredEpoch`, `0`, "raftfsm", "TestRecover"},
	{"raft: a barrier follows a promotion", "raftfsm/members.go", `n.raft.Barrier(n.enqueueBound(ctx))`, ``, "raftfsm", "TestAPromotionCommitsWhenItsAnswerComesEarly"},
	{"raft: a silent sender does not take a vote along", "raftfsm/transport.go", `if c.begun || c.bounded {`, `if false {`, "raftfsm", "TestHalfASnapshotEnds"},
	{"raft: the tail is synced", "raftfsm/store.go", `err := s.file.SyncData();`, `err := error(nil);`, "raftfsm", "TestTheLogSurvivesPowerCuts"},
	{"raft: deleted entries leave the tail", "raftfsm/store.go", ` || hi >= s.entries[0].Index`, ``, "raftfsm", "TestTheLogSurvivesPowerCuts"},
	{"raft: the log is cut in pieces", "raftfsm/watch.go", `deletePiece = 4096`, `deletePiece = 1 << 40`, "raftfsm", "TestTheLogIsDeletedInPieces"},
	{"raft: its end from above", "raftfsm/watch.go", `from, to = max(lo, hi-min(hi, deletePiece-1)), hi`, ``, "raftfsm", "TestTheLogIsDeletedInPieces"},
	{"raft: a snapshot is synced in pieces", "raftfsm/snapshots.go", `s.sync()`, `nil`, "raftfsm", "TestSnapshotsAreSyncedInPieces"},

	{"odd-voters: the log stays for members that lag", "raftfsm/progress.go", `time.Since(m.heard) < keptFor || time.Since(p.since) < keptFor`, `false`, "raftfsm", "TestTheLogIsKeptForLiveMembers"},
	{"odd-voters: up to a bound", "raftfsm/watch.go", `max(w.needed(keep), min(w.size.begin(), keep)) - 1`, `w.needed(keep) - 1`, "raftfsm", "TestHowMuchLogIsKept"},
	{"odd-voters: each snapshot is counted", "raftfsm/progress.go", `m.snapshots++`, ``, "raftfsm", "TestTheLogIsKeptForLiveMembers"},

	{"feature-levels: a halted frontend takes no snapshot", "raftfsm/fsm.go", `if f.halted.Load() {`, `if false {`, "raftfsm", "TestAnUnknownLogEntryStopsTheNode"},
	{"feature-levels: a snapshot that skips commands is set aside", "raftfsm/survey.go", `e != nil && e.Index > applied`, `false`, "raftfsm", "TestASnapshotThatSkipsCommands"},
	{"feature-levels: a level that a build does not know is not applied", "meta/command_cluster.go", `	if err := checkLevel(c.Level); err != nil {
		return Result{}, err
	}`, ``, "meta", "TestWhatANewerClusterWroteIsRefused"},
	{"feature-levels: nor read from the log", "meta/codec.go", `checkLevel(p.GetRaiseFeatureLevel().GetLevel())`, `checkLevel(0)`, "meta", "TestNewerCommandsAreRefused"},
	{"feature-levels: nor from a snapshot", "meta/restore.go", `checkLevel(h.GetFeatureLevel())`, `checkLevel(0)`, "meta", "TestWhatANewerClusterWroteIsRefused"},
	{"feature-levels: who knows less is not admitted", "meta/level.go", `known < s.featureLevel`, `false`, "meta", "TestWhoKnowsLessIsNotAdmitted"},
	{"feature-levels: all frontends know a level before it is used", "meta/level.go", `max(f.FeatureLevel, 1) < level && !f.Expected()`, `false`, "fe", "TestLevelIsRaised"},
	{"feature-levels: Apply decides as earlier builds do", "meta/command_frontend.go", `if fe.Number = s.freeNumber(); fe.Number == 0 {`, `if fe.Number = s.freeNumber() + 1; fe.Number == 0 {`, "meta", "TestRecordedLogs"},
	{"the-floor: a leader below it does nothing else", "raftfsm/floor.go", `level < n.cfg.MinLevel {`, `false {`, "raftfsm", "TestALeaderBelowTheFloorOnlyRaisesTheLevel"},
	{"the-floor: backends forget their series", "meta/command_cluster.go", `	s.forgetAllSeries()`, ``, "meta", "TestTheFloorWaitsForNobody"},
	{"the-floor: an older frontend leads", "fe/floor.go", `members.Votes(f.ServerId) &&`, `false &&`, "test/sim", "TestAPartlyUpgradedClusterStaysBelowTheFloor"},
	{"the-floor: not while an older backend runs", "fe/floor.go", `older = n.runningBackends(ctx)`, ``, "test/sim", "TestRunningBackendsKeepTheClusterBelowTheFloor"},
	{"the-floor: an older backend ends afterwards", "fe/rpc/server.go", `tooOld != nil {`, `false && tooOld != nil {`, "fe/rpc", "TestABackendBelowTheFloorIsRefused"},
	{"feature-levels: who is alone with its state stops", "raftfsm/compare.go", `bytes.Equal(sum, most)`, `bytes.Equal(sum, sum)`, "raftfsm", "TestStatesAreCompared"},

	{"pure-apply: fe.conf counts at the founding", "meta/command_cluster.go", `if s.clusterID != "" {`, `if false {`, "meta", "TestInitClusterIsOnce"},

	{"failure-detection: who is cut off takes no logins", "fe/readiness.go", `t >= closedAfter`, `false`, "fe", "TestAFrontendWithoutALeader"},
	{"failure-detection: and closes its sessions", "fe/readiness.go", `err != nil && dismiss(err) > 0`, `err != nil && false`, "fe", "TestSessionsEndWithoutALeader"},
	{"failure-detection: it knows how long it is alone", "raftfsm/progress.go", `return min(time.Since(n.opened), time.Since(n.raft.LastContact()))`, `return 0`, "raftfsm", "TestLeaderless"},
	{"failure-detection: a dropped frontend hears of it", "fe/member/members.go", `Dropped && s.ClusterId == is.Cluster`, `Dropped && false`, "fe/member", "TestADroppedFrontend"},
	{"failure-detection: and does not start again", "raftfsm/identity.go", `case id.Dropped:`, `case false:`, "raftfsm", "TestDirectoriesThatAreRefused"},

	{"write-order: one backend acknowledges async rows", "meta/txn/order.go", `g.Origin() != backendID &&`, `false &&`, "groupcommit", "TestRandomOrder"},
	{"write-order: a group that takes loads is not passed", "meta/txn/order.go", `g.Closes() <= b.clock`, `true`, "meta", "TestALoadPassesOnlyAnExpiredGroup"},
	{"write-order: a late group counts as older", "meta/txn/order.go", `= t.CountsAs(pc.PartitionID),`, `= 0,`, "groupcommit", "TestRandomOrder"},
	{"write-order: the barrier is that of the commit", "meta/txn/order.go", `next.Barrier = b.nextID`, `next.Barrier = t.ID`, "meta", "TestALoadPassesOnlyAnExpiredGroup"},
	{"write-order: and does not move", "meta/txn/order.go", `if t.Barrier == 0 {`, `if true {`, "meta", "TestALoadPassesOnlyAnExpiredGroup"},
	{"write-order: a delete outlives older WALs", "meta/txn/order.go", `min(lowest, v)`, `max(lowest, v)`, "meta", "TestALoadPassesOnlyAnExpiredGroup"},
	{"write-order: also with a sequence value", "meta/txn/order.go", `now-d.Since`, `max(now, b.clock)-d.Since`, "meta", "TestDeletesWithASequenceAge"},

	{"bad-rows-first: no commit without the bad rows", "be/write/txn.go", `countFiltered = sync.OnceValues(n.Written)`, `_ = sync.OnceValues(n.Written)`, "test/testcluster", "TestNoCommitWithoutBadRows"},
	{"bad-rows-first: nor a place in a group", "sql/badrows/badrows.go", `err == nil || doriserr.Is(err, doriserr.TokenUsed)`, `true`, "be/http", "TestBadRowsGoFirst"},
	{"bad-rows-first: nor for an INSERT", "sql/badrows/badrows.go", `err == nil || doriserr.Is(err, doriserr.TokenUsed)`, `true`, "fe/exec", "TestBadRowsGoFirst"},
	{"bad-rows-first: a statement keeps its bad rows once", "fe/exec/badrows.go", `st.kept = numbers`, ``, "fe/exec", "TestPlanningAgainKeepsBadRowsOnce"},
	{"bad-rows-first: no row is omitted without a ratio", "sql/badrows/badrows.go", `return l.CheckComplete()`, `return nil`, "be/http", "TestNoRowIsLostWithoutARatio"},
	{"bad-rows-follow: bad rows are recovered with their table", "meta/rejected.go", `bin != nil && !bin.Erased`, `false`, "meta", "TestBadRowsInTheRecycleBin"},
	{"bad-rows-follow: a wrong clock erases no bad rows", "fe/retention/remove.go", `err := k.checkClock(now)`, `err := error(nil)`, "fe/retention", "TestTrimBadRows"},
	{"retention: no rule runs during a pause", "fe/retention/keeper.go", `doubt.Paused()`, `false`, "fe/retention", "TestTrimBadRows"},

	{"unknown-outcome: an unanswered commit is published", "txnmgr/manager.go", `m.noteUnanswered(c)`, ``, "txnmgr", "TestAnUnansweredCommitIsPublished"},
	{"catching-up: a hole that moves is not cloned", "fe/tabletsched/queue.go", ` || missing > hole.Version`, ``, "fe/tabletsched", "TestLateReplicaIsNotCloned"},
	{"catching-up: retries come last", "fe/tabletsched/queue.go", `max(hole.SeenMs, p.in.FailedMs[r.ID])`, `hole.SeenMs`, "fe/tabletsched", "TestALateTableLeavesSlotsForOthers"},
	{"catching-up: a lost replica is not complete", "storage/catchup.go", ` || t.Detached.Load() || t.Root.Err() != nil`, ``, "storage", "TestAReplicaOnALostRootHasNotCaughtUp"},

	{"superseded-replicas: a clone keeps nothing", "storage/replica/clone.go", `ends = []int64{1}`, `_ = ends`, "storage", "TestOnlyANewFullCloneRepairsASupersededReplica"},
	{"superseded-replicas: an earlier clone is discarded", "storage/replica/clone.go", `t.rec.SupersededBy != c.supersededBy`, `false`, "storage", "TestOnlyANewFullCloneRepairsASupersededReplica"},
	{"superseded-replicas: no clone from another one", "storage/replica/clone.go", `max(t.graph.Last(), t.rec.SupersededAt)`, `t.graph.Last()`, "storage", "TestOnlyANewFullCloneRepairsASupersededReplica"},
	{"superseded-replicas: a late write fills nothing", "storage/replica/damage.go", `t.rec.Superseded() || t.rec.Hole`, `t.rec.Hole`, "storage", "TestOnlyANewFullCloneRepairsASupersededReplica"},
	{"superseded-replicas: one of two salvages", "storage/salvage/salvage.go", `rec.SupersededBy != o.ID || `, ``, "storage", "TestOnlyTheLastSalvageIsTakenBack"},

	{"associative-aggregates: a late load keeps its rank", "storage/publish.go", `node.CountsAs = countsAs`, `_ = countsAs`, "be", "TestAggregateModel"},
	{"associative-aggregates: also if its rows arrive after the publish", "storage/holes.go", `version, entry.CountsAs, u)`, `version, 0, u)`, "be", "TestAggregateModel"},
	{"associative-aggregates: and in a clone", "storage/clone/target.go", `rec.ReplacedBy, rec.ReplacedAtMs = rowset.ID{}, 0`, `rec.ReplacedBy, rec.ReplacedAtMs, rec.CountsAs = rowset.ID{}, 0, 0`, "be", "TestAggregateModel"},
	{"associative-aggregates: so does a value in a merged file", "storage/rowfile/aggregate.go", `*gather(r, known)`, `*gather(b.Col(len(cols)), newest)`, "be", "TestAggregateModel"},
	{"associative-aggregates: checksums leave out rounded sums", "storage/rowio/checksum.go", `return c.Aggregation == value.Sum && (`, `return false && (`, "be", "TestRoundedSumsAreNoDamage"},
	{"associative-aggregates: a wider sum is rewritten while sums may wrap", "meta/command_alter.go", ` || wraps`, ` || wraps && false`, "meta", "TestAWiderSumIsRewritten"},
	{"associative-aggregates: a file that repeats keys is folded", "storage/tablet/fold.go", ` || rs.RepeatsKeys`, ``, "test/testcluster", "TestAggregateKey"},
	{"associative-aggregates: copied rows replace no later ones", "meta/commit_shadow.go", `table.Keys != DuplicateKeys`, `table.Keys == UniqueKeys`, "test/testcluster", "TestAggregateKey"},

	{"leader-fencing: a deposed leader is not obeyed", "be/rpc/server.go", `metaEpoch == o.metaEpoch && term < o.term`, `false`, "be", "TestOrdersOfADeposedLeader"},
	{"leader-fencing: nor by a backend that was restarted", "be/node.go", `server.FenceBefore(n.identity.MetaEpoch, n.term)`, ``, "be", "TestARestartedBackendKnowsWhoLeads"},
}
