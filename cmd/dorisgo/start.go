package main

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"runtime"
	"strconv"
	"sync"
	"time"

	"dorisgo/conf"
	"dorisgo/internal/gossip"
	"dorisgo/internal/machine"
	"dorisgo/internal/tcp"
	"dorisgo/rpc/peer"
)

// abandonTime is how long a start may continue after the signal to stop.
const abandonTime = 5 * time.Second

// abandonStart ends the process in a step of the start that no context interrupts, such as a look-up
// of a name or the replay of a long log. That is as safe as a crash.
func abandonStart() {
	fmt.Fprintf(os.Stderr, "stopped before it was ready: the start was still busy %s after the signal\n", abandonTime)
	os.Exit(0)
}

// watchStart calls abandon if ctx ends and started is not called within abandonTime.
func watchStart(ctx context.Context, abandon func()) (started func()) {
	done := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		select {
		case <-time.After(abandonTime):
			abandon()
		case <-done:
		}
	})
	return sync.OnceFunc(func() {
		stop()
		close(done)
	})
}

// tuneProcess prepares this process to run a node.
func tuneProcess() {
	abortOnPanic()
	createPrivately()
	// Go gets two more threads than there are processors: one waits in an fsync nearly all the time (WAL, raft log),
	// and Go takes its processor away only after a while.
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 2)
	}
	machine.FloorHeap()
}

// openPort opens one port of a node. A signal must not look like a port that is taken: the steps
// after this one heed it.
func openPort(ports *tcp.Listeners, what, host string, port *conf.Int) net.Listener {
	return ports.Open(context.Background(), what, host, port.Int())
}

// peers is a node's side of the connections to other nodes.
type peers struct {
	keys peer.Keys
	// listen is the host that the ports between nodes are opened on, host the one that others dial.
	listen, host string
	pool         *peer.Pool
	ctx          context.Context
	stop         context.CancelFunc
	tasks        sync.WaitGroup
}

func openPeers(c peerConf, log *slog.Logger) (_ *peers, err error) {
	p := &peers{}
	if c.ClusterToken.Get() == "" {
		err = prepareUserToken(c.mayHaveOldPeers(), log)
	}
	if err == nil {
		p.keys, err = c.open(log)
	}
	if err == nil {
		p.listen, p.host, err = c.hosts(p.keys.Tokens, log)
	}
	if err != nil {
		return nil, configError(err)
	}
	p.ctx, p.stop = context.WithCancel(context.Background())
	p.pool = peer.NewPool(peer.NewSelfWith(p.keys), nil)
	if c.PeerCA.Get() != "" { // clear text would be a way around the certificates
		p.pool.Self().RequireTLS()
	}
	p.tasks.Go(func() { p.pool.Self().Watch(p.ctx) })
	return p, nil
}

func (p *peers) close() {
	p.pool.Close()
	p.stop()
	p.tasks.Wait()
}

// address is where other nodes reach a listener.
func (p *peers) address(l net.Listener) string {
	return net.JoinHostPort(p.host, strconv.Itoa(tcp.Port(l)))
}

func (p *peers) gossip(role gossip.Role, rpc net.Listener, port int, seeds []string, log *slog.Logger) (*gossip.Gossip, error) {
	return gossip.Start(gossip.Config{
		Info: gossip.Info{Role: role, UUID: p.address(rpc), RPC: p.address(rpc)}, BindHost: p.listen, BindPort: port, Advertise: p.host,
		Seeds: seeds, Tokens: p.keys.Tokens, RejectedPeers: p.keys.RejectedPeers, Logger: log,
	})
}
