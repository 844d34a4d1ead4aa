// Package fitness compares a frontend's links and disk with those of the other frontends. A frontend that is clearly
// worse off gives up its leadership and its clients (docs/internals/protocol/cluster.md#unhealthy-frontends).
package fitness

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/fe/backends"
	"dorisgo/internal/latest"
	"dorisgo/internal/probe"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/raftfsm"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
)

const (
	pollInterval = 500 * time.Millisecond
	// After silentPolls without an answer a link is silent, and a disk hangs. After stalePolls the metadata is stale.
	silentPolls, stalePolls = 6, 10
	// patience is the number of polls for which a difference must last. Frontends notice a crash up to 3 s apart.
	patience = 8
	// startLife is longer than a backend takes to ask all frontends in turn.
	startLife = 10 * time.Second
	// layoutLife is how long the replica sets are used before all tablets are read again.
	layoutLife = 10 * time.Second
)

// Node is the member of the raft group, as raftfsm.Node is.
type Node interface {
	ID() string
	View(func(*meta.State))
	Members() []raftfsm.Member
	IsLeader() bool
	Leader() string
	LowOnSpace() error
	CatchUp(ctx context.Context, strong bool) error
	HandOverTo(ctx context.Context, id string) error
}

// Monitor watches one frontend. It is safe for concurrent use.
type Monitor struct {
	Node  Node
	Reach func() backends.Reach
	// Notices gives this frontend's notices of direct writes, which travel with its health.
	Notices func() []*fepb.SenderNotice
	// Ask calls Hear and Health on another frontend.
	Ask func(context.Context, peer.Node) (*fepb.FrontendHealth, error)
	// AskLarge is that of a probe.Prober.
	AskLarge func(context.Context, peer.Node, []byte) error
	// Disk is that of the raft log.
	Disk   *probe.Disk
	Logger *slog.Logger

	last latest.Value[survey]
	// unconfirmed counts the polls since the metadata was last found to be current.
	unconfirmed atomic.Int64
	// heard has the last report of each frontend that has called this one, by id.
	heard sync.Map
	// starts has the time at which each backend last asked to register, by id.
	starts sync.Map
}

// NoteStart notes that a backend has asked this frontend to register it. One that cannot dial the leader never gets
// far enough to answer pings, so only these requests show that another frontend would be a better leader for it.
func (m *Monitor) NoteStart(backendID int64) { m.starts.Store(backendID, time.Now()) }

// starting are the backends that have lately asked to register, and have not answered a ping since.
func (m *Monitor) starting(usable []int64) (ids []int64) {
	for id, at := range m.starts.Range {
		if time.Since(at.(time.Time)) > startLife || slices.Contains(usable, id.(int64)) {
			m.starts.CompareAndDelete(id, at)
		} else {
			ids = append(ids, id.(int64))
		}
	}
	return ids
}

type report struct {
	health *fepb.FrontendHealth
	at     time.Time
}

// Hear notes the health of a frontend that has called. A leader that can dial nobody learns of a successor only in this way.
func (m *Monitor) Hear(id string, h *fepb.FrontendHealth) {
	if h != nil {
		m.heard.Store(id, report{h, time.Now()})
	}
}

// survey is the result of a poll.
type survey struct {
	layout
	own *fepb.FrontendHealth
	// others are the frontends that answer or call, by id. Those that start or stop have nil.
	others map[string]*fepb.FrontendHealth
	faults []backends.Fault
}

// Health returns this frontend's report for the other frontends, or nil if there are none. The caller must not change it.
func (m *Monitor) Health() *fepb.FrontendHealth { return m.last.Get().own }

// Unfit is nil unless clients are better served elsewhere.
func (m *Monitor) Unfit() error {
	if why := m.Health().GetUnready(); why != "" {
		return doriserr.New(doriserr.Stopping, "this frontend %s: connect to another frontend, and see dorisgo cluster health", why)
	}
	return nil
}

// Outdone is like Unfit, but nil while no other frontend is ready either, as during an election.
func (m *Monitor) Outdone() error {
	for _, other := range m.last.Get().others {
		if other != nil && other.Unready == "" {
			return m.Unfit()
		}
	}
	return nil
}

// Faults are the links and disks of frontends that fail or are slow, except for this frontend's links to single backends.
func (m *Monitor) Faults() []backends.Fault { return m.last.Get().faults }

// SenderNotices are those of all frontends.
func (m *Monitor) SenderNotices() []*fepb.SenderNotice {
	list := m.Notices()
	for _, other := range m.last.Get().others {
		list = append(list, other.GetSenderNotices()...)
	}
	return list
}

// GivesWayFor reports whether this frontend would hand over its leadership if it lost a backend.
func (m *Monitor) GivesWayFor(backendID int64) bool {
	s := m.last.Get()
	for _, other := range s.others {
		own := proto.CloneOf(s.own)
		own.Mutual = without(own.Mutual, backendID)
		if slices.Contains(other.GetMutual(), backendID) && s.asLeader(own, other) != none {
			return true
		}
	}
	return false
}

// Run polls until ctx ends. It leaves a write to a hung disk behind, so that the process can exit.
func (m *Monitor) Run(ctx context.Context) {
	var confirming sync.WaitGroup
	defer confirming.Wait()
	confirming.Go(func() { m.confirm(ctx) })
	links := probe.Prober[peer.Node, *fepb.FrontendHealth]{MinPolls: silentPolls, MaxPolls: silentPolls, Ask: m.Ask, AskLarge: m.AskLarge}
	defer links.Wait()
	disk := probe.Prober[*probe.Disk, struct{}]{MinPolls: silentPolls, MaxPolls: silentPolls, Ask: probe.Touch}
	var past history
	for ; ctx.Err() == nil; retry.Sleep(ctx, pollInterval) {
		others, names := m.nodes()
		if len(others) == 0 {
			// The only frontend gives way to nobody, but the status must tell why all commits wait.
			alone := &survey{own: &fepb.FrontendHealth{DiskHangs: disk.Poll(ctx, []*probe.Disk{m.Disk})[m.Disk].Silent}}
			m.last.Set(survey{faults: slices.Collect(maps.Values(alone.findFaults(m.Node.ID(), names)))})
			retry.Sleep(ctx, 3*pollInterval) // spares the disk of an idle standalone
			continue
		}
		readings := links.Poll(ctx, others)
		s := m.measure(readings, disk.Poll(ctx, []*probe.Disk{m.Disk})[m.Disk])
		s.layout = m.layout()
		s.own.Unready = past.unready(s)
		if m.unconfirmed.Add(1) > stalePolls || m.narrowToLeader(readings) {
			s.own.Unready = stale
		}
		s.faults = past.lasting(s.findFaults(m.Node.ID(), names))
		m.publish(s)
		if to, why := past.successor(s); to != "" && m.Node.IsLeader() {
			past.handedOver(to, why, m.handOver(ctx, to, "frontend "+names.frontends[to]+" "+why.String()))
		}
	}
	go func() {
		disk.Wait()
		m.Disk.Close()
	}()
}

const stale = "cannot keep up with the leader's metadata"

// narrowToLeader reports whether large messages do not pass between this frontend and a leader that is sound otherwise.
// Until there is a large entry, the log would seem to move.
func (m *Monitor) narrowToLeader(links map[peer.Node]probe.Reading[*fepb.FrontendHealth]) bool {
	for to, r := range links {
		if r.Narrow && to.UUID == m.Node.Leader() && r.Answer.GetCanLead() {
			return true
		}
	}
	return false
}

// confirm does what each statement does first. That takes the links to and from the leader, and a log that moves.
func (m *Monitor) confirm(ctx context.Context) {
	for retry.Sleep(ctx, pollInterval) {
		if m.Node.CatchUp(ctx, false) == nil {
			m.unconfirmed.Store(0)
		}
	}
}

// nodes returns the other frontends, and the names of all nodes.
func (m *Monitor) nodes() (others []peer.Node, n names) {
	n = names{map[string]string{}, map[int64]*meta.Backend{}}
	m.Node.View(func(st *meta.State) {
		for _, f := range st.Frontends() {
			n.frontends[f.ID] = f.RPCAddr
			if f.ID != m.Node.ID() && f.RPCAddr != "" {
				others = append(others, peer.Node{UUID: f.ID, Addr: f.RPCAddr})
			}
		}
		for _, b := range st.Backends() {
			n.backends[b.ID] = b
		}
	})
	return others, n
}

func (m *Monitor) layout() layout {
	if l := m.last.Get().layout; time.Now().Before(l.expires) {
		return l
	}
	return layout{expires: time.Now().Add(layoutLife), replicaSets: sync.OnceValue(func() [][]int64 {
		var all []*meta.Backend
		var tables []*meta.Table
		m.Node.View(func(st *meta.State) { all, tables = st.Backends(), st.Tables(0) })
		return replicaSetsOf(all, tables)
	})}
}

func (m *Monitor) measure(links map[peer.Node]probe.Reading[*fepb.FrontendHealth], disk probe.Reading[struct{}]) *survey {
	self, reach := m.Node.ID(), m.Reach()
	own := &fepb.FrontendHealth{
		Usable: reach.Usable, Mutual: reach.Mutual, BackendDelayUs: reach.Delay.Microseconds(), DiskUs: disk.RoundTrip.Microseconds(), DiskHangs: disk.Silent,
		Starting: m.starting(reach.Usable), SlowBackends: reach.Slow, SlowFrontends: slowLinks(links),
		SenderNotices: m.Notices(),
	}
	s := &survey{own: own, others: map[string]*fepb.FrontendHealth{}}
	trips := map[string]time.Duration{self: 0}
	for to, r := range links {
		if r.Silent {
			own.Unreached = append(own.Unreached, to.UUID)
			if r.Narrow { // its small answers still arrive, and may show a successor
				s.others[to.UUID] = r.Answer
			} else if last, ok := m.heard.Load(to.UUID); ok && time.Since(last.(report).at) < silentPolls*pollInterval {
				s.others[to.UUID] = last.(report).health
			}
			continue
		}
		s.others[to.UUID] = r.Answer
		if slices.Contains(r.Answer.GetUnreached(), self) {
			continue
		}
		trips[to.UUID] = r.RoundTrip
		if r.RoundTrip < tooSlow {
			own.Linked++
		}
	}
	voters := map[string]bool{}
	for _, member := range m.Node.Members() {
		if member.Voter {
			voters[member.ID] = true
		}
	}
	maps.DeleteFunc(trips, func(id string, _ time.Duration) bool { return !voters[id] })
	if half := len(voters) / 2; voters[self] && len(trips) > half {
		own.FrontendDelayUs = slices.Sorted(maps.Values(trips))[half].Microseconds()
		own.CanLead = !own.DiskHangs && m.Node.LowOnSpace() == nil
	}
	return s
}

// slowLinks returns the frontends that answer far later than the nearest one.
func slowLinks(links map[peer.Node]probe.Reading[*fepb.FrontendHealth]) (ids []string) {
	var best time.Duration
	for _, r := range links {
		best = probe.Best(best, r.RoundTrip)
	}
	for to, r := range links {
		if !r.Silent && probe.Slow(r.RoundTrip, best) {
			ids = append(ids, to.UUID)
		}
	}
	return ids
}

func (m *Monitor) publish(s *survey) {
	switch why := s.own.Unready; why {
	case m.Health().GetUnready():
	case "":
		m.Logger.Info("this frontend can serve again")
	default:
		m.Logger.Warn("this frontend is not ready", "why", "it "+why)
	}
	m.last.Set(*s)
}

// handOverTime bounds the pause in the polls. Raft finishes a slower transfer by itself.
const handOverTime = 2 * time.Second

func (m *Monitor) handOver(ctx context.Context, to, why string) (done bool) {
	m.Logger.Warn("this frontend hands over its leadership", "why", why)
	ctx, cancel := context.WithTimeout(ctx, handOverTime)
	defer cancel()
	err := m.Node.HandOverTo(ctx, to)
	if err != nil {
		m.Logger.Warn("cannot hand leadership to another frontend", "err", err)
	}
	return err == nil
}
