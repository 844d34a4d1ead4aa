package replicatest

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"

	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/txnmgr"
)

// moved counts what a copy of the metadata must not be older than: replicas elsewhere
// than it says, and disks that lost something since.
func (c *cluster) moved() (n int) {
	for _, what := range []string{"add replica", "drop replica", "lost disk", "older copy of a disk", "damaged value", "damaged file"} {
		n += c.counts[what]
	}
	return n
}

// recover has the metadata go back to a copy, as when the frontends that were further are
// lost for good. Backends start again, in any order, and partitions continue with what they
// have: all that was VISIBLE, nothing that was not committed, and of each transaction all
// or nothing. It reports whether it did so.
func (c *cluster) recover(copied *meta.Snapshot) bool {
	if !c.proven() {
		return false
	}
	var b bytes.Buffer
	c.must(copied.Write(&b), "write the copy")
	st, err := meta.Restore(&b)
	c.must(err, "read the copy")
	c.undecided() // what was decided since belongs to no coordinator
	// No command of a draft crosses into the new epoch.
	c.loads, c.spent = slices.DeleteFunc(c.loads, func(l *load) bool { return l.draft != nil }), nil
	c.note("recover: the metadata go back from entry %d to %d", c.index, st.Index())
	c.count("recovery")
	st.StartEpoch("fe")
	c.st, c.index, c.late, c.stale = st, st.Index(), nil, nil
	c.term++
	for _, b := range c.bes {
		c.must(b.e.SyncPublished(c.ctx), "sync") // as it is within a second
		all := b.disk.now().all
		b.crash(&picture{all, all}, unchanged)
	}
	open := map[int64]bool{}
	for _, l := range c.loads {
		open[l.id] = true
	}
	for _, t := range c.st.UndecidedTxns() {
		if !open[t.ID] {
			c.do(&meta.AbortTxn{TxnID: t.ID, Reason: "its backend restarted"})
		}
	}
	r := recovering{c, map[int64]int64{}}
	s := &txnmgr.Reconciler{Node: r, Held: r, Logger: slog.New(slog.DiscardHandler)}
	for tries := 0; len(c.st.Reconciling()) > 0; tries++ {
		if tries == 200 {
			c.describeReplicas()
			c.fail("partitions are not reconciled: %v", err)
		}
		if b := pick(c, c.bes); b.down {
			b.register()
		}
		b := pick(c, c.bes)
		c.publish(b)
		c.beat(b)
		c.resolve(b)
		if tries >= 50 { // a backend does it every few seconds, and may refuse repeated orders until then
			c.removeGone(b)
		}
		if c.one(4) {
			c.term++
		}
		if tries%10 == 9 {
			c.schedule()
		}
		err = s.Reconcile(c.ctx, c.term)
	}
	for _, b := range c.bes {
		c.checkBelief(b)
	}
	return true
}

// proven reports whether a majority of each tablet's replicas has published what is
// VISIBLE: not all of them have lost their power at that moment. What is damaged would
// count for complete.
func (c *cluster) proven() bool {
	for _, b := range c.bes {
		if len(b.damaged) > 0 {
			return false
		}
	}
	for _, t := range c.tablets() {
		n, of, p := 0, 0, c.partitionOf(t.ID)
		for _, r := range t.Replicas {
			if r.Cloning {
				continue
			}
			of++
			if c.backend(r.BackendID).e.PublishedVersion(p) >= c.visible[p] {
				n++
			}
		}
		if n <= of/2 {
			return false
		}
	}
	return true
}

var errCutOff = errors.New("the answer is lost")

// recovering is a cluster that reconciles its partitions; leaders and backends may die over it.
type recovering struct {
	*cluster
	// through is what was decided to count of each partition.
	through map[int64]int64
}

// View implements txnmgr.Node.
func (r recovering) View(f func(*meta.State)) { f(r.st) }

// AppliedIndex implements txnmgr.Node.
func (r recovering) AppliedIndex() uint64 { return r.index }

// Propose implements txnmgr.Node.
func (r recovering) Propose(_ context.Context, cmd meta.Command) (meta.Result, error) {
	if r.one(12) {
		return meta.Result{}, errCutOff
	}
	c := cmd.(*meta.ReconcilePartition)
	var base int64
	for _, p := range r.st.Reconciling() {
		if p.PartitionID == c.PartitionID {
			base = p.Base
		}
	}
	r.index++
	res, err := r.st.Apply(r.index, cmd)
	switch {
	case err != nil:
		return res, err
	case c.Through > 0:
		r.note("partition %d: what counts is version %d of %d, visible was %d", c.PartitionID, c.Through, r.model.last(c.PartitionID), r.visible[c.PartitionID])
		if c.Through < r.model.last(c.PartitionID) {
			r.count("commit that nobody proves")
		}
		if r.through[c.PartitionID] = c.Through; c.Through < r.visible[c.PartitionID] || c.Through > r.model.last(c.PartitionID) {
			r.fail("of partition %d version %d counts, %d was VISIBLE and %d committed", c.PartitionID, c.Through, r.visible[c.PartitionID], r.model.last(c.PartitionID))
		}
	default:
		r.note("partition %d continues at version %d: %v", c.PartitionID, base, c.Complete)
		r.model.continueAt(c.PartitionID, r.through[c.PartitionID], base)
		r.visible[c.PartitionID] = base
	}
	if r.one(12) {
		return res, errCutOff
	}
	return res, nil
}

// Partitions implements txnmgr.Held.
func (r recovering) Partitions(ctx context.Context, be *meta.Backend, q *bepb.PartitionsRequest) (*bepb.PartitionsReply, error) {
	b := r.backend(be.ID)
	if b.down || r.one(12) {
		return nil, errCutOff
	}
	return b.srv.Partitions(ctx, q)
}

// Publish implements txnmgr.Held.
func (r recovering) Publish(ctx context.Context, be *meta.Backend, q *bepb.PublishRequest) (reply *bepb.PublishReply, err error) {
	b := r.backend(be.ID)
	if b.down || r.one(12) {
		return nil, errCutOff
	}
	for _, v := range q.Versions {
		r.note("backend %d: is told version %d of %d", b.id, v.Version, v.PartitionId)
		r.count("version that others had published")
	}
	if !b.cut(func() { reply, err = b.srv.Publish(ctx, q) }) || r.one(12) {
		return nil, errCutOff
	}
	return reply, err
}
