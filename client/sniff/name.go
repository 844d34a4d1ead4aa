package sniff

import (
	"path/filepath"
	"strings"
)

// TableName is the name that a file lends to a table.
func TableName(path string) string {
	stem, _, _ := strings.Cut(filepath.Base(path), ".")
	return strings.Join(strings.FieldsFunc(stem, func(r rune) bool { return strings.ContainsRune(" ()-", r) }), "_")
}
