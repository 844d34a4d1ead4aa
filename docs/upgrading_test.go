package docs

import (
	"regexp"
	"strings"
	"testing"
)

// An operator must see what can stop an upgrade without reading the whole page.
func TestEachReleaseHasAFewUpgradeSteps(t *testing.T) {
	const maxSteps = 6
	step := regexp.MustCompile(`(?m)^\d+\. `)
	releases := regexp.MustCompile(`(?m)^\| (\d+\.\d+\.\d+) \|`).FindAllStringSubmatch(read(t, "releases.md"), -1)
	if len(releases) == 0 {
		t.Fatal("releases.md lists no release")
	}
	index := read(t, "upgrading.md")
	for _, release := range releases {
		page := "upgrading/from-" + release[1] + ".md"
		if !strings.Contains(index, "]("+page+")") {
			t.Errorf("upgrading.md does not link to %s", page)
		}
		start, _, _ := strings.Cut(read(t, page), "\n## ")
		if steps := len(step.FindAllString(start, -1)); steps == 0 || steps > maxSteps {
			t.Errorf("%s begins with %d steps, want 1 to %d", page, steps, maxSteps)
		}
	}
}
