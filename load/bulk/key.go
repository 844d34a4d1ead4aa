package bulk

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"time"

	"dorisgo/load/record"
	"dorisgo/value"
)

// Select implements record.Documents.
func (c *Columns) Select(b *record.Batch, row *record.Row) (untimed bool) {
	id, _, _ := c.recall(b, row)
	c.hasID = len(id) > 0
	return c.untimed
}

// Presence implements record.Documents. An empty text counts as a null, which it is to a number.
func (c *Columns) Presence(at int) record.Presence {
	switch token := c.tokens[at]; {
	case at == c.indexAt, at == c.docAt, at == c.idAt && (c.hasID || c.makesIDs()), at == c.messageAt && c.hasMessage, at == c.timeAt && c.fillsTime():
	case token == nil:
		return record.Absent
	case value.IsNullToken(token), string(token) == `""`:
		return record.Null
	}
	return record.Present
}

// MisspelledKey implements record.Documents. It finds orderNo, orderId and {"order": {"no": …}} for order_no.
func (c *Columns) MisspelledKey(b *record.Batch, row *record.Row) int {
	if c.whole {
		return -1
	}
	_, doc := c.source(b, row)
	for _, at := range c.key.Columns {
		if c.Presence(at) == record.Absent && hasFieldLike(doc, record.AppendLetters(nil, []byte(c.columns[at].Name))) {
			return at
		}
	}
	return -1
}

func hasFieldLike(object, letters []byte) (found bool) {
	eachMember(object, func(m member) {
		var room [64]byte
		name := record.AppendLetters(room[:0], m.name)
		found = found || m.value[0] != '{' && record.SameStem(name, letters)
		if rest, ok := bytes.CutPrefix(letters, name); ok && len(rest) < len(letters) {
			found = found || len(rest) == 0 || hasFieldLike(m.value, rest)
		}
	})
	return found
}

// OtherField implements record.Documents. It names only fields of the second document, since the sender may have no
// right to read the first.
func (c *Columns) OtherField(stored, sent []byte) string {
	before, after := c.fieldsWithoutColumns(stored), c.fieldsWithoutColumns(sent)
	for _, path := range slices.Sorted(maps.Keys(after)) {
		if before[path] != after[path] {
			return path
		}
	}
	if len(before) > len(after) {
		return "doc"
	}
	return ""
}

// comparedDepth bounds the work for a document. Deeper objects are compared as texts.
const comparedDepth = 4

// fieldsWithoutColumns maps paths to tokens. It leaves out nulls, and the document's time.
func (c *Columns) fieldsWithoutColumns(text []byte) map[string]string {
	const longestPrefix = 256 // which each member of an object repeats
	var d document
	d.parse(text, time.Now().UnixMicro(), nil)
	fields := map[string]string{}
	var walk func(prefix string, object []byte, depth int)
	walk = func(prefix string, object []byte, depth int) {
		eachMember(object, func(m member) {
			path := prefix + string(m.name)
			_, placed := c.byName[strings.ToLower(path)]
			switch {
			case placed, value.IsNullToken(m.value), sameToken(m.value, d.stamp.value), sameToken(m.value, d.doubtful):
			case m.value[0] == '{' && depth < comparedDepth && len(path) < longestPrefix:
				walk(path+".", m.value, depth+1)
			default:
				fields[path] = string(m.value)
			}
		})
	}
	walk("", text, 1)
	return fields
}
