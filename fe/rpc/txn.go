package rpc

import (
	"cmp"
	"context"
	"errors"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
)

// Begin implements fepb.FrontendServer.
func (s *Server) Begin(ctx context.Context, r *fepb.BeginRequest) (*fepb.BeginReply, error) {
	c := &meta.BeginTxn{
		RequestID: requestID(r.RequestId), DBID: r.DbId, TableID: r.TableId, TableEpoch: r.TableEpoch, SchemaVersion: r.SchemaVersion,
		Label: r.Label, Owner: owner(r.Owner), TimeoutMs: r.TimeoutMs, Source: txn.Source(r.Source), Coordinator: r.Coordinator,
	}
	if r.Group {
		c.Group = &txn.GroupRecord{Async: r.Async, LifeMs: r.LifeMs}
	}
	if r.Group && r.WitnessId != 0 {
		c.Group.Copies, c.WitnessBootEpoch = []txn.Copy{{BackendID: c.Owner.BackendID}, {BackendID: r.WitnessId}}, r.WitnessBootEpoch
	}
	for _, u := range r.Uses {
		c.Uses = append(c.Uses, txn.Use{TableID: u.TableId, SchemaVersion: u.SchemaVersion, Read: u.Read})
	}
	if s.cfg.NoteWriter != nil {
		s.cfg.NoteWriter(r.TableId)
	}
	res, err := s.begin(ctx, c, time.Duration(r.WaitMs)*time.Millisecond)
	if doriserr.Is(err, doriserr.LabelExists) && res.Txn != nil {
		return &fepb.BeginReply{TxnId: res.Txn.ID, Label: res.Txn.Label, ExistingState: int32(res.Txn.State)}, nil
	}
	if err != nil {
		return nil, s.fail(err)
	}
	return s.begun(res.Txn), nil
}

func (s *Server) begun(t *txn.Txn) *fepb.BeginReply {
	reply := &fepb.BeginReply{TxnId: t.ID, Label: t.Label, OwnerEpoch: t.Owner.OwnerEpoch, BeginFsm: t.BeginFSM(), Committed: t.DraftID != 0}
	s.node.View(func(st *meta.State) {
		if table := st.Table(t.TableID); table != nil {
			reply.TableIndex = table.ModIndex
			reply.AutoFence = table.AutoFence
		}
		reply.ForgottenBefore = st.ForgottenBefore()
	})
	return reply
}

func (s *Server) begin(ctx context.Context, c *meta.BeginTxn, wait time.Duration) (meta.Result, error) {
	if len(c.Uses) == 0 {
		return s.txns.Begin(ctx, c)
	}
	if _, err := s.node.ReadIndex(ctx, false); err != nil {
		return meta.Result{}, err
	}
	return s.txns.BeginLease(ctx, c, wait)
}

// Commit implements fepb.FrontendServer.
func (s *Server) Commit(ctx context.Context, r *fepb.CommitRequest) (*fepb.CommitReply, error) {
	c := s.commitCommand(r)
	if r.Progress != nil {
		var err error
		if c.Progress, err = meta.DecodeProgress(r.Progress); err != nil {
			return nil, s.fail(err)
		}
	}
	if c.Draft != nil && s.cfg.NoteWriter != nil {
		s.cfg.NoteWriter(c.Draft.TableID)
	}
	out, err := s.txns.Commit(ctx, c, time.Duration(r.WaitVisibleMs)*time.Millisecond)
	if errors.Is(err, txn.ErrTokensTaken) && c.Draft == nil {
		return s.taken(r, &c.Claim)
	}
	if err != nil {
		return nil, s.fail(err)
	}
	if t := out.Txn; t != nil && t.Reused > 0 {
		s.log.Warn("loads were stored although their tokens had come with other rows: a client reuses tokens", "table_id", t.TableID, "label", t.Label, "loads", t.Reused)
	}
	if t := out.Txn; t != nil && t.DroppedRows > 0 {
		s.log.Warn("rows of a load are left out: their partition was emptied after it began", "table_id", t.TableID, "label", t.Label, "rows", t.DroppedRows)
	}
	s.notePressure(out.Txn, r.Bytes)
	reply := &fepb.CommitReply{State: int32(out.State), Index: out.Index, LogMark: s.mark()}
	if c.Draft != nil {
		reply.TxnId = out.Txn.ID
	}
	return reply, nil
}

func (s *Server) commitCommand(r *fepb.CommitRequest) *meta.CommitTxn {
	c := &meta.CommitTxn{
		TxnID: r.TxnId, Owner: owner(r.Owner), Partitions: partitions(r.Partitions), LoadedRows: r.LoadedRows, FilteredRows: r.FilteredRows,
		Small: small(r), Partial: r.Partial,
		TwoPhase: r.TwoPhase, Lost: r.Lost, Claim: txn.Claim{Tokens: r.Tokens, Derived: r.Derived, Repeats: r.Repeats, Holders: r.Holders, Stamp: r.RemovalStamp},
		Copied: meta.Copied{ShadowID: r.Copied.GetShadowId(), TabletID: r.Copied.GetTabletId(), More: r.Copied.GetMore()},
	}
	for _, b := range r.Bases {
		c.Bases = append(c.Bases, txn.Base{PartitionID: b.PartitionId, Version: b.Version})
	}
	if d := r.Draft; d != nil {
		c.Draft = &txn.Draft{
			ID: d.Id, MadeFSM: d.MadeFsm, TableID: d.TableId, TableIndex: d.TableIndex,
			Members: d.Members, GroupID: requestID(d.GroupId), TimeoutMs: d.TimeoutMs, Coordinator: d.Coordinator, Barrier: d.Barrier,
		}
	}
	s.node.View(func(st *meta.State) {
		if c.Draft != nil && st.FeatureLevel() >= meta.FenceLevel {
			c.Draft.FirstAutoID = r.Draft.FirstAutoId
		}
		if st.FeatureLevel() >= meta.RetryLevel {
			c.Deletions = deletions(r.Deletions)
		}
	})
	return c
}

// A small commit's publish takes milliseconds at most, which readers may have to wait for.
const (
	smallRows    = 16384
	smallTablets = 64
)

func small(r *fepb.CommitRequest) bool {
	var rows, tablets int64
	for _, p := range r.Partitions {
		if !p.Quick {
			return false
		}
		for _, t := range p.Tablets {
			rows, tablets = rows+t.Rows, tablets+1
		}
	}
	return !r.TwoPhase && r.Copied == nil && rows <= smallRows && tablets <= smallTablets
}

func partitions(in []*fepb.PartitionWrite) []txn.PartitionCommit {
	out := make([]txn.PartitionCommit, len(in))
	for i, p := range in {
		out[i] = txn.PartitionCommit{PartitionID: p.PartitionId, Mirrors: p.Mirrors, Tablets: make([]txn.TabletCommit, len(p.Tablets))}
		for j, t := range p.Tablets {
			out[i].Tablets[j] = txn.TabletCommit{
				TabletID: t.TabletId, RowsetID: requestID(t.RowsetId), Parts: t.Parts, Rows: t.Rows, Checksum: t.Checksum, Backends: t.Backends,
				Replicas: t.Replicas,
			}
		}
	}
	return out
}

// Abort implements fepb.FrontendServer.
func (s *Server) Abort(ctx context.Context, r *fepb.AbortRequest) (*fepb.AbortReply, error) {
	err := s.txns.Abort(ctx, &meta.AbortTxn{TxnID: r.TxnId, Owner: owner(r.Owner), Reason: r.Reason})
	return &fepb.AbortReply{}, s.fail(err)
}

// FinishTwoPhase implements fepb.FrontendServer. The database is looked up by
// the leader, so that a client may name one that a BE has not heard of yet, or
// one that was dropped.
func (s *Server) FinishTwoPhase(ctx context.Context, r *fepb.FinishTwoPhaseRequest) (*fepb.FinishTwoPhaseReply, error) {
	if err := s.lead(); err != nil {
		return nil, err
	}
	var db int64
	var known bool
	var refused error
	s.node.View(func(st *meta.State) {
		db, known = st.TwoPhaseDatabase(r.Db, r.TxnId, r.Label)
		refused = mayFinish(st, r, db)
	})
	if refused != nil {
		return nil, s.fail(refused)
	}
	// Of an unknown database too: the answer to an earlier attempt of this
	// request may be remembered.
	out, err := s.txns.Finish(ctx, &meta.FinishTwoPhase{
		RequestID: requestID(r.RequestId), DBID: db, TxnID: r.TxnId, Label: r.Label, Commit: r.Commit,
	}, time.Duration(r.WaitVisibleMs)*time.Millisecond)
	if !known && doriserr.Is(err, doriserr.TxnNotFound) {
		err = doriserr.New(doriserr.UnknownDatabase, "unknown database, database=%s", r.Db)
	}
	return &fepb.FinishTwoPhaseReply{State: int32(out.State)}, s.fail(err)
}

// mayFinish refuses who may not load into the transaction's table. What is unknown has
// an error of its own.
func mayFinish(st *meta.State, r *fepb.FinishTwoPhaseRequest, db int64) error {
	t := st.Txn(r.TxnId)
	if r.TxnId == 0 {
		t = st.TxnByLabel(db, r.Label)
	}
	if t == nil || r.User == "" {
		return nil
	}
	on := st.TxnScope(t)
	on.DB = cmp.Or(on.DB, r.Db)
	return priv.For("INSERT").Check(st, priv.Who{User: r.User, Host: r.Host}, on)
}

// AwaitEarlier implements fepb.FrontendServer.
func (s *Server) AwaitEarlier(ctx context.Context, r *fepb.AwaitEarlierRequest) (*fepb.AwaitEarlierReply, error) {
	if err := s.lead(); err != nil {
		return nil, err
	}
	var err error
	reply, wait := &fepb.AwaitEarlierReply{}, time.Duration(r.WaitMs)*time.Millisecond
	if r.TableId == 0 {
		reply.Committed, err = s.txns.AwaitEarlier(ctx, r.TxnId, wait)
	} else if _, err = s.node.ReadIndex(ctx, false); err == nil {
		reply.Committed, reply.Barrier, err = s.txns.AwaitBegun(ctx, r.TableId, wait)
	}
	return reply, s.fail(err)
}
