package show

import (
	"testing"
	"time"

	"dorisgo/meta"
)

func TestOverdueDeletions(t *testing.T) {
	r := &meta.Resource{Name: "r", ErasedAt: map[int64]int64{1: time.Hour.Milliseconds(), 2: (30 * time.Hour).Milliseconds()}}
	for clock, want := range map[time.Duration]int{30 * time.Hour: 0, 48 * time.Hour: 0, 49 * time.Hour: 1, 100 * time.Hour: 1} {
		if got := overdueDeletions(r, clock.Milliseconds()); len(got) != want {
			t.Errorf("at %s the status has %v", clock, got)
		}
	}
}
