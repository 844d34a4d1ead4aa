package eval

import (
	"math"
	"math/big"
	"strings"
	"time"

	"dorisgo/block"
	"dorisgo/value"
)

// Value is the result of an expression. It is immutable.
type Value struct {
	// Type is the zero type for the literal NULL. In mode Values, a computed DECIMAL has no
	// precision, and only its text is of use.
	Type value.Type
	Null bool

	// The type says which of these holds the value: n for a BOOLEAN, an integer and the digits
	// of a DECIMAL; ticks for the days of a DATE and the microseconds of a DATETIME or a TIME.
	n     *big.Int
	f     float64
	ticks int64
	s     string
	// instant is that of a result of Now, and otherwise 0.
	instant int64
}

var (
	boolType   = value.Type{Kind: value.Boolean}
	bigintType = value.Type{Kind: value.BigInt}
	doubleType = value.Type{Kind: value.Double}
	textType   = value.Type{Kind: value.String}
)

// Null is NULL with a type.
func Null(t value.Type) Value { return Value{Type: t, Null: true} }

// Text is a STRING.
func Text(s string) Value { return Value{Type: textType, s: s} }

// Double is a DOUBLE.
func Double(f float64) Value { return Value{Type: doubleType, f: f} }

// Now is the DATETIME that a clock in t's zone shows, cut off after scale fraction digits.
func Now(t time.Time, scale uint8) Value {
	_, offset := t.Zone()
	micros, unit := t.Nanosecond()/1e3, int(math.Pow10(value.MaxDateTimeScale-int(scale)))
	instant := t.Unix()*1e6 + int64(micros-micros%unit)
	return Value{Type: value.Type{Kind: value.DateTime, Scale: scale}, ticks: instant + int64(offset)*1e6, instant: instant}
}

// For is the value on its way to a column of a type. A result of Now stays an instant if the column holds those.
func (v Value) For(t value.Type) Value {
	if t.IsInstant() && v.instant != 0 {
		v.Type.Precision, v.ticks = t.Precision, v.instant
	}
	return v
}

// Today is the DATE of t in its zone.
func Today(t time.Time) Value {
	year, month, day := t.Date()
	return Value{Type: value.Type{Kind: value.Date}, ticks: int64(value.DaysFromCivil(year, int(month), day))}
}

// Literal is the value that a text spells in a type; ok is false if it spells none.
func Literal(t value.Type, text string) (v Value, ok bool) {
	if t == textType {
		return Text(text), true // a column would limit its length
	}
	c := block.New([]value.Type{t}).Col(0)
	if c.AppendText([]byte(text), &block.ConvertOptions{}) != nil {
		return v, false
	}
	return Cell(c, 0), true
}

// Cell is the value in a row of a column.
func Cell(c *block.Column, row int) Value {
	v := Value{Type: c.Type(), Null: c.IsNull(row)}
	switch {
	case v.Null:
	case v.Type.IsVar():
		v.s = string(c.Raw(row))
	case v.isFloat():
		v.f = c.Float64(row)
	case !v.isExact():
		v.ticks = c.Int64(row)
	case v.Type.Width() == 16:
		v.n = c.Int128(row).Big()
	default:
		v.n = big.NewInt(c.Int64(row))
	}
	return v
}

// exact reads valid digits, which may have a sign and a point.
func exact(text string) Value {
	whole, fraction, point := strings.Cut(text, ".")
	v := Value{n: new(big.Int)}
	v.n.SetString(whole+fraction, 10)
	switch {
	case point || !fits(v.n, value.LargeInt):
		digits := len(strings.TrimLeft(whole, "+-0")) + len(fraction)
		v.Type = value.Type{Kind: value.Decimal, Precision: uint8(max(digits, 1)), Scale: uint8(len(fraction))}
	case fits(v.n, value.Int):
		v.Type.Kind = value.Int
	case fits(v.n, value.BigInt):
		v.Type.Kind = value.BigInt
	default:
		v.Type.Kind = value.LargeInt
	}
	return v
}

func fits(n *big.Int, k value.Kind) bool {
	if n.IsInt64() {
		return k == value.LargeInt || value.InIntegerRange(n.Int64(), k)
	}
	_, ok := value.Int128FromBig(n)
	return ok && k == value.LargeInt
}

func (v Value) isFloat() bool { return v.Type.Kind == value.Float || v.Type.Kind == value.Double }
func (v Value) isExact() bool { return v.IsNumber() && !v.isFloat() }

// IsNumber reports whether the type is a number or BOOLEAN.
func (v Value) IsNumber() bool { return v.Type.Kind >= value.Boolean && v.Type.Kind <= value.Decimal }

// ratio is the value of an exact number.
func (v Value) ratio() *big.Rat { return new(big.Rat).SetFrac(v.n, value.Pow10(int(v.Type.Scale))) }

// float is the DOUBLE that is nearest to a number.
func (v Value) float() float64 {
	if v.isFloat() {
		return v.f
	}
	f, _ := v.ratio().Float64()
	return f
}

// AppendText appends a value that is not NULL as a client would see it.
func (v Value) AppendText(dst []byte) []byte {
	switch k := v.Type.Kind; {
	case v.isExact() && v.Type.Scale == 0:
		return v.n.Append(dst, 10)
	case v.isExact():
		return append(dst, v.ratio().FloatString(int(v.Type.Scale))...)
	case v.isFloat():
		return value.AppendFloat(dst, v.f, k)
	case k == value.Date:
		return value.AppendDate(dst, int32(v.ticks))
	case v.Type.IsInstant():
		return new(value.Clock).Append(dst, v.ticks, v.Type.Scale)
	case k == value.DateTime:
		return value.AppendDateTime(dst, v.ticks, v.Type.Scale)
	case k == value.Time:
		return value.AppendTime(dst, v.ticks, v.Type.Scale)
	}
	return append(dst, v.s...)
}

// AppendTo appends the value to a column of its type. NULL suits any column.
func (v Value) AppendTo(c *block.Column) {
	switch {
	case v.Null:
		c.AppendNull()
	case v.Type.IsVar():
		c.AppendBytes([]byte(v.s))
	case v.isFloat():
		c.AppendFloat64(v.f)
	case !v.isExact():
		c.AppendInt64(v.ticks)
	case v.Type.Width() == 16:
		n, _ := value.Int128FromBig(v.n) // no type has more digits
		c.AppendInt128(n)
	default:
		c.AppendInt64(v.n.Int64())
	}
}

// truth is one of SQL's three truth values, in the order that makes AND min and OR max.
type truth int8

const (
	isFalse truth = iota
	isUnknown
	isTrue
)

func (t truth) value() Value {
	if t == isUnknown {
		return Null(boolType)
	}
	return boolean(t == isTrue)
}

func boolean(b bool) Value {
	if b {
		return Value{Type: boolType, n: big.NewInt(1)}
	}
	return Value{Type: boolType, n: new(big.Int)}
}

// IsTrue reports whether the value passes as a condition.
func (v Value) IsTrue() bool { return v.truth() == isTrue }

// truth: a number is true unless it is 0, a text if a BOOLEAN column would take it so.
func (v Value) truth() truth {
	switch {
	case v.Null:
		return isUnknown
	case v.IsNumber() && v.float() == 0:
		return isFalse
	case v.Type.IsVar():
		if b, err := value.ParseBool([]byte(v.s)); err != nil {
			return isUnknown
		} else if !b {
			return isFalse
		}
	}
	return isTrue
}
