package sniff

import (
	"path/filepath"
	"strings"
	"unicode"
	"unicode/utf8"

	"dorisgo/value"
)

// maxTableName is the server's limit, in bytes.
const maxTableName = 64

// TableName is the name that a file lends to a table: the words of its own, in a form that
// the server takes. It is empty if there are none.
func TableName(path string) string {
	stem, _, _ := strings.Cut(filepath.Base(path), ".")
	name := strings.Join(strings.FieldsFunc(stem, func(r rune) bool { return r != '_' && !unicode.In(r, unicode.L, unicode.N, unicode.M) }), "_")
	if first, _ := utf8.DecodeRuneInString(name); unicode.In(first, unicode.N, unicode.M) {
		name = "t_" + name
	}
	return string(value.TruncateUTF8([]byte(name), maxTableName))
}
