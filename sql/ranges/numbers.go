package ranges

import (
	"math"
	"math/big"

	"dorisgo/value"
)

// Func is a function that is monotonic in its operand, or nearly so. It must give NULL for NULL, and
// may give NULL or fail for any other value.
type Func struct {
	// invert returns a span that has all operands whose results are in s. It is nil if they are the same.
	invert func(c Call, s span) span
	// ofDates says that the operand must be a date or the text of one, and not a number.
	ofDates bool
	// elapsed says that it takes an instant as it is, and not as a local time.
	elapsed bool
	// cuts says that it is a Prefix.
	cuts bool
	// args is the most arguments that it may have besides the operand.
	args int
	// format is set if the result is the text of a date, which invert then gets in its place.
	format func(Call) string
	// band is nil for a function that has no Trend.
	band func(Call) band
	// move is nil for a function that has no MoveGrain.
	move func(Call) Grain
}

// The functions of numbers.
var (
	// Round goes to one of the two nearest integers.
	Round    = &Func{band: fixed(1, 1), invert: func(_ Call, s span) span { return s.widened(one) }}
	Negate   = &Func{band: fixed(-1, 0), invert: func(c Call, s span) span { return s.times(c, whole(-1)) }}
	Add      = operator(sumBand, func(_ Call, s span, n *big.Rat) span { return s.plus(neg(n)) })
	Subtract = operator(differenceBand, difference)
	Multiply = operator(productBand, func(c Call, s span, n *big.Rat) span {
		if n.Sign() == 0 {
			return span{}
		}
		return s.times(c, quo(one, n))
	})
	Divide = operator(quotientBand, func(c Call, s span, n *big.Rat) span {
		if c.Position != 0 {
			return span{}
		}
		if c.Result.Kind == value.Decimal {
			s = s.widened(unit(c.Result))
		}
		return s.times(c, n)
	})
	// DivideWhole is DIV.
	DivideWhole = operator(wholeQuotientBand, func(c Call, s span, n *big.Rat) span {
		if c.Position != 0 || !n.IsInt() {
			return span{}
		}
		return s.untruncated().times(c, n)
	})
)

// Cast is the conversion between two types, or nil if it is not monotonic.
func Cast(from, to value.Type) *Func {
	switch {
	case to.Kind == value.Date, to.Kind == value.DateTime && isDate(from) && from.Scale <= to.Scale:
		return ToDate
	case to.Kind == value.DateTime:
		_, _, step := limits(to)
		return &Func{ofDates: true, band: fixed(1, step), invert: func(_ Call, s span) span {
			s = s.ceil(whole(step))
			return span{s.plus(whole(-step / 2)).low, s.high} // the calendar's last second is rounded down
		}}
	case to.Kind == value.Boolean, !isExact(to) && to.Kind != value.Double:
		return nil
	case to.Kind == value.Double, isExact(from) && from.Scale <= to.Scale:
		return &Func{band: numberCastBand}
	}
	return &Func{band: numberCastBand, invert: func(_ Call, s span) span { return s.widened(unit(to)) }}
}

// operator is a function of the operand and a constant n.
func operator(of func(c Call, n float64) band, invert func(c Call, s span, n *big.Rat) span) *Func {
	return &Func{args: 1, band: byConstant(of), invert: func(c Call, s span) span {
		n := c.Args[0].number()
		if n == nil || isDate(c.Args[0].Type) {
			return span{}
		}
		if c.Result.Precision == value.MaxDecimalPrecision { // fraction digits may have been given up
			s = s.widened(unit(c.Result))
		}
		return invert(c, s, n)
	}}
}

func difference(c Call, s span, n *big.Rat) span {
	if c.Position == 0 {
		return s.plus(n)
	}
	return s.plus(neg(n)).times(c, whole(-1))
}

// each maps the finite ends of s.
func (s span) each(f func(end *big.Rat, high bool) *big.Rat) span {
	if s.low != nil {
		s.low = f(s.low, false)
	}
	if s.high != nil {
		s.high = f(s.high, true)
	}
	return s
}

func (s span) plus(n *big.Rat) span {
	return s.each(func(end *big.Rat, _ bool) *big.Rat { return add(end, n) })
}

func (s span) scaled(n *big.Rat) span {
	return s.each(func(end *big.Rat, _ bool) *big.Rat { return mul(end, n) })
}

// times is scaled for a factor that may be negative. The result is a span of the call's operand.
func (s span) times(c Call, n *big.Rat) span {
	s = s.scaled(n)
	if n.Sign() >= 0 {
		return s
	}
	s = span{s.high, s.low}
	if isFloat(c.Operand) || isFloat(c.Result) {
		return s.blurred()
	}
	return s.each(func(end *big.Rat, _ bool) *big.Rat { return next(end, unit(c.Operand)) })
}

func (s span) ceil(step *big.Rat) span {
	return s.each(func(end *big.Rat, _ bool) *big.Rat { return ceil(end, step) })
}

func (s span) widened(by *big.Rat) span { return span{s.plus(neg(by)).low, s.plus(by).high} }

// untruncated has the numbers that are in a span of integers once their fractions are cut off.
func (s span) untruncated() span {
	if s.low != nil && s.low.Sign() <= 0 {
		s.low = sub(s.low, one)
	}
	return s
}

// blurred allows for the rounding, underflow and overflow of DOUBLEs.
func (s span) blurred() span {
	const relative, tiny, huge = 0x1p-48, 0x1p-200, 0x1p200
	return s.each(func(end *big.Rat, high bool) *big.Rat {
		size := magnitude(end)
		if size > huge {
			return nil
		}
		margin := new(big.Rat).SetFloat64(size*relative + tiny)
		if high {
			return add(end, margin)
		}
		return sub(end, margin)
	})
}

var one = whole(1)

func whole(n int64) *big.Rat     { return new(big.Rat).SetInt64(n) }
func neg(a *big.Rat) *big.Rat    { return new(big.Rat).Neg(a) }
func add(a, b *big.Rat) *big.Rat { return new(big.Rat).Add(a, b) }
func sub(a, b *big.Rat) *big.Rat { return new(big.Rat).Sub(a, b) }
func mul(a, b *big.Rat) *big.Rat { return new(big.Rat).Mul(a, b) }
func quo(a, b *big.Rat) *big.Rat { return new(big.Rat).Quo(a, b) }

func magnitude(a *big.Rat) float64 {
	f, _ := a.Float64()
	return math.Abs(f)
}

// floor and ceil round to a multiple of step, and next is the least multiple above a.
func floor(a, step *big.Rat) *big.Rat {
	q := quo(a, step)
	return mul(q.SetInt(new(big.Int).Div(q.Num(), q.Denom())), step)
}
func ceil(a, step *big.Rat) *big.Rat { return neg(floor(neg(a), step)) }
func next(a, step *big.Rat) *big.Rat { return add(floor(a, step), step) }
