package standalone

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sync/errgroup"

	"dorisgo/be"
	"dorisgo/conf"
	"dorisgo/fe"
	"dorisgo/fe/exec"
	"dorisgo/internal/machine"
	"dorisgo/internal/tcp"
	"dorisgo/internal/trust"
	"dorisgo/raftfsm"
	"dorisgo/rpc/peer"
)

// Config is what a Standalone is started with.
type Config struct {
	DataDir string
	// FE and BE are the configurations of the two nodes: where they keep their data comes
	// from Dirs.
	FE *conf.FE
	BE *conf.BE
	// Host is the address to listen on and to send clients to.
	Host string
	// Ports; 0 takes any free one.
	MySQLPort, FEHTTPPort, BEHTTPPort int
	// Flight opens FlightPort for Arrow Flight SQL. The frontend serves all results there.
	Flight     bool
	FlightPort int
	// Audit takes the statements of clients; it may be nil.
	Audit exec.Auditor
	// AcceptLoss are UUIDs of directories whose loss is accepted.
	AcceptLoss []string
	Version    string
	Logger     *slog.Logger
}

// Dirs are the settings that have two nodes keep their data in a directory.
func Dirs(dataDir string) []string {
	be := filepath.Join(dataDir, "be")
	sets := []string{"meta_dir=" + filepath.Join(dataDir, "fe"), "storage_root_path=" + filepath.Join(be, "storage")}
	// Earlier builds had the WAL beside the storage; it may hold acknowledged rows.
	if wal := filepath.Join(be, "wal"); exists(wal) {
		sets = append(sets, "group_commit_wal_path="+wal)
	}
	return sets
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// Ports are the ports that were opened, as ports.json has them.
type Ports struct {
	MySQL  int `json:"mysql"`
	FEHTTP int `json:"fe_http"`
	BEHTTP int `json:"be_http"`
	// Flight is 0 without Arrow Flight SQL.
	Flight int `json:"flight,omitempty"`
}

// Standalone is a running FE and BE.
type Standalone struct {
	Ports Ports
	FE    *fe.Node
	BE    *be.Node
	pools []*peer.Pool
	lock  *os.File
}

// The nodes' addresses on the in-process pipes; nothing listens there outside.
const (
	feRPC  = 9020
	beRPC  = 9060
	beBeat = 9050
)

// Start opens the data directory and serves. ctx bounds the start alone.
func Start(ctx context.Context, cfg Config) (_ *Standalone, err error) {
	s := &Standalone{}
	if s.lock, err = lockDir(cfg.DataDir); err != nil {
		return nil, err
	}
	var listeners tcp.Listeners
	defer func() {
		if err != nil {
			listeners.Close()
			err = errors.Join(err, s.Stop(context.Background()))
		}
	}()
	if err := checkMetaDir(cfg); err != nil {
		return nil, err
	}
	my := listeners.Open(ctx, "MySQL", cfg.Host, cfg.MySQLPort)
	feHTTP := listeners.Open(ctx, "FE HTTP", cfg.Host, cfg.FEHTTPPort)
	beHTTP := listeners.Open(ctx, "BE HTTP", cfg.Host, cfg.BEHTTPPort)
	var feHTTPS, flight net.Listener
	if cfg.FE.HTTPS.Get() {
		feHTTPS = listeners.Open(ctx, "FE HTTPS", cfg.Host, cfg.FE.HTTPSPort.Int())
	}
	if cfg.Flight {
		flight = listeners.Open(ctx, "Arrow Flight SQL", cfg.Host, cfg.FlightPort)
	}
	if listeners.Err != nil {
		return nil, listeners.Err
	}
	s.Ports = Ports{MySQL: tcp.Port(my), FEHTTP: tcp.Port(feHTTP), BEHTTP: tcp.Port(beHTTP), Flight: tcp.Port(flight)}

	pipes := &peer.Pipes{Direct: true}
	tokens, err := openTokens(cfg)
	if err != nil {
		return nil, err
	}
	pool := func() *peer.Pool {
		keys := peer.Keys{Tokens: tokens, RejectedPeers: trust.NewRejectedPeers(cfg.Logger)}
		s.pools = append(s.pools, peer.NewPool(peer.NewSelfWith(keys), pipes))
		return s.pools[len(s.pools)-1]
	}
	addr := func(port int) string { return net.JoinHostPort(cfg.Host, strconv.Itoa(port)) }
	const raftName = "standalone:9010"
	// The BE's pipe is there before the FE leads and orders it to publish:
	// calls wait for the BE to accept them.
	feListener, beListener := pipes.Listen(addr(feRPC)), pipes.Listen(addr(beRPC))
	listeners.All = append(listeners.All, feListener, beListener)
	s.FE, err = fe.New(ctx, cfg.FE, fe.Place{
		Host: cfg.Host, RaftAddr: raftName, RaftListener: pipes.Listen(raftName), RPC: feListener, RPCPort: feRPC, MySQL: my, HTTP: feHTTP, HTTPS: feHTTPS, Flight: flight,
		AwaitsBackend: !raftfsm.Exists(cfg.FE.MetaDir.Get()),
		Pool:          pool(), Memory: cfg.BE.ProcessMemory.Bytes(machine.Memory()), Audit: cfg.Audit, Version: cfg.Version, Logger: cfg.Logger.With("node", "fe"),
	})
	if err != nil {
		return nil, err
	}
	bePool := pool()
	beStart, started := s.whileFERuns(ctx)
	s.BE, err = be.New(beStart, cfg.BE, be.Place{
		Host: cfg.Host, HeartbeatPort: beBeat, RPC: beListener, RPCPort: beRPC, HTTP: beHTTP, Standalone: true,
		Leader: peer.NewLeader(bePool, []string{addr(feRPC)}), Pool: bePool, AcceptLoss: cfg.AcceptLoss, Audit: cfg.Audit, Version: cfg.Version, Logger: cfg.Logger.With("node", "be"),
	})
	if failed := started(); failed != nil {
		return nil, failed
	}
	if err != nil {
		return nil, err
	}
	s.FE.Backends.SetLocal(s.BE.ID, s.BE)
	s.FE.AwaitRootPassword(ctx)
	s.FE.BackendStarted()
	return s, nil
}

// openTokens returns those of the configuration, or else one that the data directory keeps. It signs tickets and certificates.
func openTokens(cfg Config) (*trust.Tokens, error) {
	token, path := cfg.FE.ClusterToken.Get(), cfg.FE.FileOf("cluster_token")
	if token == "" {
		path = filepath.Join(cfg.DataDir, "token")
		if err := trust.CreateToken(path); err != nil {
			return nil, fmt.Errorf("cannot write the cluster token: %w", err)
		}
	}
	tokens, err := trust.OpenTokens(token, path, cfg.Logger)
	if err != nil && token == "" {
		return nil, fmt.Errorf("%w. Put that file back, or start with a new token and new certificates: rm %s", err, path)
	}
	if err == nil && !tcp.IsLoopback(cfg.Host) {
		err = tokens.CheckSecret()
	}
	if err == nil && token == "" { // no request needs to read the file again
		tokens = trust.Token(tokens.All()[0])
	}
	return tokens, err
}

// checkMetaDir refuses to found a new cluster beside the data of an old one.
func checkMetaDir(cfg Config) error {
	dir := cfg.FE.MetaDir.Get()
	cluster, epoch := be.ClusterOf(cfg.BE.Roots.List(";"))
	if cluster == "" || raftfsm.Exists(dir) {
		return nil
	}
	return fmt.Errorf("the metadata in %q is missing, but the backend has data of cluster %s. Put a copy of that directory back, or continue without tables and users, "+
		"and export the rows with dorisgo orphans export: %s", dir, cluster, raftfsm.RecoverCommand(dir, "--cluster-id", cluster, "--after-epoch", strconv.FormatUint(epoch, 10)))
}

// whileFERuns returns a context that ends when the frontend fails, since the backend's start would wait for that
// frontend forever. stop ends the context, and returns the frontend's error if it has failed.
func (s *Standalone) whileFERuns(ctx context.Context) (_ context.Context, stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	var watch errgroup.Group
	watch.Go(func() error {
		defer cancel()
		select {
		case err := <-s.FE.Failed():
			return err
		case <-ctx.Done():
			return nil
		}
	})
	return ctx, func() error {
		cancel()
		return watch.Wait()
	}
}

// Failed gives the error that makes one of the nodes unfit to continue.
func (s *Standalone) Failed(ctx context.Context) error {
	select {
	case err := <-s.FE.Failed():
		return fmt.Errorf("FE: %w", err)
	case err := <-s.BE.Failed():
		return fmt.Errorf("BE: %w", err)
	case <-ctx.Done():
		return nil
	}
}

// Stop ends both nodes: new statements are refused, running ones answered, open
// groups committed or left in their WAL; ctx bounds that.
func (s *Standalone) Stop(ctx context.Context) error {
	var errs []error
	// Waiting sync INSERTs are answered when their groups commit, so the BE
	// seals them while the FE's clients are led out.
	var clients errgroup.Group
	if s.FE != nil {
		clients.Go(func() error { return s.FE.StopClients(ctx) })
	}
	if s.BE != nil {
		errs = append(errs, s.BE.Stop(ctx))
	}
	errs = append(errs, clients.Wait())
	if s.FE != nil {
		errs = append(errs, s.FE.Stop(ctx))
	}
	for _, p := range s.pools {
		p.Close()
	}
	if s.lock != nil {
		errs = append(errs, s.lock.Close())
	}
	return errors.Join(errs...)
}
