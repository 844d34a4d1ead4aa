package be

import (
	"context"
	"maps"
	"slices"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/storage"
)

const (
	// replicasPerReport is how many replicas go with one heartbeat.
	replicasPerReport = 2000
	// sizesEvery is the number of heartbeats between reports of a replica's size.
	sizesEvery = 10
	// refreshEvery is how often an unchanged replica is reported.
	refreshEvery = 5 * time.Minute
	// removeEvery is how often replicas are looked for that the catalog has not
	// any more.
	removeEvery = 10 * time.Second
)

// replicaReports is what the leader of a term knows of the replicas here.
type replicaReports struct {
	term    uint64
	tablets map[int64]reportedReplica
}

type reportedReplica struct {
	storage.ReplicaInfo
	at time.Time
}

// next are the replicas that are worth a report.
func (reports *replicaReports) next(now []storage.ReplicaInfo, at time.Time, heartbeat time.Duration) []storage.ReplicaInfo {
	var out []storage.ReplicaInfo
	for _, r := range now {
		if len(out) == replicasPerReport {
			break
		}
		old, known := reports.tablets[r.TabletID]
		age := at.Sub(old.at)
		sizes := r.Rows != old.Rows || r.Bytes != old.Bytes || r.Versions != old.Versions
		first := !known || old.Through == 0 && r.Through != 0 // see allReplicas
		if first || r.Hole != old.Hole || r.ReplicaID != old.ReplicaID || sizes && age >= sizesEvery*heartbeat || age >= refreshEvery {
			out = append(out, r)
		}
	}
	return out
}

// acknowledged notes what the leader has answered. A new one gets everything again.
func (reports *replicaReports) acknowledged(list []storage.ReplicaInfo, at time.Time, term uint64) {
	if term != reports.term {
		reports.term = term
		clear(reports.tablets)
		return
	}
	for _, r := range list {
		reports.tablets[r.TabletID] = reportedReplica{r, at}
	}
}

func replicaStates(list []storage.ReplicaInfo) []*fepb.ReplicaState {
	out := make([]*fepb.ReplicaState, len(list))
	for i, r := range list {
		out[i] = &fepb.ReplicaState{
			PartitionId: r.PartitionID, TabletId: r.TabletID, ReplicaId: r.ReplicaID, Hole: r.Hole, Through: r.Through,
			Rows: r.Rows, Bytes: r.Bytes, Versions: r.Versions, Sequence: r.Sequence,
		}
	}
	return out
}

// assigned returns the ids of the replicas that the catalog places here, by tablet.
func (n *Node) assigned() map[int64]storage.ReplicaInfo {
	mine := map[int64]storage.ReplicaInfo{}
	n.eachReplica(func(p *meta.Partition, t *meta.Tablet, r meta.Replica) {
		mine[t.ID] = storage.ReplicaInfo{PartitionID: p.ID, TabletID: t.ID, ReplicaID: r.ID}
	})
	return mine
}

// allReplicas includes the replicas that storage does not know because they never got a row:
// without them their table has no size. Their Through is 0, so they vouch for no version.
func (n *Node) allReplicas() []storage.ReplicaInfo {
	unwritten := n.assigned()
	// One that is being restored has a hole and is not in the catalog, which is therefore read first.
	stored := slices.DeleteFunc(n.Engine.Replicas(), func(r storage.ReplicaInfo) bool {
		_, known := unwritten[r.TabletID]
		return r.Hole != 0 && !known && r.Versions == 0
	})
	for _, r := range stored {
		delete(unwritten, r.TabletID)
	}
	return slices.AppendSeq(stored, maps.Values(unwritten))
}

// removeGone removes replicas that were dropped from the catalog. What the copy
// of the catalog lacks is only asked for: the leader's word counts.
func (n *Node) removeGone(ctx context.Context) error {
	if _, loaded := n.Catalog.Index(); !loaded {
		return nil
	}
	mine := n.assigned()
	byID := map[int64]storage.ReplicaInfo{}
	var ask []storage.ReplicaInfo
	for _, r := range n.Engine.Replicas() {
		if r.ReplicaID != 0 && mine[r.TabletID].ReplicaID != r.ReplicaID && len(ask) < replicasPerReport {
			ask = append(ask, r)
			byID[r.ReplicaID] = r
		}
	}
	if len(ask) == 0 {
		return nil
	}
	reply, err := peer.Ask(ctx, n.cfg.Leader, fepb.FrontendClient.GoneReplicas, &fepb.GoneReplicasRequest{BackendId: n.ID, BootEpoch: n.Epoch, Replicas: replicaStates(ask)})
	if err != nil {
		return err
	}
	for _, id := range reply.ReplicaIds {
		r, ok := byID[id]
		if !ok {
			continue
		}
		if err := n.Engine.RemoveReplica(ctx, r.TabletID, id); err != nil {
			return err
		}
		n.log.Info("a dropped replica was moved to the trash", "tablet_id", r.TabletID, "replica_id", id)
	}
	return nil
}

// eachReplica visits the replicas that the catalog places here.
func (n *Node) eachReplica(visit func(*meta.Partition, *meta.Tablet, meta.Replica)) {
	for _, t := range n.Catalog.Tables() {
		for _, p := range t.AllPartitions() {
			for _, tablet := range p.Tablets {
				for _, r := range tablet.Replicas {
					if r.BackendID == n.ID {
						visit(p, tablet, r)
					}
				}
			}
		}
	}
}
