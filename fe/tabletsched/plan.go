package tabletsched

import (
	"cmp"
	"maps"
	"slices"

	"dorisgo/fe/reports"
	"dorisgo/meta"
	"dorisgo/meta/placement"
	"dorisgo/meta/txn"
	"dorisgo/router"
	"dorisgo/rpc/fepb"
)

// Limits bound what is done at a time.
type Limits struct {
	// RepairDelayMs is how long a backend may be away before its replicas are
	// rebuilt elsewhere; Doris calls it tablet_repair_delay_factor_second.
	RepairDelayMs int64
	// ZoneDelayMs is the same for the backends of a zone that is away as a whole.
	ZoneDelayMs int64
	// HoleDelayMs is how long a replica may lack a version that was seen to be
	// missing: a write that is late closes the hole by itself.
	HoleDelayMs int64
	// SlotsPerBackend bounds the clones to one backend, and those from one
	// (schedule_slot_num_per_hdd_path).
	SlotsPerBackend int
	// MaxBalancing bounds the tablets that are moved for balance or spread at a time
	// (max_balancing_tablets).
	MaxBalancing int
	// HighWatermark is the share of a backend's disks, in percent, above which it
	// gets no replicas (storage_high_watermark_usage_percent).
	HighWatermark int
	// DisableRepair and DisableBalance are Doris' disable_tablet_scheduler and
	// disable_balance.
	DisableRepair, DisableBalance bool
}

// DefaultLimits are Doris' defaults, but for the delays, which suit clusters
// whose backends answer within a second.
func DefaultLimits() Limits {
	return Limits{RepairDelayMs: 60_000, ZoneDelayMs: 1_800_000, HoleDelayMs: 2_000, SlotsPerBackend: 4, MaxBalancing: 16, HighWatermark: 85}
}

// Input is what a plan is made of beside the state.
type Input struct {
	Limits Limits
	Beats  map[int64]reports.Beat
	// Unheard are the backends whose disks no heartbeat has shown yet.
	Unheard map[int64]bool
	// Report is the newest report of a replica. If it is nil, all tablets count as empty.
	Report func(backendID, tabletID, replicaID int64) (*fepb.ReplicaState, bool)
	// Suspects are the last choice as sources, and broken ones get no clones.
	Suspects router.Suspects
	// Busy are the replicas that are being cloned, by id, with where from and
	// where to; Rest are those that wait after a failure.
	Busy map[int64]Clone
	Rest map[int64]bool
	// Tries counts the clones of a replica that failed since one succeeded.
	Tries map[int64]int
	// FailedMs is when the last of those failed, by NowMs.
	FailedMs map[int64]int64
	// Writers are the tables that have begun loads lately, and Asked the partitions of ADMIN REPAIR TABLE.
	Writers, Asked map[int64]bool
	// Served orders the tables by the start of their last clone. Make brings it up to date.
	Served map[int64]int
	// NowMs is the scheduler's own clock: a new leader begins to wait again, so
	// that it hears everybody out.
	NowMs int64
	// HoleSeen is when a replica's hole was first seen, DownSeen when a backend
	// was first seen not alive, EmptySeen when a decommissioned one was first seen
	// without anything, by NowMs. Make brings them up to date.
	HoleSeen            map[int64]Hole
	DownSeen, EmptySeen map[int64]int64
	// OutageSeen is when a zone was last seen without a live backend. Make brings it up to date too.
	OutageSeen map[string]int64
	// Make brings Memory up to date.
	Memory Memory
}

// Hole is the first version that a replica lacks, and when that was first seen.
type Hole struct{ Version, SeenMs int64 }

// Clone is an order to fill a replica.
type Clone struct {
	Table     int64
	Partition int64
	Tablet    int64
	Replica   meta.Replica
	// Source is the backend that has more, one of Sources, or else the replica's own. Version is what
	// the replica must reach to be of use.
	Source  int64
	Sources int
	Version int64
	// Base is where the partition's publish log begins.
	Base int64
	// Replicas are all of the partition's on the backend, for a backend that is
	// behind the log.
	Replicas []TabletReplica
}

// TabletReplica is a replica with its tablet.
type TabletReplica struct {
	Tablet  int64
	Replica meta.Replica
}

// Add is a new replica of a tablet on a backend.
type Add struct{ Tablet, Backend int64 }

// Drop is a replica that is to go.
type Drop struct{ Tablet, Replica, Backend int64 }

// Plan are the steps to take now. Unhealthy counts the tablets that are not as
// they should be.
type Plan struct {
	Clones []Clone
	Adds   []Add
	Drops  []Drop
	// Empty are decommissioned backends that nothing needs any more.
	Empty     []int64
	Unhealthy int
}

// planner makes one plan.
type planner struct {
	s   *meta.State
	in  *Input
	out Plan
	// count are the replicas of each backend, planned ones included, by their weight.
	count map[int64]int
	colocation
	overwritten map[int64]bool
	// sited says that some backend names its zone or machine.
	sited bool
	// to and from count the clones of each backend; to includes those that are about to start.
	to, from map[int64]int
	// incoming are the bytes of the new replicas of each backend, which its heartbeats may not show yet.
	incoming map[int64]int64
	// unhealthy has the tablets that lack a complete replica.
	unhealthy map[int64]bool
	// alone has the tablets in which a replica is repairing itself.
	alone map[int64]bool
	// writers are Input.Writers and the tables of undecided transactions.
	writers map[int64]bool
	// moving counts tablets with a replica more than they need.
	moving int
	// moves are those of them that wait for a clone, and leaving is the next Memory.leaving.
	moves   []move
	leaving map[int64]int64
	// least is leastCrowding, by the number of replicas.
	least map[int]placement.Crowding
	// visited counts the tablets that were looked at one by one. awaitsSizes says that balancing has to be planned again.
	visited     int
	awaitsSizes bool
	// seen are the replicas with holes, down the backends that are not alive, bare
	// those that are decommissioned and have nothing.
	seen       map[int64]Hole
	down, bare map[int64]int64
	// queue has the replicas that wait for a clone.
	queue []queuedClone
}

// Make plans the next steps. It only reads the state.
func Make(s *meta.State, in *Input) Plan { return makePlan(s, in).out }

func makePlan(s *meta.State, in *Input) *planner {
	p := &planner{s: s, in: in, count: map[int64]int{}, to: map[int64]int{}, from: map[int64]int{}, seen: map[int64]Hole{}, down: map[int64]int64{}, bare: map[int64]int64{}}
	p.alone, p.writers, p.unhealthy, p.incoming = map[int64]bool{}, map[int64]bool{}, map[int64]bool{}, map[int64]int64{}
	p.leaving, p.least = map[int64]int64{}, map[int]placement.Crowding{}
	p.recall()
	p.recallArrivals()
	p.sited, in.OutageSeen = s.HasSites(), outages(s, in)
	maps.Copy(p.writers, in.Writers)
	for _, t := range s.UndecidedTxns() {
		p.writers[t.TableID] = true
	}
	for _, b := range s.Backends() {
		if !b.Alive {
			p.down[b.ID] = since(in.DownSeen, b.ID, in.NowMs)
		}
	}
	for _, c := range in.Busy {
		p.to[c.Replica.BackendID]++
		p.from[c.Source]++
		p.alone[c.Tablet] = p.alone[c.Tablet] || c.alone()
	}
	tables := s.Tables(0)
	p.colocation, p.overwritten = colocationOf(s), overwritten(tables)
	// Followers come last, to see what is planned for their guides.
	slices.SortStableFunc(tables, func(a, b *meta.Table) int { return bools(p.follows(a), p.follows(b)) })
	var tasks []*task
	for _, t := range tables {
		for _, part := range t.AllPartitions() {
			found, weight := p.survey(t, part), p.weight(part.Tablets[0])
			for _, sh := range found.shares {
				p.count[sh.backend] += weight * int(sh.replicas)
			}
			tasks = p.addTasks(tasks, t, found)
		}
	}
	inUse := tasks
	for _, r := range s.RecycledTables() {
		if r.Erased {
			continue
		}
		for _, part := range r.Table.AllPartitions() {
			tasks = p.addTasks(tasks, r.Table, p.survey(r.Table, part))
		}
	}
	for _, t := range p.order(tasks) {
		p.tablet(t)
	}
	p.startClones()
	if p.sited && !in.Limits.DisableRepair && !in.Limits.DisableBalance {
		p.spread(inUse)
	}
	if len(p.out.Adds) == 0 && len(p.out.Drops) == 0 && !in.Limits.DisableBalance {
		p.awaitsSizes = !p.balance(tables)
	}
	p.empty()
	in.Memory.leaving = p.leaving
	in.HoleSeen, in.DownSeen, in.EmptySeen = p.seen, p.down, p.bare
	return p
}

// addTasks adds those tablets of a partition that may need a step.
func (p *planner) addTasks(tasks []*task, t *meta.Table, found *survey) []*task {
	tablets := found.irregular
	if p.s.HasMissing(found.part.ID) || p.guides[found.part.Tablets[0].ID] != nil {
		tablets = found.part.Tablets
	}
	for _, tablet := range tablets {
		tasks = append(tasks, p.newTask(t, found.part, tablet))
		for _, r := range tablet.Replicas {
			if r.Cloning {
				p.expect(tablet, r.BackendID)
			}
		}
	}
	p.visited += len(tablets)
	return tasks
}

// since is when something was first seen.
func since(seen map[int64]int64, id, now int64) int64 {
	if at, ok := seen[id]; ok {
		return at
	}
	return now
}

// replicaView is a replica as the plan sees it.
type replicaView struct {
	meta.Replica
	backend *meta.Backend
	alive   bool
	// gone: its backend is unknown, decommissioned, was away for too long, or has had no room for its missing versions for that long.
	gone bool
	// complete: it has every committed version.
	complete bool
}

func (p *planner) view(part *meta.Partition, tablet *meta.Tablet) []replicaView {
	v, _ := p.s.PartitionVersion(part.ID)
	out := make([]replicaView, len(tablet.Replicas))
	for i, r := range tablet.Replicas {
		b := p.s.Backend(r.BackendID)
		x := replicaView{Replica: r, backend: b}
		x.alive = b != nil && b.Alive
		x.gone = b == nil || b.Decommissioned || !b.Alive && p.in.NowMs-p.down[b.ID] >= p.in.Limits.RepairDelayMs
		x.complete = !r.Cloning && p.s.GapFree(part.ID, tablet.ID, r.BackendID) >= v.Committed
		if hole, seen := p.in.HoleSeen[r.ID]; seen && !x.complete && p.in.Beats[r.BackendID].Shortage > 0 {
			x.gone = x.gone || p.in.NowMs-hole.SeenMs >= p.in.Limits.RepairDelayMs
		}
		out[i] = x
	}
	p.awaitZones(out)
	return out
}

// tablet plans for one tablet.
func (p *planner) tablet(t *task) {
	tablet, replicas, want, good, complete := t.tablet, t.replicas, t.want(), t.good, t.complete
	stay, cloning := 0, 0
	for _, r := range replicas {
		if !r.gone {
			stay++
		}
		if r.Cloning {
			cloning++
		}
	}
	if t.unhealthy {
		p.out.Unhealthy++
		p.unhealthy[tablet.ID] = true
	}
	if from := p.in.Memory.leaving[tablet.ID]; from != 0 && len(replicas) > want {
		p.leaving[tablet.ID] = from
	}
	if p.in.Limits.DisableRepair {
		return
	}
	for i := range replicas {
		p.queueClone(t, &replicas[i])
	}
	switch {
	case stay < want && cloning == 0 && p.add(tablet, replicas):
	case (good >= want || complete > want) && len(replicas) > want && cloning == 0: // a clone is there to take another's place
		// A good replica in a crowded place stays until the others are complete.
		if r := p.surplus(tablet, replicas); good > want || r.gone || !r.alive || !r.complete {
			p.drop(tablet, r)
		}
	case p.sited && len(replicas) > want && cloning == 0 && good > want/2 && good == len(replicas)/2 && !hasMajority(replicas):
		// A zone has failed with both ends of a move. Without one of them, the good replicas are a majority again.
		p.drop(tablet, p.surplus(tablet, replicas))
	case len(replicas) > want:
		if !p.dropUseless(tablet, replicas) && cloning > 0 {
			// A move may wait long for loads. Others are planned as if it were over.
			from := p.surplus(tablet, replicas).BackendID
			p.count[from] -= p.weight(tablet)
			p.moves = append(p.moves, move{t.part, tablet, from})
		}
	case good == want:
		p.follow(tablet, replicas)
	}
	if len(replicas) > want {
		p.moving++
	}
}

// add plans one more replica on the backend that suits best; it reports false if
// none does.
func (p *planner) add(tablet *meta.Tablet, replicas []replicaView) bool {
	b := cmp.Or(p.besideGuide(tablet, replicas), p.target(tablet, replicas))
	p.addOn(tablet, b)
	return b != 0
}

// addOn plans a replica on a backend, if there is one and it has a free slot. It reports whether it did.
func (p *planner) addOn(tablet *meta.Tablet, b int64) bool {
	if b == 0 || p.to[b] >= p.in.Limits.SlotsPerBackend {
		return false
	}
	p.out.Adds = append(p.out.Adds, Add{tablet.ID, b})
	p.count[b] += p.weight(tablet)
	p.expect(tablet, b)
	p.to[b]++
	return true
}

// target is the backend that could have a replica of the tablet with the least crowding,
// and among those the one with fewest replicas; 0 if none can.
func (p *planner) target(tablet *meta.Tablet, replicas []replicaView) int64 {
	var best *meta.Backend
	var least placement.Crowding
	set := staying(replicas)
	for _, b := range p.s.Backends() {
		if !p.takes(b, tablet) {
			continue
		}
		crowding := placement.NodeOf(b).Beside(set...)
		if best == nil || crowding < least || crowding == least && p.count[b.ID] < p.count[best.ID] {
			best, least = b, crowding
		}
	}
	if best == nil {
		return 0
	}
	return best.ID
}

// drop plans to drop one replica of a tablet that has as many complete ones as it
// needs without it.
func (p *planner) drop(tablet *meta.Tablet, r *replicaView) {
	p.out.Drops = append(p.out.Drops, Drop{tablet.ID, r.ID, r.BackendID})
	p.count[r.BackendID] -= p.weight(tablet)
}

// surplus is the replica that a tablet can best do without, and no clone: that of a backend that
// is gone or dead first, then a misplaced one, then one that is not complete, then one away from its guide,
// then the one that balancing meant to move, then that of the backend with most replicas.
func (p *planner) surplus(tablet *meta.Tablet, replicas []replicaView) *replicaView {
	order, home := slices.Clone(replicas), p.home(tablet)
	misplaced, leaving := p.misplacedFirst(home, replicas), p.leaving[tablet.ID]
	slices.SortStableFunc(order, func(a, b replicaView) int {
		return cmp.Or(bools(a.Cloning, b.Cloning), bools(b.gone, a.gone), bools(a.alive, b.alive), misplaced(a, b), bools(a.complete, b.complete),
			bools(slices.Contains(home, a.BackendID), slices.Contains(home, b.BackendID)), bools(b.BackendID == leaving, a.BackendID == leaving),
			cmp.Compare(p.count[b.BackendID], p.count[a.BackendID]), cmp.Compare(b.ID, a.ID))
	})
	return &order[0]
}

// dropUseless drops a clone whose backend went away before it was complete, if there is one.
func (p *planner) dropUseless(tablet *meta.Tablet, replicas []replicaView) bool {
	i := slices.IndexFunc(replicas, func(r replicaView) bool { return r.Cloning && r.gone })
	if i >= 0 {
		p.drop(tablet, &replicas[i])
	}
	return i >= 0
}

func bools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// emptyDelayMs is how long a decommissioned backend must have had nothing before
// it is dropped: loads that it was asked for before have their answers then.
const emptyDelayMs = 5000

// empty finds the decommissioned backends that have neither replicas nor groups,
// nor loads that are not decided, nor orphans.
func (p *planner) empty() {
	for _, b := range p.s.Backends() {
		if !b.Decommissioned || p.count[b.ID] > 0 || p.s.ReplicasOn(b.ID) > 0 || p.s.GroupCount(b.ID) > 0 || p.loads(b.ID) || len(p.in.Beats[b.ID].Findings.GetOrphans()) > 0 {
			continue
		}
		p.bare[b.ID] = since(p.in.EmptySeen, b.ID, p.in.NowMs)
		if p.in.NowMs-p.bare[b.ID] >= emptyDelayMs {
			p.out.Empty = append(p.out.Empty, b.ID)
		}
	}
}

func (p *planner) loads(backend int64) bool {
	return slices.ContainsFunc(p.s.UndecidedTxns(), func(t *txn.Txn) bool { return t.State == txn.Prepare && t.Owner.BackendID == backend })
}
