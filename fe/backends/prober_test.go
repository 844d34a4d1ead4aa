package backends

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/meta"
)

// TestSilence has one of two backends answer in many ways, and writes down when loads
// leave it and come back. After three minutes the frontend itself is paused for eleven.
func TestSilence(t *testing.T) {
	const s = time.Second
	gone := errors.New("connection refused")
	// still is how long a question waits that is asked within a span, at whose end the
	// backend is there before the frontend looks.
	still := func(at, from, to time.Duration) time.Duration {
		if at >= from && at < to {
			return to - at - time.Millisecond
		}
		return 0
	}
	for _, tt := range []struct {
		name string
		// takes is how long the answer to a question of that moment takes.
		takes func(at time.Duration) (time.Duration, error)
		want  string
	}{
		{"idle", func(time.Duration) (time.Duration, error) { return time.Millisecond, nil }, ""},
		{"busy", func(time.Duration) (time.Duration, error) { return 900 * time.Millisecond, nil }, ""},
		// Of many slow answers only one in ten minutes is a surprise, after the very first,
		// which may have waited for the connection.
		{"starved", func(time.Duration) (time.Duration, error) { return 1900 * time.Millisecond, nil }, "silent 1s, back 2s, silent 3s, back 4s, silent 14m1s, back 14m2s"},
		{"is paused", func(at time.Duration) (time.Duration, error) { return still(at, 60*s, 63*s), nil }, "silent 1m1s, back 1m3s"},
		{"is paused once more", func(at time.Duration) (time.Duration, error) {
			return still(at, 60*s, 62*s) + still(at, 120*s, 130*s) + still(at, 900*s, 903*s), nil
		}, "silent 1m1s, back 1m2s, silent 2m4s, back 2m10s, silent 15m1s, back 15m3s"},
		{"refuses", func(at time.Duration) (time.Duration, error) {
			if at >= 60*s && at < 70*s {
				return 0, gone
			}
			return 0, nil
		}, "silent 1m1s, back 1m10.25s"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 16*time.Minute)
				defer cancel()
				begin := time.Now()
				var got []string
				was := false
				w := Prober{
					Logger: slog.New(slog.DiscardHandler),
					Alive: func() []*meta.Backend {
						if time.Since(begin) == 180*s {
							time.Sleep(11 * time.Minute)
						}
						return []*meta.Backend{{ID: 1}, {ID: 2}}
					},
					Ask: func(ctx context.Context, be *meta.Backend) error {
						if be.ID == 2 {
							return nil
						}
						wait, err := tt.takes(time.Since(begin))
						select {
						case <-time.After(wait):
							return err
						case <-ctx.Done():
							return ctx.Err()
						}
					},
					Tell: func(silent []int64) {
						is := slices.Equal(silent, []int64{1})
						if !is && len(silent) > 0 {
							t.Errorf("%v are silent", silent)
						}
						if is != was {
							got = append(got, fmt.Sprint(map[bool]string{true: "silent ", false: "back "}[is], time.Since(begin)))
						}
						was = is
					},
				}
				w.Run(ctx)
				if got := strings.Join(got, ", "); got != tt.want {
					t.Errorf("got  %s\nwant %s", got, tt.want)
				}
			})
		})
	}
}

// TestWhoIsNotAsked: nobody is silent whose loads could go nowhere else, and who comes
// back as another incarnation starts over.
func TestWhoIsNotAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var alive []*meta.Backend
		var dead []int64
		defer func() {
			if !slices.Equal(dead, []int64{2}) {
				t.Errorf("%v were reported dead, want only the backend that did not restart", dead)
			}
		}()
		w := Prober{
			Dead:   func(be *meta.Backend) { dead = append(dead, be.ID) },
			Logger: slog.New(slog.DiscardHandler), Alive: func() []*meta.Backend { return alive },
			Ask: func(context.Context, *meta.Backend) error { return errors.New("gone") },
		}
		looks := func(n int) (silent []int64) {
			for range n {
				silent = w.poll(t.Context(), time.Now())
				time.Sleep(pollInterval)
			}
			return silent
		}
		one, other := &meta.Backend{ID: 1, BootEpoch: 1}, &meta.Backend{ID: 2, BootEpoch: 1}
		for _, step := range []struct {
			alive []*meta.Backend
			looks int
			want  []int64
		}{
			{[]*meta.Backend{one}, 100, nil},
			{[]*meta.Backend{one, other}, minPolls, nil},
			{[]*meta.Backend{one, other}, 1, []int64{1, 2}},
			{[]*meta.Backend{one, {ID: 2, BootEpoch: 2}}, minPolls, []int64{1}},
			{[]*meta.Backend{one, {ID: 2, BootEpoch: 2}}, 1, []int64{1, 2}},
			{[]*meta.Backend{one}, 1, nil},
		} {
			alive = step.alive
			if got := looks(step.looks); !slices.Equal(got, step.want) {
				t.Errorf("after %d looks at %d backends %v are silent, want %v", step.looks, len(alive), got, step.want)
			}
		}
		w.asking.Wait()
	})
}
