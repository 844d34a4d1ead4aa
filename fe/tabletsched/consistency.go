package tabletsched

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/fe/upkeep"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
)

const (
	// checkPause is the least pause between two comparisons; each pause is at least as long as the comparison took.
	checkPause = 10 * time.Second
	// checkAgain is how long it takes until a tablet has its turn again.
	checkAgain = 7 * 24 * time.Hour
	// checkTimeout bounds the comparison of one tablet.
	checkTimeout = time.Hour
)

// CheckOrders are the calls of a Checker to a BE.
type CheckOrders interface {
	CheckTablet(ctx context.Context, be *meta.Backend, r *bepb.CheckTabletRequest) (*bepb.CheckTabletReply, error)
	DistrustReplica(ctx context.Context, be *meta.Backend, r *bepb.DistrustReplicaRequest) error
}

// CheckConfig is what a Checker works with.
type CheckConfig struct {
	Node   upkeep.Node
	Orders CheckOrders
	Logger *slog.Logger
	// Router knows the suspects; nil if there are none.
	Router *router.Router
	// Hours are the local hours of the day from which and until which tablets are
	// compared without being asked; none if they are equal.
	Hours func() (start, end int)
}

// Checker compares the rows of replicas. Replicas that differ from what most of
// the tablet's replicas agree on are taken out of service, to be cloned again;
// without such a majority there is only an alarm. It is safe for concurrent use.
type Checker struct {
	cfg  CheckConfig
	term atomic.Uint64 // 0 while this FE does not lead

	mu    sync.Mutex
	last  map[int64]Checked
	stats CheckStats
}

// Checked is a comparison that was made.
type Checked struct {
	At time.Time
	// Version is the one at which the replicas were compared.
	Version int64
	// Differ says that they were not equal, or that one is damaged.
	Differ bool
	// Replicas are the ids of those that were compared.
	Replicas []int64
}

// CheckStats counts since the start of the process: tablets compared, those whose
// replicas differed, and replicas taken out of service.
type CheckStats struct{ Tablets, Differ, Distrusted int64 }

// NewChecker returns a Checker without duties.
func NewChecker(cfg CheckConfig) *Checker {
	return &Checker{cfg: cfg, last: map[int64]Checked{}}
}

// Stats tells what was done.
func (c *Checker) Stats() CheckStats {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stats
}

// Last is the newest comparison of a tablet by this FE.
func (c *Checker) Last(tabletID int64) (Checked, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l, ok := c.last[tabletID]
	return l, ok
}

// Lead runs the duties until ctx, which lives as long as the term, ends.
func (c *Checker) Lead(ctx context.Context, term uint64) {
	c.term.Store(term)
	defer c.term.Store(0)
	for pause := checkPause; retry.Sleep(ctx, pause); {
		start := time.Now()
		if c.inHours(start) {
			c.next(ctx, start)
		}
		pause = max(checkPause, time.Since(start))
	}
}

func (c *Checker) inHours(now time.Time) bool {
	start, end := c.cfg.Hours()
	h := now.Hour()
	if start <= end {
		return start <= h && h < end
	}
	return h >= start || h < end
}

// next compares one tablet whose turn it is, if there is any.
func (c *Checker) next(ctx context.Context, now time.Time) {
	var due []int64
	var tables []*meta.Table
	c.cfg.Node.View(func(st *meta.State) { tables = st.Tables(0) })
	c.mu.Lock()
	for _, t := range tables {
		for _, p := range t.Partitions {
			for _, tablet := range p.Tablets {
				if l, ok := c.last[tablet.ID]; len(tablet.Replicas) > 1 && (!ok || now.Sub(l.At) >= checkAgain) {
					due = append(due, tablet.ID)
				}
			}
		}
	}
	c.mu.Unlock()
	if len(due) == 0 {
		return
	}
	id := due[rand.IntN(len(due))]
	if _, err := c.Check(ctx, id); err != nil && ctx.Err() == nil {
		c.cfg.Logger.Info("cannot compare the replicas of a tablet", "tablet_id", id, "err", err)
	}
}

// Check compares the replicas of a tablet that have all of its visible rows, each of which also
// reads its files for damage, and takes out of service those that most others contradict. It needs leadership.
func (c *Checker) Check(ctx context.Context, tabletID int64) (Checked, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	term := c.term.Load()
	if term == 0 {
		return Checked{}, doriserr.New(doriserr.NotLeader, "only the leader compares tablets")
	}
	k, err := c.plan(tabletID)
	if err != nil {
		return Checked{}, err
	}
	differ := false
	var bad []int
	// What is seen once may be a disk that read wrongly once.
	for range 2 {
		k.ask(ctx, c.cfg.Orders)
		if bad, differ = k.outliers(); !differ {
			break
		}
	}
	done := Checked{At: time.Now(), Version: k.version, Differ: differ || len(k.damage) > 0}
	for i, sum := range k.sums {
		if sum != nil {
			done.Replicas = append(done.Replicas, k.replicas[i].ID)
		}
	}
	if len(done.Replicas) < min(k.all, 2) && !done.Differ {
		return done, doriserr.New(doriserr.NoBackend, "too few replicas of tablet %d can be read", tabletID)
	}
	c.mu.Lock()
	c.last[tabletID] = done
	c.stats.Tablets++
	if done.Differ {
		c.stats.Differ++
	}
	c.mu.Unlock()
	for backend, err := range k.damage {
		c.cfg.Logger.Error("a replica of a tablet is damaged", "tablet_id", tabletID, "backend_id", backend, "err", err)
	}
	if differ {
		c.cfg.Logger.Error("the replicas of a tablet differ", "tablet_id", tabletID, "version", k.version, "rows_by_backend", k.rows(), "without_majority", len(bad) == 0)
	}
	for _, i := range bad {
		if err := c.distrust(ctx, term, k, i); err != nil {
			return done, err
		}
	}
	return done, nil
}

// comparison is one tablet's.
type comparison struct {
	partition, tablet, version int64
	all                        int // replicas that the tablet has
	replicas                   []meta.Replica
	backends                   []*meta.Backend
	sums                       []*bepb.CheckTabletReply
	// damage has the errors of the backends that found some.
	damage map[int64]error
}

func (c *Checker) plan(tabletID int64) (*comparison, error) {
	k := &comparison{tablet: tabletID, damage: map[int64]error{}}
	health := c.cfg.Router.Health()
	c.cfg.Node.View(func(st *meta.State) {
		t, p, tablet := st.FindTablet(tabletID)
		if tablet == nil || !slices.Contains(t.Partitions, p) {
			return
		}
		v, _ := st.PartitionVersion(p.ID)
		k.partition, k.version, k.all = p.ID, v.Visible, len(tablet.Replicas)
		for _, r := range tablet.Replicas {
			if b := st.Backend(r.BackendID); health.MayRunJob(b) && !r.Cloning && st.GapFree(p.ID, tabletID, b.ID) >= v.Visible {
				k.replicas, k.backends = append(k.replicas, r), append(k.backends, b)
			}
		}
	})
	if k.all == 0 {
		return nil, doriserr.New(doriserr.Conflict, "Unknown tablet: %d", tabletID)
	}
	return k, nil
}

// ask has each BE sum up its replica; one that cannot is left out. A damaged one gets a sum of its
// own. Its BE takes it out of service.
func (k *comparison) ask(ctx context.Context, o CheckOrders) {
	k.sums = make([]*bepb.CheckTabletReply, len(k.replicas))
	errs := make([]error, len(k.replicas))
	var wg sync.WaitGroup
	for i, r := range k.replicas {
		wg.Go(func() {
			sum, err := o.CheckTablet(ctx, k.backends[i], &bepb.CheckTabletRequest{
				PartitionId: k.partition, TabletId: k.tablet, ReplicaId: r.ID, Version: k.version,
			})
			if err == nil {
				k.sums[i] = sum
			}
			errs[i] = err
		})
	}
	wg.Wait()
	k.keepComparable()
	for i, err := range errs {
		if doriserr.Is(err, doriserr.Corrupt) {
			k.sums[i], k.damage[k.backends[i].ID] = &bepb.CheckTabletReply{Sum: uint64(i), Rows: -1}, err
		}
	}
}

// keepComparable keeps the sums of the largest group of replicas that have the same cold files, which the sums leave out.
func (k *comparison) keepComparable() {
	count, most := map[uint64]int{}, uint64(0)
	for _, s := range k.sums {
		if s == nil {
			continue
		}
		count[s.ColdId]++
		if count[s.ColdId] > count[most] {
			most = s.ColdId
		}
	}
	for i, s := range k.sums {
		if s.GetColdId() != most {
			k.sums[i] = nil
		}
	}
}

func same(a, b *bepb.CheckTabletReply) bool { return a.Sum == b.Sum && a.Rows == b.Rows }

// outliers reports whether replicas differ, and which ones a majority of all of the
// tablet's replicas contradicts.
func (k *comparison) outliers() (bad []int, differ bool) {
	var most *bepb.CheckTabletReply
	for _, a := range k.sums {
		n := 0
		for _, b := range k.sums {
			if a != nil && b != nil && same(a, b) {
				n++
			}
			differ = differ || a != nil && b != nil && !same(a, b)
		}
		if 2*n > k.all {
			most = a
		}
	}
	for i, s := range k.sums {
		if most != nil && s != nil && !same(most, s) {
			bad = append(bad, i)
		}
	}
	return bad, differ
}

func (k *comparison) rows() map[int64]int64 {
	out := map[int64]int64{}
	for i, s := range k.sums {
		if s != nil {
			out[k.replicas[i].BackendID] = s.Rows
		}
	}
	return out
}

// distrust takes a replica out of service on its BE, which then reports that it
// lacks everything, and in the log.
func (c *Checker) distrust(ctx context.Context, term uint64, k *comparison, i int) error {
	r, be := k.replicas[i], k.backends[i]
	o := &bepb.DistrustReplicaRequest{Term: term, PartitionId: k.partition, TabletId: k.tablet, ReplicaId: r.ID}
	c.cfg.Node.View(func(st *meta.State) { o.MetaEpoch, o.Index = st.MetaEpoch(), st.Index() })
	if err := c.cfg.Orders.DistrustReplica(ctx, be, o); err != nil {
		return err
	}
	_, err := c.cfg.Node.Propose(ctx, &meta.ReportReplica{
		Event: meta.ReplicaMissing, TabletID: k.tablet, BackendID: be.ID, BootEpoch: be.BootEpoch, ReplicaID: r.ID, Version: 2,
	})
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.stats.Distrusted++
	c.mu.Unlock()
	c.cfg.Logger.Error("replica taken out of service, will be cloned again: its rows differ from the majority",
		"tablet_id", k.tablet, "replica_id", r.ID, "backend_id", be.ID)
	return nil
}
