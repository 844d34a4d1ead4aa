package duck

import (
	"runtime"
	"sync/atomic"
	"time"
)

const (
	// Background scans get 1/backgroundShare of the processors: one of them as threads, and all together as time.
	backgroundShare = 2
	// The engine cannot be interrupted within a chunk, so the chunks of a background scan take about chunkTime.
	chunkTime, firstChunkRows = 20 * time.Millisecond, 16
	// A scan first pauses after burstTime, so that short work is not delayed. No pause is longer.
	burstTime = 250 * time.Millisecond
)

// backgroundThreads counts the threads in background scans. All instances share the processors, and so the count.
var backgroundThreads atomic.Int64

// throttle paces one thread of a background scan. The zero value is ready; stop ends its use.
type throttle struct {
	rows int
	// since is when the last chunk began, and unpaid the work that no pause has made up for.
	since  time.Time
	unpaid time.Duration
}

// next pauses if background scans exceed their share, and returns the most rows for the next chunk.
func (t *throttle) next() int {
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
		stretched := t.unpaid * time.Duration(backgroundShare*backgroundThreads.Load()) / time.Duration(runtime.GOMAXPROCS(0))
		time.Sleep(min(stretched-t.unpaid, burstTime))
		t.unpaid = 0
	}
	t.since = time.Now()
	return t.rows
}

func (t *throttle) stop() {
	if t.rows > 0 {
		backgroundThreads.Add(-1)
	}
}
