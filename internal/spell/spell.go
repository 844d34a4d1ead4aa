// Package spell finds the name that a user has probably meant.
package spell

import (
	"strings"

	"github.com/agnivade/levenshtein"
)

// Nearest returns the first of the names that are most like name in any case, or "" if none is like it at all.
func Nearest(name string, names []string) string {
	best, limit := "", max(2, len(name)/3)+1
	for _, other := range names {
		if len(name)-len(other) >= limit { // a client may send a name of megabytes
			continue
		}
		if d := levenshtein.ComputeDistance(strings.ToLower(name), strings.ToLower(other)); d < limit {
			best, limit = other, d
		}
	}
	return best
}

// Suggest returns the end of an error about an unknown name: ": did you mean x?", or "".
func Suggest(name string, names []string) string {
	if near := Nearest(name, names); near != "" {
		return ": did you mean " + near + "?"
	}
	return ""
}
