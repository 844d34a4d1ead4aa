package be

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dorisgo/groupcommit/wal"
	"dorisgo/internal/fsutil"
	"dorisgo/rpc/fepb"
	"dorisgo/rpc/peer"
	"dorisgo/storage"
	"dorisgo/storage/disk"
)

const (
	// maxFailures bounds the failures of one kind in a heartbeat.
	maxFailures = 100
	// maxWaitingJobs bounds the background jobs in a heartbeat that wait for their turn.
	maxWaitingJobs = 1000
	// Publishes and replays also fail for a moment when another node restarts.
	publishGrace, replayGrace = 5 * time.Second, time.Minute
	// lagGrace outlasts an election and the take-over of a WAL.
	lagGrace = 10 * time.Second
)

var failureKinds = map[storage.Work]fepb.Failure_Kind{
	storage.Publishing: fepb.Failure_PUBLISH, storage.Flushing: fepb.Failure_FLUSH, storage.Compacting: fepb.Failure_COMPACTION,
	storage.Cooling: fepb.Failure_COOLING, storage.Converting: fepb.Failure_CONVERSION,
}

// findings are what a heartbeat tells of what needs an operator.
func (n *Node) findings() *fepb.Findings {
	found := n.failures.Load()
	return &fepb.Findings{
		Orphans: n.orphans.report(), Failures: found.GetFailures(), OldestInvisibleMs: found.GetOldestInvisibleMs(),
		Jobs: n.backgroundJobs(), Overwrites: n.directWrites.Overwrites(), SenderNotices: n.refusals.Notices(),
	}
}

// backgroundJobs lists the jobs that run, and at most maxWaitingJobs of those that wait.
func (n *Node) backgroundJobs() (list []*fepb.BackgroundJob) {
	for i, j := range n.executor.Summaries.Turns.Jobs() {
		if j.Running || i < maxWaitingJobs {
			list = append(list, &fepb.BackgroundJob{Kind: "SUMMARY", TableId: j.Table, ViewId: j.View, AgeMs: time.Since(j.Since).Milliseconds(), Waiting: !j.Running})
		}
	}
	for table, since := range n.exporter.LargeWork() {
		list = append(list, &fepb.BackgroundJob{Kind: "ICEBERG FILES", TableId: table, AgeMs: time.Since(since).Milliseconds()})
	}
	return list
}

// findFailures keeps Node.failures up to date. It reads directories, for which no heartbeat
// should wait.
func (n *Node) findFailures() func(context.Context) error {
	waitsSince := map[int64]time.Time{}
	return func(ctx context.Context) error {
		var list []*fepb.Failure
		count := map[fepb.Failure_Kind]int{}
		add := func(f *fepb.Failure) {
			if count[f.Kind]++; count[f.Kind] <= maxFailures {
				f.Reason, f.Path = peer.Clip(f.Reason), strings.ToValidUTF8(f.Path, "?")
				list = append(list, f)
			}
		}
		var starved error
		for _, d := range n.Engine.Disks() {
			starved = cmp.Or(starved, d.Starved)
			if d.Shortage != disk.NoShortage && d.Starved == nil {
				why := cmp.Or(d.NoInodes, fmt.Errorf("it has %d MB free, and %d MB must stay free", d.Avail>>20, d.Floor>>20))
				add(&fepb.Failure{Kind: fepb.Failure_DISK_FULL, Path: d.Path, Reason: why.Error()})
			}
			if !d.InService {
				add(&fepb.Failure{Kind: fepb.Failure_ROOT_FAILED, Path: d.Path, Reason: d.Fault.Error()})
			} else if d.Fault != nil {
				add(&fepb.Failure{Kind: fepb.Failure_UNREADABLE, Path: d.Path, Reason: d.Fault.Error()})
			}
		}
		erased := n.orphans.erased()
		for _, id := range erased {
			add(&fepb.Failure{Kind: fepb.Failure_ERASED, PartitionId: id, Reason: "it has erased a partition after a TRUNCATE, DROP or schema change that the metadata forgot"})
		}
		for _, f := range n.Engine.Failures() {
			if slices.Contains(erased, f.PartitionID) {
				continue
			}
			// The leader does not repeat an order that a repair has overtaken, so no success would end its failure.
			if f.Work != storage.Publishing || f.Last.Sub(f.Since) >= publishGrace {
				add(&fepb.Failure{Kind: failureKinds[f.Work], PartitionId: f.PartitionID, Reason: f.Err.Error()})
			}
		}
		for _, l := range n.Engine.Objects().Losses() {
			kind := fepb.Failure_COOLING
			if l.Lost() {
				kind = fepb.Failure_OBJECT_LOST
			}
			add(&fepb.Failure{Kind: kind, PartitionId: l.PartitionID, Reason: l.Err.Error()})
		}
		tables := n.Groups.Stats()
		maps.DeleteFunc(waitsSince, func(id int64, _ time.Time) bool { return tables[id].Waiting == 0 })
		var oldest time.Duration
		for _, id := range slices.Sorted(maps.Keys(tables)) {
			t := tables[id]
			oldest = max(oldest, t.Lag)
			if t.Overdue >= lagGrace {
				add(&fepb.Failure{Kind: fepb.Failure_LAG, TableId: id, Reason: t.Lag.Truncate(time.Second).String()})
			}
			switch {
			case t.Waiting == 0 || t.LastError == nil:
			case waitsSince[id].IsZero():
				waitsSince[id] = time.Now()
			case time.Since(waitsSince[id]) >= replayGrace:
				add(&fepb.Failure{Kind: fepb.Failure_REPLAY, TableId: id, Reason: t.LastError.Error()})
			}
		}
		for _, f := range n.WALs.Failures() {
			add(&fepb.Failure{Kind: fepb.Failure_WAL_DISK, Path: f.Path, Reason: f.Err.Error()})
		}
		err := n.WALs.EachWaiting(ctx, func(path string, tableID int64, reason wal.Reason) {
			if reason != wal.Empty { // it has nothing to save, and its group is reported as lost
				add(&fepb.Failure{Kind: fepb.Failure_WAL_ASIDE, TableId: tableID, Reason: string(reason), Path: path})
			}
		})
		for _, d := range n.doubts.all() {
			if d.unsaved {
				add(&fepb.Failure{Kind: fepb.Failure_FLUSH, TableId: d.tableID, Reason: "rows whose commit is in doubt cannot be saved: make room in the WAL directory, or raise group_commit_wal_max_disk_limit"})
			}
		}
		if fsutil.Starved(err) {
			starved = err
		}
		if starved != nil {
			add(&fepb.Failure{Kind: fepb.Failure_STARVED, Reason: starved.Error()})
		}
		n.failures.Store(&fepb.Findings{Failures: list, OldestInvisibleMs: oldest.Milliseconds()})
		return err
	}
}
