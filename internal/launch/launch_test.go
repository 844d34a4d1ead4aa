package launch

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestAwait(t *testing.T) {
	for _, tc := range []struct {
		script string
		limit  time.Duration
		// want is the port of the ready line, or else a part of the error.
		want string
	}{
		{"echo already port=1; printf 'rea'; printf 'dy a=b port=2\\nready port=3\\n'; exec sleep 600", time.Minute, "port 2"},
		{"echo ready port=1 >&2; echo the reason; exit 3", time.Minute, "(exit status 3). Its log ends with: ready port=1\nthe reason"},
		{"printf 'ready port=1'; exec sleep 600", time.Millisecond, "is not ready after 1ms"},
	} {
		p, err := Start(exec.Command("sh", "-c", tc.script), filepath.Join(t.TempDir(), "log"))
		if err != nil {
			t.Fatal(err)
		}
		err = p.Await(t.Context(), tc.limit)
		got := fmt.Sprint(err)
		if err == nil {
			got = "port " + p.Field("port")
		}
		p.Kill()
		if !strings.Contains(got, tc.want) || p.Runs() {
			t.Errorf("%s: got %q, want %q", tc.script, got, tc.want)
		}
	}
}

func TestNoPortIsGivenTwice(t *testing.T) {
	given := map[int]bool{}
	for range 500 {
		port, err := FreePort(t.Context())
		if err != nil || given[port] {
			t.Fatalf("port %d: %v", port, err)
		}
		given[port] = true
	}
}
