package be

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	behttp "dorisgo/be/http"
	"dorisgo/be/ingest"
	"dorisgo/be/pins"
	"dorisgo/conf"
	"dorisgo/doriserr"
	"dorisgo/groupcommit"
	"dorisgo/groupcommit/wal"
	"dorisgo/internal/audit"
	"dorisgo/internal/machine"
	"dorisgo/internal/origin"
	"dorisgo/internal/profiles"
	"dorisgo/internal/trust"
	"dorisgo/query/duck"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/storage"
)

// Place is where a backend runs, which its process finds out; all else is in its
// configuration.
type Place struct {
	// Host is the name that FEs and other BEs dial; clients are redirected to it too.
	Host string
	// HeartbeatPort is the port that operators name the BE by.
	HeartbeatPort int
	// RPC and HTTP are the listeners; RPC may be an in-process pipe, which RPCPort then
	// names.
	RPC     net.Listener
	RPCPort int
	HTTP    net.Listener
	// Flight is that of Arrow Flight, nil for none.
	Flight net.Listener
	// Leader reaches the FEs, Pool the other nodes.
	Leader *peer.Leader
	Pool   *peer.Pool
	// Standalone says that the only frontend runs in this process.
	Standalone bool
	// AcceptLoss are UUIDs of directories whose loss is accepted.
	AcceptLoss []string
	// Audit takes loads and failed logins, if it is an audit.Log; it may be nil.
	Audit   audit.Recorder
	Version string
	Logger  *slog.Logger
}

// New starts a backend by its configuration; see Start.
func New(ctx context.Context, c *conf.BE, at Place) (*Node, error) {
	cfg, err := Configure(c, at)
	if err != nil {
		return nil, err
	}
	return Start(ctx, cfg)
}

// Configure returns what New starts a backend with, and makes its storage roots.
func Configure(c *conf.BE, at Place) (Config, error) {
	roots, wals, err := dirs(c)
	if err != nil {
		return Config{}, err
	}
	https, err := trust.NewAuthority(at.Pool.Self().Tokens(), at.Host).Server(trust.Files{Cert: c.Cert.Get(), Key: c.CertKey.Get()}, at.Logger)
	if err != nil {
		return Config{}, fmt.Errorf("ssl_certificate_path: %w", err)
	}
	origins, err := origin.NewRules(c.Passwordless.List(","), c.PlainHTTP.List(","))
	if err != nil {
		return Config{}, err
	}
	if c.InlineLimit.Get() == 0 {
		at.Logger.Warn("inline_rowset_max_bytes = 0 means the default, 1 MiB: set 1 to make a file of every rowset")
	}
	mem := divideMemory(c, machine.Memory())
	duck.CapProcess(mem.engines)
	cfg := config(c, mem, roots, wals)
	cfg.Place = at
	cfg.TLS, cfg.Origins = https, origins
	if c.HTTPS.Get() {
		cfg.FlightTLS = https
	}
	cfg.PublicHost, cfg.FlightProxyPort = c.PublicHost.Get(), max(0, c.FlightProxyPort.Int())
	cfg.CPUTime = func() time.Duration { return machine.CPUTime() / time.Duration(machine.Processors()) }
	cfg.Site = &fepb.Site{Zone: c.Zone.Get(), Machine: c.Machine.Get()}
	return cfg, nil
}

// LimitMemory makes the garbage of the whole process count against mem_limit, until stop is
// called. It is for the program's main function, since it sets Go's memory limit.
func LimitMemory(c *conf.BE) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	if limit := c.ProcessMemory.Bytes(machine.Memory()); limit > 0 {
		wg.Go(func() { machine.ShareMemory(ctx, limit, duck.ReleaseMemory) })
	}
	return func() { cancel(); wg.Wait() }
}

// config is what comes from keys.
func config(c *conf.BE, mem memory, roots, wals []string) Config {
	threads := cmp.Or(c.QueryThreads.Int(), machine.Processors())
	spill := cmp.Or(c.SpillPath.Get(), roots[0]+".spill")
	return Config{
		Roots: roots, WALDirs: wals,
		WAL: wal.Options{Limit: c.WALDisk.String(), NoSync: !c.WALSync.Get()},
		Groups: groupcommit.Options{
			MemLimit: mem.queue(), MaxWALsPerTable: walLimit(c), ReplayRetryNum: c.ReplayRetries.Int(),
			ReplayRetryInterval: c.ReplayPause.Seconds(), ReplayRetryMax: c.ReplayPauseMax.Seconds(), ReplayThreads: c.ReplayThreads.Int(),
			CommitTimeout: c.CommitRPC.Millis(),
		},
		Storage: storage.Options{
			InlineLimitBytes: c.InlineLimit.Get(), FlushRowsets: c.FlushRowsets.Int(), FlushBytes: c.FlushBytes.Get(),
			CompactMinFiles: c.CompactFiles.Int(), CompactMaxBytes: c.CompactBytes.Get(), MaxVersions: c.MaxVersions.Int(),
			MinFreeBytes: c.FloodLeft.Get(), FullPercent: c.FloodPercent.Int(), BallastBytes: c.Ballast.Get(), TrashExpire: cmp.Or(c.TrashSeconds.Seconds(), -1),
			CacheBytes: mem.cache, MaxPublishes: mem.publishes(), RowsetMemory: mem.part(8), DeadRowsMemory: mem.part(16),
		},
		Duck: duck.Options{
			Dirs: roots, TempDir: spill, MemoryLimitBytes: mem.query, Threads: threads, MaxConcurrent: c.QueryNum.Int(),
		},
		ScanCache: min(mem.part(16), 1<<30), MemoryLimit: mem.limit,
		FlushMemory: mem.flush, LoadMemory: mem.load, BlockBytes: mem.block(), KafkaBatchBytes: mem.part(8), MaxRowBytes: func() int { return int(mem.row()) }, ResultFiles: c.ResultBytes.Get,
		WaitGroups: c.WaitInternal.Get, UserFiles: c.UserFiles.Get(), PodIdentity: c.PodIdentity.Get(), QueueTimeout: c.QueueTimeout.Seconds, SpillLimit: c.SpillBytes.Get(),
		Loads:             ingest.Config{MemoryBytes: mem.body(), Limits: func() ingest.Limits { return loadLimits(c, mem) }},
		ErrorLogRetention: time.Duration(c.ErrorLogHours.Get()) * time.Hour, SpoolLimit: c.SpoolBytes.Get,
		LoadRecords: c.RecordNum.Int(), RecordLoads: c.RecordLoads.Get, HTTPS: c.HTTPS.Get(),
		Pins: pinLimits(c),
		NewHTTP: func(n *Node) http.Handler {
			return n.Handler(behttp.Options{
				Forward: c.Forward.Get, ErrorLogBytes: c.ErrorLogBytes.Get, Profiles: profiles.Handler(c.Profiles.Get()),
				Settings: settings{c, func() {
					n.Groups.SetLimits(mem.queue(), walLimit(c))
					n.Engine.SetTrashExpire(c.TrashSeconds.Seconds())
				}},
			})
		},
	}
}

func walLimit(c *conf.BE) int {
	if n := c.WALNum.Int(); n > 0 {
		return n
	}
	return -1 // no limit
}

// pinLimits reads the keys that bound pins.
func pinLimits(c *conf.BE) func() pins.Limits {
	return func() pins.Limits {
		return pins.Limits{Keep: c.PinKeep.Seconds(), MaxKeep: c.PinMaxKeep.Seconds(), Files: c.PinFiles.Int(), RetiredBytes: c.PinBytes.Bytes}
	}
}

// loadLimits reads the keys that bound loads.
func loadLimits(c *conf.BE, mem memory) ingest.Limits {
	return ingest.Limits{
		StreamingLoadMaxMB: c.MaxMB.Get(), StreamingLoadJSONMaxMB: c.MaxJSONMB.Get(), StringLimit: c.StringLimit.Int(),
		MaxRowBytes: int(mem.line()), MaxDecodedBytes: int(max(mem.line(), mem.row())),
		PartitionDaysAhead: c.PartitionDaysAhead.Get(), HistoryPartitions: c.HistoryPartitions.Int(),
		Timeout: c.LoadTimeout.Seconds(), MinTimeout: c.MinTimeout.Seconds(), MaxTimeout: c.MaxTimeout.Seconds(),
		MemoryRows: c.FilterRows.Get(), BlockBytes: min(ingest.DefaultLimits().BlockBytes, int(mem.block())),
	}
}

// settings shows and changes a BE's keys over HTTP.
type settings struct {
	*conf.BE
	changed func()
}

// Update implements behttp.Settings.
func (s settings) Update(key, value string, persist bool) error {
	if persist {
		return doriserr.New(doriserr.Unsupported, "persist=true is not supported: write the key to be.conf as well")
	}
	if err := s.Set(key, value); err != nil {
		return err
	}
	s.changed()
	return nil
}

// dirs are the storage roots, made if they are missing, and the WAL directories.
func dirs(c *conf.BE) (roots, wals []string, err error) {
	for _, r := range c.Roots.List(";") {
		abs, err := filepath.Abs(r)
		if err != nil {
			return nil, nil, fmt.Errorf("storage_root_path %q: %w", r, err)
		}
		roots = append(roots, abs)
	}
	wals = c.WALPath.List(";")
	if len(wals) == 0 {
		for _, r := range roots {
			// Earlier builds had it beside the root; it may hold acknowledged rows.
			dir := r + ".wal"
			if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
				dir = filepath.Join(r, "wal")
			}
			wals = append(wals, dir)
		}
	}
	for _, d := range roots {
		if err := os.MkdirAll(d, 0o755); err != nil {
			return nil, nil, fmt.Errorf("cannot make a directory: %w", err)
		}
	}
	return roots, wals, nil
}
