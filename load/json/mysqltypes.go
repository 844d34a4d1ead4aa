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
	// members are those of an ENUM or SET, one after the other, and ends says where each ends.
	members []byte
	ends    []int32
}

func (t *mysqlType) member(i int) []byte {
	if i == 0 {
		return t.members[:t.ends[0]]
	}
	return t.members[t.ends[i-1]:t.ends[i]]
}

func parseMySQLType(text string) (t mysqlType) {
	lex := token.Lexer{Src: []byte(text)}
	for tok := lex.Next(); tok.Kind != token.EOF && tok.Kind != token.Unterminated; tok = lex.Next() {
		word := strings.ToLower(text[tok.Pos:tok.End])
		switch n, err := strconv.ParseUint(word, 10, 8); {
		case t.name == "":
			t.name = word
		case tok.Kind == token.String:
			t.members = token.Unquote(t.members, lex.Src[tok.Pos:tok.End], false)
			t.ends = append(t.ends, int32(len(t.members)))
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
	firstAt := map[*byte]int{} // fields whose paths lead to one type share its members
	for f, raw := range rr.fields {
		switch first, shared := firstAt[&raw[0]]; {
		case !isPresent(raw):
			rr.source.fields[f] = parseMySQLType(m.FieldColumn(f).Declared)
		case shared:
			rr.source.fields[f] = rr.source.fields[first]
		default:
			rr.source.fields[f], firstAt[&raw[0]] = parseMySQLType(value{raw: raw}.text()), f
		}
	}
}

// decode returns a decoded value, or nil for one that stays as it is.
func (t *mysqlType) decode(feed Feed, v value, column *meta.Column) []byte {
	switch {
	case strings.HasSuffix(t.name, "binary"), strings.HasSuffix(t.name, "blob"):
		return t.decodeBytes(feed, v)
	case feed == Debezium && t.name == "bit":
		return unlessEmpty(bits(v))
	case feed == Debezium && t.name == "bigint" && t.unsigned && v.kind() == '-': // it has overflowed Java's long
		if n, err := strconv.ParseInt(string(v.raw), 10, 64); err == nil {
			return strconv.AppendUint(nil, uint64(n), 10)
		}
	case feed == Canal && t.ends != nil && !isInteger(column.Type):
		return t.membersAt(v)
	case feed == Maxwell && t.name == "set" && v.kind() == '[':
		var names []byte
		all := elementsOf(v)
		for e := all.next(); e.raw != nil; e = all.next() {
			names = append(append(names, e.text()...), ',')
		}
		return inQuotes(bytes.TrimSuffix(names, []byte(",")))
	case bytes.HasPrefix(v.raw, []byte(`"0000-00-00`)):
		date, ok := types.ExistingDate([]byte(v.text()), column.Type, column.Nullable)
		if ok && date == nil {
			return []byte("null")
		}
		return unlessEmpty(string(date))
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
	return inQuotes(b)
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
	switch {
	case err != nil || isSet && n>>len(t.ends) != 0 || !isSet && n > uint64(len(t.ends)):
		return nil
	case !isSet && n > 0:
		return inQuotes(t.member(int(n - 1)))
	}
	var chosen [][]byte
	for i := 0; n>>i != 0; i++ {
		if n>>i&1 != 0 {
			chosen = append(chosen, t.member(i))
		}
	}
	return inQuotes(bytes.Join(chosen, []byte(",")))
}

// decodeBinlogValues replaces the encodings of Canal or Maxwell in the collected fields, or gives the reason to filter the row.
func (rr *rowReader) decodeBinlogValues(m *load.Mapping, feed Feed) (reason string) {
	for f, raw := range rr.fields {
		if !isPresent(raw) {
			continue
		}
		t, v := &rr.source.fields[f], value{raw: raw}
		decoded := t.decode(feed, v, m.FieldColumn(f))
		if decoded == nil && rr.inUTC && t.name == "timestamp" && v.kind() == '"' {
			decoded = inQuotes(v.text() + "Z")
		}
		if !rr.replace(f, decoded) {
			return m.TooLarge()
		}
	}
	return ""
}

func isInteger(t types.Type) bool { return t.Kind >= types.TinyInt && t.Kind <= types.LargeInt }
