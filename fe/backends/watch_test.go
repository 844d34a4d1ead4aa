package backends

import (
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/internal/retry"
)

func TestACallEndsWhenItsBackendStaysUnhealthy(t *testing.T) {
	type health struct{ alive, able bool }
	sound, broken, dead := health{true, true}, health{true, false}, health{}
	for name, c := range map[string]struct {
		before, during health
		lasts          time.Duration
		ends           bool
	}{
		"sound":                 {sound, sound, time.Hour, false},
		"breaks":                {sound, broken, time.Minute, true},
		"dies":                  {sound, dead, time.Minute, true},
		"dead for a moment":     {sound, dead, 12 * time.Second, false},
		"broken from the start": {broken, broken, time.Hour, false},
		"broken, and then dead": {broken, dead, time.Minute, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			b := &Backends{Health: func(int64) (alive, able bool) {
				if age := time.Since(start); age > 0 && age < c.lasts {
					return c.during.alive, c.during.able
				}
				return c.before.alive, c.before.able
			}}
			ctx, stop := b.watch(t.Context(), 1)
			defer stop()
			if ended := !retry.Sleep(ctx, time.Hour); ended != c.ends {
				t.Errorf("%s: the call has ended: %t", name, ended)
			}
		})
	}
}
