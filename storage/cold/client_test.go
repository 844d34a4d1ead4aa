package cold

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyQueuedFetchesShareAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 40 * time.Second
		b, errSilent := NewBucket(nil, ""), errors.New("silent")
		var fetches sync.WaitGroup
		start := func(n int, takes time.Duration, outcome error) {
			for range n {
				fetches.Go(func() {
					err := b.inTurn(t.Context(), func() error {
						time.Sleep(takes)
						return outcome
					})
					if !errors.Is(err, outcome) {
						t.Errorf("got %v, want %v", err, outcome)
					}
				})
			}
			synctest.Wait()
		}
		begun := time.Now()
		start(5*maxRequests, timeout, errSilent)
		fetches.Wait()
		if took := time.Since(begun); took > timeout {
			t.Errorf("the queue has failed only after %s", took)
		}
		// Neither that outage nor one silent object fails other fetches.
		start(1, timeout, errSilent)
		start(5*maxRequests, timeout/3, nil)
		fetches.Wait()
	})
}
