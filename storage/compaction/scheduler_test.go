package compaction

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/pace"
	"dorisgo/storage/disk"
	"dorisgo/storage/tablet"
)

// oneTablet has some rowsets, and fails its merges with err.
type oneTablet struct {
	all, inline, backlog int
	err                  error
	tries                atomic.Int32
}

func (o *oneTablet) Compact(_ context.Context, _ int64, sizes tablet.Sizes) (bool, error) {
	if sizes != Small {
		return false, nil
	}
	o.tries.Add(1)
	return false, o.err
}

func (o *oneTablet) Rowsets(int64) (all, inline int) { return o.all, o.inline }
func (o *oneTablet) Backlog(int64) int               { return o.backlog }
func (o *oneTablet) Err() error                      { return nil }

// A merge that was refused for lack of space has cost nothing, so it is tried again soon.
func TestFailedMergesAreRetried(t *testing.T) {
	// The others pause for 5, 10, 20, 40, 80, 160, 300 and 300 s.
	for err, want := range map[error]int{disk.ErrRefused: 184, errors.New("broken"): 9} {
		synctest.Test(t, func(t *testing.T) {
			tablets := &oneTablet{err: err}
			s := NewScheduler(tablets, 2000, slog.New(slog.DiscardHandler))
			s.Want(1)
			time.AfterFunc(time.Second, func() { s.Want(1) }) // too early
			ctx, cancel := context.WithTimeout(t.Context(), 916*time.Second)
			defer cancel()
			if ended := s.Run(ctx); ended != nil || int(tablets.tries.Load()) != want {
				t.Errorf("%v: %d tries, %v", err, tablets.tries.Load(), ended)
			}
		})
	}
}

func TestThrottle(t *testing.T) {
	for _, tc := range []struct {
		name    string
		tablets *oneTablet
		bytes   int64
		want    time.Duration
	}{
		{"a short backlog", &oneTablet{backlog: 8}, 1 << 20, 0},
		{"a longer one", &oneTablet{backlog: 10}, 4 << 20, 128 * time.Millisecond},
		{"a full group", &oneTablet{backlog: 10}, 64 << 20, 2048 * time.Millisecond},
		{"a small write", &oneTablet{backlog: 72}, 128, 125 * time.Microsecond},
		{"half way to the most rowsets", &oneTablet{all: 600, inline: 600}, 100, maxWait / 4},
		{"the longest wait", &oneTablet{backlog: 1000}, 1 << 30, maxWait},
	} {
		throttle := Throttle{Tablets: tc.tablets, FlushRowsets: 100, MaxRowsets: 1000, Records: pace.New(0, time.Minute)}
		if got, _ := throttle.Wait(1, maps.All(map[int64]int64{1: tc.bytes})); got != tc.want {
			t.Errorf("%s: %s, want %s", tc.name, got, tc.want)
		}
	}
}
