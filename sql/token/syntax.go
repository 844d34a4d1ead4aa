package token

import (
	"unicode/utf8"

	"dorisgo/doriserr"
)

// maxShown is how many bytes of a token an error text shows.
const maxShown = 64

// SyntaxError is the parse error at t: what was found, what would have been
// right, and where (line from 1, byte of the line from 0). It never shows a password.
func SyntaxError(src []byte, t Token, expecting string) *doriserr.Error {
	line, col := LineColumn(src, t.Pos)
	shown := Shown(src[t.Pos:t.End])
	if t.End > secretPos(src[:min(t.End+1, len(src))], false) {
		shown = "***"
	}
	if t.Kind == Unterminated {
		return doriserr.New(doriserr.Parse, "unterminated text starting with '%s'(line %d, pos %d)",
			shown, line, col)
	}
	if t.Kind == EOF {
		shown = "<EOF>"
	}
	return doriserr.New(doriserr.Parse, "mismatched input '%s' expecting %s(line %d, pos %d)",
		shown, expecting, line, col)
}

// Shown is the start of b that an error text shows: bounded, cut between
// characters.
func Shown(b []byte) string {
	if len(b) <= maxShown {
		return string(b)
	}
	n := maxShown
	for n > maxShown-utf8.UTFMax && !utf8.RuneStart(b[n]) {
		n--
	}
	return string(b[:n]) + "..."
}
