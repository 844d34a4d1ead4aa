package share

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func takeAll(s *Slots, owner string) (n int) {
	for s.TryTake(owner) {
		n++
	}
	return n
}

func TestShares(t *testing.T) {
	s, owners := New(128), []string{"a", "b", "c", "d", "e"}
	var got []int
	for _, owner := range owners {
		got = append(got, takeAll(s, owner))
	}
	if want := []int{96, 24, 6, 2, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	s.TryTake("a")
	for i, owner := range owners {
		if n, want := s.Refusals(owner), []int64{6, 4, 3, 2, 0}[i]; n != want {
			t.Errorf("%s was in the way of %d calls, want %d", owner, n, want)
		}
		for range got[i] {
			s.Give(owner)
		}
	}
	if len(s.held)+len(s.refusals) != 0 || takeAll(s, "e") != 96 {
		t.Errorf("after all were given back: %v", s.held)
	}
}

func TestWaiters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(4)
		takeAll(s, "a")
		takeAll(s, "b")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		served := make(chan string, 3)
		for _, name := range []string{"a1", "c1", "a2"} {
			go func() {
				if s.Take(ctx, name[:1]) {
					served <- name
				}
			}()
			synctest.Wait()
		}
		// The first slot would be more than the share of a.
		for _, step := range [][2]string{{"b", "c1"}, {"a", "a1"}} {
			s.Give(step[0])
			if got := <-served; got != step[1] {
				t.Errorf("a slot of %s went to %s, want %s", step[0], got, step[1])
			}
		}
		<-ctx.Done()
		synctest.Wait()
		if s.Give("a"); len(served) > 0 || s.free != 1 {
			t.Errorf("a waiter that had left was served: %d slots are free", s.free)
		}
	})
}
