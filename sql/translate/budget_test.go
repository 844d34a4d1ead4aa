package translate_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/sql/translate"
	"dorisgo/test/effort"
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

// TestRepetitionIsBounded: statements that would become gigabytes, or be planned for long, are refused.
func TestRepetitionIsBounded(t *testing.T) {
	effort.Needs(t, effort.Broad)
	large := nest("greatest(x, 1)", "id", 13)
	wide := "with w as (select " + numbered("1 c%d", 1000) + ") "
	for name, sql := range map[string]string{
		"ANDs":      "select 1 from users where " + strings.Repeat("(id <> 1 and id <> 2) and ", 2048) + "flag",
		"orders":    "select " + numbered("sum(id) over (order by id + %d)", 330) + " from users",
		"INs":       "select " + numbered("id in (select id + %d from users)", 170) + " from users",
		"outer":     "select " + numbered("(select max(id) from orders where user_id > u.id + %d)", 170) + " from users u",
		"scalars":   "select " + numbered("(select %d)", 750),
		"lambdas":   "select " + numbered("array_map(x -> x + %d, [id])", 1000) + " from users",
		"groups":    "select 1 from " + nest("(select id from x group by 1) d", "users", 24),
		"filtered":  "select 1 from " + nest("(select sum(id) over (partition by id) id from x where id > 0) d", "users", 21),
		"copies":    "select " + nest("(select avg(x) from users)", "balance", 12),
		"keys":      "select 1 from users group by " + numbered("id + %d", 4097),
		"a sum":     "select " + numbered("%d"+strings.Repeat(" + id", 490), 3) + " from users",
		"rows":      "select 1 from users where (id, score) in (" + numbered("(1, %d)", 25000) + ")",
		"positions": "select " + large + " from users group by 1" + strings.Repeat(", 1", 5000),
		"stars":     wide + "select w.*" + strings.Repeat(", w.*", 5000) + " from w",
		"tables":    wide + "select 1" + strings.Repeat(", (select 1 from w)", 5000),
		"joins":     wide + "select 1 from " + numbered("w w%d", 5000),
		"windows":   "select 1 from users window " + numbered("w%d as ()", 5000),
	} {
		if _, err := translate.Select(sql, env(t)); !doriserr.Is(err, doriserr.Analysis) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOrdinaryLargeStatementsAreAccepted(t *testing.T) {
	effort.Needs(t, effort.Usual)
	for name, where := range map[string]string{
		"ORs":      strings.Repeat("id = 1 and score = 2 or ", 10000) + "flag",
		"ANDs":     strings.Repeat("id <> 1 and ", 4095) + "flag",
		"decimals": "balance in (" + numbered("-%d.5", 70000) + ")",
		"a sum":    "id" + strings.Repeat(" + id", 490),
		"CASEs":    "id" + strings.Repeat(" + case when id = 1 then 1 else 0 end", 450),
		"groups":   "id in (select id from " + nest("(select id from x group by 1) d", "users", 20) + ")",
		"windows":  "exists (select " + numbered("sum(id) over (order by id rows %d preceding)", 1000) + " from users)",
		"concat":   "md5(concat(name" + strings.Repeat(", '|', ifnull(name, '')", 450) + ")) = 'a'",
		"quotes":   "name = ')''(' or name = '\"'",
	} {
		if _, err := translate.Select("select 1 as `)\"'` from users where "+where, env(t)); err != nil {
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
