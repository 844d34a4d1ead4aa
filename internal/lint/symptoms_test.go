package lint

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Operators search docs/troubleshooting.md for the text that they see: each one in its
// index of symptoms must be one that the program can print.
func TestSymptomsOccurInTheCode(t *testing.T) {
	_, index, _ := strings.Cut(read(t, "docs/troubleshooting.md"), "\n## Symptoms\n")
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
	for _, file := range sources(t, ".go") {
		if !strings.HasSuffix(file, "_test.go") {
			source := read(t, file)
			missing = slices.DeleteFunc(missing, func(text string) bool { return strings.Contains(source, text) })
		}
	}
	for _, text := range missing {
		t.Errorf("docs/troubleshooting.md lists %q, which no source has: change it there with the code", text)
	}
}
