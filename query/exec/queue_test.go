package exec

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
)

// TestQueue: statements are named by their user's letter, heavy ones with a star and cold ones with a tilde. They
// arrive in order, and end in the order in which they began.
func TestQueue(t *testing.T) {
	for _, tc := range []struct {
		name, arrive, begin string
		atOnce              int
	}{
		{"one user keeps the order", "a1 a2 a3 a4 a5", "a1 a2 a3 a4 a5", 3},
		{"other users overtake", "a1 a2 a3 a4 a5 b1 b2 c1", "a1 a2 a3 b1 c1 a4 b2 a5", 4},
		{"heavy ones leave room", "a1* a2* a3* a4* a5", "a1* a2* a5 a3* a4*", 3},
		{"cold ones leave room", "a1~ a2~ a3 a4", "a1~ a3 a4 a2~", 3},
		{"another user's heavy one has a spare slot", "a1* a2* a3* b1*", "a1* a2* b1* a3*", 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			type running struct {
				name  string
				leave func()
			}
			q, names := &Queue{Slots: 3}, strings.Fields(tc.arrive)
			begun := make(chan running, len(names))
			for _, name := range names {
				go func() {
					leave, err := q.enter(t.Context(), name[:1], demand{heavy: strings.HasSuffix(name, "*"), cold: strings.HasSuffix(name, "~")})
					if err != nil {
						t.Error(err)
					}
					begun <- running{name, leave}
				}()
				synctest.Wait()
			}
			if len(begun) != tc.atOnce {
				t.Errorf("%s: %d run", tc.name, len(begun))
			}
			var order []string
			for range names {
				r := <-begun
				order = append(order, r.name)
				r.leave()
				synctest.Wait()
			}
			if got := strings.Join(order, " "); got != tc.begin {
				t.Errorf("%s: %s, want %s", tc.name, got, tc.begin)
			}
		})
	}
}

func TestQueueTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := &Queue{Slots: 1, Timeout: func() time.Duration { return time.Minute }}
		for range 2 { // a statement that gave up holds no slot
			leave, err := q.enter(t.Context(), "a", demand{})
			if err != nil {
				t.Fatal(err)
			}
			start := time.Now()
			if _, err := q.enter(t.Context(), "a", demand{}); !doriserr.Is(err, doriserr.ExceededLimit) || time.Since(start) != time.Minute {
				t.Errorf("%v after %s", err, time.Since(start))
			}
			leave()
		}
	})
}
