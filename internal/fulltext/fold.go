package fulltext

import "bytes"

// folds are letters in lower case that share their capitals with another spelling, which has as many
// bytes: ΟΔΟΣ is οδος, STRASSE is straße, and the sign for micro is a mu. Searches compare words after
// folding. Files have filters of unfolded words, so those are asked for each spelling, and that rules
// out twins of frequent letters, such as the long s.
var folds = []struct{ from, to []byte }{
	{[]byte("ς"), []byte("σ")}, {[]byte("ß"), []byte("ss")}, {[]byte("\u00b5"), []byte("\u03bc")},
}

// folds reports whether the analyzer's searches compare folded words.
func (a Analyzer) folds() bool { return a.Parser == Unicode && !a.KeepCase }

// fold changes a text in place. No word begins or ends elsewhere than before.
func fold(text []byte) {
	for _, f := range folds {
		for rest := text; ; {
			at := bytes.Index(rest, f.from)
			if at < 0 {
				break
			}
			rest = rest[at+copy(rest[at:], f.to):]
		}
	}
}

// maxSpellings bounds those of a word that a filter is asked for.
const maxSpellings = 32

// spellings are all words that fold to one, nil if they are too many.
func spellings(word []byte) [][]byte {
	all := [][]byte{word}
	for at := range word {
		for _, f := range folds {
			for _, known := range all {
				if bytes.HasPrefix(known[at:], f.to) {
					other := bytes.Clone(known)
					copy(other[at:], f.from)
					all = append(all, other)
				}
			}
		}
		if len(all) > maxSpellings {
			return nil
		}
	}
	return all
}
