package member

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"dorisgo/meta"
	"dorisgo/raftfsm"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// world is a network of frontends in one process. It belongs to one goroutine, but for
// what the frontends ask of it.
type world struct {
	t   *testing.T
	dir string
	rng *rand.Rand
	// all is every frontend by its name, running or not.
	all map[string]*frontend
	log io.Writer
	// slow has calls between frontends take some time.
	slow atomic.Bool
	mu   sync.Mutex // guards all, and each Members in it
}

// frontend is one that a world runs. Its rpc address is NAME:1, its raft address NAME:2.
type frontend struct {
	w         *world
	name      string
	id        string // raft's, random at the first start
	seeds     []string
	expected  int
	observer  bool
	idle      bool // it answers and enters no cluster by itself
	heard     func() ([]string, string)
	newOne    bool
	*Members  // nil while it is stopped
	node      *raftfsm.Node
	transport *raft.InmemTransport
	cancel    context.CancelFunc
	ended     chan struct{}
	// entered gets the result of Enter, left that of Run.
	entered, left chan error
	fatal         chan error
}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{t: t, dir: t.TempDir(), rng: rand.New(rand.NewPCG(seed, 0)), all: map[string]*frontend{}, log: io.Discard}
	t.Cleanup(func() {
		for _, f := range w.all {
			f.stop()
		}
	})
	return w
}

// frontend adds one that is not started yet.
func (w *world) frontend(name string, expected int, seeds ...string) *frontend {
	f := &frontend{w: w, name: name, expected: expected, seeds: seeds}
	w.put(f)
	return f
}

// put has a frontend be found at its name.
func (w *world) put(f *frontend) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.all[f.name] = f
}

// frontends adds some that know each other.
func (w *world) frontends(n, expected int) (out []*frontend) {
	var seeds []string
	for i := range n {
		seeds = append(seeds, fmt.Sprintf("fe%d:1", i))
	}
	for i := range n {
		out = append(out, w.frontend(fmt.Sprintf("fe%d", i), expected, seeds...))
	}
	return out
}

// start begins an incarnation of a frontend on its directory.
func (f *frontend) start() {
	t := f.w.t
	t.Helper()
	if f.id == "" {
		f.id = fmt.Sprintf("%04x", f.w.rng.IntN(1<<16))
	}
	_, f.transport = raft.NewInmemTransportWithTimeout(raft.ServerAddress(f.id), 500*time.Millisecond)
	for _, o := range f.w.all {
		if o != f && o.transport != nil {
			o.transport.Connect(f.transport.LocalAddr(), f.transport)
			f.transport.Connect(o.transport.LocalAddr(), o.transport)
		}
	}
	log := slog.New(slog.NewTextHandler(f.w.log, nil)).With("node", f.name)
	var err error
	known := make(chan struct{})
	var members *Members
	f.fatal = make(chan error, 1)
	f.node, err = raftfsm.Open(raftfsm.Config{
		Dir: filepath.Join(f.w.dir, f.name), ServerID: f.id, Transport: f.transport, Logger: log, Fatal: func(err error) { f.fatal <- err },
		Admit: func(ctx context.Context) error { <-known; return members.Admit(ctx) },
	})
	if err != nil {
		t.Fatal(err)
	}
	members = New(Config{
		Node: f.node, Dial: f.w.dial, Seeds: f.seeds, Expected: f.expected, Resolve: f.w.resolve, Heard: f.heard, NewCluster: f.newOne, Logger: log,
		Self: meta.Frontend{ID: f.node.ID(), Host: f.name, RaftAddr: f.name + ":2", RPCAddr: f.name + ":1", Observer: f.observer, FeatureLevel: meta.FeatureLevel},
	})
	close(known)
	f.w.mu.Lock()
	f.Members = members
	f.w.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	f.cancel, f.ended, f.entered, f.left = cancel, make(chan struct{}), make(chan error, 1), make(chan error, 1)
	done := make(chan struct{}, 3)
	go func() {
		if !f.idle {
			ctx, cancel := context.WithTimeout(ctx, 10*time.Minute) // virtual
			defer cancel()
			f.entered <- f.Enter(ctx)
		}
		done <- struct{}{}
	}()
	go func() { f.left <- f.Run(ctx); done <- struct{}{} }()
	go func() {
		defer func() { done <- struct{}{} }()
		for {
			select {
			case term := <-f.node.LeaderTerms():
				f.Lead(term.Ctx, term.Term)
			case <-ctx.Done():
				return
			}
		}
	}()
	go func() {
		for range 3 {
			<-done
		}
		close(f.ended)
	}()
}

// stop ends an incarnation.
func (f *frontend) stop() {
	if f.Members == nil {
		return
	}
	f.cancel()
	for _, o := range f.w.all {
		if o != f && o.transport != nil {
			o.transport.Disconnect(f.transport.LocalAddr())
		}
	}
	f.transport.DisconnectAll()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := f.node.Close(ctx); err != nil {
		f.w.t.Errorf("%s: %v", f.name, err)
	}
	select {
	case err := <-f.fatal:
		f.w.t.Errorf("%s: %v", f.name, err)
	default:
	}
	<-f.ended
	f.w.mu.Lock()
	f.Members, f.transport = nil, nil
	f.w.mu.Unlock()
}

// soon is what comes out of a channel.
func soon(errs <-chan error) error {
	select {
	case err := <-errs:
		return err
	case <-time.After(time.Minute): // virtual
		return errors.New("nothing for a minute")
	}
}

func (w *world) resolve(_ context.Context, host string) ([]string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.all[host] == nil {
		return nil, fmt.Errorf("lookup %s: no such host", host)
	}
	return []string{host}, nil
}

func (w *world) dial(n peer.Node) fepb.MembershipClient {
	host, _, _ := net.SplitHostPort(n.Addr)
	return client{w, host, n.UUID}
}

// client calls a frontend of the world, as long as it runs.
type client struct {
	w          *world
	host, uuid string
}

func call[Q, A any](ctx context.Context, c client, q Q, f func(*Server, context.Context, Q) (A, error)) (a A, err error) {
	c.w.travel()
	defer c.w.travel()
	to := c.w.at(c.host)
	if to == nil || c.uuid != "" && to.cfg.Node.ID() != c.uuid {
		return a, errors.New(`cannot dial "fe:1": dial tcp 10.0.0.1:1: connect: connection refused`)
	}
	return f(&Server{m: to}, ctx, q)
}

// at is who runs at a host.
func (w *world) at(host string) *Members {
	w.mu.Lock()
	defer w.mu.Unlock()
	if f := w.all[host]; f != nil {
		return f.Members
	}
	return nil
}

// travel takes a message's time.
func (w *world) travel() {
	if w.slow.Load() {
		time.Sleep(rand.N(300 * time.Millisecond)) // virtual
	}
}

func (c client) Status(ctx context.Context, r *fepb.StatusRequest, _ ...grpc.CallOption) (*fepb.StatusReply, error) {
	return call(ctx, c, r, (*Server).Status)
}

func (c client) Promise(ctx context.Context, r *fepb.PromiseRequest, _ ...grpc.CallOption) (*fepb.PromiseReply, error) {
	return call(ctx, c, r, (*Server).Promise)
}

func (c client) Join(ctx context.Context, r *fepb.JoinRequest, _ ...grpc.CallOption) (*fepb.JoinReply, error) {
	return call(ctx, c, r, (*Server).Join)
}

// until waits, in virtual time, for a state of the world.
func (w *world) until(what string, f func() bool) {
	w.t.Helper()
	for range 6000 {
		if f() {
			return
		}
		time.Sleep(100 * time.Millisecond) // virtual
	}
	w.t.Fatalf("after ten minutes: not yet %s\n%s", what, w)
}

// String is who belongs where.
func (w *world) String() string {
	var b strings.Builder
	for name, f := range w.all {
		if f.Members == nil {
			fmt.Fprintf(&b, "%s is stopped\n", name)
			continue
		}
		fmt.Fprintf(&b, "%s (%s): %+v, members %+v\n", name, f.node.ID(), f.node.Membership(), f.node.Members())
	}
	return b.String()
}

// voters is how many voters the leader's configuration has, 0 without a leader.
func (w *world) voters() (n int) {
	for _, f := range w.all {
		if f.Members == nil {
			continue
		}
		if _, ok := f.node.Ready(); ok {
			for _, m := range f.node.Members() {
				if m.Voter {
					n++
				}
			}
			return n
		}
	}
	return 0
}
