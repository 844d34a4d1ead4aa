package machine

import (
	"context"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"
	"weak"
)

func TestHeapLimit(t *testing.T) {
	for name, tc := range map[string]struct {
		usage
		want int64
	}{
		"idle":             {usage{resident: 60, held: 20, needed: 10}, 460},
		"C has much":       {usage{resident: 800, held: 100, needed: 50}, 130},
		"C has everything": {usage{resident: 1000, held: 50, needed: 40}, 70},
		"Go needs much":    {usage{resident: 700, held: 650, needed: 600}, 750},
		"untouched pages":  {usage{resident: 10, held: 20, needed: 10}, 480},
	} {
		if got := tc.heapLimit(960); got != tc.want {
			t.Errorf("%s: %d, want %d", name, got, tc.want)
		}
	}
}

// A process that is above its limit gets a limit for Go, and is asked to release memory.
func TestShareMemory(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	before, during := debug.SetMemoryLimit(-1), int64(0)
	ShareMemory(ctx, 1<<10, func() {
		during = debug.SetMemoryLimit(-1)
		cancel()
	})
	if after := debug.SetMemoryLimit(-1); during <= 0 || during > 1<<30 || after != before {
		t.Errorf("the limit was %d, then %d, then %d", before, during, after)
	}
}

// Garbage is collected although the process does not grow, and the last collection found it alive.
func TestAFullProcessIsCollectedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		burst := new([1 << 20]byte)
		left := weak.Make(burst)
		go ShareMemory(ctx, 1<<20, func() {})
		time.Sleep(time.Second / 2)
		runtime.KeepAlive(burst)
		time.Sleep(2 * time.Second)
		if left.Value() != nil {
			t.Error("the garbage is still there")
		}
	})
}
