package member

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/raftfsm"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

// Node is the member of the raft group, as raftfsm.Node is.
type Node interface {
	ID() string
	BootEpoch() uint64
	MinLevel() uint32
	Membership() raftfsm.Membership
	Promise(cluster, founder string) error
	Retract(cluster string) error
	Found(ctx context.Context, voters []string) error
	Dropped() error

	View(f func(*meta.State))
	AppliedIndex() uint64
	Term() uint64
	LastIndex() uint64
	Leader() string
	Ready() (index uint64, ok bool)
	Propose(ctx context.Context, c meta.Command) (meta.Result, error)

	Members() []raftfsm.Member
	AddNonvoter(ctx context.Context, id string) error
	AddVoter(ctx context.Context, id string) error
	RemoveVote(ctx context.Context, id string) error
	Remove(ctx context.Context, id string) error
	HandOver(ctx context.Context) error
}

// Config is what Members work with.
type Config struct {
	Node Node
	// Dial returns a client of the frontend at an address (host:port).
	Dial func(n peer.Node) fepb.MembershipClient
	// Self is what this frontend registers with.
	Self meta.Frontend
	// FlightPort is its port of Arrow Flight SQL, 0 if it has none.
	FlightPort int
	// Site has its keys zone and machine.
	Site *fepb.Site
	// Health is what it tells other frontends of its links and disk. It may be nil.
	Health func(*fepb.StatusRequest) *fepb.FrontendHealth
	// Seeds are addresses (host:port) of frontends of the cluster; a name may have
	// several addresses. This one's may be among them.
	Seeds []string
	// Resolve looks up a host's addresses.
	Resolve func(ctx context.Context, host string) ([]string, error)
	// Expected is how many frontends found a cluster together.
	Expected int
	// Heard is what else is known of clusters around: addresses of their frontends, and
	// in use the id of a cluster some other node belongs to. It may be nil.
	Heard func() (frontends []string, inUse string)
	// ListenFirst is how long to listen to Heard before a cluster is founded.
	ListenFirst time.Duration
	// NewCluster founds a cluster even if Heard knows one.
	NewCluster bool
	Logger     *slog.Logger
}

// Members is what a frontend knows of the others. It is safe for concurrent use.
type Members struct {
	cfg   Config
	begun time.Time
	// admitted is closed once Admit has let this frontend take part.
	admitted chan struct{}

	mu   sync.Mutex
	seen map[string]*Seen
	// moved has the addresses of frontends that called from elsewhere than the metadata say, by id.
	moved map[string]string
	// other is where another process with this one's id answered at the last poll.
	other string
	// silentSeeds are the addresses of the seeds that did not answer the last poll.
	silentSeeds []string
	// waits is what Enter waits for.
	waits string
}

// Seen is what a frontend last said of itself.
type Seen struct {
	*fepb.StatusReply
	At time.Time
	// by is the address at which it answered.
	by string
}

// New returns the Members of a frontend that has only begun.
func New(cfg Config) *Members {
	if cfg.Resolve == nil {
		cfg.Resolve = net.DefaultResolver.LookupHost
	}
	return &Members{cfg: cfg, begun: time.Now(), admitted: make(chan struct{}), seen: map[string]*Seen{}, moved: map[string]string{}}
}

// Admit refuses to take part in raft with a directory that was put back to an older copy
// of itself: it has forgotten what it stored for others and whom it voted for. The others
// know in which boot epoch this frontend registered last, and how far it was in that incarnation;
// or the directory's owner answers itself. Nor does it admit one that was
// dropped, or given up by a recovery, whose log those that continued must not get. It is
// called once.
func (m *Members) Admit(ctx context.Context) error {
	is := m.cfg.Node.Membership()
	found := map[string]*Seen{}
	if is.Member {
		found, _ = m.poll(ctx)
	}
	for id, s := range found {
		if s.Dropped && s.ClusterId == is.Cluster {
			return m.cfg.Node.Dropped()
		}
		if s.ClusterId != is.Cluster {
			continue
		}
		if s.BootEpoch >= m.cfg.Node.BootEpoch() {
			return doriserr.New(doriserr.Conflict,
				"frontend %s knows this one in boot epoch %d, and its directory has counted to %d only: it is an older copy, or a second process uses it. Empty it to let this frontend join as a new one", id, s.BootEpoch, m.cfg.Node.BootEpoch()-1)
		}
		if s.CallerApplied > m.cfg.Node.LastIndex() || s.CallerTerm > m.cfg.Node.Term() {
			return doriserr.New(doriserr.Conflict,
				"frontend %s saw this one at log entry %d of term %d, and its directory has %d of term %d: it is an older copy. Empty it to let this frontend join as a new one", id, s.CallerApplied, s.CallerTerm, m.cfg.Node.LastIndex(), m.cfg.Node.Term())
		}
	}
	if addr := m.twin(); is.Member && addr != "" {
		return doriserr.New(doriserr.Conflict, "another process at %s runs as this frontend: stop it, or empty this directory if it is a copy of the other one's", addr)
	}
	close(m.admitted)
	return nil
}

// The timing of polls of the others.
const (
	pollInterval = time.Second
	pollTimeout  = time.Second
	// aliveFor is how long an answer shows that a frontend is alive.
	aliveFor = 3 * time.Second
)

// Run asks the others how they are until ctx ends, so that this frontend knows where
// each of them is, whoever leads. It returns an error if the cluster has dropped this
// frontend.
func (m *Members) Run(ctx context.Context) error {
	for range retry.NowAndEvery(ctx, pollInterval) {
		dropped := m.dropped(m.cfg.Node.ID())
		if !dropped {
			found, _ := m.poll(ctx)
			for _, s := range found {
				if s.ClusterId != m.cfg.Node.Membership().Cluster {
					continue
				}
				dropped = dropped || s.Dropped
				if s.BootEpoch > m.cfg.Node.BootEpoch() {
					return doriserr.New(doriserr.Conflict, "another process has started as this frontend, in boot epoch %d after %d: this one must stop", s.BootEpoch, m.cfg.Node.BootEpoch())
				}
			}
		}
		if dropped {
			return m.cfg.Node.Dropped()
		}
	}
	return nil
}

// twin is where another process answered with this one's id, empty if none did.
func (m *Members) twin() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.other
}

// dropped reports whether the cluster has dropped a frontend and raft does without it. One
// that left earlier could take the majority along that has to remove it.
func (m *Members) dropped(id string) (dropped bool) {
	m.cfg.Node.View(func(st *meta.State) { dropped = st.FrontendDropped(id) })
	return dropped && !slices.ContainsFunc(m.cfg.Node.Members(), func(r raftfsm.Member) bool { return r.ID == id })
}

// self is where this frontend is, and how far.
func (m *Members) self() *fepb.StatusReply {
	return &fepb.StatusReply{
		ServerId: m.cfg.Node.ID(), RaftAddr: m.cfg.Self.RaftAddr, RpcAddr: m.cfg.Self.RPCAddr, Applied: m.cfg.Node.AppliedIndex(), StartedMs: m.begun.UnixMilli(),
		FlightPort: int32(m.cfg.FlightPort), Site: m.cfg.Site, MinLevel: m.cfg.Node.MinLevel(),
	}
}

// Seen is what a frontend last said, if it has said anything, and whether it still
// answers.
func (m *Members) Seen(id string) (s Seen, alive bool) {
	if id == m.cfg.Node.ID() {
		return Seen{StatusReply: m.self(), At: time.Now()}, true
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if last := m.seen[id]; last != nil {
		return *last, time.Since(last.At) < aliveFor
	}
	return Seen{StatusReply: &fepb.StatusReply{}}, false
}

// Missing says which frontends to start if too few answer for one to lead, and is otherwise empty.
func (m *Members) Missing() string {
	up, silent := m.Minority()
	if silent == nil {
		return ""
	}
	return fmt.Sprintf("a majority of the frontends is missing, %d of %d answer: start %s", up, up+len(silent), strings.Join(silent, " or "))
}

// Minority counts the voters that answer, and names the others. silent is nil if enough
// answer for one to lead, or this frontend knows no cluster yet.
func (m *Members) Minority() (up int, silent []string) {
	voters := 0
	unnamed := false
	for _, r := range m.cfg.Node.Members() {
		if !r.Voter {
			continue
		}
		voters++
		if _, alive := m.Seen(r.ID); !alive {
			addrs := m.Find(r.ID)
			unnamed = unnamed || len(addrs) == 0
			silent = append(silent, append(addrs, r.ID)[0])
		}
	}
	up = voters - len(silent)
	if voters == 0 || up > voters/2 {
		return up, nil
	}
	// After a restart, the addresses may be in log entries that only a leader can confirm. An id tells a user nothing.
	m.mu.Lock()
	defer m.mu.Unlock()
	if unnamed && len(m.silentSeeds) == len(silent) {
		silent = slices.Sorted(slices.Values(m.silentSeeds))
	}
	return up, silent
}

// Older asks the other frontends of this cluster, and returns those whose build has a lower floor than this one's.
// enough says that a majority of the voters has answered with a build that has not.
func (m *Members) Older(ctx context.Context) (older []*Seen, enough bool) {
	node := m.cfg.Node
	found, _ := m.poll(ctx)
	found[node.ID()] = &Seen{StatusReply: m.self()}
	voters, newer := 0, 0
	for _, r := range node.Members() {
		s := found[r.ID]
		if s != nil && s.MinLevel < node.MinLevel() {
			older = append(older, s)
		} else if s != nil && r.Voter {
			newer++
		}
		if r.Voter {
			voters++
		}
	}
	return older, newer > voters/2
}

// Votes reports whether a frontend has a vote.
func (m *Members) Votes(id string) bool {
	return slices.ContainsFunc(m.cfg.Node.Members(), func(s raftfsm.Member) bool { return s.ID == id && s.Voter })
}

// Find names the raft addresses of a frontend: where it was seen, then where it last
// registered.
func (m *Members) Find(id string) (addrs []string) {
	s, _ := m.Seen(id)
	if s.RaftAddr != "" {
		addrs = append(addrs, s.RaftAddr)
	}
	m.cfg.Node.View(func(st *meta.State) {
		if f := st.Frontend(id); f != nil && f.RaftAddr != "" && f.RaftAddr != s.RaftAddr {
			addrs = append(addrs, f.RaftAddr)
		}
	})
	return addrs
}

// LeaderAddr is where the leader takes calls, empty while nobody knows.
func (m *Members) LeaderAddr() (addr string) {
	id := m.cfg.Node.Leader()
	if s, _ := m.Seen(id); s.RpcAddr != "" {
		return s.RpcAddr
	}
	m.cfg.Node.View(func(st *meta.State) {
		if f := st.Frontend(id); f != nil {
			addr = f.RPCAddr
		}
	})
	return addr
}

// Addrs is where frontends take calls (host:port), this one included.
func (m *Members) Addrs() []string {
	addrs := append(m.known(), m.cfg.Self.RPCAddr)
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range m.seen {
		if !slices.Contains(addrs, s.RpcAddr) {
			addrs = append(addrs, s.RpcAddr)
		}
	}
	return addrs
}

// poll asks every frontend whose address is known how it is. It returns the answers
// of the others by server id, and why seeds did not answer.
func (m *Members) poll(ctx context.Context) (found map[string]*Seen, silent []error) {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	found = map[string]*Seen{}
	asked, twin := map[string]bool{}, ""
	var silentSeeds []string
	ask := func(addr string, seed bool) {
		mu.Lock()
		defer mu.Unlock()
		if asked[addr] || addr == m.cfg.Self.RPCAddr {
			return
		}
		asked[addr] = true
		wg.Go(func() {
			s, err := m.status(ctx, addr)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil && s.ServerId != m.cfg.Node.ID():
				found[s.ServerId] = s
			case err == nil && s.StartedMs != m.begun.UnixMilli():
				twin = addr
			case err != nil && seed:
				silent = append(silent, fmt.Errorf("%s: %w", addr, err))
				silentSeeds = append(silentSeeds, addr)
			}
		})
	}
	for _, seed := range m.cfg.Seeds {
		host, port, err := net.SplitHostPort(seed)
		if err == nil {
			wg.Go(func() {
				ips, err := m.cfg.Resolve(ctx, host)
				if err != nil {
					mu.Lock()
					defer mu.Unlock()
					silent = append(silent, err)
				}
				for _, ip := range ips {
					ask(net.JoinHostPort(ip, port), true)
				}
			})
		}
	}
	for _, addr := range m.known() {
		ask(addr, false)
	}
	wg.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.other = twin
	m.silentSeeds = silentSeeds
	maps.Copy(m.seen, found)
	return found, silent
}

// known are the addresses of frontends from the metadata and from elsewhere.
func (m *Members) known() (addrs []string) {
	m.cfg.Node.View(func(st *meta.State) {
		for _, f := range st.Frontends() {
			if f.ID != m.cfg.Node.ID() && f.RPCAddr != "" {
				addrs = append(addrs, f.RPCAddr)
			}
		}
	})
	if m.cfg.Heard != nil {
		more, _ := m.cfg.Heard()
		addrs = append(addrs, more...)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.AppendSeq(addrs, maps.Values(m.moved))
}

// calledFrom notes the address that a frontend gave, if it is not the recorded one, so that the next poll asks there.
func (m *Members) calledFrom(f *meta.Frontend, addr string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch addr {
	case "":
	case f.RPCAddr:
		delete(m.moved, f.ID)
	default:
		m.moved[f.ID] = addr
	}
}

func (m *Members) status(ctx context.Context, addr string) (*Seen, error) {
	request := &fepb.StatusRequest{ServerId: m.cfg.Node.ID()}
	select {
	case <-m.admitted: // until then, it may be a copy of a frontend that runs elsewhere
		request.RpcAddr = m.cfg.Self.RPCAddr
	default:
	}
	r, err := m.cfg.Dial(peer.Node{Addr: addr}).Status(ctx, request)
	if err != nil {
		return nil, err
	}
	return &Seen{r, time.Now(), addr}, nil
}
