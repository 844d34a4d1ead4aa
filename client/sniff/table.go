package sniff

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"dorisgo/client/streamload"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/value"
)

// kind is what a column's values have to be, as far as their spelling matters.
type kind uint8

const (
	anyText kind = iota
	integer
	fraction
	moment
	boolean
	// undecided is that of a column that is yet to be made.
	undecided
)

// kindOf reads a type as DESCRIBE or the route _schema spells it.
func kindOf(typ string) kind {
	name := strings.ToLower(typ)
	if i := strings.IndexAny(name, "(< "); i >= 0 {
		name = name[:i]
	}
	switch {
	case strings.HasSuffix(name, "int"):
		return integer
	case name == "float", name == "double", strings.HasPrefix(name, "decimal"):
		return fraction
	case strings.HasPrefix(name, "date"), strings.HasPrefix(name, "timestamp"):
		return moment
	case name == "boolean":
		return boolean
	}
	return anyText
}

// fits reports whether a text may be a value of the kind, in some spelling.
func (k kind) fits(text string) bool {
	switch k {
	case integer, fraction:
		return numbers.reads(text)
	case moment:
		_, err := value.ParseDate([]byte(text))
		return err == nil || dates.reads(text)
	case boolean:
		_, err := value.ParseBool([]byte(text))
		return err == nil
	}
	return true
}

// takes reports whether the server reads a text as a value of the kind, or as none.
func (k kind) takes(text string) bool {
	var err error
	switch text = strings.TrimSpace(text); {
	case text == "":
	case k == integer, k == fraction:
		_, err = strconv.ParseFloat(text, 64)
	case k == moment:
		_, err = value.ParseDateTime([]byte(text), value.MaxDateTimeScale, time.UTC)
	case k == boolean:
		_, err = value.ParseBool([]byte(text))
	}
	return err == nil
}

// kindOfText is that of a column of such texts: fraction for any number.
func kindOfText(text string) kind {
	switch text = strings.TrimSpace(text); {
	case strings.EqualFold(text, "true"), strings.EqualFold(text, "false"):
		return boolean
	case !strings.ContainsAny(text, "0123456789"):
	case numbers.reads(text):
		return fraction
	case dates.reads(text):
		return moment
	}
	return anyText
}

// isNull reports whether people write a text for "no value".
func isNull(text string) bool {
	text = strings.TrimSpace(text)
	return len(text) <= 4 && slices.Contains([]string{"", `\n`, "null", "na", "n/a", "#n/a", "none", "nan", "-"}, strings.ToLower(text)) ||
		strings.HasPrefix(text, "#") && slices.Contains([]string{"#DIV/0!", "#VALUE!", "#REF!", "#NAME?", "#NUM!", "#NULL!"}, text)
}

// column is a name that a field of a file can have in a load.
type column struct {
	name string
	kind kind
	// document says that it takes any JSON.
	document bool
}

// table is where a file goes, as the headers let it be seen.
type table struct {
	// sources are the fields of a row without a header line; nil if they are not known.
	sources []column
	// known are the names that a header line may have.
	known []column
	// named says that the header columns names the sources; fresh that the table is yet to be made.
	named, fresh bool
	// folders are those of the file's path.
	folders []folder
	// folded are the known columns by their names in lower case, and spelled by their names as
	// they are. There Id_2 is also found as Id, if another column is id.
	folded, spelled map[string]*column
}

// index fills folded and spelled.
func (t *table) index() *table {
	t.folded, t.spelled = map[string]*column{}, map[string]*column{}
	for i := range t.known {
		c := &t.known[i]
		t.folded[strings.ToLower(c.name)], t.spelled[c.name] = c, c
	}
	for i := range t.known {
		base, n := numbered(t.known[i].name)
		if twin := t.folded[strings.ToLower(base)]; n < 2 || twin == nil || twin.name == base {
			continue
		}
		if _, last := numbered(cmp.Or(t.spelled[base], &column{}).name); n > last {
			t.spelled[base] = &t.known[i]
		}
	}
	return t
}

func newTable(columns []streamload.Column, headers map[string]string) (*table, error) {
	var names []string
	var derived []load.Derived
	if text := headers["columns"]; text != "" {
		var err error
		if names, derived, err = load.ParseColumns(text); err != nil {
			return nil, err
		}
	}
	// An expression gets a field's text as it is written.
	expressions := headers["delete"]
	for _, d := range derived {
		expressions += " " + d.Column + " " + d.Expr
	}
	t := &table{named: names != nil}
	for _, c := range columns {
		k := kindOf(c.Type)
		if mentions(expressions, c.Name) {
			k = anyText
		}
		t.known = append(t.known, column{c.Name, k, strings.EqualFold(c.Type, "variant") || strings.EqualFold(c.Type, "json")})
	}
	if !t.named {
		t.sources = slices.Clone(t.known)
	}
	if t.sources != nil || t.named {
		names = append(names, strings.FieldsFunc(headers["hidden_columns"], func(r rune) bool { return r == ',' || r == ' ' })...)
		t.known = append(t.known, column{name: meta.DeleteSignColumn}, column{name: meta.SequenceColumn})
	}
	for _, name := range names {
		same := func(c column) bool { return strings.EqualFold(c.name, name) }
		if !slices.ContainsFunc(t.known, same) {
			t.known = append(t.known, column{name: name})
		}
		if !slices.ContainsFunc(t.sources, same) {
			t.sources = append(t.sources, t.known[slices.IndexFunc(t.known, same)])
		}
	}
	return t.index(), nil
}

// tooWide reports whether a record has more fields than any table could take.
func (t *table) tooWide(r record) bool { return len(r.cells) > max(maxKeys, len(t.sources)+1) }

// mentions reports whether a name is a word of some expressions.
func mentions(expressions, name string) bool {
	words := strings.FieldsFunc(expressions, func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return strings.Contains(expressions, "`"+name+"`") || slices.ContainsFunc(words, func(w string) bool { return strings.EqualFold(w, name) })
}

// match finds the column of each name, nil for none: by the name as it is, in any case, or else by its
// letters and digits alone, so that "First Name" is first_name. No column is found twice.
func (t *table) match(names []string) (columns []*column, found int) {
	columns = make([]*column, len(names))
	taken := map[*column]bool{}
	for _, exactly := range []bool{true, false} {
		for i, name := range names {
			if c := t.spelled[name]; c != nil && columns[i] == nil && !taken[c] && (c.name == name) == exactly {
				columns[i], taken[c] = c, true
				found++
			}
		}
	}
	names = distinct(names, strings.ToLower)
	for _, key := range []func(string) string{strings.ToLower, essence} {
		byKey := map[string]*column{}
		for i := len(t.known) - 1; i >= 0; i-- {
			if c := &t.known[i]; !taken[c] {
				byKey[key(c.name)] = c
			}
		}
		for i, name := range names {
			if k := key(name); columns[i] == nil && k != "" && byKey[k] != nil && !taken[byKey[k]] {
				columns[i], taken[byKey[k]] = byKey[k], true
				found++
			}
		}
	}
	return columns, found
}

func essence(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, norm.NFC.String(name))
}

// lacking warns of the columns that no field goes to.
func (p *plan) lacking(t *table) {
	var names []string
	for _, c := range t.without(t.folders).sources {
		if !slices.ContainsFunc(p.fields, func(x *field) bool { return x.column == c.name }) && !mentions(p.headers["columns"], c.name) {
			names = append(names, c.name)
		}
	}
	if len(names) > 0 && !p.partial() {
		p.warn("the file lacks the table's %s: rows get the default there, or NULL", listOf("column", names))
	}
}

// partial reports whether the load keeps the columns that a row lacks.
func (p *plan) partial() bool {
	return strings.EqualFold(p.headers["partial_columns"], "true") || strings.EqualFold(p.headers["partial_update"], "true") ||
		strings.HasPrefix(strings.ToUpper(p.headers["unique_key_update_mode"]), "UPDATE_")
}

// listOf names some things of a kind, the first few of many.
func listOf(what string, names []string) string {
	if len(names) > 1 {
		what += "s"
	}
	return what + " " + firstOf(names)
}

func firstOf(names []string) string {
	const most = 10
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	if names[len(names)-1] == "…" {
		return fmt.Sprintf("%s and over %d more", strings.Join(names[:most], ", "), len(names)-1-most)
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// counted is a number of things.
func counted(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return strconv.Itoa(n) + " " + what
}
