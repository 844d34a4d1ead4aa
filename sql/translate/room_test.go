package translate_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/sql/translate"
)

// nest puts an expression into the place of x in a form, n times.
func nest(form, inner string, n int) string {
	for range n {
		inner = strings.ReplaceAll(form, "x", inner)
	}
	return inner
}

func numbered(form string, n int) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = fmt.Sprintf(form, i)
	}
	return strings.Join(parts, ", ")
}

// TestRepetitionIsBounded: short statements that would become gigabytes are refused.
func TestRepetitionIsBounded(t *testing.T) {
	large := nest("greatest(x, 1)", "id", 13)
	wide := "with w as (select " + numbered("1 c%d", 1000) + ") "
	for name, sql := range map[string]string{
		"CASE":      "select case " + large + strings.Repeat(" when 1 then 1", 5000) + " end from users",
		"field":     "select field(" + large + strings.Repeat(", 1", 5000) + ") from users",
		"IN":        "select " + large + " in (1" + strings.Repeat(", 1", 5000) + ") from users",
		"positions": "select " + large + " from users group by 1" + strings.Repeat(", 1", 5000),
		"stars":     wide + "select w.*" + strings.Repeat(", w.*", 5000) + " from w",
		"tables":    wide + "select 1" + strings.Repeat(", (select 1 from w)", 5000),
		"joins":     wide + "select 1 from " + numbered("w w%d", 5000),
		"windows":   "select 1 from users window " + numbered("w%d as ()", 5000),
		"divisors":  "select " + nest("1 / (x)", "id", 40) + " from users",
		"BETWEEN":   "select " + nest("(x) between false and true", "flag", 40) + " from users",
	} {
		if _, err := translate.Select(sql, env(t)); !doriserr.Is(err, doriserr.Analysis) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestEndsWithItsStatement ends the statement at each moment at which the translation asks.
func TestEndsWithItsStatement(t *testing.T) {
	const sql = "select id + 1 from (select * from users) u join orders using (id) where id in (1, 2)"
	e := env(t)
	asked, end := 0, 0
	e.Ended = func() error {
		if asked++; asked > end {
			return context.Canceled
		}
		return nil
	}
	for ; ; asked, end = 0, end+1 {
		_, err := translate.Select(sql, e)
		if asked <= end {
			if err != nil || end == 0 {
				t.Errorf("asked %d times: %v", asked, err)
			}
			return
		}
		if !errors.Is(err, context.Canceled) {
			t.Fatalf("ended after %d questions: %v", end, err)
		}
	}
}
