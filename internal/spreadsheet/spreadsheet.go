// Package spreadsheet keeps the strings of a CSV file from being run as formulas.
package spreadsheet

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Escaping says which strings get an apostrophe in front. It stays if the file is loaded again.
type Escaping uint8

const (
	// None leaves all strings as they are.
	None Escaping = iota
	// Calls escapes those that begin with =, and others only if they could call a function, a program or another
	// sheet. So -5, +49 30 1234 and @ann stay as they are.
	Calls
	// All escapes whatever a spreadsheet might compute.
	All
)

// formulaStarts are the characters with which a spreadsheet begins a formula; East Asian
// versions also take the wide ones.
const formulaStarts = "=+-@＝＋－＠"

// Escape escapes the string in buf[start:]. Spreadsheets may drop blanks, control characters and quotes at the
// start of a field first.
func (e Escaping) Escape(buf []byte, start int) []byte {
	if e == None {
		return buf
	}
	text := bytes.TrimLeftFunc(buf[start:], func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || r == '"' || r == '\ufeff'
	})
	first, _ := utf8.DecodeRune(text)
	if strings.ContainsRune(formulaStarts, first) && (e == All || first == '=' || first == '＝' || bytes.ContainsAny(text, "(|!（")) {
		return slices.Insert(buf, start, '\'')
	}
	return buf
}
