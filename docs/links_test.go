package docs

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	fenced  = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	code    = regexp.MustCompile("`[^`\n]*`")
	link    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.*)$`)
	// mention is a page that any file names by its path from the root.
	mention = regexp.MustCompile(`(?:^|[^\w/.-])(?:\.\./)*(docs/[\w/.-]+\.md(?:#[\w-]+)?)`)
	// unlinked is what a heading's anchor leaves out: the targets of its links, and punctuation.
	unlinked = regexp.MustCompile(`\]\([^)]*\)|[^\pL\pN _-]`)
	// searched are the files that may name a page: in comments, messages, alert rules and the chart.
	searched = regexp.MustCompile(`(\.(md|go|proto|ya?ml|tpl|json|txt|sh|js|html|service|conf)|Makefile|Dockerfile)$`)
)

// texts reads the project's files, without what builds and runs leave behind, and without what
// earlier releases wrote.
func texts(t *testing.T, root fs.FS) map[string]string {
	t.Helper()
	skipped := []string{".git", "bin", "dist", "data", "dorisgo-data", "test/e2e/testdata/releases"}
	all := map[string]string{}
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (slices.Contains(skipped, name) || d.Name() == "node_modules"):
			return fs.SkipDir
		case !d.Type().IsRegular() || !searched.MatchString(name) || name == "docs/links_test.go":
			return nil
		}
		text, err := fs.ReadFile(root, name)
		all[name] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// anchors are those that GitHub gives the headings of a page.
func anchors(page string) (all []string) {
	seen := map[string]int{}
	for _, m := range heading.FindAllStringSubmatch(fenced.ReplaceAllString(page, ""), -1) {
		name := strings.ReplaceAll(strings.ToLower(unlinked.ReplaceAllString(m[1], "")), " ", "-")
		if seen[name]++; seen[name] > 1 {
			name = fmt.Sprint(name, "-", seen[name]-1)
		}
		all = append(all, name)
	}
	return all
}

// targets are the places that a file points to, as paths from the root with an optional anchor.
func targets(name, text string) (all []string) {
	if strings.HasSuffix(name, ".md") {
		for _, m := range link.FindAllStringSubmatch(code.ReplaceAllString(fenced.ReplaceAllString(text, ""), ""), -1) {
			switch to := m[1]; {
			case strings.Contains(to, "://"):
			case to[0] == '#':
				all = append(all, name+to)
			default:
				all = append(all, path.Join(path.Dir(name), to))
			}
		}
	}
	if strings.Contains(text, "docs/") {
		for _, m := range mention.FindAllStringSubmatch(text, -1) {
			all = append(all, m[1])
		}
	}
	return all
}

// faults lists the links that lead nowhere, and the pages in docs that no other page links to.
func faults(t *testing.T, root fs.FS) (found []string) {
	t.Helper()
	files := texts(t, root)
	linked := map[string]bool{"docs/README.md": true} // shown with its folder
	for name, text := range files {
		for _, target := range targets(name, text) {
			to, anchor, _ := strings.Cut(target, "#")
			if _, err := fs.Stat(root, to); err != nil {
				found = append(found, name+": there is no "+to)
			} else if anchor != "" && !slices.Contains(anchors(files[to]), anchor) {
				found = append(found, name+": "+to+" has no heading #"+anchor)
			}
			if to != name && strings.HasSuffix(name, ".md") {
				linked[to] = true
			}
		}
	}
	for name := range files {
		if strings.HasPrefix(name, "docs/") && strings.HasSuffix(name, ".md") && !linked[name] && !linked[path.Dir(name)] {
			found = append(found, name+": no page links to it or to its folder")
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

func TestLinks(t *testing.T) {
	for _, fault := range faults(t, os.DirFS("..")) {
		t.Error(fault)
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	root := fstest.MapFS{}
	for name, text := range map[string]string{
		"README.md": "[a](docs/a.md#s3-and-local) [b](docs/a.md#twice-1) [c](docs/a.md#twice-2) [![d](gone.png)](docs/a.md)\n" +
			"`[code](x)` [outside](https://example.com/x)",
		"docs/a.md":      "# `s3()` and local()\n## Twice\n## Twice\n```\n# comment\n[code](y)\n```\n[a](#comment) [b](../README.md) [c](../../up.md)",
		"docs/alone.md":  "# Alone\n[itself](#alone)",
		"main.go":        "// See docs/gone-0.1.md, and docs/alone.md.",
		"chart/rule.yml": `runbook: "docs/a.md#renamed"`,
	} {
		root[name] = &fstest.MapFile{Data: []byte(text)}
	}
	want := []string{
		"README.md: docs/a.md has no heading #twice-2",
		"README.md: there is no gone.png",
		"chart/rule.yml: docs/a.md has no heading #renamed",
		"docs/a.md: docs/a.md has no heading #comment",
		"docs/a.md: there is no ../up.md",
		"docs/alone.md: no page links to it or to its folder",
		"main.go: there is no docs/gone-0.1.md",
	}
	if got := faults(t, root); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
