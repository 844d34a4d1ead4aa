package compaction

import (
	"container/heap"
	"context"
	"maps"
	"slices"
	"sync"
)

// Queue has the tablets that some background work is due for.
type Queue struct {
	mu   sync.Mutex
	ids  map[int64]struct{}
	wake chan struct{}
}

// NewQueue returns an empty queue.
func NewQueue() *Queue {
	return &Queue{ids: map[int64]struct{}{}, wake: make(chan struct{}, 1)}
}

// Want adds a tablet.
func (w *Queue) Want(id int64) {
	w.mu.Lock()
	w.ids[id] = struct{}{}
	w.mu.Unlock()
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Wanted receives after a call of Want.
func (w *Queue) Wanted() <-chan struct{} { return w.wake }

// Await waits for a call of Want, and reports false if ctx ends first.
func (w *Queue) Await(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-w.wake:
		return true
	}
}

// Take returns all and forgets them.
func (w *Queue) Take() []int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	ids := slices.Sorted(maps.Keys(w.ids))
	w.ids = map[int64]struct{}{} // a cleared map keeps its size, and so does the time to go through it
	return ids
}

// ranking hands out the tablets of a Queue by their score, which is taken when they are
// wanted. It belongs to one goroutine.
type ranking struct {
	due   *Queue
	score func(id int64) int
	// waiting is a heap, with the highest score first, and at has each tablet's place in it.
	waiting []scored
	at      map[int64]int
}

// manyTablets wait at once only after a start or a backfill. The memory for them is not kept.
const manyTablets = 256

type scored struct {
	id    int64
	score int
}

func newRanking(due *Queue, score func(id int64) int) *ranking {
	return &ranking{due: due, score: score, at: map[int64]int{}}
}

// next waits for a tablet, takes the one with the highest score, and forgets it;
// false if ctx ended first.
func (r *ranking) next(ctx context.Context) (int64, bool) {
	for {
		for _, id := range r.due.Take() {
			if i, ok := r.at[id]; ok {
				heap.Remove(r, i)
			}
			heap.Push(r, scored{id, r.score(id)})
		}
		if r.Len() > 0 {
			return heap.Pop(r).(scored).id, ctx.Err() == nil
		}
		if cap(r.waiting) > manyTablets {
			r.waiting, r.at = nil, map[int64]int{}
		}
		if !r.due.Await(ctx) {
			return 0, false
		}
	}
}

// Len implements heap.Interface.
func (r *ranking) Len() int { return len(r.waiting) }

// Less implements heap.Interface.
func (r *ranking) Less(i, j int) bool {
	a, b := r.waiting[i], r.waiting[j]
	return a.score > b.score || a.score == b.score && a.id < b.id
}

// Swap implements heap.Interface.
func (r *ranking) Swap(i, j int) {
	r.waiting[i], r.waiting[j] = r.waiting[j], r.waiting[i]
	r.at[r.waiting[i].id], r.at[r.waiting[j].id] = i, j
}

// Push implements heap.Interface.
func (r *ranking) Push(x any) {
	r.at[x.(scored).id] = len(r.waiting)
	r.waiting = append(r.waiting, x.(scored))
}

// Pop implements heap.Interface.
func (r *ranking) Pop() any {
	last := r.waiting[len(r.waiting)-1]
	r.waiting = r.waiting[:len(r.waiting)-1]
	delete(r.at, last.id)
	return last
}
