package spell

import (
	"strings"
	"testing"
)

func TestSuggest(t *testing.T) {
	names := []string{"ttl", "group_commit_mode", "group_commit_interval_ms"}
	for name, want := range map[string]string{
		"TLL":                      ": did you mean ttl?",
		"group_commit_interval":    ": did you mean group_commit_interval_ms?",
		"colour":                   "",
		strings.Repeat("x", 1<<24): "",
	} {
		if got := Suggest(name, names); got != want {
			t.Errorf("%.30s: %q, want %q", name, got, want)
		}
	}
}
