package be

import (
	"context"
	"maps"
	"slices"
	"time"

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

// replicaWatch spares a periodic task the replicas that have not changed since its last run.
type replicaWatch struct {
	// done is set by the task once it has dealt with all that the last look returned.
	done bool
	mark int64
	// placed is the mark of the placement.
	placed int
	// checked is when all replicas were last visited.
	checked time.Time
}

// look returns the stored replicas that the task has to visit, the tablets that the catalog has changed, and whether it has to visit all.
func (w *replicaWatch) look(n *Node, also []int64) (stored []replica.Info, moved []int64, all bool) {
	moved, next, known := n.placement().since(w.placed)
	all = !w.done || !known || time.Since(w.checked) >= checkAllEvery
	if all {
		w.mark, w.checked = 0, time.Now()
	}
	stored, w.mark = n.Engine.ChangedReplicas(w.mark, slices.Concat(also, moved))
	w.done, w.placed = false, next
	return stored, moved, all
}

// toReport are the replicas that may be due for a report. They include those that storage does not know because they
// never got a row: without them their table has no size. Their Through is 0, so they vouch for no version.
func (n *Node) toReport(reports *replicaReports) []replica.Info {
	stored, moved, all := reports.watch.look(n, reports.waiting)
	unwritten := map[int64]replica.Info{}
	if all {
		unwritten = n.placed.all()
	}
	for _, id := range moved {
		if r := n.placed.of(id); r.TabletID != 0 {
			unwritten[id] = r
		}
	}
	for _, r := range stored {
		delete(unwritten, r.TabletID)
	}
	// One that is being restored has a hole, and is not in the catalog.
	stored = slices.DeleteFunc(stored, func(r replica.Info) bool {
		return r.Hole != 0 && r.Versions == 0 && n.placed.of(r.TabletID).TabletID == 0
	})
	// Storage was read before these changes of the catalog, so their tablets wait for the next report.
	late, _, known := n.placed.since(reports.watch.placed)
	return slices.DeleteFunc(slices.AppendSeq(stored, maps.Values(unwritten)), func(r replica.Info) bool {
		return !known || slices.Contains(late, r.TabletID)
	})
}

// removeGone removes replicas that were dropped from the catalog. What the copy
// of the catalog lacks is only asked for: the leader's word counts.
func (n *Node) removeGone(ctx context.Context) error {
	return n.removeGoneSince(ctx, new(replicaWatch))
}

func (n *Node) removeGoneSince(ctx context.Context, watch *replicaWatch) error {
	stored, _, _ := watch.look(n, nil)
	byID := map[int64]replica.Info{}
	var ask []replica.Info
	for _, r := range stored {
		if r.ReplicaID != 0 && n.placed.of(r.TabletID).ReplicaID != r.ReplicaID && len(ask) < replicasPerReport {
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
	var failure error
	for _, id := range reply.ReplicaIds {
		r, ok := byID[id]
		if !ok || n.inDoubt(r.TabletID) {
			continue
		}
		if err := n.Engine.RemoveReplica(ctx, r.TabletID, id); err != nil {
			failure = err // a full disk may need the space of the others too
			continue
		}
		n.log.Info("a dropped replica was moved to the trash", "tablet_id", r.TabletID, "replica_id", id)
	}
	return failure
}
