package rpc

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/reports"
	"dorisgo/internal/autoid"
	"dorisgo/internal/share"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/router"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/txnmgr"
)

// Node is the replicated state, as raftfsm.Node is.
type Node interface {
	Propose(ctx context.Context, c meta.Command) (meta.Result, error)
	View(f func(*meta.State))
	CatalogChanged() <-chan struct{}
	// Leader is the leader's server id, empty while this FE hears of none.
	Leader() string
	IsLeader() bool
	// StateHash is that after the newest CompareState command; HashOfMost stops this FE
	// if it has another one than most.
	StateHash() (index uint64, sum []byte)
	HashOfMost(index uint64, most []byte)
	// Term is raft's current term.
	Term() uint64
	// Ready reports whether this FE leads and has passed its term's barrier.
	Ready() (index uint64, ok bool)
	// CatchUp waits until the state shows all that was acknowledged before.
	CatchUp(ctx context.Context, strong bool) error
	// ReadIndex is the index from which on a State shows all that was acknowledged
	// before the call, NotLeader on an FE that does not lead; strong has a majority
	// prove it.
	ReadIndex(ctx context.Context, strong bool) (uint64, error)
}

// Partitions places tablets, as partitions.Maker does.
type Partitions interface {
	AddAutomatic(context.Context, *meta.AddPartitions) error
	CheckDecommission(leaving ...*meta.Backend) error
}

// Config is what a Server works with.
type Config struct {
	Node       Node
	Txns       *txnmgr.Manager
	Reports    *reports.Store
	Partitions Partitions
	Logger     *slog.Logger
	// Router gets the hints of this FE's own terms, and the stops that BEs announce.
	Router *router.Router
	// LeaderAddr is where the leader takes calls, empty while nobody knows.
	LeaderAddr func() string
	// Full says that a BE has little disk left; nil is never.
	Full func(reports.Beat) bool
	// NoteWriter, unless it is nil, is told the table of each load that begins.
	NoteWriter func(tableID int64)
	// Unfit is why backends should follow the catalog of another FE; nil is never.
	Unfit func() error
	// NoteStart hears of each backend that asks to register. It may be nil.
	NoteStart func(backendID int64)
	// GrantLease is that of raftfsm.Node.
	GrantLease func() bool
	// Log may be nil. Backends are then not asked what they remember of the log.
	Log Log
	// DeadAfter is the silence after which a backend counts as dead.
	DeadAfter time.Duration
	// Zone is this FE's.
	Zone string
	// RetentionTime (may be nil) is the time that retention goes by.
	RetentionTime func() time.Time
}

// Server implements fepb.FrontendServer.
type Server struct {
	fepb.UnimplementedFrontendServer
	cfg  Config
	node Node
	txns *txnmgr.Manager
	log  *slog.Logger

	logins   failedLogins
	pressure router.Pressure
	active   activeTables
	hints    hints
	feed     feed
	// IDs counts for AUTO_INCREMENT columns.
	IDs *autoid.Counters
	// WitnessTakeOvers counts how often this FE gave a group to its witness.
	WitnessTakeOvers atomic.Int64
	// roomReturns counts the heartbeats whose shortage has fallen.
	roomReturns atomic.Uint64

	registrations registrations
}

// New returns a Server that is ready for calls.
func New(cfg Config) *Server {
	return &Server{cfg: cfg, node: cfg.Node, txns: cfg.Txns, log: cfg.Logger, IDs: &autoid.Counters{Node: cfg.Node}, hints: hints{now: &fepb.Hints{}, changed: make(chan struct{})}}
}

// Offer makes a server offer the Frontend service; all is s, or embeds it.
func (s *Server) Offer(srv *peer.Server, all fepb.FrontendServer) {
	fepb.RegisterFrontendServer(srv, all)
	peer.HandleCalls(srv, peer.RegisterService, s.Register)
	peer.HandleCalls(srv, fepb.Frontend_Begin_FullMethodName, s.Begin)
	peer.HandleCalls(srv, fepb.Frontend_Commit_FullMethodName, s.Commit)
	peer.HandleCalls(srv, fepb.Frontend_ReadIndex_FullMethodName, s.ReadIndex)
	peer.HandleCalls(srv, fepb.Frontend_TakeIDs_FullMethodName, s.TakeIDs)
	peer.HandleCalls(srv, fepb.Frontend_CheckToken_FullMethodName, s.CheckToken)
}

// TakeIDs implements fepb.FrontendServer.
func (s *Server) TakeIDs(ctx context.Context, r *fepb.TakeIDsRequest) (*fepb.TakeIDsReply, error) {
	reply, err := s.IDs.Take(ctx, r)
	return reply, s.fail(err)
}

// fail returns err, but an FE that does not lead names the leader.
func (s *Server) fail(err error) error {
	if doriserr.Is(err, doriserr.NotLeader) {
		return s.notLeader()
	}
	return err
}

// notLeader names the leader, unless that is this FE, which is not sure of it.
func (s *Server) notLeader() error {
	addr := ""
	if !s.node.IsLeader() {
		addr = s.cfg.LeaderAddr()
	}
	return peer.NotLeaderError(addr)
}

// lead refuses what only the leader may answer. An FE that was elected and has
// not passed the barrier of its term would answer from an old or empty state: a
// BE would hear that its incarnation is over, or that its cluster is another one.
// It asks again.
func (s *Server) lead() error {
	if _, ready := s.node.Ready(); ready {
		return nil
	}
	return s.notLeader()
}

// current refuses to say what a BE acts upon for good, unless this FE has passed the
// barrier of its term and proved that it still leads.
func (s *Server) current(ctx context.Context) error {
	_, err := s.node.ReadIndex(ctx, true)
	return s.fail(err)
}

// refuse is err for a BE that stops because of it, or gives up a WAL: a deposed leader
// may lack what was decided since.
func (s *Server) refuse(ctx context.Context, err error) error {
	if notCurrent := s.current(ctx); notCurrent != nil {
		return notCurrent
	}
	return s.fail(err)
}

func owner(o *fepb.Owner) txn.Owner {
	return txn.Owner{BackendID: o.GetBackendId(), BootEpoch: o.GetBootEpoch(), OwnerEpoch: o.GetOwnerEpoch()}
}

func requestID(b []byte) (id [16]byte) {
	copy(id[:], b)
	return id
}

// Register makes a starting BE known and gives it a boot epoch.
func (s *Server) Register(ctx context.Context, r *fepb.RegisterRequest) (*fepb.RegisterReply, error) {
	s.noteStart(r.Uuid)
	if err := s.lead(); err != nil {
		return nil, err
	}
	if err := s.recognize(ctx, r); err != nil {
		return nil, err
	}
	if err := s.registrations.check(r); err != nil {
		return nil, s.fail(err)
	}
	if err := s.compareWithStarting(ctx, r); err != nil {
		return nil, err
	}
	var cluster string
	var epoch uint64
	var known, holder *meta.Backend
	var stranger bool
	s.node.View(func(st *meta.State) {
		cluster, epoch = st.ClusterID(), st.MetaEpoch()
		known, holder = st.BackendByUUID(r.Uuid), st.BackendAt(r.Host, int(r.HeartbeatPort))
		stranger = r.ClusterId != "" && known == nil && !forgotten(st, r)
	})
	if stranger && epoch > 1 {
		return nil, s.refuse(ctx, doriserr.New(doriserr.Conflict,
			"the cluster does not know this backend (UUID %s): it was dropped, or joined after the moment to which the metadata went back. Empty its storage roots and WAL directories to let it join as a new one; rows of tables that were made since are only there", r.Uuid))
	}
	if stranger {
		return nil, s.refuse(ctx, doriserr.New(doriserr.Conflict,
			"this backend (UUID %s) was dropped from the cluster, by DECOMMISSION or DROP: empty its storage roots and WAL directories to let it join as a new one", r.Uuid))
	}
	if known != nil && holder != nil && holder.ID != known.ID && holder.Alive {
		return nil, s.fail(doriserr.New(doriserr.Blocked,
			"the address %s:%d is that of backend %d, which is alive: give each backend an address of its own", r.Host, r.HeartbeatPort, holder.ID))
	}
	dirs := make([]meta.BackendDir, len(r.Dirs))
	for i, d := range r.Dirs {
		dirs[i] = meta.BackendDir{UUID: d.Uuid, Path: d.Path, WAL: d.Wal, BootEpoch: d.BootEpoch}
	}
	res, err := s.node.Propose(ctx, &meta.RegisterBackend{
		RequestID: requestID(r.RequestId), UUID: r.Uuid, Host: r.Host, HTTPPort: int(r.HttpPort), RPCPort: int(r.RpcPort),
		HeartbeatPort: int(r.HeartbeatPort), Version: r.Version, Dirs: dirs, AcceptLoss: r.AcceptLoss,
		LastBootEpoch: r.LastBootEpoch, WALsReported: true, WALFirst: true, WALLabels: r.Wals, Replicas: s.replicaIDs(r), Durable: versions(r.Durable),
		FeatureLevel: r.FeatureLevel,
	})
	if err != nil {
		return nil, s.fail(err)
	}
	s.registrations.note(r)
	s.cfg.Reports.NoteBeat(res.ID, reports.Beat{At: time.Now(), BootEpoch: res.BootEpoch})
	s.recordSite(ctx, res.ID, res.BootEpoch, r.Site)
	s.hint()
	if len(r.Replicas) > 0 {
		// Nobody writes to it before it hears the answer.
		s.node.View(func(st *meta.State) { known = st.Backend(res.ID) })
		if err := s.txns.ReportReplicas(ctx, known, r.Replicas); err != nil {
			return nil, s.fail(err)
		}
	}
	s.txns.Registered(res.ID)
	s.log.Info("backend registered", "backend_id", res.ID, "host", r.Host, "boot_epoch", res.BootEpoch)
	s.logLost(res.ID, r.Host)
	reply := &fepb.RegisterReply{BackendId: res.ID, Uuid: r.Uuid, BootEpoch: res.BootEpoch, ClusterId: cluster, MetaEpoch: epoch, Term: s.node.Term()}
	s.node.View(func(st *meta.State) {
		reply.FeatureLevel = st.FeatureLevel()
		reply.ReportedDurable, reply.ClonedReplicas = st.StoredOn(res.ID)
	})
	return reply, nil
}

// recordSite brings a backend's site up to date. After a failure the next heartbeat tries again.
func (s *Server) recordSite(ctx context.Context, id int64, bootEpoch uint64, told *fepb.Site) {
	c := &meta.SetSite{BackendID: id, BootEpoch: bootEpoch, Site: meta.Site{Zone: told.GetZone(), Machine: told.GetMachine()}}
	due := false
	s.node.View(func(st *meta.State) {
		be := st.Backend(id)
		due = told != nil && be != nil && be.Site != c.Site
	})
	if !due {
		return
	}
	if _, err := s.node.Propose(ctx, c); err != nil {
		s.log.Warn("cannot record the zone and machine of a backend", "backend_id", id, "err", err)
	}
}

// logLost names the groups whose acknowledged rows a backend has lost, at each of
// its starts until an operator gives them up.
func (s *Server) logLost(backendID int64, host string) {
	var lost []*txn.Txn
	tables := map[int64]string{}
	s.node.View(func(st *meta.State) {
		for _, t := range st.LostGroups() {
			if t.Origin() == backendID || t.Witness() == backendID {
				lost = append(lost, t)
				if table := st.Table(t.TableID); table != nil {
					tables[t.TableID] = table.Name
				}
			}
		}
	})
	for _, t := range lost {
		s.log.Error("acknowledged rows are LOST", "table", tables[t.TableID], "table_id", t.TableID, "label", t.Label, "txn_id", t.ID, "backend_id", backendID, "host", host,
			"begun", time.UnixMilli(t.PrepareMs), "found", time.UnixMilli(t.Group.LostMs), "rows", cmp.Or(t.Group.LostRows, "all of the group"))
	}
}

// replicaIDs are the replicas that a BE still has. One that has not heard its id
// yet is what the catalog has.
func (s *Server) replicaIDs(r *fepb.RegisterRequest) (ids []int64) {
	s.node.View(func(st *meta.State) {
		be := st.BackendByUUID(r.Uuid)
		for _, x := range r.Replicas {
			id := x.ReplicaId
			if id == 0 && be != nil {
				id = st.ReplicaID(x.TabletId, be.ID)
			}
			ids = append(ids, id)
		}
	})
	return ids
}

// Heartbeat implements fepb.FrontendServer.
func (s *Server) Heartbeat(ctx context.Context, r *fepb.HeartbeatRequest) (*fepb.HeartbeatReply, error) {
	if r.Stopping { // followers route loads too
		s.cfg.Router.NoteStopping(r.BackendId, r.BootEpoch)
	}
	if err := s.lead(); err != nil {
		return nil, err
	}
	var be *meta.Backend
	var level uint32
	s.node.View(func(st *meta.State) { be, level = st.Backend(r.BackendId), st.FeatureLevel() })
	host := "an unknown host"
	if be != nil {
		host = be.Host
	}
	if err := s.compareWithBackend(ctx, host, r.LogMark, r.Durable); err != nil {
		return nil, err
	}
	if be == nil && r.Leaving {
		return &fepb.HeartbeatReply{Left: true}, s.current(ctx)
	}
	if err := checkIncarnation(be, r); err != nil {
		return nil, s.refuse(ctx, err)
	}
	var tooOld error // it was out of reach while the level rose to the floor
	s.node.View(func(st *meta.State) { tooOld = st.Admits(be.Version, be.FeatureLevel) })
	if tooOld != nil {
		return nil, s.refuse(ctx, doriserr.New(doriserr.StaleEpoch, "%s", tooOld))
	}
	last := s.cfg.Reports.NoteBeat(be.ID, reports.Beat{
		At: time.Now(), BootEpoch: r.BootEpoch, AvailBytes: r.AvailBytes, TotalBytes: r.TotalBytes,
		FailedRoots: r.FailedRoots, Stopping: r.Stopping, Wall: time.UnixMilli(r.WallMs),
		Findings: r.Findings, Flight: r.Flight, TrashBytes: r.TrashBytes, Shortage: r.Shortage, MemoryLimit: r.MemoryLimit,
	})
	if r.Shortage < last.Shortage {
		s.roomReturns.Add(1)
	}
	s.hint()
	s.cfg.Reports.NoteReplicas(be.ID, r.Replicas...)
	if r.FailedRoots > last.FailedRoots {
		s.log.Error("backend continues without failed storage roots", "backend_id", be.ID, "failed_roots", r.FailedRoots)
	}
	if !be.Alive {
		if _, err := s.node.Propose(ctx, &meta.SetBackendAlive{ID: be.ID, BootEpoch: be.BootEpoch, Alive: true}); err != nil {
			return nil, s.fail(err)
		}
		s.log.Info("backend is back", "backend_id", be.ID)
	}
	s.recordSite(ctx, be.ID, be.BootEpoch, r.Site)
	if len(r.Durable) > 0 || r.Counted > be.UsedEpoch {
		report := &meta.ReportDurable{BackendID: be.ID, BootEpoch: be.BootEpoch, Versions: versions(r.Durable), Counted: r.Counted}
		if _, err := s.node.Propose(ctx, report); err != nil {
			return nil, s.fail(err)
		}
	}
	// The reply is a lease on the catalog, which a leader that has been replaced must not grant.
	if _, err := s.node.ReadIndex(ctx, false); err != nil {
		return nil, s.fail(err)
	}
	reply := &fepb.HeartbeatReply{Visible: map[int64]int64{}, Term: s.node.Term(), FeatureLevel: level, RoomReturns: s.roomReturns.Load()}
	reply.DeadAfterMs, reply.Suspects = s.cfg.DeadAfter.Milliseconds(), s.cfg.Router.Pinged()
	s.addHints(reply)
	if s.cfg.RetentionTime != nil {
		reply.RetentionMs = s.cfg.RetentionTime().UnixMilli()
	}
	// The index is read only now, so that it has each change that was made while the backend counted as dead.
	s.node.View(func(st *meta.State) { reply.CatalogIndex, reply.ClockFsm = st.CatalogIndex(), st.Clock() })
	// An earlier leader may have had newer reports. The backend repeats them all for a new term.
	if r.Term == reply.Term || r.Term == 0 {
		if err := s.txns.ReportReplicas(ctx, be, r.Replicas); err != nil {
			return nil, s.fail(err)
		}
	}
	if r.Leaving {
		if err := s.leave(ctx, be, reply); err != nil {
			return nil, err
		}
	}
	s.node.View(func(st *meta.State) {
		for p := range r.Durable {
			if v, ok := st.PartitionVersion(p); ok {
				reply.Visible[p] = v.Visible
			}
		}
		for _, f := range st.Frontends() {
			reply.Frontends = append(reply.Frontends, f.RPCAddr)
		}
		for first, end := range st.Forgotten() {
			reply.Forgotten = append(reply.Forgotten, &fepb.IDRange{First: first, End: end})
		}
	})
	return reply, nil
}

// leave has a BE that ends for good decommissioned, or says why not yet.
func (s *Server) leave(ctx context.Context, be *meta.Backend, reply *fepb.HeartbeatReply) error {
	if be.Decommissioned {
		return nil
	}
	if why := s.cfg.Partitions.CheckDecommission(be); why != nil {
		reply.Stays = why.Error()
		return nil //nolint:nilerr // the reply has it
	}
	_, err := s.node.Propose(ctx, &meta.DecommissionBackend{ID: be.ID})
	if err == nil {
		s.log.Info("backend leaves for good and is decommissioned", "backend_id", be.ID, "host", be.Host)
	}
	return s.fail(err)
}

func versions(durable map[int64]int64) []meta.DurableVersion {
	var out []meta.DurableVersion
	for p, v := range durable {
		out = append(out, meta.DurableVersion{PartitionID: p, Version: v})
	}
	return out
}

// checkIncarnation refuses the heartbeat of an incarnation that the cluster does not count on any
// more: its process ends with this text.
func checkIncarnation(be *meta.Backend, r *fepb.HeartbeatRequest) error {
	switch {
	case be == nil:
		return doriserr.New(doriserr.StaleEpoch, "backend %d was dropped from the cluster, by DECOMMISSION or DROP", r.BackendId)
	case be.BootEpoch != r.BootEpoch:
		return doriserr.New(doriserr.StaleEpoch, "another process has registered as backend %d", r.BackendId)
	case be.Host == "":
		return doriserr.New(doriserr.StaleEpoch, "%s", be.ErrMsg)
	}
	return nil
}

// Release implements fepb.FrontendServer.
func (s *Server) Release(ctx context.Context, r *fepb.ReleaseRequest) (*fepb.ReleaseReply, error) {
	_, err := s.node.Propose(ctx, &meta.ReleaseGroups{BackendID: r.BackendId, BootEpoch: r.BootEpoch, TxnIDs: r.TxnIds})
	return &fepb.ReleaseReply{}, s.fail(err)
}

// Outcomes implements fepb.FrontendServer. A BE deletes by the answer.
func (s *Server) Outcomes(ctx context.Context, r *fepb.OutcomesRequest) (*fepb.OutcomesReply, error) {
	if err := s.current(ctx); err != nil {
		return nil, err
	}
	reply := &fepb.OutcomesReply{}
	s.node.View(func(st *meta.State) {
		reply.ClockFsm = st.Clock()
		for _, id := range r.TxnIds {
			if st.Unreconciled(id) {
				continue // what the backend has of it may be all that proves its commit
			}
			o := &fepb.Outcome{TxnId: id, Gone: st.TxnGone(id)}
			if existed, ok := r.ExistedFsm[id]; ok {
				o.Gone = st.DraftGone(id, existed)
			}
			if t := st.Txn(id); t != nil {
				o.State = int32(t.State)
				for i := range t.Partitions {
					o.Partitions = append(o.Partitions, partitionPB(&t.Partitions[i]))
				}
			}
			if r.BeforeRecovery && (o.Gone || presumed(st.Txn(id))) {
				o = &fepb.Outcome{TxnId: id, Gone: true, Partitions: txnmgr.FoundIn(st, id)}
			}
			reply.Outcomes = append(reply.Outcomes, o)
		}
	})
	return reply, nil
}

// presumed reports whether recovered metadata may have decided a transaction without knowing its commit:
// it was aborted although nobody asked, or made VISIBLE by the reconciling of some partition.
func presumed(t *txn.Txn) bool {
	return t != nil && (t.State == txn.Visible && len(t.Partitions)+len(t.Versions) == 0 ||
		t.State == txn.Aborted && (t.Reason == txn.ReasonRestart || t.Reason == txn.ReasonDown || t.Reason == txn.ReasonTimeout))
}

// GonePartitions implements fepb.FrontendServer. A BE deletes by the answer.
func (s *Server) GonePartitions(ctx context.Context, r *fepb.GonePartitionsRequest) (*fepb.GonePartitionsReply, error) {
	if err := s.current(ctx); err != nil {
		return nil, err
	}
	reply := &fepb.GonePartitionsReply{}
	s.node.View(func(st *meta.State) {
		for _, id := range r.PartitionIds {
			if st.Erased(id) {
				reply.PartitionIds = append(reply.PartitionIds, id)
			}
		}
		for _, id := range r.TableIds {
			if st.TableErased(id) {
				reply.TableIds = append(reply.TableIds, id)
			}
		}
	})
	return reply, nil
}

// GoneReplicas implements fepb.FrontendServer. A BE deletes by the answer: it is
// given like that of GonePartitions.
func (s *Server) GoneReplicas(ctx context.Context, r *fepb.GoneReplicasRequest) (*fepb.GoneReplicasReply, error) {
	if err := s.current(ctx); err != nil {
		return nil, err
	}
	reply := &fepb.GoneReplicasReply{}
	s.node.View(func(st *meta.State) {
		for _, x := range r.Replicas {
			if st.ReplicaGone(x.PartitionId, x.TabletId, x.ReplicaId) {
				reply.ReplicaIds = append(reply.ReplicaIds, x.ReplicaId)
			}
		}
	})
	return reply, nil
}

func partitionPB(p *txn.PartitionCommit) *fepb.PartitionWrite {
	out := &fepb.PartitionWrite{PartitionId: p.PartitionID, Version: p.Version}
	for i := range p.Tablets {
		t := &p.Tablets[i]
		out.Tablets = append(out.Tablets, &fepb.TabletWrite{TabletId: t.TabletID, RowsetId: t.RowsetID[:], Parts: t.Parts, Rows: t.Rows, Checksum: t.Checksum, Backends: t.Backends})
	}
	return out
}

// ReadIndex implements fepb.FrontendServer.
func (s *Server) ReadIndex(ctx context.Context, r *fepb.ReadIndexRequest) (*fepb.ReadIndexReply, error) {
	leased := false
	if r.Lease {
		leased = s.cfg.GrantLease()
	}
	index, err := s.node.ReadIndex(ctx, r.Strong)
	return &fepb.ReadIndexReply{Index: index, Term: s.node.Term(), Leased: leased}, s.fail(err)
}

// CatalogIndex implements fepb.FrontendServer.
func (s *Server) CatalogIndex(ctx context.Context, _ *fepb.CatalogIndexRequest) (*fepb.CatalogIndexReply, error) {
	if _, err := s.node.ReadIndex(ctx, false); err != nil { // a backend without a lease takes loads by this answer
		return nil, s.fail(err)
	}
	return &fepb.CatalogIndexReply{Index: meta.Read(s.node, (*meta.State).CatalogIndex)}, nil
}

// Change implements fepb.FrontendServer. Other frontends send the commands of their
// clients' statements, and register; all others have calls of their own.
func (s *Server) Change(ctx context.Context, r *fepb.ChangeRequest) (*fepb.ChangeReply, error) {
	c, err := meta.DecodeCommand(r.Command)
	if err != nil {
		return nil, s.fail(err)
	}
	switch c.(type) {
	case *meta.Statement, *meta.RegisterFrontend:
	default:
		return nil, s.fail(doriserr.New(doriserr.Unsupported, "%s is not a frontend's to ask for", meta.CommandName(c)))
	}
	res, err := s.node.Propose(share.WithUser(ctx, r.User), c)
	if err != nil {
		return nil, s.fail(err)
	}
	b, err := meta.EncodeResult(res)
	if err != nil {
		return nil, doriserr.Wrap(doriserr.Unknown, err, "cannot send the outcome of %s", meta.CommandName(c))
	}
	return &fepb.ChangeReply{Result: b}, nil
}

// StateHash implements fepb.FrontendServer.
func (s *Server) StateHash(_ context.Context, r *fepb.StateHashRequest) (*fepb.StateHashReply, error) {
	if len(r.Most) > 0 {
		s.node.HashOfMost(r.Index, r.Most)
	}
	index, sum := s.node.StateHash()
	return &fepb.StateHashReply{Index: index, Hash: sum}, nil
}
