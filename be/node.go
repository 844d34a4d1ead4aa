package be

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/be/backup"
	"dorisgo/be/catalog"
	"dorisgo/be/directwrite"
	behttp "dorisgo/be/http"
	"dorisgo/be/inflight"
	"dorisgo/be/ingest"
	"dorisgo/be/kafka"
	bemetrics "dorisgo/be/metrics"
	"dorisgo/be/pins"
	berpc "dorisgo/be/rpc"
	"dorisgo/be/sink"
	"dorisgo/be/streamload"
	"dorisgo/be/write"
	"dorisgo/conf"
	"dorisgo/direct"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/groupcommit/wal"
	"dorisgo/internal/audit"
	"dorisgo/internal/egress"
	"dorisgo/internal/health"
	"dorisgo/internal/httpport"
	"dorisgo/internal/migrate"
	"dorisgo/internal/origin"
	"dorisgo/internal/pulse"
	"dorisgo/internal/retry"
	"dorisgo/internal/share"
	"dorisgo/internal/tcp"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/query/exec"
	"dorisgo/query/exec/summary"
	"dorisgo/query/files"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/outside"
	"dorisgo/rpc/peer"
	"dorisgo/storage"
	"dorisgo/storage/cold"
	"dorisgo/storage/disk"
	"dorisgo/storage/export"
	"dorisgo/storage/rowfile"
)

// Config is what a Node is started with.
type Config struct {
	// FS is the disk of roots and WALs; Parquet files need the real one.
	FS vfs.FS
	// Roots are the storage roots, WALDirs the directories of the WAL.
	Roots, WALDirs []string
	Place
	// MinLevel is the floor; 0 is meta.MinLevel. Tests stand in for other builds by it.
	MinLevel uint32

	WAL         wal.Options
	Groups      groupcommit.Options
	Storage     storage.Options
	Duck        duck.Options
	FlushMemory int64
	LoadMemory  int64
	// ScanCache is the size of the cache of scans in bytes; 0 is its default.
	ScanCache int64
	// MemoryLimit is mem_limit in bytes, which bounds the metadata; 0 if it is not known.
	MemoryLimit int64
	// EagerSummaries is summary.Store.Eager.
	EagerSummaries bool
	// NoQueries leaves DuckDB out, which cannot read a simulated FS. The node still takes loads and reads by key.
	NoQueries bool
	// QueryStandIn may answer the queries that need DuckDB.
	QueryStandIn exec.StandIn
	// BlockBytes makes the blocks of large loads smaller than their defaults; 0 does not.
	BlockBytes int64
	// KafkaBatchBytes is kafka.Service.BatchMemory.
	KafkaBatchBytes int64
	// MaxRowBytes is the largest row that a write may make; nil for no limit.
	MaxRowBytes func() int
	// QueueTimeout bounds a statement's wait for a slot; nil means unbounded.
	QueueTimeout func() time.Duration
	// SpillLimit bounds what queries spill to Duck.TempDir, in bytes; 0 leaves it to DuckDB.
	SpillLimit int64
	// ResultFiles is how many bytes of results may wait in files in Duck.TempDir for
	// their clients; nil is none.
	ResultFiles func() int64
	Heartbeat   time.Duration
	// WaitGroups is wait_internal_group_commit_finish; nil is false.
	WaitGroups func() bool
	// UserFiles is user_files_secure_path.
	UserFiles string
	// PodIdentity is enable_s3_pod_identity.
	PodIdentity bool
	// Loads has the limits and the memory of the load pipeline; the node fills in the rest.
	Loads ingest.Config
	// ErrorLogRetention is how long filtered rows are kept for ErrorURL, SpoolLimit bounds the
	// bodies that wait in files. Both need the real file system: without them there are no
	// error logs and no loads of Parquet.
	ErrorLogRetention time.Duration
	SpoolLimit        func() int64
	// LoadRecords is how many finished loads are remembered while RecordLoads says so, or is nil.
	LoadRecords int
	RecordLoads func() bool
	// Pins bounds the files that outside readers keep; nil is the keys' defaults.
	Pins func() pins.Limits
	// TLS serves HTTPS on Place.HTTP; nil serves none. HTTPS refuses plain HTTP there.
	TLS     *tls.Config
	HTTPS   bool
	Origins origin.Rules
	// FlightTLS is nil if Place.Flight speaks no TLS. Clients are sent to PublicHost and
	// FlightProxyPort, if they are set, instead of to that listener.
	FlightTLS       *tls.Config
	PublicHost      string
	FlightProxyPort int
	// Site has the keys zone and machine.
	Site *fepb.Site
	// CPUTime is what the process has used so far, divided by its processors. If it is nil, the backend is never busy.
	CPUTime func() time.Duration
	// DialKafka reaches the brokers of Routine Load, and DialS3 the buckets; nil is the network.
	DialKafka, DialS3 kafka.DialFunc
	// NewHTTP makes what answers on Place.HTTP, by Node.Handler.
	NewHTTP func(n *Node) http.Handler
}

// Node is one incarnation of a backend, from its registration to its stop.
type Node struct {
	cfg     Config
	log     *slog.Logger
	ID      int64
	Epoch   uint64
	Catalog *catalog.Catalog
	Engine  *storage.Engine
	WALs    *wal.Manager
	Groups  *groupcommit.Manager
	Metrics *bemetrics.Metrics
	Sink    *sink.Sink
	Pins    *pins.Registry

	// The stages of loads (ingest.go).
	Resolver *write.Resolver
	Writer   *write.Writer
	Pipeline *ingest.Pipeline
	History  *ingest.History
	loads    *write.Service

	// Expressions evaluates the expressions of loads.
	Expressions *exec.Expressions

	audit        *audit.Events
	queries      *duck.DB
	exporter     *export.Exporter
	policies     *policies
	buckets      buckets
	files        *files.Service
	executor     *exec.Executor
	rpc          *peer.Server
	http         *http.Server
	directWrites *directwrite.Service
	refusals     *direct.Refusals
	created      time.Time
	kafka        *kafka.Service
	s3           http.Handler
	flight       *outside.Server
	front        *health.Front
	identity     identity
	// term is that of the leader that registered this incarnation.
	term uint64
	// level is the cluster's feature level at that time.
	level uint32
	// lostWrites says that the storage lacks something that it had reported as durable.
	lostWrites bool
	// counted is the boot epoch that the directories have advanced to.
	counted atomic.Uint64
	// roomReturns is fepb.HeartbeatReply.RoomReturns of the last heartbeat.
	roomReturns atomic.Uint64
	// failures are what findFailures last found.
	failures atomic.Pointer[fepb.Findings]
	// vitals are what watchVitals last found.
	vitals atomic.Pointer[bepb.Vitals]
	// lastReply is the leader's last answer to a heartbeat, and answered its time.
	lastReply atomic.Pointer[fepb.HeartbeatReply]
	answered  atomic.Pointer[time.Time]
	forwarder forwarder
	// pulse counts loads and commits for the web page.
	pulse pulse.Tables
	// placed is read through placement.
	placed placement
	// inflight are loads of FEs, which are admitted until Stop begins, requests the HTTP
	// requests under way.
	inflight, requests inflight.Counter
	// localQueries are those of an FE in this process.
	localQueries inflight.Counter
	// stopping ends when Stop begins.
	stopping  context.Context
	beginStop context.CancelFunc
	catchUp   catchUp
	leaving   leaving
	orphans   orphans
	logMarks  logMarks
	doubts    doubts

	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup
	failed chan error
}

// Start opens the directories, registers with the FE and serves. ctx bounds the
// start alone. On an error nothing stays open.
func Start(ctx context.Context, cfg Config) (*Node, error) {
	n := newNode(cfg)
	n.serveHTTP()
	err := n.openEngines()
	if err == nil {
		err = n.begin(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, n.close())
	}
	return n, nil
}

func newNode(cfg Config) *Node {
	cfg.FS = cmp.Or(cfg.FS, vfs.Default)
	cfg.Heartbeat = cmp.Or(max(cfg.Heartbeat, 0), time.Second)
	cfg.Duck.MaxConcurrent = cmp.Or(max(cfg.Duck.MaxConcurrent, 0), 8) // the statements that are coordinated here at the same time
	cfg.MinLevel = cmp.Or(cfg.MinLevel, meta.MinLevel)
	cfg.BlockBytes = cmp.Or(max(cfg.BlockBytes, 0), math.MaxInt32)
	if cfg.Pins == nil {
		cfg.Pins = pinLimits(conf.DefaultBE())
	}
	if cfg.WaitGroups == nil {
		cfg.WaitGroups = func() bool { return false }
	}
	if cfg.DialKafka == nil {
		cfg.DialKafka = egress.Dialer(0).DialContext
	}
	n := &Node{cfg: cfg, log: quiet(cfg.Logger), Catalog: catalog.New(), leaving: leaving{left: make(chan struct{})}, failed: make(chan error, 1), front: health.New()}
	n.stopping, n.beginStop = context.WithCancel(context.Background())
	n.cfg.Duck.Logger, n.cfg.WAL.Logger, n.cfg.Storage.Logger = n.log, n.log, n.log
	n.orphans.n, n.created = n, time.Now()
	n.logMarks.unwritten, n.Catalog.NoteMark = make(chan struct{}, 1), n.logMarks.note
	n.executor = &exec.Executor{Logger: n.log, StandIn: cfg.QueryStandIn}
	n.executor.Cache.Limit = cfg.ScanCache
	n.Expressions = exec.NewExpressions(n.openLoadEngine)
	n.ctx, n.cancel = context.WithCancel(context.Background())
	return n
}

// begin is Start without DuckDB.
func (n *Node) begin(ctx context.Context) error {
	if err := n.open(ctx); err != nil {
		return err
	}
	if err := n.register(ctx); err != nil {
		return err
	}
	n.wg.Go(func() { n.writeLogMarks(n.ctx) })
	n.front.While("this backend is waiting for a frontend's catalog")
	id := n.ID // reportLoss may write it again
	n.wg.Go(func() { n.Catalog.Follow(n.ctx, n.cfg.Leader, id, n.log) })
	if err := n.Catalog.Wait(ctx, 0); err != nil {
		return err
	}
	if err := n.reportLoss(ctx); err != nil {
		return err
	}
	n.convertFiles(ctx)
	if err := ctx.Err(); err != nil {
		return err
	}
	return n.serve()
}

// flushMemory is what writing and merging files may take, in bytes.
func (c *Config) flushMemory() int64 { return cmp.Or(c.FlushMemory, c.Duck.MemoryLimitBytes, 1<<30) }

// files has the sizes for that memory. Only tests choose the size of a row group.
func (c *Config) files() rowfile.Codec {
	sized := rowfile.Sized(c.flushMemory())
	sized.GroupBytes = cmp.Or(c.Storage.Files.GroupBytes, sized.GroupBytes)
	return sized
}

// openEngines opens DuckDB for queries, and the reader of users' files.
func (n *Node) openEngines() (err error) {
	if n.cfg.NoQueries {
		n.files, err = files.New(files.Config{Dial: n.cfg.DialS3, Logger: n.log})
		return err
	}
	if err := os.MkdirAll(n.cfg.Duck.TempDir, 0o755); err != nil {
		return fmt.Errorf("cannot make the directory for what does not fit into memory: %w", err)
	}
	if err := duck.RemoveLeftovers(n.cfg.Duck.TempDir); err != nil {
		return fmt.Errorf("cannot remove old spill files: %w", err)
	}
	queries := n.cfg.Duck
	queries.Writes = func() int64 { return n.WALs.Counters().Frames.Load() + n.Engine.Writes() }
	// As many scans for other BEs run beside the statements that are coordinated here.
	queries.MaxConcurrent = 2*queries.MaxConcurrent + share.Spare(queries.MaxConcurrent)
	scratch := filepath.Join(queries.TempDir, "files-of-queries")
	queries.MaxConcurrent, queries.Dirs = queries.MaxConcurrent+files.MaxExports+share.Spare(files.MaxExports), append([]string{scratch}, queries.Dirs...)
	if queries.SpillLimitBytes = n.cfg.SpillLimit; queries.SpillLimitBytes > 0 {
		queries.SpillLimitBytes = max(1, min(queries.SpillLimitBytes, n.tempSpace()/9*8)) // the spare instance may spill an eighth more
	}
	if n.queries, err = duck.Open(queries); err != nil {
		return fmt.Errorf("cannot open the query engine: %w", err)
	}
	n.files, err = files.New(files.Config{Host: n.cfg.Host, Directory: n.cfg.UserFiles, PodIdentity: n.cfg.PodIdentity, Dial: n.cfg.DialS3, Duck: n.queries, Scratch: scratch, Room: n.resultFiles, Logger: n.log})
	return err
}

// openLoadEngine opens the engine of loads with expressions, at the first one:
// they do not wait for queries.
func (n *Node) openLoadEngine() (*duck.DB, error) {
	o := n.cfg.Duck
	o.MaxConcurrent, o.Threads, o.Dirs = o.MaxConcurrent+exec.ParquetReads+share.Spare(exec.ParquetReads), 1, []string{n.spoolDir()}
	if n.cfg.LoadMemory > 0 {
		o.MemoryLimitBytes = n.cfg.LoadMemory
	}
	return duck.Open(o)
}

// open opens the storage and the WAL directories.
func (n *Node) open(ctx context.Context) (err error) {
	n.front.While("this backend is opening its storage")
	so := n.cfg.Storage
	so.FS, so.AcceptLoss = n.cfg.FS, acceptedRoots(n.cfg.AcceptLoss)
	n.policies = newPolicies(n.Catalog)
	so.TimeSeries, so.FieldsOf, so.SeriesOf, so.OnlyReplica = n.policies.of, n.policies.fieldsOf, n.policies.seriesOf, n.onlyReplica
	so.Replaceable = n.replaceable
	so.Splits, so.RecordsGrowth = n.policies.splits, n.policies.recordsGrowth
	so.Files, so.Fetch = n.cfg.files(), n.executor.Cache.Fetch
	n.buckets.byLocation = map[string]openBucket{}
	so.Objects = &cold.Client{Find: n.findBucket, CacheBytes: min(n.cfg.ScanCache, maxColdCache)}
	if !n.cfg.NoQueries {
		so.Files.TempDir = n.cfg.Duck.TempDir
		so.Convert = migrate.Files{Duck: n.queries}.Convert
	}
	for _, r := range n.cfg.Roots {
		so.Roots = append(so.Roots, storage.Root{Path: r})
	}
	if n.Engine, err = storage.Open(ctx, so); err != nil {
		return fmt.Errorf("cannot open the storage: %w", err)
	}
	if n.WALs, err = wal.Open(n.cfg.FS, n.cfg.WALDirs, n.cfg.WAL); err != nil {
		return fmt.Errorf("cannot open the WAL directories: %w", err)
	}
	if n.identity, err = readIdentity(n.cfg.FS, n.cfg.Roots, n.log); err != nil {
		return err
	}
	if n.identity.ClusterID != "" {
		n.readLogMarks()
	}
	n.cfg.Pool.Self().SetZone(n.cfg.Site.GetZone())
	n.cfg.Pool.Self().Become(n.identity.who)
	return writeIdentity(n.cfg.FS, n.cfg.Roots, n.identity)
}

// register makes this incarnation known to the FE and lets the directories remember
// it before anything is written under its boot epoch.
func (n *Node) register(ctx context.Context) error {
	return n.registerAs(ctx, func(*fepb.RegisterRequest) {})
}

// registerAs is register with a request that change has seen.
func (n *Node) registerAs(ctx context.Context, change func(*fepb.RegisterRequest)) error {
	id := make([]byte, 16)
	rand.Read(id)
	wals, err := n.WALs.Groups(ctx)
	if err != nil {
		return fmt.Errorf("cannot look through the WAL directories: %w", err)
	}
	r := &fepb.RegisterRequest{
		RequestId: id, Uuid: n.identity.UUID, Host: n.cfg.Host, HttpPort: int32(tcp.Port(n.cfg.HTTP)), RpcPort: int32(n.cfg.RPCPort),
		HeartbeatPort: int32(n.cfg.HeartbeatPort), Version: n.cfg.Version, AcceptLoss: n.cfg.AcceptLoss, ClusterId: n.identity.ClusterID, Wals: wals,
		FeatureLevel: meta.FeatureLevel, MetaEpoch: n.identity.MetaEpoch, LogMark: n.logMarks.get().Proto(), Published: n.durable(), Site: n.cfg.Site,
		StartedMs: n.created.UnixMilli(),
	}
	for _, d := range n.Engine.Roots() {
		r.Dirs = append(r.Dirs, &fepb.Dir{Uuid: d.UUID.String(), Path: d.Path, BootEpoch: d.BootEpoch()})
		r.LastBootEpoch = max(r.LastBootEpoch, d.BootEpoch())
	}
	for _, d := range n.WALs.Dirs() {
		r.Dirs = append(r.Dirs, &fepb.Dir{Uuid: d.UUID, Path: d.Path, Wal: true, BootEpoch: d.BootEpoch})
		r.LastBootEpoch = max(r.LastBootEpoch, d.BootEpoch)
	}
	if len(n.cfg.AcceptLoss) > 0 {
		r.Replicas, r.Durable = replicaStates(n.Engine.Replicas()), n.durable()
	}
	change(r)
	reply, err := n.registerAtFloor(ctx, r)
	if err == nil && reply.BootEpoch <= r.LastBootEpoch {
		// A backend that a recovery forgot has joined as a new one. Only a known one continues its directories' boot epoch.
		rand.Read(r.RequestId)
		reply, err = n.askToRegister(ctx, r)
	}
	if err != nil {
		return fmt.Errorf("the frontend did not register this backend: %w", err)
	}
	n.ID, n.Epoch, n.term, n.level = reply.BackendId, reply.BootEpoch, reply.Term, reply.FeatureLevel
	n.lostWrites = n.hasLostWrites(reply)
	if reply.MetaEpoch > max(n.identity.MetaEpoch, 1) {
		n.identity.OldTxns = n.Engine.PendingTxns()
	}
	for _, id := range n.identity.OldTxns {
		n.doubts.set(id, doubt{})
	}
	n.identity.ClusterID, n.identity.MetaEpoch = reply.ClusterId, reply.MetaEpoch
	if len(n.cfg.AcceptLoss) > 0 { // on disk before the directories count as the newest ones
		n.identity.OldWALs = wals
	}
	if reply.Uuid != "" && reply.Uuid != n.identity.UUID {
		n.log.Warn("this backend had lost its identity, and the frontends have recognized it by its storage roots", "backend_id", n.ID)
		n.identity.UUID, n.identity.OldWALs = reply.Uuid, wals // the earlier list was lost too
	}
	if err := writeIdentity(n.cfg.FS, n.cfg.Roots, n.identity); err != nil {
		return err
	}
	n.cfg.Pool.Self().Become(n.identity.who)
	if err := errors.Join(n.Engine.SetBootEpoch(ctx, n.Epoch), n.WALs.SetBootEpoch(n.Epoch)); err != nil {
		return err
	}
	return n.Engine.GiveUp(ctx, acceptedRoots(n.cfg.AcceptLoss))
}

// registerTime is how long this BE asks to be registered before it says what it waits
// for.
const registerTime = 10 * time.Second

// askToRegister waits for a frontend that registers this BE, and for as long as
// its address belongs to another BE that seems to be alive.
func (n *Node) askToRegister(ctx context.Context, r *fepb.RegisterRequest) (reply *fepb.RegisterReply, err error) {
	n.log.Info("waiting for a frontend to register this backend", "frontend", n.cfg.Leader.Addr())
	n.front.While("this backend is waiting for a frontend to register it")
	for logged := ""; ; {
		try, cancel := context.WithTimeout(ctx, registerTime)
		reply, err = n.cfg.Leader.Register(try, r)
		late := try.Err() != nil
		cancel()
		if err == nil || ctx.Err() != nil || !late && !doriserr.Is(err, doriserr.Blocked) {
			return reply, err
		}
		n.recallFrontends() // only now, since another cluster may have got those addresses
		if logged != err.Error() {
			logged = err.Error()
			n.log.Warn("this backend cannot register yet", "err", err)
			n.front.While("this backend cannot register yet: " + logged)
		}
		if !retry.Sleep(ctx, time.Second) {
			return nil, err
		}
	}
}

// acceptedRoots are the UUIDs of storage roots among those that the operator
// gave; WAL directories have another form.
func acceptedRoots(list []string) (ids []disk.UUID) {
	for _, s := range list {
		if id, err := disk.ParseUUID(s); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// currentTable is a table as it is now, unless it was dropped.
func (n *Node) currentTable(t *meta.Table) *meta.Table {
	if now, ok := n.Catalog.TableByID(t.ID); ok {
		return now
	}
	return t
}

// serve starts everything that answers.
func (n *Node) serve() error {
	cfg := n.cfg
	peers := &berpc.Peers{Self: n.ID, Engine: n.Engine, Catalog: n.Catalog, Pool: cfg.Pool, RemoveGone: n.removeGone}
	n.Sink = sink.New(sink.Identity{BackendID: n.ID, BootEpoch: n.Epoch, Name: "BE: " + cfg.Host}, cfg.Leader, peers, n.log)
	n.Sink.Catalog, n.Sink.NoteMark = n.Catalog, n.logMarks.note
	n.Sink.SetFeatureLevel(n.level)
	n.Engine.AllowKeyRuns()
	n.Sink.Files = sink.Files{From: n.Engine.InlineLimitBytes(), GroupBytes: cfg.files().GroupBytes, FieldsOf: n.policies.fieldsOf, Splits: n.policies.splits}
	n.Sink.LimitStreams(2 * cfg.BlockBytes)
	n.exporter = export.New(n.Engine, export.Options{Logger: n.log, IndexBytes: cfg.Storage.CacheBytes / 2})
	n.Pins = pins.New(n.ID, n.Engine, n.exporter, cfg.Pins, n.log)
	n.Metrics = bemetrics.New(n.Engine, n.WALs, n.Pins)
	n.Sink.Observe = n.Metrics.Step
	g := cfg.Groups
	groups := sink.Groups{Sink: n.Sink, OldWALs: n.identity.OldWALs}
	g.WAL, g.Sink, g.Drafts, g.Logger = n.WALs, groups, groups, n.log
	g.ClusterID, g.MetaEpoch, g.BackendUUID, g.BackendID = n.identity.ClusterID, n.identity.MetaEpoch, n.identity.UUID, n.ID
	g.Cluster, g.BootEpoch = witnesses{n}, n.Epoch
	g.Slow, n.Sink.Slow = n.slow, n.slow
	g.Committed, g.Count = n.Metrics.Committed, n.pulse.AddCommit
	g.Present, g.Pace = n.currentTable, n.Sink.Pace
	g.ActiveTables = func() int { return int(n.lastReply.Load().GetActiveTables()) }
	g.Spread = func(tableID int64) int { return min(int(n.lastReply.Load().GetSpread()[tableID]), n.Catalog.Live()) }
	var err error
	if n.Groups, err = groupcommit.New(g); err != nil {
		return err
	}
	n.Metrics.Groups = n.Groups
	if err := n.openIngest(peers); err != nil {
		return err
	}
	n.rpc = peer.NewServer(cfg.Pool.Self())
	peer.HandleBatches(n.rpc, peer.LoadService, n.loads.HandleBatch)
	peer.HandleCalls(n.rpc, peer.DirectService, n.serveSmallDirect)
	n.rpc.HandleMessages(peer.WitnessService, n.serveCopies)
	x := n.executor // the storage uses its cache already
	x.Self, x.Storage, x.Peers, x.Duck, x.ReadFiles = n.ID, n.Engine, peers, n.queries, n.files.Read
	x.HasCold = n.Engine.HasCold
	x.Queue = exec.Queue{Slots: cfg.Duck.MaxConcurrent, Timeout: n.cfg.QueueTimeout}
	x.Spool = exec.Spool{Dir: n.cfg.Duck.TempDir, Files: n.resultFiles}
	x.Summaries = &summary.Store{Engine: n.Engine, Duck: n.queries, Logger: n.log, Catalog: n.Catalog, Eager: cfg.EagerSummaries}
	n.Metrics.Summaries = x.Summaries.Stats
	server := &rpcServer{
		Server: &berpc.Server{
			Engine: n.Engine, Logger: n.log, WALs: n.WALs, Loads: n.loads, History: n.History, Fetch: peers.Fetch, Files: n.files,
			GroupCommit: n.Groups, Catalog: n.Catalog, RemoveGone: n.removeGone,
			Exec: n.executor, Uploads: share.NewQueue(backup.AllUploads), PublishHelpers: runtime.GOMAXPROCS(0), Stopping: n.stopping, Vitals: n.vitals.Load, Stuck: n.stuck,
		},
		Inserter: write.NewInserter(n.loads, n.executor.Query, int(cfg.BlockBytes/2)),
		Relay:    streamload.Relay{Writer: n.Writer, Running: &n.inflight, Pipeline: n.Pipeline, AppendAnswer: behttp.AppendAnswer},
		n:        n, copier: write.NewCopier(n.Writer, &n.inflight, n.Engine),
	}
	server.FenceBefore(n.identity.MetaEpoch, n.term)
	n.s3 = n.offerObjects()
	bepb.RegisterBackendServer(n.rpc, server)
	server.HandleCalls(n.rpc)
	if cfg.HTTP != nil {
		n.acceptHTTP(&httpport.Port{Listener: n.rpc.ListenRelayed(cfg.RPC), Relayed: true})
	}
	n.catchUp.since = time.Now()
	n.run("gRPC", func() error { return n.rpc.Serve(cfg.RPC) })
	n.serveFlight()
	n.run("group commit recovery", func() error { return n.Groups.Recover(n.ctx) })
	n.run("storage background work", func() error { return n.Engine.Run(n.ctx) })
	n.startPeriodicTasks()
	n.wg.Go(func() { n.watchVitals(n.ctx, peers) })
	n.wg.Go(func() { n.advanceBootEpoch(n.ctx) })
	n.wg.Go(func() { n.Catalog.OnChange(n.ctx, sealChanged(n.Catalog, n.Groups.Seal)) })
	n.wg.Go(func() { retryWALs(n.ctx, n.Catalog, n.Groups.Retry) })
	n.wg.Go(func() { n.Catalog.OnChange(n.ctx, n.Groups.Review) })
	n.wg.Go(func() { n.Catalog.OnChange(n.ctx, giveUpOnDead(n.Catalog.Backends, cfg.Pool.HangUp)) })
	n.wg.Go(func() { n.Catalog.OnChange(n.ctx, func() { n.forwarder.backends.Set(n.Catalog.Backends()) }) })
	n.wg.Go(func() { n.Writer.Run(n.ctx) })
	if cfg.NewHTTP != nil {
		n.front.Ask(n.ready)
		n.front.Open(cfg.NewHTTP(n))
	}
	return nil
}

// serveHTTP answers probes from the start on; everybody else waits for serve.
func (n *Node) serveHTTP() {
	if n.cfg.HTTP == nil {
		return
	}
	n.http = httpport.NewServer(n.ctx, n.front, behttp.ConnContext, n.log)
	n.acceptHTTP(&httpport.Port{Listener: n.cfg.HTTP, TLS: n.cfg.TLS, OnlyTLS: n.cfg.HTTPS})
}

func (n *Node) acceptHTTP(p *httpport.Port) {
	n.run("HTTP", func() error { return p.Serve(n.http) })
}

// run owns a goroutine whose failure ends the node.
func (n *Node) run(what string, f func() error) {
	n.wg.Go(func() {
		if err := f(); err != nil && n.ctx.Err() == nil {
			n.fail(fmt.Errorf("%s: %w", what, err))
		}
	})
}

func (n *Node) fail(err error) {
	select {
	case n.failed <- err:
	default:
	}
}

// Failed gives the error that makes the node unable to continue: the process stops.
func (n *Node) Failed() <-chan error { return n.failed }

// close ends what is open, in the order that lets each part finish.
func (n *Node) close() error {
	n.cancel()
	var errs []error
	if n.Groups != nil {
		// Stop was called with its bound before; with a cancelled context it only ends what is left.
		_ = n.Groups.Stop(n.ctx)
	}
	if n.flight != nil {
		n.flight.Stop()
	}
	if n.rpc != nil {
		n.rpc.Stop()
	}
	if n.http != nil {
		errs = append(errs, n.http.Close())
	}
	n.wg.Wait()
	if n.Sink != nil {
		n.Sink.Close()
	}
	if err := n.idle(); err != nil {
		// What they use stays open: the process ends with it.
		return errors.Join(append(errs, err)...)
	}
	if n.Pins != nil {
		n.Pins.Close()
		n.exporter.Close()
	}
	if n.WALs != nil {
		errs = append(errs, n.WALs.Close())
	}
	if n.Engine != nil {
		errs = append(errs, n.Engine.Close())
	}
	errs = append(errs, n.Expressions.Close())
	if n.queries != nil {
		errs = append(errs, n.queries.Close())
	}
	if n.Engine != nil {
		n.Engine.Objects().Wait()
	}
	n.buckets.close()
	return errors.Join(errs...)
}

// resultFiles is how many bytes of results may be in files now.
func (n *Node) resultFiles() int64 {
	if n.cfg.ResultFiles == nil {
		return 0
	}
	return min(n.cfg.ResultFiles(), n.tempSpace())
}

// tempSpace is what the disk of Duck.TempDir has left above its floor, which is for loads.
func (n *Node) tempSpace() int64 {
	u, err := n.cfg.FS.GetDiskUsage(n.cfg.Duck.TempDir)
	if err != nil {
		return 0
	}
	return int64(u.AvailBytes) - n.cfg.Storage.MinFreeBytes
}
