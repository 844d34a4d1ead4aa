package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// reference is a path in backquotes, optionally with a declaration of that package: `be/write.Writer.joinDraft`.
	reference = regexp.MustCompile("`([a-z]+(?:/[a-z]+)*)((?:\\.\\w+)*)`")
	// testCommand is the command with which a walk-through ends.
	testCommand = regexp.MustCompile(`make test-one PKG=\./(\S+) TEST=(\w+)`)
)

// declarations lists the functions, types and methods of a package and its tests. A method is Type.Method.
func declarations(t *testing.T, pkg string) (names []string) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join("..", pkg, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.TypeSpec:
				names = append(names, n.Name.Name)
			case *ast.FuncDecl:
				names = append(names, receiver(n)+n.Name.Name)
				return false
			}
			return true
		})
	}
	return names
}

// receiver returns the name of a method's type with a dot, and nothing for a function.
func receiver(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return ""
	}
	for n := range ast.Preorder(f.Recv.List[0].Type) {
		if name, ok := n.(*ast.Ident); ok {
			return name.Name + "."
		}
	}
	return ""
}

// checkReferences reports the packages, files and declarations that a page names but the code lacks.
func checkReferences(t *testing.T, path string) {
	t.Helper()
	for _, m := range reference.FindAllStringSubmatch(read(t, path), -1) {
		pkg, name := m[1], strings.TrimPrefix(m[2], ".")
		if name == "" && !strings.Contains(pkg, "/") {
			continue // a plain word, such as a column's name
		}
		if _, err := fs.Stat(os.DirFS(".."), pkg+m[2]); err != nil && !slices.Contains(declarations(t, pkg), name) {
			t.Errorf("docs/%s names %s, which does not exist", path, m[0])
		}
	}
}

func TestWalkThroughsFollowTheCode(t *testing.T) {
	const maxBytes = 6000
	paths, err := filepath.Glob("internals/tours/*.md")
	if err != nil || len(paths) == 0 {
		t.Fatalf("found no walk-through: %v", err)
	}
	for _, path := range paths {
		checkReferences(t, path)
		page := read(t, path)
		if len(page) > maxBytes {
			t.Errorf("docs/%s has %d bytes; keep it to %d", path, len(page), maxBytes)
		}
		if m := testCommand.FindStringSubmatch(page); m == nil || !slices.Contains(declarations(t, m[1]), m[2]) {
			t.Errorf("docs/%s needs the command of a test that exists", path)
		}
	}
}

// glossary returns the rows that define terms, for users and for developers. Each has its term as a submatch.
func glossary(t *testing.T) [][]string {
	t.Helper()
	internals, _, _ := strings.Cut(read(t, "internals/glossary.md"), "\n## The manual's terms in the code")
	return regexp.MustCompile(`(?m)^\| (.*?) \|`).FindAllStringSubmatch(read(t, "glossary.md")+internals, -1)
}

func TestGlossary(t *testing.T) {
	const maxTerms = 100
	checkReferences(t, "internals/glossary.md")
	terms := map[string]bool{}
	for _, m := range glossary(t) {
		if terms[m[1]] {
			t.Errorf("the glossary defines %q twice", m[1])
		}
		if m[1] != "term" {
			terms[m[1]] = true
		}
	}
	if len(terms) > maxTerms {
		t.Errorf("the glossary has %d terms; keep it to %d", len(terms), maxTerms)
	}
}

// The pages on formats are exempt, since they put the names of fields in italics.
func TestItalicTermsAreInTheGlossary(t *testing.T) {
	known := map[string]bool{}
	for _, row := range glossary(t) {
		for term := range strings.SplitSeq(strings.ToLower(row[1]), ", ") {
			known[term] = true
			known[term+"s"] = true
			known[strings.TrimSuffix(term, "y")+"ies"] = true
		}
	}
	// A label such as *Why:* is not a term.
	italic := regexp.MustCompile(`(?:^|[^*\w])\*([^*\s][^*\n]*[^*\s:])\*[^*]`)
	for name, page := range texts(t, os.DirFS("internals")) {
		if strings.HasPrefix(name, "format/") {
			continue
		}
		prose := code.ReplaceAllString(fenced.ReplaceAllString(page, ""), "")
		for _, m := range italic.FindAllStringSubmatch(prose, -1) {
			if !known[strings.ToLower(m[1])] {
				t.Errorf("docs/internals/%s has *%s*, which the glossary lacks: use its term, or write **%[2]s** if you define it there", name, m[1])
			}
		}
	}
}
