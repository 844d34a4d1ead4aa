package testcluster

import (
	"testing"

	"dorisgo/test/effort"
)

func TestQueriesStopEarly(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	runScript(t, "testdata/shortcuts.txt")
}
