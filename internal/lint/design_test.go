package lint

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"

	"testing"
)

// The page that newcomers read first names packages and files: they must exist,
// and packages must be in the tier that the page says.
func TestDesignNamesWhatExists(t *testing.T) {
	root := filepath.Join("..", "..")
	page, err := os.ReadFile(filepath.Join(root, "docs", "internals", "design.md"))
	if err != nil {
		t.Fatal(err)
	}
	page = append(page, read(t, "docs/internals/extending.md")...)
	paths := regexp.MustCompile("`([a-z]+(?:/[a-z_*]+)+(?:\\.[a-z]+)?)`").FindAllStringSubmatch(string(page), -1)
	rows := regexp.MustCompile(`(?m)^\| (\d) \| (.*) \|$`).FindAllStringSubmatch(string(page), -1)
	if len(paths) == 0 || len(rows) == 0 {
		t.Fatalf("found %d paths and %d tiers in docs/internals/design.md", len(paths), len(rows))
	}
	for _, p := range paths {
		if files, _ := filepath.Glob(filepath.Join(root, p[1])); len(files) == 0 {
			t.Errorf("docs/internals/design.md or extending.md names %s, which does not exist", p[1])
		}
	}
	for _, r := range rows {
		for _, pkg := range found("`([a-z0-9/]+)`", r[2]) {
			if tier, _ := place(pkg); strconv.Itoa(tier) != r[1] {
				t.Errorf("docs/internals/design.md puts %s in tier %s, tiers.go in %d", pkg, r[1], tier)
			}
		}
	}
}
