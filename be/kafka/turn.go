package kafka

import (
	"context"
	"time"

	"golang.org/x/sync/semaphore"
)

// A task that is behind holds two whole batches of its producers, however small its share of the
// memory is. So only a few tasks catch up at a time, and the others wait without any messages.
const (
	memoryPerTurn = 16 << 20
	leastTurns    = 4
	// turnTime is how long a task keeps its turn while others wait.
	turnTime = 2 * time.Second
)

// turn is a task's right to catch up. It is used by one goroutine at a time.
type turn struct {
	all *semaphore.Weighted
	// since is when the task got the turn, or zero if the task does not have the turn.
	since time.Time
}

func (t *turn) held() bool { return !t.since.IsZero() }

func (t *turn) await(ctx context.Context) error {
	err := t.all.Acquire(ctx, 1)
	if err == nil {
		t.since = time.Now()
	}
	return err
}

func (t *turn) release() {
	if t.held() {
		t.since = time.Time{}
		t.all.Release(1)
	}
}

// renew takes, keeps or gives up the turn without waiting, and reports whether the task may fetch more.
func (t *turn) renew(behind bool) bool {
	if behind && t.held() && time.Since(t.since) < turnTime {
		return true
	}
	t.release()
	if !behind {
		return true
	}
	taken := t.all.TryAcquire(1) // it fails while others wait
	if taken {
		t.since = time.Now()
	}
	return taken
}
