package value

import (
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

func TestCheckLoss(t *testing.T) {
	for _, tt := range []struct {
		kind          Kind
		kept, refused string
	}{
		{BigInt, "1|-1|1.0|1e2|1.5e1|100e-2|0e-5|007|x", "1.200|1.5|-0.1|1e-1|15e-1| 9007199254740993.5 "},
		{LargeInt, "1.", ".5"},
		{Boolean, "0|1|1.0|-0|true|off|\x01", "2|-1|0.5|10|1e50"},
		{Float, "0.1|16777217|3.4028235e38|1e-46|nan|-inf|0e99|0.001e40", "1e39|-3.5e38|400000000000000000000000000000000000000"},
		{Double, "1e39|9007199254740993|1e-400|1.7976931348623157e308|Infinity", "1e309|-1.8e308"},
	} {
		for text := range strings.SplitSeq(tt.kept, "|") {
			if err := CheckLoss([]byte(text), tt.kind); err != nil {
				t.Error(err)
			}
		}
		for text := range strings.SplitSeq(tt.refused, "|") {
			if CheckLoss([]byte(text), tt.kind) == nil {
				t.Errorf("a %s takes %q", Type{Kind: tt.kind}, text)
			}
		}
	}
}

func TestRoundFor(t *testing.T) {
	for _, tt := range []struct {
		from, to   Kind
		text, want string
	}{
		{Decimal, Int, "2.9", "3"},
		{Decimal, Int, "2.5", "3"},
		{Decimal, Int, "-2.5", "-3"},
		{Decimal, Int, "-0.4", "0"},
		{Decimal, Int, "2.5e0", "2"},
		{Decimal, BigInt, "9007199254740993.5", "9007199254740994"},
		{Decimal, LargeInt, "170141183460469231731687303715884105727.5", "170141183460469231731687303715884105727.5"},
		{Double, Int, "1998.9999999999998", "1999"},
		{Double, Int, "2.5", "2"},
		{Float, Int, "-3.5", "-4"},
		{Double, Int, "1e-05", "0"},
		{Double, Int, "NaN", "NaN"},
		{JSON, Int, "2.5", "3"},
		{Variant, Int, `"2.5"`, `"2.5"`},
		{String, Int, "2.5", "2.5"},
		{Double, Decimal, "2.5", "2.5"},
		{Double, Boolean, "0.6", "0.6"},
	} {
		if got := RoundFor([]byte(tt.text), tt.from, tt.to); string(got) != tt.want {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}

// TestFloatsOfManyDigits holds the quick reading of floating numbers against strconv.
func TestFloatsOfManyDigits(t *testing.T) {
	seed := rand.Uint64()
	rng := rand.New(rand.NewPCG(seed, 0))
	for range 20_000 {
		k := Double
		bits, most := 64, 18
		if rng.IntN(2) == 0 {
			k = Float
			bits, most = 32, 10
		}
		digits, fraction := rng.Uint64N(pow10[most-rng.IntN(4)])/10*10+1+rng.Uint64N(9), rng.IntN(most+1)
		text := fmt.Sprintf("%0*d", fraction+1, digits)
		text = strings.TrimSuffix(text[:len(text)-fraction]+"."+text[len(text)-fraction:], ".")
		want, _ := strconv.ParseFloat(text, bits)
		if got, ok := ShortFloat([]byte(text), 0, len(text), k); ok && got != want {
			t.Fatalf("seed %d: %s is read as %v, want %v", seed, text, got, want)
		}
	}
}

// FuzzCheckLoss: an integer column takes a text only if it stores it exactly, and a number within half a unit.
func FuzzCheckLoss(f *testing.F) {
	for _, text := range []string{"1.50", "19.00", "15e-3", "-2.5"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		v, err := ParseInteger([]byte(text), Int)
		if n, _ := ScanNumber([]byte(text)); err != nil || max(n.Exponent, -n.Exponent) > 1000 {
			return
		}
		written, _ := new(big.Rat).SetString(strings.TrimSpace(text))
		if err = CheckLoss([]byte(text), Int); (err == nil) != written.IsInt() {
			t.Errorf("%q is stored as %d: %v", text, v, err)
		}
		rounded, _ := new(big.Rat).SetString(strings.TrimSpace(string(RoundFor([]byte(text), Decimal, Int))))
		if off, _ := written.Sub(written, rounded).Float64(); !rounded.IsInt() || math.Abs(off) > 0.500001 {
			t.Errorf("%q is rounded to %s", text, rounded)
		}
	})
}
