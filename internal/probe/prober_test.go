package probe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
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
		// Of many slow answers only one is a surprise, after the very first,
		// which may have waited for the connection.
		{"starved", func(time.Duration) (time.Duration, error) { return 1900 * time.Millisecond, nil }, "silent 1s, back 2s, silent 3s, back 4s"},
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
				p := Prober[int, int]{MinPolls: 4, MaxPolls: 16, Ask: func(ctx context.Context, target int) (int, error) {
					if target == 2 {
						return 0, nil
					}
					wait, err := tt.takes(time.Since(begin))
					select {
					case <-time.After(wait):
						return 0, err
					case <-ctx.Done():
						return 0, ctx.Err()
					}
				}}
				defer p.Wait()
				for ; time.Since(begin) < 16*time.Minute; time.Sleep(s / 4) {
					if time.Since(begin) == 180*s {
						time.Sleep(11 * time.Minute)
					}
					readings := p.Poll(ctx, []int{1, 2})
					if readings[2].Silent {
						t.Error("the sound target is silent")
					}
					if is := readings[1].Silent; is != was {
						got, was = append(got, fmt.Sprint(map[bool]string{true: "silent ", false: "back "}[is], time.Since(begin))), is
					}
				}
				if got := strings.Join(got, ", "); got != tt.want {
					t.Errorf("got  %s\nwant %s", got, tt.want)
				}
			})
		})
	}
}

// A busy target gives a quick answer now and then, and must not count as slow.
func TestRoundTrip(t *testing.T) {
	const ms = time.Millisecond
	for name, tt := range map[string]struct {
		takes func(poll int) time.Duration
		want  string
	}{
		"sound":            {func(int) time.Duration { return ms }, "...................."},
		"busy":             {func(i int) time.Duration { return ms + 200*ms*time.Duration(i%5) }, "...................."},
		"slow":             {func(int) time.Duration { return 200 * ms }, "......ssssssssssssss"},
		"slow for a while": {func(i int) time.Duration { return ms + 200*ms*time.Duration(i/8%2) }, "..............sss..."},
	} {
		synctest.Test(t, func(t *testing.T) {
			begin := time.Now()
			p := Prober[int, int]{MinPolls: 3, MaxPolls: 3, Ask: func(context.Context, int) (int, error) {
				time.Sleep(tt.takes(int(time.Since(begin).Seconds())))
				return 0, nil
			}}
			got := []byte(strings.Repeat(".", len(tt.want)))
			for i := range got {
				if Slow(p.Poll(t.Context(), []int{1})[1].RoundTrip, ms) {
					got[i] = 's'
				}
				time.Sleep(time.Second)
			}
			if string(got) != tt.want {
				t.Errorf("%s: %s, want %s", name, got, tt.want)
			}
		})
	}
}

func TestADiskKeepsNoFile(t *testing.T) {
	d := &Disk{FS: vfs.Default, Dir: t.TempDir()}
	defer d.Close()
	for range 2 {
		d.write()
	}
	if info, err := d.file.Stat(); err != nil || info.Size() != 1 {
		t.Errorf("the probe has written %v, %v", info, err)
	}
	if names, err := d.FS.List(d.Dir); err != nil || len(names) > 0 {
		t.Errorf("the directory has %v, %v", names, err)
	}
}

// Only a link that drops large messages alone is narrow, and it is sound again as soon as they pass.
func TestNarrow(t *testing.T) {
	for name, c := range map[string]struct {
		// limit is the first size that does not pass while the fault lasts.
		limit  int
		within time.Duration
		// breaks is when the connection of the small questions breaks once.
		breaks time.Duration
	}{
		"cut": {0, 0, 0}, "a small MTU": {1400, 9 * time.Second, 0}, "no jumbo frames": {9000, 25 * time.Second, 0},
		"a new connection": {1400, 9 * time.Second, 20 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			begin := time.Now().Add(10 * time.Second)
			end := begin.Add(time.Minute)
			send := func(ctx context.Context, _ int, padding []byte) error {
				if now := time.Now(); now.After(begin) && now.Before(end) && len(padding) >= c.limit {
					<-ctx.Done()
				}
				return ctx.Err()
			}
			p := Prober[int, bool]{MinPolls: 4, MaxPolls: 16, AskLarge: send, Ask: func(ctx context.Context, to int) (bool, error) {
				if c.breaks > 0 && time.Since(begin) == c.breaks {
					return false, io.EOF
				}
				return true, send(ctx, to, nil)
			}}
			defer p.Wait()
			for ; time.Since(end) < 30*time.Second; time.Sleep(250 * time.Millisecond) {
				r := p.Poll(t.Context(), []int{1})[1]
				must := c.within > 0 && time.Since(begin) > c.within && time.Now().Before(end)
				mustNot := time.Now().Before(begin) || time.Since(end) > 6*time.Second
				reconnects := c.breaks > 0 && time.Since(begin) == c.breaks+250*time.Millisecond
				if must && !(r.Silent && (r.Narrow || reconnects)) || mustNot && (r.Narrow || r.Silent) || c.within == 0 && r.Narrow {
					t.Fatalf("%s, %s after the fault began: %+v", name, time.Since(begin), r)
				}
			}
		})
	}
}
