package json

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"dorisgo/block"
	"dorisgo/load"
	types "dorisgo/value"
	"dorisgo/value/jsonscan"
)

// rowReader turns one value into one row.
type rowReader struct {
	paths  []Path
	byName names
	// With paths, the numbers of byName and order are those of byKey: what paths
	// that start at a key go on to. rootFields are the fields of paths without steps.
	byKey      [][]pathEnd
	rootFields []int
	// asWritten are the fields whose columns take true and false as text.
	asWritten []bool
	// asJSON are the fields whose columns take strings in their quotes.
	asJSON []bool
	// integers marks the fields for integer columns. Their numbers are rounded here, where they still differ from strings.
	integers []bool
	// documents are the fields whose columns read the strings within objects and arrays.
	documents []bool
	// order are the keys of the last object in their order: rows mostly repeat
	// it, and comparing is cheaper than looking up.
	order []seen
	// placeOf is where each field's key was last put in order.
	placeOf []int
	// kept is where the bytes of their keys go.
	kept []byte
	// needsField says that a row without any field is filtered.
	needsField bool
	// blank is a row of missing values.
	blank   []block.Cell
	fields  [][]byte
	escaped []bool
	scratch []byte
	content []byte
	// rows is told of the keys that no field takes.
	rows *load.Rows
	// unmatched are the fields whose paths have found nothing in this body so far.
	unmatched []int
	// These describe the current message of a feed. inUTC says that its TIMESTAMPs are in UTC, without a suffix.
	schema schema
	source sourceTypes
	inUTC  bool
	// room is how many more bytes the decoded values of its current row may have.
	room int
}

// pathEnd is a field and the steps to it after the first.
type pathEnd struct {
	field int
	rest  Path
}

type seen struct {
	// key is as written, with quotes and a colon.
	key   []byte
	field int
	// lead has the text from the previous value to this key's value, once the key has come twice in its place.
	lead     [40]byte
	leadSize int
	// plain says that the field takes a string's content or a number as it stands.
	plain bool
}

// maxOrder bounds the keys that are remembered.
const maxOrder = 1024

func newRowReader(m *load.Mapping, paths []Path) *rowReader {
	n := m.Fields()
	rr := &rowReader{
		paths: paths, byName: newNames(n), asWritten: make([]bool, n), asJSON: make([]bool, n), integers: make([]bool, n), documents: make([]bool, n),
		blank: make([]block.Cell, n), order: make([]seen, 0, n), placeOf: make([]int, n), needsField: m.UsesFields(),
	}
	for i := range n {
		if paths == nil {
			rr.byName.add(strings.ToLower(m.FieldName(i)), i)
		}
		t := m.FieldType(i)
		rr.asWritten[i] = m.TakesWords(i)
		rr.integers[i] = m.TakesIntegers(i)
		rr.asJSON[i], rr.documents[i] = m.TakesJSON(i), t.IsJSON() || t.IsNested()
		rr.blank[i].Start = block.MissingCell
	}
	for i, p := range paths {
		switch {
		case len(p) == 0:
			rr.rootFields = append(rr.rootFields, i)
		case p[0].Member:
			k, ok := rr.byName.find([]byte(p[0].Key))
			if !ok {
				k = len(rr.byKey)
				rr.byName.add(p[0].Key, k)
				rr.byKey = append(rr.byKey, nil)
			}
			rr.byKey[k] = append(rr.byKey[k], pathEnd{i, p[1:]})
		}
	}
	return rr
}

func (rr *rowReader) reset() {
	if rr.fields == nil {
		rr.fields, rr.escaped = make([][]byte, len(rr.blank)), make([]bool, len(rr.blank))
	}
	for i := range rr.fields {
		rr.fields[i] = load.Missing
	}
}

// value reads a checked value.
func (rr *rowReader) value(r *load.Rows, v value) {
	if v.kind() != '{' {
		r.Reject(notObject, v.raw)
		return
	}
	rr.reset()
	if reason := rr.checkKeys(v, rr.collect(v)); reason != "" {
		r.Reject(reason, v.raw)
		return
	}
	rr.append(r, v.raw, false)
}

// collect sets the fields that a checked object has, and leaves the others. It returns a key whose value has
// replaced a different one, if there is one.
func (rr *rowReader) collect(v value) (repeated []byte) {
	b := v.raw
	for n, i := 0, jsonscan.SkipSpace(b, 1); rr.paths == nil && b[i] != '}'; n++ {
		key, val, end := memberAt(b, i)
		if f := rr.lookup(n, key, true); f >= 0 {
			if isPresent(rr.fields[f]) && !bytes.Equal(rr.fields[f], val.raw) {
				repeated = key.raw
			}
			rr.fields[f], rr.escaped[f] = val.raw, val.escaped
		}
		i = jsonscan.Next(b, end)
	}
	for i, p := range rr.paths {
		if found, ok := p.find(v); ok {
			rr.fields[i], rr.escaped[i] = found.raw, found.escaped
		}
	}
	rr.unmatched = slices.DeleteFunc(rr.unmatched, func(f int) bool { return isPresent(rr.fields[f]) })
	return repeated
}

// lookup returns one of these in place of a field.
const (
	unread = -1 - iota
	// deleteMark is a key that is not read, and whose value may ask for a delete.
	deleteMark
	// needsCheck is a second key for one field, in an object that was not checked.
	needsCheck
)

// fieldOf matches names without case, and keys in paths in their exact case.
func (rr *rowReader) fieldOf(name []byte) int {
	f, ok := rr.byName.find(name)
	if !ok && rr.paths == nil && bytes.ContainsFunc(name, func(c rune) bool { return 'A' <= c && c <= 'Z' || c >= utf8.RuneSelf }) {
		f, ok = rr.byName.find(bytes.ToLower(name))
	}
	switch {
	case ok:
		return f
	case bytes.HasPrefix(name, []byte("__")) && rr.rows.Mapping().IgnoresMark(string(name)):
		return deleteMark
	}
	return unread
}

// lookup is the field of the n-th key of an object.
func (rr *rowReader) lookup(n int, key value, checked bool) int {
	text := key.raw[1 : len(key.raw)-1]
	if n < len(rr.order) {
		if k := rr.order[n].key; string(k[1:len(k)-2]) == string(text) {
			return rr.order[n].field
		}
	}
	name := text
	if key.escaped {
		var ok bool
		if name, ok = jsonscan.Unescape(nil, key.raw); !ok {
			return unread
		}
	}
	f := rr.fieldOf(name)
	switch {
	case rr.paths != nil: // paths choose among the keys on purpose
	case f < 0:
		rr.rows.NoteUnread(name, key.raw)
	case rr.rows.Mapping().Lossless() && rr.repeats(n, f): // it is not remembered, so that each such object is checked
		if !checked {
			return needsCheck
		}
		return f
	default:
		rr.placeOf[f] = n
	}
	switch {
	case n < len(rr.order):
		rr.order[n] = seen{key: rr.keep(key.raw), field: f}
	case n == len(rr.order) && n < maxOrder:
		rr.order = append(rr.order, seen{key: rr.keep(key.raw), field: f})
	}
	return f
}

// repeats reports whether a key before the n-th of the current object is for the same field.
// Only keys that are new in their place are tested, so a later place with this field is forgotten.
func (rr *rowReader) repeats(n, field int) bool {
	at := rr.placeOf[field]
	if at == n || at >= len(rr.order) || rr.order[at].field != field {
		return false
	}
	if at > n {
		rr.order = rr.order[:at]
	}
	return at < n
}

// keep copies a key, with a colon. Keys share memory; one that another order of
// keys replaces is lost until the next piece of it.
func (rr *rowReader) keep(key []byte) []byte {
	if cap(rr.kept)-len(rr.kept) <= len(key) {
		rr.kept = make([]byte, 0, max(24*len(rr.blank), len(key)+1))
	}
	n := len(rr.kept)
	rr.kept = append(append(rr.kept, key...), ':')
	return rr.kept[n:len(rr.kept):len(rr.kept)]
}

// append turns the fields' values into text and hands the row on. A row that has
// none of them is filtered: its columns would all be NULL or defaults.
func (rr *rowReader) append(r *load.Rows, line []byte, deletes bool) {
	if rr.needsField && !deletes && !slices.ContainsFunc(rr.fields, isPresent) {
		r.Reject(noField(r.Mapping()), line)
		return
	}
	rr.scratch = rr.scratch[:0]
	copied := -len(line) // several paths may lead to one value
	for i, f := range rr.fields {
		if copied > r.Mapping().MaxRow() {
			r.Reject(r.Mapping().TooLarge(), line)
			return
		}
		switch f[0] {
		case 'n':
			rr.fields[i] = nil
		case 't':
			if !rr.asWritten[i] {
				rr.fields[i] = load.True
			}
		case 'f':
			if !rr.asWritten[i] {
				rr.fields[i] = load.False
			}
		case '{', '[':
			if rr.hasHalfSurrogate(i, f) {
				rr.fields[i], copied = jsonscan.ReplaceHalfSurrogates(f), copied+len(f)
			}
		case '"':
			if rr.escaped[i] {
				f = jsonscan.ReplaceHalfSurrogates(f)
				rr.fields[i], copied = f, copied+len(f)
			}
			if rr.asJSON[i] && rr.staysString(f) {
				continue
			}
			if !rr.escaped[i] {
				rr.fields[i] = f[1 : len(f)-1]
				continue
			}
			from := len(rr.scratch)
			rr.scratch, _ = jsonscan.Unescape(rr.scratch, f)
			rr.fields[i] = rr.scratch[from:len(rr.scratch):len(rr.scratch)]
		default:
			if rr.integers[i] {
				rr.fields[i] = types.RoundFor(f, types.JSON, types.LargeInt)
			}
		}
	}
	if deletes {
		r.Delete(rr.fields, line)
	} else {
		r.Append(rr.fields, line)
	}
}

// staysString reports false for a string that holds a whole object or array, which is how many
// connectors send a document, and for one that cannot be unescaped.
func (rr *rowReader) staysString(token []byte) bool {
	text, ok := jsonscan.Unescape(rr.content[:0], token)
	rr.content = text
	return ok && !(types.BeginsDocument(text) && types.ValidJSON(text))
}

// hasHalfSurrogate finds one in an object or array whose column would take all of it for malformed.
func (rr *rowReader) hasHalfSurrogate(field int, doc []byte) bool {
	return rr.documents[field] && jsonscan.HasHalfSurrogate(doc)
}

func isPresent(field []byte) bool { return &field[0] != &load.Missing[0] }

// noField is the reason of a row that has none of the load's fields.
func noField(m *load.Mapping) string {
	names := make([]string, m.Fields())
	for i := range names {
		names[i] = m.FieldName(i)
	}
	return fmt.Sprintf("There is no column matching jsonpaths in the json file, columns:[%s], please check columns and jsonpaths", strings.Join(names, ", "))
}
