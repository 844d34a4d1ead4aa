package compaction

import (
	"context"
	"testing"
)

// TestRankingScoresATabletOnceForEachWish: a start wants all tablets at once.
func TestRankingScoresATabletOnceForEachWish(t *testing.T) {
	const tablets = 1000
	due, scores, asked := NewQueue(), map[int64]int{}, 0
	r := newRanking(due, func(id int64) int { asked++; return scores[id] })
	for id := range int64(tablets) {
		scores[id] = int(id / 2)
		due.Want(id)
	}
	next := func(want int64) {
		t.Helper()
		if id, ok := r.next(t.Context()); id != want || !ok {
			t.Fatalf("got tablet %d (%v), want %d", id, ok, want)
		}
	}
	next(tablets - 2)
	next(tablets - 1)
	scores[0], scores[1] = tablets, tablets+1
	due.Want(0)
	due.Want(1)
	next(1)
	next(0)
	for id := int64(tablets - 4); id > 0; id -= 2 {
		next(id)
		next(id + 1)
	}
	if asked != tablets+2 {
		t.Errorf("%d scores for %d wishes", asked, tablets+2)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if id, ok := r.next(ctx); id != 0 || ok {
		t.Errorf("tablet %d is left", id)
	}
}
