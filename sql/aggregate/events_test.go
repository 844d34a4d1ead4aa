package aggregate

import (
	"strings"
	"testing"
)

// FuzzSequencePattern: a pattern is refused, or has four numbers for each of its events.
func FuzzSequencePattern(f *testing.F) {
	for _, pattern := range []string{"(?1).*(?2)(?t<=60).", ".*(?1)..*", "", ".*", "(?0)", "(?t>1)(?1)", "(?1)(?t>1)", "(?99999999999999999999)", strings.Repeat(".", maxSteps+1)} {
		f.Add(pattern)
	}
	f.Fuzz(func(t *testing.T, pattern string) {
		steps, err := stepsOf(pattern, 2)
		events := strings.Count(pattern, "(?") - strings.Count(pattern, "(?t") + strings.Count(pattern, ".") - strings.Count(pattern, ".*")
		if err == nil && (events == 0 || events > maxSteps || len(strings.Fields(steps)) != 4*events) {
			t.Errorf("%q has the steps %q", pattern, steps)
		}
	})
}
