package lint

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const alertRules, dashboard = "helm/dorisgo/files/alerts.yaml", "helm/dorisgo/files/dashboard.json"

// backupRule has the alerts that only the chart installs. Their sections are the last of the page.
const backupRule = "helm/dorisgo/files/backup-alert.yaml"

func read(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("..", "..", path))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// found are the parts of a text that a pattern puts in its brackets.
func found(pattern, text string) (all []string) {
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, m[1])
	}
	return all
}

// Whoever is paged by an alert finds its cure behind the rule's link.
func TestEveryAlertHasACure(t *testing.T) {
	rules, page := read(t, alertRules)+read(t, backupRule), read(t, "docs/alerts.md")
	alerts := found(`(?m)^- alert: (\w+)$`, rules)
	if cures := found(`(?m)^## (Dorisgo\w+)$`, page); len(alerts) == 0 || !slices.Equal(alerts, cures) {
		t.Errorf("the alerts of %s are not the sections of docs/alerts.md:\n%q\n%q", alertRules, alerts, cures)
	}
	links := found(`runbook: "docs/alerts.md#(\w+)"`, rules)
	if want := strings.Fields(strings.ToLower(strings.Join(alerts, " "))); !slices.Equal(links, want) {
		t.Errorf("the alerts of %s link to %q, not to their own sections", alertRules, links)
	}
}

// docs/metrics.md is made of the metrics that nodes have.
func TestAlertsAndPagesNameMetricsThatExist(t *testing.T) {
	exported := found("(?m)^\\| `(\\w+)[`{]", read(t, "docs/metrics.md"))
	for _, path := range []string{alertRules, backupRule, dashboard, "docs/alerts.md", "docs/operations.md", "docs/group-commit.md", "docs/contract.md"} {
		names := found(`\b(doris(?:go)?_(?:be_|fe_|stream_|group_)\w+)`, read(t, path))
		if len(names) == 0 {
			t.Errorf("%s names no metric", path)
		}
		for _, name := range names {
			if !slices.Contains(exported, strings.TrimSuffix(name, "_bucket")) {
				t.Errorf("%s names %s, which no node exports", path, name)
			}
		}
	}
}
