package files

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// formulaStarts are the characters with which a spreadsheet begins a formula; East Asian
// versions also take the wide ones.
const formulaStarts = "=+-@＝＋－＠"

// escapeFormula puts an apostrophe before the text in buf[start:] if a spreadsheet might compute
// it. Spreadsheets may drop blanks, control characters and quotes at the start of a field first.
func escapeFormula(buf []byte, start int) []byte {
	text := bytes.TrimLeftFunc(buf[start:], func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || r == '"' || r == '\ufeff'
	})
	if first, _ := utf8.DecodeRune(text); strings.ContainsRune(formulaStarts, first) {
		return slices.Insert(buf, start, '\'')
	}
	return buf
}
