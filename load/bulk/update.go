package bulk

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"dorisgo/load"
	"dorisgo/load/record"
	"dorisgo/meta"
	"dorisgo/value"
)

// readUpdate takes apart the line after an action update. patch is for a document that exists,
// and upsert, unless it is nil, is stored if none does.
func readUpdate(line []byte) (patch, upsert []byte, reason string) {
	patchIsUpsert, scripted := false, false
	ok := eachMember(line, func(m member) {
		switch name := string(m.name); {
		case value.IsNullToken(m.value):
		case name == "doc":
			patch = m.value
		case name == "upsert":
			upsert = m.value
		case name == "doc_as_upsert":
			patchIsUpsert = string(value.Unquote(m.value)) == "true"
		case name == "script":
			scripted = true
		}
	})
	switch {
	case scripted:
		return nil, nil, "an update with a script is not supported: send the changed fields in doc, or change rows with SQL"
	case !ok || patch == nil || patch[0] != '{' || upsert != nil && upsert[0] != '{':
		return nil, nil, `an update must be a JSON object on one line, such as {"doc": {"state": "open"}, "doc_as_upsert": true}`
	case patchIsUpsert:
		upsert = patch
	}
	return patch, upsert, ""
}

// Update sets all fields of a row whose action is update, and its Outcome, or gives the reason to
// filter it. old are the fields of the row that has its key, nil if there is none.
func (c *Columns) Update(b *record.Batch, row *record.Row, old, fields [][]byte) (reason string) {
	a, line := c.source(b, row)
	text, upsert, _ := readUpdate(repaired(line))
	switch {
	case old != nil:
		row.Outcome = record.Updated
	case upsert != nil:
		text = upsert
	default:
		row.Outcome = record.NotFound
		return "document missing: there is no row with this _id to update, so send doc_as_upsert to add one"
	}
	var d document
	c.parse(&d, text, time.Now().UnixMicro())
	switch {
	case d.badStamp:
		return d.stampReason()
	case c.docAt < 0 && !c.whole:
		return "cannot add column doc, and a field has no column of its own"
	}
	for i := range fields {
		fields[i] = load.Missing
	}
	if old != nil {
		c.merge(&d, old, fields)
	}
	if c.fillsTime() && (old == nil || !c.untimed) {
		fields[c.timeAt] = record.AppendTime(nil, d.micros)
	}
	if c.messageAt >= 0 {
		fields[c.messageAt] = value.Unquote(d.message.value)
		if old == nil && d.message.value == nil {
			fields[c.messageAt] = load.Missing
		}
	}
	if c.docAt >= 0 {
		fields[c.docAt] = d.text
		if c.messageAt >= 0 && string(d.message.name) == "message" {
			fields[c.docAt] = d.appendRest(nil)
		}
	}
	return c.setFields(a.id, a.index, fields)
}

// merge turns the patch d and its tokens into the whole document, and gives fields the values that stay.
func (c *Columns) merge(d *document, old, fields [][]byte) {
	for i := range c.columns {
		column := &c.columns[i]
		if stamped := column.OnUpdate && column.Default != nil && column.Default.Kind == meta.DefaultCurrentTimestamp; !stamped {
			fields[i] = old[i]
		}
		if slices.ContainsFunc(c.flattened, func(prefix string) bool { return strings.HasPrefix(strings.ToLower(column.Name), prefix) }) {
			fields[i] = nil
		}
		if c.tokens[i] != nil && i != c.docAt {
			stored := old[i]
			if stored != nil && column.Type.IsNested() { // a text such as {1:2} is not JSON
				stored = value.JSONWriterOf(column.Type)(nil, stored)
			}
			c.tokens[i] = appendMerged(nil, stored, c.tokens[i])
		}
	}
	if c.docAt >= 0 || d.message.value == nil { // without doc, a new message has no other place than the old one's
		d.parse(appendMerged(nil, c.original(old), d.text), d.micros, nil)
	}
	if c.docAt >= 0 {
		c.tokens[c.docAt] = nil
	}
	if c.fillsTime() && d.stamp.value != nil {
		c.tokens[c.timeAt] = nil
	}
	c.untimed = c.untimed || d.badStamp // SQL may have put anything into the stored document
}

// original is the document that a row was made from.
func (c *Columns) original(fields [][]byte) []byte {
	var d document
	if c.docAt < 0 || !d.parse(fields[c.docAt], 0, nil) {
		d = document{text: []byte("{}")}
	}
	if c.messageAt < 0 || fields[c.messageAt] == nil || d.message.value != nil && bytes.Equal(fields[c.messageAt], value.Unquote(d.message.value)) {
		return d.text
	}
	return appendMerged(nil, d.text, append(value.AppendQuoted([]byte(`{"message":`), fields[c.messageAt]), '}'))
}

// appendMerged applies a patch as Elasticsearch does: objects are merged member by member, and any
// other value, null too, takes the place of the old one.
func appendMerged(dst, old, patch []byte) []byte {
	changes := map[string][]byte{}
	if !eachMember(patch, func(m member) { changes[string(m.name)] = m.value }) {
		return append(dst, patch...)
	}
	out := append(dst, '{')
	add := func(m member, before []byte) {
		if len(out) > len(dst)+1 {
			out = append(out, ',')
		}
		out = append(append(out, m.key...), ':')
		if change := changes[string(m.name)]; change != nil {
			out = appendMerged(out, before, change)
		} else {
			out = append(out, before...)
		}
	}
	done := map[string]bool{}
	isObject := eachMember(old, func(m member) {
		add(m, m.value)
		if changes[string(m.name)] != nil {
			done[string(m.name)] = true
		}
	})
	if !isObject {
		return append(dst, patch...)
	}
	eachMember(patch, func(m member) {
		if !done[string(m.name)] {
			done[string(m.name)] = true
			add(m, nil)
		}
	})
	return append(out, '}')
}
