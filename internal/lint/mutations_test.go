package lint

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// mutation breaks a rule: old becomes new in one place of a file.
type mutation struct {
	rule           string
	file, old, new string
	// pkg has the test that must fail then.
	pkg, test string
}

var runMutations = flag.Bool("mutations", false, "run TestMutations, which takes a while")

func allMutations() []mutation {
	return slices.Concat(mutations, copyMutations, witnessMutations, tokenMutations, backupMutations, routineMutations, pinMutations, tableMutations, rewriteMutations, partitionMutations, replaceMutations, changeMutations, uniqueMutations, leaseMutations, readMutations, partialMutations)
}

// edit is the text of the mutation's file with the rule broken.
func (m mutation) edit(root string) ([]byte, error) {
	source, err := os.ReadFile(filepath.Join(root, m.file))
	if err != nil {
		return nil, err
	}
	if n := strings.Count(string(source), m.old); n != 1 {
		return nil, fmt.Errorf("%s has %q %d times: change the edit in internal/lint/mutations_*_test.go along with the code, so that it still breaks the rule", m.file, m.old, n)
	}
	return []byte(strings.Replace(string(source), m.old, m.new, 1)), nil
}

// TestMutations: for each rule there is a test that notices when it is broken.
func TestMutations(t *testing.T) {
	if !*runMutations {
		t.Skip("only for make mutations")
	}
	root, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	// The mutants take long, so every stale edit is reported before the first one runs.
	for _, m := range allMutations() {
		if _, err := m.edit(root); err != nil {
			t.Errorf("%s: %v", m.rule, err)
		}
	}
	if t.Failed() {
		return
	}
	for _, m := range allMutations() {
		t.Run(m.rule, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(root, m.file)
			source, err := m.edit(root)
			if err != nil {
				t.Fatal(err)
			}
			edited, overlay := filepath.Join(t.TempDir(), "edited.go"), filepath.Join(t.TempDir(), "overlay.json")
			replace, err := json.Marshal(map[string]any{"Replace": map[string]string{path: edited}})
			if err != nil {
				t.Fatal(err)
			}
			for name, b := range map[string][]byte{edited: source, overlay: replace} {
				if err := os.WriteFile(name, b, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			// Most mutants take far longer to build than to fail, so they are not optimized.
			cmd := exec.CommandContext(t.Context(), "go", "test", "-overlay", overlay,
				"-gcflags=dorisgo/...=-N -l -dwarf=false", "-ldflags=-compressdwarf=false", "-toolexec=env GOGC=400",
				"-vet=off", "-count=1", "-failfast", "-timeout=5m", "-run", "^"+m.test+"$", "./"+m.pkg)
			cmd.Dir = root
			cmd.Env = append(cmd.Environ(), randomEnv...)
			out, err := cmd.CombinedOutput()
			switch {
			case err == nil:
				t.Errorf("%s passes without this rule:\n%s", m.test, out)
			case !strings.Contains(string(out), "--- FAIL: "+m.test):
				t.Errorf("%s came to no end: %v\n%s", m.test, err, out)
			default:
				t.Logf("%.800s", out)
			}
		})
	}
}
