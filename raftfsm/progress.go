package raftfsm

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// aliveFor is how long after its last answer a member may take over leadership.
	aliveFor = time.Second
	// keptFor is how long after its last answer the log keeps what a member needs: a
	// machine may start again, and the state of a large cluster be loaded, in that time.
	keptFor = 10 * time.Minute
)

// progress is what a leader knows of the other members from their answers. It is safe
// for concurrent use.
type progress struct {
	mu sync.Mutex
	// since is when this node began to lead.
	since   time.Time
	members map[raft.ServerID]*member
}

// member is one of them.
type member struct {
	heard time.Time
	// has is the index through which it has this leader's log, as far as is known.
	has uint64
	// loads is the last index of the snapshot that it is receiving, 0 without one.
	loads uint64
	// snapshots counts those that it was sent.
	snapshots int64
	// failsSince is when the messages with entries began to go unanswered, zero if the last one was answered.
	failsSince time.Time
	// back is closed by its next answer. It is nil unless somebody waits for that.
	back chan struct{}
}

func newProgress() *progress { return &progress{members: map[raft.ServerID]*member{}} }

// begin begins a term in which this node leads.
func (p *progress) begin() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.since = time.Now()
	for _, m := range p.members {
		m.failsSince = time.Time{}
	}
}

// of is a member's entry. p.mu is held.
func (p *progress) of(id raft.ServerID) *member {
	m := p.members[id]
	if m == nil {
		m = &member{}
		p.members[id] = m
	}
	return m
}

// answered notes the answer to entries, a probe for where the logs agree, or a
// heartbeat, which says nothing of the log.
func (p *progress) answered(id raft.ServerID, r *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) {
	p.mu.Lock()
	defer p.mu.Unlock()
	m := p.of(id)
	m.heard = time.Now()
	if m.back != nil {
		close(m.back)
		m.back = nil
	}
	if len(r.Entries) > 0 {
		m.failsSince = time.Time{}
	}
	switch {
	case !a.Success:
		m.has = min(m.has, a.LastLog)
	case len(r.Entries) > 0:
		m.has = r.Entries[len(r.Entries)-1].Index
	case r.PrevLogEntry > 0:
		m.has = r.PrevLogEntry
	}
}

// unanswered notes that entries which were sent at a time got no answer.
func (p *progress) unanswered(id raft.ServerID, sent time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if m := p.of(id); m.failsSince.IsZero() {
		m.failsSince = sent
	}
}

// awaitAnswer returns when a member answers, or soon after this node has ceased to lead. Raft pauses after each message
// with entries that failed, twice as long each time, up to ten seconds: a frontend that is back would wait for the log
// so long. So such a message fails only when the member answers heartbeats again.
func (p *progress) awaitAnswer(id raft.ServerID, leads func() bool) {
	p.mu.Lock()
	m := p.of(id)
	if m.back == nil {
		m.back = make(chan struct{})
	}
	back := m.back
	p.mu.Unlock()
	for leads() {
		select {
		case <-back:
			return
		case <-time.After(time.Second):
		}
	}
}

// blocked counts the members that answer heartbeats, but have answered no entries for so long.
func (p *progress) blocked(members []raft.Server, since time.Duration) (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range members {
		if m := p.members[s.ID]; m != nil && time.Since(m.heard) < aliveFor && !m.failsSince.IsZero() && time.Since(m.failsSince) >= since {
			n++
		}
	}
	return n
}

// has reports whether a member is known to have the log through an index.
func (p *progress) has(id raft.ServerID, index uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.of(id).has >= index
}

// sends notes that a snapshot through an index is on its way to a member, until done
// is called.
func (p *progress) sends(id raft.ServerID, index uint64) (done func(err error)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	m := p.of(id)
	m.loads, m.heard = index, time.Now()
	m.snapshots++
	return func(err error) {
		p.mu.Lock()
		defer p.mu.Unlock()
		m.loads = 0
		if err == nil {
			m.has, m.heard = index, time.Now()
		}
	}
}

// needed is the first entry that one of the members may still need, or to: the last one
// that it has, after which others are sent. Who has not answered since this node leads may
// answer yet.
func (p *progress) needed(members []raft.Server, to uint64) uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range members {
		m := p.of(s.ID)
		if m.loads > 0 || time.Since(m.heard) < keptFor || time.Since(p.since) < keptFor {
			to = min(to, max(m.has, m.loads, 1))
		}
	}
	return to
}

// closeBehind is how many entries a member may lack and still take leadership at once.
const closeBehind = 1000

// successors are those of the voters that live. Who lacks much of the log comes last; otherwise
// they keep their order.
func (p *progress) successors(voters []raft.Server) []raft.Server {
	p.mu.Lock()
	defer p.mu.Unlock()
	live := slices.DeleteFunc(slices.Clone(voters), func(s raft.Server) bool {
		m := p.members[s.ID]
		return m == nil || time.Since(m.heard) >= aliveFor
	})
	most := uint64(0)
	for _, s := range live {
		most = max(most, p.members[s.ID].has)
	}
	has := func(s raft.Server) uint64 { return min(p.members[s.ID].has+closeBehind, most) }
	slices.SortStableFunc(live, func(a, b raft.Server) int { return cmp.Compare(has(b), has(a)) })
	return live
}

// snapshots is how many snapshots each member was sent.
func (p *progress) snapshots() map[string]int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := map[string]int64{}
	for id, m := range p.members {
		out[string(id)] = m.snapshots
	}
	return out
}

// leadsOthers reports whether somebody else could be elected in this node's place.
func (n *Node) leadsOthers() bool { return n.leading.Load() && len(n.voters()) > 1 }

// Leaderless is how long no leader has been heard from, or since this node led.
func (n *Node) Leaderless() time.Duration {
	if n.IsLeader() || n.leading.Load() { // raft notes the last contact before leading ends
		return 0
	}
	return min(time.Since(n.opened), time.Since(n.raft.LastContact()))
}

// needed is where the log begins that other members need, to if they need none of what
// is before it. Only the leader knows.
func (n *Node) needed(to uint64) uint64 {
	if !n.leading.Load() {
		return to
	}
	others := slices.Clone(n.raft.GetConfiguration().Configuration().Servers)
	others = slices.DeleteFunc(others, func(s raft.Server) bool { return string(s.ID) == n.id })
	return n.transport.progress.needed(others, to)
}

// Snapshots is how many snapshots this node has sent to each other member, by server
// id: one that gets them again and again never catches up.
func (n *Node) Snapshots() map[string]int64 { return n.transport.progress.snapshots() }
