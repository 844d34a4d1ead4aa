package exec

import (
	"context"
	"fmt"
	"sync"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/share"
)

// Queue bounds the statements that a backend coordinates at the same time, and keeps spare slots for users
// who run few or none (share.Queue). It is safe for concurrent use; the zero value admits everything.
type Queue struct {
	// Slots and their spare ones must be fewer than what the engine runs at the same time. Parts
	// for other backends then always get a place, and coordinators never wait in a ring.
	Slots int
	// Timeout bounds the wait for a slot; nil leaves that to the context.
	Timeout func() time.Duration

	once       sync.Once
	all, heavy *share.Queue
}

// maxHeavy is how many statements that gather large tables share the engine's memory.
const maxHeavy = 2

// enter waits for a slot. The caller ends it with leave.
func (q *Queue) enter(ctx context.Context, user string, heavy bool) (leave func(), err error) {
	if q.Slots == 0 {
		return func() {}, nil
	}
	q.once.Do(func() { q.all, q.heavy = share.NewQueue(q.Slots), share.NewQueue(maxHeavy) })
	wait := ctx
	if q.Timeout != nil {
		var cancel context.CancelFunc
		wait, cancel = context.WithTimeout(wait, q.Timeout())
		defer cancel()
	}
	leaveHeavy := func() {}
	if heavy {
		if leaveHeavy, err = q.heavy.EnterAs(wait, user); err != nil {
			return nil, q.gaveUp(ctx)
		}
	}
	leaveAll, err := q.all.EnterAs(wait, user)
	if err != nil {
		leaveHeavy()
		return nil, q.gaveUp(ctx)
	}
	return func() { leaveHeavy(); leaveAll() }, nil
}

// gaveUp is the error of a statement that got no slot.
func (q *Queue) gaveUp(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("the query waited for a free slot: %w", err)
	}
	return doriserr.New(doriserr.ExceededLimit,
		"query queue timeout after %s (query_queue_timeout_second): a backend runs %d queries at a time (query_max_concurrency), of which %d may gather large tables; try again later",
		q.Timeout(), q.Slots, maxHeavy)
}
