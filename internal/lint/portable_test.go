package lint

import (
	"errors"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"dorisgo/test/effort"
)

// systemPackages are those whose names differ between systems.
var systemPackages = []string{"syscall", "golang.org/x/sys/unix"}

// TestNothingStopsMacOS: code and tests have no type error on macOS that they do not have on Linux.
// Only systemPackages are loaded, which takes seconds where a cross build takes minutes.
func TestNothingStopsMacOS(t *testing.T) {
	effort.Needs(t, effort.Broad)
	out, err := exec.CommandContext(t.Context(), "go", "list", "-f", "{{.Dir}}", "syscall", "golang.org/x/sys/unix", "dorisgo/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	dirs := strings.Split(strings.TrimSpace(string(out)), "\n")
	linux, mac := newSystem(t, "linux", dirs), newSystem(t, "darwin", dirs)
	for _, dir := range dirs[len(systemPackages):] {
		p := linux.find(dir)
		imports := slices.Concat(p.Imports, p.TestImports)
		if len(p.IgnoredGoFiles)+len(mac.find(dir).IgnoredGoFiles) == 0 && !slices.ContainsFunc(imports, func(s string) bool { return slices.Contains(systemPackages, s) }) {
			continue
		}
		_, known := linux.check(dir, true)
		_, problems := mac.check(dir, true)
		for _, problem := range problems {
			// Those of packages that are not loaded come from what both systems lack here.
			if !slices.Contains(known, problem) && !strings.Contains(problem, "could not import") {
				t.Errorf("on macOS: %s: move that to a file _linux.go, with a fallback in _other.go", problem)
			}
		}
	}
}

// system checks types as they are on one operating system.
type system struct {
	t      *testing.T
	build  build.Context
	loaded map[string]*types.Package
}

// newSystem loads systemPackages from the first of dirs.
func newSystem(t *testing.T, goos string, dirs []string) *system {
	s := &system{t, build.Default, map[string]*types.Package{}}
	s.build.GOOS, s.build.GOARCH, s.build.CgoEnabled = goos, "arm64", true
	for i, path := range systemPackages {
		s.loaded[path], _ = s.check(dirs[i], false)
	}
	return s
}

// Import implements types.Importer.
func (s *system) Import(path string) (*types.Package, error) {
	if p := s.loaded[path]; p != nil {
		return p, nil
	}
	return nil, errors.New("not loaded")
}

func (s *system) find(dir string) *build.Package {
	p, err := s.build.ImportDir(dir, 0)
	if err != nil {
		s.t.Fatalf("on %s: %v", s.build.GOOS, err)
	}
	return p
}

// check reads a package, and if it is ours also its tests and the bodies of its functions.
func (s *system) check(dir string, ours bool) (pkg *types.Package, problems []string) {
	p, fset := s.find(dir), token.NewFileSet()
	names := slices.Concat(p.GoFiles, p.CgoFiles)
	if ours {
		names = append(names, p.TestGoFiles...)
	}
	var files []*ast.File
	for _, name := range names {
		f, err := parser.ParseFile(fset, filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			s.t.Fatal(err)
		}
		files = append(files, f)
	}
	c := types.Config{Importer: s, FakeImportC: true, IgnoreFuncBodies: !ours, Error: func(err error) { problems = append(problems, err.Error()) }}
	pkg, _ = c.Check(p.Name, fset, files, nil) // its error is the first of problems
	return pkg, problems
}
