package token

import (
	"bytes"
	"iter"
)

var hintStart = []byte("/*+")

// MayHaveHint is a quick test that is false for nearly all statements without a hint.
func MayHaveHint(sql []byte) bool { return bytes.Contains(sql, hintStart) }

// SetVars yields the names and values of a statement's hints /*+ SET_VAR(name = value, …) */,
// without their quotes. A value ends before the next "name =", so it may be a list. The value
// of an item without one is the item itself: whoever knows the name will refuse that.
func SetVars(sql []byte, noBackslash bool) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for c := range Comments(sql, noBackslash) {
			hint, ok := bytes.CutPrefix(sql[c.Pos:c.End], hintStart)
			if !ok {
				continue
			}
			hint = bytes.TrimSuffix(hint, []byte("*/"))
			l := Lexer{Src: hint}
			for t := l.Next(); t.Kind != EOF; t = l.Next() {
				if !t.IsWord(hint, "SET_VAR") || !l.Next().Is(hint, '(') {
					continue
				}
				for more := true; more; {
					var name, value string
					if name, value, more = l.assignment(); name != "" && !yield(name, value) {
						return
					}
				}
			}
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
			for p < t.Pos { // blanks and whole comments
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
			if t.Kind == EOF {
				return
			}
		}
	}
}

// assignment reads an item of SET_VAR and the sign after it; more says that another follows.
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
