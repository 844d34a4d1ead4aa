package txnmgr

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// Held asks backends what they have, and has them continue.
type Held interface {
	Orders
	Partitions(ctx context.Context, be *meta.Backend, r *bepb.PartitionsRequest) (*bepb.PartitionsReply, error)
}

// Reconciler lets partitions take rows again whose metadata went back to an earlier state
// (docs/internals/protocol/cluster.md#reconciling-partitions): what was published since is only
// known to their replicas.
type Reconciler struct {
	Node   Node
	Held   Held
	Logger *slog.Logger
}

// reconcileEvery is the pause between tries; without partitions to reconcile a try costs
// nothing.
const reconcileEvery = time.Second

// Lead reconciles partitions until ctx, which lives as long as the term, ends.
func (s *Reconciler) Lead(ctx context.Context, term uint64) {
	last := ""
	for range retry.NowAndEvery(ctx, reconcileEvery) {
		why := ""
		if err := s.Reconcile(ctx, term); err != nil && ctx.Err() == nil {
			why = err.Error()
		}
		if why != "" && why != last {
			s.Logger.Warn("partitions take no rows yet after the metadata went back", "err", why)
		}
		last = why
	}
}

// unreconciled is a partition that has to be reconciled.
type unreconciled struct {
	*meta.Partition
	// known is the last version that the metadata know, base that at which it continues, and
	// through the last one before that which counts, 0 while that is not decided.
	known, base, through int64
}

// Reconcile makes one pass over the partitions that wait. The error is why some partition waits.
func (s *Reconciler) Reconcile(ctx context.Context, term uint64) error {
	var todo []unreconciled
	var waits error // one partition keeps no other one waiting
	h := held{Reconciler: s, term: term}
	s.Node.View(func(st *meta.State) {
		h.epoch = st.MetaEpoch()
		for _, x := range st.Reconciling() {
			p := st.Partition(x.PartitionID)
			v, _ := st.PartitionVersion(x.PartitionID)
			if p == nil {
				continue
			}
			if v.Visible < v.Committed { // the publishers are not done yet
				waits = doriserr.New(doriserr.NoBackend, "partition %d: too few replicas have version %d, which was committed before", x.PartitionID, v.Visible+1)
				continue
			}
			todo = append(todo, unreconciled{p, v.Committed, x.Base, x.Through})
		}
		if len(todo) > 0 {
			h.backends = st.LiveBackends()
		}
	})
	if len(todo) == 0 {
		return waits
	}
	h.ask(ctx, todo)
	for _, p := range todo {
		if err := s.reconcileOne(ctx, p, &h); err != nil && waits == nil {
			waits = err
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return waits
}

// reconcileOne has a partition continue with what its replicas have. What counts of that is
// decided once, by the log, before the first replica continues: backends that answer only
// the next time, or after a crash, must not change it.
func (s *Reconciler) reconcileOne(ctx context.Context, p unreconciled, h *held) error {
	here := h.of(p)
	if err := here.majorities(); err != nil {
		return err
	}
	// Later some have continued, and cannot name rowsets any more.
	if p.through == 0 {
		if err := here.catchUp(ctx); err != nil {
			return err
		}
		here.through = here.last()
	}
	complete, err := here.complete()
	if err != nil {
		return err
	}
	if p.through == 0 {
		c := &meta.ReconcilePartition{PartitionID: p.ID, Through: here.through, Decided: slices.Sorted(maps.Values(here.txns)), Groups: here.found(), Forget: here.ranks[here.last()].forget}
		if err := s.decide(ctx, c); err != nil {
			return err
		}
	}
	c := &meta.ReconcilePartition{PartitionID: p.ID}
	for _, id := range slices.Sorted(maps.Keys(here.backends)) {
		base := &bepb.PartitionBase{PartitionId: p.ID, Base: p.base}
		for t, r := range p.ReplicasOn(id) {
			base.Replicas = append(base.Replicas, &bepb.TabletReplica{TabletId: t.ID, ReplicaId: r.ID, FromClone: r.Cloning, Whole: slices.Contains(complete[t.ID], id)})
		}
		if _, err := here.orders(ctx, here.backends[id], &bepb.PublishRequest{MetaEpoch: h.epoch, Term: h.term, Bases: []*bepb.PartitionBase{base}}); err != nil {
			s.Logger.Warn("a backend cannot resume a partition: its replicas are cloned", "backend_id", id, "partition_id", p.ID, "err", err)
			for t := range complete {
				complete[t] = slices.DeleteFunc(complete[t], func(b int64) bool { return b == id })
			}
		}
	}
	for _, t := range slices.Sorted(maps.Keys(complete)) {
		c.Complete = append(c.Complete, meta.CompleteTablet{TabletID: t, Backends: complete[t]})
	}
	if _, err := s.Node.Propose(ctx, c); err != nil {
		return err
	}
	s.Logger.Info("a partition takes rows again after the metadata went back", "partition_id", p.ID, "decided", len(here.txns))
	return nil
}

// decide asks the log until it answers or ctx, the term, ends: what is decided later would
// find backends that go by another decision.
func (s *Reconciler) decide(ctx context.Context, c *meta.ReconcilePartition) error {
	for {
		_, err := s.Node.Propose(ctx, c)
		if !doriserr.Is(err, doriserr.Unknown) || ctx.Err() != nil {
			return err
		}
	}
}
