package token

import (
	"bytes"
	"slices"
)

// Kind is the sort of a token.
type Kind uint8

// The kinds of tokens.
const (
	// EOF is the end of the text; its Pos is the length of the text.
	EOF Kind = iota
	// Word is a bare keyword or name.
	Word
	// Quoted is a name in back quotes.
	Quoted
	// String is text in single or double quotes.
	String
	// Integer is a run of digits.
	Integer
	// Number is a number with a point or an exponent.
	Number
	// HexNumber is 0x1F; HexString is x'1F'.
	HexNumber
	HexString
	// UserVar is @name, SysVar is @@name (without scope or dots).
	UserVar
	SysVar
	// Param is a question mark.
	Param
	// Punct is one sign: any other byte. Operators of two signs come as two.
	Punct
	// Unterminated is a quote or comment that never ends.
	Unterminated
)

// Token is a piece of a text: text[Pos:End].
type Token struct {
	Kind     Kind
	Pos, End int
}

// Is reports whether the token is the sign c.
func (t Token) Is(src []byte, c byte) bool { return t.Kind == Punct && src[t.Pos] == c }

// IsWord reports whether the token is the bare word, given in upper case
// ASCII, in any case.
func (t Token) IsWord(src []byte, upper string) bool {
	return t.Kind == Word && EqualFold(src[t.Pos:t.End], upper)
}

// IsNumber reports whether the token is an Integer or a Number.
func (t Token) IsNumber() bool { return t.Kind == Integer || t.Kind == Number }

func (t Token) isAny(src []byte, words ...string) bool {
	return t.Kind == Word && slices.ContainsFunc(words, func(w string) bool { return t.IsWord(src, w) })
}

// EqualFold reports whether b is the ASCII text upper in any case. Keywords know no Unicode folding,
// which the equal lengths rule out: what folds to an ASCII letter has several bytes.
func EqualFold(b []byte, upper string) bool {
	return len(b) == len(upper) && bytes.EqualFold(b, []byte(upper))
}

// LineColumn is the line of a position, from 1, and its byte offset in that
// line, from 0, as error texts give it.
func LineColumn(src []byte, pos int) (line, col int) {
	before := src[:min(pos, len(src))]
	return 1 + bytes.Count(before, []byte("\n")), len(before) - 1 - bytes.LastIndexByte(before, '\n')
}

// Opens reports whether the token is an opening parenthesis, bracket or brace.
func (t Token) Opens(src []byte) bool { return t.Is(src, '(') || t.Is(src, '[') || t.Is(src, '{') }

// Closes reports whether the token is a closing parenthesis, bracket or brace.
func (t Token) Closes(src []byte) bool { return t.Is(src, ')') || t.Is(src, ']') || t.Is(src, '}') }
