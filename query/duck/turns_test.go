package duck

import (
	"context"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/share"
)

func TestTurns(t *testing.T) {
	processors := max(2, runtime.GOMAXPROCS(0))
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(share.WithUser(t.Context(), "busy"))
		defer cancel()
		var working, writes atomic.Int64
		all := turns{demand: demand{writes: writes.Load}}
		writes.Add(1) // before the queries
		for range 2 * processors {
			go func() {
				own := &turn{turns: &all}
				defer own.end()
				for ctx.Err() == nil {
					own.await(ctx)
					working.Add(1)
					select {
					case <-time.After(turnLength):
					case <-ctx.Done():
					}
					working.Add(-1)
				}
			}()
		}
		after := func(wait time.Duration, when string, want int) {
			time.Sleep(wait)
			synctest.Wait()
			if got := int(working.Load()); got != want {
				t.Errorf("%s, %d queries work, want %d", when, got, want)
			}
		}
		after(longAfter/2, "while they are short", 2*processors)
		after(longAfter, "while their user is alone", 2*processors)
		writes.Add(1)
		after(longAfter, "beside a load", processors)
		after(sharedFor, "long after the load", 2*processors)
		(&turn{turns: &all}).await(share.WithUser(ctx, "other"))
		after(activeFor/2, "beside another user", processors/2)
		after(activeFor, "soon after the other user", processors)
		after(sharedFor, "alone again", 2*processors)
	})
}
