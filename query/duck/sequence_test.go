package duck

import (
	"math"
	"math/rand/v2"
	"testing"
)

// backtrack is where the first chain ends whose steps follow an event, or -1.
func backtrack(events []event, steps []step, previous int, first bool) int {
	if len(steps) == 0 {
		return previous
	}
	s := steps[0]
	for i := previous + 1; i < len(events); i++ {
		if !first {
			if gap := events[i].at - events[previous].at; int64(i-previous) > s.reach || gap < s.least || gap > s.most {
				continue
			}
		}
		if int64(events[i].steps)&s.mask == 0 {
			continue
		}
		if last := backtrack(events, steps[1:], i, false); last >= 0 {
			return last
		}
	}
	return -1
}

func TestCountChainsEqualsBacktracking(t *testing.T) {
	for seed := range uint64(3000) {
		r := rand.New(rand.NewPCG(seed, 0))
		events := make([]event, r.IntN(20))
		at := int64(0)
		for i := range events {
			at += r.Int64N(3)
			events[i] = event{at, 1 + r.Uint32N(7)}
		}
		steps := make([]step, 1+r.IntN(4))
		for i := range steps {
			mask := []int64{1, 2, 4, 7}[r.IntN(4)]
			d := r.Int64N(5)
			steps[i] = []step{{mask, 1, 0, math.MaxInt64}, {mask, 99, d, math.MaxInt64}, {mask, 99, 0, d - 1}, {mask, 99, d, d}}[r.IntN(4)]
		}
		var want int64
		for last := backtrack(events, steps, -1, true); last >= 0; last = backtrack(events, steps, last, true) {
			want++
		}
		if got := countChains(events, steps); got != want {
			t.Fatalf("seed %d: %d chains of %v in %v, want %d", seed, got, steps, events, want)
		}
	}
}
