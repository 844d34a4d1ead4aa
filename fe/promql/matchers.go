package promql

import (
	"errors"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/prometheus/prometheus/model/labels"

	"dorisgo/block"
	"dorisgo/load/prometheus"
)

const (
	// maxNames is the longest list by which the planner still narrows a scan.
	maxNames = 1000
	// maxPatternLength keeps a regular expression far from the limits of the one in SQL. See spelledLength.
	maxPatternLength = 2000
)

// column is the SQL for a label's value.
func (q *querier) column(label string) string {
	if label == nameLabel {
		return "name"
	}
	return "CAST(labels[" + q.literal(strings.ToValidUTF8(label, "\uFFFD")) + "] AS STRING)"
}

// where returns a condition on the table series that holds for all matching series, and perhaps for others.
func (q *querier) where(matchers []*labels.Matcher) (string, error) {
	where := period{prometheus.DayEnd(q.period.start), prometheus.DayEnd(q.period.end)}.condition("day")
	ofName := slices.DeleteFunc(slices.Clone(matchers), func(m *labels.Matcher) bool { return m.Name != nameLabel })
	listed := false
	if len(ofName) > 0 && !slices.ContainsFunc(ofName, func(m *labels.Matcher) bool { return listOf(m) != nil }) {
		names, err := q.findNames(where, ofName)
		switch {
		case errors.Is(err, errEnough):
		case err != nil:
			return "", err
		case len(names) == 0:
			return "FALSE", nil
		default:
			where, listed = where+" AND name IN ("+q.literals(names)+")", true
		}
	}
	for _, m := range matchers {
		switch {
		case m.Matches("") || !utf8.ValidString(m.Value) || listed && m.Name == nameLabel:
		case listOf(m) != nil:
			where += " AND " + q.column(m.Name) + " IN (" + q.literals(listOf(m)) + ")"
		case m.Type == labels.MatchRegexp:
			if pattern, ok := sqlPattern(m.Value); ok {
				where += " AND " + q.column(m.Name) + " REGEXP " + q.literal(pattern)
			}
		}
	}
	return where, nil
}

// listOf returns all values that a matcher matches, or nil if they are not known.
func listOf(m *labels.Matcher) []string {
	switch {
	case m.Type == labels.MatchEqual:
		return []string{m.Value}
	case m.Type == labels.MatchRegexp && len(m.SetMatches()) > 0:
		return m.SetMatches()
	}
	return nil
}

// findNames returns the names of metrics that pass some matchers, or errEnough if there are over maxNames. The table is
// sorted by name, so a backend finds the distinct names without reading each row, as it must for a regular expression.
func (q *querier) findNames(days string, matchers []*labels.Matcher) (names []string, err error) {
	err = q.read("DISTINCT name", prometheus.SeriesTable, days, func(b *block.Block) error {
		for row := range b.Rows() {
			name := string(b.Col(0).Raw(row))
			if !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(name) }) {
				names = append(names, name)
			}
			if len(names) > maxNames {
				return errEnough
			}
		}
		return nil
	})
	return names, err
}

// sqlPattern returns a pattern for REGEXP that matches at least what a pattern of PromQL does. Both have the syntax of RE2.
// Printing the parsed pattern spells out the classes, which depend on the version of Unicode.
func sqlPattern(pattern string) (_ string, ok bool) {
	parsed, err := syntax.Parse(pattern, syntax.Perl|syntax.DotNL)
	if err != nil || spelledLength(parsed) > maxPatternLength || slices.ContainsFunc(parsed.CapNames(), func(name string) bool { return name != "" }) {
		return "", false
	}
	whole := "^(?:" + parsed.String() + ")$"
	if !ignoresCase(parsed) {
		return whole, true
	}
	// Beyond ASCII, Prometheus has its own rules for ignoring case.
	return whole + `|[^\x00-\x7f]`, utf8.RuneCountInString(whole) == len(whole) && !strings.Contains(whole, `\x{`)
}

func ignoresCase(pattern *syntax.Regexp) bool {
	return pattern.Flags&syntax.FoldCase != 0 || slices.ContainsFunc(pattern.Sub, ignoresCase)
}
