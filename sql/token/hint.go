package token

import (
	"bytes"
	"iter"
)

var hintStart = []byte("/*+")

// MayHaveHint is a quick test that is false for nearly all statements without a hint.
// It looks for the asterisk, which rows have less often than slashes.
func MayHaveHint(sql []byte) bool {
	i := bytes.IndexByte(sql, '*')
	return i >= 0 && bytes.Contains(sql[max(i-1, 0):], hintStart)
}

// Hint is NAME or NAME(value) in a comment /*+ … */ or, with Variable, one name = value of
// SET_VAR(…). Neither has its quotes.
type Hint struct {
	Name, Value string
	Variable    bool
}

// Hints returns the hints of a statement, wherever they stand, up to a limit.
func Hints(sql []byte, noBackslash bool, limit int) []Hint {
	if !MayHaveHint(sql) {
		return nil
	}
	var hints []Hint
	for c := range Comments(sql, noBackslash) {
		if body, ok := bytes.CutPrefix(sql[c.Pos:c.End], hintStart); ok {
			l := Lexer{Src: bytes.TrimSuffix(body, []byte("*/"))}
			if hints = l.appendHints(hints, limit); !MayHaveHint(sql[c.End:]) { // the rows of an INSERT need no lexer
				break
			}
		}
	}
	return hints
}

func (l *Lexer) appendHints(hints []Hint, limit int) []Hint {
	for t := l.Next(); t.Kind != EOF && len(hints) < limit; t = l.Next() {
		switch {
		case t.Kind != Word:
		case !l.Peek().Is(l.Src, '('):
			hints = append(hints, Hint{Name: bare(l.Src, t, t)})
		case !t.IsWord(l.Src, "SET_VAR"):
			hints = append(hints, Hint{Name: bare(l.Src, t, t), Value: l.arguments()})
		default:
			l.Next()
			for more := true; more && len(hints) < limit; {
				h := Hint{Variable: true}
				if h.Name, h.Value, more = l.assignment(); h.Name != "" {
					hints = append(hints, h)
				}
			}
		}
	}
	return hints
}

// arguments reads a pair of parentheses, and returns what is between them.
func (l *Lexer) arguments() string {
	start := l.Next().End
	for depth := 1; ; {
		t := l.Next()
		if t.Is(l.Src, '(') {
			depth++
		} else if t.Is(l.Src, ')') {
			depth--
		}
		if depth == 0 || t.Kind == EOF {
			return string(bytes.TrimSpace(l.Src[start:t.Pos]))
		}
	}
}

// Comments yields the comments of a text with their delimiters, a line's with its end.
func Comments(sql []byte, noBackslash bool) iter.Seq[Span] {
	return func(yield func(Span) bool) {
		l := Lexer{Src: sql, NoBackslash: noBackslash}
		for {
			p := l.Pos
			t := l.Next()
			for c := range commentsBetween(sql, p, t.Pos) {
				if !yield(c) {
					return
				}
			}
			if t.Kind == EOF {
				return
			}
		}
	}
}

// commentsBetween yields the comments in the gap between two tokens.
func commentsBetween(sql []byte, from, to int) iter.Seq[Span] {
	return func(yield func(Span) bool) {
		for p := from; p < to; {
			start := p
			switch sql[p] {
			case '#', '-':
				p = lineEnd(sql, p)
			case '/':
				p += 4 + bytes.Index(sql[p+2:], []byte("*/"))
			default:
				p++
				continue
			}
			if !yield(Span{start, p}) {
				return
			}
		}
	}
}

// assignment reads an item of SET_VAR and the sign after it; more says that another follows. A value ends
// before the next "name =", so it may be a list. The value of an item without one is the item itself:
// whoever knows the name will refuse that.
func (l *Lexer) assignment() (name, value string, more bool) {
	src := l.Src
	ends := func(t Token) bool { return t.Kind == EOF || t.Is(src, ')') }
	t := l.Next()
	if ends(t) {
		return "", "", false
	}
	name = bare(src, t, t)
	first, last := t, t
	if t = l.Next(); t.Is(src, '=') {
		if t = l.Next(); !ends(t) {
			first = t
		}
	}
	for ; !ends(t); last, t = t, l.Next() {
		if ahead := *l; t.Is(src, ',') && ahead.Next().Kind != Integer && ahead.Next().Is(src, '=') {
			return name, bare(src, first, last), true
		}
		if t != first && t.Kind == Word && l.Peek().Is(src, '=') { // Doris needs no comma
			l.Pos = t.Pos
			return name, bare(src, first, last), true
		}
	}
	return name, bare(src, first, last), false
}

// bare is the text from first through last, without its quotes if it is one token.
func bare(src []byte, first, last Token) string {
	if first == last && (first.Kind == String || first.Kind == Quoted) {
		return string(src[first.Pos+1 : first.End-1])
	}
	return string(src[first.Pos:max(first.Pos, last.End)])
}
