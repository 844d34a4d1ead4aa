package lint

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestFrozenFiles: the files that pin what a release stored are never changed or removed.
func TestFrozenFiles(t *testing.T) {
	const root, list = "../..", "testdata/frozen.sha256"
	text, err := os.ReadFile(list)
	if err != nil {
		t.Fatal(err)
	}
	listed := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		want, path, _ := strings.Cut(strings.TrimSpace(line), "  ")
		listed[filepath.Join(root, path)] = true
		if data, err := os.ReadFile(filepath.Join(root, path)); err != nil {
			t.Error(err)
		} else if fmt.Sprintf("%x", sha256.Sum256(data)) != want {
			t.Errorf("%s is frozen: restore it, and put the new form into a new file beside it (docs/internals/releasing.md)", path)
		}
	}
	released, err := filepath.Glob(filepath.Join(root, "test/e2e/testdata/releases/*/*"))
	if err != nil || len(released) == 0 {
		t.Fatalf("the files of the releases: %v, %v", released, err)
	}
	for _, path := range released {
		if !listed[path] {
			t.Errorf("%s is missing in %s", path, list)
		}
	}
}
