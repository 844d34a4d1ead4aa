package storage

import (
	"time"

	"dorisgo/internal/pace"
	"dorisgo/storage/pk"
	"dorisgo/storage/rowset"
)

// keptRowsetBytes is about what the record of a replaced rowset takes in memory.
const keptRowsetBytes = 400

// SlowDown is how long the writer of rowsets should wait so that compaction and publishes catch up. The writer
// waits, not the replica, which would only be left behind. The results are as in compaction.Throttle.Wait.
func (e *Engine) SlowDown(tableID int64, rowsets []PendingRowset) (wait, backlog time.Duration) {
	wait, backlog = e.throttle.Wait(tableID, func(yield func(tabletID, bytes int64) bool) {
		for i := range rowsets {
			if !yield(rowsets[i].TabletID, rowsets[i].Bytes) {
				return
			}
		}
	})
	more := min(max(e.catchUpWait(rowsets)-backlog, 0), pace.MaxWait-wait)
	e.slowedDown.Add(int64(wait + more))
	return wait + more, backlog + more
}

// catchUpWait is the longest wait that one of the rowsets' partitions asks for. Those of a partition are next to each other.
func (e *Engine) catchUpWait(rowsets []PendingRowset) (wait time.Duration) {
	if len(rowsets) == 0 || !pk.Unique(rowsets[0].Columns) {
		return 0 // their publish reads no rows
	}
	var work int64
	for i := range rowsets {
		rs := &rowsets[i]
		work += publishWork(&rs.Meta)
		if i+1 == len(rowsets) || rowsets[i+1].PartitionID != rs.PartitionID {
			wait, work = max(wait, e.partition(rs.PartitionID).backpressure.Take(work)), 0
		}
	}
	return wait
}

// publishWork measures, in bytes, what it takes to enter a rowset into a key index.
func publishWork(rs *rowset.Meta) int64 { return rs.Bytes + changeBytes*rs.Rows }

// noteSpeed tells p.backpressure of a version whose publish began at start.
func (p *partition) noteSpeed(version int64, u upserts, start time.Time) {
	var work int64
	for _, one := range u {
		work += one.work
	}
	if behind := version < p.visible.Load(); work > 0 || !behind {
		p.backpressure.Applied(work, time.Since(start), behind)
	}
}
