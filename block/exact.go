package block

import (
	"math"

	"dorisgo/value"
)

// twoDays keeps an instant so far from the ends of the calendar that it has a local time in every zone.
const twoDays = 48 * 3600 * 1_000_000

// AppendExact appends a value of another type if the column can hold it as it is, and reports whether it could. That
// gives what AppendText makes of its text. raw has the form of Raw, but may be out of the range of its type.
func (c *Column) AppendExact(t *value.Type, raw []byte, o *ConvertOptions) (ok bool) {
	k := c.typ.Kind
	if k >= value.TinyInt && k <= value.BigInt && t.Kind >= value.TinyInt && t.Kind <= value.BigInt {
		n := value.Int64FromBytes(raw)
		if ok = value.InIntegerRange(n, k); ok {
			c.AppendInt64(n)
		}
		return ok
	}
	if k != t.Kind {
		return false
	}
	switch k {
	case value.Boolean:
		ok = raw[0] <= 1
	case value.Float, value.Double: // all NaNs become one
		ok = !math.IsNaN(value.Float64FromBytes(raw))
	case value.Decimal:
		ok = t.Scale == c.typ.Scale && value.Int128FromBytes(raw).FitsDecimal(c.typ.Precision)
	case value.Date:
		days := value.Int64FromBytes(raw)
		ok = days >= int64(value.MinDate) && days <= int64(value.MaxDate)
	case value.DateTime:
		micros := value.Int64FromBytes(raw)
		ok = micros >= value.MinDateTime+twoDays && micros <= value.MaxDateTime-twoDays && t.IsInstant() == c.typ.IsInstant() && micros%unitOfScale[c.typ.Scale] == 0
	case value.Array:
		if t.Of != c.typ.Of || len(raw) > o.stringLimit() || !c.Fits(len(raw)) {
			return false
		}
		c.AppendBytes(raw)
		return true
	}
	if ok {
		c.data = append(c.data, raw...)
		c.grew()
	}
	return ok
}

// unitOfScale has the microseconds of the last digit of a DATETIME.
var unitOfScale = [...]int64{1e6, 1e5, 1e4, 1e3, 100, 10, 1}
