package machine

import "testing"

func TestGCPercent(t *testing.T) {
	for _, tc := range []struct {
		liveMiB, floorMiB int64
		want              int
	}{{0, 64, 1500}, {8, 64, 700}, {10, 64, 500}, {22, 64, 100}, {64, 64, 100}, {4000, 64, 100}, {8, 32, 300}, {8, 0, 100}} {
		if got := gcPercent(tc.liveMiB<<20, tc.floorMiB<<20); got != tc.want {
			t.Errorf("%d MiB live under a floor of %d: %d, want %d", tc.liveMiB, tc.floorMiB, got, tc.want)
		}
	}
}
