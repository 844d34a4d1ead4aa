package token

import "slices"

// Expression reads one element of a list and returns its text. It stops before a
// comma, a closing parenthesis or an upper-case word of stops, unless they are nested,
// and at the end of the statement. An incomplete element has no text.
func (l *Lexer) Expression(stops ...string) []byte {
	start := l.Peek().Pos
	for end, depth := start, 0; ; end = l.Next().End {
		t := l.Peek()
		last := t.Kind == EOF || t.Kind == Unterminated || t.Is(l.Src, ';')
		switch {
		case depth == 0 && (last || t.Is(l.Src, ',') || t.Is(l.Src, ')') || slices.ContainsFunc(stops, func(w string) bool { return t.IsWord(l.Src, w) })):
			return l.Src[start:end]
		case last:
			return nil
		case t.Opens(l.Src):
			depth++
		case depth > 0 && t.Closes(l.Src):
			depth--
		}
	}
}
