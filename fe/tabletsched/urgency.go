package tabletsched

import (
	"cmp"
	"slices"

	"dorisgo/meta"
)

// task is a tablet as the plan sees it.
type task struct {
	table    *meta.Table
	part     *meta.Partition
	tablet   *meta.Tablet
	replicas []replicaView
	// complete counts its complete replicas on live backends, and good those of them that stay.
	complete, good int
	urgency
}

func (t *task) want() int { return int(t.table.Props.ReplicationNum) }

// urgency says which tablets are repaired first. Its fields are in order of weight. It is zero for a healthy tablet.
type urgency struct {
	// asked says that ADMIN REPAIR TABLE has named it.
	asked bool
	// refusesLoads says that its table has writers, and no majority of its replicas can take their rows.
	refusesLoads bool
	unhealthy    bool
	// copies is the number of complete replicas on live backends: the fewer, the closer it is to being lost.
	copies     int
	hasWriters bool
}

func (a urgency) compare(b urgency) int {
	return cmp.Or(bools(b.asked, a.asked), bools(b.refusesLoads, a.refusesLoads), bools(b.unhealthy, a.unhealthy),
		cmp.Compare(a.copies, b.copies), bools(b.hasWriters, a.hasWriters))
}

func (p *planner) newTask(table *meta.Table, part *meta.Partition, tablet *meta.Tablet) *task {
	t := &task{table: table, part: part, tablet: tablet, replicas: p.view(part, tablet)}
	counting := 0
	for _, r := range t.replicas {
		if !r.Cloning {
			counting++
		}
		if r.complete && r.alive {
			t.complete++
			if !r.gone {
				t.good++
			}
		}
	}
	if t.good < t.want() {
		writers := p.writers[table.ID]
		t.urgency = urgency{asked: p.in.Asked[part.ID], refusesLoads: writers && t.complete <= counting/2, unhealthy: true, copies: t.complete, hasWriters: writers}
	}
	return t
}

// writtenAtMs is when a partition that refuses loads last took one, and otherwise 0. The newest is most likely to be needed.
func (p *planner) writtenAtMs(t *task) int64 {
	if !t.refusesLoads {
		return 0
	}
	v, _ := p.s.PartitionVersion(t.part.ID)
	return v.VisibleTimeMs
}

// inTurns sorts work by urgency. Among equally urgent work the tables take turns, beginning with those that
// have the fewest clones running and were served longest ago. The work of one table keeps its order.
func inTurns[W any](p *planner, work []W, of func(W) *task) {
	type queue struct {
		table int64
		urgency
	}
	running, taken, turn := map[int64]int{}, map[queue]int{}, make([]int, len(work))
	for _, c := range p.in.Busy {
		running[c.Table]++
	}
	order := make([]int, len(work))
	for i, w := range work {
		q := queue{of(w).table.ID, of(w).urgency}
		order[i], turn[i] = i, running[q.table]+taken[q]
		taken[q]++
	}
	slices.SortStableFunc(order, func(i, j int) int {
		a, b := of(work[i]), of(work[j])
		return cmp.Or(a.compare(b.urgency), cmp.Compare(turn[i], turn[j]), cmp.Compare(p.in.Served[a.table.ID], p.in.Served[b.table.ID]))
	})
	before := slices.Clone(work)
	for at, i := range order {
		work[at] = before[i]
	}
}

// order puts the unhealthy tablets first, since they need the free slots for new replicas most.
func (p *planner) order(tasks []*task) []*task {
	var unhealthy, healthy []*task
	for _, t := range tasks {
		if t.unhealthy {
			unhealthy = append(unhealthy, t)
		} else {
			healthy = append(healthy, t)
		}
	}
	slices.SortStableFunc(unhealthy, func(a, b *task) int { return cmp.Compare(p.writtenAtMs(b), p.writtenAtMs(a)) })
	inTurns(p, unhealthy, func(t *task) *task { return t })
	// Followers come last, to see what is planned for their guides.
	slices.SortStableFunc(unhealthy, func(a, b *task) int {
		return cmp.Or(a.compare(b.urgency), bools(p.follows(a.table), p.follows(b.table)))
	})
	return append(unhealthy, healthy...)
}
