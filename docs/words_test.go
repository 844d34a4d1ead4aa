package docs

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// unusualWords have a term that the field uses instead.
var unusualWords = map[string]string{
	`sick`:                      "unhealthy",
	`go(es|ing)? round`:         "route around",
	`mend(s|ed|ing)?`:           "fix",
	`cure[sd]?`:                 "fix",
	`texts`:                     "strings",
	`(an empty|a longer) text`:  "string",
	`give up a (lost )?backend`: "remove it for good",
	`bound in bytes`:            "size limit",
	`blanks`:                    "spaces",
	`no database for`:           "not a database for",
	`bound on the age`:          "retention by age",
	`(on|by) every ways? in`:    "all writes",
}

// notProse is what keeps its spelling: the targets of links, old anchors and indented commands.
var notProse = regexp.MustCompile(`(?m)\]\([^)]*\)|<a id="[^"]*">|^    .*`)

func TestPagesUseTheUsualWords(t *testing.T) {
	for name, page := range texts(t, os.DirFS("..")) {
		if !strings.HasSuffix(name, ".md") || strings.Contains(name, "testdata/") {
			continue
		}
		for _, other := range []*regexp.Regexp{fenced, code, notProse} {
			page = other.ReplaceAllString(page, "")
		}
		for pattern, usual := range unusualWords {
			if found := regexp.MustCompile(`(?i)\b` + pattern + `\b`).FindString(page); found != "" {
				t.Errorf("%s has %q; write %q", name, found, usual)
			}
		}
	}
}
