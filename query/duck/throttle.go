package duck

import (
	"runtime"
	"sync/atomic"
	"time"
)

const (
	// While clients need the node, background scans get 1/backgroundShare of the processors: one scan as threads, and all together as time.
	backgroundShare = 2
	// The engine cannot be interrupted within a chunk, so the chunks of a background scan take about chunkTime.
	chunkTime, firstChunkRows = 20 * time.Millisecond, 16
	// A scan first pauses after burstTime, so that short work is not delayed. No pause is longer.
	burstTime = 250 * time.Millisecond
	// After manyPauses in a row, a thread may leave its scan. It cannot rejoin the scan, so one short query must not make it leave.
	manyPauses = 5
)

// backgroundThreads counts the threads in background scans. All instances share the processors, and so the count.
var backgroundThreads atomic.Int64

// throttle paces one thread of a background scan. The zero value is ready; stop ends its use.
type throttle struct {
	rows int
	// since is when the last chunk began, and unpaid the work since the last call of pause.
	since  time.Time
	unpaid time.Duration
	// served is what demand.served returned at the end of that call.
	served int64
	// pauses counts the latest calls of pause that all found clients.
	pauses int
}

// next may pause, and returns the most rows for the next chunk.
func (t *throttle) next(clients *demand) int {
	took := time.Since(t.since)
	switch {
	case t.rows == 0:
		backgroundThreads.Add(1)
		t.rows, t.unpaid, took = firstChunkRows, -burstTime, 0
	case took < chunkTime:
		t.rows = min(2*t.rows, vectorSize)
	case took > 2*chunkTime:
		t.rows = max(t.rows/2, 1)
	}
	t.unpaid += took
	if t.unpaid >= chunkTime {
		t.pause(clients)
	}
	t.since = time.Now()
	return t.rows
}

// pause sleeps if clients have needed the node during the unpaid work, and background scans exceed their share.
func (t *throttle) pause(clients *demand) {
	if clients.running.Load() > 0 || clients.served() != t.served {
		stretched := t.unpaid * time.Duration(backgroundShare*backgroundThreads.Load()) / time.Duration(runtime.GOMAXPROCS(0))
		time.Sleep(min(stretched-t.unpaid, burstTime))
		t.pauses++
	} else {
		t.pauses = 0
	}
	t.unpaid, t.served = 0, clients.served()
}

// yields reports whether the thread is to leave its scan to the others, and if so takes it off the count of the scan's threads.
// DuckDB cannot take a thread away from a task, so queries would otherwise lack the thread until the scan ends.
func (t *throttle) yields(ofScan *atomic.Int64) bool {
	threads := ofScan.Load()
	return t.pauses >= manyPauses && threads > int64(max(1, runtime.GOMAXPROCS(0)/backgroundShare)) && ofScan.CompareAndSwap(threads, threads-1)
}

func (t *throttle) stop() {
	if t.rows > 0 {
		backgroundThreads.Add(-1)
	}
}
