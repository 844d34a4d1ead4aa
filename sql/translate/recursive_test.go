package translate_test

import (
	"strings"
	"testing"

	"dorisgo/sql/translate"
)

func TestRecursionWarnings(t *testing.T) {
	e := env(t)
	for _, tt := range []struct{ first, step, want string }{
		{"DATE '2024-01-31'", "x + INTERVAL 36 HOUR", "rounds the values of column 'x' to its type date"},
		{"DATE '2024-01-31'", "x + INTERVAL 1 DAY", ""},
		{"CAST('2024-01-31' AS DATETIME)", "x + INTERVAL 5 MICROSECOND", "rounds the values of column 'x'"},
		{"1.00000000", "x * x * x * x", "only 6 digits"},
		{"1.00000000", "x + 1", ""},
		{"'2024-01-31'", "x + INTERVAL 1 DAY", ""},
		{"'2024-01-31 22:00:00'", "x + INTERVAL 1 HOUR", ""},
		{"'2024-01-31'", "x + INTERVAL 1 HOUR", "column 'x' is a text"},
		{"'2024-01-31 22:00'", "x + INTERVAL 1 HOUR", "column 'x' is a text"},
		{"'2024/01/31'", "x + INTERVAL 1 DAY", "column 'x' is a text"},
		{"'08:00:00'", "x + INTERVAL 30 MINUTE", "column 'x' is a text"},
	} {
		tr, err := translate.Select("WITH RECURSIVE r (x) AS (SELECT "+tt.first+" UNION ALL SELECT "+tt.step+" FROM r) SELECT x FROM r", e)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(tr.Warnings, "\n"); !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%s, then %s warns %q, want %q", tt.first, tt.step, got, tt.want)
		}
	}
}
