package share

import (
	"context"
	"slices"
	"sync"
)

type userKey struct{}

// WithUser returns a context whose work takes the slots of queues in the user's name.
func WithUser(ctx context.Context, user string) context.Context {
	return context.WithValue(ctx, userKey{}, user)
}

// User returns the name that WithUser set. The name is empty for a node's own work.
func User(ctx context.Context) string {
	user, _ := ctx.Value(userKey{}).(string)
	return user
}

// Queue is a semaphore for which one user cannot keep the others waiting. One user may hold all of its slots,
// so a lone user loses nothing. Beyond those, the queue has Spare slots for users who hold fewer slots than there
// are free spare ones. A free slot goes to the user who holds the fewest. It is safe for concurrent use.
type Queue struct {
	slots int

	mu      sync.Mutex
	taken   int
	held    map[string]int
	waiters []*waiter
}

// NewQueue returns a queue with that many slots, and Spare(slots) more.
func NewQueue(slots int) *Queue { return &Queue{slots: slots, held: map[string]int{}} }

// Spare is the number of spare slots of a queue: a quarter of its slots, rounded up.
func Spare(slots int) int { return (slots + 3) / 4 }

// Enter waits for a slot for the context's User, and returns the context's cause if that ends first.
func (q *Queue) Enter(ctx context.Context) (leave func(), err error) {
	w := &waiter{User(ctx), make(chan struct{})}
	leave = func() { q.leave(w) }
	q.mu.Lock()
	q.waiters = append(q.waiters, w)
	q.admit()
	admitted := len(q.waiters) == 0 || q.waiters[len(q.waiters)-1] != w
	q.mu.Unlock()
	if admitted {
		return leave, nil
	}
	select {
	case <-w.granted:
		return leave, nil
	case <-ctx.Done():
		leave()
		return nil, context.Cause(ctx)
	}
}

// Crowded reports whether another user holds slots, and at least as many as the context's User.
func (q *Queue) Crowded(ctx context.Context) bool {
	user := User(ctx)
	q.mu.Lock()
	defer q.mu.Unlock()
	for other, held := range q.held {
		if other != user && held >= q.held[user] {
			return true
		}
	}
	return false
}

func (q *Queue) leave(w *waiter) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if i := slices.Index(q.waiters, w); i >= 0 {
		q.waiters = slices.Delete(q.waiters, i, i+1)
		return
	}
	q.taken--
	q.held[w.owner]--
	if q.held[w.owner] == 0 {
		delete(q.held, w.owner)
	}
	q.admit()
}

// admit fills the free slots. The caller holds q.mu.
func (q *Queue) admit() {
	for len(q.waiters) > 0 {
		next := 0
		for i, w := range q.waiters {
			if q.held[w.owner] < q.held[q.waiters[next].owner] {
				next = i
			}
		}
		w := q.waiters[next]
		if q.taken >= q.slots && q.held[w.owner] >= q.slots+Spare(q.slots)-q.taken {
			return
		}
		q.taken++
		q.held[w.owner]++
		q.waiters = slices.Delete(q.waiters, next, next+1)
		close(w.granted)
	}
}
