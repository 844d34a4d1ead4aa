package tabletsched

import (
	"cmp"
	"context"
	"crypto/rand"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/reports"
	"dorisgo/fe/upkeep"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// cloneTimeout bounds one clone.
const cloneTimeout = 2 * time.Hour

// Orders sends an FE's orders to a BE.
type Orders interface {
	CloneTablet(ctx context.Context, be *meta.Backend, r *bepb.CloneTabletRequest) (*bepb.CloneTabletReply, error)
}

// Config is what a Scheduler works with.
type Config struct {
	Node   upkeep.Node
	Orders Orders
	// Cloned is txnmgr.Manager.Cloned.
	Cloned func(context.Context, *meta.Backend, *bepb.TabletReplica, *bepb.CloneTabletReply) error
	Logger *slog.Logger
	// Limits may change between two polls.
	Limits func() Limits
	// Beats tell of the backends' disks; nil if nothing is known.
	Beats func() map[int64]reports.Beat
	// Report is Input.Report.
	Report func(backendID, tabletID, replicaID int64) (*fepb.ReplicaState, bool)
	// Router knows the suspects; nil if there are none.
	Router *router.Router
	// Every is the pause between two polls, 1 s by default.
	Every time.Duration
}

// Scheduler keeps tablets healthy. It is safe for concurrent use.
type Scheduler struct {
	cfg   Config
	start time.Time

	mu    sync.Mutex
	busy  map[int64]Clone
	fails map[int64]failure
	// writers have when tables last began a load, and asked when ADMIN REPAIR TABLE named partitions.
	writers, asked map[int64]time.Time
	stats          Stats
	wake           chan struct{}
	// calm is what the last plan was made of, if it had nothing to do or to wait for. seen is
	// the index of the log at the last poll, and unhealthy is from the last plan. All belong to Lead.
	calm      *basis
	seen      uint64
	unhealthy int
}

// basis is all that a plan depends on while every replica on a live backend is complete.
type basis struct {
	catalog uint64
	// period is that of the sizes, if they matter.
	period   int64
	limits   Limits
	backends []backendBasis
	outages  []string
}

type backendBasis struct {
	id                  int64
	alive, broken, full bool
	// These say that it has been dead for the two delays of Limits.
	gone, goneWithZone bool
}

// basisOf is nil while a clone runs or a backend is decommissioned. A plan then also depends on the time, and on loads.
func basisOf(st *meta.State, in *Input) *basis {
	if len(in.Busy) > 0 {
		return nil
	}
	b := &basis{catalog: st.CatalogIndex(), limits: in.Limits, outages: slices.Sorted(maps.Keys(in.OutageSeen))}
	if in.Report != nil && !in.Limits.DisableBalance && len(st.Backends()) > 1 {
		b.period = in.NowMs / surveyMs
	}
	for _, be := range st.Backends() {
		if be.Decommissioned {
			return nil
		}
		x := backendBasis{id: be.ID, alive: st.IsAlive(be.ID), broken: in.Suspects.Broken(be.ID), full: in.Unheard[be.ID] || in.Beats[be.ID].Full(in.Limits.HighWatermark)}
		if !x.alive {
			down := in.NowMs - since(in.DownSeen, be.ID, in.NowMs)
			x.gone, x.goneWithZone = down >= in.Limits.RepairDelayMs, down >= in.Limits.ZoneDelayMs
		}
		b.backends = append(b.backends, x)
	}
	return b
}

// plan is Make on a copy of the state. It visits no tablet while a cluster that it cannot improve stays as it is.
func (s *Scheduler) plan(node meta.Viewer, in *Input) Plan {
	var now *basis
	node.View(func(st *meta.State) {
		in.OutageSeen = outages(st, in)
		now = basisOf(st, in)
		if now != nil && (s.calm == nil || st.Index() != s.seen) && st.AnyMissing() {
			now = nil
		}
		s.seen = st.Index()
	})
	if now != nil && reflect.DeepEqual(now, s.calm) {
		return Plan{Unhealthy: s.unhealthy}
	}
	st := meta.CopyOf(node)
	p := makePlan(st, in)
	s.calm, s.unhealthy = nil, p.out.Unhealthy
	// The copy may be newer than the basis.
	if now != nil && !p.awaitsSizes && p.moving == 0 && len(p.seen) == 0 && reflect.DeepEqual(p.out, Plan{Unhealthy: s.unhealthy}) && !st.AnyMissing() {
		s.calm = basisOf(st, in)
	}
	return p.out
}

// failure is what is known of clones to a replica that failed.
type failure struct {
	times int
	last  time.Time
	// rounds are those in which every source was asked, each followed by a pause until
	// some time; tried are the sources asked since.
	rounds, tried int
	until         time.Time
	// backend and boot are the replica's backend and its incarnation: the next one starts over.
	backend int64
	boot    uint64
}

// Stats counts since the start of the process.
type Stats struct {
	Cloned, Failed, Added, Dropped int64
	Bytes                          int64
	// Running and Unhealthy are of now; Unhealthy is -1 if this FE does not lead.
	Running, Unhealthy int
}

// New returns a Scheduler without duties.
func New(cfg Config) *Scheduler {
	cfg.Every = cmp.Or(max(cfg.Every, 0), time.Second)
	if cfg.Limits == nil {
		cfg.Limits = DefaultLimits
	}
	if cfg.Beats == nil {
		cfg.Beats = func() map[int64]reports.Beat { return nil }
	}
	return &Scheduler{
		cfg: cfg, busy: map[int64]Clone{}, fails: map[int64]failure{}, writers: map[int64]time.Time{}, asked: map[int64]time.Time{},
		start: time.Now(), wake: make(chan struct{}, 1), stats: Stats{Unhealthy: -1},
	}
}

// Stats tells what was done.
func (s *Scheduler) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.stats
	st.Running = len(s.busy)
	return st
}

// Running are the replicas that are being filled, by tablet.
func (s *Scheduler) Running() []Clone {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.busy), func(a, b Clone) int {
		return cmp.Or(cmp.Compare(a.Tablet, b.Tablet), cmp.Compare(a.Replica.ID, b.Replica.ID))
	})
}

// A table counts as having writers for writersLast after the begin of a load. A request of ADMIN REPAIR TABLE holds for askedLasts, as in Doris.
const writersLast, askedLasts = 10 * time.Minute, 4 * time.Hour

// NoteWriter notes that a load into a table begins.
func (s *Scheduler) NoteWriter(tableID int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writers[tableID] = time.Now()
}

// RepairFirst has partitions repaired before all others, or takes that back. Only this leader knows of it.
func (s *Scheduler) RepairFirst(partitions []*meta.Partition, first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range partitions {
		if first {
			s.asked[p.ID] = time.Now()
		} else {
			delete(s.asked, p.ID)
		}
	}
}

// recent removes the ids that were noted too long ago, and returns the others.
func recent(noted map[int64]time.Time, within time.Duration) map[int64]bool {
	ids := map[int64]bool{}
	for id, at := range noted {
		if time.Since(at) < within {
			ids[id] = true
		} else {
			delete(noted, id)
		}
	}
	return ids
}

// Wake has the scheduler plan again soon.
func (s *Scheduler) Wake() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Lead runs the duties until ctx, which lives as long as the term, ends.
func (s *Scheduler) Lead(ctx context.Context, term uint64) {
	var wg sync.WaitGroup
	defer wg.Wait()
	defer s.count(func(st *Stats) {
		st.Unhealthy = -1
		clear(s.asked) // the next leader may be told otherwise
	})
	s.calm = nil
	in := &Input{Report: s.cfg.Report} // carries what each plan of this term leaves to the next
	ticks := time.Tick(s.cfg.Every)
	for {
		s.schedule(ctx, term, in, &wg)
		select {
		case <-ctx.Done():
			return
		case <-ticks:
		case <-s.wake:
		}
	}
}

// schedule plans and takes the steps; clones continue in goroutines of wg.
func (s *Scheduler) schedule(ctx context.Context, term uint64, in *Input, wg *sync.WaitGroup) {
	in.Limits, in.Beats, in.Suspects = s.cfg.Limits(), s.cfg.Beats(), s.cfg.Router.Pinged()
	in.Rest, in.Tries, in.FailedMs = map[int64]bool{}, map[int64]int{}, map[int64]int64{}
	now := time.Now()
	s.mu.Lock()
	in.Busy, in.NowMs = maps.Clone(s.busy), now.Sub(s.start).Milliseconds()
	in.Writers, in.Asked = recent(s.writers, writersLast), recent(s.asked, askedLasts)
	fails := maps.Clone(s.fails)
	s.mu.Unlock()
	in.Unheard = map[int64]bool{}
	s.cfg.Node.View(func(st *meta.State) {
		for _, be := range st.Backends() {
			in.Unheard[be.ID] = in.Beats != nil && in.Beats[be.ID].Wall.IsZero() // a registration leaves an empty Beat
		}
		for id, f := range fails {
			if be := st.Backend(f.backend); be != nil && be.BootEpoch == f.boot {
				in.Tries[id], in.Rest[id] = f.times, now.Before(f.until)
				in.FailedMs[id] = f.last.Sub(s.start).Milliseconds()
			}
		}
	})
	plan := s.plan(s.cfg.Node, in)
	s.mu.Lock()
	if plan.Unhealthy == 0 {
		clear(s.writers) // only loads that come during an outage suffer from it
	}
	maps.DeleteFunc(s.fails, func(id int64, _ failure) bool {
		_, open := in.HoleSeen[id]
		return !open
	})
	s.stats.Unhealthy = plan.Unhealthy
	for _, c := range plan.Clones {
		s.busy[c.Replica.ID] = c
		wg.Go(func() { s.clone(ctx, term, c) })
	}
	s.mu.Unlock()
	s.change(ctx, &plan)
}

// change proposes the changes of the catalog. One that the log refuses is
// planned again.
func (s *Scheduler) change(ctx context.Context, plan *Plan) {
	log := s.cfg.Logger
	again := false
	for _, a := range plan.Adds {
		c := &meta.AddReplica{TabletID: a.Tablet, BackendID: a.Backend}
		rand.Read(c.RequestID[:])
		res, err := s.cfg.Node.Propose(ctx, c)
		if err != nil {
			log.Warn("cannot add a replica", "tablet_id", a.Tablet, "backend_id", a.Backend, "err", err)
			continue
		}
		log.Info("replica added", "tablet_id", a.Tablet, "backend_id", a.Backend, "replica_id", res.ID)
		s.count(func(st *Stats) { st.Added++ })
		again = true
	}
	for _, d := range plan.Drops {
		_, err := s.cfg.Node.Propose(ctx, &meta.DropReplica{TabletID: d.Tablet, ReplicaID: d.Replica})
		switch {
		case err == nil:
			log.Info("replica dropped", "tablet_id", d.Tablet, "backend_id", d.Backend, "replica_id", d.Replica)
			s.count(func(st *Stats) { st.Dropped++ })
		case !doriserr.Is(err, doriserr.Blocked) && ctx.Err() == nil:
			log.Warn("cannot drop a replica", "tablet_id", d.Tablet, "replica_id", d.Replica, "err", err)
		}
	}
	for _, id := range plan.Empty {
		_, err := s.cfg.Node.Propose(ctx, &meta.DropBackend{ID: id})
		switch {
		case err == nil:
			log.Info("decommissioned backend is empty and was dropped", "backend_id", id)
		case !doriserr.Is(err, doriserr.Blocked) && ctx.Err() == nil:
			log.Warn("cannot drop a decommissioned backend", "backend_id", id, "err", err)
		}
	}
	if again {
		s.Wake()
	}
}

func (s *Scheduler) count(f func(*Stats)) {
	s.mu.Lock()
	f(&s.stats)
	s.mu.Unlock()
}

// clone orders a clone and tells the log what it came to.
func (s *Scheduler) clone(ctx context.Context, term uint64, c Clone) {
	start := time.Now()
	boot := uint64(0)
	s.cfg.Node.View(func(st *meta.State) {
		if be := st.Backend(c.Replica.BackendID); be != nil {
			boot = be.BootEpoch
		}
	})
	reply, err := s.order(ctx, term, c)
	s.mu.Lock()
	delete(s.busy, c.Replica.ID)
	if err == nil {
		delete(s.fails, c.Replica.ID)
		s.stats.Cloned++
		s.stats.Bytes += reply.Bytes
	} else {
		f := s.fails[c.Replica.ID]
		if f.boot != boot {
			f = failure{backend: c.Replica.BackendID, boot: boot}
		}
		f.times++
		f.last = time.Now()
		if f.tried++; f.tried >= c.Sources {
			f.rounds++
			f.tried, f.until = 0, time.Now().Add(min(time.Second<<min(f.rounds, 10), time.Minute))
		}
		s.fails[c.Replica.ID] = f
		s.stats.Failed++
	}
	s.mu.Unlock()
	log := s.cfg.Logger.With("tablet_id", c.Tablet, "replica_id", c.Replica.ID, "backend_id", c.Replica.BackendID, "source", c.Source)
	switch {
	case err == nil:
		log.Info("replica repaired", "version", reply.Through, "bytes", reply.Bytes, "rowsets", reply.Rowsets, "took", time.Since(start))
		s.Wake()
	case ctx.Err() == nil:
		log.Warn("cannot repair a replica, will retry", "err", err)
		s.Wake() // there may be another source
	}
}

func (s *Scheduler) order(ctx context.Context, term uint64, c Clone) (*bepb.CloneTabletReply, error) {
	ctx, cancel := context.WithTimeout(ctx, cloneTimeout)
	defer cancel()
	var be *meta.Backend
	var r *bepb.CloneTabletRequest
	s.cfg.Node.View(func(st *meta.State) { be, r = st.Backend(c.Replica.BackendID), c.Request(st, term) })
	if be == nil {
		return nil, doriserr.New(doriserr.NoBackend, "Backend [%d] does not exist", c.Replica.BackendID)
	}
	reply, err := s.cfg.Orders.CloneTablet(ctx, be, r)
	if err != nil {
		return nil, err
	}
	return reply, s.cfg.Cloned(ctx, be, r.Replica, reply)
}
