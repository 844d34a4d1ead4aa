// Package cooling is the leader's part of cold partitions (docs/internals/protocol/cold.md). It has one replica of each
// due tablet move its files to S3, has the others adopt the result, and deletes the objects of erased partitions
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
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"dorisgo/doriserr"
	"dorisgo/fe/tabletsched"
	"dorisgo/fe/upkeep"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/meta/prop"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

const (
	// A partition that is old but still gets late rows cools after quietTime without any, at most once in latePause.
	quietTime, latePause = 10 * time.Minute, 24 * time.Hour
	// A tablet whose visit has failed waits twice as many rounds each time, up to maxRounds.
	maxRounds = 64
	// tabletsAtOnce are visited at a time, each for at most visitTimeout.
	tabletsAtOnce, visitTimeout = 4, 12 * time.Hour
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
}

// visit is the work on one tablet.
type visit struct {
	partitionID int64
	tablet      *meta.Tablet
	// version was visible when the round began.
	version int64
	// location is empty if the partition is not due, so that its replicas only adopt.
	location string
	*history
}

// history is what a term remembers of a tablet.
type history struct {
	cooledAt, retryAt time.Time
	// failures counts the visits in a row that have left work undone.
	failures int
}

// Lead works until ctx, which lives as long as the term, ends.
func (c *Cooler) Lead(ctx context.Context, term uint64) {
	var deleting sync.WaitGroup
	defer deleting.Wait()
	deleting.Go(func() { c.keepFolders(ctx) })
	for known := map[int64]*history{}; retry.Sleep(ctx, c.Every); {
		var visits []visit
		visits, known = c.plan(time.Now(), known)
		var round errgroup.Group
		round.SetLimit(tabletsAtOnce)
		for _, v := range visits {
			round.Go(func() error {
				c.run(ctx, term, v)
				return nil
			})
		}
		_ = round.Wait() // run logs its errors
	}
}

// plan lists the tablets whose reports show work, and returns the histories that are still of use.
func (c *Cooler) plan(now time.Time, known map[int64]*history) (visits []visit, kept map[int64]*history) {
	var tables []*meta.Table
	c.Node.View(func(st *meta.State) {
		if len(st.StoragePolicies()) > 0 {
			tables = slices.DeleteFunc(st.Tables(0), func(t *meta.Table) bool { return !t.Cools() || t.Rewrite != nil })
		}
	})
	kept = map[int64]*history{}
	for _, t := range tables {
		for _, p := range c.partitionsOf(t, now) {
			for _, tablet := range p.Tablets {
				v := visit{p.ID, tablet, p.version, "", cmp.Or(known[tablet.ID], &history{})}
				warm, differ := c.reported(tablet)
				if warm && (p.due || p.late && now.Sub(v.cooledAt) >= latePause) {
					v.location = p.location
				}
				wanted := differ || v.location != ""
				if wanted || now.Sub(v.cooledAt) < latePause {
					kept[tablet.ID] = v.history
				}
				if wanted && !now.Before(v.retryAt) {
					visits = append(visits, v)
				}
			}
		}
	}
	return visits, kept
}

// aged is a partition that has had rows.
type aged struct {
	*meta.Partition
	version  int64
	written  time.Time
	location string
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
				byPolicy[policy] = append(byPolicy[policy], aged{Partition: p, version: v.Visible, written: time.UnixMilli(v.VisibleTimeMs), location: resource.Location})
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

// reported says whether a replica of a tablet that is in service has rows on its disk, and whether two have different objects.
func (c *Cooler) reported(tablet *meta.Tablet) (warm, differ bool) {
	var first *fepb.ReplicaState
	for _, r := range tablet.Replicas {
		if s, ok := c.Report(r.BackendID, tablet.ID, r.ID); ok && s.Hole == 0 && !r.Cloning {
			first = cmp.Or(first, s)
			warm, differ = warm || s.Warm, differ || s.ColdId != first.ColdId
		}
	}
	return warm, differ
}

func (c *Cooler) run(ctx context.Context, term uint64, v visit) {
	if ctx.Err() != nil {
		return
	}
	limited, cancel := context.WithTimeout(ctx, visitTimeout)
	defer cancel()
	done, err := c.visit(limited, term, v)
	if err != nil && ctx.Err() == nil {
		c.Logger.Warn("cannot move a tablet to S3, will try again", "tablet_id", v.tablet.ID, "err", err)
	}
	if done {
		v.failures = 0
		return
	}
	v.retryAt, v.failures = time.Now().Add(c.Every*time.Duration(min(1<<min(v.failures, 16), maxRounds))), v.failures+1
}

// replica is one that has all visible rows.
type replica struct {
	backend *meta.Backend
	// order asks for its state.
	order func() *bepb.CoolTabletRequest
	state *bepb.CoolTabletReply
}

// visit reports whether it has found work and has left none.
func (c *Cooler) visit(ctx context.Context, term uint64, v visit) (done bool, err error) {
	replicas := c.replicasOf(term, v)
	for _, r := range replicas {
		ctx, cancel := context.WithTimeout(ctx, stateTimeout)
		r.state, err = c.Backends.CoolTablet(ctx, r.backend, r.order())
		cancel()
	}
	replicas = slices.DeleteFunc(replicas, func(r *replica) bool { return r.state == nil })
	if len(replicas) == 0 {
		return false, err
	}
	// Among equals, tablets and attempts take turns.
	turn := (int(v.tablet.ID/int64(1+len(v.tablet.Replicas))) + v.failures) % len(replicas)
	first := slices.MaxFunc(slices.Concat(replicas[turn:], replicas[:turn]), func(a, b *replica) int {
		return cmp.Or(cmp.Compare(a.state.Through, b.state.Through), cmp.Compare(a.state.Bytes, b.state.Bytes), cmp.Compare(a.state.Id, b.state.Id))
	})
	adopted, err := c.adopt(ctx, first, replicas)
	if err != nil || v.location == "" || !first.state.Warm {
		return adopted && err == nil, err
	}
	order := first.order()
	if err := c.compare(ctx, order); err != nil {
		return false, err
	}
	order.Location = v.location
	first.state, err = c.Backends.CoolTablet(ctx, first.backend, order)
	if err != nil {
		return false, err
	}
	if !first.state.Warm {
		v.cooledAt = time.Now()
	}
	_, err = c.adopt(ctx, first, replicas)
	return err == nil && !first.state.Warm, err
}

// replicasOf returns none if the partition has got rows since the round began.
func (c *Cooler) replicasOf(term uint64, v visit) (replicas []*replica) {
	c.Node.View(func(st *meta.State) {
		if now, ok := st.PartitionVersion(v.partitionID); !ok || now.Visible != v.version {
			return
		}
		epoch := st.MetaEpoch()
		for _, r := range v.tablet.Replicas {
			if b := st.Backend(r.BackendID); b != nil && b.Alive && !r.Cloning && st.GapFree(v.partitionID, v.tablet.ID, b.ID) >= v.version {
				replicas = append(replicas, &replica{backend: b, order: func() *bepb.CoolTabletRequest {
					return &bepb.CoolTabletRequest{MetaEpoch: epoch, Term: term, PartitionId: v.partitionID, TabletId: v.tablet.ID, ReplicaId: r.ID, Version: v.version}
				}})
			}
		}
	})
	return replicas
}

// adopt gives all replicas the objects of one, and reports whether any lacked them.
func (c *Cooler) adopt(ctx context.Context, source *replica, replicas []*replica) (did bool, failed error) {
	for _, r := range replicas {
		if r.state.Id == source.state.Id {
			continue
		}
		order := r.order()
		order.SourceId = source.backend.ID
		state, err := c.Backends.CoolTablet(ctx, r.backend, order)
		r.state, did, failed = cmp.Or(state, r.state), true, cmp.Or(failed, err)
	}
	return did, failed
}

// compare makes sure that the others agree with the replica of an order, whose files are about to become the only copy.
func (c *Cooler) compare(ctx context.Context, order *bepb.CoolTabletRequest) (err error) {
	checked, _ := c.Checker.Last(order.TabletId)
	if checked.Differ || checked.Version < order.Version || !slices.Contains(checked.Replicas, order.ReplicaId) {
		checked, err = c.Checker.Check(ctx, order.TabletId)
	}
	switch {
	case err != nil:
		return err
	case checked.Differ:
		return doriserr.New(doriserr.Corrupt, "its replicas differ")
	case !slices.Contains(checked.Replicas, order.ReplicaId):
		return doriserr.New(doriserr.NoBackend, "replica %d could not be compared with the others", order.ReplicaId)
	}
	return nil
}
