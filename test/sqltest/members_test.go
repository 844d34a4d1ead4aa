package sqltest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"dorisgo/query/duck"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
	"dorisgo/test/effort"
)

// TestOnePassEqualsLists: the functions that read a nested value or a URL in place answer as the lists and
// patterns do that backends of the last release get.
func TestOnePassEqualsLists(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	texts := []string{"NULL", "''", "'a'", "'A'", "'null'", `'"'`, `'a", "b'`, `'\\'`, `'\n'`, "'[a]'", "'a:b'", "'é'", "'1'", "'twelve bytes'", "repeat('long ', 60)"}
	numbers := []string{"NULL", "0", "1", "-1", "11", "2", "-3", "2147483647", "2147483648", "1.0", "1.5", "'1'", "TRUE"}
	pieces := []string{"http", "://", "://", ":", "/", "?", "#", "@", "[", "]", "80", "a.b", " ", "\u00a0", `\n`, "é"}
	for seed := range uint64(effort.Pick(3, 20, 200)) {
		rnd := rand.New(rand.NewPCG(seed, 0))
		one := func(of []string) string { return of[rnd.IntN(len(of))] }
		some := func(separator string, most int, item func() string) string {
			items := make([]string, rnd.IntN(most+1))
			for i := range items {
				items[i] = item()
			}
			return strings.Join(items, separator)
		}
		text := func() string { return one(texts) }
		integer := func() string { return one(numbers[:8]) }
		rows := make([]string, 12)
		for i := range rows {
			rows[i] = fmt.Sprintf("(%d, CAST([%s] AS ARRAY<STRING>), CAST([%s] AS ARRAY<INT>), CAST(map(%s) AS MAP<STRING, INT>), named_struct('s', CAST(%s AS STRING), 'n', CAST(%s AS INT)), '%s')",
				i, some(",", 4, text), some(",", 4, integer), some(",", 3, func() string { return text() + "," + integer() }), text(), integer(),
				one([]string{"", "a://", " a://"})+some("", 8, func() string { return one(pieces) }))
		}
		items := []string{
			"o.s", "o.n", "size(a)", "array_distinct(a)", "map_keys(m)", "array_sum(n)", "array_avg(n)", "array_min(n)", "array_max(n)", "array_sum(array_range(i * 500))",
			"array_sort(a)", "size(array_concat(a, CAST(array_range(3000) AS ARRAY<STRING>)))",
		}
		for range 3 {
			items = append(items, "a["+one(numbers)+"]", "n["+one(numbers)+"]", "m["+text()+"]", "array_contains(a, "+text()+")", "array_position(a, "+text()+")",
				"array_position(n, "+one(numbers)+")", "map_contains_key(m, "+text()+")", "map_contains_value(m, "+one(numbers)+")")
		}
		for part := range strings.FieldsSeq("PROTOCOL AUTHORITY USERINFO HOST PORT PATH FILE QUERY REF") {
			items = append(items, "parse_url(u, '"+part+"')")
		}
		sql := "SELECT " + strings.Join(items, ", ") + " FROM (VALUES " + strings.Join(rows, ", ") + ", (99, NULL, NULL, NULL, NULL, NULL)) v (i, a, n, m, o, u) ORDER BY i"
		var answers [2][]string
		for i := range answers {
			env := translatetest.Env(r.cat)
			env.FeatureLevel = func() uint32 { return releasedLevel + uint32(i) }
			tr, err := translate.Select(sql, env)
			if err == nil {
				answers[i], err = r.lines(tr, &duck.Query{SQL: tr.SQL})
			}
			if err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			if tr.Calls("nested_at") != (i == 1) || tr.Calls("url_part") != (i == 1) {
				t.Fatalf("seed %d: both levels have the same translation", seed)
			}
		}
		if !slices.Equal(answers[0], answers[1]) {
			t.Fatalf("seed %d: %s\n got %s\nwant %s", seed, sql, strings.Join(answers[1], "\n"), strings.Join(answers[0], "\n"))
		}
	}
}
