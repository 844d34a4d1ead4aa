package value

import (
	"bytes"
	"unicode/utf8"

	"dorisgo/value/jsonscan"
)

// Entries walks over the top level of the text of an ARRAY, a MAP or a STRUCT. It yields
// tokens: null, a bare or a quoted text, or a nested value, as they are written.
type Entries struct {
	// Key and Value are the tokens of the current entry. Key is nil if it has none.
	Key, Value []byte

	rest []byte
	kind Kind
	more bool
	bad  bool
}

// NewEntries starts before the first entry. The tokens alias text.
func NewEntries(k Kind, text []byte) Entries {
	ends := "{}"
	if k == Array {
		ends = "[]"
	}
	text = trimBlanks(text)
	if len(text) < 2 || text[0] != ends[0] || text[len(text)-1] != ends[1] {
		return Entries{bad: true}
	}
	rest := trimBlanks(text[1 : len(text)-1])
	return Entries{rest: rest, kind: k, more: len(rest) > 0}
}

// Malformed reports whether Next has stopped at something that is not an entry.
func (e *Entries) Malformed() bool { return e.bad }

// Next moves to the next entry, and reports whether there is one.
func (e *Entries) Next() bool {
	if !e.more {
		return false
	}
	// This runs for each member of each row, so it works with offsets, and stores its slices once.
	b := e.rest
	start := skipBlanks(b, 0)
	// A field without a name may be a bare time, whose colons mean something else.
	keyed := e.kind == Map || e.kind == Struct && start < len(b) && b[start]-'0' > 9 && b[start] != '-'
	end, next := tokenEnd(b, start, keyed)
	var key []byte
	if keyed && end > start && next < len(b) && b[next] == ':' {
		key = b[start:end]
		start = skipBlanks(b, next+1)
		end, next = tokenEnd(b, start, false)
	}
	last := next == len(b)
	e.Key = key
	e.Value = b[start:end]
	e.rest = b[min(next+1, len(b)):]
	e.bad = end == start || !last && b[next] != ',' || e.kind == Map && key == nil
	e.more = !last && !e.bad
	return !e.bad
}

func skipBlanks(b []byte, i int) int {
	for i < len(b) && b[i] <= ' ' && isBlank(b[i]) {
		i++
	}
	return i
}

// endsBareToken marks the punctuation. Only in a key is a colon such.
var endsBareToken = [256]bool{',': true, ':': true, '[': true, ']': true, '{': true, '}': true}

// tokenEnd finds the end of the token at start, and what follows it. A malformed token is empty, or is followed by no comma.
func tokenEnd(b []byte, start int, key bool) (end, next int) {
	switch {
	case start == len(b):
		return start, start
	case isQuote(b[start]):
		end = start + quotedEnd(b[start:])
	case b[start] == '[' || b[start] == '{':
		end = start + nestedEnd(b[start:])
	default:
		for next = start; next < len(b) && (!endsBareToken[b[next]] || b[next] == ':' && !key); {
			next++
		}
		for end = next; end > start && b[end-1] <= ' ' && isBlank(b[end-1]); {
			end--
		}
		return end, next
	}
	return end, skipBlanks(b, end)
}

func isQuote(c byte) bool { return c == '"' || c == '\'' }

// quotedEnd is the length of the quoted text that b starts with, 0 if it never ends.
func quotedEnd(b []byte) int {
	quote := b[0]
	for i := 1; i < len(b); i++ {
		switch b[i] {
		case '\\':
			i++
		case quote:
			return i + 1
		}
	}
	return 0
}

// nestedEnd is the length of the brackets or braces that b starts with, 0 if they never end.
func nestedEnd(b []byte) int {
	depth, last := 0, byte(0)
	for i := 0; i < len(b); i++ {
		switch c := b[i]; {
		case isBlank(c):
			continue
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			if depth--; depth == 0 {
				return i + 1
			}
		case isQuote(c) && (last == '[' || last == '{' || last == ',' || last == ':'):
			n := quotedEnd(b[i:])
			if n == 0 {
				return 0
			}
			i += n - 1
		}
		last = b[i]
	}
	return 0
}

// IsNullToken reports whether a token stands for NULL: null, or \N as in CSV.
func IsNullToken(token []byte) bool { return equalFold(token, "null") || string(token) == `\N` }

// Unquote is the text that a token stands for, which may alias it. Escapes are JSON's and
// \'. Any other backslash is part of the text, and half a surrogate pair gives invalid UTF-8.
func Unquote(token []byte) []byte {
	if len(token) < 2 || !isQuote(token[0]) {
		return token
	}
	b := token[1 : len(token)-1]
	if bytes.IndexByte(b, '\\') < 0 {
		return b
	}
	out := make([]byte, 0, len(b))
	for len(b) > 0 {
		n := 1
		switch {
		case b[0] != '\\' || len(b) == 1:
			out = append(out, b[0])
		case b[1] == 'u' && jsonscan.Hex4(b[2:]) >= 0:
			if r, size := jsonscan.Escape(b); size > 0 {
				out, n = utf8.AppendRune(out, r), size
			} else {
				out, n = append(out, 0xff), 6
			}
		case bytes.IndexByte(escapeLetters, b[1]) >= 0:
			out, n = append(out, escapedBytes[bytes.IndexByte(escapeLetters, b[1])]), 2
		default:
			out = append(out, '\\')
		}
		b = b[n:]
	}
	return out
}

// The bytes that have an escape of one letter, and these letters.
var escapedBytes, escapeLetters = []byte("\"\\\n\r\t\b\f/'"), []byte(`"\nrtbf/'`)

// AppendQuoted appends the token of a text: a JSON string with no more escapes than it needs.
func AppendQuoted(dst, text []byte) []byte {
	const digits = "0123456789abcdef"
	dst = append(dst, '"')
	for _, c := range text {
		if c >= ' ' && c != '"' && c != '\\' {
			dst = append(dst, c)
		} else if i := bytes.IndexByte(escapedBytes, c); i >= 0 {
			dst = append(dst, '\\', escapeLetters[i])
		} else {
			dst = append(dst, '\\', 'u', '0', '0', digits[c>>4], digits[c&15])
		}
	}
	return append(dst, '"')
}
