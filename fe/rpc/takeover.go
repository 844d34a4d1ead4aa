package rpc

import (
	"cmp"
	"context"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/router"
	"dorisgo/rpc/fepb"
)

// TakeOver implements fepb.FrontendServer.
func (s *Server) TakeOver(ctx context.Context, r *fepb.TakeOverRequest) (*fepb.TakeOverReply, error) {
	if err := s.lead(); err != nil {
		return nil, err
	}
	t, err := s.group(ctx, r)
	if err != nil {
		return nil, s.fail(err)
	}
	if t == nil {
		return nil, s.refuse(ctx, doriserr.New(doriserr.TxnNotFound, "transaction with label %s does not exist", r.Label))
	}
	if t.ID == 0 {
		return &fepb.TakeOverReply{State: int32(t.State), Label: t.Label}, nil
	}
	if t, err = s.takeOver(ctx, t, r); err != nil {
		return nil, s.fail(err)
	}
	reply := &fepb.TakeOverReply{State: int32(t.State), OwnerEpoch: t.Owner.OwnerEpoch, Label: t.Label, TxnId: t.ID, TableEpoch: t.TableEpoch, Lost: t.Group.Lost}
	s.node.View(func(st *meta.State) {
		switch table := st.GroupTable(t.TableID); {
		case table != nil:
			reply.TableIndex = table.ModIndex
		case st.Recycled(t.TableID) != nil && !st.Recycled(t.TableID).Erased:
			reply.Table = fepb.TableFate_TABLE_RECYCLED
		default:
			reply.Table = fepb.TableFate_TABLE_ERASED
		}
	})
	return reply, nil
}

// takeOver returns t once it is decided or the asker owns it, and is Blocked while the other holder
// is to commit it.
func (s *Server) takeOver(ctx context.Context, t *txn.Txn, r *fepb.TakeOverRequest) (*txn.Txn, error) {
	// A file of which the backend cannot tell that it has a witness lacks its header.
	spoiled := t.Witnessed() && r.Copy != fepb.WalCopy_WAL_SOUND && r.Copy != fepb.WalCopy_WAL_EMPTY
	c := &meta.TakeOver{TxnID: t.ID, BackendID: r.BackendId, BootEpoch: r.BootEpoch, Attempt: true}
	waited := time.Duration(r.WaitedMs) * time.Millisecond
	if !r.Torn && mayBeUnable(s.cfg.Router.Pinged(), t.Owner.BackendID, r.BackendId, waited) {
		waited = meta.HolderPatience
	}
	var err error
	s.node.View(func(st *meta.State) {
		c.Spoiled = spoiled || r.Copy == fepb.WalCopy_WAL_SPOILED && st.FeatureLevel() >= meta.LostWALLevel
		if err = st.MayTakeOver(c, waited); r.Torn && !spoiled && waited < meta.HolderPatience {
			c, err = cmp.Or(forWitness(st, t.ID, r.BackendId), c), cmp.Or(err, awaitOrigin(st, t.ID, r.BackendId))
		}
	})
	if err != nil {
		return nil, err
	}
	res, err := s.node.Propose(ctx, c)
	if err != nil {
		return nil, err
	}
	s.noteTakeOver(t, res.Txn, c.BackendID)
	if res.Txn.Yields(r.BackendId) || c.BackendID != r.BackendId && res.Txn.State.Undecided() {
		return nil, meta.ErrYields
	}
	return res.Txn, nil
}

// suspectPatience is how long a holder leaves a group to an owner with some bad links, which may be those that the group needs.
const suspectPatience = 2 * time.Second

// mayBeUnable reports whether an owner that sends heartbeats should lose its group before the usual patience is over.
func mayBeUnable(suspects router.Suspects, owner, asker int64, waited time.Duration) bool {
	switch suspects[owner] {
	case fepb.Suspicion_BROKEN:
		return !suspects.Broken(asker)
	case fepb.Suspicion_DOUBTFUL, fepb.Suspicion_SLOW:
		return suspects[asker] < fepb.Suspicion_SILENT && waited >= suspectPatience
	}
	return false
}

// forWitness gives a group to its witness, whose copy may have acknowledged frames that the origin's
// lacks. It is nil if the witness cannot be expected to commit.
func forWitness(st *meta.State, txnID, asker int64) *meta.TakeOver {
	t := st.Txn(txnID)
	if t == nil || t.Origin() != asker {
		return nil
	}
	w := st.Backend(t.Witness())
	if !st.IsAlive(t.Witness()) || t.CopyOn(w.ID) != txn.Sound {
		return nil
	}
	return &meta.TakeOver{TxnID: t.ID, BackendID: w.ID, BootEpoch: w.BootEpoch, Attempt: true}
}

// awaitOrigin is Blocked for a witness whose own copy may be the short one, while it can still get
// the rest from the origin.
func awaitOrigin(st *meta.State, txnID, asker int64) error {
	t := st.Txn(txnID)
	if t == nil || !t.State.Undecided() || t.Witness() != asker {
		return nil
	}
	if !st.IsAlive(t.Origin()) || t.CopyOn(t.Origin()) != txn.Sound {
		return nil
	}
	return doriserr.New(doriserr.Blocked, "group %s waits until its witness has compared its WAL with that of backend %d", t.Label, t.Origin())
}

// noteTakeOver tells operators what a backend's request has changed.
func (s *Server) noteTakeOver(before, t *txn.Txn, backendID int64) {
	if !t.Witnessed() || !t.State.Undecided() {
		return
	}
	log := s.log.With("table_id", t.TableID, "label", t.Label, "txn_id", t.ID, "backend_id", backendID)
	switch {
	case t.Group.Lost && !before.Group.Lost:
		log.Error("acknowledged rows are LOST", "rows", "no copy of the group's WAL is sound")
	case t.Yields(backendID):
		log.Warn("a copy of a WAL is spoiled: the other holder commits the group")
	}
	if t.Owner.BackendID == t.Witness() && before.Owner.BackendID != t.Witness() {
		s.WitnessTakeOvers.Add(1)
		log.Warn("a witness takes a group over", "origin", t.Origin())
	}
}

// group is the transaction of a group whose WAL a backend has, nil if there is none. An unknown
// one is buried if the backend has an empty copy. One
// that began after the moment to which the metadata went back begins again under its label,
// or is VISIBLE, without an id, if replicas had published it
// (docs/internals/protocol/cluster.md#forgotten-groups).
func (s *Server) group(ctx context.Context, r *fepb.TakeOverRequest) (t *txn.Txn, err error) {
	id, isGroup := txn.GroupID(r.Label)
	var table *meta.Table
	var unreconciled, found, sure bool
	s.node.View(func(st *meta.State) {
		t = st.TxnByLabel(r.DbId, r.Label)
		if t != nil {
			unreconciled = t.State.Undecided() && st.Unreconciled(t.ID)
			return
		}
		if r.MetaEpoch > 0 && r.MetaEpoch < st.MetaEpoch() && isGroup {
			table, unreconciled = st.Table(r.TableId), st.UnreconciledTable(r.TableId)
			found, sure = st.FoundGroup(r.TableId, id)
		}
	})
	switch {
	case unreconciled:
		// Its rows may be committed, and what is written now would replace them.
		return nil, doriserr.New(doriserr.NotAdmitted, "the metadata went back to an earlier state: group %s can be replayed once its table's partitions are reconciled", r.Label)
	case t == nil && r.Copy == fepb.WalCopy_WAL_EMPTY:
		res, err := s.node.Propose(ctx, &meta.BuryGroup{DBID: r.DbId, TableID: r.TableId, Label: r.Label, BackendID: r.BackendId, BootEpoch: r.BootEpoch})
		return res.Txn, err
	case t != nil, table == nil, !sure, r.TableEpoch < table.Epoch:
		return t, nil
	case found:
		return &txn.Txn{Label: r.Label, State: txn.Visible}, nil
	case r.Copy == fepb.WalCopy_WAL_SPOILED && r.WaitedMs < meta.HolderPatience.Milliseconds():
		return nil, doriserr.New(doriserr.Blocked, "group %s is left to its other holder, whose copy of the WAL may be sound", r.Label)
	}
	return s.restore(ctx, id, table, r)
}

// restore begins a forgotten group again.
func (s *Server) restore(ctx context.Context, id [16]byte, table *meta.Table, r *fepb.TakeOverRequest) (*txn.Txn, error) {
	g := &txn.GroupRecord{Async: true, LifeMs: 1, Restored: true}
	if r.Copy != fepb.WalCopy_WAL_SINGLE {
		g.Copies = []txn.Copy{{BackendID: r.BackendId}}
	}
	res, err := s.txns.Begin(ctx, &meta.BeginTxn{
		RequestID: id, DBID: table.DBID, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Label: r.Label,
		Owner: txn.Owner{BackendID: r.BackendId, BootEpoch: r.BootEpoch}, Group: g, TimeoutMs: 1000, Source: txn.InsertStreaming,
	})
	if err != nil {
		return nil, err
	}
	s.log.Info("a group that the metadata had forgotten begins again", "table_id", table.ID, "label", r.Label, "backend_id", r.BackendId)
	return res.Txn, nil
}

// GroupTable implements fepb.FrontendServer.
func (s *Server) GroupTable(ctx context.Context, r *fepb.GroupTableRequest) (*fepb.GroupTableReply, error) {
	if err := s.lead(); err != nil {
		return nil, err
	}
	var t *meta.Table
	if s.node.View(func(st *meta.State) { t = st.GroupTable(r.TableId) }); t == nil {
		return nil, s.refuse(ctx, doriserr.New(doriserr.UnknownTable, "table %d does not exist", r.TableId))
	}
	encoded, err := meta.EncodeTable(t)
	return &fepb.GroupTableReply{Table: encoded}, s.fail(err)
}
