// Package effort lets a slow test say how much of it each kind of run gets (docs/internals/testing.md).
package effort

import (
	"os"
	"runtime"
	"testing"
)

// Level is how thorough a run of the tests is.
type Level int

const (
	Least Level = iota // -short -race: the race step of CI
	Usual              // -short: make test and make test-all
	Broad              // -short with SLOW_TESTS=1, or -race: the test step of CI, and make race
	Full               // plain go test, and the release check
)

var raced bool

// OneProcessorIfRaced is for the TestMain of a package that runs whole nodes in synctest bubbles.
// The timers of a bubble share one context of the race detector, which crashes if two threads fire
// timers at once (go.dev/issue/78156). It finds races on one processor too.
func OneProcessorIfRaced() {
	if raced {
		runtime.GOMAXPROCS(1)
	}
}

// Below reports whether this run is less thorough than a level. It works once the flags are parsed.
func Below(level Level) bool {
	switch short := testing.Short(); {
	case short && raced:
		return Least < level
	case short && os.Getenv("SLOW_TESTS") == "":
		return Usual < level
	case short || raced:
		return Broad < level
	}
	return false
}

// Needs skips a test in the runs below a level.
func Needs(t testing.TB, level Level) {
	t.Helper()
	if Below(level) {
		t.Skip("too slow for this run: leave out -short and -race")
	}
}

// Pick returns the size of a sweep for this run, such as a number of seeds. Broad has the usual size.
func Pick[T any](least, usual, full T) T {
	switch {
	case Below(Usual):
		return least
	case Below(Full):
		return usual
	}
	return full
}

// Sample returns all cases at Full, usually every nth, and every nth of those at Least.
func Sample[T any](cases []T, n int) (sample []T) {
	for i := 0; i < len(cases); i += Pick(n*n, n, 1) {
		sample = append(sample, cases[i])
	}
	return sample
}
