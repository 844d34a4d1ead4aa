package nodes

import (
	"bufio"
	"fmt"
	"io"
	"math/rand/v2"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Demo is a running dorisgo demo, which is killed when its test ends.
type Demo struct {
	t testing.TB
	// URL leads to the page that it has printed, which is that of the frontend Entry.
	URL, Entry string
	in         io.Writer
}

var webLine = regexp.MustCompile(`^  Web  (\S+)/ \((fe\d)`)

// StartDemo returns once the demo's devices write. Its ports are below those of launch.FreePort.
func StartDemo(t testing.TB) *Demo {
	cmd := exec.CommandContext(t.Context(), *binary, "demo", "--port-offset", fmt.Sprint(2000+10*rand.IntN(90)))
	var told strings.Builder
	cmd.Stderr = &told
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if m := webLine.FindStringSubmatch(lines.Text()); m != nil {
			go io.Copy(io.Discard, out)          //nolint:errcheck // it ends with the demo
			t.Cleanup(func() { _ = cmd.Wait() }) // it was killed
			return &Demo{t: t, URL: m[1], Entry: m[2], in: in}
		}
	}
	err = cmd.Wait()
	t.Fatalf("the demo has ended (%v): %s", err, &told)
	return nil
}

// Enter types a command, and does not wait for its outcome.
func (d *Demo) Enter(command string) {
	if _, err := fmt.Fprintln(d.in, command); err != nil {
		d.t.Fatal(err)
	}
}

// OtherFrontends names the two frontends that do not serve URL.
func (d *Demo) OtherFrontends() []string {
	return slices.DeleteFunc([]string{"fe1", "fe2", "fe3"}, func(name string) bool { return name == d.Entry })
}
