package value

import (
	"math/big"
	"math/bits"
)

// MulDecimal is a * b * 10^shift for unscaled values, rounded half away from
// zero. ok is false if it has more than 38 digits.
func MulDecimal(a, b Int128, shift int) (v Int128, ok bool) {
	ah, al, an := a.magnitude()
	bh, bl, bn := b.magnitude()
	if bh == 0 && shift <= 0 && -shift < len(pow10) {
		unit := pow10[-shift]
		if m, fits := (uint128{ah, al}).mulAdd(bl, unit/2); fits {
			return quotient(m, unit, an != bn)
		}
	}
	n := new(big.Int).Mul(a.Big(), b.Big())
	if shift >= 0 {
		return decimalFromBig(n.Mul(n, tens[shift]))
	}
	half := new(big.Int).Rsh(tens[-shift], 1)
	if n.Sign() < 0 {
		half.Neg(half)
	}
	return decimalFromBig(n.Quo(n.Add(n, half), tens[-shift]))
}

// DivDecimal is a / b * 10^shift without its fraction, for unscaled values and a
// b that is not 0. ok is false if it has more than 38 digits.
func DivDecimal(a, b Int128, shift int) (v Int128, ok bool) {
	ah, al, an := a.magnitude()
	bh, bl, bn := b.magnitude()
	if bh == 0 && max(shift, -shift) < len(pow10) {
		m, fits := uint128{ah, al}.mulAdd(pow10[max(shift, 0)], 0)
		if over, d := bits.Mul64(bl, pow10[max(-shift, 0)]); fits && over == 0 {
			return quotient(m, d, an != bn)
		}
	}
	n, d := a.Big(), b.Big()
	if shift < 0 {
		d.Mul(d, tens[-shift])
	} else {
		n.Mul(n, tens[shift])
	}
	return decimalFromBig(n.Quo(n, d))
}

// quotient is m / d without its fraction, with a sign.
func quotient(m uint128, d uint64, neg bool) (Int128, bool) {
	q, _ := bits.Div64(m.hi%d, m.lo, d)
	v, ok := uint128{m.hi / d, q}.signed(neg)
	return v, ok && v.FitsDecimal(MaxDecimalPrecision)
}

func decimalFromBig(n *big.Int) (Int128, bool) {
	v, ok := Int128FromBig(n)
	return v, ok && v.FitsDecimal(MaxDecimalPrecision)
}

// tens holds 10^0 to 10^76, as many digits as two DECIMALs have. They are shared:
// no one may change them.
var tens = func() (p [2*MaxDecimalPrecision + 1]*big.Int) {
	for n := range p {
		p[n] = new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil)
	}
	return p
}()

// Pow10 is 10^n, which the caller must not change.
func Pow10(n int) *big.Int {
	if n < len(tens) {
		return tens[n]
	}
	return new(big.Int).Exp(tens[1], big.NewInt(int64(n)), nil)
}

// Big is v.
func (v Int128) Big() *big.Int {
	b := new(big.Int).Lsh(big.NewInt(v.Hi), 64)
	return b.Add(b, new(big.Int).SetUint64(v.Lo))
}

// Int128FromBig is b, and whether it fits.
func Int128FromBig(b *big.Int) (Int128, bool) {
	hi := new(big.Int).Rsh(b, 64)
	lo := new(big.Int).Sub(b, new(big.Int).Lsh(hi, 64))
	return Int128{Hi: hi.Int64(), Lo: lo.Uint64()}, hi.IsInt64()
}
