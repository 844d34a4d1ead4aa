package sniff

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

var numbers = &spelling{
	choices: []string{".", ","}, read: readNumber, flag: "--decimal",
	words: []string{"numbers with a decimal point", "numbers with a decimal comma"},
}

// readNumber spells a number as SQL does, given its decimal mark. It may have separators of
// thousands, a currency's sign, and its minus in any of the ways of spreadsheets.
func readNumber(s, mark string) (string, bool) {
	s = strings.TrimSpace(s)
	negative := len(s) > 2 && s[0] == '(' && s[len(s)-1] == ')'
	if negative {
		s = s[1 : len(s)-1]
	}
	s, _ = cutCurrency(s)
	for _, minus := range []string{"-", "−", "–"} {
		if rest, ok := strings.CutPrefix(s, minus); ok && !negative {
			s, negative = rest, true
		} else if rest, ok := strings.CutSuffix(s, minus); ok && !negative {
			s, negative = rest, true
		}
	}
	if !negative {
		s = strings.TrimPrefix(s, "+")
	}
	exponent := ""
	if i := strings.IndexAny(s, "eE"); i >= 0 {
		if s, exponent = s[:i], s[i:]; !isDigits(strings.TrimPrefix(strings.TrimPrefix(exponent[1:], "+"), "-")) {
			return "", false
		}
	}
	whole, part, marked := strings.Cut(s, mark)
	digits, ok := ungroup(whole)
	if !ok && (whole != "" || part == "") || part != "" && !isDigits(part) {
		return "", false
	}
	if negative {
		digits = "-" + digits
	}
	if marked {
		digits += "." + part
	}
	return digits + exponent, true
}

// ungroup removes the separators of thousands, which may also be India's: 12,34,567.
func ungroup(s string) (string, bool) {
	i := strings.IndexFunc(s, func(r rune) bool { return r < '0' || r > '9' })
	if i < 0 {
		return s, s != ""
	}
	sep, _ := utf8.DecodeRuneInString(s[i:])
	if i == 0 || i > 3 || s[0] == '0' || !strings.ContainsRune(",. '’\u00a0\u202f\u2009", sep) {
		return "", false
	}
	groups := strings.Split(s, string(sep))
	for k, g := range groups[1:] {
		if indian := sep == ',' && len(g) == 2 && k+2 < len(groups); !isDigits(g) || len(g) != 3 && !indian {
			return "", false
		}
	}
	return strings.Join(groups, ""), true
}

// cutCurrency takes the sign of a currency from before or behind a number.
func cutCurrency(s string) (number string, sign rune) {
	i := strings.IndexFunc(s, func(r rune) bool { return r == '$' || r >= utf8.RuneSelf && unicode.Is(unicode.Sc, r) })
	if i < 0 {
		return s, 0
	}
	sign, n := utf8.DecodeRuneInString(s[i:])
	before, after := strings.TrimSpace(s[:i]), strings.TrimSpace(s[i+n:])
	if strings.ContainsAny(before, "0123456789") && after != "" {
		return s, sign
	}
	return before + after, sign
}

func isDigits(s string) bool {
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' {
			return false
		}
	}
	return s != ""
}
