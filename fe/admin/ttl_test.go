package admin

import (
	"testing"
	"time"
)

func TestClockJumps(t *testing.T) {
	var c clockJumps
	for _, step := range []struct {
		what         string
		minute, lead time.Duration
		believed     bool
	}{
		{"a small correction", 1, 5, true},
		{"a jump", 2, 9000, false},
		{"which is undone", 3, 5, true},
		{"another one", 100, 9000, false},
		{"which lasts", 159, 9000, false},
		{"for an hour", 160, 9000, true},
		{"and longer", 161, 9000, true},
		{"a jump back", 162, -9000, true},
	} {
		if err := c.check((step.minute+step.lead)*time.Minute, step.minute*time.Minute); (err == nil) != step.believed {
			t.Errorf("%s: %v", step.what, err)
		}
	}
}
