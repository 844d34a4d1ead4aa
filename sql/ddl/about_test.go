package ddl

import (
	"go/ast"
	goparser "go/parser"
	"go/token"
	"io/fs"
	"os"
	"strings"
	"testing"

	"dorisgo/meta/priv"
)

// TestEveryStatementHasARule: the structs of this package that no other one has a part
// of are statements. About has to name each, by a name that has a row in package priv.
func TestEveryStatementHasARule(t *testing.T) {
	structs, parts := map[string]bool{}, map[string]bool{"BuildOptions": true, "QueryColumn": true}
	named, kinds := map[string]bool{}, []string{}
	for file, source := range sources(t) {
		ast.Inspect(source, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.TypeSpec:
				if s, ok := n.Type.(*ast.StructType); ok && n.Name.IsExported() {
					structs[n.Name.Name] = true
					for _, f := range s.Fields.List {
						ast.Inspect(f.Type, func(n ast.Node) bool {
							if id, ok := n.(*ast.Ident); ok {
								parts[id.Name] = true
							}
							return true
						})
					}
				}
			case *ast.FuncDecl:
				if n.Name.Name == "about" {
					named[n.Recv.List[0].Type.(*ast.StarExpr).X.(*ast.Ident).Name] = true
				}
			case *ast.ReturnStmt:
				if file == "about.go" && len(n.Results) > 0 {
					if lit, ok := n.Results[0].(*ast.BasicLit); ok {
						kinds = append(kinds, strings.Trim(lit.Value, `"`))
					}
				}
			}
			return true
		})
	}
	for s := range structs {
		if !parts[s] && !named[s] && s != "Settings" {
			t.Errorf("About does not know %s", s)
		}
	}
	for _, f := range showForms {
		kinds = append(kinds, "SHOW "+string(f.kind))
	}
	if len(named) < 25 || len(kinds) < 75 {
		t.Errorf("found only %d statements and %d kinds", len(named), len(kinds))
	}
	for _, kind := range kinds {
		if kind != "" && priv.For(kind) == nil {
			t.Errorf("%s has no row in the table of package priv", kind)
		}
	}
}

// sources are the package's files without its tests.
func sources(t *testing.T) map[string]*ast.File {
	t.Helper()
	names, err := fs.Glob(os.DirFS("."), "*.go")
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]*ast.File{}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		if out[name], err = goparser.ParseFile(token.NewFileSet(), name, nil, 0); err != nil {
			t.Fatal(err)
		}
	}
	return out
}
