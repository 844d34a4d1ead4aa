package block

import (
	"errors"
	"math"
	"time"
	"unicode/utf8"

	"dorisgo/value"
	"dorisgo/value/sets"
)

// ErrFull is the refusal of a value for which a column has no room: a column
// of variable length holds at most 2 GiB. Callers seal blocks long before.
var ErrFull = errors.New("block: column is full")

// ConvertOptions is what the conversion of text depends on besides the type.
type ConvertOptions struct {
	// Loc is the zone to which texts with a zone of their own are converted, and in which
	// the others are read as instants; nil is UTC.
	Loc *time.Location
	// StringLimit is the longest STRING, JSON, VARIANT or nested value in bytes, 0 for
	// value.MaxStringLength.
	StringLimit int
	// ByPosition is that of value.NestedOptions.
	ByPosition bool
	// Lossy skips value.CheckLoss, for a user who has asked for Doris' lenient conversion.
	Lossy bool
}

// Fits reports whether n more bytes of a value fit the column.
func (c *Column) Fits(n int) bool { return c.width > 0 || len(c.data)+n <= math.MaxInt32 }

// AppendText appends the value that text b spells, by the column's type (the
// rules are those of package value). On error
// nothing is appended; it is a *value.ConvError or ErrFull. b is copied. NULL
// has no text: see AppendNull. Except for nested types and sets, it does not allocate once the
// column has grown.
func (c *Column) AppendText(b []byte, o *ConvertOptions) error {
	if c.width > 0 && c.appendShort(b) {
		return nil
	}
	if err := c.checkLoss(b, o); err != nil {
		return err
	}
	return c.appendParsed(b, o)
}

// Convert is AppendText that also returns the text or the member that value.HasShortYear, which may alias b.
func (c *Column) Convert(b []byte, o *ConvertOptions) (shortYear []byte, err error) {
	switch c.typ.Kind { // the most common kinds need no other check
	case value.String:
		return nil, c.appendString(b, o.stringLimit())
	case value.VarChar:
		return nil, c.appendString(b, int(c.typ.Length))
	}
	if c.typ.IsNested() {
		var data []byte
		data, shortYear, err = c.nestedShape().Convert(c.data, b, o.nested())
		return shortYear, c.appendMade(data, err)
	}
	if value.HasShortYear(b, c.typ.Kind) {
		shortYear = b
	}
	return shortYear, c.AppendText(b, o)
}

// checkLoss is value.CheckLoss, unless the options allow the loss.
func (c *Column) checkLoss(b []byte, o *ConvertOptions) error {
	if o.Lossy {
		return nil
	}
	return value.CheckLoss(b, c.typ.Kind)
}

// appendShort appends a value in a common spelling, which loses nothing, or returns false.
func (c *Column) appendShort(b []byte) (ok bool) {
	var v int64
	switch k := c.typ.Kind; k {
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt:
		v, ok = value.ShortInteger(b, 0, len(b))
		ok = ok && value.InIntegerRange(v, k)
	case value.Date:
		var days int32
		days, ok = value.ShortDate(b, 0, len(b))
		v = int64(days)
	case value.DateTime:
		if !c.typ.IsInstant() {
			v, ok = value.ShortDateTime(b, 0, len(b), c.typ.Scale)
		} else if n := len(b) - 1; n >= len(time.DateTime) && b[n] == 'Z' && b[0] == '2' { // in UTC, and far from the limits
			v, ok = value.ShortDateTime(b, 0, n, c.typ.Scale)
		}
	case value.Float, value.Double:
		f, ok := value.ShortFloat(b, 0, len(b), k)
		if ok {
			c.AppendFloat64(f)
		}
		return ok
	case value.Decimal:
		v, ok = value.ShortDecimal(b, 0, len(b), c.typ.Scale)
		if ok = ok && max(v, -v) <= value.MaxDecimal64(c.typ.Precision); ok {
			c.AppendInt128(value.Int128{Lo: uint64(v), Hi: v >> 63})
		}
		return ok
	}
	if ok {
		c.AppendInt64(v)
	}
	return ok
}

// appendParsed reads the full grammar of the column's type.
func (c *Column) appendParsed(b []byte, o *ConvertOptions) error {
	switch k := c.typ.Kind; k {
	case value.TinyInt, value.SmallInt, value.Int, value.BigInt:
		return c.appendParsedInt64(value.ParseInteger(b, k))
	case value.VarChar, value.Char:
		return c.appendString(b, int(c.typ.Length))
	case value.String:
		return c.appendString(b, o.stringLimit())
	case value.JSON:
		return c.appendJSON(b, o)
	case value.Variant:
		return c.appendMade(value.AppendVariant(c.data, b, o.stringLimit()))
	case value.Bitmap, value.HLL:
		return c.appendMade(sets.Normalize(c.data, c.typ, b))
	case value.Boolean:
		v, err := value.ParseBool(b)
		if err != nil {
			return err
		}
		c.AppendBool(v)
	case value.LargeInt:
		return c.appendParsedInt128(value.ParseInt128(b))
	case value.Float, value.Double:
		v, err := value.ParseFloat(b, k)
		if err != nil {
			return err
		}
		c.AppendFloat64(v)
	case value.Decimal:
		return c.appendParsedInt128(value.ParseDecimal(b, c.typ.Precision, c.typ.Scale))
	case value.Date:
		v, err := value.ParseDateIn(b, o.Loc)
		return c.appendParsedInt64(int64(v), err)
	case value.DateTime:
		if c.typ.Precision != 0 {
			return c.appendInstant(b, o)
		}
		return c.appendParsedInt64(value.ParseDateTime(b, c.typ.Scale, o.Loc))
	case value.Time:
		return c.appendParsedInt64(value.ParseTime(b, c.typ.Scale))
	case value.Array, value.Map, value.Struct:
		return c.appendMade(c.nestedShape().Append(c.data, b, o.nested()))
	default:
		return value.NewConvError(value.Malformed, c.typ, b)
	}
	return nil
}

func (c *Column) appendParsedInt64(v int64, err error) error {
	if err == nil {
		c.AppendInt64(v)
	}
	return err
}

func (c *Column) appendParsedInt128(v value.Int128, err error) error {
	if err == nil {
		c.AppendInt128(v)
	}
	return err
}

func (o *ConvertOptions) stringLimit() int {
	if o.StringLimit > 0 {
		return o.StringLimit
	}
	return value.MaxStringLength
}

func (c *Column) appendString(b []byte, limit int) error {
	switch {
	case !utf8.Valid(b):
		return value.NewConvError(value.BadUTF8, c.typ, b)
	case len(b) > limit:
		return value.NewConvError(value.TooLong, c.typ, b)
	case !c.Fits(len(b)):
		return ErrFull
	}
	c.AppendBytes(b)
	return nil
}

func (c *Column) appendJSON(b []byte, o *ConvertOptions) error {
	switch {
	case !utf8.Valid(b):
		return value.NewConvError(value.BadUTF8, c.typ, b)
	case !value.ValidJSON(b):
		return value.NewConvError(value.Malformed, c.typ, b)
	case len(b) > o.stringLimit():
		return value.NewConvError(value.TooLong, c.typ, b)
	case !c.Fits(len(b)):
		return ErrFull
	}
	return c.appendMade(value.AppendCompactJSON(c.data, b), nil)
}

func (c *Column) nestedShape() *value.Shape {
	if c.shape == nil {
		c.shape = value.ShapeOf(c.typ)
	}
	return c.shape
}

func (o *ConvertOptions) nested() value.NestedOptions {
	return value.NestedOptions{Loc: o.Loc, Limit: o.StringLimit, ByPosition: o.ByPosition, Lossy: o.Lossy}
}

// appendMade takes c.data with one more value, unless there was an error.
func (c *Column) appendMade(data []byte, err error) error {
	switch {
	case err != nil:
		return err
	case len(data) > math.MaxInt32:
		return ErrFull
	}
	c.data, c.offsets = data, append(c.offsets, int32(len(data)))
	c.grew()
	return nil
}
