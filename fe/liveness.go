package fe

import (
	"context"
	"time"

	"dorisgo/fe/backends"
	"dorisgo/internal/retry"
	"dorisgo/meta"
)

// handOverWithin is how long a silent backend is spared if the fault seems to be the leader's own.
const handOverWithin = 12 * time.Second

// watchBackends follows heartbeats for one term: a BE that was silent for too
// long is marked dead by a command. A new leader first hears everybody out.
func (n *Node) watchBackends(ctx context.Context, _ uint64) {
	now := time.Now()
	window := heartbeatWindow{open: now, last: now, pause: max(2*n.cfg.Heartbeat, n.cfg.DeadAfter/2), seen: map[int64]sighting{}}
	for range retry.Every(ctx, n.cfg.Heartbeat) {
		window.observe(time.Now())
		beats := n.Reports.LastBeats()
		for _, b := range n.catalog.LiveBackends() {
			last := window.openFor(b)
			if beat, ok := beats[b.ID]; ok && beat.BootEpoch == b.BootEpoch && beat.At.After(last) {
				last = beat.At
			}
			if silence := time.Since(last); silence < n.cfg.DeadAfter || silence < handOverWithin && n.fitness.GivesWayFor(b.ID) {
				continue
			}
			_, err := n.txns.ProposeTimed(ctx, &meta.SetBackendAlive{ID: b.ID, BootEpoch: b.BootEpoch, ErrMsg: "no heartbeat since " + last.Format(time.DateTime)})
			if err != nil && ctx.Err() == nil {
				n.log.Warn("cannot mark a silent backend as dead", "backend_id", b.ID, "err", err)
				continue
			}
			n.log.Warn("backend is silent and counts as dead", "backend_id", b.ID, "host", b.Host)
		}
	}
}

// heartbeatWindow tracks how long this frontend has been receiving heartbeats. A pause of its own
// process starts the window again, since the silence then says nothing about the backends.
type heartbeatWindow struct {
	// previous is the poll before the last one.
	open, previous, last time.Time
	// pause is the gap between two polls from which on this process counts as paused.
	pause time.Duration
	// seen has the latest incarnation of each backend, by its id.
	seen map[int64]sighting
}

// sighting is an incarnation of a backend, and the last poll that did not find it yet.
type sighting struct {
	bootEpoch uint64
	after     time.Time
}

// observe is called at each poll, and returns the start of the window.
func (e *heartbeatWindow) observe(now time.Time) time.Time {
	if now.Sub(e.last) > e.pause {
		e.open = now
	}
	e.previous, e.last = e.last, now
	return e.open
}

// openFor is the start of the window for one backend. An incarnation is in the metadata a moment
// before its registration counts as a heartbeat, and is not to blame for the silence before it.
func (e *heartbeatWindow) openFor(b *meta.Backend) time.Time {
	s, ok := e.seen[b.ID]
	if !ok || s.bootEpoch != b.BootEpoch {
		s = sighting{b.BootEpoch, e.previous}
		e.seen[b.ID] = s
	}
	if s.after.After(e.open) {
		return s.after
	}
	return e.open
}

// newHealth keeps loads and queries away from the backends that this frontend's pings find sick.
func (n *Node) newHealth() *backends.Health {
	return &backends.Health{
		Cluster: func() (all []*meta.Backend, self string) {
			n.Raft.View(func(st *meta.State) {
				if f := st.Frontend(n.Raft.ID()); f != nil {
					all, self = st.Backends(), f.RPCAddr
				}
				if len(all) == 1 && len(st.Frontends()) < 2 && n.Backends.Local(all[0]) != nil {
					all = nil // a standalone has no link that could fail
				}
			})
			return all, self
		},
		Beats:  func(id int64) bool { return time.Since(n.Reports.LastBeats()[id].At) < 3*n.cfg.Heartbeat },
		GiveUp: n.Backends.GiveUp, Ping: n.cfg.Pool.Ping, PingLarge: n.cfg.Pool.PingLarge, Tell: n.router.Avoid, TellBusy: n.router.SetBusy, Logger: n.log,
	}
}

// healthOf is backends.Backends.Health.
func (n *Node) healthOf(id int64) (alive, able bool) {
	n.Raft.View(func(st *meta.State) { alive, able = st.IsAlive(id), n.router.Health().MayRunJob(st.Backend(id)) })
	return alive, able
}
