package e2e

import (
	"os/exec"
	"testing"
)

// TestDemo runs the script that make install-test also runs on the installed package.
func TestDemo(t *testing.T) {
	t.Parallel()
	must(t, readSources())
	if out, err := exec.CommandContext(t.Context(), "../../packaging/test-demo", binary).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
