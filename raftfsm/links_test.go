package raftfsm

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"dorisgo/doriserr"
)

// links are a network in memory. Each direction between two nodes is a way of its own:
// it can lose messages, be slow, and keep back what is on it.
type links struct {
	mu       sync.Mutex
	ways     map[way]condition
	messages sync.WaitGroup // that are under way, or late
}

type way struct{ from, to raft.ServerAddress }

type condition struct {
	lost  bool
	delay time.Duration
	// narrow loses the messages that have entries.
	narrow bool
	held   chan struct{} // closed when messages may continue
}

// set changes a way and returns how it was. Messages that are on it stay as they are.
func (l *links) set(from, to raft.ServerAddress, c condition) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ways[way{from, to}] = c
}

// pass takes a message along a way; false if it is lost.
func (l *links) pass(from, to raft.ServerAddress) bool {
	l.mu.Lock()
	c := l.ways[way{from, to}]
	l.mu.Unlock()
	if c.held != nil {
		<-c.held
	}
	time.Sleep(c.delay)
	return !c.lost
}

// linked is a wire over links.
type linked struct {
	*raft.InmemTransport
	links *links
}

func over[M, A any](l *linked, to raft.ServerAddress, m *M, answer *A, send func(*M, *A) error) error {
	message := *m // the sender uses it again when it has waited long enough
	type reply struct {
		answer A
		err    error
	}
	back := make(chan reply, 1)
	l.links.messages.Go(func() {
		if !l.links.pass(l.LocalAddr(), to) {
			return
		}
		var r reply
		r.err = send(&message, &r.answer)
		if l.links.pass(to, l.LocalAddr()) {
			back <- r
		}
	})
	select {
	case r := <-back:
		*answer = r.answer
		return r.err
	case <-time.After(rpcTime):
		return fmt.Errorf("%s did not answer: %w", to, os.ErrDeadlineExceeded)
	}
}

// AppendEntries implements raft.Transport.
func (l *linked) AppendEntries(id raft.ServerID, to raft.ServerAddress, m *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) error {
	l.links.mu.Lock()
	narrow := l.links.ways[way{l.LocalAddr(), to}].narrow
	l.links.mu.Unlock()
	if narrow && len(m.Entries) > 0 {
		time.Sleep(rpcTime)
		return os.ErrDeadlineExceeded
	}
	return over(l, to, m, answer, func(m *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) error {
		return l.InmemTransport.AppendEntries(id, to, m, a)
	})
}

// RequestVote implements raft.Transport.
func (l *linked) RequestVote(id raft.ServerID, to raft.ServerAddress, m *raft.RequestVoteRequest, answer *raft.RequestVoteResponse) error {
	return over(l, to, m, answer, func(m *raft.RequestVoteRequest, a *raft.RequestVoteResponse) error {
		return l.InmemTransport.RequestVote(id, to, m, a)
	})
}

// RequestPreVote implements raft.WithPreVote.
func (l *linked) RequestPreVote(id raft.ServerID, to raft.ServerAddress, m *raft.RequestPreVoteRequest, answer *raft.RequestPreVoteResponse) error {
	return over(l, to, m, answer, func(m *raft.RequestPreVoteRequest, a *raft.RequestPreVoteResponse) error {
		return l.InmemTransport.RequestPreVote(id, to, m, a)
	})
}

// TimeoutNow implements raft.Transport.
func (l *linked) TimeoutNow(id raft.ServerID, to raft.ServerAddress, m *raft.TimeoutNowRequest, answer *raft.TimeoutNowResponse) error {
	return over(l, to, m, answer, func(m *raft.TimeoutNowRequest, a *raft.TimeoutNowResponse) error {
		return l.InmemTransport.TimeoutNow(id, to, m, a)
	})
}

// InstallSnapshot implements raft.Transport.
func (l *linked) InstallSnapshot(id raft.ServerID, to raft.ServerAddress, m *raft.InstallSnapshotRequest, answer *raft.InstallSnapshotResponse, data io.Reader) error {
	all, err := io.ReadAll(data)
	if err != nil {
		return err
	}
	return over(l, to, m, answer, func(m *raft.InstallSnapshotRequest, a *raft.InstallSnapshotResponse) error {
		return l.InmemTransport.InstallSnapshot(id, to, m, a, bytes.NewReader(all))
	})
}

// group is a few nodes in memory with links between them. It lives in a synctest
// bubble.
type group struct {
	links links
	mu    sync.Mutex // for nodes, if others use the group while one is started
	nodes []*Node
	wires []*linked
	cfgs  []Config
}

// newGroup opens nodes that vote; the first one leads. change may be nil.
func newGroup(t *testing.T, size int, change func(*Config)) *group {
	t.Helper()
	g := &group{links: links{ways: map[way]condition{}}}
	for range size {
		g.join(t, true, change)
	}
	return g
}

// join opens one more node, which node 0 takes in, and waits until it has the log.
func (g *group) join(t *testing.T, voter bool, change func(*Config)) (i int) {
	t.Helper()
	i = len(g.nodes)
	cfg := Config{
		InMemory: true, ServerID: string(g.addr(i)), Logger: quiet(),
		Fatal:     func(err error) { t.Errorf("node %d: fatal: %v", i, err) },
		Memory:    &Memory{Log: raft.NewInmemStore(), Snapshots: raft.NewInmemSnapshotStore()},
		AskLeader: func(ctx context.Context, strong bool) (Committed, error) { return g.ask(ctx, i, strong) },
	}
	if change != nil {
		change(&cfg)
	}
	g.cfgs, g.nodes, g.wires = append(g.cfgs, cfg), append(g.nodes, nil), append(g.wires, nil)
	g.start(t, i)
	if i == 0 {
		found(t, g.nodes[0], "test-cluster", g.nodes[0].ID())
		leads(t, g.nodes[0])
		return i
	}
	add := g.nodes[0].AddNonvoter
	if voter {
		add = g.nodes[0].AddVoter
	}
	if err := add(t.Context(), g.nodes[i].ID()); err != nil {
		t.Fatal(err)
	}
	if err := g.nodes[i].WaitApplied(t.Context(), g.nodes[0].AppliedIndex()); err != nil {
		t.Fatal(err)
	}
	return i
}

// start opens a node on what it left behind.
func (g *group) start(t *testing.T, i int) {
	t.Helper()
	_, inmem := raft.NewInmemTransportWithTimeout(g.addr(i), rpcTime)
	g.wires[i] = &linked{inmem, &g.links}
	for j, w := range g.wires {
		if w != nil && j != i {
			inmem.Connect(g.addr(j), w.InmemTransport)
			w.Connect(g.addr(i), inmem)
		}
	}
	cfg := g.cfgs[i]
	cfg.Transport = g.wires[i]
	n, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.nodes[i] = n
}

// node is a node's present incarnation.
func (g *group) node(i int) *Node {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.nodes[i]
}

// led is the node that another one believes to lead, -1 without one.
func (g *group) led(from int) int {
	leader := g.node(from).Leader()
	return slices.IndexFunc(g.cfgs, func(c Config) bool { return c.ServerID == leader })
}

// restart ends a node's incarnation and begins the next one.
func (g *group) restart(t *testing.T, i int) {
	t.Helper()
	mustClose(t, g.nodes[i])
	g.start(t, i)
}

// addr is a node's address, which is its id.
func (g *group) addr(i int) raft.ServerAddress { return raft.ServerAddress(fmt.Sprintf("fe-%d", i)) }

// ask is Config.AskLeader of a node, over the links.
func (g *group) ask(ctx context.Context, from int, strong bool) (Committed, error) {
	to := g.led(from)
	type reply struct {
		Committed
		err error
	}
	back := make(chan reply, 1)
	g.links.messages.Go(func() {
		if to < 0 || !g.links.pass(g.addr(from), g.addr(to)) {
			return
		}
		leader := g.node(to)
		index, err := leader.ReadIndex(ctx, strong)
		c := Committed{index, leader.Term()}
		if g.links.pass(g.addr(to), g.addr(from)) {
			back <- reply{c, err}
		}
	})
	select {
	case r := <-back:
		return r.Committed, r.err
	case <-ctx.Done():
		return Committed{}, doriserr.Wrap(doriserr.Timeout, ctx.Err(), "the leader did not answer")
	}
}

// between changes the ways between a node and all others, in both directions.
func (g *group) between(i int, c condition) {
	for j := range g.nodes {
		if j != i {
			g.links.set(g.addr(i), g.addr(j), c)
			g.links.set(g.addr(j), g.addr(i), c)
		}
	}
}

// cut takes a node from all others, heal gives it back.
func (g *group) cut(i int)  { g.between(i, condition{lost: true}) }
func (g *group) heal(i int) { g.between(i, condition{}) }

// leader waits until a node leads that is none of these.
func (g *group) leader(t *testing.T, except ...int) int {
	t.Helper()
	for range 1000 {
		for i, n := range g.nodes {
			if _, ok := n.Ready(); ok && !slices.Contains(except, i) {
				return i
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatal("nobody leads")
	return 0
}

func (g *group) close(t *testing.T) {
	t.Helper()
	for _, n := range g.nodes {
		mustClose(t, n)
	}
	g.links.messages.Wait()
}
