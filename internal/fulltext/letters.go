package fulltext

import (
	"unicode"

	"golang.org/x/text/unicode/rangetable"
)

// known are the characters of the version of Unicode that stored filters were made with. Later ones are in no word,
// so that a newer Go changes no text's words, and no index has to be built again.
var known = rangetable.Assigned("15.0.0")

func isKnown(r rune) bool { return r <= unicode.MaxLatin1 || unicode.Is(known, r) }

func isLetterOrNumber(r rune) bool { return (unicode.IsLetter(r) || unicode.IsNumber(r)) && isKnown(r) }

func isMark(r rune) bool { return unicode.IsMark(r) && isKnown(r) }

func toLower(r rune) rune {
	if lower := unicode.ToLower(r); lower != r && isKnown(r) {
		return lower
	}
	return r
}
