package arrow

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	apache "github.com/apache/arrow-go/v18/arrow"
)

// TestValuesEqualTexts: a value is stored, or refused, as its text is.
func TestValuesEqualTexts(t *testing.T) {
	const numbers = "BOOLEAN|TINYINT|INT|BIGINT|LARGEINT|FLOAT|DOUBLE|DECIMAL(3,2)|DECIMAL(18,2)|DECIMAL(38,10)"
	const times = "DATE|DATETIME|DATETIME(3)|DATETIME(6)|TIMESTAMPTZ(6)|TIMESTAMPTZ(0)"
	const lists = "ARRAY<INT>|ARRAY<BIGINT>|ARRAY<FLOAT>|ARRAY<DOUBLE>"
	const moments = "0|1|-1500|1761438600|1761438600123456|253402200000|253402300800|-62167219200|-62167219201|9000000000000000000"
	sources := []struct {
		typ        apache.DataType
		values, to string
	}{
		{ints.Int8, "0|1|-128", numbers},
		{ints.Int64, "1|-129|2147483648|-9223372036854775808", numbers},
		{ints.Float32, `0.1|-0.0|3e38|"NaN"|"-Inf"`, numbers},
		{ints.Float64, `0.1|-0.0|1e300|"NaN"|2`, numbers},
		{&apache.Decimal128Type{Precision: 38, Scale: 2}, `"0"|"-9.99"|"10.00"|"123456789012345678901234567890.12"`, numbers},
		{fixed.Date32, "0|-719528|-719529|2932896|2932897|2147483647", times},
		{&apache.TimestampType{Unit: apache.Second}, moments, times},
		{&apache.TimestampType{Unit: apache.Nanosecond}, moments, times},
		{fixed.Timestamp_s, moments, times},
		{fixed.Timestamp_us, moments, times},
		{apache.ListOf(ints.Int64), "[]|[1, null, -7]|[3000000000]", lists},
		{apache.FixedSizeListOf(2, ints.Float32), `[0.1, null]|["NaN", -0.0]|[1e20, 1]`, lists},
	}
	for seed := range uint64(500) {
		r := rand.New(rand.NewPCG(seed, 0))
		one := func(list string) string {
			items := strings.Split(list, "|")
			return items[r.IntN(len(items))]
		}
		s := sources[r.IntN(len(sources))]
		values := "[" + one(s.values) + ", null, " + one(s.values) + "," + one(s.values) + "]"
		body := stream(t, []column{{"v", s.typ, values}})
		printed := run{table: "v STRING", body: body}.decode(t).Rows
		for i, text := range printed {
			printed[i] = `"` + strings.ReplaceAll(text, `"`, `\"`) + `"`
		}
		printed[1] = "null"
		table := "v " + one(s.to)
		got := run{table: table, body: body}.decode(t)
		want := run{table: table, body: stream(t, []column{{"v", texts.String, "[" + strings.Join(printed, ",") + "]"}})}.decode(t)
		// A fraction is rounded for an integer column only if it comes as a number.
		if rounds := strings.Contains(values, ".") && strings.Contains(table, "INT"); !rounds && (got.Counts != want.Counts || !slices.Equal(got.Rows, want.Rows)) {
			t.Errorf("seed %d: %s %s into %s:\n got %+v\nwant %+v", seed, s.typ, values, table, got, want)
		}
	}
}
