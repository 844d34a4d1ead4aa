package share

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
)

// TestQueue: each letter asks for a slot in that user's name, and a minus ends the oldest holder.
func TestQueue(t *testing.T) {
	for _, tc := range []struct {
		name          string
		slots         int
		events, begun string
	}{
		{"a lone user gets all slots and no spare one", 4, "aaaaaa", "aaaa"},
		{"another user gets the spare slot", 4, "aaaaabbc", "aaaab"},
		{"one slot has a spare one", 1, "aab", "ab"},
		{"a second user leaves spare slots to a third", 8, "aaaaaaaaabbbc", "aaaaaaaabc"},
		{"a slot that ends frees the spare one", 4, "aaaaab-c", "aaaabc"},
		{"the user with the fewest goes next", 4, "aaaaabb--", "aaaabb"},
		{"users who hold equally many take turns", 1, "aaabbbcc------", "ababcabc"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			q, users, leaves := NewQueue(tc.slots), make(chan string, len(tc.events)), make(chan func(), len(tc.events))
			for _, e := range tc.events {
				go func() {
					if e == '-' {
						(<-leaves)()
					} else if leave, err := q.Enter(WithUser(ctx, string(e))); err == nil {
						users <- string(e)
						leaves <- leave
					} else if !errors.Is(err, context.Canceled) {
						t.Error(err)
					}
				}()
				synctest.Wait()
			}
			var begun strings.Builder
			for len(users) > 0 {
				begun.WriteString(<-users)
			}
			if begun.String() != tc.begun {
				t.Errorf("%s: %s began, want %s", tc.name, &begun, tc.begun)
			}
			cancel()
			synctest.Wait()
			for len(leaves) > 0 {
				(<-leaves)()
			}
			if q.taken+len(q.owners) != 0 {
				t.Errorf("%s: %d slots and %d owners remain", tc.name, q.taken, len(q.owners))
			}
		})
	}
}
