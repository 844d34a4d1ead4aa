package lint

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"dorisgo/test/effort"
)

// A mutant takes far longer to build than to fail, so most of them share one build. There, a function
// begins with an edited copy of its body for each of its mutations, and the environment chooses one.
const mutantSwitch = `package %s

import "os"

var activeMutant = os.Getenv("DORISGO_MUTANT")
`

// mutant is a mutation that can be run.
type mutant struct {
	mutation
	id string
	// build has the edit, and may be the shared one.
	build, shared *editedBuild
}

// prepareMutants reports all edits that no longer apply to the module in root. The builds will go to dir.
func prepareMutants(root, dir string, all []mutation) (mutants []mutant, err error) {
	shared := &editedBuild{root: root, dir: filepath.Join(dir, "shared"), files: map[string]string{}}
	branches := map[string]map[int]string{} // by file and offset
	var stale []error
	for i, m := range all {
		text, err := os.ReadFile(filepath.Join(root, m.file))
		source, id := string(text), strconv.Itoa(i)
		if n := strings.Count(source, m.old); err != nil || n != 1 {
			stale = append(stale, err, fmt.Errorf("%s: %s has %q %d times: change the edit in internal/lint/mutations_*_test.go along with the code, so that it still breaks the rule", m.rule, m.file, m.old, n))
			continue
		}
		pkg, offset, branch := m.branch(source, id)
		build := shared
		if branch == "" {
			build = &editedBuild{root: root, dir: filepath.Join(dir, id), files: map[string]string{m.file: strings.Replace(source, m.old, m.new, 1)}}
		} else {
			if branches[m.file] == nil {
				branches[m.file] = map[int]string{}
			}
			branches[m.file][offset] += branch
			shared.files[m.file] = source
			shared.files[filepath.Join(filepath.Dir(m.file), "active_mutant.go")] = fmt.Sprintf(mutantSwitch, pkg)
		}
		mutants = append(mutants, mutant{m, id, build, shared})
	}
	for file, at := range branches {
		for _, offset := range slices.Backward(slices.Sorted(maps.Keys(at))) {
			shared.files[file] = shared.files[file][:offset] + at[offset] + shared.files[file][offset:]
		}
	}
	return mutants, errors.Join(stale...)
}

// branch is the statement that runs the edited body, and the offset in the source where it belongs.
// It is empty if the edit is not within the body of a Go function.
func (m mutation) branch(source, id string) (pkg string, offset int, statement string) {
	file, err := parser.ParseFile(token.NewFileSet(), m.file, source, parser.SkipObjectResolution)
	if err != nil {
		return "", 0, ""
	}
	text := func(n ast.Node) string { return source[n.Pos()-file.FileStart : n.End()-file.FileStart] }
	for _, decl := range file.Decls {
		f, ok := decl.(*ast.FuncDecl)
		if !ok || f.Body == nil || !strings.Contains(text(f.Body), m.old) {
			continue
		}
		body := strings.Replace(text(f.Body), m.old, m.new, 1)
		call := fmt.Sprintf("func() %s(); return", body)
		if f.Type.Results != nil {
			call = fmt.Sprintf("return func() %s %s()", text(f.Type.Results), body)
		}
		return file.Name.Name, int(f.Body.Lbrace-file.FileStart) + 1, fmt.Sprintf("if activeMutant == %q { %s };", id, call)
	}
	return "", 0, ""
}

func (m mutant) run(ctx context.Context) ([]byte, error) {
	return m.build.test(ctx, m.pkg, m.test, append([]string{"DORISGO_MUTANT=" + m.id}, randomEnv...)...)
}

// editedBuild makes test binaries of the module in root, with some files replaced or added.
type editedBuild struct {
	root, dir string
	files     map[string]string
	mu        sync.Mutex // lets one caller compile at a time
}

// test returns the output of a test, or of a build that failed.
func (b *editedBuild) test(ctx context.Context, pkg, name string, env ...string) ([]byte, error) {
	binary := filepath.Join(b.dir, pkg+".test")
	if out, err := b.compile(ctx, pkg, binary); err != nil {
		return out, err
	}
	cmd := exec.CommandContext(ctx, binary, "-test.failfast", "-test.timeout=20m", "-test.run=^"+name+"$")
	cmd.Dir = filepath.Join(b.root, pkg)
	cmd.Env = slices.Concat(cmd.Environ(), env, []string{"RAPID_NOFAILFILE=1"})
	return cmd.CombinedOutput()
}

// compile builds the tests of a package, unless their binary exists.
func (b *editedBuild) compile(ctx context.Context, pkg, binary string) ([]byte, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, err := os.Stat(binary); err == nil {
		return nil, nil
	}
	errs, replace := []error{os.MkdirAll(b.dir, 0o700)}, map[string]string{}
	for file, text := range b.files {
		edited := filepath.Join(b.dir, strings.ReplaceAll(file, "/", "-"))
		replace[filepath.Join(b.root, file)] = edited
		errs = append(errs, os.WriteFile(edited, []byte(text), 0o600))
	}
	overlay := filepath.Join(b.dir, "overlay.json")
	list, err := json.Marshal(map[string]any{"Replace": replace})
	errs = append(errs, err, os.WriteFile(overlay, list, 0o600))
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, "go", "test", "-c", "-o", binary, "-overlay", overlay, "-vet=off", "-ldflags=-s -w", "./"+pkg)
	cmd.Dir, cmd.Env = b.root, append(os.Environ(), "GOGC=400")
	return cmd.CombinedOutput()
}

// TestAMutantHasOnlyItsOwnEdit: otherwise a test would fail for another rule than the one that it is to guard.
func TestAMutantHasOnlyItsOwnEdit(t *testing.T) {
	effort.Needs(t, effort.Broad)
	root, err := filepath.Abs("testdata/mutated")
	if err != nil {
		t.Fatal(err)
	}
	var all []mutation
	for _, c := range [][3]string{ // the rule stands for the output
		{"[11 2]", "a + b", "b + a"},
		{"[-1 2]", "a + b", "a - b"},
		{"[22 2]", "n *= factor", "n *= 2"},
		{"[11 0]", "*n++", "*n--"},
		{"[33 2]", "factor = 1", "factor = 3"},
	} {
		all = append(all, mutation{c[0], "sums/sums.go", c[1], c[2], "sums", "TestPrint"})
	}
	mutants, err := prepareMutants(root, t.TempDir(), all)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range mutants {
		if out, err := m.run(t.Context()); err != nil || !strings.HasPrefix(string(out), m.rule) {
			t.Errorf("with %s: %s, %v; want %s", m.new, out, err, m.rule)
		}
	}
	all[0].old = "a * b"
	if _, err := prepareMutants(root, t.TempDir(), all); err == nil {
		t.Error("an edit that does not apply was accepted")
	}
}
