package docs

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// references are looked up instead of read, so they may be longer than a guide.
var references = []string{"configuration.md", "functions.md", "http.md", "metrics.md", "troubleshooting.md", "upgrading.md"}

// withoutExceptions are the pages that teach no single task, and those whose exceptions are in the guides that they link to.
var withoutExceptions = []string{
	"README.md", "alerts.md", "benchmarks.md", "compatibility.md", "concepts.md", "faq.md", "glossary.md", "install.md", "limits.md",
	"operations.md", "production.md", "releases.md", "settings.md", "table-design.md", "tool.md",
}

func TestEveryPageIsInTheNavigation(t *testing.T) {
	const config = "tools/docs/mkdocs.yml"
	_, nav, _ := strings.Cut(read(t, "../"+config), "\nnav:\n")
	listed := regexp.MustCompile(`\S+\.md`).FindAllString(nav, -1)
	for _, name := range listed {
		if _, err := os.Stat("../" + name); err != nil {
			t.Errorf("%s lists %s, which does not exist", config, name)
		}
	}
	for name := range texts(t, os.DirFS("..")) {
		inManual := strings.HasPrefix(name, "docs/") || path.Dir(name) == "."
		// The index of the folder only points to the README, which is the site's first page.
		if inManual && path.Ext(name) == ".md" && name != "docs/README.md" && !slices.Contains(listed, name) {
			t.Errorf("add %s to nav in %s", name, config)
		}
	}
}

func TestGuidesAreShortAndEndWithTheirExceptions(t *testing.T) {
	const maxBytes = 14000
	// A tutorial ends with what can go wrong instead.
	exceptions := regexp.MustCompile(`^\n## (Limits and exceptions|When .*)\n`)
	for name, page := range texts(t, os.DirFS(".")) {
		if path.Ext(name) != ".md" || strings.HasPrefix(name, "internals/") || slices.Contains(references, name) {
			continue
		}
		if len(page) > maxBytes {
			t.Errorf("docs/%s has %d bytes; keep it to %d, by cutting cases that an error explains", name, len(page), maxBytes)
		}
		if slices.Contains(withoutExceptions, name) {
			continue
		}
		if last := max(0, strings.LastIndex(page, "\n## ")); !exceptions.MatchString(page[last:]) {
			t.Errorf("docs/%s must end with the section Limits and exceptions", name)
		}
	}
}

// sourceLines counts the lines of Go in each folder, without tests and generated code.
func sourceLines(t *testing.T) map[string]int {
	t.Helper()
	lines := map[string]int{}
	for name, text := range texts(t, os.DirFS("..")) {
		if path.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go") && !strings.HasSuffix(name, ".pb.go") {
			lines[path.Dir(name)] += strings.Count(text, "\n")
		}
	}
	return lines
}

func TestDesignIsShortAndNamesTheLargePackages(t *testing.T) {
	const maxBytes, large = 35000, 500
	page := read(t, "internals/design.md")
	if len(page) >= maxBytes {
		t.Errorf("docs/internals/design.md has %d bytes; keep it under %d", len(page), maxBytes)
	}
	for pkg, lines := range sourceLines(t) {
		named := regexp.MustCompile("`" + pkg + `(/\w+\.\w+)?` + "`").MatchString(page)
		if lines > large && !named {
			t.Errorf("docs/internals/design.md does not name %s, which has %d lines", pkg, lines)
		}
	}
}
