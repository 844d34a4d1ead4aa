package duck

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackgroundScansMakeWayForClients(t *testing.T) {
	const lasts = 20 * time.Second
	processors := runtime.GOMAXPROCS(0)
	writesEvery := func(period time.Duration) func() int64 {
		return func() int64 { return time.Now().UnixNano() / int64(period) }
	}
	for _, tc := range []struct {
		name    string
		running int64
		writes  func() int64
		// least and most bound the scans' share of the processors.
		least, most float64
		yield       bool
	}{
		{"an idle node", 0, writesEvery(time.Hour), 0.99, 1.01, false},
		{"a write each second", 0, writesEvery(time.Second), 0.95, 1.01, false},
		{"steady writes", 0, writesEvery(time.Millisecond), 0.45, 0.55, true},
		{"a long query", 1, writesEvery(time.Hour), 0.45, 0.55, true},
	} {
		for _, perRow := range []time.Duration{5 * time.Microsecond, time.Millisecond} {
			synctest.Test(t, func(t *testing.T) {
				var threads sync.WaitGroup
				var worked, ofScan atomic.Int64
				clients := &demand{writes: tc.writes}
				clients.running.Store(tc.running)
				ofScan.Store(int64(processors))
				for range processors {
					threads.Go(func() {
						var thread throttle
						defer thread.stop()
						var chunk time.Duration
						for start := time.Now(); time.Since(start) < lasts; time.Sleep(chunk) {
							chunk = time.Duration(thread.next(clients)) * perRow
							worked.Add(int64(chunk))
							thread.yields(&ofScan)
						}
						if chunk > 2*chunkTime {
							t.Errorf("a chunk takes %s at %s for each row", chunk, perRow)
						}
					})
				}
				threads.Wait()
				share, want := float64(worked.Load())/float64(lasts)/float64(processors), processors
				if tc.yield {
					want = max(1, processors/2)
				}
				if share < tc.least || share > tc.most || ofScan.Load() != int64(want) || backgroundThreads.Load() != 0 {
					t.Errorf("%s: the scan took %.2f of the processors and kept %d threads, and %d still count", tc.name, share, ofScan.Load(), backgroundThreads.Load())
				}
			})
		}
	}
}
