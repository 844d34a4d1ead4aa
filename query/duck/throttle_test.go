package duck

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackgroundScansLeaveHalfOfTheProcessors(t *testing.T) {
	const lasts = time.Minute
	processors := runtime.GOMAXPROCS(0)
	for _, perRow := range []time.Duration{5 * time.Microsecond, time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			var threads sync.WaitGroup
			var worked atomic.Int64
			for range 2 * processors {
				threads.Go(func() {
					var thread throttle
					defer thread.stop()
					var chunk time.Duration
					for start := time.Now(); time.Since(start) < lasts; time.Sleep(chunk) {
						chunk = time.Duration(thread.next()) * perRow
						worked.Add(int64(chunk))
					}
					if chunk > 2*chunkTime {
						t.Errorf("a chunk takes %s at %s for each row", chunk, perRow)
					}
				})
			}
			threads.Wait()
			share := float64(worked.Load()) / float64(lasts) / float64(processors)
			if share < 0.45 || share > 0.55 || backgroundThreads.Load() != 0 {
				t.Errorf("the scans took %.2f of the processors, and %d threads still count", share, backgroundThreads.Load())
			}
		})
	}
}
