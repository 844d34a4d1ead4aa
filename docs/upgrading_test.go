package docs

import (
	"regexp"
	"strings"
	"testing"
)

// An operator must see what can stop an upgrade without reading the whole page.
func TestUpgradingBeginsWithAFewSteps(t *testing.T) {
	const maxSteps = 6
	releases := regexp.MustCompile(`(?m)^\| (\d+\.\d+\.\d+) \|`).FindAllStringSubmatch(read(t, "releases.md"), -1)
	if len(releases) == 0 {
		t.Fatal("releases.md lists no release")
	}
	first := strings.Split(read(t, "upgrading.md"), "\n## ")[1]
	if title := "From " + releases[len(releases)-1][1]; !strings.HasPrefix(first, title+"\n") {
		t.Errorf("upgrading.md must begin with the section %s", title)
	}
	if steps := len(regexp.MustCompile(`(?m)^\d+\. `).FindAllString(first, -1)); steps == 0 || steps > maxSteps {
		t.Errorf("upgrading.md begins with %d steps, want 1 to %d", steps, maxSteps)
	}
}

func TestReleasedVersionsHaveAFewChangelogLines(t *testing.T) {
	const maxLines = 8
	for _, section := range strings.Split(read(t, "../CHANGELOG.md"), "\n## ")[1:] {
		title, _, _ := strings.Cut(section, "\n")
		if lines := strings.Count(section, "\n- "); lines > maxLines && !strings.HasSuffix(title, "(unreleased)") {
			t.Errorf("the changelog has %d lines for %s: keep %d, and move the upgrade steps to upgrading.md", lines, title, maxLines)
		}
	}
}
