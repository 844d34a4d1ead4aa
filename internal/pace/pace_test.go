package pace

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A maker that never pauses gets its burst at once and then a level rate, and stays within the budget.
func TestBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const items, stay = 1200, 90 * time.Second
		b := New(items, stay)
		for i, want := range []int{items + 1, items / 4 * 3, items / 4 * 3} {
			got := 0
			for end := time.Now().Add(stay); time.Now().Before(end); got++ {
				time.Sleep(b.Take(1, 1))
			}
			if got != want {
				t.Errorf("period %d: %d items, want %d", i, got, want)
			}
		}
		b.Take(1, items)
		if got := b.Take(1, items); got != MaxWait {
			t.Errorf("many at once wait %s", got)
		}
		if got := New(0, stay).Take(1, items); got != 0 {
			t.Errorf("without a limit they wait %s", got)
		}
	})
}

// Many makers share the rate, and one that makes little beside them waits little.
func TestMakersShareABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const items, stay, each = 120_000, 90 * time.Second, 50
		b, end := New(items, stay), time.Now().Add(stay)
		var made atomic.Int64
		var wg sync.WaitGroup
		for range 32 {
			wg.Go(func() {
				for time.Now().Before(end) {
					made.Add(each)
					time.Sleep(b.Take(1, each))
				}
			})
		}
		time.Sleep(stay / 2)
		if got := b.Take(1, 1); got > 100*time.Millisecond {
			t.Errorf("one item waits %s", got)
		}
		wg.Wait()
		if got := made.Load(); got < items*98/100 || got > items*102/100 {
			t.Errorf("%d items, want %d", got, items)
		}
	})
}

// Busy tables get equal shares however many writers they have, and a table that needs less is not delayed.
func TestOnlyTheBusyTablesWait(t *testing.T) {
	for name, tc := range map[string]struct {
		writers []int // of each busy table
		each    int
		level   bool // MaxWait is long enough to hold them to the rate
	}{
		"one table beyond the longest wait": {[]int{16}, 512, false},
		"one table":                         {[]int{4}, 512, true},
		"unequal tables":                    {[]int{1, 4, 32}, 10, true},
		"many tables":                       {slices.Repeat([]int{1}, 40), 10, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const items, stay, quiet = 120_000, 90 * time.Second, -1
				b, end := New(items, stay), time.Now().Add(stay)
				b.Take(quiet, items/4)
				made := make([]atomic.Int64, len(tc.writers))
				var wg sync.WaitGroup
				for table, writers := range tc.writers {
					for range writers {
						wg.Go(func() {
							for time.Now().Before(end) {
								made[table].Add(int64(tc.each))
								time.Sleep(b.Take(int64(table), tc.each))
							}
						})
					}
				}
				var waited time.Duration
				for ; time.Now().Before(end); time.Sleep(time.Second) {
					waited += b.Take(quiet, 10)
				}
				wg.Wait()
				if waited != 0 {
					t.Errorf("the quiet table waited %s", waited)
				}
				share := int64(items / 4 * 3 / len(made))
				for table := range made {
					if got := made[table].Load(); tc.level && (got < share*9/10 || got > share*11/10) {
						t.Errorf("table %d made %d items, want about %d", table, got, share)
					}
				}
			})
		})
	}
}
