package sqltest

import (
	"fmt"
	"math/big"
	"testing"

	"pgregory.net/rapid"

	"dorisgo/value"
)

// TestRandomRounding holds each way to drop the digits of a DECIMAL against math/big. Narrow and wide ones take different paths.
func TestRandomRounding(t *testing.T) {
	a := newAsker(t, readSuite(t))
	rapid.Check(t, func(t *rapid.T) {
		precision := rapid.IntRange(2, value.MaxDecimalPrecision).Draw(t, "precision")
		scale := rapid.IntRange(1, precision).Draw(t, "scale")
		places := rapid.IntRange(0, scale-1).Draw(t, "places")
		digits := rapid.StringMatching(fmt.Sprintf(`-?([0-9]{1,%d}|9{%[1]d}|[0-9]{0,%d}50{%d})`, precision, precision-scale+places, scale-places-1)).Draw(t, "digits")
		unscaled, _ := new(big.Int).SetString(digits, 10)
		x := new(big.Rat).SetFrac(unscaled, value.Pow10(scale))
		literal := fmt.Sprintf("cast('%s' AS DECIMAL(%d, %d))", x.FloatString(scale), precision, scale)
		floor := new(big.Int).Div(unscaled, value.Pow10(scale))
		ceil := new(big.Int).Div(new(big.Int).Neg(unscaled), value.Pow10(scale))
		cut := new(big.Rat).SetFrac(new(big.Int).Quo(unscaled, value.Pow10(scale-places)), value.Pow10(places))
		for _, tc := range []struct{ sql, want string }{
			{fmt.Sprintf("round(%s, %d)", literal, places), x.FloatString(places)},
			{fmt.Sprintf("cast(%s AS DECIMAL(38, %d))", literal, places), x.FloatString(places)},
			{fmt.Sprintf("truncate(%s, %d)", literal, places), cut.FloatString(places)},
			{fmt.Sprintf("cast(%s AS LARGEINT)", literal), new(big.Int).Quo(unscaled, value.Pow10(scale)).String()},
			{fmt.Sprintf("floor(%s)", literal), floor.String()},
			{fmt.Sprintf("ceil(%s)", literal), ceil.Neg(ceil).String()},
		} {
			text := a.ask([]string{tc.sql}, "")[0].text
			got, ok := new(big.Rat).SetString(text)
			if want, _ := new(big.Rat).SetString(tc.want); !ok || got.Cmp(want) != 0 {
				t.Fatalf("%s is %s, want %s", tc.sql, text, tc.want)
			}
		}
	})
}
