package pace

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestCatchUp(t *testing.T) {
	const mb = 1 << 20
	for name, c := range map[string]struct {
		writers     int
		speed, want int64
	}{
		"one writer":            {1, 8 * mb, 4 * mb},
		"many writers":          {32, 8 * mb, 4 * mb},
		"a load that it keeps":  {1, 100 * mb, 100 * 64 << 10},
		"a replica that crawls": {4, 100, minCatchUpRate},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const size, seconds = 64 << 10, 30
				var replica CatchUp
				var written atomic.Int64
				var writers sync.WaitGroup
				for range c.writers {
					writers.Go(func() {
						for start := time.Now(); time.Since(start) < seconds*time.Second; written.Add(size) {
							replica.Applied(c.speed, time.Second, true)
							time.Sleep(replica.Take(size) + 10*time.Millisecond)
						}
					})
				}
				writers.Wait()
				if got := written.Load() / seconds; got < c.want*95/100 || got > c.want*105/100 {
					t.Errorf("%d bytes a second, want %d", got, c.want)
				}
				replica.Take(1000 * mb)
				if small, large := replica.Take(100), replica.Take(100*mb); small > 20*time.Millisecond || large != MaxWait {
					t.Errorf("behind a huge write, a small one waits %v and a large one %v", small, large)
				}
				time.Sleep(2 * catchUpMemory)
				idle := replica.Take(mb) + replica.Take(mb)
				replica.Applied(1, catchUpGrace/2, true)
				if anew := replica.Take(mb) + replica.Take(mb); idle != 0 || anew != 0 {
					t.Errorf("waits of %v for an idle replica, and of %v for a new, short backlog", idle, anew)
				}
				replica.Applied(1, time.Second, true)
				replica.Take(mb)
				replica.Applied(0, 0, false)
				if wait := replica.Take(mb); wait != 0 {
					t.Errorf("a wait of %v after it has caught up", wait)
				}
			})
		})
	}
}
