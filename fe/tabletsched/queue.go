package tabletsched

import (
	"cmp"
	"slices"
)

// queuedClone is a replica that waits for a slot.
type queuedClone struct {
	*task
	replica *replicaView
	// missing is the first version that it lacks, and version what its source must have.
	missing, version int64
	sinceMs          int64
	// writtenAtMs is that of the planner until a clone has failed, so that one replica cannot keep a slot by failing.
	writtenAtMs int64
}

// queueClone queues a replica that lacks something, or is Cloning: that of an
// empty tablet lacks nothing and waits for a clone anyway, as does one that has waited for loads.
func (p *planner) queueClone(t *task, r *replicaView) {
	part, tablet := t.part, t.tablet
	missing := p.s.FirstMissing(part.ID, tablet.ID, r.BackendID)
	if !r.alive || p.in.Suspects.Broken(r.BackendID) || missing == 0 && (!r.Cloning || p.s.AwaitedLoad(part.ID, tablet.ID, r.Replica) != nil) {
		return
	}
	hole, known := p.in.HoleSeen[r.ID]
	if !known || missing > hole.Version { // a replica that is always a little late closes each of its holes itself
		hole = Hole{missing, p.in.NowMs}
	}
	p.seen[r.ID] = hole
	if _, busy := p.in.Busy[r.ID]; busy || p.in.Rest[r.ID] {
		return
	}
	if !r.Cloning && p.in.NowMs-hole.SeenMs < p.in.Limits.HoleDelayMs {
		return
	}
	q := queuedClone{task: t, replica: r, missing: missing, version: missing, sinceMs: max(hole.SeenMs, p.in.FailedMs[r.ID])}
	if p.in.Tries[r.ID] == 0 {
		q.writtenAtMs = p.writtenAtMs(t)
	}
	if r.Cloning {
		// Only what is committed from now on is sure to be ordered for it.
		v, _ := p.s.PartitionVersion(part.ID)
		q.version = v.Committed
	}
	p.queue = append(p.queue, q)
	// New replicas wait for a clone that can start, but not for one that may fail for ever.
	if _, sources := p.source(q); sources > 0 && p.in.Tries[r.ID] == 0 {
		p.to[r.BackendID]++
	}
}

// startClones gives the free slots to the most urgent replicas, and among those of a table to the ones that have waited longest.
func (p *planner) startClones() {
	running := map[int64]int{}
	for _, c := range p.in.Busy {
		running[c.Replica.BackendID]++
	}
	slices.SortStableFunc(p.queue, func(a, b queuedClone) int {
		return cmp.Or(cmp.Compare(b.writtenAtMs, a.writtenAtMs), cmp.Compare(a.sinceMs, b.sinceMs))
	})
	inTurns(p, p.queue, func(q queuedClone) *task { return q.task })
	if p.in.Served == nil || p.out.Unhealthy == 0 {
		p.in.Served = map[int64]int{}
	}
	last := 0
	for _, turn := range p.in.Served {
		last = max(last, turn)
	}
	for _, q := range p.queue {
		backend := q.replica.BackendID
		if running[backend] >= p.in.Limits.SlotsPerBackend {
			continue
		}
		source, sources := p.source(q)
		if sources == 0 {
			continue
		}
		c := Clone{Table: q.table.ID, Partition: q.part.ID, Tablet: q.tablet.ID, Replica: q.replica.Replica, Source: source, Sources: sources, Version: q.version, Base: p.s.LogBase(q.part.ID)}
		for t, o := range q.part.ReplicasOn(backend) {
			c.Replicas = append(c.Replicas, TabletReplica{t.ID, o})
		}
		p.out.Clones = append(p.out.Clones, c)
		running[backend]++
		last++
		p.in.Served[c.Table] = last
		p.from[source]++
		p.alone[c.Tablet] = p.alone[c.Tablet] || c.alone()
	}
}

// source is the backend to clone from and the number of those that could be it: the
// one that has most, or after a failure the next best, since some cannot give what the
// log takes them to have.
func (p *planner) source(q queuedClone) (id int64, of int) {
	r := q.replica
	through := func(o *replicaView) int64 { return p.s.GapFree(q.part.ID, q.tablet.ID, o.BackendID) }
	// Waiting for the slot of a sound source is quicker than trying a broken one.
	sound := slices.ContainsFunc(q.replicas, func(o replicaView) bool { return o.alive && o.complete && !p.in.Suspects.Broken(o.BackendID) })
	var can []*replicaView
	for i := range q.replicas {
		o := &q.replicas[i]
		if sound && p.in.Suspects.Broken(o.BackendID) {
			continue
		}
		if o.ID != r.ID && o.alive && !o.Cloning && p.from[o.BackendID] < p.in.Limits.SlotsPerBackend && through(o) >= q.version {
			can = append(can, o)
		}
	}
	slices.SortStableFunc(can, func(a, b *replicaView) int {
		return cmp.Or(cmp.Compare(p.in.Suspects[a.BackendID], p.in.Suspects[b.BackendID]),
			cmp.Compare(through(b), through(a)), cmp.Compare(p.from[a.BackendID], p.from[b.BackendID]))
	})
	// A replica that has waited for loads only has to confirm that it is complete.
	if len(can) == 0 && q.missing == 0 && r.Since != 0 || p.onItsOwn(q) {
		can = append(can, r)
	}
	if len(can) == 0 {
		return 0, 0
	}
	return can[p.in.Tries[r.ID]%len(can)].BackendID, len(can)
}

// restartMs is how long a replica waits for the backend of a complete one before it repairs itself.
// A clone is better: a rebuilt key index may forget deleted keys.
const restartMs = 10_000

// onItsOwn reports whether a replica should try to repair itself, because no complete one can fill it. It may only
// have lost its key index, or lack less than the log believes. One replica of a tablet tries at a time, and the others copy the result.
func (p *planner) onItsOwn(q queuedClone) bool {
	return !q.replica.Cloning && !p.alone[q.tablet.ID] && !slices.ContainsFunc(q.replicas, func(o replicaView) bool {
		return o.complete && (o.alive || o.backend != nil && p.in.NowMs-p.down[o.BackendID] < restartMs)
	})
}
