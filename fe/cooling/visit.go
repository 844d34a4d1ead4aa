package cooling

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/router"
	"dorisgo/rpc/bepb"
	"dorisgo/storage/tablet"
)

// visit is the work on one tablet. Without a location or a debt, its replicas only adopt.
type visit struct {
	partitionID, tabletID int64
	resource              string
	// The tablet cools to location, unless it has got rows after version.
	location string
	version  int64
	debt     tablet.Debt
	// turn chooses among equal replicas, so that tablets and attempts spread over the backends.
	turn int
}

// replica is one that has all visible rows.
type replica struct {
	backend *meta.Backend
	// question asks for its state.
	question *bepb.CoolTabletRequest
	state    *bepb.CoolTabletReply
}

func (c *Cooler) visit(ctx context.Context, term uint64, v visit, h *history) error {
	replicas, absent := c.ask(ctx, &bepb.CoolTabletRequest{Term: term, PartitionId: v.partitionID, TabletId: v.tabletID})
	if len(replicas) == 0 {
		return absent
	}
	turn := v.turn % len(replicas)
	first := slices.MaxFunc(slices.Concat(replicas[turn:], replicas[:turn]), func(a, b *replica) int {
		return cmp.Or(cmp.Compare(a.state.Through, b.state.Through), cmp.Compare(b.state.Weight, a.state.Weight), cmp.Compare(a.state.Id, b.state.Id))
	})
	adopted, behind := c.adopt(ctx, first, replicas, false)
	// If all rows on the disks are dead, cooling changes no object, and each replica has to do it.
	for _, r := range replicas {
		if v.location != "" && !first.state.Warm && r.state.Id == first.state.Id {
			first = r
		}
	}
	order := proto.CloneOf(first.question)
	switch {
	case v.location != "" && first.state.Warm && order.Version == v.version:
		order.Location = v.location
	case v.debt == tablet.UrgentDebt && behind != nil && tablet.Debt(first.state.Debt) != tablet.UrgentDebt:
		return behind // the debt is that of a replica which cannot adopt, and another rewrite would not pay it
	// While a replica is absent, no object can be deleted.
	case v.debt == tablet.UrgentDebt || v.debt == tablet.SomeDebt && absent == nil:
		order.Compact = true
	case adopted:
		return behind
	default:
		return cmp.Or(absent, errUnfinished)
	}
	if err := c.compare(ctx, order); err != nil {
		return cmp.Or(behind, absent, err)
	}
	state, err := c.Backends.CoolTablet(ctx, first.backend, order)
	if err != nil {
		return err
	}
	first.state = state
	_, behind = c.adopt(ctx, first, replicas, order.Compact)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case order.Compact:
		c.Logger.Info("the cold files of a tablet were compacted", "resource", v.resource, "tablet_id", v.tabletID)
		h.compactedAt, h.debtSince = time.Now(), time.Time{}
	case state.Warm:
		return cmp.Or(behind, errUnfinished)
	default:
		h.cooledAt = time.Now()
	}
	return behind
}

// ask returns the replicas of a tablet that have answered a question. absent is nil only if those are all, and at least one.
func (c *Cooler) ask(ctx context.Context, question *bepb.CoolTabletRequest) (replicas []*replica, absent error) {
	c.Node.View(func(st *meta.State) { replicas, absent = replicasOf(st, c.Router.Health(), question) })
	for _, r := range replicas {
		ctx, cancel := context.WithTimeout(ctx, stateTimeout)
		state, err := c.Backends.CoolTablet(ctx, r.backend, r.question)
		cancel()
		r.state, absent = state, cmp.Or(absent, err)
	}
	return slices.DeleteFunc(replicas, func(r *replica) bool { return r.state == nil }), absent
}

func replicasOf(st *meta.State, health router.Health, question *bepb.CoolTabletRequest) (replicas []*replica, absent error) {
	p, tabletID := st.Partition(question.PartitionId), question.TabletId
	if p == nil || st.IsReconciling(p.ID) {
		return nil, errUnfinished
	}
	i := slices.IndexFunc(p.Tablets, func(t *meta.Tablet) bool { return t.ID == tabletID })
	if i < 0 || len(p.Tablets[i].Replicas) == 0 {
		return nil, doriserr.New(doriserr.NoBackend, "tablet %d has no replica", tabletID)
	}
	version, _ := st.PartitionVersion(p.ID)
	for _, r := range p.Tablets[i].Replicas {
		b := st.Backend(r.BackendID)
		if !health.MayRunJob(b) || r.Cloning || st.GapFree(p.ID, tabletID, b.ID) < version.Visible {
			absent = doriserr.New(doriserr.NoBackend, "the replica of tablet %d on backend %d is down, unhealthy or incomplete", tabletID, r.BackendID)
			continue
		}
		its := proto.CloneOf(question)
		its.MetaEpoch = st.MetaEpoch()
		its.ReplicaId, its.Version = r.ID, version.Visible
		replicas = append(replicas, &replica{backend: b, question: its})
	}
	return replicas, absent
}

// adopt gives all replicas the objects of one, and reports whether any lacked them. A compaction may have only
// dropped DELETEs that match no row, so the replicas with more debt then adopt too.
func (c *Cooler) adopt(ctx context.Context, source *replica, replicas []*replica, compacted bool) (did bool, failed error) {
	for _, r := range replicas {
		if r.state.Id == source.state.Id && (!compacted || r.state.Debt <= source.state.Debt) {
			continue
		}
		order := proto.CloneOf(r.question)
		order.SourceId = source.backend.ID
		state, err := c.Backends.CoolTablet(ctx, r.backend, order)
		r.state = cmp.Or(state, r.state)
		did, failed = true, cmp.Or(failed, err)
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
