package promql

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const testBudget = 1 << 20

// strictBudget counts its refusals.
type strictBudget struct {
	mu             sync.Mutex
	used, refusals int
}

func (*strictBudget) Limit() int64 { return testBudget }

func (b *strictBudget) Take(n int) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.used+n > testBudget {
		b.refusals++
		return errors.New("out of memory")
	}
	b.used += n
	return nil
}

func (b *strictBudget) Give(n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= n
}

type requests struct {
	queue  queue
	budget strictBudget
}

func (r *requests) begin(ctx context.Context, user string) *memory {
	return &memory{ctx: ctx, budget: &r.budget, queue: &r.queue, user: user}
}

func TestGrowingRequestsAllEndWithinTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r requests
		var all sync.WaitGroup
		for i := range 300 {
			all.Go(func() {
				rng := rand.New(rand.NewPCG(uint64(i), 0))
				m := r.begin(t.Context(), string(rune('a'+i%20)))
				defer m.reset()
				for range 8 {
					if err := m.take(m.limit() / 8 >> (i % 10)); err != nil {
						t.Error(err)
					}
					time.Sleep(time.Duration(rng.IntN(100)) * time.Millisecond)
				}
			})
		}
		all.Wait()
		if r.budget.refusals != 0 || r.budget.used != 0 || r.queue.charged.Load() != 0 {
			t.Errorf("%d refusals, and %d and %d bytes are left", r.budget.refusals, r.budget.used, r.queue.charged.Load())
		}
	})
}

func TestAFloodDelaysNoOtherUser(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r requests
		var flood sync.WaitGroup
		for range 100 {
			flood.Go(func() {
				m := r.begin(t.Context(), "flood")
				defer m.reset()
				if err := m.take(m.limit()); err != nil {
					t.Error(err)
				}
				time.Sleep(time.Minute)
			})
		}
		synctest.Wait()
		start, m := time.Now(), r.begin(t.Context(), "other")
		if err := m.take(mediumSlot.bytes(testBudget)); err != nil || time.Since(start) > 0 {
			t.Errorf("a medium request got %v after %s", err, time.Since(start))
		}
		if err := m.take(1); err != nil || time.Since(start) > (mediumSlots+1)*time.Minute {
			t.Errorf("a large request got %v after %s", err, time.Since(start))
		}
		m.reset()
		flood.Wait()
	})
}

func TestWaitsEnd(t *testing.T) {
	for name, block := range map[string]func(*requests) (release func()){
		"other statements": func(r *requests) func() {
			r.budget.Give(-testBudget)
			return func() { r.budget.Give(testBudget) }
		},
		"a large request": func(r *requests) func() {
			m := r.begin(context.Background(), "a")
			_ = m.expect(endlessBytes)
			return m.reset
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var r requests
			time.AfterFunc(time.Minute, block(&r))
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			hasty, patient := r.begin(ctx, "b"), r.begin(t.Context(), "b")
			if err := hasty.take(hasty.limit()); !errors.Is(err, context.DeadlineExceeded) || !hasty.starved {
				t.Errorf("%s: got %v, want a timeout", name, err)
			}
			hasty.reset()
			if err := patient.take(patient.limit()); err != nil || r.budget.used != patient.limit() {
				t.Errorf("%s: got %v, and %d bytes are used", name, err, r.budget.used)
			}
		})
	}
}

func TestOnlySuspectsWaitForAnIsolatedRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r requests
		isolated, other := r.begin(t.Context(), "a"), r.begin(t.Context(), "b")
		end, err := isolated.isolate()
		if err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		time.AfterFunc(time.Minute, end)
		if err := errors.Join(isolated.risk(endlessBytes), other.risk(1)); err != nil || time.Since(start) > 0 {
			t.Errorf("got %v after %s", err, time.Since(start))
		}
		if err := other.risk(endlessBytes); err != nil || time.Since(start) != time.Minute {
			t.Errorf("a suspect got %v after %s", err, time.Since(start))
		}
	})
}
