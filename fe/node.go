package fe

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/direct"
	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/fe/admin"
	"dorisgo/fe/autotable"
	"dorisgo/fe/backends"
	"dorisgo/fe/backup"
	"dorisgo/fe/capacity"
	"dorisgo/fe/cluster"
	"dorisgo/fe/cooling"
	"dorisgo/fe/dispatch"
	"dorisgo/fe/exec"
	"dorisgo/fe/fitness"
	"dorisgo/fe/flight"
	"dorisgo/fe/history"
	feiceberg "dorisgo/fe/iceberg"
	"dorisgo/fe/locks"
	"dorisgo/fe/member"
	"dorisgo/fe/mysql"
	"dorisgo/fe/partitions"
	"dorisgo/fe/purge"
	"dorisgo/fe/reports"
	"dorisgo/fe/retention"
	"dorisgo/fe/routineload"
	ferpc "dorisgo/fe/rpc"
	"dorisgo/fe/show"
	"dorisgo/fe/tabletsched"
	"dorisgo/fe/upkeep"
	"dorisgo/fe/wallclock"
	"dorisgo/internal/audit"
	"dorisgo/internal/autoid"
	"dorisgo/internal/health"
	"dorisgo/internal/httpport"
	"dorisgo/internal/machine"
	"dorisgo/internal/origin"
	"dorisgo/internal/s3serve"
	"dorisgo/internal/tcp"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/raftfsm"
	"dorisgo/router"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/txnmgr"
)

// Config is what a Node is started with.
type Config struct {
	// Raft is the configuration of the member; Find, Self, Fatal and Logger are
	// filled in.
	Raft raftfsm.Config
	Place
	// Seeds are addresses (host:rpc_port) of the cluster's frontends, Expected how many
	// found it together; Observer is one that does not vote.
	Seeds    []string
	Expected int
	Observer bool
	// Site has the keys zone and machine.
	Site *fepb.Site

	// TLS serves HTTPS; nil serves none.
	TLS     *tls.Config
	Origins origin.Rules
	// RootPassword is initial_root_password.
	RootPassword string

	Protocol mysql.Options
	Settings admin.Settings
	Limits   func() admin.Limits
	// MetadataLimit is capacity.Guard.Limit; nil is no limit.
	MetadataLimit func(memory int64) int64
	// ClusterConfig are the keys of this node's configuration that the whole cluster
	// shares. They count when the cluster is founded; later the log has them.
	ClusterConfig map[string]string
	// Scheduler gives the bounds of repairs; nil means the defaults.
	Scheduler func() tabletsched.Limits
	// CheckHours are the hours of the day from which and until which replicas are
	// compared; nil is never.
	CheckHours func() (start, end int)
	// PollEvery is the pause between polls of the replicas, 1 s by default.
	PollEvery time.Duration
	// CompareEvery is the pause between comparisons of the frontends' metadata, an hour by
	// default.
	CompareEvery time.Duration
	// HistoryEvery is how often the leader looks for partitions to copy into the histories of views; 0 is a second.
	HistoryEvery time.Duration
	// LevelAfter is how long all nodes must know a feature level before the cluster uses
	// it, ten minutes by default.
	LevelAfter time.Duration
	// BeforeRewriteStep is txnmgr.Rewriter.Before.
	BeforeRewriteStep func(context.Context, meta.RewriteStep)
	// Heartbeat is the pause between polls of heartbeats, DeadAfter the
	// silence after which a BE counts as dead.
	Heartbeat, DeadAfter time.Duration
	// RedirectPolicy is streamload_redirect_policy, by which scans are routed too; nil is none.
	RedirectPolicy func() string
	// KafkaBrokers is kafka_broker_white_list.
	KafkaBrokers string
	// TxnMemory is txnmgr.Config.Memory; 0 is a quarter of the machine's.
	TxnMemory int64
	// ProbedFS stands in for the disk if Raft.InMemory is set; nil is one that is never slow.
	ProbedFS vfs.FS
	// NewHTTP makes the HTTP handler over the node.
	NewHTTP func(n *Node) http.Handler
}

// Node is one incarnation of a frontend.
type Node struct {
	cfg   Config
	log   *slog.Logger
	Raft  *raftfsm.Node
	Exec  *exec.Server
	Admin *admin.Server
	MySQL *mysql.Server
	// Flight is nil without a listener.
	Flight    *flight.Server
	Backends  *backends.Backends
	Reports   *reports.Store
	Retention *retention.Keeper
	Histories *history.Keeper
	Quotas    *capacity.Quotas

	audit        *audit.Events
	catalog      *access.Catalog
	facts        *cluster.Facts
	dispatch     *dispatch.Dispatcher
	show         *show.Server
	members      atomic.Pointer[member.Members]
	txns         *txnmgr.Manager
	sched        *tabletsched.Scheduler
	timings      *timings
	autoTables   *autotable.Maker
	refusals     *direct.Refusals
	tinyWrites   atomic.Pointer[backendTurn]
	capacity     *capacity.Guard
	checker      *tabletsched.Checker
	partitions   *partitions.Maker
	cooler       *cooling.Cooler
	rpc          *ferpc.Server
	grpc         *peer.Server
	http         *http.Server
	front        *health.Front
	changer      *changer
	locks        *locks.Table
	guard        *priv.Guard
	router       router.Router
	health       *backends.Health
	fitness      *fitness.Monitor
	nextFollower atomic.Uint64 // of the followers that are handed Stream Loads
	readiness    *readiness
	outage       *outage
	s3           *s3serve.Server
	iceberg      atomic.Pointer[feiceberg.Catalog] // from when HTTP opens

	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup
	failed chan error
	// rootPasswordApplied is closed when applyRootPassword has ended.
	rootPasswordApplied chan struct{}
	// belowFloor names a node that keeps the metadata below the floor, and is nil if none does.
	belowFloor atomic.Pointer[string]
	// abortStart ends the start, which may wait for others.
	abortStart context.CancelCauseFunc
}

// Start opens the metadata, waits until this FE can answer, and serves. ctx
// bounds the start alone. On an error nothing stays open.
func Start(ctx context.Context, cfg Config) (*Node, error) {
	cfg.Heartbeat = cmp.Or(max(cfg.Heartbeat, 0), time.Second)
	if cfg.Scheduler == nil {
		cfg.Scheduler = tabletsched.DefaultLimits
	}
	cfg.CompareEvery = cmp.Or(max(cfg.CompareEvery, 0), time.Hour)
	cfg.LevelAfter = cmp.Or(max(cfg.LevelAfter, 0), 10*time.Minute)
	cfg.DeadAfter = cmp.Or(max(cfg.DeadAfter, 0), 5*time.Second)
	n := &Node{cfg: cfg, log: cfg.Logger, failed: make(chan error, 1), rootPasswordApplied: make(chan struct{}), front: health.New()}
	n.audit = audit.EventsOf(cfg.Audit, func(user string) bool { return keyCatalog{n.Raft}.User(user) != nil })
	n.ctx, n.cancel = context.WithCancel(context.Background())
	ctx, n.abortStart = context.WithCancelCause(ctx)
	defer n.abortStart(nil)
	if err := n.start(ctx); err != nil {
		if why := context.Cause(ctx); why != nil && !errors.Is(why, ctx.Err()) {
			err = why
		}
		return nil, errors.Join(err, n.close())
	}
	return n, nil
}

func (n *Node) start(ctx context.Context) (err error) {
	n.serveHTTP()
	n.front.While("this frontend is reading its metadata")
	rc := n.cfg.Raft
	known := make(chan struct{}) // closed when the members can be asked
	rc.Admit = func(ctx context.Context) error {
		select {
		case <-known:
			return n.members.Load().Admit(ctx)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	rc.Find, rc.AskLeader, rc.Missing, rc.Self, rc.Logger, rc.Fatal = n.find, n.askLeader, n.missing, n.cfg.Pool.Self(), n.log, n.raftFailed
	rc.ClusterConfig, rc.FeatureLevel, rc.ConfFile, rc.AwaitBackend = n.cfg.ClusterConfig, meta.FeatureLevel, n.cfg.ConfFile, true
	rc.AskLease, rc.AskBackends = n.askLease, n.askBackends
	rc.Self.SetZone(n.cfg.Site.GetZone())
	n.capacity = n.newGuard()
	rc.Reserve = n.capacity.Reserve
	if n.Raft, err = raftfsm.Open(rc); err != nil {
		return fmt.Errorf("cannot open the metadata: %w", err)
	}
	rc.Self.OnNewerEpoch(n.seenNewerEpoch)
	members := member.New(member.Config{
		Node: n.Raft, Dial: n.cfg.Pool.Membership, Self: n.self(), Seeds: n.cfg.Seeds, Expected: max(n.cfg.Expected, 1), Health: n.exchangeHealth,
		Heard: n.cfg.Heard, ListenFirst: n.cfg.ListenFirst, NewCluster: n.cfg.NewCluster, FlightPort: tcp.Port(n.cfg.Flight), Site: n.cfg.Site, Logger: n.log,
	})
	n.members.Store(members)
	close(known)
	n.wire(members)
	n.wg.Go(n.lead)
	// The others ask for this frontend while it looks for a cluster. Clients learn at once
	// that they have to go elsewhere.
	n.run("gRPC", func() error { return n.grpc.Serve(n.cfg.RPC) })
	n.openHTTP()
	n.run("MySQL", func() error { return n.MySQL.Serve(n.cfg.MySQL) })
	if n.Flight != nil {
		n.run("Arrow Flight SQL", func() error { return n.Flight.Serve(n.cfg.Flight) })
	}
	n.run("membership", func() error { return members.Run(n.ctx) })
	n.wg.Go(n.followHints)
	n.wg.Go(func() { n.locks.Run(n.ctx) })
	n.wg.Go(func() { n.health.Run(n.ctx) })
	n.wg.Go(func() { n.rpc.KeepFeed(n.ctx) })
	if err := members.Enter(ctx); err != nil {
		return err
	}
	if err := n.join(ctx); err != nil {
		return err
	}
	if err := n.awaitFloor(ctx); err != nil {
		return err
	}
	if err := n.register(ctx); err != nil {
		return err
	}
	n.migrateViews(ctx)
	n.wg.Go(n.applyRootPassword)
	if isNew := len(meta.Read(n.Raft, (*meta.State).Backends)) == 0; isNew {
		n.AwaitRootPassword(ctx)
	}
	n.compareConfig()
	n.wg.Go(func() { n.cooler.RecordDirectory(n.ctx, n.Raft.CatalogChanged) })
	n.readiness.joined.Store(true)
	n.outage.forget()
	n.wg.Go(func() { n.fitness.Run(n.ctx) })
	n.wg.Go(func() { n.readiness.watch(n.ctx, n.MySQL.Dismiss, n.log) })
	return nil
}

// seenNewerEpoch stops a leader whose directory is from before a recovery that another node has seen.
func (n *Node) seenNewerEpoch(epoch uint64) {
	if n.Raft.IsLeader() {
		n.Raft.WentBack(fmt.Sprintf("another node has seen meta epoch %d, which the frontend lacks", epoch), "--after-epoch", strconv.FormatUint(epoch, 10))
	}
}

// self is what the cluster knows of this FE, before it has registered in this incarnation.
func (n *Node) self() meta.Frontend {
	cfg := n.cfg
	return meta.Frontend{
		ID: n.Raft.ID(), Host: cfg.Host, RaftAddr: cfg.RaftAddr, RPCAddr: net.JoinHostPort(cfg.Host, strconv.Itoa(cfg.RPCPort)),
		HTTPPort: tcp.Port(cfg.HTTP), MySQL: tcp.Port(cfg.MySQL), Version: cfg.Version, FeatureLevel: meta.FeatureLevel, Observer: cfg.Observer,
	}
}

// find names the raft addresses of a member. raft may ask before anybody knows.
func (n *Node) find(id string) []string {
	if m := n.members.Load(); m != nil {
		return m.Find(id)
	}
	return nil
}

// missing says which frontends have to start for one to lead.
func (n *Node) missing() string {
	if m := n.members.Load(); m != nil {
		return m.Missing()
	}
	return ""
}

func (n *Node) wire(members *member.Members) {
	cfg := n.cfg
	n.Backends = backends.New(cfg.Pool)
	n.Backends.Health = n.healthOf
	n.Reports = reports.New(n.Raft)
	n.Reports.MayRunJob = func(b *meta.Backend) bool { return n.router.Health().MayRunJob(b) }
	n.timings = &timings{queryTimes: queryTimes.Quantiles(), steps: commitSteps.HistogramVec(0.00025, 2, 16), logWrites: logTimes.Quantiles()}
	n.txns = txnmgr.New(txnmgr.Config{
		Node: n.Raft, Orders: n.Backends, Seal: n.Backends.Seal, Zone: cfg.Site.GetZone(), Memory: cmp.Or(cfg.TxnMemory, machine.Memory()/4), Logger: n.log, Observe: n.timings.observeStep,
		ProposeAndBegin: n.Raft.ProposeAndBegin,
	})
	hours := cfg.CheckHours
	if hours == nil {
		hours = func() (start, end int) { return 0, 0 }
	}
	n.health = n.newHealth()
	n.refusals = direct.NewRefusals(n.log)
	n.fitness = n.newFitness()
	n.checker = tabletsched.NewChecker(tabletsched.CheckConfig{Node: n.Raft, Orders: n.Backends, Router: &n.router, Logger: n.log, Hours: hours})
	n.sched = tabletsched.New(tabletsched.Config{
		Node: n.Raft, Orders: n.Backends, Cloned: n.txns.Cloned, Logger: n.log, Limits: cfg.Scheduler, Beats: n.Reports.LastBeats, Report: n.Reports.Replica,
		Router: &n.router, Every: cfg.PollEvery,
	})
	n.changer = &changer{node: n.Raft, leader: peer.NewLeader(cfg.Pool, nil), leaderAddr: members.LeaderAddr, self: n.registration()}
	n.changer.leader.Find = members.Addrs
	var variables map[string]string
	if cfg.Protocol.TLS != nil {
		variables = map[string]string{"have_ssl": "YES", "have_openssl": "YES"}
	}
	ids, backups := &autoid.Filler{Take: n.takeIDs}, &backup.Jobs{Node: n.Raft, Router: &n.router, Beats: n.Reports.Beats, Reserve: n.capacity.Reserve, TakeIDs: n.takeIDs, Dial: n.Backends.Dial, Logger: n.log, Every: cfg.Heartbeat}
	backups.Migrate = n.migrateSaved
	routines := &routineload.Jobs{Node: n.Raft, Dial: n.Backends.Dial, WhiteList: cfg.KafkaBrokers, Router: &n.router, Logger: n.log}
	n.catalog = &access.Catalog{Node: n.Raft, Leased: n.Raft.HasCatalogLease, SchemaTable: show.SchemaTable, Variables: variables, Logger: n.log}
	backups.Zone = n.catalog.Zone
	env := upkeep.Env{Catalog: n.catalog, Changer: n.changer, Reports: n.Reports, Limits: func() upkeep.Limits { return cfg.Limits().Limits }, Logger: n.log}
	n.partitions = partitions.New(env, func(id int64) bool { return !n.router.Health().HasRoom(id) })
	n.Retention = &retention.Keeper{Env: env, Backends: n.Backends, Clock: &wallclock.Clock{Node: n.Raft, Logger: n.log}, AddDue: n.partitions.AddDue}
	n.Histories = &history.Keeper{Env: env, Place: n.partitions.Place, Every: cmp.Or(cfg.HistoryEvery, time.Second)}
	n.Quotas = &capacity.Quotas{Env: env, Backends: n.Backends}
	n.rpc = ferpc.New(ferpc.Config{
		Node: n.Raft, Log: n.Raft, Txns: n.txns, Reports: n.Reports, Partitions: n.partitions, Router: &n.router, Logger: n.log, LeaderAddr: members.LeaderAddr,
		NoteWriter: n.sched.NoteWriter, GrantLease: n.Raft.GrantLease, Unfit: n.fitness.Unfit, NoteStart: n.fitness.NoteStart, RetentionTime: n.Retention.Clock.Believed,
		Zone: cfg.Site.GetZone(), DeadAfter: cfg.DeadAfter, Full: func(b reports.Beat) bool { return b.Full(cfg.Scheduler().HighWatermark) },
	})
	n.grpc = peer.NewServer(cfg.Pool.Self())
	n.rpc.Offer(n.grpc, server{n.rpc, n})
	members.Offer(n.grpc)
	n.s3 = s3serve.New(s3serve.Options{Store: objects{n}, Catalog: keyCatalog{n.Raft}, Secrets: cfg.Pool.Self().TicketKeys, Refused: n.audit.Login, Logger: n.log})
	s3serve.Offer(n.grpc, ownObjects{n})
	n.facts = &cluster.Facts{
		Catalog: n.catalog, ID: n.Raft.ID(), Host: cfg.Host, Members: members, Frontends: otherFrontends{n},
		Reports: n.Reports, Repairs: n.sched, Checks: checks{n}, LowOnSpace: n.Raft.LowOnSpace, Full: n.router.Full, Metadata: n.capacity.Usage,
		Router: &n.router, Faults: func() []backends.Fault { return slices.Concat(n.fitness.Faults(), n.health.Faults()) },
		SenderNotices: n.fitness.SenderNotices,
	}
	n.dispatch = &dispatch.Dispatcher{
		Catalog: n.catalog, Cluster: n.facts, Backends: n.Backends, Router: &n.router, IDs: ids, Zone: cfg.Site.GetZone(), Logger: n.log,
		Leader: func() peer.Caller { return n.changer.toLeader() }, Self: cfg.Pool.Self(), Unfit: n.fitness.Outdone,
	}
	n.cooler = &cooling.Cooler{
		Router: &n.router, Node: n.Raft, Backends: n.Backends, Checker: n.checker, Report: n.Reports.Replica, Logger: n.log, Every: 5 * cmp.Or(cfg.PollEvery, time.Second),
		Self: meta.SetDirectory{Frontend: n.Raft.ID(), Directory: machine.Fingerprint(cfg.Raft.Dir, cfg.Host)}, Change: n.changer.Change, Past: n.catalog.Past,
	}
	n.show = &show.Server{
		Catalog: n.catalog, Cluster: n.facts, Backends: n.Backends, Backups: backups, Routines: routines, LastID: ids.Last, Settings: cfg.Settings,
		Retention: n.Retention, Histories: n.Histories, Cooler: n.cooler, Limits: env.Limits,
	}
	n.Admin = &admin.Server{
		Catalog: n.catalog, Cluster: n.facts, Changer: n.changer, Backends: n.Backends, Backups: backups, Routines: routines, Settings: cfg.Settings,
		Limits: cfg.Limits, AwaitAcknowledged: n.dispatch.AwaitAcknowledged, UseResource: n.cooler.Use, ClaimResource: n.cooler.Claim, Logger: n.log,
		Partitions: n.partitions, Histories: n.Histories, Clock: n.Retention.Clock, RecordCounted: n.Retention.RecordCounted, Stopping: n.router.Stopping,
		Purger: &purge.Purger{View: n.catalog.View, Call: n.Backends.Purge, Logger: n.log},
		Abort: func(ctx context.Context, c *meta.FinishTwoPhase) error {
			_, err := n.txns.Finish(ctx, c, 0)
			return err
		},
	}
	n.locks = locks.New(locks.Config{
		Frontend: n.Raft.ID(), View: n.Raft.View, Change: n.changer.Change, Logger: n.log,
		CatchUp: func(ctx context.Context) error { return n.Raft.CatchUp(ctx, true) },
		Kill:    func(connection uint32) { n.MySQL.Kill(connection, false) },
	})
	n.guard = &priv.Guard{User: func(name string) *meta.User { return n.catalog.Snapshot().User(name) }, Report: n.reportLogin, Rules: cfg.Origins, ToolFlags: toolFlags(cfg.MySQL), Logger: n.log}
	n.Exec = exec.New(exec.Config{
		Catalog: n.catalog, Cluster: n.facts, Dispatch: n.dispatch, Show: n.show, Admin: n.Admin,
		IDs: ids, Locks: n.locks, Guard: n.guard, Limits: cfg.Limits, Audit: cfg.Audit, Queried: n.timings.queried, Logger: n.log,
	})
	cfg.Protocol.Number, cfg.Protocol.Version, cfg.Protocol.Allowance = n.number, n.catalog.Version, n.Exec.Allowance
	n.readiness = &readiness{leaderless: n.Raft.Leaderless, waits: n.waits, missing: n.missing, unfit: n.fitness.Unfit}
	n.readiness.awaitsBackend.Store(cfg.AwaitsBackend)
	cfg.Protocol.Audit = n.audit
	n.outage = newOutage(n)
	n.MySQL = mysql.New(loginGate{n.Exec, n.readiness, n.outage}, cfg.Protocol)
	n.facts.Processes = n.MySQL
	n.facts.Leaderless = func() bool { return n.Raft.Leader() == "" && n.missing() != "" }
	n.autoTables = autotable.New(n.Raft.View, n.changer.Change, n.MySQL, func() autotable.Limits { return cfg.Limits().Auto })
	n.Flight = n.newFlight()
}

// newGuard returns the guard of metadata_memory_limit. The guard uses the rest of the node only after wire.
func (n *Node) newGuard() *capacity.Guard {
	g := &capacity.Guard{View: func(f func(*meta.State)) { n.Raft.View(f) }, Limit: n.cfg.MetadataLimit}
	if g.Limit == nil {
		g.Limit = func(int64) int64 { return 0 }
	}
	own := machine.Memory()
	g.Memory = func() (frontend, backend int64) {
		for _, b := range n.Reports.LastBeats() {
			if b.MemoryLimit > 0 && (backend == 0 || b.MemoryLimit < backend) {
				backend = b.MemoryLimit
			}
		}
		return own, backend
	}
	return g
}

// checks gives statements the comparison of replicas.
type checks struct{ n *Node }

// Start implements cluster.Checks.
func (c checks) Start(tablets []int64) {
	c.n.wg.Go(func() {
		for _, id := range tablets {
			if done, err := c.n.checker.Check(c.n.ctx, id); err != nil {
				c.n.log.Warn("cannot compare the replicas of a tablet", "tablet_id", id, "err", err)
			} else {
				c.n.log.Info("the replicas of a tablet were compared", "tablet_id", id, "version", done.Version, "differ", done.Differ)
			}
		}
	})
}

// Last implements cluster.Checks.
func (c checks) Last(tabletID int64) (at time.Time, version int64, ok bool) {
	l, ok := c.n.checker.Last(tabletID)
	return l.At, l.Version, ok && c.n.Raft.IsLeader()
}

// compareConfig says which keys this node's configuration sets to no effect: a new leader must
// not bring back what ADMIN SET has changed.
func (n *Node) compareConfig() {
	if keys := differing(n.cfg.ClusterConfig, meta.Read(n.Raft, (*meta.State).Config)); len(keys) > 0 {
		n.log.Warn("fe.conf differs from the settings of the cluster, which count: change them with ADMIN SET FRONTEND CONFIG", "keys", keys)
	}
}

// differing are the keys of own that the cluster has other values for.
func differing(own, cluster map[string]string) (keys []string) {
	for key, value := range own {
		if cluster[key] != value {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// register waits until the cluster knows this FE, which also proves that a leader
// is there and that this FE has caught up with it.
func (n *Node) register(ctx context.Context) error {
	err := n.changer.register(ctx)
	if doriserr.Is(err, doriserr.NotAdmitted) && n.registered() != nil {
		// The disk is full: queries continue, and an exit would make no room.
		n.log.Warn("this frontend serves as it was last registered", "err", err)
		return nil
	}
	if doriserr.Is(err, doriserr.StaleEpoch) {
		return n.Raft.Lost("the log knows of a later start than identity.json does, unless another process runs on a copy of the directory")
	}
	if err != nil {
		return fmt.Errorf("this frontend could not join its cluster: %w", err)
	}
	return nil
}

// number is this FE's in connection ids.
func (n *Node) number() uint8 {
	if f := n.registered(); f != nil {
		return f.Number
	}
	return 0
}

// registration is how this FE makes itself known.
func (n *Node) registration() *meta.RegisterFrontend {
	c := &meta.RegisterFrontend{Frontend: n.self()}
	c.Frontend.BootEpoch = n.Raft.BootEpoch()
	_, _ = rand.Read(c.RequestID[:]) // never fails: package crypto/rand ends the process instead
	return c
}

// join waits until this FE knows its cluster, which the first leader names: before that other nodes would be refused.
func (n *Node) join(ctx context.Context) error {
	for {
		changed := n.Raft.CatalogChanged()
		if meta.Read(n.Raft, (*meta.State).ClusterID) != "" {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("this frontend has not heard which cluster it belongs to: %w", ctx.Err())
		}
	}
}

// registered is this FE as the cluster knows it, or nil if the cluster has not heard of it.
func (n *Node) registered() *meta.Frontend {
	return meta.Read(n.Raft, func(st *meta.State) *meta.Frontend { return st.Frontend(n.Raft.ID()) })
}

// serveHTTP answers probes from the start on; everybody else waits for openHTTP.
func (n *Node) serveHTTP() {
	n.http = httpport.NewServer(n.ctx, n.front, nil, n.log)
	n.http.ReadTimeout = time.Minute
	for what, l := range map[string]net.Listener{"HTTP": n.cfg.HTTP, "HTTPS": n.cfg.HTTPS} {
		if l != nil {
			port := &httpport.Port{Listener: l, TLS: n.cfg.TLS, OnlyTLS: l == n.cfg.HTTPS}
			n.run(what, func() error { return port.Serve(n.http) })
		}
	}
}

// openHTTP answers clients, but only with refusals until this FE belongs to its cluster.
func (n *Node) openHTTP() {
	n.front.Ask(func() error {
		_, err := frontend{n}.Health(n.ctx)
		return err
	})
	if n.cfg.NewHTTP != nil {
		n.front.Open(n.onceJoined(n.cfg.NewHTTP(n)))
	}
}

// notJoined has the fields of an API's reply and those of a Stream Load's, because clients parse
// the body before they look at the HTTP status.
const notJoined = `{"msg":"Server is not ready","code":503,"data":"this frontend has not joined its cluster yet","count":0,` +
	`"Status":"Fail","Message":"this frontend has not joined its cluster yet"}`

func (n *Node) onceJoined(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isPage := r.URL.Path == "/" || strings.HasPrefix(r.URL.Path, "/ui/") // which then shows only the outage
		if n.readiness.joined.Load() || r.URL.Path == "/api/health" || isPage {
			h.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Retry-After", "1")
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, notJoined) // a client that is gone needs no answer
	})
}

// run owns a goroutine whose failure ends the node.
func (n *Node) run(what string, f func() error) {
	n.wg.Go(func() {
		if err := f(); err != nil && n.ctx.Err() == nil {
			n.fail(fmt.Errorf("%s: %w", what, err))
		}
	})
}

// raftFailed ends the process if the log's disk has failed, as a backend's storage does. Otherwise it begins an orderly stop.
func (n *Node) raftFailed(err error) {
	if errors.Is(err, raftfsm.ErrStore) && !n.cfg.Raft.InMemory {
		fmt.Fprintf(os.Stderr, "FATAL: meta_dir %s: %s\n", n.cfg.Raft.Dir, err)
		os.Exit(3)
	}
	n.fail(err)
}

func (n *Node) fail(err error) {
	n.abortStart(err)
	select {
	case n.failed <- err:
	default:
	}
}

// Failed gives the error that makes the node unfit to continue: the process stops.
func (n *Node) Failed() <-chan error { return n.failed }

// StopClients gives leadership to another frontend, lets running statements end and
// closes the clients' connections; ctx bounds the wait. The rest of the node continues,
// so that a BE in the same process can commit what it has.
func (n *Node) StopClients(ctx context.Context) error {
	n.readiness.stopping.Store(true)
	if err := n.Raft.HandOver(ctx); err != nil {
		n.log.Warn("cannot transfer leadership: the other frontends elect a leader", "err", err)
	}
	var errs []error
	var flights sync.WaitGroup
	defer flights.Wait()
	if n.Flight != nil {
		flights.Go(func() { n.Flight.Stop(ctx) })
	}
	if err := n.MySQL.Stop(ctx); err != nil {
		errs = append(errs, fmt.Errorf("MySQL: %w", err))
	}
	n.s3.Stop()
	if n.http != nil {
		if err := n.http.Shutdown(ctx); err != nil {
			errs = append(errs, fmt.Errorf("HTTP: %w", err), n.http.Close())
		}
	}
	return errors.Join(errs...)
}

// Stop ends the node; ctx bounds the wait for clients.
func (n *Node) Stop(ctx context.Context) error {
	return errors.Join(n.StopClients(ctx), n.close())
}

func (n *Node) close() error {
	n.cancel()
	var errs []error
	if n.MySQL != nil {
		// The bounded stop came before; with a cancelled context this one only closes what is left.
		_ = n.MySQL.Stop(n.ctx)
		if n.Flight != nil {
			n.Flight.Stop(n.ctx)
		}
		errs = append(errs, n.Exec.Close())
	}
	if n.http != nil {
		errs = append(errs, n.http.Close())
	}
	if n.grpc != nil {
		n.grpc.Stop()
	}
	if n.Raft != nil {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		errs = append(errs, n.Raft.Close(ctx))
	}
	n.wg.Wait()
	return errors.Join(errs...)
}

func fmtID(id int64) string { return strconv.FormatInt(id, 10) }
