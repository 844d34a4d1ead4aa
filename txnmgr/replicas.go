package txnmgr

import (
	"context"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// A BE speaks of a replica in heartbeats, and in its answers to publishes and clones. These
// overtake each other, so each has a sequence number, and the newest one counts.

// reportLife is longer than any report is under way.
const reportLife = 10 * time.Minute

// newestReports are the last ones about a BE's replicas.
type newestReports struct {
	// turn is held from a look at the rest until the log has what follows from it.
	turn chan struct{}
	// recent becomes older after reportLife, which forgets the replicas that are gone.
	recent, older map[reportKey]replicaReport
	since         time.Time
	// undecided says that an event got no answer, and may still reach the log.
	undecided bool
}

type reportKey struct {
	bootEpoch       uint64
	tablet, replica int64
}

// replicaReport has the first version that a replica lacks, 0 for none.
type replicaReport struct {
	sequence uint64
	hole     int64
}

// note takes a report, and returns the newest one. That of an older build has no number, and
// is taken as it comes.
func (n *newestReports) note(key reportKey, r replicaReport) replicaReport {
	if r.sequence == 0 {
		return r
	}
	for _, known := range []replicaReport{n.recent[key], n.older[key]} {
		if known.sequence > r.sequence {
			r = known
		}
	}
	n.recent[key] = r
	return r
}

// inTurn proposes the events that a BE's report comes to, before any other report is looked at.
func (m *Manager) inTurn(ctx context.Context, be *meta.Backend, events func(*meta.State, *newestReports) []*meta.ReportReplica) error {
	m.mu.Lock()
	n := m.newest[be.ID]
	if n == nil {
		n = &newestReports{turn: make(chan struct{}, 1)}
		m.newest[be.ID] = n
	}
	m.mu.Unlock()
	select {
	case n.turn <- struct{}{}:
		defer func() { <-n.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if time.Since(n.since) > reportLife {
		n.recent, n.older, n.since = map[reportKey]replicaReport{}, n.recent, time.Now()
	}
	if n.undecided {
		// A report is compared with the state, so that event must be applied first. This one names no tablet, and changes nothing.
		barrier := &meta.ReportReplica{Event: meta.ReplicaMissing, BackendID: be.ID, BootEpoch: be.BootEpoch}
		if _, err := m.cfg.Node.Propose(ctx, barrier); err != nil && !doriserr.Is(err, doriserr.Conflict) {
			return err
		}
	}
	err := m.proposeEvents(ctx, func(s *meta.State) []*meta.ReportReplica { return events(s, n) })
	n.undecided = doriserr.Is(err, doriserr.Unknown)
	return err
}

func (m *Manager) proposeEvents(ctx context.Context, of func(*meta.State) []*meta.ReportReplica) error {
	var events []*meta.ReportReplica
	m.cfg.Node.View(func(s *meta.State) { events = of(s) })
	if len(events) > 0 {
		defer m.notify() // a repaired replica may complete a majority
	}
	for _, e := range events {
		// Conflict says that the replica was dropped, which its BE finds out by itself.
		if _, err := m.cfg.Node.Propose(ctx, e); err != nil && !doriserr.Is(err, doriserr.Conflict) {
			return err
		}
	}
	return nil
}

// publishedReplicas proposes what the answer to a publish says about replicas.
func (m *Manager) publishedReplicas(ctx context.Context, o *order, reply *bepb.PublishReply) error {
	events := func(s *meta.State) []*meta.ReportReplica { return o.Events(s, o.backend.BootEpoch, reply) }
	if len(reply.Holes) == 0 {
		return m.proposeEvents(ctx, events)
	}
	return m.inTurn(ctx, o.backend, func(s *meta.State, n *newestReports) []*meta.ReportReplica {
		for _, h := range reply.Holes {
			h.Version = n.note(reportKey{o.backend.BootEpoch, h.TabletId, h.ReplicaId}, replicaReport{h.Sequence, h.Version}).hole
		}
		reply.Holes = slices.DeleteFunc(reply.Holes, func(h *bepb.TabletHole) bool { return h.Version == 0 })
		return events(s)
	})
}

// Cloned tells the log what a clone has brought a replica.
func (m *Manager) Cloned(ctx context.Context, be *meta.Backend, r *bepb.TabletReplica, reply *bepb.CloneTabletReply) error {
	return m.inTurn(ctx, be, func(_ *meta.State, n *newestReports) []*meta.ReportReplica {
		newest := n.note(reportKey{be.BootEpoch, r.TabletId, r.ReplicaId}, replicaReport{reply.Sequence, reply.Hole})
		return CloneEvents(be, r, reply.Through, newest.hole)
	})
}

// CloneEvents returns the commands that record a clone through a version. If the replica still lacks a
// version, that is recorded first. Otherwise the repair could mark the replica as complete.
func CloneEvents(be *meta.Backend, r *bepb.TabletReplica, through, hole int64) []*meta.ReportReplica {
	event := func(kind meta.ReplicaEvent, version int64) *meta.ReportReplica {
		return &meta.ReportReplica{Event: kind, TabletID: r.TabletId, BackendID: be.ID, BootEpoch: be.BootEpoch, ReplicaID: r.ReplicaId, Version: version}
	}
	if hole == 0 {
		return []*meta.ReportReplica{event(meta.ReplicaRepaired, through)}
	}
	return []*meta.ReportReplica{event(meta.ReplicaMissing, hole), event(meta.ReplicaRepaired, min(through, hole-1))}
}

// ReportReplicas proposes what a heartbeat or a registration says about replicas.
func (m *Manager) ReportReplicas(ctx context.Context, be *meta.Backend, states []*fepb.ReplicaState) error {
	if len(states) == 0 {
		return nil
	}
	return m.inTurn(ctx, be, func(s *meta.State, n *newestReports) []*meta.ReportReplica {
		return BeatEvents(s, be, slices.DeleteFunc(slices.Clone(states), func(r *fepb.ReplicaState) bool {
			return n.note(reportKey{be.BootEpoch, r.TabletId, r.ReplicaId}, replicaReport{r.Sequence, r.Hole}).sequence > r.Sequence
		}))
	})
}

// BeatEvents are what the log is to learn of replicas from a BE's heartbeat: those
// that lack a version that they were believed to hold, and those that have what
// they lacked.
func BeatEvents(s *meta.State, be *meta.Backend, states []*fepb.ReplicaState) []*meta.ReportReplica {
	var events []*meta.ReportReplica
	for _, r := range states {
		missing := s.FirstMissing(r.PartitionId, r.TabletId, be.ID)
		e := &meta.ReportReplica{TabletID: r.TabletId, BackendID: be.ID, BootEpoch: be.BootEpoch, ReplicaID: r.ReplicaId}
		switch {
		case r.ReplicaId == 0:
			continue // one that nothing was ever written to
		case r.Hole > 0 && !s.Lacks(r.PartitionId, r.TabletId, be.ID, r.Hole):
			e.Event, e.Version = meta.ReplicaMissing, r.Hole
		case r.Hole == 0 && missing > 0 && missing <= r.Through:
			e.Event, e.Version = meta.ReplicaRepaired, r.Through
		default:
			continue
		}
		events = append(events, e)
	}
	return events
}
