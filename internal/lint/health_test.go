package lint

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A backend that is alive may have a hung disk, or reach no other one. Code that looks at the flag itself waits for such a backend.
func TestHealthHasOneHome(t *testing.T) {
	const most = 20
	// These own the flag, or only show it.
	exempt := regexp.MustCompile(`^(meta/|rpc/metapb/|fe/show/|fe/page/|fe/metrics|fe/http/info|client/admin/status|test/)`)
	reads := regexp.MustCompile(`\.Alive\b`)
	var files []string
	for _, p := range list(t) {
		dir := strings.TrimPrefix(p.ImportPath, "dorisgo/")
		paths, _ := filepath.Glob(filepath.Join("..", "..", dir, "*.go"))
		for _, path := range paths {
			name := dir + "/" + filepath.Base(path)
			if strings.HasSuffix(name, "_test.go") || exempt.MatchString(name) {
				continue
			}
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if reads.Match(text) {
				files = append(files, name)
			}
		}
	}
	if len(files) > most || !slices.Contains(files, "router/health.go") {
		t.Errorf("%d files test .Alive, and at most %d may: ask router.Health whether a backend may run a job or take replicas\n%s", len(files), most, strings.Join(files, "\n"))
	}
}
