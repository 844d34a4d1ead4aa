package exec

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/share"
	"dorisgo/rpc/bepb"
)

// Queue bounds the statements that a backend coordinates at the same time, and keeps spare slots for users
// who run few or none (share.Queue). It is safe for concurrent use; the zero value admits everything.
type Queue struct {
	// Slots and their spare ones must be fewer than what the engine runs at the same time. Parts
	// for other backends then always get a place, and coordinators never wait in a ring.
	Slots int
	// Timeout bounds the wait for a slot; nil leaves that to the context.
	Timeout func() time.Duration

	once             sync.Once
	all, heavy, cold *share.Queue
	present          atomic.Int64
}

// Len counts the statements that run or wait.
func (q *Queue) Len() int { return int(q.present.Load()) }

// maxHeavy is how many statements that gather large tables share the engine's memory.
const maxHeavy = 2

// demand is what a statement needs besides a slot.
type demand struct {
	heavy bool
	// cold says that it may wait for S3. Such statements get half of the slots, so that the others need not wait with them.
	cold bool
}

// enter waits for a slot. The caller ends it with leave.
func (q *Queue) enter(ctx context.Context, user string, d demand) (leave func(), _ error) {
	if q.Slots == 0 {
		return func() {}, nil
	}
	q.once.Do(func() {
		q.all, q.heavy, q.cold = share.NewQueue(q.Slots), share.NewQueue(maxHeavy), share.NewQueue(max(q.Slots/2, 1))
	})
	wait := ctx
	if q.Timeout != nil {
		var cancel context.CancelFunc
		wait, cancel = context.WithTimeout(wait, q.Timeout())
		defer cancel()
	}
	var held []func()
	q.present.Add(1)
	leave = func() {
		q.present.Add(-1)
		for _, leaveOne := range held {
			leaveOne()
		}
	}
	for _, queue := range []*share.Queue{q.cold, q.heavy, q.all} {
		if queue == q.cold && !d.cold || queue == q.heavy && !d.heavy {
			continue
		}
		leaveOne, err := queue.EnterAs(wait, user)
		if err != nil {
			leave()
			return nil, q.gaveUp(ctx)
		}
		held = append(held, leaveOne)
	}
	return leave, nil
}

// readsCold reports whether a request, or one that it makes, names a partition that this backend knows to be cold.
func (e *Executor) readsCold(r *bepb.QueryRequest) bool {
	if e.HasCold == nil {
		return false
	}
	return slices.ContainsFunc(r.GetShared(), func(s *bepb.SharedQuery) bool { return e.readsCold(s.Query) }) ||
		slices.ContainsFunc(r.GetTables(), func(t *bepb.QueryTable) bool {
			return slices.ContainsFunc(t.Tablets, func(t *bepb.ScanTablet) bool { return e.HasCold(t.PartitionId) }) ||
				slices.ContainsFunc(t.Parts, func(p *bepb.QueryPart) bool { return e.readsCold(p.Query) })
		})
}

// gaveUp is the error of a statement that got no slot.
func (q *Queue) gaveUp(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("the query waited for a free slot: %w", err)
	}
	return doriserr.New(doriserr.ExceededLimit,
		"query queue timeout after %s (query_queue_timeout_second): a backend runs %d queries at a time (query_max_concurrency), of which %d may gather large tables and half may read cold partitions; try again later",
		q.Timeout(), q.Slots, maxHeavy)
}
