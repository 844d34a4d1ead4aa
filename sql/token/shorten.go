package token

import (
	"bytes"
	"slices"
	"unicode/utf8"
)

// keptOfString is how much Shorten keeps of a string that does not fit.
const keptOfString = 128

// Shorten returns at most limit bytes of a statement. Comments, blanks and long strings get at most half of
// that room, so that they cannot push out the statement's words.
func Shorten(sql []byte, noBackslash bool, limit int) []byte {
	if len(sql) <= limit {
		return sql
	}
	text, room := make([]byte, 0, limit+1), limit/2
	for l := (Lexer{Src: sql, NoBackslash: noBackslash}); l.Pos < len(sql) && len(text) < limit; {
		from := l.Pos
		t := l.Next()
		if gap := t.Pos - from; gap > room {
			text, from = append(text, ' '), t.Pos
		} else {
			room -= gap
		}
		piece := sql[from:t.End]
		if excess := t.End - t.Pos - 2*keptOfString; excess > 0 && (t.Kind == String || t.Kind == Quoted || t.Kind == HexString) {
			if excess > room {
				piece = slices.Concat(sql[from:t.Pos], startOfString(sql[t.Pos:t.End]))
			} else {
				room -= excess
			}
		}
		text = append(text, piece[:min(len(piece), limit-len(text))]...)
	}
	return text
}

// startOfString cuts a quoted text, but not within a character or an escape, and closes it again.
func startOfString(text []byte) []byte {
	quote, end := text[len(text)-1], keptOfString
	for end > 2 && (!utf8.RuneStart(text[end]) || text[end-1] == '\\' || text[end-1] == quote) {
		end--
	}
	if end == 2 {
		end = bytes.IndexByte(text, quote) + 1
	}
	return slices.Concat(text[:end], []byte("…"), []byte{quote})
}
