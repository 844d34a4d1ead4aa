package translate

import (
	"slices"
	"testing"
)

func TestAmbiguousGroupKeyWarns(t *testing.T) {
	const from = " FROM (SELECT 1 time) t GROUP BY "
	for sql, want := range map[string][]int{
		"SELECT time DIV 300 AS time" + from + "time":         {1052},
		"SELECT time DIV 300 AS time" + from + "1":            nil,
		"SELECT time DIV 300 AS time" + from + "t.time":       nil,
		"SELECT time DIV 300 AS time" + from + "time DIV 300": nil,
		"SELECT time DIV 300 AS slot" + from + "slot":         nil,
		"SELECT time" + from + "time":                         nil,
	} {
		tr, err := Select(sql, &Env{})
		if err != nil {
			t.Fatal(err)
		}
		var got []int
		for _, text := range tr.Warnings {
			got = append(got, WarningCode(text))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s warns %q, want the codes %v", sql, tr.Warnings, want)
		}
	}
}
