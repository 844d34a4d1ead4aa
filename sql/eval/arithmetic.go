package eval

import (
	"cmp"
	"math"
	"math/big"

	"dorisgo/doriserr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// maxDigits bounds exact numbers in mode Values: twice the digits of the widest type.
const maxDigits = 2 * value.MaxDecimalPrecision

var errTooManyDigits = doriserr.New(doriserr.OutOfRange, "a number in an expression has more than %d digits", maxDigits)

// arithmetic is an operator on two numbers. NULL gives NULL, and so does a division by zero in a query.
type arithmetic struct {
	op syntax.Op
	// exact returns the digits of the result, of which scale are behind the point.
	exact func(env *Env, l, r Value, scale int) *big.Int
	float func(l, r float64) float64
}

func (a arithmetic) apply(env *Env, args []Value) (Value, error) {
	if env.Mode == Query && min(args[0].Type.Kind, args[1].Type.Kind) == value.Invalid {
		return Null(doubleType), nil // the literal NULL decides, whatever stands beside it
	}
	l, errLeft := env.operand(args[0])
	r, errRight := env.operand(args[1])
	if err := cmp.Or(errLeft, errRight); err != nil {
		return Value{}, err
	}
	t, err := env.resultType(a.op, l, r)
	byZero := (a.op == syntax.Div || a.op == syntax.Mod) && !r.Null && r.float() == 0
	switch {
	case err != nil:
		return Value{}, err
	case l.Null || r.Null, byZero && env.Mode == Query:
		return Null(t), nil
	case byZero:
		return Value{}, doriserr.New(doriserr.DataQuality, "division by zero: write NULLIF(divisor, 0) to store NULL")
	case a.op == syntax.Mod && env.Mode == Query && (t == doubleType || t.Scale < r.Type.Scale):
		return Value{}, ErrDeclined // an operand is rounded, which changes a remainder altogether
	case t == doubleType:
		if f := a.float(l.float(), r.float()); !math.IsInf(f, 0) && !math.IsNaN(f) {
			return Double(f), nil
		}
		return Value{}, doriserr.New(doriserr.OutOfRange, "DOUBLE value is out of range in an expression")
	}
	v := Value{Type: t, n: a.exact(env, l, r, int(t.Scale))}
	switch {
	case env.Mode == Values && (v.n.CmpAbs(value.Pow10(maxDigits)) >= 0 || t.Scale > maxDigits):
		return v, errTooManyDigits
	case env.Mode == Values:
	case t == bigintType && !v.n.IsInt64():
		return v, doriserr.New(doriserr.OutOfRange, "BIGINT value %s is out of range", v.n)
	case !v.fitsIn(t), a.op != syntax.Mul && a.op != syntax.Div && !(l.fitsIn(t) && r.fitsIn(t)):
		return v, ErrDeclined // the engine words the error
	}
	return v, nil
}

// operand is v as a number.
func (env *Env) operand(v Value) (Value, error) {
	switch {
	case v.Type == boolType:
		v.Type.Kind = value.TinyInt
		return v, nil
	case v.IsNumber():
		return v, nil
	case v.Null:
		return Null(doubleType), nil
	case env.Mode != Values, !v.Type.IsVar():
		return v, ErrDeclined
	}
	text := v.AppendText(nil)
	f, err := value.ParseFloat(text, value.Double)
	if err != nil {
		return v, doriserr.New(doriserr.DataQuality, "'%s' is not a number", value.TruncateUTF8(text, 64))
	}
	return Double(f), nil
}

// resultType is the type that an operator gives for two numbers.
func (env *Env) resultType(op syntax.Op, l, r Value) (value.Type, error) {
	pl, sl := Digits(l.Type)
	pr, sr := Digits(r.Type)
	decimal := l.Type.Kind == value.Decimal || r.Type.Kind == value.Decimal
	if env.Mode == Values {
		decimal = sl+sr > 0
	}
	if op == syntax.Div && env.Into >= value.TinyInt && env.Into <= value.LargeInt {
		decimal = true // as in MySQL, so that 5 / 2 is rounded to 3
	}
	switch {
	case env.Mode == Assignment && max(pl-sl, pr-sr)+max(sl, sr) >= value.MaxDecimalPrecision:
		return value.Type{}, ErrDeclined // it might round or overflow, which the engine has to decide
	case l.isFloat() || r.isFloat() || op == syntax.Div && !decimal:
		return doubleType, nil
	case env.Mode == Values:
		_, scale, more := exactDigits(op, l.Type, r.Type)
		if more > 0 && env.finer() {
			more += FinerDigits
		}
		return value.Type{Kind: value.Decimal, Scale: uint8(scale + more)}, nil
	case decimal:
		return DecimalResult(op, l.Type, r.Type, false), nil
	}
	return value.Type{Kind: max(l.Type.Kind, r.Type.Kind, value.BigInt)}, nil
}

func negate(env *Env, a []Value) (Value, error) {
	v, err := env.operand(a[0])
	if v.f = -v.f; v.n != nil {
		v.n = new(big.Int).Neg(v.n)
	}
	return v, err
}

func add(_ *Env, l, r Value, scale int) *big.Int {
	return new(big.Int).Add(l.digits(scale), r.digits(scale))
}

func subtract(_ *Env, l, r Value, scale int) *big.Int {
	return new(big.Int).Sub(l.digits(scale), r.digits(scale))
}

func remainder(_ *Env, l, r Value, scale int) *big.Int {
	return new(big.Int).Rem(l.digits(scale), r.digits(scale))
}

func multiply(_ *Env, l, r Value, scale int) *big.Int {
	return shift(new(big.Int).Mul(l.n, r.n), scale-int(l.Type.Scale)-int(r.Type.Scale))
}

// divide cuts the quotient off, as Doris does, except in mode Values.
func divide(env *Env, l, r Value, scale int) *big.Int {
	dividend := l.digits(scale + int(r.Type.Scale))
	if env.Mode == Values {
		return roundedQuotient(dividend, r.n)
	}
	return new(big.Int).Quo(dividend, r.n)
}

// fitsIn reports whether a type has room for an exact number.
func (v Value) fitsIn(t value.Type) bool {
	if t.Kind != value.Decimal {
		return fits(v.n, t.Kind)
	}
	return v.digits(int(t.Scale)).CmpAbs(value.Pow10(int(t.Precision))) < 0
}

// digits are those of an exact number when scale of them are behind the point.
func (v Value) digits(scale int) *big.Int { return shift(v.n, scale-int(v.Type.Scale)) }

// shift is n times 10^places, rounded.
func shift(n *big.Int, places int) *big.Int {
	switch {
	case places > 0:
		return new(big.Int).Mul(n, value.Pow10(places))
	case places < 0:
		return roundedQuotient(n, value.Pow10(-places))
	}
	return n
}

// roundedQuotient is n/d, rounded half away from zero.
func roundedQuotient(n, d *big.Int) *big.Int {
	q, r := new(big.Int).QuoRem(n, d, new(big.Int))
	if r.Lsh(r, 1).CmpAbs(d) >= 0 {
		q.Add(q, big.NewInt(int64(n.Sign()*d.Sign())))
	}
	return q
}
