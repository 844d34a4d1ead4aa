package fe

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"time"

	"dorisgo/conf"
	"dorisgo/doriserr"
	"dorisgo/fe/admin"
	"dorisgo/fe/autotable"
	"dorisgo/fe/exec"
	fehttp "dorisgo/fe/http"
	"dorisgo/fe/mysql"
	"dorisgo/fe/tabletsched"
	"dorisgo/internal/forward"
	"dorisgo/internal/machine"
	"dorisgo/internal/origin"
	"dorisgo/internal/profiles"
	"dorisgo/internal/s3serve"
	"dorisgo/internal/tcp"
	"dorisgo/internal/trust"
	"dorisgo/meta"
	"dorisgo/query/duck"
	"dorisgo/raftfsm"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// Place is where a frontend runs, which its process finds out; all else is in its
// configuration.
type Place struct {
	// Host is the name that others dial.
	Host string
	// RaftAddr is the address that other members dial, RaftListener where they arrive.
	RaftAddr     string
	RaftListener net.Listener
	// RPC, MySQL and HTTP are the listeners; RPC may be an in-process pipe,
	// which RPCPort then names.
	RPC     net.Listener
	RPCPort int
	MySQL   net.Listener
	HTTP    net.Listener
	// HTTPS is where TLS begins if enable_https is true, otherwise nil.
	HTTPS net.Listener
	// Flight is the listener of Arrow Flight SQL, or nil.
	Flight net.Listener
	Pool   *peer.Pool
	// Heard is what gossip knows of clusters around, which ListenFirst waits for before
	// a cluster is founded; NewCluster founds one in any case (member.Config).
	Heard       func() (frontends []string, inUse string)
	ListenFirst time.Duration
	NewCluster  bool
	// AwaitsBackend keeps clients out until BackendStarted is called.
	AwaitsBackend bool
	// ConfFile is the file that the configuration came from, for the commands that errors name; it may be empty.
	ConfFile string
	// Memory is what the process may use, in bytes; 0 is the machine's memory.
	Memory int64
	// Audit takes the statements of clients and, if it is an audit.Log, their failed logins; it may be nil.
	Audit   exec.Auditor
	Version string
	Logger  *slog.Logger
}

// New starts a frontend by its configuration; see Start.
func New(ctx context.Context, c *conf.FE, at Place) (*Node, error) {
	cfg, err := Configure(c, at)
	if err != nil {
		return nil, err
	}
	return Start(ctx, cfg)
}

// Configure returns what New starts a frontend with.
func Configure(c *conf.FE, at Place) (Config, error) {
	dir, err := filepath.Abs(c.MetaDir.Get())
	if err != nil {
		return Config{}, err
	}
	authority := trust.NewAuthority(at.Pool.Self().Tokens(), at.Host)
	mysqlOptions, err := protocol(c, at, authority)
	if err != nil {
		return Config{}, err
	}
	https, err := authority.Server(trust.Files{Cert: c.Cert.Get(), Key: c.CertKey.Get()}, at.Logger)
	if err != nil {
		return Config{}, fmt.Errorf("ssl_certificate_path: %w", err)
	}
	origins, err := origin.NewRules(c.Passwordless.List(","), c.PlainHTTP.List(","))
	if err != nil {
		return Config{}, err
	}
	if c.SkipLocalAuth.Get() {
		at.Logger.Warn("skip_localhost_auth_check lets the programs of this user and of root on this machine log in as root: set root's password, and restart without the key")
	}
	// A backend in the same process sets its own limit afterwards.
	duck.CapProcess(machine.Memory() / 10 * 9)
	var rc raftfsm.Config
	rc.Dir, rc.Listener = dir, at.RaftListener
	election := time.Duration(c.Election.Get()) * time.Millisecond
	rc.HeartbeatTimeout, rc.ElectionTimeout, rc.LeaderLease = election, election, election*4/5
	rc.SnapshotEntries = uint64(c.Snapshot.Get())
	return Config{
		Place: at, Raft: rc, Seeds: c.Frontends.List(","), Expected: expected(c), Observer: c.Role.Get() == "observer", Protocol: mysqlOptions, Settings: settings{c}, Limits: limits(c), MetadataLimit: c.MetadataMemory.Bytes,
		ClusterConfig: clusterConfig(c), Scheduler: schedulerLimits(c), Site: &fepb.Site{Zone: c.Zone.Get(), Machine: c.Machine.Get()},
		CheckHours:   func() (start, end int) { return c.CheckStart.Int(), c.CheckEnd.Int() },
		CompareEvery: c.Compare.Seconds(), LevelAfter: c.LevelAfter.Seconds(),
		Heartbeat: c.Heartbeat.Seconds(), DeadAfter: time.Duration(c.Heartbeat.Get()*c.HeartbeatTry.Get())*time.Second + 2*time.Second,
		TLS: https, Origins: origins, RootPassword: c.RootPassword.Get(),
		NewHTTP: newHTTP(c, authority, at.Logger), RedirectPolicy: c.RedirectPolicy.Get, KafkaBrokers: c.KafkaBrokers.Get(),
	}, nil
}

// expected is how many frontends found a cluster together.
func expected(c *conf.FE) int {
	if n := c.Expected.Int(); n > 0 {
		return n
	}
	return len(c.Frontends.List(","))
}

// limits reads the keys that statements depend on.
func limits(c *conf.FE) func() admin.Limits {
	return func() admin.Limits {
		intervalMs := int32(c.IntervalMs.Get())
		if c.IntervalMs.IsAuto() {
			intervalMs = meta.AutoIntervalMs
		}
		return admin.Limits{
			ReplicationNum: int32(c.Replicas.Get()), IntervalMs: intervalMs, DataBytes: int32(c.DataBytes.Get()),
			MaxBuckets: c.MaxBuckets.Int(), WaitGroups: c.WaitInternal.Get(),
			MaxAutoPartitions: c.MaxAutoPartitions.Int(), KeepPartitions: c.DynamicPartitions.Get(), KeepPartitionsEvery: time.Duration(c.DynamicSeconds.Get()) * time.Second,
			Auto:         autotable.Limits{MaxDatabases: c.MaxAutoDatabases.Int(), MaxTables: c.MaxAutoTables.Int(), MaxColumns: c.MaxAutoColumns.Int()},
			SkipRootLock: c.SkipRootLock.Get(), SkipLocalAuth: c.SkipLocalAuth.Get(),
			OutfileToLocal: c.OutfileToLocal.Get(), S3Endpoints: c.S3Endpoints.Get(), MaxRoutineLoads: c.MaxRoutineLoads.Int(),
		}
	}
}

func schedulerLimits(c *conf.FE) func() tabletsched.Limits {
	return func() tabletsched.Limits {
		l := tabletsched.DefaultLimits()
		l.RepairDelayMs, l.SlotsPerBackend, l.MaxBalancing = c.RepairDelay.Get()*1000, c.CloneSlots.Int(), c.MaxBalancing.Int()
		l.ZoneDelayMs = c.ZoneDelay.Get() * 1000
		l.HighWatermark, l.DisableRepair, l.DisableBalance = c.HighWatermark.Int(), c.DisableScheduler.Get(), c.DisableBalance.Get()
		return l
	}
}

// clusterConfig are the cluster-wide keys that this node's configuration sets.
func clusterConfig(c *conf.FE) map[string]string {
	out := map[string]string{}
	for _, e := range c.Entries() {
		if e.Cluster && e.Value != e.Default {
			out[e.Key] = e.Value
		}
	}
	return out
}

func protocol(c *conf.FE, at Place, authority *trust.Authority) (mysql.Options, error) {
	log, memory := at.Logger, cmp.Or(at.Memory, machine.Memory())
	o := mysql.Options{
		Logger: log, AuthPlugin: c.AuthPlugin.Get(), MaxConnections: func() int { return c.MaxConnections.Int() }, MaxPreparedStmts: c.MaxPrepared.Int(),
		StatementMem: c.Capped("mysql_statement_mem_limit", &c.StatementMem, memory/3), RequireTLS: c.RequireTLS.Get,
	}
	if c.SSL.Get() == "false" {
		return o, nil
	}
	files := trust.Files{Cert: c.MySQLCert.Get(), CertPassword: c.MySQLCertPass.Get()}
	if files.Cert == "" {
		files.Cert, files.Key = c.Cert.Get(), c.CertKey.Get()
	}
	if c.ForceCert.Get() {
		files.CA, files.CAPassword = c.MySQLCA.Get(), c.MySQLCAPass.Get()
	}
	config, err := authority.Server(files, log)
	if err != nil {
		return o, fmt.Errorf("enable_ssl: %w", err)
	}
	o.TLS, o.PlainLoopback = config, c.SSL.Get() == "auto" && !c.RequireTLS.Get()
	return o, nil
}

const onlyByCert = "ssl_force_client_auth demands a certificate, which the HTTP port does not check"

// newHTTP makes the HTTP server by its keys.
func newHTTP(c *conf.FE, authority *trust.Authority, log *slog.Logger) func(*Node) http.Handler {
	return func(n *Node) http.Handler {
		o := fehttp.Options{
			Frontend: n.HTTPFrontend(), Sessions: n.MySQL, Host: n.cfg.Host, HTTPSPort: tcp.Port(n.cfg.HTTPS),
			Authority: authority.PEM, DialBackend: forward.Dialer(n.cfg.Pool, func() []*meta.Backend { return meta.Read(n.Raft, (*meta.State).Backends) }),
			Direct: n.Direct(), PromQL: n.PromQL().Serve, Audit: n.audit, Metrics: n.Metrics(true), NamelessMetrics: n.Metrics(false), Profiles: profiles.Handler(c.Profiles.Get()), Logger: log,
		}
		// Where every MySQL client needs a certificate, SQL on this port would be a way around it.
		needsCert := c.RequireTLS.Get() && c.ForceCert.Get()
		if c.WebPage.Get() && !needsCert {
			o.Page = n.Page()
		}
		if !c.HTTPQuery.Get() {
			o.NoSQL = "enable_sql_over_http is false"
		} else if needsCert {
			o.NoSQL = onlyByCert
		}
		o.Limits = func() fehttp.Limits {
			l := fehttp.DefaultLimits()
			l.ToFollowers, l.BEForward, l.NoTickets = c.ToFollowers.Get(), c.BEForward.Get(), !c.Tickets.Get()
			l.RedirectPolicy, l.DrainBytes, l.DrainIdle = c.RedirectPolicy.Get(), c.DrainBytes.Get(), c.DrainIdle.Millis()
			return l
		}
		closed := ""
		if !c.Iceberg.Get() {
			closed = "enable_iceberg_catalog is false"
		} else if needsCert {
			closed = onlyByCert
		}
		if closed == "" { // otherwise the keys from before a restart would still read files here
			o.S3, o.BackendRoutes = n.s3, n.backendRoutes
		}
		var s *fehttp.Server
		o.Iceberg = n.startIceberg(closed, func(r *http.Request, g s3serve.Grant) (s3serve.Access, error) { return s.S3Access(r, g) })
		s = fehttp.New(o)
		return s
	}
}

// settings shows and changes an FE's keys for SHOW and ADMIN SET.
type settings struct{ c *conf.FE }

// List implements admin.Settings.
func (s settings) List() [][2]string {
	var out [][2]string
	for _, e := range s.c.Entries() {
		out = append(out, [2]string{e.Key, e.Value})
	}
	return out
}

// Set implements admin.Settings.
func (s settings) Set(key, value string) error {
	if err := s.c.Set(key, value); err != nil {
		return doriserr.New(doriserr.Analysis, "%s", err)
	}
	return nil
}
