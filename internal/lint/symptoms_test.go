package lint

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Operators search docs/troubleshooting.md for the text that they see: each one in its
// index of symptoms must be one that the program can print.
func TestSymptomsOccurInTheCode(t *testing.T) {
	root := filepath.Join("..", "..")
	page, err := os.ReadFile(filepath.Join(root, "docs", "troubleshooting.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, index, _ := strings.Cut(string(page), "\n## Symptoms\n")
	index, _, _ = strings.Cut(index, "\n## ")
	var missing []string
	for _, row := range regexp.MustCompile(`(?m)^\| (.*?) \|`).FindAllStringSubmatch(index, -1) {
		for _, text := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(row[1], -1) {
			missing = append(missing, text[1])
		}
	}
	if len(missing) < 10 {
		t.Fatalf("found only %q in the index", missing)
	}
	err = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		left := missing[:0]
		for _, text := range missing {
			if !strings.Contains(string(source), text) {
				left = append(left, text)
			}
		}
		missing = left
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range missing {
		t.Errorf("docs/troubleshooting.md lists %q, which no source has: change it there with the code", text)
	}
}
