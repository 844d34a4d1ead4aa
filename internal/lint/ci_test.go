package lint

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestOnlyLatenessGetsASecondTry: a fault that shows in every other run must fail CI when it first does.
func TestOnlyLatenessGetsASecondTry(t *testing.T) {
	// Each run of this command adds a line to a file, and exits with the next of its arguments.
	const command = `echo >>"$0"; shift $(($(wc -l <"$0") - 1)); exit "$1"`
	for name, c := range map[string]struct {
		exits       string
		status, ran int
	}{
		"success":            {"0 1", 0, 1},
		"failure":            {"1 0", 1, 1},
		"panic":              {"2 0", 2, 1},
		"late once":          {"75 0", 0, 2},
		"late twice":         {"75 75 0", 75, 2},
		"late, then failure": {"75 1 0", 1, 2},
	} {
		runs := filepath.Join(t.TempDir(), "runs")
		cmd := exec.CommandContext(t.Context(), "../../.ci/retry-if-late", append([]string{"sh", "-c", command, runs}, strings.Fields(c.exits)...)...)
		cmd.Env = append(cmd.Environ(), "CI_SECOND_TRIES=")
		out, _ := cmd.CombinedOutput()
		lines, err := os.ReadFile(runs)
		if err != nil {
			t.Fatalf("%s: %v\n%s", name, err, out)
		}
		if status := cmd.ProcessState.ExitCode(); status != c.status || len(lines) != c.ran {
			t.Errorf("%s: status %d after %d runs, want %d after %d\n%s", name, status, len(lines), c.status, c.ran, out)
		}
	}
}
