package token

import "bytes"

// Span is a piece of a text: text[Pos:End].
type Span struct{ Pos, End int }

// Index is the position of the first semicolon, question mark or dash, whichever sign is, outside of
// quotes and comments at or after pos; -1 if there is none. An unterminated quote or comment hides the rest.
// It looks only at quotes and comments, since it runs over the rows of large INSERTs.
func Index(sql []byte, pos int, sign byte, noBackslash bool) int {
	if bytes.IndexByte(sql[pos:], sign) < 0 {
		return -1
	}
	l := Lexer{Src: sql, Pos: pos, NoBackslash: noBackslash}
	for p := pos; p < len(sql); p++ {
		switch c := sql[p]; {
		case !notable[c]:
		case c == sign:
			return p
		case c != '\'' && c != '"' && c != '`':
			end, closed := SkipBlank(sql, p)
			if !closed {
				return -1
			}
			if end > p {
				l.Pos, p = end, end-1
			}
		case p == 0 || sql[p-1]|0x20 != 'x' && sql[p-1] != '@':
			if l.Pos = StringEnd(sql, p, noBackslash || c == '`'); l.Pos < 0 {
				return -1
			}
			p = l.Pos - 1
		default:
			// The quote may belong to x'…' or @'…', which have no escapes.
			start := p
			for start > l.Pos && sql[start-1] != ',' && sql[start-1] != ' ' && sql[start-1] != '(' {
				start--
			}
			for l.Pos = start; l.Pos <= p; {
				l.Next()
			}
			p = l.Pos - 1
		}
	}
	return -1
}

// notable are the bytes that Index looks for, and those that may begin to hide them.
var notable = [256]bool{';': true, '?': true, '\'': true, '"': true, '`': true, '#': true, '-': true, '/': true}

// OnlyBlank reports whether a text has no token but semicolons, as what may
// follow the one statement of a packet.
func OnlyBlank(sql []byte) bool { return Classify(sql) == Empty }

// Params counts the question marks outside quotes and comments: the number of
// parameters of a statement to be prepared.
func Params(sql []byte, noBackslash bool) (n int) {
	for p := Index(sql, 0, '?', noBackslash); p >= 0; p = Index(sql, p+1, '?', noBackslash) {
		n++
	}
	return n
}
