package duck

import (
	"strings"
	"testing"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

func TestOnlyThePatchedLibraryIsAccepted(t *testing.T) {
	if err := checkLibrary(mapping.LibraryVersion()); err != nil {
		t.Error(err)
	}
	if err := checkLibrary("v2.0.2"); err == nil || !strings.Contains(err.Error(), "v2.0.2") {
		t.Errorf("the next patch release gives %v", err)
	}
}
