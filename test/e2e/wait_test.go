package e2e

import (
	"fmt"
	"io"
	"os"
	"sync"
	"testing"
	"time"
)

// exitLate is the exit status of a run in which tests were late and none failed. Only such a run
// may be repeated (.ci/retry-if-late).
const exitLate = 75

// lateTests has a key for each testing.TB that was late.
var lateTests sync.Map

// late reports that something took longer than it may, as it can on a busy machine. It does not
// mark the test as failed, so that any error before or after it, such as a node's crash, still
// decides the exit status.
func late(tb testing.TB, format string, args ...any) {
	lateTests.Store(tb, true)
	fmt.Fprintf(os.Stderr, "--- LATE: %s: %s\n", tb.Name(), fmt.Sprintf(format, args...))
}

func isLate(tb testing.TB) bool {
	_, ok := lateTests.Load(tb)
	return ok
}

func anyLate() bool {
	for range lateTests.Range {
		return true
	}
	return false
}

// reportOf is where to write so that it is shown: go test prints the log of failed tests only.
func reportOf(tb testing.TB) io.Writer {
	if tb.Failed() {
		return tb.Output()
	}
	return os.Stderr
}

// eventually fails the test unless ok says yes in time. It is for all that the product promises:
// a row that is missing at the deadline may be lost.
func eventually(tb testing.TB, within time.Duration, what string, ok func() (bool, string)) {
	tb.Helper()
	if done, why := poll(within, ok); !done {
		tb.Fatalf("not within %s: %s: %s", within, what, why)
	}
}

// inTime ends the test as late unless ok says yes in time. It is for progress that says nothing
// about stored data, such as an election.
func inTime(tb testing.TB, within time.Duration, what string, ok func() (bool, string)) {
	tb.Helper()
	if done, why := poll(within, ok); !done {
		late(tb, "not within %s: %s: %s", within, what, why)
		tb.SkipNow()
	}
}

// poll asks until ok says yes or the time is over, and returns the last answer. It asks less often
// as time passes, since a question may start a process.
func poll(within time.Duration, ok func() (bool, string)) (done bool, why string) {
	start := time.Now()
	for {
		done, why = ok()
		if done || time.Since(start) > within {
			return done, why
		}
		time.Sleep(min(20*time.Millisecond+time.Since(start)/8, 250*time.Millisecond))
	}
}
