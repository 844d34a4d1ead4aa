package compaction

import (
	"iter"
	"time"

	"dorisgo/internal/pace"
)

const (
	// slowBacklog is the backlog beyond which loads are slowed.
	slowBacklog = 8
	// slowStep is the wait for a mebibyte of rows and each file beyond that.
	slowStep = 16 * time.Millisecond
	// maxWait bounds the wait of one write.
	maxWait = 3 * time.Second
)

// Throttle tells writers how long to wait so that flushes and compactions catch up.
type Throttle struct {
	Tablets Tablets
	// FlushRowsets is how many inline rowsets start a flush, and MaxRowsets how many a tablet may have.
	FlushRowsets, MaxRowsets int
	// Records paces new rowsets, so that the records of replaced ones fit into memory.
	Records *pace.Budget
}

// Wait is for a write of a table's rowsets, each given as its tablet and its bytes. It grows with their
// size and with the backlog, so loads level off at the rate that can be merged. Small ones hardly
// notice until their number is the trouble. backlog is the part of the wait that is for their size.
func (t *Throttle) Wait(tableID int64, rowsets iter.Seq2[int64, int64]) (wait, backlog time.Duration) {
	var behind, crowded time.Duration
	n := 0
	for id, bytes := range rowsets {
		n++
		crowded = max(crowded, t.crowdedWait(id))
		// Tiny rowsets count too: the groups of a table that is slowed shrink, and would lift its limit.
		files := max(t.Tablets.Backlog(id)-slowBacklog, 0)
		behind += time.Duration(float64(slowStep) * float64(files) * float64(bytes) / (1 << 20))
	}
	forNumber := min(max(crowded, t.Records.Take(tableID, n)), maxWait)
	wait = min(forNumber+behind, maxWait)
	return wait, wait - forNumber
}

// crowdedWait slows the commits of a tablet whose rowsets come faster than they are flushed and
// merged, long before MaxRowsets refuses them. Groups grow meanwhile.
func (t *Throttle) crowdedWait(id int64) time.Duration {
	from := 2 * t.FlushRowsets
	all, inline := t.Tablets.Rowsets(id)
	if all <= from || from >= t.MaxRowsets {
		return 0
	}
	unmerged := max(t.Tablets.Backlog(id), 0) + inline
	share := float64(max(unmerged-from, 0)) / float64(t.MaxRowsets-from)
	return time.Duration(share * share * float64(maxWait))
}
