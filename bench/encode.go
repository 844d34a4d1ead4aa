package bench

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strconv"

	"dorisgo/value"
)

// Format is how rows travel.
type Format string

// INSERTs have the first two formats, Stream Loads the others.
const (
	Text     Format = "text"
	Prepared Format = "prepared"
	CSV      Format = "csv"
	JSON     Format = "json"
)

// withCall is Text with a call of a function in each row.
const withCall Format = "text with a function"

// isText reports whether rows are written into the statement.
func (f Format) isText() bool { return f == Text || f == withCall }

// These are for peers.
const (
	// postgresValues are binary, for PostgreSQL's Bind and COPY.
	postgresValues Format = "postgres"
	// Fields are those of a line of InfluxDB's protocol, and its end.
	Fields Format = "fields"
)

func (f Format) append(b []byte, t *Table, r Row) []byte {
	switch f {
	case Text:
		return appendLiterals(b, t, r)
	case withCall:
		return appendCall(b, t, r)
	case Prepared:
		return appendParams(b, t, r)
	case postgresValues:
		for i, c := range t.columns {
			b = appendPostgresValue(b, c.kind, r[i])
		}
		return b
	case Fields:
		return appendFields(b, t.columns, r)
	case influxLines:
		return appendLine(b, t, r)
	case CSV:
		return appendCSV(b, t, r)
	default:
		return appendJSON(b, t, r)
	}
}

// appendCall is appendLiterals with the row's last string in a call of upper.
func appendCall(b []byte, t *Table, r Row) []byte {
	b = appendLiterals(b, t, r)
	end := bytes.LastIndexByte(b, '\'')
	start := bytes.LastIndexByte(b[:end], '\'')
	return slices.Insert(slices.Insert(b, end+1, ')'), start, []byte("upper(")...)
}

// appendCSV appends a row as a line with commas. The generators make no text
// that needs quotes or escapes, in CSV or in SQL.
func appendCSV(b []byte, t *Table, r Row) []byte {
	for i, c := range t.columns {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendPlain(b, c.kind, r[i])
	}
	return append(b, '\n')
}

// appendJSON appends a row as an object and a newline.
func appendJSON(b []byte, t *Table, r Row) []byte {
	b = append(b, '{')
	for i, c := range t.columns {
		if i > 0 {
			b = append(b, ',', ' ')
		}
		b = append(append(append(b, '"'), c.name...), `": `...)
		b = appendQuoted(b, c.kind, r[i], '"')
	}
	return append(b, "}\n"...)
}

func appendFields(b []byte, columns []column, r Row) []byte {
	const microsPerDay = 86400e6
	for i, c := range columns {
		switch b = append(append(b, c.name...), '='); c.kind {
		case kindInt:
			b = append(strconv.AppendInt(b, r[i].num, 10), 'i')
		case kindDecimal:
			b = appendDecimal(b, r[i].num)
		case kindDate:
			b = append(strconv.AppendInt(b, r[i].num*microsPerDay, 10), 't')
		case kindText:
			b = append(append(append(b, '"'), r[i].text...), '"')
		}
		b = append(b, ',')
	}
	return append(b[:len(b)-1], '\n')
}

// appendLiterals appends a row as (literal, ...).
func appendLiterals(b []byte, t *Table, r Row) []byte {
	b = append(b, '(')
	for i, c := range t.columns {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendQuoted(b, c.kind, r[i], '\'')
	}
	return append(b, ')')
}

// appendQuoted is appendPlain with quotes around a text or a date.
func appendQuoted(b []byte, k kind, v Value, quote byte) []byte {
	if k != kindText && k != kindDate {
		return appendPlain(b, k, v)
	}
	return append(appendPlain(append(b, quote), k, v), quote)
}

func appendPlain(b []byte, k kind, v Value) []byte {
	switch k {
	case kindDecimal:
		return appendDecimal(b, v.num)
	case kindDate:
		return value.AppendDate(b, int32(v.num))
	case kindText:
		return append(b, v.text...)
	default:
		return strconv.AppendInt(b, v.num, 10)
	}
}

// appendDecimal appends hundredths; none is negative.
func appendDecimal(b []byte, n int64) []byte {
	b = append(strconv.AppendInt(b, n/100, 10), '.')
	return append(b, byte('0'+n%100/10), byte('0'+n%10))
}

// Type codes of parameters in the binary protocol.
const (
	typeLong       = 3
	typeLongLong   = 8
	typeDate       = 10
	typeNewDecimal = 0xf6
	typeVarString  = 0xfd
)

// paramTypes are the types of a row's parameters.
func (t *Table) paramTypes() (types []byte) {
	codes := [...]byte{kindInt: typeLong, kindDecimal: typeNewDecimal, kindDate: typeDate, kindText: typeVarString}
	for _, c := range t.columns {
		types = append(types, codes[c.kind])
	}
	return types
}

// placeholders stand for some rows in a prepared INSERT.
func (t *Table) placeholders(rows int) string {
	return repeated("("+repeated("?", len(t.columns))+")", rows)
}

// appendParams appends a row's values in the binary protocol's form.
func appendParams(b []byte, t *Table, r Row) []byte {
	for i, c := range t.columns {
		v := r[i]
		switch c.kind {
		case kindInt:
			b = binary.LittleEndian.AppendUint32(b, uint32(v.num))
		case kindDate:
			y, m, d := value.CivilFromDays(int32(v.num))
			b = append(binary.LittleEndian.AppendUint16(append(b, 4), uint16(y)), byte(m), byte(d))
		case kindDecimal:
			at := len(b)
			b = appendDecimal(append(b, 0), v.num)
			b[at] = byte(len(b) - at - 1)
		case kindText: // shorter than 251 bytes
			b = append(append(b, byte(len(v.text))), v.text...)
		}
	}
	return b
}
