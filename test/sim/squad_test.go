package sim

import (
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/peer"
)

// hold is how long the loads of a flight wait in line. They are all there after a third of that time.
// A longer hold would let them pass the pilot.
const hold = 90 * time.Millisecond

// squad is clients that load at the same time.
type squad struct {
	c *cluster
	// pilot sends the load behind which the others wait.
	pilot   *client
	clients []*client
}

func (c *cluster) squad(n int) *squad {
	s := &squad{c: c, pilot: c.client()}
	for range n {
		s.clients = append(s.clients, c.client())
	}
	return s
}

// flight is one load of each client of a squad.
type flight struct {
	*squad
	name string
	// owner is the backend that commits the loads.
	owner *node
	loads []*load
	// errs are the answers, once wait has returned.
	errs     []error
	sent     sync.WaitGroup
	answered atomic.Int32
	// version is the table's before the loads.
	version int64
}

var (
	commitRequest = event{kind: request, name: commitService}
	commitReply   = event{kind: reply, name: commitService}
)

// at runs an action before a step of the next commit. The commit's request follows a write, and its reply a publish:
// what the connection carries before is gRPC's own.
func (c *cluster) at(step event, action func(*op)) *trigger {
	follows, ok := map[event]event{commitRequest: {kind: reply, name: writeService}, commitReply: {kind: request, name: peer.PublishService}}[step]
	if !ok {
		return c.before(1, step, action)
	}
	later := &trigger{c: c, pattern: step, left: 1, action: action, fired: make(chan struct{})}
	c.before(1, follows, func(*op) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.triggers = append(c.triggers, later)
	})
	return later
}

// launch sends loads like l, every third one as a Stream Load, and returns while they wait to be one draft. The next
// write and the next commit are that draft's. Each change may alter a load before it is sent.
func (s *squad) launch(name string, l load, changes ...func(i int, l *load)) *flight {
	c := s.c
	c.t.Helper()
	warm, first := l, l
	_ = s.pilot.send(&warm)     // finds the connections that an earlier fault has broken
	time.Sleep(2 * time.Second) // drafts pause after a failure
	f := &flight{squad: s, name: name + ", " + string(l.mode), errs: make([]error, len(s.clients))}
	c.note("sim", "%s", f.name)
	held := c.at(commitReply, func(o *op) { o.delay = hold })
	f.sent.Go(func() { _ = s.pilot.send(&first) })
	f.owner = held.wait().peer
	_, f.version = c.table(l.table())
	for i, cl := range s.clients {
		own := l
		if i%3 == 2 {
			own.stream, own.at = true, f.owner
		}
		for _, change := range changes {
			change(i, &own)
		}
		f.loads = append(f.loads, &own)
		f.sent.Go(func() {
			f.errs[i] = cl.send(&own)
			f.answered.Add(1)
		})
	}
	time.Sleep(hold / 3)
	if n := f.answered.Load(); n > 0 && len(changes) == 0 {
		f.problem("%d loads have not waited for the pilot's commit", n)
	}
	return f
}

func (f *flight) problem(format string, args ...any) {
	f.c.t.Helper()
	f.c.problem(f.name+": "+format, args...)
}

// delay makes the next message of a kind late, and returns when that message is on its way.
func (f *flight) delay(e event, by time.Duration) {
	f.c.t.Helper()
	f.c.at(e, func(o *op) { o.delay = by }).wait()
}

// wantAnswers waits for the answers, and wants each from place i on to contain text. The text of a success is "ok".
func (f *flight) wantAnswers(from int, text string) {
	f.c.t.Helper()
	f.sent.Wait()
	for i := from; i < len(f.loads); i++ {
		if got := describe(f.errs[i]); !strings.Contains(got, text) || text == "ok" && got != text {
			f.problem("%s is %s, want %s", f.loads[i], got, text)
		}
	}
}

// wantVersions waits for the answers, and wants the loads to have taken n versions.
func (f *flight) wantVersions(n int) {
	f.c.t.Helper()
	f.sent.Wait()
	if _, now := f.c.table(f.loads[0].table()); now-f.version != int64(n) {
		f.problem("%d loads took %d versions, want %d", len(f.loads), now-f.version, n)
	}
}

// wantShared wants all loads stored by one commit.
func (f *flight) wantShared() {
	f.c.t.Helper()
	f.wantAnswers(0, "ok")
	f.wantVersions(1)
}

// wantBegun wants all loads stored, and none by the draft.
func (f *flight) wantBegun() {
	f.c.t.Helper()
	f.wantAnswers(0, "ok")
	if f.loads[0].mode == ungroup {
		f.wantVersions(len(f.loads))
	}
	f.c.view(func(st *meta.State) {
		if last := st.Txn(st.NextTxnID() - 1); last.DraftID != 0 {
			f.problem("transaction %d is a draft's", last.ID)
		}
	})
}

// cleanLabels has the leader forget all finished transactions. That refuses new drafts too until the FSM's clock moves.
func (c *cluster) cleanLabels() {
	c.t.Helper()
	c.client().mustExec("CLEAN LABEL FROM d")
	c.propose(&meta.Tick{DeltaMs: 1, Term: c.term()})
}

// flood has each client send n loads like l in a loop, and returns how many versions they took.
func (s *squad) flood(l load, n int) (versions int64) {
	_, before := s.c.table(l.table())
	var loops sync.WaitGroup
	for _, cl := range s.clients {
		loops.Go(func() {
			for range n {
				own := l
				if err := cl.send(&own); err != nil {
					s.c.problem("%s is %s", &own, describe(err))
				}
			}
		})
	}
	loops.Wait()
	_, after := s.c.table(l.table())
	return after - before
}
