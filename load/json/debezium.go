package json

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"hash/maphash"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/load"
	"dorisgo/meta"
	types "dorisgo/value"
)

func debeziumMessage(v value) (m message) {
	var op, source, at, ddl, transaction value
	members := pick(v, []string{"op", "after", "before", "source", "ts_ms", "ddl", "event_count"}, &op, &m.rows, &m.old, &source, &at, &ddl, &transaction)
	pick(source, []string{"db", "schema", "table"}, &m.db, &m.namespace, &m.table)
	tombstone, heartbeat := v.kind() == 'n', members == 1 && at.raw != nil
	switch m.action = actions[Debezium][op.text()]; {
	case m.action == remove:
		m.rows = m.old
	case op.raw == nil && (tombstone || heartbeat || ddl.raw != nil || transaction.raw != nil):
		m.action = nothing
	}
	return m
}

// schema is what the envelope of a message says of the load's fields.
type schema struct {
	// sum is of its text, which is mostly that of the message before. It is 0 without an envelope.
	sum    uint64
	fields []logicalType
}

// logicalType says what a number or a string stands for.
type logicalType struct {
	// name is without its package, such as MicroTimestamp.
	name, scale string
	// base is Kafka Connect's type, such as bytes. For an array, these three describe its elements.
	base string
	// preset is the column's default, as JSON.
	preset string
}

func logicalTypeOf(field value) logicalType {
	preset := member(field, "default")
	if items := member(field, "items"); items.raw != nil {
		field = items
	}
	var name, parameters, base value
	pick(field, []string{"name", "parameters", "type"}, &name, &parameters, &base)
	full := name.text()
	return logicalType{full[strings.LastIndexByte(full, '.')+1:], member(parameters, "scale").text(), base.text(), string(preset.raw)}
}

var schemaSeed = maphash.MakeSeed()

// unwrap takes a checked message or key out of Kafka Connect's envelope, if it has one, and sets rr.schema.
func (rr *rowReader) unwrap(v value) value {
	var described, payload value
	if pick(v, []string{"schema", "payload"}, &described, &payload) != 2 || payload.raw == nil || described.kind() != '{' && described.kind() != 'n' {
		rr.schema.sum = 0
		return v
	}
	if described.kind() == 'n' {
		rr.schema.sum = 0
	} else if sum := maphash.Bytes(schemaSeed, described.raw) | 1; sum != rr.schema.sum {
		rr.schema = schema{sum, make([]logicalType, len(rr.blank))}
		rr.readSchema(described, true)
	}
	return payload
}

// readSchema notes the types of a struct's fields. Those of a message's row are one level down.
func (rr *rowReader) readSchema(v value, outermost bool) {
	all := elementsOf(member(v, "fields"))
	for e := all.next(); e.raw != nil; e = all.next() {
		var field, inner value
		pick(e, []string{"field", "fields"}, &field, &inner)
		if outermost && inner.raw != nil && field.text() == "after" {
			clear(rr.schema.fields)
			rr.readSchema(e, false)
			return
		}
		column, t := field.text(), logicalTypeOf(e)
		if f, ok := rr.byName.find([]byte(strings.ToLower(column))); ok && rr.paths == nil {
			rr.schema.fields[f] = t
		}
		for f, p := range rr.paths {
			if len(p) == 1 && p[0].Key == column {
				rr.schema.fields[f] = t
			}
		}
	}
}

// unavailable are how Debezium writes a large value that PostgreSQL has not logged: as a text, as bytes,
// as a UUID and as integers. An array has them in brackets.
var unavailable = []string{
	`"__debezium_unavailable_value"`, `"X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ=="`, `"b68a35a7-17ad-35b3-af2a-ae46edb4545a"`,
	`95,95,100,101,98,101,122,105,117,109,95,117,110,97,118,97,105,108,97,98,108,101,95,118,97,108,117,101`,
}

// filler matches the zero values that Debezium writes for the columns that a delete was logged without.
var filler = regexp.MustCompile(`^(null|false|[0.]+|\[]|\{"scale":0,"value":"AA=="}|"([0.]*|AA==|\{}|1970-01-01T[0:.]+Z)")$`)

// hasOnlyKey reports whether all other collected fields are fillers or defaults.
func (rr *rowReader) hasOnlyKey(m *load.Mapping) bool {
	for f, raw := range rr.fields {
		isDefault := rr.schema.sum != 0 && rr.schema.fields[f].preset == string(raw)
		if isPresent(raw) && !isDefault && !slices.Contains(m.KeyFields(), f) && !filler.Match(raw) {
			return false
		}
	}
	return true
}

// decodeValues replaces Debezium's encodings in the collected fields by texts that columns read, or
// gives the reason to filter the row.
func (rr *rowReader) decodeValues(m *load.Mapping, deletes bool) (reason string) {
	onlyKey := deletes && rr.hasOnlyKey(m) // a filter must not judge the delete by its fillers
	for f, raw := range rr.fields {
		if !isPresent(raw) || raw[0] == 'n' {
			continue
		}
		decoded, problem := rr.decodeValue(f, value{raw: raw}, m.FieldColumn(f))
		if problem == "" && !rr.replace(f, decoded) {
			problem = noRoom
		}
		switch {
		case (onlyKey || problem != "" && deletes) && !slices.Contains(m.KeyFields(), f):
			rr.fields[f] = load.Missing
		case problem == noRoom:
			return fmt.Sprintf("column_name[%s], %s", m.FieldName(f), m.TooLarge())
		case problem != "":
			return fmt.Sprintf("column_name[%s], %s", m.FieldName(f), problem)
		}
	}
	return ""
}

// noRoom is the problem of a value that would make its row too large.
const noRoom = "no room"

// decodeValue returns a decoded value, or nil for one that stays as it is.
func (rr *rowReader) decodeValue(field int, v value, column *meta.Column) (decoded []byte, problem string) {
	if bare := bytes.Trim(v.raw, "[]"); slices.ContainsFunc(unavailable, func(s string) bool { return s == string(bare) }) {
		return nil, "the source has not logged this value: set REPLICA IDENTITY FULL on its table"
	}
	if rr.schema.sum == 0 || rr.schema.fields[field].base == "int64" { // a schema does not say UNSIGNED
		if decoded = rr.source.fields[field].decode(Debezium, v, column); decoded != nil {
			return decoded, ""
		}
	}
	if rr.schema.sum != 0 {
		return rr.schema.fields[field].decodeAll(v, column.Type, rr.room)
	}
	text, problem := decodeByColumn(v, column.Type)
	return unlessEmpty(text), problem
}

// decodeAll is decode for bytes and arrays too, and returns a decoded value. An array may have about room bytes.
func (t logicalType) decodeAll(v value, column types.Type, room int) (decoded []byte, problem string) {
	switch {
	case t.name == "" && t.base != "bytes":
		return nil, ""
	case v.kind() == '[':
		return t.appendArray(nil, v, column, room)
	case t.name == "":
		return new(mysqlType).decodeBytes(Debezium, v), ""
	}
	text, problem := t.decode(v, column)
	return unlessEmpty(text), problem
}

// appendArray appends an array with its elements decoded, as JSON.
func (t logicalType) appendArray(dst []byte, v value, column types.Type, room int) (_ []byte, problem string) {
	if column.Kind == types.Array {
		column = column.Members()[0].Type
	}
	dst = append(dst, '[')
	all := elementsOf(v)
	for e := all.next(); e.raw != nil; e = all.next() {
		if dst, problem = t.appendElement(dst, e, column, room); problem != "" {
			return nil, problem
		}
		dst = append(dst, ',')
	}
	return append(bytes.TrimSuffix(dst, []byte(",")), ']'), ""
}

func (t logicalType) appendElement(dst []byte, e value, column types.Type, room int) (_ []byte, problem string) {
	if e.kind() == '[' {
		return t.appendArray(dst, e, column, room)
	}
	decoded, problem := t.decodeAll(e, column, room)
	if decoded == nil {
		return append(dst, e.raw...), problem
	}
	dst, fits := appendJSON(dst, decoded, room)
	if !fits {
		return nil, noRoom
	}
	return dst, ""
}

// bits reads base64 of a little-endian number. One of more than 64 bits stays as it is.
func bits(v value) string {
	b, ok := bytesOf(Debezium, v.text())
	if !ok || v.kind() != '"' || len(b) > 8 {
		return ""
	}
	slices.Reverse(b)
	return new(big.Int).SetBytes(b).String()
}

// perSecond has the units of times and timestamps.
var perSecond = map[string]int64{"Time": 1e3, "MicroTime": 1e6, "NanoTime": 1e9, "Timestamp": 1e3, "MicroTimestamp": 1e6, "NanoTimestamp": 1e9}

// decode returns no text for a value that stays as it is.
func (t logicalType) decode(v value, column types.Type) (text, problem string) {
	switch t.name {
	case "Bits":
		return bits(v), ""
	case "Decimal":
		return decimal(v, t.scale)
	case "VariableScaleDecimal":
		var digits, scale value
		pick(v, []string{"value", "scale"}, &digits, &scale)
		return decimal(digits, string(scale.raw))
	case "IsoDate", "IsoTime", "IsoTimestamp": // they have no zone in the source, and must not be shifted
		return strings.TrimSuffix(v.text(), "Z"), ""
	}
	n, err := strconv.ParseInt(string(v.raw), 10, 64)
	switch unit := perSecond[t.name]; {
	case err != nil || isInteger(column):
	case t.name == "Date" && n == int64(int32(n)):
		text = time.Unix(n*86400, 0).UTC().Format(time.DateOnly)
	case unit == 0:
	case strings.HasSuffix(t.name, "stamp"):
		text = time.Unix(n/unit, n%unit*(1e9/unit)).UTC().Format("2006-01-02 15:04:05.999999999")
	default:
		if n < 0 {
			text, n = "-", -n
		}
		text += fmt.Sprintf("%02d:%02d:%02d.%06d", n/unit/3600, n/unit/60%60, n/unit%60, n%unit*1e6/unit)
	}
	return text, ""
}

// decimal reads base64 of an integer in two's complement. The converter may also write a plain number.
func decimal(v value, scale string) (text, problem string) {
	if v.kind() != '"' {
		return "", ""
	}
	const most = 1000 // PostgreSQL's largest precision
	b, errDigits := base64.StdEncoding.DecodeString(v.text())
	places, errScale := strconv.Atoi(scale)
	if cmp.Or(errDigits, errScale) != nil || len(b) == 0 || len(b) > most || places > most || places < -most {
		return "", fmt.Sprintf("the value is not the decimal that its schema announces, or has more than %d digits", most)
	}
	n := new(big.Int).SetBytes(b)
	if b[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	exact, _ := new(big.Rat).SetString(fmt.Sprintf("%de%d", n, -places)) // which is well formed
	return exact.FloatString(max(places, 0)), ""
}

// decodeByColumn is for a message without a schema. It takes the column's type for that of the source.
func decodeByColumn(v value, column types.Type) (text, problem string) {
	const cure = "set schemas.enable=true for the connector's converters"
	if k := column.Kind; k == types.Decimal || k == types.Double || k == types.Float {
		if v.kind() == '{' || v.kind() == '"' && !isNumber(v.text()) {
			problem = "a decimal in base64 cannot be read without its schema: " + cure + ", or decimal.handling.mode=string"
		}
		return "", problem
	}
	if column.Kind != types.Date && column.Kind != types.DateTime && column.Kind != types.Time {
		return "", ""
	}
	const days, millis = 2_932_897, 253_402_300_800_000 // until the year 10000
	var t logicalType
	n, err := strconv.ParseInt(string(v.raw), 10, 64)
	switch size := max(n, -n); {
	case err != nil:
		return "", ""
	case column.Kind == types.Time:
		if n <= 0 || n > 86_400_000 || column.Scale > 3 { // otherwise MySQL means microseconds, and PostgreSQL milliseconds
			t.name = "MicroTime"
		}
	case column.Kind == types.Date:
		if size < days {
			t.name = "Date"
		}
	case size >= 1000*millis:
		t.name = "NanoTimestamp"
	case size >= millis:
		t.name = "MicroTimestamp"
	case column.Scale <= 3:
		t.name = "Timestamp"
	case size < 1e11 || size >= 1e13: // in between are both early 1970 in microseconds and our years in milliseconds
		t.name = "MicroTimestamp"
	}
	if t.name == "" {
		return "", fmt.Sprintf("cannot tell the unit of the time %d without its schema: %s", n, cure)
	}
	return t.decode(v, column)
}

func isNumber(text string) bool {
	_, err := strconv.ParseFloat(text, 64)
	return err == nil
}
