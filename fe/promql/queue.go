package promql

import (
	"context"
	"sync"
	"sync/atomic"

	"dorisgo/internal/share"
)

// queue makes requests wait for memory. It is safe for concurrent use.
//
// A request learns what it needs only while it runs, and may need half of the budget. If requests simply waited for
// bytes, each could hold what another one waits for. So they wait for slots instead, which come in three sizes. A request
// that outgrows its slot keeps it until it has a larger one. The holder of the largest waits for nobody, so all get their
// turn. Together the slots take less than the budget: 40/512 + 5/16 + 1/2, with the spare ones of share.Queue.
type queue struct {
	once          sync.Once
	small, medium *share.Queue
	// large has no spare slot. It is fair nevertheless, since each request that waits for it has a medium one.
	large chan struct{}
	// charged is what all requests have taken from the budget.
	charged atomic.Int64
	// isolated is set while a request runs in isolation, and closed afterwards. See memory.isolate.
	isolated atomic.Pointer[chan struct{}]
}

// slotSize is 0 for a request that has no slot.
type slotSize int

const (
	smallSlot slotSize = iota + 1
	mediumSlot
	largeSlot
)

const smallSlots, mediumSlots = 32, 4

// bytes is what the holder of a slot may take of a budget.
func (s slotSize) bytes(budget int64) int {
	return int([...]int64{smallSlot: budget / 512, mediumSlot: budget / 16, largeSlot: budget / 2}[s])
}

// enter waits for a slot.
func (q *queue) enter(ctx context.Context, user string, size slotSize) (leave func(), _ error) {
	q.once.Do(func() {
		q.small = share.NewQueue(smallSlots)
		q.medium = share.NewQueue(mediumSlots)
		q.large = make(chan struct{}, 1)
	})
	switch size {
	case smallSlot:
		return q.small.EnterAs(ctx, user)
	case mediumSlot:
		return q.medium.EnterAs(ctx, user)
	}
	select {
	case q.large <- struct{}{}:
		return func() { <-q.large }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
