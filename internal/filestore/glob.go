package filestore

import (
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
)

const (
	maxMatches = 100_000
	maxPattern = 1024
	// maxNumbers bounds all ranges of one pattern together.
	maxNumbers = 10_000
)

// Glob returns the sorted names that match a pattern with *, ?, [a-z], [!a-z], {a,b} and
// {1..9}. None of these matches a slash, or a file whose name starts with a dot. A plain
// name is returned as it is, so that reading it needs no right to list.
func Glob(ctx context.Context, s Store, pattern string) ([]string, error) {
	first := strings.IndexAny(pattern, "*?[{")
	if first < 0 {
		return []string{pattern}, nil
	}
	re, ok := compile(pattern)
	if !ok {
		return nil, doriserr.New(doriserr.BadProperty, "invalid file pattern %.200q: close every bracket, keep slashes out of brackets, and use at most %d bytes and %d numbers",
			pattern, maxPattern, maxNumbers)
	}
	var names []string
	depth := strings.Count(pattern, "/")
	for name, err := range s.list(ctx, pattern[:first], depth) {
		if err != nil {
			return nil, err
		}
		if strings.Count(name, "/") != depth || strings.HasPrefix(path.Base(name), ".") || !re.MatchString(name) {
			continue
		}
		if names = append(names, name); len(names) > maxMatches {
			return nil, doriserr.New(doriserr.ExceededLimit, "more than %d files match %s: narrow the pattern", maxMatches, pattern)
		}
	}
	if ctx.Err() != nil { // the list may be incomplete
		return nil, context.Cause(ctx)
	}
	if names == nil {
		return nil, doriserr.New(doriserr.Analysis, "no file matches %s", pattern)
	}
	slices.Sort(names)
	return names, nil
}

// Match reports whether a name, or a part of one between slashes, matches a pattern of Glob.
func Match(pattern, name string) bool {
	re, ok := compile(pattern)
	return pattern == name || ok && re.MatchString(name)
}

var (
	piece       = regexp.MustCompile(`(?s)\[[^]/]+]|\{[^{}/]*}|.`)
	numberRange = regexp.MustCompile(`^(\d{1,9})\.\.(\d{1,9})$`)
	wildcards   = strings.NewReplacer(`\*`, ".*", `\?`, ".")
)

// compile turns a pattern into a regular expression, which matches in linear time.
func compile(pattern string) (*regexp.Regexp, bool) {
	if len(pattern) > maxPattern {
		return nil, false
	}
	var sb strings.Builder
	numbers := 0
	for _, p := range piece.FindAllString(pattern, -1) {
		switch {
		case p == "[" || p == "{":
			return nil, false
		case strings.HasPrefix(p, "[!"), strings.HasPrefix(p, "[^"):
			sb.WriteString("[^" + regexp.QuoteMeta(p[2:len(p)-1]) + "]")
		case p[0] == '[':
			sb.WriteString("[" + regexp.QuoteMeta(p[1:len(p)-1]) + "]")
		case p[0] == '{':
			var choices []string
			for c := range strings.SplitSeq(p[1:len(p)-1], ",") {
				m := numberRange.FindStringSubmatch(c)
				if m == nil {
					choices = append(choices, wildcards.Replace(regexp.QuoteMeta(c)))
					continue
				}
				a, _ := strconv.Atoi(m[1])
				b, _ := strconv.Atoi(m[2])
				for n := min(a, b); n <= max(a, b); n++ {
					if numbers++; numbers > maxNumbers {
						return nil, false
					}
					choices = append(choices, padded(n, m[1]))
				}
			}
			sb.WriteString("(?:" + strings.Join(choices, "|") + ")")
		default:
			sb.WriteString(wildcards.Replace(regexp.QuoteMeta(p)))
		}
	}
	re, err := regexp.Compile("(?s)^" + sb.String() + "$")
	return re, err == nil
}

// padded writes n as wide as the start of its range, if that has leading zeros.
func padded(n int, start string) string {
	if start[0] != '0' {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%0*d", len(start), n)
}
