package insert

import (
	"cmp"
	"encoding/binary"
	"math"
	"strconv"

	"dorisgo/block"
	"dorisgo/value"
)

// param appends the next parameter.
func (d *Decoder) param(c *block.Column) error {
	p := d.params
	t, b, ok := p.Next()
	if !ok {
		return cmp.Or(p.CheckRest(), malformed("the statement has more parameters than the packet"))
	}
	return d.convertParam(c, t, b)
}

// convertParam appends a parameter. Integers go straight to integer columns,
// floating numbers to floating columns, and dates to those that hold them exactly. Everything else takes the way of
// its text, so that text and binary agree on every rule.
func (d *Decoder) convertParam(c *block.Column, t ParamType, b []byte) error {
	switch {
	case t.Type == typeNull:
		return d.null(c)
	case t.Type == typeDecimal, t.Type == typeNewDecimal:
		return d.numeral(c, b, value.Decimal)
	case isStringType(t.Type):
		return d.text(c, b)
	case isIntegerType(t.Type):
		if v := integerParam(t, b); v >= 0 || !t.Unsigned {
			if k := c.Kind(); k >= value.TinyInt && k <= value.BigInt && value.InIntegerRange(v, k) {
				c.AppendInt64(v)
				return nil
			}
		}
	case t.Type == typeDouble, t.Type == typeFloat:
		if d.appendFloat(c, value.Float64FromBytes(b)) {
			return nil
		}
	case t.Type == typeDate, t.Type == typeDateTime, t.Type == typeTimestamp:
		if appendMoment(c, b) {
			return nil
		}
	}
	p := d.params
	p.text = AppendParam(p.text[:0], t, b)
	if isIntegerType(t.Type) || t.Type == typeDouble || t.Type == typeFloat {
		return d.numeral(c, p.text, value.Double)
	}
	return d.text(c, p.text)
}

// appendFloat appends v to a floating column that can hold it.
func (d *Decoder) appendFloat(c *block.Column, v float64) bool {
	switch k := c.Type().Kind; {
	case k == value.Double, k == value.Float && (math.Abs(v) <= math.MaxFloat32 || v != v || math.IsInf(v, 0)):
		c.AppendFloat64(v)
		return true
	}
	return false
}

// appendMoment appends a date of 0, 4, 7 or 11 bytes to a column of which it is exactly a value.
func appendMoment(c *block.Column, b []byte) bool {
	if len(b) < 4 {
		return false
	}
	year, month, day := int(binary.LittleEndian.Uint16(b)), int(b[2]), int(b[3])
	var seconds, fraction int64
	if len(b) >= 7 {
		if b[4] > 23 || b[5] > 59 || b[6] > 59 {
			return false
		}
		seconds = int64(b[4])*3600 + int64(b[5])*60 + int64(b[6])
	}
	if len(b) == 11 {
		fraction = int64(binary.LittleEndian.Uint32(b[7:]))
	}
	if !value.ValidDate(year, month, day) || fraction >= 1e6 {
		return false
	}
	days := int64(value.DaysFromCivil(year, month, day))
	switch k := c.Kind(); {
	case k == value.Date && seconds == 0 && fraction == 0:
		c.AppendInt64(days)
	case k == value.DateTime && !c.Type().IsInstant() && (fraction == 0 || value.RoundDateTime(fraction, c.Type().Scale) == fraction):
		c.AppendInt64((days*24*3600+seconds)*1e6 + fraction)
	default:
		return false
	}
	return true
}

func isIntegerType(t byte) bool {
	return t == typeTiny || t == typeShort || t == typeLong || t == typeLongLong || t == typeInt24 || t == typeYear
}

// integerParam is the value of an integer parameter. An unsigned one of 2^63
// or more comes out negative.
func integerParam(t ParamType, b []byte) int64 {
	v := value.Int64FromBytes(b)
	if len(b) < 8 && (t.Unsigned || t.Type == typeYear) {
		return v & (1<<(8*len(b)) - 1)
	}
	return v
}

// AppendParam appends the text of a parameter from Params.Next that is not NULL.
func AppendParam(dst []byte, t ParamType, b []byte) []byte {
	switch t.Type {
	case typeFloat:
		return value.AppendFloat(dst, value.Float64FromBytes(b), value.Float)
	case typeDouble:
		return value.AppendFloat(dst, value.Float64FromBytes(b), value.Double)
	case typeDate, typeDateTime, typeTimestamp:
		return appendDateParam(dst, t.Type, b)
	case typeTime:
		return appendTimeParam(dst, b)
	}
	if !isIntegerType(t.Type) {
		return append(dst, b...)
	}
	v := integerParam(t, b)
	if t.Unsigned {
		return strconv.AppendUint(dst, uint64(v), 10)
	}
	return strconv.AppendInt(dst, v, 10)
}

// appendDateParam appends the text of a date of 0, 4, 7 or 11 bytes as it
// stands: whether it exists is for the column to say.
func appendDateParam(dst []byte, t byte, b []byte) []byte {
	var d [11]byte
	copy(d[:], b)
	dst = appendPadded(dst, uint64(binary.LittleEndian.Uint16(d[:])), 4)
	dst = appendPadded(append(dst, '-'), uint64(d[2]), 2)
	dst = appendPadded(append(dst, '-'), uint64(d[3]), 2)
	if t == typeDate && len(b) <= 4 {
		return dst
	}
	dst = appendPadded(append(dst, ' '), uint64(d[4]), 2)
	dst = appendPadded(append(dst, ':'), uint64(d[5]), 2)
	dst = appendPadded(append(dst, ':'), uint64(d[6]), 2)
	if len(b) < 11 {
		return dst
	}
	return appendPadded(append(dst, '.'), uint64(binary.LittleEndian.Uint32(d[7:])), 6)
}

// appendTimeParam appends the text of a time span of 0, 8 or 12 bytes.
func appendTimeParam(dst, b []byte) []byte {
	var d [12]byte
	copy(d[:], b)
	if d[0] != 0 {
		dst = append(dst, '-')
	}
	hours := uint64(binary.LittleEndian.Uint32(d[1:]))*24 + uint64(d[5])
	dst = appendPadded(dst, hours, 2)
	dst = appendPadded(append(dst, ':'), uint64(d[6]), 2)
	dst = appendPadded(append(dst, ':'), uint64(d[7]), 2)
	if len(b) < 12 {
		return dst
	}
	return appendPadded(append(dst, '.'), uint64(binary.LittleEndian.Uint32(d[8:])), 6)
}

// appendPadded appends v with at least width digits.
func appendPadded(dst []byte, v uint64, width int) []byte {
	var buf [20]byte
	d := strconv.AppendUint(buf[:0], v, 10)
	for range width - len(d) {
		dst = append(dst, '0')
	}
	return append(dst, d...)
}
