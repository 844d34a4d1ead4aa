package testcluster

import "testing"

func TestQueriesStopEarly(t *testing.T) {
	t.Parallel()
	runScript(t, "testdata/shortcuts.txt")
}
