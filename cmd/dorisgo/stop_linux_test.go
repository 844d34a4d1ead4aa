package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// The filter outlasts the call, so each case runs in a process of its own.
func TestACoreHasNoMemory(t *testing.T) {
	const child, filter = "CORE_FILTER_CHILD", "/proc/self/coredump_filter"
	if os.Getenv(child) != "" {
		abortOnPanic()
		text, err := os.ReadFile(filter)
		t.Logf("the filter is %s%v", text, err)
		return
	}
	inherited, err := os.ReadFile(filter)
	if err != nil {
		t.Fatal(err)
	}
	for traceback, want := range map[string]string{"": "00000000", "crash": strings.TrimSpace(string(inherited))} {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), child+"=1", "GOTRACEBACK="+traceback)
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "the filter is "+want) {
			t.Errorf("with GOTRACEBACK=%s, want the filter %s: %v\n%s", traceback, want, err, out)
		}
	}
}
