package be

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"dorisgo/be/catalog"
	berpc "dorisgo/be/rpc"
	"dorisgo/doriserr"
	"dorisgo/internal/retry"
	"dorisgo/meta/txn"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/storage/tablescan"
)

// startPeriodicTasks starts what runs until the node stops. The catalog must have arrived,
// or every replica and summary would look like a leftover.
func (n *Node) startPeriodicTasks() {
	n.orphans.readNames()
	reported, reports := map[int64]int64{}, &replicaReports{term: n.term, tablets: map[int64]reportedReplica{}}
	n.every(n.cfg.Heartbeat, "cannot send a heartbeat", func(ctx context.Context) error { return n.beat(ctx, reported, reports) })
	n.every(n.cfg.Heartbeat, "cannot send a heartbeat", n.beatWhileStalled)
	n.every(n.cfg.Heartbeat, "cannot list quarantined WAL files", n.findFailures())
	n.every(resolveEvery, "still waiting for the outcome of transactions", n.resolvePending())
	n.every(settleEvery, "cannot save rows whose commit is in doubt", n.settleDoubts())
	n.every(dropEvery, "cannot remove dropped partitions", newDropper(n).run)
	var gone replicaWatch
	n.every(removeEvery, "cannot remove dropped replicas", func(ctx context.Context) error { return n.removeGoneSince(ctx, &gone) })
	n.every(adoptEvery, "cannot take salvaged WAL files back", n.Groups.Adopt)
	n.every(n.cfg.Heartbeat, "cannot record the names of partitions", n.orphans.noteNames)
	n.every(n.cfg.Heartbeat, "cannot record the addresses of the frontends", n.recordFrontends())
	n.every(time.Hour, "cannot remove old WAL files", n.sweepWALs)
	n.every(derivedEvery, "cannot remove derived files", func(context.Context) error {
		n.exporter.Sweep()
		return nil
	})
	n.every(n.cfg.Heartbeat, "cannot end the work on derived files", func(context.Context) error {
		n.exporter.EndDropped(func(id int64) bool {
			_, exists := n.Catalog.TableByID(id)
			return exists
		})
		return nil
	})
	n.every(tablescan.SweepEvery, "cannot release the cache of scans", func(context.Context) error {
		n.executor.Cache.Sweep()
		return nil
	})
	n.wg.Go(func() { n.Pins.Run(n.ctx) })
	if n.queries != nil {
		n.wg.Go(func() { n.executor.Summaries.Run(n.ctx) })
	}
}

// derivedEvery is how often the files that were made for Iceberg's readers are looked through.
const derivedEvery = 30 * time.Second

// every calls f now, and again after each interval until the node stops. failure is the
// log's line for its errors.
func (n *Node) every(interval time.Duration, failure string, f func(ctx context.Context) error) {
	n.wg.Go(func() {
		for range retry.NowAndEvery(n.ctx, interval) {
			if err := f(n.ctx); err != nil && n.ctx.Err() == nil {
				n.log.Warn(failure, "err", err)
			}
		}
	})
}

// ErrOutdated ends an incarnation that the frontends no longer know. The next one registers,
// and tells them what it has.
var ErrOutdated = errors.New("the metadata was rolled back and continues in a new epoch: this backend restarts")

// beat reports to the leader that this backend is alive, and which publishes are durable since
// the last report.
func (n *Node) beat(ctx context.Context, reported map[int64]int64, reports *replicaReports) error {
	// These two may wait for the storage, so the time of the call begins after them.
	partitions, all := n.Engine.PartitionsAbove(reported), n.toReport(reports)
	ctx, cancel := context.WithTimeout(ctx, n.beatTimeout())
	defer cancel()
	r, at := n.status(), time.Now()
	r.Durable = map[int64]int64{}
	for _, p := range partitions {
		if p.Durable > reported[p.PartitionID] {
			r.Durable[p.PartitionID] = p.Durable
		}
	}
	replicas := reports.next(all, at, n.cfg.Heartbeat)
	r.Replicas, r.Term = replicaStates(replicas), reports.term
	reply, err := peer.Ask(ctx, n.cfg.Leader, fepb.FrontendClient.Heartbeat, r)
	if err == nil {
		// The lease counts from when the heartbeat was sent, so it ends before the leader can take this backend for dead.
		n.Catalog.Renew(reply.CatalogIndex, at.Add(time.Duration(reply.DeadAfterMs)*time.Millisecond))
		n.noteReply(reply)
		n.leaving.observe(reply, n.log)
		n.Sink.SetFeatureLevel(reply.FeatureLevel)
		n.Sink.NoteClock(reply.ClockFsm)
		n.Engine.Visible(reply.Visible)
		n.orphans.forgotten.Store(&reply.Forgotten)
		n.catchUp.to.CompareAndSwap(nil, &reply.Visible)
		n.cfg.Leader.Learn(reply.Frontends...)
		if n.roomReturns.Swap(reply.RoomReturns) != reply.RoomReturns {
			n.Groups.Retry()
		}
		for p, v := range r.Durable {
			// Only reported partitions get their visible version, without which nothing is merged.
			if visible, exists := reply.Visible[p]; !exists || visible >= v {
				reported[p] = v
			}
		}
		reports.acknowledged(replicas, at, reply.Term)
	}
	switch {
	case doriserr.Is(err, doriserr.StaleEpoch):
		n.fail(fmt.Errorf("this process must end: %w", err))
	case err != nil && n.cfg.Pool.Self().Outdated():
		n.fail(ErrOutdated)
	}
	return err
}

func (n *Node) beatTimeout() time.Duration { return max(5*n.cfg.Heartbeat, 5*time.Second) }

// status is the part of a heartbeat that takes no lock of a tablet or a partition.
func (n *Node) status() *fepb.HeartbeatRequest {
	r := &fepb.HeartbeatRequest{
		BackendId: n.ID, BootEpoch: n.Epoch, WallMs: time.Now().UnixMilli(), Counted: n.counted.Load(), Findings: n.findings(),
		Stopping: n.inflight.Closed(), Leaving: n.leaving.asked.Load(), LogMark: n.logMarks.get().Proto(), Site: n.cfg.Site,
	}
	n.addUsage(r)
	return r
}

// beatWhileStalled keeps a backend alive while its storage holds back writes under a heavy load, which
// blocks beat too. A stall counts only for a limited time, so a backend whose disk hangs falls silent.
func (n *Node) beatWhileStalled(ctx context.Context) error {
	if !n.Engine.Stalled() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, n.beatTimeout())
	defer cancel()
	r := n.status()
	r.Leaving = false // only beat acts on the answer
	reply, err := peer.Ask(ctx, n.cfg.Leader, fepb.FrontendClient.Heartbeat, r)
	if err == nil {
		n.noteReply(reply)
	}
	return err
}

// reportStopping tells all frontends at once that this BE takes no more loads, so that loads are routed
// elsewhere. The leader alone would not do: it may stop at the same time, as when a machine is drained.
// A frontend that misses the report learns of the stop from the leader's hints.
func (n *Node) reportStopping(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	r := &fepb.HeartbeatRequest{BackendId: n.ID, BootEpoch: n.Epoch, Stopping: true}
	n.addUsage(r)
	var reports sync.WaitGroup
	defer reports.Wait()
	if addrs := n.lastReply.Load().GetFrontends(); len(addrs) > 1 {
		for _, addr := range addrs {
			reports.Go(func() {
				_, _ = n.cfg.Pool.Frontend(peer.Node{Addr: addr}).Heartbeat(ctx, r) // a follower notes the stop, and answers NotLeader
			})
		}
	}
	_, err := peer.Ask(ctx, n.cfg.Leader, fepb.FrontendClient.Heartbeat, r)
	if err != nil {
		n.log.Warn("cannot report to the frontend that this backend stops", "err", err)
	}
}

// addUsage fills in the disks: those of the storage roots, each file system as
// it is. It also adds the Flight port and mem_limit.
func (n *Node) addUsage(r *fepb.HeartbeatRequest) {
	r.Flight, r.MemoryLimit = n.flightPort(), n.cfg.MemoryLimit
	var trash int64
	for _, d := range n.Engine.Disks() {
		if !d.InService {
			r.FailedRoots++
			continue
		}
		r.AvailBytes += int64(d.Avail)
		r.TotalBytes += int64(d.Total)
		r.DataBytes += int64(d.Total - min(d.Avail, d.Total))
		r.Shortage += int32(d.Shortage)
		trash += d.Trash
	}
	r.TrashBytes = &trash
	r.Tablets = int64(n.placement().count())
}

// resolveEvery is how often rowsets of undecided transactions are checked: a
// decision that could not reach this BE is asked for. Those in doubt are checked at settleEvery.
const resolveEvery, settleEvery = 30 * time.Second, 5 * time.Second

// resolvePending removes the rowsets of transactions that are definitely
// aborted, and what attempts of a visible one left behind, forgotten ones too.
// Those in doubt are left to settleDoubts.
func (n *Node) resolvePending() func(ctx context.Context) error {
	seen, existed := map[int64]bool{}, map[int64]int64{}
	return func(ctx context.Context) error {
		var old []int64
		now, doubts := map[int64]bool{}, n.doubts.all()
		for _, id := range n.Engine.PendingTxns() {
			now[id] = true
			if _, inDoubt := doubts[id]; !inDoubt && (seen[id] || len(seen) == 0) {
				old = append(old, id)
			}
		}
		seen = now
		maps.DeleteFunc(existed, func(id, _ int64) bool { return !now[id] })
		if len(old) == 0 {
			return nil
		}
		return n.resolve(ctx, old, existed)
	}
}

// resolve asks for outcomes and acts on them. It notes in existed when it has first asked about each draft, by the FSM's clock,
// since the leader knows nothing of a draft that was never committed.
func (n *Node) resolve(ctx context.Context, ids []int64, existed map[int64]int64) error {
	ctx, cancel := context.WithTimeout(ctx, resolveEvery)
	defer cancel()
	reply, err := peer.Ask(ctx, n.cfg.Leader, fepb.FrontendClient.Outcomes, &fepb.OutcomesRequest{TxnIds: ids, ExistedFsm: maps.Clone(existed)})
	if err != nil {
		return err
	}
	for _, o := range reply.Outcomes {
		if _, asked := existed[o.TxnId]; !asked && txn.IsDraftID(o.TxnId) {
			existed[o.TxnId] = reply.ClockFsm
		}
		if err := berpc.Resolve(ctx, n.Engine, o); err != nil {
			return err
		}
	}
	return nil
}

// adoptEvery is how soon a backend takes back what was salvaged of a damaged WAL.
const adoptEvery = 5 * time.Second

// retryWALs calls replay whenever a backend dies, is back or is to leave, or a table changes: WALs may have
// waited long for their other holder, for replicas or for RECOVER, and their tables take no async loads meanwhile.
func retryWALs(ctx context.Context, c *catalog.Catalog, replay func()) {
	before, left, seen := 0, 0, uint64(0)
	c.OnChange(ctx, func() {
		alive, leaving := c.Live(), c.Leaving()
		newest := c.TablesIndex()
		if alive != before || leaving > left || newest > seen {
			replay()
		}
		before, left, seen = alive, leaving, newest
	})
}

// sweepWALs removes WAL files that were quarantined long ago and whose rows are
// in their tables, or whose tables are gone.
func (n *Node) sweepWALs(ctx context.Context) error {
	_, err := n.WALs.Sweep(ctx, time.Now().Add(-n.Engine.TrashExpire()))
	return err
}
