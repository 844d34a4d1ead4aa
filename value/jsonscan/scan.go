// Package jsonscan checks and measures JSON (RFC 8259) in place, without allocating, and parses
// paths into it. Its functions take a text and an offset, and return the offset behind what they
// have read, or -1 if that is not JSON. They do not check UTF-8.
package jsonscan

import (
	"encoding/binary"
	"math/bits"
)

// IsSpace reports whether c may stand between tokens.
func IsSpace(c byte) bool { return c == ' ' || c == '\n' || c == '\t' || c == '\r' }

// SkipSpace is the offset of the next token from i on, or len(b).
func SkipSpace(b []byte, i int) int {
	for i < len(b) && IsSpace(b[i]) {
		i++
	}
	return i
}

// Next is where the next member or element of a checked value begins, or its closing bracket,
// given the end of the one before.
func Next(b []byte, end int) int {
	i := SkipSpace(b, end)
	if b[i] == ',' {
		return SkipSpace(b, i+1)
	}
	return i
}

// Value measures the value at i, in which arrays and objects may nest so deep. escaped is as for String.
func Value(b []byte, i, depth int) (end int, escaped bool) {
	if i >= len(b) {
		return -1, false
	}
	switch c := b[i]; {
	case c == '"':
		return String(b, i)
	case c == '{' && depth > 0:
		return container(b, i, depth, '}'), false
	case c == '[' && depth > 0:
		return container(b, i, depth, ']'), false
	case c == 't':
		return word(b, i, "true"), false
	case c == 'f':
		return word(b, i, "false"), false
	case c == 'n':
		return word(b, i, "null"), false
	case c == '-' || '0' <= c && c <= '9':
		return number(b, i), false
	}
	return -1, false
}

// Skip finds the end of the value at start by its quotes and brackets alone, and so accepts much that is not JSON.
// It returns start if the value does not end within b.
func Skip(b []byte, start int) int {
	depth := 0
	for i := start; i < len(b); i++ {
		switch b[i] {
		case '"':
			for i++; i < len(b) && b[i] != '"'; i++ {
				if b[i] == '\\' {
					i++
				}
			}
			if depth == 0 && i < len(b) {
				return i + 1
			}
		case '{', '[':
			depth++
		case '}', ']':
			depth--
			if depth <= 0 {
				return i + 1 + depth // a closing bracket of the enclosing value is left unread
			}
		case ',', ' ', '\t', '\n', '\r':
			if depth == 0 {
				return i
			}
		}
	}
	return start
}

func word(b []byte, i int, w string) int {
	if len(b)-i < len(w) || string(b[i:i+len(w)]) != w {
		return -1
	}
	return i + len(w)
}

// String measures the string at i, and reports whether it has backslashes. Half of a surrogate pair
// passes here, and not in Unescape.
func String(b []byte, i int) (end int, escaped bool) {
	for i++; ; {
		i = plainEnd(b, i)
		if i+1 >= len(b) {
			if i < len(b) && b[i] == '"' {
				return i + 1, escaped
			}
			return -1, false
		}
		switch b[i] {
		case '"':
			return i + 1, escaped
		case '\\':
			escaped = true
			switch b[i+1] {
			case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
				i += 2
			case 'u':
				if Hex4(b[i+2:]) < 0 {
					return -1, false
				}
				i += 6
			default:
				return -1, false
			}
		default:
			return -1, false
		}
	}
}

func digits(b []byte, i int) int {
	for i < len(b) && '0' <= b[i] && b[i] <= '9' {
		i++
	}
	return i
}

func number(b []byte, i int) int {
	if b[i] == '-' {
		i++
	}
	end := digits(b, i)
	if end == i || b[i] == '0' && end > i+1 {
		return -1
	}
	if end < len(b) && b[end] == '.' {
		i = end + 1
		if end = digits(b, i); end == i {
			return -1
		}
	}
	if end < len(b) && b[end]|0x20 == 'e' {
		i = end + 1
		if i < len(b) && (b[i] == '+' || b[i] == '-') {
			i++
		}
		if end = digits(b, i); end == i {
			return -1
		}
	}
	return end
}

// Key measures the key at i, up to keyEnd. Its value begins at next, which is -1 if there is no key and colon.
func Key(b []byte, i int) (keyEnd, next int, escaped bool) {
	if i >= len(b) || b[i] != '"' {
		return -1, -1, false
	}
	if keyEnd, escaped = String(b, i); keyEnd < 0 {
		return -1, -1, false
	}
	if i = SkipSpace(b, keyEnd); i >= len(b) || b[i] != ':' {
		return -1, -1, false
	}
	return keyEnd, SkipSpace(b, i+1), escaped
}

// container measures the object or the array that ends with closer.
func container(b []byte, i, depth int, closer byte) int {
	i = SkipSpace(b, i+1)
	if i < len(b) && b[i] == closer {
		return i + 1
	}
	for ; ; i = SkipSpace(b, i+1) {
		if closer == '}' {
			_, i, _ = Key(b, i)
		}
		if i >= 0 {
			i, _ = Value(b, i, depth-1)
		}
		if i < 0 {
			return -1
		}
		i = SkipSpace(b, i)
		switch {
		case i < len(b) && b[i] == closer:
			return i + 1
		case i == len(b) || b[i] != ',':
			return -1
		}
	}
}

const (
	ones    = 0x0101010101010101
	highs   = 0x8080808080808080
	blanks  = ones * ' '
	quotes  = ones * '"'
	slashes = ones * '\\'
)

// plainEnd is the first byte at or after i that ends the plain part of a string:
// a quote, a backslash or a control byte; len(b) if there is none.
func plainEnd(b []byte, i int) int {
	for ; i+8 <= len(b); i += 8 {
		x := binary.LittleEndian.Uint64(b[i:])
		q, s := x^quotes, x^slashes
		// A subtraction that borrows marks bytes above the first hit wrongly, never
		// below it.
		if m := ((x-blanks)&^x | (q-ones)&^q | (s-ones)&^s) & highs; m != 0 {
			return i + bits.TrailingZeros64(m)>>3
		}
	}
	for i < len(b) && b[i] >= ' ' && b[i] != '"' && b[i] != '\\' {
		i++
	}
	return i
}
