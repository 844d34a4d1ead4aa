// Package inverted reads the inverted indexes of a table. The catalog has their properties as the
// text that SHOW CREATE TABLE prints.
package inverted

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"dorisgo/internal/fulltext"
	"dorisgo/meta"
	"dorisgo/sql/token"
	"dorisgo/value"
)

const using = "INVERTED"

// Is reports whether an index is an inverted one.
func Is(x *meta.Index) bool { return x.IsSearch() && strings.HasPrefix(x.Detail, using) }

// Analyzer is that of an inverted index. Any properties are stored, so it may be an error.
func Analyzer(x *meta.Index) (fulltext.Analyzer, error) {
	return ParseProperties(Properties(x))
}

// Properties is the list of an inverted index.
func Properties(x *meta.Index) string {
	return strings.TrimSuffix(strings.TrimPrefix(x.Detail[len(using):], " PROPERTIES("), ")")
}

// ParseProperties reads a list such as "parser" = "english", "lower_case" = "false".
func ParseProperties(text string) (fulltext.Analyzer, error) {
	props, ok := readList(text)
	if !ok {
		return fulltext.Analyzer{}, errors.New(`the properties are unreadable: write them as in '"parser" = "english", "lower_case" = "false"'`)
	}
	return fulltext.NewAnalyzer(props)
}

// Doubt is the warning about a list with a property that has no effect, "" if there is none.
func Doubt(text string) string {
	props, _ := readList(text) // ParseProperties tells of that
	return fulltext.Doubt(props)
}

func readList(text string) (props map[string]string, ok bool) {
	l, ok := token.Lexer{Src: []byte(text)}, true
	word := func() string {
		t := l.Next()
		if t.Kind == token.String {
			return string(token.Unquote(nil, l.Src[t.Pos:t.End], false))
		}
		ok = ok && t.Kind == token.Word
		return text[t.Pos:t.End]
	}
	props = map[string]string{}
	for ok && l.Peek().Kind != token.EOF {
		key := strings.ToLower(word())
		ok = l.Next().Is(l.Src, '=') && ok
		props[key] = word()
		end := l.Next()
		ok = ok && (end.Kind == token.EOF || end.Is(l.Src, ','))
	}
	return props, ok
}

// On returns the index by which a column is searched, nil if it has none. Of several it is the
// first that splits texts, or else the first.
func On(t *meta.Table, column string) (found *meta.Index) {
	for i := range t.Indexes {
		x := &t.Indexes[i]
		if !Is(x) || !strings.EqualFold(x.Columns[0], column) {
			continue
		}
		a, err := Analyzer(x)
		if err == nil && a.Parser != fulltext.None {
			return x
		}
		if found == nil || err != nil {
			found = x
		}
	}
	return found
}

// WhyNotBuilt is the warning about an index for which files get no word filters, "" if they do.
func WhyNotBuilt(t *meta.Table, x *meta.Index) string {
	if _, ok := field(t, x); ok {
		return ""
	}
	if Is(x) {
		if _, err := Analyzer(x); err != nil {
			return fmt.Sprintf("index '%s' is not built, and MATCH cannot use it: %v", x.Name, err)
		}
	}
	return fmt.Sprintf("index '%s' is not built, and queries scan the column: only INVERTED indexes on texts of DUPLICATE and UNIQUE tables are", x.Name)
}

// field names the word filters of an index, if it has any. Rows that are yet to be aggregated
// cannot be skipped.
func field(t *meta.Table, x *meta.Index) (fulltext.Field, bool) {
	if !Is(x) || t.Keys == meta.AggregateKeys {
		return fulltext.Field{}, false
	}
	i := t.ColumnByName(x.Columns[0])
	a, err := Analyzer(x)
	if i < 0 || err != nil {
		return fulltext.Field{}, false
	}
	c := &t.Columns[i]
	return fulltext.Field{Column: c.UniqueID, Analyzer: a}, c.Type.Kind == value.Char || c.Type.Kind == value.VarChar || c.Type.Kind == value.String
}

// Fields names the word filters of a table's files.
func Fields(t *meta.Table) (fields []fulltext.Field) {
	for i := range t.Indexes {
		if f, ok := field(t, &t.Indexes[i]); ok && !slices.Contains(fields, f) {
			fields = append(fields, f)
		}
	}
	return fields
}
