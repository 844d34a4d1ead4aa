package json

import (
	"bytes"
	"fmt"
	"path"
	"slices"

	"dorisgo/load"
	types "dorisgo/value"
	"dorisgo/value/jsonscan"
)

// Feed is a format in which each value is a message about changes to the rows of another database.
type Feed string

// The feeds, by the names of their formats.
const (
	Debezium Feed = "debezium_json"
	Canal    Feed = "canal_json"
	Maxwell  Feed = "maxwell_json"
)

// action is what a message asks for.
type action uint8

const (
	unknown action = iota
	upsert
	remove
	truncate
	// nothing is that of heartbeats, DDL and the like.
	nothing
)

// actions are by Debezium's op and the others' type.
var actions = map[Feed]map[string]action{
	Debezium: {"c": upsert, "r": upsert, "u": upsert, "d": remove, "t": truncate, "m": nothing},
	Canal:    {"INSERT": upsert, "INIT": upsert, "UPDATE": upsert, "DELETE": remove, "TRUNCATE": truncate},
	Maxwell:  {"insert": upsert, "bootstrap-insert": upsert, "update": upsert, "delete": remove},
}

// message is what all feeds have in common.
type message struct {
	action action
	// rows is a row or an array of rows. old has the same shape, and at least the columns that have changed.
	rows, old value
	// namespace is PostgreSQL's schema.
	db, namespace, table value
	// types is Canal's object with the type of each column.
	types value
	// bootstrap says that Maxwell has read the row from its table, not from the binlog.
	bootstrap bool
}

// change reads a checked message.
func (d *Decoder) change(r *load.Rows, v value) {
	var m message
	if d.o.Feed == Debezium {
		v = d.row.unwrap(v)
		m = debeziumMessage(v)
	} else {
		m = binlogMessage(v, actions[d.o.Feed])
	}
	switch {
	case m.action == unknown:
		r.Reject(fmt.Sprintf("the value is not a message of the format %s. For plain rows, use %s", d.o.Feed, r.Setting("format", "json")), v.raw)
	case m.action == nothing || !m.isAbout(d.o.SourceTable):
		r.Skip()
	case m.action == truncate:
		r.Reject("the source table was truncated, and its earlier rows are still in this table: run TRUNCATE TABLE, then load the messages after this one again", v.raw)
	default:
		d.changeRows(r, &m, v.raw)
	}
}

func (d *Decoder) changeRows(r *load.Rows, m *message, line []byte) {
	d.row.readTypes(r.Mapping(), m.types)
	d.row.inUTC = d.o.Feed == Maxwell && !m.bootstrap
	if m.rows.kind() != '[' {
		d.changeRow(r, m.action, m.rows, m.old, line)
		return
	}
	d.list = list{rows: elementsOf(m.rows), old: elementsOf(m.old), action: m.action, message: line}
}

// binlogMessage reads one of Canal or Maxwell.
func binlogMessage(v value, actions map[string]action) (m message) {
	var kind value
	pick(v, []string{"type", "data", "old", "database", "table", "mysqlType"}, &kind, &m.rows, &m.old, &m.db, &m.table, &m.types)
	m.bootstrap = kind.text() == "bootstrap-insert"
	rows := string(bytes.Trim(m.rows.raw, "{}[] \t\r\n"))
	if m.action = actions[kind.text()]; m.action == unknown && kind.raw != nil && m.db.raw != nil && (rows == "" || rows == "null") {
		m.action = nothing
	}
	return m
}

// isAbout reports whether the message's table matches source_table.
func (m *message) isAbout(pattern string) bool {
	if pattern == "" {
		return true
	}
	table := m.table.text()
	return slices.ContainsFunc([]string{m.db.text() + "." + table, m.namespace.text() + "." + table}, func(name string) bool {
		ok, _ := path.Match(pattern, name) // the pattern has been checked
		return ok
	})
}

// changeRow hands on the change of one row. An update that changes the key deletes the old one first.
func (d *Decoder) changeRow(r *load.Rows, a action, row, old value, line []byte) {
	rr := d.row
	if row.kind() != '{' {
		r.Reject("the message has no row, or one that is not an object: have the source log whole rows", line)
		return
	}
	rr.reset()
	rr.collect(row)
	if a == upsert && old.kind() == '{' {
		now := slices.Clone(rr.fields)
		rr.collect(old)
		if slices.ContainsFunc(r.Mapping().KeyFields(), func(f int) bool { return !bytes.Equal(now[f], rr.fields[f]) }) {
			d.emit(r, line, true)
		}
		rr.reset()
		rr.collect(row)
	}
	d.emit(r, line, a == remove)
}

// emit hands on the fields that are collected.
func (d *Decoder) emit(r *load.Rows, line []byte, deletes bool) {
	rr, reason := d.row, ""
	rr.room = r.Mapping().MaxRow()
	if d.o.Feed == Debezium {
		reason = rr.decodeValues(r.Mapping(), deletes)
	} else if d.o.Feed != "" {
		reason = rr.decodeBinlogValues(r.Mapping(), d.o.Feed)
	}
	d.decoded += r.Mapping().MaxRow() - rr.room
	if reason != "" {
		r.Reject(reason, line)
		return
	}
	rr.append(r, line, deletes)
}

// Decoding a feed's value gives JSON, except that a string is only put between quotes: escapes
// could make it six times as long, and most fields would lose them again at once.

// inQuotes is a decoded string.
func inQuotes[T string | []byte](text T) []byte {
	return append(append(append(make([]byte, 0, len(text)+2), '"'), text...), '"')
}

// unlessEmpty is inQuotes, but nil for no text.
func unlessEmpty(text string) []byte {
	if text == "" {
		return nil
	}
	return inQuotes(text)
}

// appendJSON appends a decoded value with its escapes, unless that would take more than room bytes in all.
func appendJSON(dst, decoded []byte, room int) (_ []byte, fits bool) {
	if decoded[0] != '"' {
		return append(dst, decoded...), len(dst)+len(decoded) <= room
	}
	const piece = 64 << 10
	dst = append(dst, '"')
	for text := range slices.Chunk(decoded[1:len(decoded)-1], piece) {
		at := len(dst)
		dst = types.AppendQuoted(dst, text)
		dst = append(dst[:at], dst[at+1:len(dst)-1]...)
		if len(dst) > room {
			return dst, false
		}
	}
	return append(dst, '"'), true
}

// replace sets a field to a decoded value, unless that is nil. It reports false if the row has no room for it.
func (rr *rowReader) replace(field int, decoded []byte) (fits bool) {
	if decoded == nil {
		return true
	}
	escaped := false
	if rr.asJSON[field] && decoded[0] == '"' {
		if decoded, fits = appendJSON(nil, decoded, rr.room); !fits {
			return false
		}
		escaped = bytes.IndexByte(decoded, '\\') >= 0
	}
	if len(decoded) > rr.room {
		return false
	}
	rr.fields[field], rr.escaped[field], rr.room = decoded, escaped, rr.room-len(decoded)
	return true
}

// pick finds several members of a checked value in one pass, and returns how many it has in all.
func pick(v value, keys []string, into ...*value) (members int) {
	if v.kind() != '{' {
		return 0
	}
	for i := jsonscan.SkipSpace(v.raw, 1); v.raw[i] == '"'; members++ {
		k, val, end := memberAt(v.raw, i)
		if n := slices.IndexFunc(keys, func(key string) bool { return equalKey(k, key) }); n >= 0 {
			*into[n] = val
		}
		i = jsonscan.Next(v.raw, end)
	}
	return members
}

// elements is the rest of a checked array.
type elements []byte

// elementsOf has none for another kind of value.
func elementsOf(v value) elements {
	if v.kind() != '[' {
		return nil
	}
	return v.raw[jsonscan.SkipSpace(v.raw, 1):]
}

// next is the zero value after the last element.
func (e *elements) next() value {
	b := []byte(*e)
	if len(b) == 0 || b[0] == ']' {
		return value{}
	}
	end, escaped := jsonscan.Value(b, 0, maxDepth)
	*e = b[jsonscan.Next(b, end):]
	return value{b[:end], escaped}
}
