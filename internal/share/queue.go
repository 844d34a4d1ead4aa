// Package share divides a fixed number of slots among owners, such as users, so that none of them
// can take all.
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

// Queue is a semaphore for which one owner, such as a user or a table, cannot keep the others waiting. A free slot goes
// to the owner who holds the fewest, and equals take turns. It is safe for concurrent use.
type Queue struct {
	// fits reports whether an owner who holds some of the slots that are taken may have another.
	fits func(held, taken int) bool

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
	since    uint64
	refusals int64
}

// NewQueue returns a queue in which one owner may hold all slots, so that a lone owner loses nothing. Beyond those, it has
// Spare slots for owners who hold fewer slots than there are free spare ones.
func NewQueue(slots int) *Queue {
	return newQueue(func(held, taken int) bool { return taken < slots || held < slots+Spare(slots)-taken })
}

// NewLimit returns a queue that never exceeds its slots. An owner gets at most three quarters, rounded up, of the slots
// that the others leave. So one owner can use most of an idle node, and the next still finds room.
func NewLimit(slots int) *Queue {
	return newQueue(func(held, taken int) bool { return held < 3*(slots-taken) })
}

func newQueue(fits func(held, taken int) bool) *Queue {
	return &Queue{fits: fits, owners: map[string]*owner{}}
}

// Spare is the number of spare slots of a queue: a quarter of its slots, rounded up.
func Spare(slots int) int { return (slots + 3) / 4 }

// Enter is EnterAs for the context's User.
func (q *Queue) Enter(ctx context.Context) (leave func(), err error) {
	return q.EnterAs(ctx, User(ctx))
}

// EnterAs waits for a slot for the named owner, and returns the context's cause if that ends first.
func (q *Queue) EnterAs(ctx context.Context, name string) (leave func(), err error) {
	granted, leave, admitted := q.join(name)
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

// TryEnter is EnterAs without the wait.
func (q *Queue) TryEnter(name string) (leave func(), ok bool) {
	_, leave, ok = q.join(name)
	if !ok {
		leave()
		return nil, false
	}
	return leave, true
}

// join puts a call in line. leave gives up its place or its slot.
func (q *Queue) join(name string) (granted chan struct{}, leave func(), admitted bool) {
	granted = make(chan struct{})
	q.mu.Lock()
	defer q.mu.Unlock()
	o := q.owners[name]
	if o == nil {
		q.clock++
		o = &owner{since: q.clock}
		q.owners[name] = o
	}
	o.waiting = append(o.waiting, granted)
	q.admit()
	return granted, func() { q.leave(name, granted) }, len(o.waiting) == 0
}

// Refusals counts the calls that got no slot while the named owner held at least as many as theirs did.
// So nobody is in the way of one who has more. The count ends with the owner's last slot.
func (q *Queue) Refusals(name string) int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return cmp.Or(q.owners[name], &owner{}).refusals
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
		for _, other := range q.owners {
			if other.held >= max(o.held, 1) {
				other.refusals++
			}
		}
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
		if next == nil || !q.fits(next.held, q.taken) {
			return
		}
		q.taken++
		q.clock++
		close(next.waiting[0])
		next.held, next.waiting, next.since = next.held+1, next.waiting[1:], q.clock
	}
}
