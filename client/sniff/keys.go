package sniff

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"dorisgo/client/bulkload"
)

// maxKeys is how many columns a table may have, and bounds the other keys that are told apart.
const maxKeys = 4096

var errManyKeys = fmt.Errorf(`the objects have more than %d different keys, and a table has no more columns: make one with a VARIANT column, which takes whole objects by -H 'jsonpaths: ["$"]'`, maxKeys)

// keyring has the keys that some JSON was seen to have.
type keyring struct {
	// keys are by their spelling, and byColumn are the fields of those that have a column.
	keys     map[string]*key
	byColumn map[string]*field
	// others counts the values of keys beyond maxKeys.
	others int
	// rows counts the objects. remarks are the lines with a comment, and clashes the values that
	// lose their column to another of their object; clash names the first two keys.
	rows             int
	remarks, clashes tally
	clash            string
}

// key is one spelling.
type key struct {
	*field
	written string
	// values are those that it has.
	values tally
}

func newKeyring() keyring { return keyring{keys: map[string]*key{}, byColumn: map[string]*field{}} }

// columnOf is the column of a key, nil if there is none.
func (t *table) columnOf(written string) *column {
	name := keyName(written)
	if c := t.spelled[name]; c != nil {
		return c
	}
	return t.folded[strings.ToLower(name)]
}

// key finds or adds one, and is nil if there are too many.
func (o *objects) key(written []byte) *key {
	if k := o.keys[string(written)]; k != nil {
		return k
	}
	k, c := &key{written: string(written)}, o.table.columnOf(string(written))
	switch {
	case c != nil && o.byColumn[c.name] != nil:
		k.field = o.byColumn[c.name]
	case c != nil:
		k.field = &field{name: k.written, column: c.name, kind: c.kind}
		o.byColumn[c.name], o.rows.fields = k.field, append(o.rows.fields, k.field)
	case len(o.rows.fields)-len(o.byColumn) == maxKeys:
		return nil
	default:
		if k.field = (&field{name: keyName(k.written)}); o.table.fresh && !o.table.named {
			k.column, k.kind = k.name, undecided
		}
		o.rows.fields = append(o.rows.fields, k.field)
	}
	if len(o.keys) < 4*maxKeys {
		o.keys[k.written] = k
	}
	return k
}

// note counts a member of the object on a line.
func (o *objects) note(line int, m member) {
	if m.first {
		o.keyring.rows++
	}
	k := o.key(m.key)
	if k == nil {
		o.others++
		return
	}
	k.values.note(line)
	if bytes.HasPrefix(m.value, []byte(`"0`)) {
		noteCode(&k.firstCode, line, string(unquoted(m.value)))
	}
	if k.row == o.keyring.rows && k.column != "" {
		o.clashes.note(line)
		if o.clashes.n == 1 {
			o.clash = fmt.Sprintf("the keys %.80q and %.80q for column %s", k.spelling, k.written, k.column)
		}
	}
	k.row, k.spelling = o.keyring.rows, k.written
}

// extra are the keys that are left out.
func (o *objects) extra() (names []string, values tally) {
	given := o.rows.headers
	for _, k := range o.keys {
		if k.column == "" && !mentions(given["columns"]+" "+given["delete"], k.name) && k.values.n > 0 {
			if values.n == 0 || k.values.line < values.line {
				values.line = k.values.line
			}
			values.n += k.values.n
		}
	}
	for _, x := range o.rows.fields {
		if x.column == "" && !mentions(given["columns"]+" "+given["delete"], x.name) {
			names = append(names, x.name)
		}
	}
	values.n += o.others
	return names, values
}

// omissions tell of all that the keyring has seen and the table will not get.
func (o *objects) omissions() (n notes) {
	if r := o.remarks; r.n > 0 && o.rows.tidy {
		n.warn("lines with a comment or a code fence are left out (%s, from line %d)", counted(r.n, "line"), r.line)
	}
	if c := o.clashes; c.n > 0 {
		n.warn("%s has %s: only one value is loaded, and the others are left out (%d in all)", o.place(c.line), o.clash, c.n)
	}
	for _, x := range o.rows.fields {
		n.warnOfCode(x, x.firstCode)
	}
	if names, values := o.extra(); names != nil && o.table.sources != nil && !o.table.fresh {
		if o.others > 0 {
			names = append(names, "…")
		}
		n.warn(bulkload.NoColumn+"%s: left out (%s, from %s)%s", listOf("column", names), counted(values.n, "value"), o.place(values.line), o.wholeObjects())
	}
	return n
}

// place names a row: only JSON Lines have one on each line.
func (o *objects) place(n int) string {
	if o.rows.uncut {
		return fmt.Sprintf("row %d", n)
	}
	return fmt.Sprintf("line %d", n)
}

// wholeObjects is advice for a table with a column for documents that no key goes to.
func (o *objects) wholeObjects() string {
	t := o.table
	i := slices.IndexFunc(t.sources, func(c column) bool { return c.document && o.byColumn[c.name] == nil })
	if i < 0 || len(t.sources) > 20 {
		return ""
	}
	paths := make([]string, len(t.sources))
	for k, c := range t.sources {
		if paths[k] = `"$.` + c.name + `"`; k == i {
			paths[k] = `"$"`
		}
	}
	return fmt.Sprintf(". -H 'jsonpaths: [%s]' names the key of each column, and puts whole objects into %s", strings.Join(paths, ", "), t.sources[i].name)
}

// needsNames reports whether some keys may go to columns that the server would not find for them.
func (t *table) needsNames() bool {
	return len(t.spelled) > len(t.folded) || slices.ContainsFunc(t.known, func(c column) bool { return strings.ContainsAny(c.name, `"\`) })
}

// yields reports whether a key leaves its column to one of the same object that is spelled as that.
func (o *objects) yields(row []byte, m member, column string) bool {
	if o.clashes.n == 0 || string(m.key) == column {
		return false
	}
	for other := range members(row) {
		if bytes.Equal(other.key, []byte(column)) {
			return true
		}
	}
	return false
}
