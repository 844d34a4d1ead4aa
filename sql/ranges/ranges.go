// Package ranges solves a comparison for its column: of date(t) = '2025-03-05' it makes a range of t.
//
// Start with Solve. Each monotonic function has a Func, which maps a range of its results to a range
// of its operand. That range may be too wide, but never too narrow (TestRandomPruning in test/randtest).
// Pattern solves LIKE, and PartSum conditions such as month(t) = 4.
// TrendOf says how the order of such a function follows from that of its column.
package ranges

import (
	"encoding/binary"
	"math"
	"math/big"
	"slices"
	"strconv"
	"time"

	"dorisgo/value"
	"dorisgo/value/domain"
)

// Constant is a literal or a folded expression.
type Constant struct {
	Type value.Type
	Text string
	Null bool
}

// Call is a call of a monotonic function in which all arguments but one are constants.
type Call struct {
	Func            Func
	Operand, Result value.Type
	// Position is that of the operand among the arguments, and Args are the others.
	Position int
	Args     []Constant
	// Zone is the session's.
	Zone *time.Location
}

// span is the numbers from low up to, but without, high. A nil end is infinite. Dates count as
// microseconds since 1970.
type span struct{ low, high *big.Rat }

// Solve returns the values of a column for which "calls(column) o c" may be true. The outermost call comes first.
func Solve(column value.Type, calls []Call, o domain.Order, c Constant) domain.Set {
	compared := column
	if len(calls) > 0 {
		compared = calls[0].Result
	}
	switch {
	case c.Null:
		return domain.Set{Type: column}
	case isText(column) && isText(c.Type) && len(calls) == 0:
		return domain.Compared(column, o, []byte(c.Text))
	case isText(column) && isText(c.Type) && len(calls) == 1 && o == domain.Equal && calls[0].takesPrefix():
		return Pattern{Prefix: c.Text}.Solve(column, nil, true, nil)
	case isFloat(column) && !slices.ContainsFunc(calls, Call.changesFloat):
		return solveFloat(column, o, c)
	case !isExact(column) && !isDate(column), isDate(compared) != isDate(c.Type), isText(compared) != isText(c.Type):
		return domain.NotNull(column)
	case len(calls) == 0:
		if s, ok := solvePlain(column, o, c); ok {
			return s
		}
	}
	equal := equalTo(compared, c)
	if isText(compared) && calls[0].Func.format != nil {
		equal, calls = formattedAs(calls[0].Func.format(calls[0]), c.Text), slices.Clone(calls)
		calls[0].Func.format = nil
	}
	if equal.low == nil {
		return domain.NotNull(column)
	}
	var out []domain.Range
	domain.Spans(o, [4]*big.Rat{nil, equal.low, equal.high, nil}, func(low, high *big.Rat) {
		s := span{low, high}
		if rounds(compared, c) {
			s = s.blurred()
		}
		out = append(out, s.ofColumn(column, calls))
	})
	return domain.New(column, out)
}

// ofColumn maps a span of the results of calls to a range of their column.
func (s span) ofColumn(column value.Type, calls []Call) domain.Range {
	for _, call := range calls {
		s = call.invert(s)
	}
	return domain.Range{Low: bound(column, s.low, domain.Below), High: bound(column, s.high, domain.Above)}
}

func (c Call) changesFloat() bool { return c.Func.invert != nil || c.Result.Kind != value.Double }

// invertLocal is invert without the conversions of instants.
func (c Call) invertLocal(s span) span {
	switch {
	case len(c.Args) > c.Func.args, !Supports(c.Result), c.Func.ofDates != (isDate(c.Operand) || isText(c.Operand)):
		return span{}
	case c.Func.format != nil:
		step := readAs[c.Func.format(c)]
		if step == 0 {
			return span{}
		}
		s = s.ceil(whole(step))
	case isFloat(c.Result):
		s = s.blurred()
	default:
		s = s.ceil(unit(c.Result))
	}
	if c.Func.invert != nil {
		s = c.Func.invert(c, s)
	}
	if isFloat(c.Result) {
		return s.blurred()
	}
	return s
}

// solvePlain is a shortcut without big numbers, for an integer or a date that the column can hold.
func solvePlain(t value.Type, o domain.Order, c Constant) (domain.Set, bool) {
	n, ok := c.integer()
	if !ok || t.Width() > 8 {
		return domain.Set{}, false
	}
	least, most, step := limits(t)
	if n <= least || n >= most || n%step != 0 {
		return domain.Set{}, false
	}
	switch o {
	case domain.Less:
		o, n = o|domain.Equal, n-step
	case domain.Greater:
		o, n = o|domain.Equal, n+step
	}
	return domain.Compared(t, o, physical(t, value.Int128FromInt64(n))), true
}

// exactDigits is how long a number may be for the engine to convert it to the nearest DOUBLE.
const exactDigits = 15

func solveFloat(t value.Type, o domain.Order, c Constant) domain.Set {
	f, err := c.float()
	switch {
	case err != nil, !isFloat(c.Type) && (!isExact(c.Type) || len(c.Text) > exactDigits):
		return domain.NotNull(t)
	case t.Kind == value.Double:
		return domain.Compared(t, o, binary.LittleEndian.AppendUint64(nil, math.Float64bits(f)))
	case float64(float32(f)) != f:
		o |= domain.Equal
	}
	return domain.Compared(t, o, binary.LittleEndian.AppendUint32(nil, math.Float32bits(float32(f))))
}

// equalTo is the span that has c and no other value of a type. If the comparison rounds, it has yet to be blurred.
func equalTo(t value.Type, c Constant) span {
	n := c.number()
	if n == nil || rounds(t, c) {
		return span{n, n}
	}
	return span{n, next(n, unit(t))}
}

// rounds reports whether the engine may round when it compares a value of a type with a finite constant.
func rounds(t value.Type, c Constant) bool {
	return isFloat(t) || isFloat(c.Type) && (t.Kind == value.Decimal || magnitude(c.number()) > 1<<52)
}

// bound is the end of a span as the first or last value of a column that lies within.
func bound(t value.Type, end *big.Rat, side domain.Side) domain.Bound {
	if end == nil {
		return beyond(side == domain.Above)
	}
	least, most, step := limits(t)
	if t.Kind == value.Decimal {
		end = quo(end, unit(t))
	}
	end = ceil(end, whole(step))
	if side == domain.Above {
		end = sub(end, whole(step))
	}
	n, fits := value.Int128FromBig(end.Num())
	if !fits || t.Width() <= 8 && (end.Cmp(whole(least)) < 0 || end.Cmp(whole(most)) > 0) {
		return beyond(end.Sign() > 0)
	}
	return domain.Bound{Side: side, Value: physical(t, n)}
}

func beyond(above bool) domain.Bound {
	if above {
		return domain.Bound{Side: domain.AboveAll}
	}
	return domain.Bound{Side: domain.BelowAll}
}

// limits are the extremes of a column of up to 64 bits, and the distance between its values.
func limits(t value.Type) (least, most, step int64) {
	switch t.Kind {
	case value.Date:
		return value.MinDateTime, value.MaxDateTime + 1 - day, day
	case value.DateTime:
		step = value.Pow10(int(value.MaxDateTimeScale - t.Scale)).Int64()
		return value.MinDateTime, value.MaxDateTime + 1 - step, step
	case value.Boolean:
		return 0, 1, 1
	}
	least, most = value.IntegerRange(min(t.Kind, value.BigInt))
	return least, most, 1
}

func physical(t value.Type, n value.Int128) []byte {
	if t.Kind == value.Date {
		n.Lo = uint64(int64(n.Lo) / day)
	}
	raw := binary.LittleEndian.AppendUint64(make([]byte, 0, 16), n.Lo)
	return binary.LittleEndian.AppendUint64(raw, uint64(n.Hi))[:t.Width()]
}

// unit divides all values of an expression. Within the engine, a DATETIME has microseconds whatever its type says.
func unit(t value.Type) *big.Rat {
	switch t.Kind {
	case value.Date:
		return whole(day)
	case value.Decimal:
		return new(big.Rat).SetFrac(big.NewInt(1), value.Pow10(int(t.Scale)))
	}
	return one
}

func isFloat(t value.Type) bool { return t.Kind == value.Float || t.Kind == value.Double }
func isDate(t value.Type) bool  { return t.Kind == value.Date || t.Kind == value.DateTime }
func isText(t value.Type) bool  { return t.Kind >= value.Char && t.Kind <= value.String }
func isExact(t value.Type) bool {
	return t.Kind >= value.Boolean && t.Kind <= value.Decimal && !isFloat(t)
}

// Supports reports whether Solve can use constants of a type.
func Supports(t value.Type) bool { return t.Kind >= value.Boolean && t.Kind <= value.String }

// IsTrue tests a BOOLEAN.
func (c Constant) IsTrue() bool { return c.Text == "1" || c.Text == "true" }

// date is the value of a date, or of a text that is read as one.
func (c Constant) date(zone *time.Location) (int64, bool) {
	n, err := value.ParseDateTime([]byte(c.Text), value.MaxDateTimeScale, zone)
	if c.Type.IsInstant() {
		n = (&value.Clock{Zone: zone}).Local(n)
	}
	return n, err == nil && (isDate(c.Type) || isText(c.Type))
}

// integer is the value of a date, a truth value or an integer.
func (c Constant) integer() (int64, bool) {
	switch {
	case isDate(c.Type):
		return c.date(time.UTC)
	case c.Type.Kind == value.Boolean:
		if c.IsTrue() {
			return 1, true
		}
		return 0, !c.Null
	}
	n, err := strconv.ParseInt(c.Text, 10, 64)
	return n, err == nil && isExact(c.Type)
}

func (c Constant) float() (float64, error) {
	if c.Type.Kind == value.Float {
		return strconv.ParseFloat(c.Text, 32)
	}
	return strconv.ParseFloat(c.Text, 64)
}

// number is nil for a constant that is neither a finite number nor a date.
func (c Constant) number() *big.Rat {
	if n, ok := c.integer(); ok {
		return whole(n)
	}
	if isExact(c.Type) {
		n, _ := new(big.Rat).SetString(c.Text)
		return n
	}
	if f, err := c.float(); err == nil && c.Type.Kind == value.Double {
		return new(big.Rat).SetFloat64(f)
	}
	return nil
}
