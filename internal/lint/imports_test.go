package lint

import (
	"bytes"
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dorisgo/test/effort"
)

const module = "dorisgo/"

type listed struct {
	ImportPath  string
	Imports     []string
	TestImports []string
	XTestImport []string `json:"XTestImports"`
}

// list is every package of the module, with its direct imports.
func list(t *testing.T) []listed {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-json=ImportPath,Imports,TestImports,XTestImports", "dorisgo/...")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, stderr.String())
	}
	var pkgs []listed
	dec := json.NewDecoder(bytes.NewReader(out))
	for {
		var p listed
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			return pkgs
		} else if err != nil {
			t.Fatal(err)
		}
		pkgs = append(pkgs, p)
	}
}

// place is the tier of a package and the entry that names it: the longest one.
func place(pkg string) (tier int, entry string) {
	tier = -1
	for i, entries := range tiers {
		for _, e := range entries {
			if (pkg == e || strings.HasPrefix(pkg, e+"/")) && len(e) > len(entry) {
				tier, entry = i, e
			}
		}
	}
	return tier, entry
}

func TestImportsRunDown(t *testing.T) {
	for _, p := range list(t) {
		from := strings.TrimPrefix(p.ImportPath, module)
		tier, entry := place(from)
		if tier < 0 {
			t.Errorf("%s is in no tier: give it a place in internal/lint/tiers.go", from)
			continue
		}
		for _, imp := range p.Imports {
			if !strings.HasPrefix(imp, module) {
				continue
			}
			to := strings.TrimPrefix(imp, module)
			toTier, toEntry := place(to)
			basic := slices.Contains(basics, to) && !slices.Contains(basics, from)
			if toTier >= tier && toEntry != entry && !sameFolder(from, to) && !basic {
				t.Errorf("%s (tier %d) imports %s (tier %d): imports run down only; take an interface on the side of %s, or move the code", from, tier, to, toTier, from)
			}
		}
	}
}

// sameFolder allows a folder's own packages to use each other, across the
// entries that split it (groupcommit and groupcommit/wal).
func sameFolder(a, b string) bool {
	top := func(s string) string { return strings.SplitN(s, "/", 2)[0] }
	return top(a) == top(b) && top(a) != "internal" && top(a) != "rpc" && top(a) != "query"
}

func TestEnginesHaveOneDoor(t *testing.T) {
	for _, p := range list(t) {
		from := strings.TrimPrefix(p.ImportPath, module)
		for _, imp := range p.Imports {
			for _, d := range doors {
				if imp != d.module && !strings.HasPrefix(imp, d.module+"/") && !strings.HasPrefix(imp, d.module+"-") {
					continue
				}
				allowed := false
				for _, e := range d.doors {
					allowed = allowed || from == e || strings.HasPrefix(from, e+"/")
				}
				if !allowed {
					t.Errorf("%s imports %s: %s; use %s instead", from, imp, d.because, d.instead)
				}
			}
		}
	}
}

// Linking DuckDB takes seconds for each test binary, and again under the race detector.
func TestFewTestsLinkDuckDB(t *testing.T) {
	effort.Needs(t, effort.Broad)
	allowed := strings.Fields(`be client/sniff cmd/dorisgo docs fe fe/change fe/exec fe/page internal/migrate query/duck query/exec query/files query/program
		standalone storage/export test/randtest test/sim test/sqltest test/testcluster`)
	const format = `{{range .Deps}}{{if eq . "github.com/duckdb/duckdb-go-bindings"}}{{$.ImportPath}}{{end}}{{end}}`
	out, err := exec.CommandContext(t.Context(), "go", "list", "-test", "-f", format, "dorisgo/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	var linked []string
	for path := range strings.FieldsSeq(string(out)) {
		if pkg, ok := strings.CutSuffix(path, ".test"); ok {
			linked = append(linked, strings.TrimPrefix(pkg, module))
		}
	}
	slices.Sort(linked)
	if !slices.Equal(linked, allowed) {
		t.Errorf("the tests of these packages link DuckDB:\n%v\nwant:\n%v\nIf a package runs no queries, give it an interface instead of the import. Otherwise update the list.", linked, allowed)
	}
}

// Upkeep erases rows, so its tests must stay cheap: no SQL server, no raft, no DuckDB.
func TestUpkeepStandsAlone(t *testing.T) {
	banned := regexp.MustCompile(`(?m)^dorisgo/(fe/(admin|cluster|exec|rpc|show)|raftfsm)$|duckdb`)
	for pkg := range strings.FieldsSeq("reports upkeep partitions retention history capacity cooling") {
		out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-test", module+"fe/"+pkg).Output()
		if found := banned.Find(out); err != nil || found != nil {
			t.Errorf("fe/%s depends on %s, %v: take what it needs from upkeep.Env, or as an interface", pkg, found, err)
		}
	}
}

// Linking ducktest changes which extensions every DuckDB of the binary loads.
func TestDucktestIsNotShipped(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "dorisgo/cmd/dorisgo").Output()
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(out, []byte(module+"query/duck/ducktest")) {
		t.Error("cmd/dorisgo depends on query/duck/ducktest, which is for tests only")
	}
}

// A new protocol must need no change in the packages that store rows, so they may neither import nor name one.
func TestStoringRowsKnowsNoProtocol(t *testing.T) {
	const fronts = `dorisgo/(direct|fe|client|sql/httpstream|load/(record|influx|otlp|bulk)|be/(http|flight|kafka|streamload|directwrite))\b|franz-go`
	const words = `(?i)http|header|kafka|topic|^routine|influx|otlp|direct`
	for pkg, banned := range map[string]struct{ imports, names string }{
		"be/ingest": {fronts, words},
		"be/write":  {fronts + `|dorisgo/(be/ingest|load/)`, words + `|streamload|csv|json`},
	} {
		// gRPC and Prometheus use net/http, so that is banned only as a direct import.
		const format = `{{range .Imports}}import:{{.}} {{end}}{{range .Deps}}{{.}} {{end}}`
		out, err := exec.CommandContext(t.Context(), "go", "list", "-f", format, module+pkg).Output()
		if found := regexp.MustCompile(`import:net/(http|textproto)|` + banned.imports).Find(out); err != nil || found != nil {
			t.Errorf("%s depends on %s, %v: give it a typed option, and leave the protocol to its callers", pkg, found, err)
		}
		files, _ := filepath.Glob(filepath.Join("..", "..", pkg, "*.go"))
		names, texts := regexp.MustCompile(banned.names), regexp.MustCompile(`(?i)header|direct write|kafka|routine load`)
		for _, path := range files {
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			for n := range ast.Preorder(file) {
				if id, ok := n.(*ast.Ident); ok && names.MatchString(id.Name) {
					t.Errorf("%s has the name %s: say what the code does, not for which protocol", path, id.Name)
				}
				if text, ok := n.(*ast.BasicLit); ok && texts.MatchString(text.Value) && filepath.Base(path) != "metrics.go" {
					t.Errorf("%s has the text %s: leave that to the protocol's package", path, text.Value)
				}
			}
		}
	}
}
