package lint

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// repository is the tree of sources, for paths as the docs write them.
var repository = os.DirFS("../..")

// sources lists the project's files with one of some extensions. It skips bin, which has other
// makers' code and changes while make lint runs.
func sources(t *testing.T, extensions ...string) (files []string) {
	t.Helper()
	err := fs.WalkDir(repository, ".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (file == "bin" || file == ".git"):
			return fs.SkipDir
		case !d.IsDir() && slices.Contains(extensions, path.Ext(file)):
			files = append(files, file)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// protocolRules maps the name of each rule of the protocol, which is its heading's anchor, to its text.
func protocolRules(t *testing.T) map[string]string {
	t.Helper()
	pages, err := fs.Glob(repository, "docs/internals/protocol/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("found no page of the protocol: %v", err)
	}
	rules := map[string]string{}
	for _, page := range pages {
		for _, section := range strings.Split(read(t, page), "\n### ")[1:] {
			heading, text, _ := strings.Cut(section, "\n")
			name := strings.ReplaceAll(strings.ToLower(heading), " ", "-")
			if _, taken := rules[name]; taken {
				t.Errorf("%s: another rule is called %s already", page, name)
			}
			rules[name] = text
		}
	}
	return rules
}

func hasTest(t *testing.T, pkg, name string) bool {
	t.Helper()
	files, err := fs.Glob(repository, path.Join(pkg, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if strings.Contains(read(t, file), "\nfunc "+name+"(") {
			return true
		}
	}
	return false
}

func TestEveryRuleHasAReasonAndATest(t *testing.T) {
	for name, text := range protocolRules(t) {
		tests := found("`([\\w/]+\\.Test\\w+)`", text)
		if !strings.Contains(text, "*Why:*") || len(tests) == 0 {
			t.Errorf("rule %s of docs/internals/protocol needs a reason and a test", name)
		}
		for _, test := range tests {
			if pkg, fn, _ := strings.Cut(test, "."); !hasTest(t, pkg, fn) {
				t.Errorf("rule %s of docs/internals/protocol names %s, which does not exist", name, test)
			}
		}
	}
}

// A label that begins with a hyphenated name belongs to the rule of that name, by which
// make mutations RULE= selects it. Other labels begin with a topic.
func TestMutationsNameRules(t *testing.T) {
	rules := protocolRules(t)
	for _, m := range allMutations() {
		for _, name := range found(`^(\w+(?:-\w+)+):`, m.rule) {
			if rules[name] == "" {
				t.Errorf("mutation %q: docs/internals/protocol has no rule %s", m.rule, name)
			}
		}
	}
}

var (
	numberedRule = regexp.MustCompile(`(?://|#) .*(?:(?:\(|, |[Ss]cenarios? )H\d+[).,:]|(?:\(|, )rules? \d+[).,;])`)
	citedPage    = regexp.MustCompile(`(docs/(?:internals|format|protocol)[\w/-]*(?:\.md)?)(?:#([\w-]+))?`)
)

// A comment gives its reason in place. It may also point to a page or to a rule's name, but not
// to a rule's number, which tells the reader nothing.
func TestSourcesCiteWhatExists(t *testing.T) {
	rules := protocolRules(t)
	for _, file := range sources(t, ".go", ".proto", ".sh") {
		source := read(t, file)
		for _, comment := range numberedRule.FindAllString(source, -1) {
			t.Errorf("%s cites a number; give the reason or the rule's name: %s", file, comment)
		}
		for _, c := range citedPage.FindAllStringSubmatch(source, -1) {
			page, anchor := path.Clean(c[1]), c[2]
			_, err := fs.Stat(repository, page)
			if err != nil || path.Base(path.Dir(page)) == "protocol" && anchor != "" && rules[anchor] == "" {
				t.Errorf("%s cites %s, which does not exist", file, c[0])
			}
		}
	}
}
