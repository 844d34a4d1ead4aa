package arrow

import (
	"math"
	"strconv"
	"time"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// Parameters reads the messages in which a Flight SQL client binds parameters, and gives their
// values as SQL literals. It belongs to one goroutine.
type Parameters struct {
	noBackslash bool
	columns     []*field
	hasSchema   bool
	unpacker    unpacker
	p           printer
}

// NewParameters returns a reader for a session with a time zone and, if noBackslash, the SQL mode
// NO_BACKSLASH_ESCAPES. limit is its max_allowed_packet, which bounds an unpacked batch and a value.
func NewParameters(zone *time.Location, noBackslash bool, limit int) *Parameters {
	return &Parameters{noBackslash: noBackslash, p: printer{limit: limit, zone: zone}}
}

// Columns is the number of parameters in a row.
func (r *Parameters) Columns() int { return len(r.columns) }

// Read takes a message, and returns its number of rows. They refer to body.
func (r *Parameters) Read(metadata, body []byte) (rows int64, _ error) {
	meta := &flatbuffer{b: metadata}
	header, kind, err := openMessage(meta.root())
	switch {
	case err != nil:
	case kind == schemaHeader && !r.hasSchema:
		r.columns, err = readSchema(header)
		r.hasSchema = true
	case kind == batchHeader && r.hasSchema:
		rows, err = readBatch(header, body, r.columns, &r.unpacker, r.p.limit)
		err = r.named(err)
	default:
		err = errMisplaced
	}
	if meta.damaged {
		return 0, errMetadata
	}
	return rows, err
}

// named replaces an error that names the limit of loads.
func (r *Parameters) named(err error) error {
	if doriserr.Is(err, doriserr.ExceededLimit) {
		return doriserr.New(doriserr.PacketTooLarge, "the parameters exceed max_allowed_packet (%d bytes): send fewer rows at a time, or raise it", r.p.limit)
	}
	return err
}

// Double returns a value of the last batch if it is a float64.
func (r *Parameters) Double(row int64, column int) (v float64, ok bool) {
	f := r.columns[column]
	if f.kind != float || f.width != 8 || f.isNull(row) {
		return 0, false
	}
	return math.Float64frombits(unsigned(f.raw(row))), true
}

// AppendLiteral appends a value of the last batch: NULL, TRUE, FALSE, a number, or a text in quotes.
// Dates and times are texts, and lists, maps and structs JSON texts.
func (r *Parameters) AppendLiteral(dst []byte, row int64, column int) ([]byte, error) {
	f := r.columns[column]
	if f.isNull(row) {
		return append(dst, "NULL"...), nil
	}
	switch f.kind {
	case boolean, integer, unsignedInteger, decimal:
		return append(dst, r.p.scalar(f, row)...), nil
	case float:
		v := value.Float64FromBytes(f.raw(row)) // FLOAT columns are compared as doubles
		if !math.IsNaN(v) && !math.IsInf(v, 0) {
			return strconv.AppendFloat(dst, v, 'e', -1, 64), nil
		}
	case timeOfDay:
		// arrow-go's driver for database/sql sends a time.Time as a time of day that counts from 1970.
		if n := signed(f.raw(row)); f.unit == time.Nanosecond && (n < 0 || n >= int64(24*time.Hour)) {
			instant := *f
			instant.kind, instant.zoned = timestamp, true
			f = &instant
		}
	}
	r.p.text = r.p.text[:0]
	r.p.column(f, row)
	return token.AppendString(dst, r.p.text, r.noBackslash), r.named(r.p.err)
}
