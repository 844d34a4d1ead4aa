package lint

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"dorisgo/test/effort"
)

// TestReleaseCheck runs the script again and again in one checkout, with stand-ins for the programs that it calls.
func TestReleaseCheck(t *testing.T) {
	effort.Needs(t, effort.Broad)
	script, err := os.ReadFile("../../tools/release-check")
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	for name, text := range map[string]string{
		"tools/release-check": string(script),
		".ci/install":         "#!/bin/sh\n" + `[ "$1" != "$UNINSTALLABLE" ]`,
		"path/docker":         "#!/bin/sh\n",
		"tools/pinned":        "#!/bin/sh\n",
		"path/git":            "#!/bin/sh\necho ${COMMIT:-abc123}",
		"path/make":           "#!/bin/sh\n" + `echo "$1$ONLY" >>"$RAN"; [ "$1" != "$BROKEN" ]`,
	} {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		name, env, args string
		status          int
		// ran matches the targets that were made, and printed the output.
		ran, printed string
	}{
		{"goes on after a failure", "BROKEN=chaos UNINSTALLABLE=browser", "", 1, "faults chaos clients lakehouse .* image-test .* mutations", `chaos +failed .*browser +not run .*, 1 failed, 2 not run\n$`},
		{"resumes", "", "--resume", 0, "chaos browser", `faults +passed +\d+ s +abc123.*KUBECONFIG is not set\n\d+ passed, 0 failed, 1 not run\n$`},
		{"Kubernetes is missing", "", "kubernetes", 1, "", `kubernetes +not run`},
		{"Kubernetes is there", "KUBECONFIG=config", "--resume", 0, "kube-images", `, 0 failed, 0 not run\n$`},
		{"names outdated results", "COMMIT=def456", "--resume", 0, "", `\d+ passed at another commit than def456`},
		{"repeats what is named", "ONLY=soak BROKEN=soak", "soak", 1, "soak", `soak +failed .*, 1 failed, 0 not run\n$`},
		{"Docker is missing", "UNINSTALLABLE=docker", "chaos", 1, "", `chaos +not run .*no Docker engine`},
		{"unknown name", "", "faults soap", 2, "", `^there is no check soap; the checks are: faults `},
	} {
		log := filepath.Join(t.TempDir(), "ran")
		cmd := exec.CommandContext(t.Context(), filepath.Join(root, "tools/release-check"), strings.Fields(c.args)...)
		cmd.Env = append(strings.Fields(c.env), "RAN="+log, "PATH="+filepath.Join(root, "path")+":"+os.Getenv("PATH"))
		out, _ := cmd.CombinedOutput()
		lines, _ := os.ReadFile(log) // missing if nothing ran
		ran := strings.Join(strings.Fields(string(lines)), " ")
		if status := cmd.ProcessState.ExitCode(); status != c.status || !regexp.MustCompile("^"+c.ran+"$").MatchString(ran) || !regexp.MustCompile("(?s)"+c.printed).Match(out) {
			t.Errorf("%s: status %d after %q, want %d after %q and output like %q\n%s", c.name, status, ran, c.status, c.ran, c.printed, out)
		}
	}
}
