package jsonscan

import (
	"runtime"
	"strings"
	"testing"
)

func TestLongPathIsNotCopiedAtEachStep(t *testing.T) {
	const steps = 10_000
	for _, step := range []string{".a", `."a\"b"`, "[0]", `["a"]`} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got, ok := ParsePath("$" + strings.Repeat(step, steps))
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; !ok || len(got) != steps || used > 500*steps {
			t.Errorf("%s: %d steps, %t, with %d bytes", step, len(got), ok, used)
		}
	}
}
