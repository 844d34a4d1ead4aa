package translate_test

import (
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
