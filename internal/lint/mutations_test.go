package lint

import (
	"flag"
	"path/filepath"
	"slices"
	"strings"
	"sync"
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
	return slices.Concat(mutations, copyMutations, witnessMutations, tokenMutations, backupMutations, routineMutations, directMutations, pinMutations, tableMutations, rewriteMutations, partitionMutations, replaceMutations, changeMutations, uniqueMutations, leaseMutations, readMutations, viewMutations, partialMutations, coldMutations, diskMutations)
}

// TestEditsStillApply: a single outdated edit keeps TestMutations from running any mutant.
func TestEditsStillApply(t *testing.T) {
	if _, err := prepareMutants(filepath.Join("..", ".."), t.TempDir(), allMutations()); err != nil {
		t.Error(err)
	}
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
	// A test that fails anyway would seem to notice every mutation.
	controls := map[[2]string]func() ([]byte, error){}
	for _, m := range mutants {
		controls[[2]string{m.pkg, m.test}] = sync.OnceValues(func() ([]byte, error) { return m.shared.test(t.Context(), m.pkg, m.test) })
	}
	chosen := 0
	for _, m := range mutants {
		t.Run(m.rule, func(t *testing.T) {
			chosen++
			t.Parallel()
			if out, err := controls[[2]string{m.pkg, m.test}](); err != nil {
				t.Fatalf("%s fails without a mutation: %v\n%s", m.test, err, out)
			}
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
	if chosen == 0 {
		t.Error("no mutation has such a rule")
	}
}
