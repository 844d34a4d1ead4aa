package json

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"hash/maphash"
	"strconv"
	"strings"
	"unicode/utf8"

	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/sql/token"
	types "dorisgo/value"
)

// Each feed has its own encodings for some of MySQL's types. They are decoded to what an import of a dump
// stores, or a change would miss the row that was copied before the feed began.

// mysqlType is the type of a column in the source. Its name is in lower case, and empty if it is not known.
type mysqlType struct {
	name     string
	length   int
	unsigned bool
	// members are those of an ENUM or SET.
	members [][]byte
}

func parseMySQLType(text string) (t mysqlType) {
	lex := token.Lexer{Src: []byte(text)}
	for tok := lex.Next(); tok.Kind != token.EOF && tok.Kind != token.Unterminated; tok = lex.Next() {
		word := strings.ToLower(text[tok.Pos:tok.End])
		switch n, err := strconv.ParseUint(word, 10, 8); {
		case t.name == "":
			t.name = word
		case tok.Kind == token.String:
			t.members = append(t.members, token.Unquote(nil, lex.Src[tok.Pos:tok.End], false))
		case err == nil:
			t.length = int(n)
		case word == "unsigned":
			t.unsigned = true
		}
	}
	return t
}

// sourceTypes has a type for each field of the load.
type sourceTypes struct {
	// sum is of Canal's list of types, which is mostly that of the message before.
	sum    uint64
	fields []mysqlType
}

// readTypes sets rr.source. Unless a message has a list, the declarations of the table's columns stand for it.
func (rr *rowReader) readTypes(m *load.Mapping, list value) {
	sum := maphash.Bytes(schemaSeed, list.raw) | 1
	if sum == rr.source.sum {
		return
	}
	rr.source = sourceTypes{sum, make([]mysqlType, len(rr.blank))}
	rr.reset()
	if list.kind() == '{' {
		rr.collect(list)
	}
	for f, raw := range rr.fields {
		text := m.FieldColumn(f).Declared
		if isPresent(raw) {
			text = value{raw: raw}.text()
		}
		rr.source.fields[f] = parseMySQLType(text)
	}
}

// decode returns a JSON value, or nil for one that stays as it is.
func (t *mysqlType) decode(feed Feed, v value, column *meta.Column) []byte {
	switch {
	case strings.HasSuffix(t.name, "binary"), strings.HasSuffix(t.name, "blob"):
		return t.decodeBytes(feed, v)
	case feed == Debezium && t.name == "bit":
		return quoted(bits(v))
	case feed == Debezium && t.name == "bigint" && t.unsigned && v.kind() == '-': // it has overflowed Java's long
		if n, err := strconv.ParseInt(string(v.raw), 10, 64); err == nil {
			return strconv.AppendUint(nil, uint64(n), 10)
		}
	case feed == Canal && t.members != nil && !isInteger(column.Type):
		return t.membersAt(v)
	case feed == Maxwell && t.name == "set" && v.kind() == '[':
		var names []string
		all := elementsOf(v)
		for e := all.next(); e.raw != nil; e = all.next() {
			names = append(names, e.text())
		}
		return types.AppendQuoted(nil, []byte(strings.Join(names, ",")))
	case bytes.HasPrefix(v.raw, []byte(`"0000-00-00`)):
		date, ok := types.ExistingDate([]byte(v.text()), column.Type, column.Nullable)
		if ok && date == nil {
			return []byte("null")
		}
		return quoted(string(date))
	}
	return nil
}

// decodeBytes gives text as it is, and other bytes in hexadecimal.
func (t *mysqlType) decodeBytes(feed Feed, v value) []byte {
	b, ok := bytesOf(feed, v.text())
	if !ok || v.kind() != '"' {
		return nil
	}
	if t.name == "binary" { // the binlog leaves out the padding
		b = append(b, make([]byte, max(t.length-len(b), 0))...)
	}
	if !utf8.Valid(b) {
		return fmt.Appendf(nil, `"0x%X"`, b)
	}
	return types.AppendQuoted(nil, b)
}

// bytesOf reads Canal's Latin-1, or the others' base64.
func bytesOf(feed Feed, text string) (b []byte, ok bool) {
	if feed != Canal {
		decoded, err := base64.StdEncoding.DecodeString(text)
		return decoded, err == nil
	}
	for _, r := range text {
		if r > 0xff {
			return nil, false
		}
		b = append(b, byte(r))
	}
	return b, true
}

// membersAt reads the position of an ENUM's member, counted from 1, or the bits of a SET's members.
func (t *mysqlType) membersAt(v value) []byte {
	n, err := strconv.ParseUint(v.text(), 10, 64)
	isSet := t.name == "set"
	if err != nil || isSet && n>>len(t.members) != 0 || !isSet && n > uint64(len(t.members)) {
		return nil
	}
	var chosen [][]byte
	for i, name := range t.members {
		if isSet && n>>i&1 != 0 || !isSet && n == uint64(i+1) {
			chosen = append(chosen, name)
		}
	}
	return types.AppendQuoted(nil, bytes.Join(chosen, []byte(",")))
}

// decodeBinlogValues replaces the encodings of Canal or Maxwell in the collected fields.
func (rr *rowReader) decodeBinlogValues(m *load.Mapping, feed Feed) {
	for f, raw := range rr.fields {
		if !isPresent(raw) {
			continue
		}
		t, v := &rr.source.fields[f], value{raw: raw}
		decoded := t.decode(feed, v, m.FieldColumn(f))
		if decoded == nil && rr.inUTC && t.name == "timestamp" && v.kind() == '"' {
			decoded = quoted(v.text() + "Z")
		}
		rr.replace(f, decoded)
	}
}

// replace sets a field to a JSON value, unless that is nil.
func (rr *rowReader) replace(field int, raw []byte) {
	if raw != nil {
		rr.fields[field], rr.escaped[field] = raw, bytes.IndexByte(raw, '\\') >= 0
	}
}

// quoted is nil for no text.
func quoted(text string) []byte {
	if text == "" {
		return nil
	}
	return types.AppendQuoted(nil, []byte(text))
}

func isInteger(t types.Type) bool { return t.Kind >= types.TinyInt && t.Kind <= types.LargeInt }
