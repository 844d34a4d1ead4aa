package duck

import (
	"context"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"dorisgo/internal/share"
)

// Each query works on its caller's thread, beside DuckDB's own threads. The system shares the processors by
// thread, so a user with many long queries would get nearly all of them. Such queries therefore take turns.
const (
	// longAfter is how long a query runs before it needs turns.
	longAfter = 50 * time.Millisecond
	// A turn ends with the first step after turnLength, and at the latest after longestTurn: a step may wait for a disk.
	turnLength  = 10 * time.Millisecond
	longestTurn = 200 * time.Millisecond
)

// turns lets as many long queries of a user work at a time as there are processors, and half as many while another
// user is active. A user who has the node alone needs no turns. It is safe for concurrent use.
type turns struct {
	demand demand
	// byUser has each user's processors, as a *semaphore.Weighted.
	byUser sync.Map
}

func (t *turns) processorsOf(user string) *semaphore.Weighted {
	processors, _ := t.byUser.LoadOrStore(user, semaphore.NewWeighted(int64(max(2, runtime.GOMAXPROCS(0)))))
	return processors.(*semaphore.Weighted)
}

// turn paces the steps of one query, and belongs to one goroutine. A nil turns, or a context without a user, never waits.
type turn struct {
	turns *turns
	// until is when the query needs its next turn.
	until time.Time
	// release is nil between turns.
	release func()
}

// await returns when the query may take its next step, or when ctx ends.
func (t *turn) await(ctx context.Context) {
	user := share.User(ctx)
	if t.turns == nil || user == "" || time.Now().Before(t.until) {
		return
	}
	t.end()
	shared, contended := t.turns.demand.note(user)
	if t.until.IsZero() {
		t.until = time.Now().Add(longAfter)
		return
	}
	if !shared {
		t.until = time.Now().Add(turnLength)
		return
	}
	processors, weight := t.turns.processorsOf(user), int64(1)
	if contended {
		weight = 2
	}
	if err := processors.Acquire(ctx, weight); err != nil {
		return // the next step sees the interruption
	}
	release := sync.OnceFunc(func() { processors.Release(weight) })
	late := time.AfterFunc(longestTurn, release)
	restore := useLongSlices()
	t.until, t.release = time.Now().Add(turnLength), func() { restore(); late.Stop(); release() }
}

// end gives the processor to the user's next query.
func (t *turn) end() {
	if t.release != nil {
		t.release()
		t.release = nil
	}
}
