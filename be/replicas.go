package be

import (
	"context"
	"maps"
	"slices"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/storage/replica"
)

const (
	// replicasPerReport is how many replicas go with one heartbeat.
	replicasPerReport = 2000
	// sizesEvery is the number of heartbeats between reports of a replica's size.
	sizesEvery = 10
	// checkAllEvery is how often replicas are looked at although nothing has changed.
	checkAllEvery = time.Minute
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
	// waiting are the tablets whose new sizes are not reported yet.
	waiting []int64
	watch   replicaWatch
}

type reportedReplica struct {
	replica.Info
	at time.Time
}

// next are the replicas that are worth a report.
func (reports *replicaReports) next(now []replica.Info, at time.Time, heartbeat time.Duration) []replica.Info {
	var out []replica.Info
	reports.waiting = nil
	for _, r := range now {
		if len(out) == replicasPerReport {
			break
		}
		old, known := reports.tablets[r.TabletID]
		age := at.Sub(old.at)
		sizes := r.Rows != old.Rows || r.Bytes != old.Bytes || r.DeadBytes != old.DeadBytes || r.Versions != old.Versions
		first := !known || old.Through == 0 && r.Through != 0 // see toReport
		if first || r.Hole != old.Hole || r.ReplicaID != old.ReplicaID || r.Cold != old.Cold || sizes && age >= sizesEvery*heartbeat || age >= refreshEvery {
			out = append(out, r)
		} else if sizes {
			reports.waiting = append(reports.waiting, r.TabletID)
		}
	}
	return out
}

// acknowledged notes what the leader has answered. A new one gets everything again.
func (reports *replicaReports) acknowledged(list []replica.Info, at time.Time, term uint64) {
	if term != reports.term {
		reports.term = term
		clear(reports.tablets)
		return
	}
	reports.watch.done = len(list) < replicasPerReport
	for _, r := range list {
		reports.tablets[r.TabletID] = reportedReplica{r, at}
	}
}

func replicaStates(list []replica.Info) []*fepb.ReplicaState {
	out := make([]*fepb.ReplicaState, len(list))
	for i, r := range list {
		out[i] = &fepb.ReplicaState{
			PartitionId: r.PartitionID, TabletId: r.TabletID, ReplicaId: r.ReplicaID, Hole: r.Hole, Through: r.Through,
			Rows: r.Rows, Bytes: r.Bytes, DeadBytes: r.DeadBytes, Versions: r.Versions, Sequence: r.Sequence, ColdId: r.Cold.ID, ColdBytes: r.Cold.Bytes, Warm: r.Cold.Warm,
			ColdDebt: int32(r.Cold.Debt),
		}
	}
	return out
}

// placement has the replicas that the catalog places here while it has some tables.
type placement struct {
	tables   []*meta.Table
	byTablet map[int64]replica.Info
}

// assigned returns the ids of the replicas that the catalog places here, by tablet. The caller must not change the map.
func (n *Node) assigned() map[int64]replica.Info { return n.placement().byTablet }

func (n *Node) placement() *placement {
	tables := n.Catalog.Tables()
	if known := n.placed.Load(); known != nil && slices.Equal(known.tables, tables) {
		return known
	}
	mine := map[int64]replica.Info{}
	n.eachReplica(func(p *meta.Partition, t *meta.Tablet, r meta.Replica) {
		mine[t.ID] = replica.Info{PartitionID: p.ID, TabletID: t.ID, ReplicaID: r.ID}
	})
	now := &placement{tables, mine}
	n.placed.Store(now)
	return now
}

// replicaWatch spares a periodic task the replicas that have not changed since its last run.
type replicaWatch struct {
	// done is set by the task once it has dealt with all that the last look returned.
	done bool
	mark int64
	// All replicas were last visited at this time, with this placement.
	checked time.Time
	placed  *placement
}

// look returns the stored replicas that the task has to visit, and whether it has to visit all.
func (w *replicaWatch) look(n *Node, also []int64) (stored []replica.Info, all bool) {
	placed := n.placement()
	all = !w.done || placed != w.placed || time.Since(w.checked) >= checkAllEvery
	if all {
		w.mark, w.checked, w.placed = 0, time.Now(), placed
	}
	stored, w.mark = n.Engine.ChangedReplicas(w.mark, also)
	w.done = false
	return stored, all
}

// toReport are the replicas that may be due for a report. They include those that storage does not know because they
// never got a row: without them their table has no size. Their Through is 0, so they vouch for no version.
func (n *Node) toReport(reports *replicaReports) []replica.Info {
	stored, all := reports.watch.look(n, reports.waiting)
	mine := reports.watch.placed.byTablet
	// One that is being restored has a hole and is not in the catalog, which is therefore read first.
	stored = slices.DeleteFunc(stored, func(r replica.Info) bool {
		return r.Hole != 0 && r.Versions == 0 && mine[r.TabletID].TabletID == 0
	})
	if !all {
		return stored
	}
	unwritten := maps.Clone(mine)
	for _, r := range stored {
		delete(unwritten, r.TabletID)
	}
	return slices.AppendSeq(stored, maps.Values(unwritten))
}

// removeGone removes replicas that were dropped from the catalog. What the copy
// of the catalog lacks is only asked for: the leader's word counts.
func (n *Node) removeGone(ctx context.Context) error {
	return n.removeGoneSince(ctx, new(replicaWatch))
}

func (n *Node) removeGoneSince(ctx context.Context, watch *replicaWatch) error {
	if _, loaded := n.Catalog.Index(); !loaded {
		return nil
	}
	stored, _ := watch.look(n, nil)
	mine := watch.placed.byTablet
	byID := map[int64]replica.Info{}
	var ask []replica.Info
	for _, r := range stored {
		if r.ReplicaID != 0 && mine[r.TabletID].ReplicaID != r.ReplicaID && len(ask) < replicasPerReport {
			ask = append(ask, r)
			byID[r.ReplicaID] = r
		}
	}
	if len(ask) == 0 {
		watch.done = true
		return nil
	}
	reply, err := peer.Ask(ctx, n.cfg.Leader, fepb.FrontendClient.GoneReplicas, &fepb.GoneReplicasRequest{BackendId: n.ID, BootEpoch: n.Epoch, Replicas: replicaStates(ask)})
	if err != nil {
		return err
	}
	for _, id := range reply.ReplicaIds {
		r, ok := byID[id]
		if !ok || n.inDoubt(r.TabletID) {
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
