package be

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"strconv"
	"time"

	"dorisgo/be/directwrite"
	behttp "dorisgo/be/http"
	"dorisgo/be/ingest"
	"dorisgo/be/kafka"
	bemetrics "dorisgo/be/metrics"
	berpc "dorisgo/be/rpc"
	"dorisgo/be/write"
	"dorisgo/direct"
	"dorisgo/internal/audit"
	"dorisgo/internal/forward"
	"dorisgo/internal/tcp"
	"dorisgo/load/errlog"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/rpc/bepb"
)

// errorLogDir has the filtered rows of loads, spoolDir the bodies that can only be read from a file.
func (n *Node) errorLogDir() string { return n.cfg.Roots[0] + ".errorlog" }
func (n *Node) spoolDir() string    { return n.cfg.Roots[0] + ".spool" }

// openIngest connects the stages of loads. The storage must be open: its lock also guards the spool.
func (n *Node) openIngest(peers *berpc.Peers) (err error) {
	cfg, o := &n.cfg, n.cfg.Loads
	if cfg.SpoolLimit != nil {
		if o.Spool, err = ingest.OpenSpool(n.spoolDir(), cfg.SpoolLimit); err != nil {
			return err
		}
	}
	if cfg.ErrorLogRetention > 0 {
		if o.ErrorLogs, err = errlog.Open(errlog.Options{Dir: n.errorLogDir(), Retention: cfg.ErrorLogRetention, Logger: n.log}); err != nil {
			return err
		}
		n.wg.Go(func() { o.ErrorLogs.Run(n.ctx, time.Hour) })
	}
	n.audit = audit.EventsOf(cfg.Audit, func(user string) bool { return n.Catalog.User(user) != nil })
	n.Resolver = &write.Resolver{Catalog: n.Catalog, Sink: n.Sink, Self: cfg.Pool.Self()}
	n.Resolver.Guard = &priv.Guard{
		User: n.Catalog.User, Report: n.Sink.ReportLogin, CatchUp: n.Resolver.CatchUp, TicketKeys: cfg.Pool.Self().TicketKeys,
		Rules: cfg.Origins, Upgrading: func() bool { return !cfg.Standalone && n.Sink.FeatureLevel() < meta.ClosedLevel }, Logger: n.log,
	}
	n.forwarder.peers = peers
	n.Writer = write.NewWriter(write.Options{
		BackendID: n.ID, Tables: n.Resolver, Groups: n.Groups, Pulse: &n.pulse, Sink: n.Sink, HasKeys: peers.HasKeys, MaxRowBytes: cfg.MaxRowBytes,
		PublishWait: cmp.Or(cfg.Groups.CommitTimeout, 180*time.Second) / 2, ForceSync: cfg.WaitGroups, Suspicion: n.suspicion, Logger: n.log,
		Forwarder: &n.forwarder, Scan: n.executor.Scan,
		Lookup: func(ctx context.Context, id int64, r *bepb.LookupRequest) (*bepb.LookupReply, error) {
			if id == n.ID {
				return n.executor.Lookup(ctx, r)
			}
			return peers.Lookup(ctx, id, r)
		},
	})
	n.loads = write.NewService(n.Writer, &n.inflight)
	n.History = &ingest.History{Size: cfg.LoadRecords, ErrorLogs: o.ErrorLogs}
	o.Tables, o.Store, o.Registerer, o.Logger = n.Resolver, n.Writer, n.Metrics.Registry(), n.log
	o.Account, o.Compile, o.OpenParquet = n.Catalog.User, n.Expressions.Compile, n.Expressions.OpenParquet
	o.ErrorURL = behttp.ErrorURL(net.JoinHostPort(cfg.Host, strconv.Itoa(tcp.Port(cfg.HTTP))), cfg.HTTPS)
	o.Finished = func(r *ingest.Result) {
		n.audit.Load(r.Audited())
		n.loads.Count(r.DB, r.Table, r.Start, r.Counts.Loaded, r.Stored())
		if (cfg.RecordLoads == nil || cfg.RecordLoads()) && (!r.OnlyForErrorLog || r.ErrorURL != "") {
			n.History.Add(r)
		}
	}
	n.Pipeline = ingest.NewPipeline(o)
	n.directWrites = directwrite.NewService(n.Pipeline, n.Writer, cfg.MemoryLimit)
	n.refusals = direct.NewRefusals(n.log)
	n.Metrics.Registry().MustRegister(n.refusals.Counter, bemetrics.FailedLogins.CounterFunc(n.Resolver.Guard.Failures.Load))
	n.kafka = &kafka.Service{
		Pipeline: n.Pipeline, Tables: n.Resolver, Running: &n.inflight, Stopping: n.stopping.Done(), Dial: cfg.DialKafka,
		BatchMemory: cfg.KafkaBatchBytes, MaxRowBytes: n.Writer.MaxRowBytes, Logger: n.log,
	}
	return nil
}

// Handler is the node's HTTP interface. o has what comes from the configuration.
func (n *Node) Handler(o behttp.Options) http.Handler {
	o.Pipeline, o.ErrorLogs, o.Accounts, o.FinishTwoPhase = n.Pipeline, n.History.ErrorLogs, n.Resolver, n.Sink.FinishTwoPhase
	o.IsBackend, o.Orphans, o.Stopping, o.Logger = n.Catalog.Serves, &n.orphans, n.inflight.Closed, n.log
	o.Metrics, o.NamelessMetrics = n.Metrics.Handler(), n.Metrics.NamelessHandler()
	o.Host, o.S3, o.Direct, o.Audit = n.cfg.Host, n.s3, n.direct(), n.audit
	o.DialBackend = forward.Dialer(n.cfg.Pool, n.Catalog.Backends)
	server := behttp.New(o)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.requests.Enter() // never closed
		defer n.requests.Leave()
		server.ServeHTTP(w, r)
	})
}
