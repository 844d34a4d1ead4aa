package json

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"hash/maphash"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/load"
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
	list, _ := member(v, "fields")
	all := elementsOf(list)
	for e := all.next(); e.raw != nil; e = all.next() {
		var field, name, parameters, inner value
		pick(e, []string{"field", "name", "parameters", "fields"}, &field, &name, &parameters, &inner)
		if outermost && inner.raw != nil && field.text() == "after" {
			clear(rr.schema.fields)
			rr.readSchema(e, false)
			return
		}
		scale, _ := member(parameters, "scale")
		column, full := field.text(), name.text()
		t := logicalType{full[strings.LastIndexByte(full, '.')+1:], scale.text()}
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

// unavailable are how Debezium writes a large value that PostgreSQL has not logged: as a text, as bytes, in an array.
var unavailable = []string{`"__debezium_unavailable_value"`, `"X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ=="`, `["__debezium_unavailable_value"]`}

// decodeValues replaces Debezium's encodings in the collected fields by texts that columns read, or
// gives the reason to filter the row.
func (rr *rowReader) decodeValues(m *load.Mapping, deletes bool) (reason string) {
	for f, raw := range rr.fields {
		if !isPresent(raw) || raw[0] == 'n' {
			continue
		}
		var text, problem string
		switch column, _ := m.FieldType(f); {
		case slices.ContainsFunc(unavailable, func(s string) bool { return s == string(raw) }):
			problem = "the source has not logged this value: set REPLICA IDENTITY FULL on its table"
		case rr.schema.sum != 0:
			text, problem = rr.schema.fields[f].decode(value{raw: raw}, column)
		default:
			text, problem = decodeByColumn(value{raw: raw}, column)
		}
		switch {
		case problem != "" && deletes && !slices.Contains(m.KeyFields(), f):
			rr.fields[f] = load.Missing
		case problem != "":
			return fmt.Sprintf("column_name[%s], %s", m.FieldName(f), problem)
		case text != "":
			rr.fields[f], rr.escaped[f] = []byte(`"`+text+`"`), false
		}
	}
	return ""
}

// perSecond has the units of times and timestamps.
var perSecond = map[string]int64{"Time": 1e3, "MicroTime": 1e6, "NanoTime": 1e9, "Timestamp": 1e3, "MicroTimestamp": 1e6, "NanoTimestamp": 1e9}

// decode returns no text for a value that stays as it is.
func (t logicalType) decode(v value, column types.Type) (text, problem string) {
	switch t.name {
	case "":
		return "", ""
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
	case err != nil || column.Kind >= types.TinyInt && column.Kind <= types.LargeInt:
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
