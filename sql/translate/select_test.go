package translate_test

import (
	"fmt"
	"testing"

	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
)

// TestAnyGrouped: a column that is neither grouped nor aggregated is any of its values.
func TestAnyGrouped(t *testing.T) {
	cat, err := translatetest.New()
	if err != nil {
		t.Fatal(err)
	}
	env := translatetest.Env(cat)
	env.AnyGrouped = true
	for sql, want := range map[string]string{
		"select id, big from users group by id":                               `SELECT "__t0"."id" AS "id", any_value("__t0"."big") AS "big" FROM "__t0" GROUP BY "__t0"."id"`,
		"select id, big from users group by 1, 2":                             `SELECT "__t0"."id" AS "id", "__t0"."big" AS "big" FROM "__t0" GROUP BY "__t0"."id", "__t0"."big"`,
		"select count(*) from users group by id having big > 1 order by huge": `SELECT count(*) AS "count(*)" FROM "__t0" GROUP BY "__t0"."id" HAVING (any_value("__t0"."big") > 1) ORDER BY any_value("__t0"."huge") ASC NULLS FIRST`,
		"select id + 1 as x from users group by x":                            `SELECT (CAST("__t0"."id" AS BIGINT) + 1) AS "x" FROM "__t0" GROUP BY (CAST("__t0"."id" AS BIGINT) + 1)`,
	} {
		tr, err := translate.Select(sql, env)
		if err != nil || tr.SQL != want {
			t.Errorf("%s:\n%v\n%v\nwant\n%s", sql, tr, err, want)
		}
	}
}

// TestAmong: what columns have to equal is known, unless rows of NULLs may be made for the
// table.
func TestAmong(t *testing.T) {
	cat, err := translatetest.New()
	if err != nil {
		t.Fatal(err)
	}
	for sql, want := range map[string]string{
		"select 1 from users where name = 'a' and city = database() and id = 3":                                  "map[0:[3] 1:[a] 3:[test]]",
		"select 1 from users where 'a' = name or city = 'b'":                                                     "map[]",
		"select 1 from users u join orders o on o.status = 'x' and u.name <> 'y'":                                "map[] map[3:[x]]",
		"select 1 from users u left join orders o on o.status = 'x' and u.name = 'y'":                            "map[] map[3:[x]]",
		"select 1 from users u left join orders o on o.user_id = u.id where o.status = 'x' and not u.name = 'y'": "map[] map[]",
	} {
		tr, err := translate.Select(sql, translatetest.Env(cat))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, ref := range tr.Tables {
			got += fmt.Sprint(" ", ref.Among)
		}
		if got != " "+want {
			t.Errorf("%s: %s, want %s", sql, got, want)
		}
	}
}

func TestJoinHintsChangeNothing(t *testing.T) {
	e := env(t)
	for _, join := range []string{"join", "left semi join"} {
		want, err := translate.Select("select a.id from users a "+join+" users b on a.id = b.id", e)
		if err != nil {
			t.Fatal(err)
		}
		for _, hint := range []string{" [broadcast] ", "[SHUFFLE]"} {
			if got, err := translate.Select("select a.id from users a "+join+hint+"users b on a.id = b.id", e); err != nil || got.SQL != want.SQL {
				t.Errorf("%s%s: %+v, %v", join, hint, got, err)
			}
		}
	}
}
