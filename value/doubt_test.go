package value

import (
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestDoubts(t *testing.T) {
	east := time.FixedZone("", 2*3600)
	for _, tt := range []struct {
		typ   Type
		want  Doubt
		texts string
	}{
		{Type{Kind: BigInt}, 0, "1|-1|1.0|1e2|1.5e1|100e-2|0e-5|007"},
		{Type{Kind: BigInt}, Fraction, "1.5|-0.1|1e-1|15e-1|9007199254740993.5"},
		{decimalType(9, 1), 0, "1.5|1.50|-1.500000|150e-2|12|0.00| 1.5 "},
		{decimalType(9, 1), Rounded, "19.99|0.01|-1.25|1e-2|1.50000000000000000000001"},
		{Type{Kind: Boolean}, 0, "0|1|1.0|-0|true|off|\x01"},
		{Type{Kind: Boolean}, Rounded, "2|-1|0.5|10|1e50"},
		{Type{Kind: Float}, 0, "0.1|1.1000000000|16777216|3.1415927|0.10000000149011612|3.4028235e38|1e-45|1e20|nan|-inf|0|-0.0"},
		{Type{Kind: Float}, Rounded, "16777217|16.000001|3.141592653589793|123456.785|1e39|1e-46"},
		{Type{Kind: Double}, 0, "0.1|0.30000000000000004|0.10000000000000001|9007199254740992|1152921504606846976|1152921504606847000|1e23|5e-324|1.7976931348623157e308"},
		{Type{Kind: Double}, Rounded, "9007199254740993|99999999999999.99|0.12345678901234567|0.1234567890123456789|1e309|1e-400"},
		{Type{Kind: Date}, 0, "2025-10-01|20251001|2025-10-01 00:00:00.000|2025-10-01T00:00:00Z|2025-09-30T22:00:00Z"},
		{Type{Kind: Date}, Rounded, "2025-10-01 23:30:00|2025-10-01 00:00:00.001|20251001120000|2025-10-01T00:00:00+09:00"},
		{Type{Kind: Date}, ShortYear, "03/09/24|03/09/24 10:00"},
		{Type{Kind: DateTime}, 0, "2025-10-01|2025.10.01 10.11.12|2025-10-01 10:11:12.000|2025-10-01T10:11:12+02:00|2025-10-01T10:11:12+0230"},
		{Type{Kind: DateTime}, Rounded, "2025-10-01 10:11:12.5|2025-10-01 10:11:12,001|2025.10.01 10.11.12.1|20251001101112.1|2025-10-01 10:11:2.5"},
		{Type{Kind: DateTime, Scale: 6}, 0, "2025-10-01 10:11:12.123456|2025-10-01T10:11:12.123456000Z"},
		{Type{Kind: DateTime, Scale: 6}, Rounded, "2025-10-01T10:11:12.123456789Z"},
		{Type{Kind: Time, Scale: 1}, 0, "10:11:12|-10:11:12.50|1 10:11"},
		{Type{Kind: Time, Scale: 1}, Rounded, "10:11:12.55|2025-10-01 10:11:12"},
		{Type{Kind: String}, 0, "1.5|03/09/24"},
	} {
		for text := range strings.SplitSeq(tt.texts, "|") {
			if got := DoubtOf(&tt.typ, []byte(text), east, false); got != tt.want {
				t.Errorf("%q as %s: doubt %d, want %d", text, tt.typ, got, tt.want)
			}
		}
	}
}

// TestFloatsOfManyDigits holds the quick reading and judging of floating numbers against exact arithmetic.
func TestFloatsOfManyDigits(t *testing.T) {
	seed := rand.Uint64()
	rng := rand.New(rand.NewPCG(seed, 0))
	for range 20_000 {
		k, bits, most := Double, 64, 18
		if rng.IntN(2) == 0 {
			k, bits, most = Float, 32, 10
		}
		digits, fraction := rng.Uint64N(pow10[most-rng.IntN(4)])/10*10+1+rng.Uint64N(9), rng.IntN(most+1)
		text := fmt.Sprintf("%0*d", fraction+1, digits)
		text = strings.TrimSuffix(text[:len(text)-fraction]+"."+text[len(text)-fraction:], ".")
		want, _ := strconv.ParseFloat(text, bits)
		if got, ok := ShortFloat([]byte(text), 0, len(text), k); ok && got != want {
			t.Fatalf("seed %d: %s is read as %v, want %v", seed, text, got, want)
		}
		off := new(big.Rat).SetFloat64(want)
		off.Mul(off, new(big.Rat).SetUint64(pow10[fraction])).Sub(off, new(big.Rat).SetUint64(digits))
		units, _ := off.Float64()
		shortest := strconv.FormatFloat(want, 'f', -1, bits)
		if got := DoubtOf(&Type{Kind: k}, []byte(text), nil, false); math.Abs(units) != 0.5 && (got == Rounded) != (math.Abs(units) > 0.5 && shortest != text) {
			t.Fatalf("seed %d: %s is stored as %s, with doubt %d", seed, text, shortest, got)
		}
	}
}

// FuzzDoubts: a number that leaves no doubt is stored exactly, and one that leaves a doubt is not.
func FuzzDoubts(f *testing.F) {
	for _, text := range []string{"1.50", "19.99", "15e-3", "2025-10-01 10:11:12.5", "-1:2:3.4"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, k := range []Kind{Boolean, Int, Float, Double, Date, DateTime, Time} {
			DoubtOf(&Type{Kind: k}, []byte(text), nil, false)
		}
		typ := decimalType(18, 2)
		v, err := ParseDecimal([]byte(text), typ.Precision, typ.Scale)
		if n, _ := scanNumber([]byte(text)); err != nil || max(n.exp, -n.exp) > 1000 {
			return
		}
		written, _ := new(big.Rat).SetString(strings.TrimSpace(text))
		stored, _ := new(big.Rat).SetString(string(AppendDecimal(nil, v, typ.Scale)))
		if got := DoubtOf(&typ, []byte(text), nil, false); (got == 0) != (written.Cmp(stored) == 0) {
			t.Errorf("%q is stored as %s, with doubt %d", text, stored, got)
		}
	})
}
