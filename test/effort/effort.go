// Package effort lets a slow test say how much of it each kind of run gets.
// The flags -short and -race each lower the level by one step.
package effort

import "testing"

// Level is how thorough a run of the tests is.
type Level int

const (
	Least Level = iota // -short and -race: the race step of CI
	Usual              // -short or -race: make test, and make race
	Full               // neither: plain go test, and the release check
)

// highest is the level without -short.
var highest = Full

// Below reports whether this run is less thorough than a level. It works once the flags are parsed.
func Below(level Level) bool {
	return highest < level || highest == level && testing.Short()
}

// Needs skips a test in the runs below a level.
func Needs(t testing.TB, level Level) {
	t.Helper()
	if Below(level) {
		t.Skip("too slow for this run: leave out -short or -race")
	}
}

// Pick returns the value for the level of this run, such as a number of seeds.
func Pick[T any](least, usual, full T) T {
	switch {
	case Below(Usual):
		return least
	case Below(Full):
		return usual
	}
	return full
}
