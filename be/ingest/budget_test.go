package ingest

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
)

func TestBudgetKeepsAPartForSmallLoads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget(4<<20, time.Second)
		large := new(Share).Init(b)
		if !large.TryGrow(1000) || b.small.held.Load() != 1000 {
			t.Error("a load that holds little is not among the small ones")
		}
		// It takes what it can: all of the bulk, and leaves the small part.
		if !large.TryGrow(100<<20) || b.small.held.Load() != 0 || b.bulk.held.Load() != 3<<20 || large.size() != 3<<20 {
			t.Errorf("held %d of the small, %d of the bulk", b.small.held.Load(), b.bulk.held.Load())
		}
		other := new(Share).Init(b)
		if other.TryGrow(smallShare + 1) {
			t.Error("two large loads got the same memory")
		}
		start := time.Now()
		if err := other.Grow(t.Context(), smallShare+1); !doriserr.Is(err, doriserr.ExceededLimit) || time.Since(start) != time.Second {
			t.Errorf("%v after %s", err, time.Since(start))
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := other.Grow(ctx, smallShare+1); !errors.Is(err, context.Canceled) {
			t.Errorf("error %v", err)
		}
		small := new(Share).Init(b)
		if err := small.Grow(t.Context(), smallShare); err != nil {
			t.Errorf("a small load beside a large one: %v", err)
		}
		// It stays among the large ones when it shrinks, and waits for room.
		waited := make(chan error)
		go func() { waited <- other.Grow(t.Context(), 2<<20) }()
		synctest.Wait()
		large.Shrink(10)
		if err := <-waited; err != nil || b.bulk.held.Load() != 2<<20+10 {
			t.Errorf("%v, %d held", err, b.bulk.held.Load())
		}
		for _, s := range []*Share{large, other, small} {
			s.Release()
			s.Release()
		}
		if b.Held() != 0 || !b.bulk.sem.TryAcquire(3<<20) || !b.small.sem.TryAcquire(1<<20) {
			t.Errorf("%d bytes are still held", b.Held())
		}
	})
}

func TestBudgetRoomIsShared(t *testing.T) {
	b := newBudget(64<<20, time.Second)
	var taken []int64
	for range 5 {
		s := new(Share).Init(b)
		n := b.room(4, s)
		if !s.TryGrow(n) || b.room(4, s) != n {
			t.Errorf("a load that holds its part, %d, has room for %d", n, b.room(4, s))
		}
		taken = append(taken, n>>10)
	}
	if got := fmt.Sprint(taken); got != "[12288 9216 6912 5184 3888]" {
		t.Errorf("parts in KB: %s", got)
	}
}

func (s *Share) size() int64 { return s.holding().n }

func TestStalledLoadsOfOneUserLeaveMemoryForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewPipeline(Config{MemoryBytes: 16 << 20}).Memory
		var stalled []*Share
		for _, n := range []int64{collectStep, smallShare} {
			for s := (&Share{b: b, user: "slow"}); s.Grow(t.Context(), n) == nil; s = (&Share{b: b, user: "slow"}) {
				stalled = append(stalled, s)
			}
		}
		for range 3 {
			other, start := &Share{b: b, user: "other"}, time.Now()
			if err := other.Grow(t.Context(), collectStep); err != nil || time.Since(start) > 0 || !other.TryGrow(spareShare) || other.TryGrow(spareShare+1) {
				t.Errorf("%v after %s, or the spare slot has another size", err, time.Since(start))
			}
			other.Release()
		}
		if len(stalled) != 48+3+64 {
			t.Errorf("one user has stalled %d loads", len(stalled))
		}
	})
}

// A load keeps its decoder slot while the engine computes its expressions, however long that takes.
func TestBusyDecodersStopNoOtherUser(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		b := newBudget(1<<20, time.Second)
		for _, user := range append(slices.Repeat([]string{"busy"}, max(1, runtime.GOMAXPROCS(0)-1)), "other") {
			r := &reader{share: Share{b: b, user: user}}
			r.takeDecoder() // the bubble fails if this blocks
			defer r.giveDecoder()
		}
	})
}
