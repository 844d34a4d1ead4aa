package e2e

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"dorisgo/conf"
	"dorisgo/test/effort"
)

// goneIn020 are the names of 0.1.0 that 0.2.0 had already dropped; the changelog lists them.
var goneIn020 = regexp.MustCompile(`^go (client/bulkload\.Report\.WriteJSON|conf\.Float(\..*)?|standalone\.StopTimeout|standalone\.Config\.` +
	`(BEHTTP|ClusterConfig|Duck|FEHTTP|FlushMemory|Groups|Limits|LoadMemory|Protocol|Raft|Settings|Storage|Token|WAL|WALDirs|WaitGroups))$`)

// TestReleasedInterface: whatever a release let programs name is still there, if only hidden.
func TestReleasedInterface(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	p := newPlayer(t, binary)
	p.start()
	p.play("CREATE DATABASE db")
	p.play("CREATE TABLE db.t (id INT)")
	listed := slices.Concat(p.variables(), p.metrics("../.."), chartValues(t, "../.."), goNames(t, "../.."))
	help := map[string]string{}
	has := func(name string) bool {
		switch f := strings.Fields(name); f[0] {
		case "command", "flag":
			path := strings.Join(slices.DeleteFunc(f[1:], func(s string) bool { return s[0] == '-' }), " ")
			if help[path] == "" {
				help[path] = p.help(path)
			}
			if f[0] == "command" {
				return strings.Contains(help[path], "Usage:\n  dorisgo "+path)
			}
			flag := name[strings.LastIndex(name, " ")+1:]
			return slices.Contains(flagsOf(help[path]), flag) || p.takes(path, flag)
		case "key":
			return f[1] == "fe" && conf.DefaultFE().Has(f[2]) || f[1] == "be" && conf.DefaultBE().Has(f[2])
		case "route":
			return p.serves(f[1], f[2], f[3])
		}
		return slices.Contains(listed, name)
	}
	for _, name := range []string{
		"command bench none", "flag sql --none", "flag sql -9", "key fe none", "route fe GET /api/none", "route be GET /api/none",
		"route fe POST /none", "route be POST /none/db/_bulk", "route fe DELETE /metrics",
		"metric doris_none", "variable none", "value be.none", "go conf.FE.None",
	} {
		if has(name) {
			t.Errorf("the test cannot tell that %s is missing", name)
		}
	}
	for _, dir := range releases(t) {
		for name := range strings.Lines(read(t, dir, "interface.txt")) {
			if name = strings.TrimSpace(name); !has(name) && !goneIn020.MatchString(name) {
				t.Errorf("release %s has %s, and this build has not", filepath.Base(dir), name)
			}
		}
	}
}

// interfaceOf lists the names of a running release, with the help of its sources.
func interfaceOf(p *player, src string) []string {
	t := p.t
	names := slices.Concat(p.commands(""), p.variables(), p.metrics(src), chartValues(t, src), goNames(t, src))
	// No help shows the flags that load takes for doris-streamloader's sake.
	for _, flag := range []string{"--batch", "--batch_byte", "--disk_throughput", "--streamload_throughput", "--queue_size", "--auto_retry"} {
		if p.takes("load", flag) {
			names = append(names, "flag load "+flag)
		}
	}
	for role, title := range map[string]string{"fe": "Frontend", "be": "Backend"} {
		section := func(page string) string {
			_, rest, _ := strings.Cut(read(t, src, "docs", page), "\n## "+title)
			text, _, _ := strings.Cut(rest, "\n## ")
			return text
		}
		names = append(names, matches("key "+role+" ", "^\\| `(\\w+)` \\|", section("configuration.md"))...)
		for _, shared := range matches("", "^As on frontends: (.*)", section("configuration.md")) {
			names = append(names, matches("key "+role+" ", "`(\\w+)`", shared)...)
		}
		routes := cmp.Or(section("http.md"), strings.ReplaceAll(read(t, src, role, "http", "routes.go"), "\t{\"", "### `"))
		names = append(names, matches("route "+role+" ", "^### `([A-Z]+ /[^`\"]*)", routes)...)
		// Both roles serve the direct writes, which the page has in a table. A path without a method takes any.
		page := read(t, src, "docs", "http.md")
		names = append(names, matches("route "+role+" ", "^\\| `([A-Z]+ /[^`]*)` \\|", page)...)
		names = append(names, matches("route "+role+" POST ", "^\\| `(/[^`]*)` \\|", page)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// read returns a file's text, or none if an old release lacks the file.
func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if !os.IsNotExist(err) {
		must(t, err)
	}
	return string(text)
}

// matches returns the first group of each match in the lines of a text, behind a prefix.
func matches(prefix, pattern, text string) (found []string) {
	for _, m := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, prefix+m[1])
	}
	return found
}

// help is what a command prints for --help, which keeps it from doing anything.
func (p *player) help(path string, more ...string) string {
	out, _ := exec.Command(p.exe, slices.Concat(strings.Fields(path), []string{"--help"}, more)...).CombinedOutput() // the text tells
	return string(out)
}

func (p *player) takes(path, flag string) bool {
	return !regexp.MustCompile("unknown (shorthand )?flag").MatchString(p.help(path, flag+"=1"))
}

func flagsOf(help string) []string {
	_, flags, _ := strings.Cut(help, "\nFlags:")
	return append(matches("", `^ {2,6}(?:-\w, )?(--[\w-]+)`, flags), matches("", `^  (-\w), `, flags)...)
}

func (p *player) commands(path string) (names []string) {
	help := p.help(path)
	for _, flag := range flagsOf(help) {
		names = append(names, "flag"+path+" "+flag)
	}
	_, list, _ := strings.Cut(help, "Available Commands:\n")
	list, _, _ = strings.Cut(list, "\n\n")
	for _, sub := range matches(path+" ", `^  (\S+)`, list) {
		names = append(append(names, "command"+sub), p.commands(sub)...)
	}
	return names
}

func (p *player) variables() []string {
	return matches("variable ", `^\["(\w+)"`, p.play("SHOW VARIABLES"))
}

// metrics are those that the node shows, and those on the generated page: some have no series
// until something happens.
func (p *player) metrics(src string) []string {
	names := matches("metric ", "^\\| `(doris\\w+)", read(p.t, src, "docs", "metrics.md"))
	for _, port := range []int{p.feHTTP, p.beHTTP} {
		_, text := p.request(http.MethodGet, port, "/metrics")
		names = append(names, matches("metric ", `^# TYPE (doris\w+)`, text)...)
	}
	return names
}

func (p *player) serves(role, method, pattern string) bool {
	path := strings.NewReplacer("{db}", "db", "{table}", "t", "{file}", "alerts.yml", "{signal}", "logs").Replace(pattern)
	if path == "/api/_load_error_log" { // without a file it is not found either
		r, err := streamLoad(p.t.Context(), p.beHTTP, "db", "t", strings.NewReader("too\tmany\tfields\n"))
		must(p.t, err)
		_, query, _ := strings.Cut(r.ErrorURL, "?")
		path += "?" + query
	}
	port := map[string]int{"fe": p.feHTTP, "be": p.beHTTP}[role]
	status, body := p.request(method, port, path)
	_, unknown := p.request(method, port, "/api/no/such/route/at/all")
	return status != http.StatusMethodNotAllowed && (status != http.StatusNotFound || body != unknown)
}

// request is one of root's, without a body.
func (p *player) request(method string, port int, path string, headers ...string) (status int, body string) {
	p.t.Helper()
	r, err := http.NewRequest(method, fmt.Sprintf("http://127.0.0.1:%d%s", port, path), nil)
	must(p.t, err)
	r.SetBasicAuth("root", "")
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	client := http.Client{Timeout: statementTime, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	resp, err := client.Do(r)
	must(p.t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	must(p.t, err)
	return resp.StatusCode, string(text)
}

func chartValues(t *testing.T, src string) (names []string) {
	t.Helper()
	var walk func(path string, values map[string]any)
	walk = func(path string, values map[string]any) {
		for key, v := range values {
			names = append(names, path+key)
			if inner, ok := v.(map[string]any); ok {
				walk(path+key+".", inner)
			}
		}
	}
	var values map[string]any
	must(t, yaml.Unmarshal([]byte(read(t, src, "helm", "dorisgo", "values.yaml")), &values))
	walk("value ", values)
	return names
}

// goNames are the exported declarations, methods and fields of the packages for other programs.
func goNames(t *testing.T, src string) (names []string) {
	t.Helper()
	for _, top := range []string{"client", "conf", "standalone"} {
		must(t, fs.WalkDir(os.DirFS(src), top, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "/internal/") {
				return err
			}
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(src, path), nil, parser.SkipObjectResolution)
			if err == nil {
				names = append(names, exported("go "+filepath.Dir(path)+".", file)...)
			}
			return err
		}))
	}
	return names
}

func exported(prefix string, node ast.Node) (names []string) {
	add := func(prefix string, ids ...*ast.Ident) {
		for _, id := range ids {
			if id.IsExported() {
				names = append(names, prefix+id.Name)
			}
		}
	}
	ast.Inspect(node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Recv == nil {
				add(prefix, n.Name)
			} else if of := strings.TrimPrefix(types.ExprString(n.Recv.List[0].Type), "*"); ast.IsExported(of) {
				add(prefix+of+".", n.Name)
			}
		case *ast.TypeSpec:
			if add(prefix, n.Name); n.Name.IsExported() {
				names = append(names, exported(prefix+n.Name.Name+".", n.Type)...)
			}
		case *ast.ValueSpec:
			add(prefix, n.Names...)
		case *ast.Field:
			add(prefix, n.Names...)
		default:
			return true
		}
		return false
	})
	return names
}
