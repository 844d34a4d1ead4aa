package lint

import (
	"flag"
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

// TestMutations: for each rule there is a test that notices when it is broken.
func TestMutations(t *testing.T) {
	if !*runMutations {
		t.Skip("only for make mutations")
	}
	root, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	mutants, err := prepareMutants(root, t.TempDir(), allMutations())
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range mutants {
		t.Run(m.rule, func(t *testing.T) {
			t.Parallel()
			out, err := m.run(t.Context())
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
