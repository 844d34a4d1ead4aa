package insert

import (
	"regexp"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
)

// PartialVariable makes an INSERT a partial update.
const PartialVariable = "enable_unique_key_partial_update"

var (
	partialNames = regexp.MustCompile(`(?i)^partial$|partial.?(upd|col)|unique.?key.*(partial|update)`)
	// partialOptions only say how a partial update runs, in Doris and StarRocks.
	partialOptions = regexp.MustCompile(`(?i)new.?key|^partial_update_mode$`)
)

// SuggestsPartial reports whether the name of a hint or header seems to ask for a partial update.
func SuggestsPartial(name string) bool {
	return partialNames.MatchString(name) && !partialOptions.MatchString(name)
}

// DeclinesPartial reports whether the value of a header or variable asks for no partial update.
func DeclinesPartial(v string) bool {
	return slices.Contains([]string{"", "false", "0", "off", "no", "upsert"}, strings.ToLower(v))
}

// RefuseMisnamedPartial checks the hints of a write that is about to clear the columns that it omits.
// It fails if one seems to ask for a partial update: a warning would come too late.
func RefuseMisnamedPartial(hints []token.Hint) error {
	for _, h := range hints {
		understood := strings.EqualFold(h.Name, PartialVariable) && slices.Contains([]string{"true", "1", "on", "default"}, strings.ToLower(h.Value))
		if h.Variable && (understood || DeclinesPartial(h.Value)) {
			continue
		}
		// The variable ends up in a value if the syntax around it is wrong.
		if SuggestsPartial(h.Name) || strings.Contains(strings.ToLower(h.Value), PartialVariable) {
			return doriserr.New(doriserr.Analysis, "the hint %.64s is not understood, and without it the statement would replace whole rows: use SET_VAR(%s = true)", h.Name, PartialVariable)
		}
	}
	return nil
}
