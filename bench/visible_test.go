package bench

import (
	"testing"
	"time"
)

func TestSchedules(t *testing.T) {
	const ms = time.Millisecond
	for _, tc := range []struct {
		pace string
		row  int64
		want time.Duration
	}{
		{Idle, 2, 274 * ms}, {Steady, 0, 0}, {Steady, 250, 250 * ms}, {Bursts, 99, 99 * ms}, {Bursts, 100, 500 * ms}, {Bursts, 250, 1050 * ms},
	} {
		if got := (Visible{Pace: tc.pace, Rate: 1000}).due(tc.row); got != tc.want {
			t.Errorf("%s: row %d is due at %v, want %v", tc.pace, tc.row, got, tc.want)
		}
	}
}
