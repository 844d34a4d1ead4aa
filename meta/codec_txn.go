package meta

import (
	"dorisgo/meta/txn"
	"dorisgo/rpc/metapb"
)

var (
	heldToPB, heldFromPB         = converters[*txn.Held, *metapb.HeldTokens]()
	removalToPB, removalFromPB   = converters[*txn.Removal, *metapb.Removal]()
	deletionToPB, deletionFromPB = converters[Deletion, *metapb.Deletion]()
)

// EncodeResult and DecodeResult write and read the wire form of an answer, for nodes that forward commands.
var EncodeResult, DecodeResult = codec(resultToPB, resultFromPB)

func resultToPB(r Result) *metapb.Result {
	return &metapb.Result{
		Index: r.Index, Id: r.ID, BootEpoch: r.BootEpoch, Epoch: r.Epoch, Count: int64(r.Count), Existed: r.Existed, Txn: txnToPB(r.Txn),
	}
}

func resultFromPB(p *metapb.Result) Result {
	return Result{
		Index: p.GetIndex(), ID: p.GetId(), BootEpoch: p.GetBootEpoch(), Epoch: p.GetEpoch(), Count: int(p.GetCount()), Existed: p.GetExisted(), Txn: txnFromPB(p.GetTxn()),
	}
}

func ownerToPB(o txn.Owner) *metapb.Owner {
	if o == (txn.Owner{}) {
		return nil
	}
	return &metapb.Owner{BackendId: o.BackendID, BootEpoch: o.BootEpoch, OwnerEpoch: o.OwnerEpoch}
}

func ownerFromPB(p *metapb.Owner) txn.Owner {
	return txn.Owner{BackendID: p.GetBackendId(), BootEpoch: p.GetBootEpoch(), OwnerEpoch: p.GetOwnerEpoch()}
}

func namingToPB(n *txn.Naming) *metapb.Naming {
	if n == nil {
		return nil
	}
	return &metapb.Naming{RequestId: idToPB(n.RequestID), Label: n.Label, TimeoutMs: n.TimeoutMs}
}

func namingFromPB(p *metapb.Naming) *txn.Naming {
	if p == nil {
		return nil
	}
	return &txn.Naming{RequestID: idFromPB(p.RequestId), Label: p.Label, TimeoutMs: p.TimeoutMs}
}

func draftToPB(d *txn.Draft) *metapb.Draft {
	if d == nil {
		return nil
	}
	return &metapb.Draft{
		Id: d.ID, MadeFsm: d.MadeFSM, TableId: d.TableID, TableIndex: d.TableIndex,
		Members: d.Members, GroupId: idToPB(d.GroupID), TimeoutMs: d.TimeoutMs, Coordinator: d.Coordinator, Barrier: d.Barrier, FirstAutoId: d.FirstAutoID,
	}
}

func draftFromPB(p *metapb.Draft) *txn.Draft {
	if p == nil {
		return nil
	}
	return &txn.Draft{
		ID: p.Id, MadeFSM: p.MadeFsm, TableID: p.TableId, TableIndex: p.TableIndex,
		Members: p.Members, GroupID: idFromPB(p.GroupId), TimeoutMs: p.TimeoutMs, Coordinator: p.Coordinator, Barrier: p.Barrier, FirstAutoID: p.FirstAutoId,
	}
}

func groupToPB(g *txn.GroupRecord) *metapb.GroupRecord {
	if g == nil {
		return nil
	}
	return &metapb.GroupRecord{
		Async: g.Async, IntervalMs: g.IntervalMs, LifeMs: g.LifeMs, Released: g.Released, Lost: g.Lost, LostMs: g.LostMs, LostRows: g.LostRows, Restored: g.Restored,
		Reclaimed: g.Reclaimed,
		Copies: each(g.Copies, func(x txn.Copy) *metapb.WalCopy {
			return &metapb.WalCopy{BackendId: x.BackendID, State: uint32(x.State)}
		}),
		Passed: each(g.Passed, func(x txn.Passed) *metapb.Passed {
			return &metapb.Passed{PartitionId: x.PartitionID, Version: x.Version}
		}),
	}
}

func groupFromPB(p *metapb.GroupRecord) *txn.GroupRecord {
	if p == nil {
		return nil
	}
	return &txn.GroupRecord{
		Async: p.GetAsync(), IntervalMs: p.GetIntervalMs(), LifeMs: p.GetLifeMs(), Released: p.GetReleased(), Lost: p.GetLost(), LostMs: p.GetLostMs(), LostRows: p.GetLostRows(), Restored: p.GetRestored(),
		Reclaimed: p.GetReclaimed(),
		Copies: each(p.GetCopies(), func(x *metapb.WalCopy) txn.Copy {
			return txn.Copy{BackendID: x.GetBackendId(), State: txn.CopyState(x.GetState())}
		}),
		Passed: each(p.GetPassed(), func(x *metapb.Passed) txn.Passed {
			return txn.Passed{PartitionID: x.GetPartitionId(), Version: x.GetVersion()}
		}),
	}
}

func partCommitToPB(p txn.PartitionCommit) *metapb.PartitionCommit {
	return &metapb.PartitionCommit{
		PartitionId: p.PartitionID, Version: p.Version, CountsAs: p.CountsAs, Forget: p.Forget, Mirrors: p.Mirrors,
		Tablets: each(p.Tablets, func(t txn.TabletCommit) *metapb.TabletCommit {
			return &metapb.TabletCommit{TabletId: t.TabletID, RowsetId: idToPB(t.RowsetID), Parts: t.Parts, Rows: t.Rows, Checksum: t.Checksum, Backends: t.Backends, Replicas: t.Replicas}
		}),
	}
}

func partCommitFromPB(p *metapb.PartitionCommit) txn.PartitionCommit {
	return txn.PartitionCommit{
		PartitionID: p.GetPartitionId(), Version: p.GetVersion(), CountsAs: p.GetCountsAs(), Forget: p.GetForget(), Mirrors: p.GetMirrors(),
		Tablets: each(p.GetTablets(), func(t *metapb.TabletCommit) txn.TabletCommit {
			return txn.TabletCommit{TabletID: t.GetTabletId(), RowsetID: idFromPB(t.GetRowsetId()), Parts: t.GetParts(), Rows: t.GetRows(), Checksum: t.GetChecksum(), Backends: t.GetBackends(), Replicas: t.GetReplicas()}
		}),
	}
}

func useToPB(u txn.Use) *metapb.Use {
	return &metapb.Use{TableId: u.TableID, SchemaVersion: u.SchemaVersion, Read: u.Read}
}

func useFromPB(p *metapb.Use) txn.Use {
	return txn.Use{TableID: p.GetTableId(), SchemaVersion: p.GetSchemaVersion(), Read: p.GetRead()}
}

func baseToPB(b txn.Base) *metapb.Base {
	return &metapb.Base{PartitionId: b.PartitionID, Version: b.Version}
}

func baseFromPB(p *metapb.Base) txn.Base {
	return txn.Base{PartitionID: p.GetPartitionId(), Version: p.GetVersion()}
}

func txnToPB(t *txn.Txn) *metapb.Txn {
	if t == nil {
		return nil
	}
	return &metapb.Txn{
		Id: t.ID, DbId: t.DBID, TableId: t.TableID, Label: t.Label, RequestId: idToPB(t.RequestID), State: uint32(t.State), Source: uint32(t.Source),
		Owner: ownerToPB(t.Owner), Group: groupToPB(t.Group), TableEpoch: t.TableEpoch, SchemaVersion: t.SchemaVersion,
		PrepareMs: t.PrepareMs, PrecommitMs: t.PrecommitMs, CommitMs: t.CommitMs, FinishMs: t.FinishMs,
		DeadlineFsm: t.DeadlineFSM, FinishFsm: t.FinishFSM, TimeoutMs: t.TimeoutMs, Reason: t.Reason,
		Partitions: each(t.Partitions, partCommitToPB), Published: t.Published,
		LoadedRows: t.LoadedRows, FilteredRows: t.FilteredRows, DroppedRows: t.DroppedRows,
		CoordinatorText: t.CoordinatorText, Forgotten: t.Forgotten, Barrier: t.Barrier, Uses: each(t.Uses, useToPB),
		Versions: each(t.Versions, baseToPB), Repeats: t.Repeats, Reused: t.Reused, Awaits: t.Awaits,
		DraftId: t.DraftID, Members: t.Members,
	}
}

func txnFromPB(p *metapb.Txn) *txn.Txn {
	if p == nil {
		return nil
	}
	return &txn.Txn{
		ID: p.GetId(), DBID: p.GetDbId(), TableID: p.GetTableId(), Label: p.GetLabel(), RequestID: idFromPB(p.GetRequestId()), State: txn.State(p.GetState()), Source: txn.Source(p.GetSource()),
		Owner: ownerFromPB(p.GetOwner()), Group: groupFromPB(p.GetGroup()), TableEpoch: p.GetTableEpoch(), SchemaVersion: p.GetSchemaVersion(),
		PrepareMs: p.GetPrepareMs(), PrecommitMs: p.GetPrecommitMs(), CommitMs: p.GetCommitMs(), FinishMs: p.GetFinishMs(),
		DeadlineFSM: p.GetDeadlineFsm(), FinishFSM: p.GetFinishFsm(), TimeoutMs: p.GetTimeoutMs(), Reason: p.GetReason(),
		Partitions: each(p.GetPartitions(), partCommitFromPB), Published: p.GetPublished(),
		LoadedRows: p.GetLoadedRows(), FilteredRows: p.GetFilteredRows(), DroppedRows: p.GetDroppedRows(),
		CoordinatorText: p.GetCoordinatorText(), Forgotten: p.GetForgotten(), Barrier: p.GetBarrier(), Uses: each(p.GetUses(), useFromPB),
		Versions: each(p.GetVersions(), baseFromPB), Repeats: p.GetRepeats(), Reused: p.GetReused(), Awaits: p.GetAwaits(),
		DraftID: p.GetDraftId(), Members: p.GetMembers(),
	}
}

// idToPB is a 16-byte id, nil for the zero one.
func idToPB(id [16]byte) []byte {
	if id == [16]byte{} {
		return nil
	}
	return id[:]
}

func idFromPB(b []byte) (id [16]byte) {
	copy(id[:], b)
	return id
}

func beginToPB(c *BeginTxn) *metapb.BeginTxn {
	return &metapb.BeginTxn{
		DbId: c.DBID, TableId: c.TableID, TableEpoch: c.TableEpoch, SchemaVersion: c.SchemaVersion,
		Label: c.Label, Owner: ownerToPB(c.Owner), Group: groupToPB(c.Group), TimeoutMs: c.TimeoutMs,
		Source: uint32(c.Source), Coordinator: c.Coordinator, Uses: each(c.Uses, useToPB), Barrier: c.Barrier,
		WitnessBootEpoch: c.WitnessBootEpoch,
	}
}

func beginFromPB(p *metapb.BeginTxn) *BeginTxn {
	return &BeginTxn{
		DBID: p.DbId, TableID: p.TableId, TableEpoch: p.TableEpoch, SchemaVersion: p.SchemaVersion,
		Label: p.Label, Owner: ownerFromPB(p.Owner), Group: groupFromPB(p.Group), TimeoutMs: p.TimeoutMs,
		Source: txn.Source(p.Source), Coordinator: p.Coordinator, Uses: each(p.Uses, useFromPB),
		Barrier: p.Barrier, WitnessBootEpoch: p.WitnessBootEpoch,
	}
}

func commitToPB(c *CommitTxn) *metapb.CommitTxn {
	p := &metapb.CommitTxn{
		TxnId: c.TxnID, Owner: ownerToPB(c.Owner), Partitions: each(c.Partitions, partCommitToPB),
		LoadedRows: c.LoadedRows, FilteredRows: c.FilteredRows, TwoPhase: c.TwoPhase,
		PrecommitTimeoutMs: c.PrecommitTimeoutMs, Lost: c.Lost, Bases: each(c.Bases, baseToPB),
		CopiedShadow: c.Copied.ShadowID, CopiedTablet: c.Copied.TabletID, CopiedMore: c.Copied.More,
		Tokens: c.Claim.Tokens, Derived: c.Claim.Derived, Repeats: c.Claim.Repeats, Holders: c.Claim.Holders,
		Small: c.Small, Name: namingToPB(c.Name), Next: idToPB(c.Next), Draft: draftToPB(c.Draft), Partial: c.Partial, LogsFull: c.LogsFull,
		RemovalStamp: c.Claim.Stamp, Deletions: each(c.Deletions, deletionToPB),
	}
	if c.Progress != nil {
		p.Progress = progressToPB(c.Progress)
	}
	return p
}

func commitFromPB(p *metapb.CommitTxn) *CommitTxn {
	c := &CommitTxn{
		TxnID: p.TxnId, Owner: ownerFromPB(p.Owner), Partitions: each(p.Partitions, partCommitFromPB),
		LoadedRows: p.LoadedRows, FilteredRows: p.FilteredRows, TwoPhase: p.TwoPhase,
		PrecommitTimeoutMs: p.PrecommitTimeoutMs, Lost: p.Lost, Bases: each(p.Bases, baseFromPB),
		Copied: Copied{p.CopiedShadow, p.CopiedTablet, p.CopiedMore},
		Claim:  txn.Claim{Tokens: p.Tokens, Derived: p.Derived, Repeats: p.Repeats, Holders: p.Holders, Stamp: p.RemovalStamp},
		Small:  p.Small, Name: namingFromPB(p.Name), Next: idFromPB(p.Next), Draft: draftFromPB(p.Draft), Partial: p.Partial, LogsFull: p.LogsFull,
		Deletions: each(p.Deletions, deletionFromPB),
	}
	if p.Progress != nil {
		c.Progress = progressFromPB(p.Progress)
	}
	return c
}

func publishDoneToPB(c *PublishDone) *metapb.PublishDone {
	return &metapb.PublishDone{TxnId: c.TxnID, BackendIds: c.BackendIDs}
}

func publishDoneFromPB(p *metapb.PublishDone) *PublishDone {
	return &PublishDone{TxnID: p.TxnId, BackendIDs: p.BackendIds}
}
