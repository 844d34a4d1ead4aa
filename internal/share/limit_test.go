package share

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func enterAll(q *Queue, owner string) (leaves []func()) {
	for {
		leave, ok := q.TryEnter(owner)
		if !ok {
			return leaves
		}
		leaves = append(leaves, leave)
	}
}

func TestSharesOfALimit(t *testing.T) {
	q, owners := NewLimit(128), []string{"a", "b", "c", "d", "e"}
	var got []int
	var leaves []func()
	for _, owner := range owners {
		own := enterAll(q, owner)
		got, leaves = append(got, len(own)), append(leaves, own...)
	}
	if want := []int{96, 24, 6, 2, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	q.TryEnter("a")
	for i, owner := range owners {
		if n, want := q.Refusals(owner), []int64{6, 4, 3, 2, 0}[i]; n != want {
			t.Errorf("%s was in the way of %d calls, want %d", owner, n, want)
		}
	}
	for _, leave := range leaves {
		leave()
	}
	if len(q.owners) != 0 || len(enterAll(q, "e")) != 96 {
		t.Errorf("after all were given back: %v", q.owners)
	}
}

func TestWaitersOfALimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := NewLimit(4)
		a, b := enterAll(q, "a"), enterAll(q, "b")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		served := make(chan string, 3)
		for _, name := range []string{"a1", "c1", "a2"} {
			go func() {
				if _, err := q.EnterAs(ctx, name[:1]); err == nil {
					served <- name
				}
			}()
			synctest.Wait()
		}
		// The first slot would be more than the share of a.
		for i, leave := range []func(){b[0], a[0]} {
			leave()
			if got, want := <-served, []string{"c1", "a1"}[i]; got != want {
				t.Errorf("slot %d went to %s, want %s", i, got, want)
			}
		}
		<-ctx.Done()
		synctest.Wait()
		a[1]()
		if len(served) > 0 || q.taken != 3 {
			t.Errorf("a waiter that had left was served: %d slots are taken", q.taken)
		}
	})
}
