package jsonscan

import (
	"bytes"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Hex4 is the value of the four hexadecimal digits that b starts with, -1 if there are none.
func Hex4(b []byte) (r rune) {
	if len(b) < 4 {
		return -1
	}
	for _, c := range b[:4] {
		switch {
		case '0' <= c && c <= '9':
			c -= '0'
		case 'a' <= c|0x20 && c|0x20 <= 'f':
			c = c | 0x20 - 'a' + 10
		default:
			return -1
		}
		r = r<<4 | rune(c)
	}
	return r
}

// Escape decodes the escape that b starts with, and returns its length. That is 0 if it is not one, or
// is half of a surrogate pair, which has no UTF-8.
func Escape(b []byte) (r rune, n int) {
	if len(b) < 2 || b[0] != '\\' {
		return 0, 0
	}
	if i := strings.IndexByte(`"\/bfnrt`, b[1]); i >= 0 {
		return rune("\"\\/\b\f\n\r\t"[i]), 2
	}
	r = Hex4(b[2:])
	switch {
	case b[1] != 'u' || r < 0:
		return 0, 0
	case !utf16.IsSurrogate(r):
		return r, 6
	case !bytes.HasPrefix(b[6:], []byte(`\u`)):
		return 0, 0
	}
	if r = utf16.DecodeRune(r, Hex4(b[8:])); r == utf8.RuneError {
		return 0, 0
	}
	return r, 12
}

// Unescape appends the text of a string, given with its quotes. It fails where Escape does.
func Unescape(dst, quoted []byte) (_ []byte, ok bool) {
	for b := quoted[1 : len(quoted)-1]; ; {
		i := bytes.IndexByte(b, '\\')
		if i < 0 {
			return append(dst, b...), true
		}
		r, n := Escape(b[i:])
		if n == 0 {
			return dst, false
		}
		dst, b = utf8.AppendRune(append(dst, b[:i]...), r), b[i+n:]
	}
}

// HasHalfSurrogate reports whether Unescape would fail for a string in a value that was checked.
func HasHalfSurrogate(b []byte) bool {
	for {
		i := bytes.IndexByte(b, '\\')
		if i < 0 {
			return false
		}
		_, n := Escape(b[i:])
		if n == 0 {
			return true
		}
		b = b[i+n:]
	}
}

// ReplaceHalfSurrogates puts the escape of U+FFFD for each half of a surrogate pair, which is what
// JavaScript writes for a text that was cut within an emoji. It returns b itself if there is none.
func ReplaceHalfSurrogates(b []byte) []byte {
	if !HasHalfSurrogate(b) {
		return b
	}
	b = bytes.Clone(b)
	for i := 0; i < len(b); {
		_, n := Escape(b[i:])
		if n == 0 && bytes.HasPrefix(b[i:], []byte(`\u`)) && Hex4(b[i+2:]) >= 0 {
			n = copy(b[i:], `\ufffd`)
		}
		i += max(n, 1)
	}
	return b
}
