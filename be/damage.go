package be

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/storage"
	"dorisgo/storage/disk"
	"dorisgo/storage/replica"
)

// StartsAgain reports whether an incarnation that failed is followed by another in the same process.
func StartsAgain(err error) bool {
	return errors.Is(err, ErrOutdated) || errors.Is(err, disk.ErrDamaged) || errors.Is(err, storage.ErrRoom)
}

// hasLostWrites reports whether the storage lacks something that an earlier incarnation reported as durable.
// The boot epoch does not reveal a copy that is less than a minute old, or a Pebble log that was cut between two records.
func (n *Node) hasLostWrites(known *fepb.RegisterReply) bool {
	const lost = "the storage has lost writes: it is an older copy, or its disk forgot them. The affected replicas are cloned, or else listed in dorisgo cluster status"
	for id, version := range known.ReportedDurable {
		if have := n.Engine.PublishedVersion(id); have < version {
			n.log.Error(lost, "partition_id", id, "version", have, "reported_version", version)
			return true
		}
	}
	absent := maps.Clone(known.ClonedReplicas)
	for _, r := range n.Engine.Replicas() {
		if absent[r.TabletID] == r.ReplicaID {
			delete(absent, r.TabletID)
		}
	}
	if len(absent) > 0 {
		n.log.Error(lost, "absent_replicas", len(absent))
	}
	return len(absent) > 0
}

// reportLoss tells the frontends what a repair of the storage or lost writes have cost, before anything is served.
// A tablet that storage has forgotten looks like one that never had rows, so this incarnation registers
// once more, as an older copy of itself: the log then believes only what it names.
func (n *Node) reportLoss(ctx context.Context) error {
	loss, lostWrites := n.Engine.Loss(), n.lostWrites
	loss.Behind = loss.Behind || lostWrites
	if !loss.Forgets() {
		return n.Engine.LossReported()
	}
	if err := n.freshCatalog(ctx); err != nil {
		return err
	}
	left, stored := n.Engine.Replicas(), map[int64]bool{}
	for _, r := range left {
		stored[r.TabletID] = true
	}
	n.eachReplica(func(p *meta.Partition, t *meta.Tablet, r meta.Replica) {
		// Lost versions are made up for, but a lost clone is not: so only a replica that was
		// created with its tablet, under one of the next ids, is sure to have had none.
		original := r.ID <= t.ID+int64(len(t.Replicas)) && !r.Cloned
		// With several roots, the others may vouch for the very versions that brought this tablet's rows.
		if !stored[t.ID] && !loss.Tablet(t.ID) && (original && len(n.cfg.Roots) == 1 || !loss.Behind) {
			left = append(left, replica.Info{PartitionID: p.ID, TabletID: t.ID, ReplicaID: r.ID})
		}
	})
	err := n.registerAs(ctx, func(r *fepb.RegisterRequest) {
		r.LastBootEpoch, r.Replicas, r.Durable = 0, replicaStates(left), n.durable()
		for i, root := range n.Engine.Roots() {
			if root.Repaired() || lostWrites {
				r.Dirs[i].BootEpoch, r.AcceptLoss = 0, append(r.AcceptLoss, r.Dirs[i].Uuid)
			}
		}
	})
	if err == nil {
		err = n.freshCatalog(ctx)
	}
	// A query that was planned a moment ago must not find these empty.
	n.eachReplica(func(p *meta.Partition, t *meta.Tablet, r meta.Replica) {
		if err == nil && r.Cloning && !stored[t.ID] {
			_, err = n.Engine.Jump(ctx, p.ID, 0, []storage.TabletReplica{{TabletID: t.ID, ReplicaID: r.ID, FromClone: true}})
		}
	})
	if err != nil {
		return fmt.Errorf("cannot report what the damaged storage has lost: %w", err)
	}
	return n.Engine.LossReported()
}

// durable are the versions through which partitions survive a power failure.
func (n *Node) durable() map[int64]int64 {
	out := map[int64]int64{}
	for _, p := range n.Engine.Partitions() {
		out[p.PartitionID] = p.Durable
	}
	return out
}

// freshCatalog waits until the catalog here is as new as the leader's.
func (n *Node) freshCatalog(ctx context.Context) error {
	r := &fepb.HeartbeatRequest{BackendId: n.ID, BootEpoch: n.Epoch, WallMs: time.Now().UnixMilli()}
	n.addUsage(r)
	reply, err := peer.Ask(ctx, n.cfg.Leader, fepb.FrontendClient.Heartbeat, r)
	if err != nil {
		return err
	}
	return n.Catalog.Wait(ctx, reply.CatalogIndex)
}

// onlyReplica reports whether the catalog has no replica of a tablet but the one here.
func (n *Node) onlyReplica(tabletID int64) (only bool) {
	n.eachReplica(func(_ *meta.Partition, t *meta.Tablet, _ meta.Replica) {
		only = only || t.ID == tabletID && len(t.Replicas) == 1
	})
	return only
}

// replaceable is storage.Options.Replaceable.
func (n *Node) replaceable(ctx context.Context) ([]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	reply, err := peer.Ask(ctx, n.cfg.Leader, fepb.FrontendClient.Replaceable, &fepb.ReplaceableRequest{BackendId: n.ID})
	return reply.GetTabletIds(), err
}
