package share

import (
	"cmp"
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

// Queue is a semaphore for which one owner, such as a user or a table, cannot keep the others waiting. One owner may hold
// all of its slots, so a lone owner loses nothing. Beyond those, the queue has Spare slots for owners who hold fewer slots than
// there are free spare ones. A free slot goes to the owner who holds the fewest, and equals take turns. It is safe for concurrent use.
type Queue struct {
	slots int

	mu    sync.Mutex
	taken int
	// owners has those who hold a slot or wait for one.
	owners map[string]*owner
	// clock counts the arrivals of owners, and the slots that were granted.
	clock uint64
}

type owner struct {
	held int
	// waiting has a channel for each call that waits, oldest first.
	waiting []chan struct{}
	// since is the clock at the owner's last slot, or else at its arrival.
	since uint64
}

// NewQueue returns a queue with that many slots, and Spare(slots) more.
func NewQueue(slots int) *Queue { return &Queue{slots: slots, owners: map[string]*owner{}} }

// Spare is the number of spare slots of a queue: a quarter of its slots, rounded up.
func Spare(slots int) int { return (slots + 3) / 4 }

// Enter is EnterAs for the context's User.
func (q *Queue) Enter(ctx context.Context) (leave func(), err error) {
	return q.EnterAs(ctx, User(ctx))
}

// EnterAs waits for a slot for the named owner, and returns the context's cause if that ends first.
func (q *Queue) EnterAs(ctx context.Context, name string) (leave func(), err error) {
	granted := make(chan struct{})
	leave = func() { q.leave(name, granted) }
	q.mu.Lock()
	o := q.owners[name]
	if o == nil {
		q.clock++
		o = &owner{since: q.clock}
		q.owners[name] = o
	}
	o.waiting = append(o.waiting, granted)
	q.admit()
	admitted := len(o.waiting) == 0
	q.mu.Unlock()
	if admitted {
		return leave, nil
	}
	select {
	case <-granted:
		return leave, nil
	case <-ctx.Done():
		leave()
		return nil, context.Cause(ctx)
	}
}

// Crowded reports whether another user holds slots, and at least as many as the context's User.
func (q *Queue) Crowded(ctx context.Context) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	own := cmp.Or(q.owners[User(ctx)], &owner{})
	for _, other := range q.owners {
		if other != own && other.held >= max(own.held, 1) {
			return true
		}
	}
	return false
}

func (q *Queue) leave(name string, granted chan struct{}) {
	q.mu.Lock()
	defer q.mu.Unlock()
	o := q.owners[name]
	if i := slices.Index(o.waiting, granted); i >= 0 {
		o.waiting = slices.Delete(o.waiting, i, i+1)
	} else {
		q.taken--
		o.held--
	}
	if o.held == 0 && len(o.waiting) == 0 {
		delete(q.owners, name)
	}
	q.admit()
}

// admit fills the free slots. The caller holds q.mu.
func (q *Queue) admit() {
	for {
		var next *owner
		for _, o := range q.owners {
			if len(o.waiting) > 0 && (next == nil || cmp.Or(o.held-next.held, cmp.Compare(o.since, next.since)) < 0) {
				next = o
			}
		}
		if next == nil || q.taken >= q.slots && next.held >= q.slots+Spare(q.slots)-q.taken {
			return
		}
		q.taken++
		q.clock++
		close(next.waiting[0])
		next.held, next.waiting, next.since = next.held+1, next.waiting[1:], q.clock
	}
}
