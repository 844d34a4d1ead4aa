// Package cooling is the leader's part of cold partitions (docs/internals/protocol/cold.md). It has one replica of each
// due tablet move its files to S3 or compact them there, has the others adopt the result, and deletes unused objects
// if the cluster owns their folder.
//
// Its memory only saves work: a new leader learns everything from the backends.
//
// Start at Cooler.Lead.
package cooling

import (
	"cmp"
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"dorisgo/fe/tabletsched"
	"dorisgo/fe/upkeep"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
	"dorisgo/storage/tablet"
)

const (
	day = 24 * time.Hour
	// A partition that is old but still gets late rows cools after quietTime without any, at most once in latePause.
	quietTime, latePause = 10 * time.Minute, day
	// Each tablet has one day in compactEvery for the compactions that can wait. A week would miss a cluster that is off on weekends.
	compactEvery = 5 * day
	// A replica that does not tell its state within stateTimeout is left out, and adopts later.
	stateTimeout = 10 * time.Second
)

// Backends are the calls to a backend.
type Backends interface {
	CoolTablet(ctx context.Context, be *meta.Backend, r *bepb.CoolTabletRequest) (*bepb.CoolTabletReply, error)
	UseResource(ctx context.Context, be *meta.Backend, r *bepb.ResourceRequest) (*bepb.ResourceReply, error)
}

// Checker is a tabletsched.Checker.
type Checker interface {
	Check(ctx context.Context, tabletID int64) (tabletsched.Checked, error)
	Last(tabletID int64) (tabletsched.Checked, bool)
}

// Cooler is safe for concurrent use, once its fields are set.
type Cooler struct {
	Node     upkeep.Node
	Backends Backends
	Checker  Checker
	// Router knows the suspects; nil if there are none.
	Router *router.Router
	// Self names this frontend and the fingerprint of its directory.
	Self meta.SetDirectory
	// Change has a command decided by the leader, which may be another frontend.
	Change func(context.Context, meta.Command) (meta.Result, error)
	// Report is the newest report of a replica.
	Report func(backendID, tabletID, replicaID int64) (*fepb.ReplicaState, bool)
	// Past returns the partitions of a dated table that have ended by a time.
	Past   func(*meta.Table, time.Time) ([]*meta.Partition, error)
	Logger *slog.Logger
	// Every is the pause between two rounds.
	Every time.Duration

	mu sync.Mutex // guards what a term remembers
	// known has the histories of tablets and partitions, by their ids.
	known map[int64]*history
	// due are the tasks of the last round, and queues those of them that wait for a worker.
	due     []task
	queues  map[lane][]task
	workers map[lane]int
	// comparedAt is when the tokens of each resource were last compared.
	comparedAt map[int64]time.Time
}

// Lead works until ctx, which lives as long as the term, ends.
func (c *Cooler) Lead(ctx context.Context, term uint64) {
	c.forget()
	defer c.forget()
	var working sync.WaitGroup
	defer working.Wait()
	working.Go(func() { c.keepFolders(ctx) })
	for retry.Sleep(ctx, c.Every) {
		for _, l := range c.round(term, time.Now()) {
			working.Go(func() { c.drain(ctx, l) })
		}
	}
}

func (c *Cooler) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.known, c.due = nil, nil
	c.workers, c.comparedAt = map[lane]int{}, map[int64]time.Time{}
}

// round queues the work that the reports show, and returns a lane for each worker that has to start.
func (c *Cooler) round(term uint64, now time.Time) []lane {
	var tables []*meta.Table
	var backends int
	c.Node.View(func(st *meta.State) {
		if len(st.StoragePolicies()) > 0 {
			tables = slices.DeleteFunc(st.Tables(0), func(t *meta.Table) bool { return !t.Cools() || t.Rewrite != nil })
			backends = len(st.Backends())
		}
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	var tasks []task
	known := make(map[int64]*history, len(c.known))
	for _, t := range tables {
		for _, p := range c.partitionsOf(t, now) {
			tasks = append(tasks, c.tasksOf(term, p, now, known)...)
		}
	}
	c.known = known
	return c.enqueue(tasks, now, backends)
}

// tasksOf lists the work on a partition, and adds its histories to known. c.mu is held.
func (c *Cooler) tasksOf(term uint64, p aged, now time.Time, known map[int64]*history) (tasks []task) {
	recall := func(id int64) *history {
		known[id] = c.known[id]
		if known[id] == nil {
			known[id] = &history{}
		}
		return known[id]
	}
	add := func(work Work, h *history, run func(context.Context) error) {
		tasks = append(tasks, task{lane{p.resource.ID, work}, p.tableID, p.ID, run, h})
	}
	busy := false
	for _, t := range p.Tablets {
		h := recall(t.ID)
		busy = busy || h.running
		work, v := c.planVisit(p, t, h, now)
		if work == "" {
			h.attempts = attempts{}
			continue
		}
		add(work, h, func(ctx context.Context) error { return c.visit(ctx, term, v, h) })
	}
	if h := recall(p.ID); !busy && p.resource.Ownership == meta.FolderOwned && !now.Before(h.collectAt) {
		add(collecting, h, func(ctx context.Context) error { return c.collect(ctx, term, p, h) })
	}
	return tasks
}

// planVisit returns the work that a tablet is due for, if any. c.mu is held.
func (c *Cooler) planVisit(p aged, t *meta.Tablet, h *history, now time.Time) (Work, visit) {
	state := c.reportsOf(t)
	h.debtSince = cmp.Or(h.debtSince, now)
	if state.debt == tablet.NoDebt {
		h.debtSince = time.Time{}
	}
	v := visit{partitionID: p.ID, tabletID: t.ID, resource: p.resource.Name, turn: int(t.ID/int64(1+len(t.Replicas))) + h.failures}
	switch {
	case state.warm && (p.due || p.late && now.Sub(h.cooledAt) >= latePause):
		v.version, v.location = p.version, p.resource.Location
		return cooling, v
	// A compaction that can wait also waits for an owner, since it would only add objects.
	case state.debt == tablet.UrgentDebt,
		state.debt == tablet.SomeDebt && p.resource.Ownership == meta.FolderOwned && h.hasTurn(t.ID, p.written, now):
		v.debt = state.debt
		return compacting, v
	case state.differ:
		return cooling, v
	}
	return "", v
}

// hasTurn reports whether a tablet's day has come since it got into debt. The calendar decides, so a new leader needs no record of that time.
func (h *history) hasTurn(tabletID int64, written, now time.Time) bool {
	if now.Sub(written) < quietTime && now.Sub(h.debtSince) < quietTime { // more DELETEs may follow
		return false
	}
	from := h.debtSince
	if rested := h.compactedAt.Add(day); rested.After(from) {
		from = rested
	}
	offset := time.Duration(rand.NewPCG(uint64(tabletID), 0).Uint64() % uint64(compactEvery))
	begin := from.Add(-offset - day).Truncate(compactEvery).Add(compactEvery + offset) // of the first such day that ends after from
	return !now.Before(begin) && !now.Before(from)
}

// aged is a partition that has had rows.
type aged struct {
	*meta.Partition
	version  int64
	written  time.Time
	tableID  int64
	resource *meta.Resource
	// due says that all its rows were written before the policy's limit. late says that it is old and quiet, but has newer ones.
	due, late bool
}

func (c *Cooler) partitionsOf(t *meta.Table, now time.Time) (parts []aged) {
	byPolicy := map[*meta.StoragePolicy][]aged{}
	c.Node.View(func(st *meta.State) {
		for _, p := range t.Partitions {
			name := t.PolicyOf(p)
			if v, _ := st.PartitionVersion(p.ID); name != "" && v.Visible > 1 && !st.IsReconciling(p.ID) {
				policy, err := st.StoragePolicy(name)
				if err != nil { // it was dropped with the table
					continue
				}
				resource, _ := st.Resource(policy.Resource) // a policy keeps its resource from being dropped
				byPolicy[policy] = append(byPolicy[policy], aged{
					Partition: p, version: v.Visible, written: time.UnixMilli(v.VisibleTimeMs), tableID: t.ID, resource: resource,
				})
			}
		}
	})
	for policy, its := range byPolicy {
		limit, old := c.limitOf(policy, t, now)
		for _, p := range its {
			p.due, p.late = p.written.Before(limit), old[p.Partition] && now.Sub(p.written) >= quietTime
			parts = append(parts, p)
		}
	}
	return parts
}

// limitOf returns the time before which rows are due, and the partitions that are due whenever their rows were written.
func (c *Cooler) limitOf(policy *meta.StoragePolicy, t *meta.Table, now time.Time) (limit time.Time, old map[*meta.Partition]bool) {
	var ended []*meta.Partition
	switch at := time.UnixMilli(policy.AtMs); {
	case policy.AtMs == 0:
		limit = now.Add(-time.Duration(policy.AfterS) * time.Second)
		if prop.CheckDated(t) == nil {
			ended, _ = c.Past(t, limit) // without a zone, the times of the writes decide alone
		}
	case at.Before(now):
		limit, ended = at, t.Partitions
	}
	old = map[*meta.Partition]bool{}
	for _, p := range ended {
		old[p] = true
	}
	return limit, old
}

// reported sums up what the replicas of a tablet that are in service have reported.
type reported struct {
	// warm says that one has rows on its disk, and differ that two have different objects.
	warm, differ bool
	debt         tablet.Debt
}

func (c *Cooler) reportsOf(t *meta.Tablet) (all reported) {
	var first *fepb.ReplicaState
	for _, r := range t.Replicas {
		if s, ok := c.Report(r.BackendID, t.ID, r.ID); ok && s.Hole == 0 && !r.Cloning {
			first = cmp.Or(first, s)
			all = reported{all.warm || s.Warm, all.differ || s.ColdId != first.ColdId, max(all.debt, tablet.Debt(s.ColdDebt))}
		}
	}
	return all
}
