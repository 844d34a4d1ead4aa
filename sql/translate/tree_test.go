package translate

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"dorisgo/meta"
	"dorisgo/sql/expr"
	"dorisgo/sql/logical"
	"dorisgo/value"
)

func mustSelect(t *testing.T, sql string) *Translated {
	t.Helper()
	table := &meta.Table{Name: "t", Columns: []meta.Column{
		{Name: "n", Type: value.Type{Kind: value.Int}}, {Name: "s", Type: value.Type{Kind: value.String}}, {Name: "d", Type: value.Type{Kind: value.DateTime}},
	}}
	tr, err := Select(sql, &Env{Catalog: Tables{"t": table}, DB: "db"})
	if err != nil {
		t.Fatalf("%.200s: %v", sql, err)
	}
	return tr
}

var kindNames = map[expr.Kind]string{
	expr.Parameter: "param", expr.Call: "call", expr.Operator: "op", expr.Cast: "cast", expr.Coerce: "coerce", expr.Case: "case", expr.Compare: "compare",
	expr.Between: "between", expr.In: "in", expr.InQuery: "inquery", expr.Match: "match", expr.And: "and", expr.Or: "or", expr.Not: "not",
	expr.Aggregate: "aggregate", expr.Window: "window", expr.Lambda: "lambda", expr.Subquery: "subquery",
}

// meaning writes a node as a list in parentheses.
func meaning(n *expr.Node) string {
	words := strings.Fields(kindNames[n.Kind] + " " + n.Name + " " + n.Unit)
	switch {
	case n.Kind == expr.Column:
		return n.Name
	case n.Kind == expr.Constant:
		return cmp.Or(n.Literal(), &expr.Literal{Text: "NULL"}).Text
	case n.Kind == expr.Cast, n.Kind == expr.Coerce:
		words = append(words, n.Type.EngineName())
	case n.Distinct:
		words = append(words, "distinct")
	}
	for _, arg := range n.Args {
		words = append(words, meaning(arg))
	}
	return "(" + strings.Join(words, " ") + ")"
}

func TestNodesKeepTheirMeaning(t *testing.T) {
	for _, tt := range [][2]string{
		{"n + 1 > 2 AND s IS NULL OR n", "(or (and (compare > (op + n 1) 2) (op IS NULL s)) (coerce BOOLEAN n))"},
		{"d >= '2024-01-01'", "(compare >= d (coerce DATE 2024-01-01))"},
		{"s = 1e0", "(compare = (coerce DOUBLE s) 1e0)"},
		{"n NOT IN (1, NULL)", "(not (in n 1 NULL))"},
		{"n NOT BETWEEN 1 AND 2", "(not (between n 1 2))"},
		{"(n, s) = (1, 'a')", "(and (compare = n 1) (compare = s a))"},
		{"year(d - INTERVAL 1 DAY)", "(call year (call date_sub day d 1))"},
		{"CAST(s AS INT)", "(cast INTEGER s)"},
		{"CAST(s AS STRING)", "s"},
		{"s ->> '$.a'", "(call json_extract_string s $.a)"},
		{"CASE n WHEN 1 THEN s END", "(case simple n 1 s)"},
		{"s MATCH_ALL 'a'", "(match MATCH_ALL s a)"},
		{"sum(DISTINCT n) / count(*)", "(op / (aggregate sum distinct n) (aggregate count))"},
		{"lag(n) OVER (ORDER BY d)", "(window lag d n)"},
		{"n IN (SELECT 1) AND EXISTS (SELECT 1)", "(and (inquery IN n) (subquery EXISTS))"},
		// In these two, the engine gets names in the place of some arguments.
		{"array_map(x -> x + length(s), [n])", "(call array_map (lambda (op + (param x (call array n)) (call length s))) (call array n))"},
		{strings.Repeat("least(", 6) + "n" + strings.Repeat(", 1)", 6), strings.Repeat("(call least ", 6) + "n" + strings.Repeat(" 1)", 6)},
	} {
		if got := meaning(mustSelect(t, "SELECT "+tt[0]+" FROM t").query.Items[0].Node); got != tt[1] {
			t.Errorf("%s: %s, want %s", tt[0], got, tt[1])
		}
	}
}

func TestFiltersAreRestatedOnTheirTable(t *testing.T) {
	tr := mustSelect(t, "SELECT 1 FROM (SELECT year(d) y FROM t) v WHERE y > 2000")
	if got, want := meaning(tr.Tables[0].Filters[0]), "(compare > (call year d) 2000)"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestEqualExpressions(t *testing.T) {
	for pair, want := range map[string]bool{
		"upper(s), UCASE((t.s))":                           true,
		"n % 2, mod(n, 2)":                                 true,
		"n <> 0, CAST(n AS BOOLEAN)":                       true,
		"date_format(d, '%Y-%m-%d %T'), CAST(d AS STRING)": true,
		"date(d), CAST(d AS DATE)":                         true,
		"instr(s, 'a'), locate('a', s)":                    true,
		"if(n, 1, 2), CASE WHEN n THEN 1 ELSE 2 END":       true,
		"array_map(x -> -x, [n]), array_map(y -> -y, [n])": true,
		"instr(s, 'a'), instr('a', s)":                     false,
		"1, '1'":                                           false,
		"concat('a', 'bc'), concat('ab', 'c')":             false,
		"sum(n), sum(DISTINCT n)":                          false,
		"(SELECT 1), (SELECT 2)":                           false,
		"max(n) OVER (), max(n) OVER (ROWS 1 PRECEDING)":   false,
	} {
		items := mustSelect(t, "SELECT "+pair+" FROM t").query.Items
		if got := items[0].Node.Equal(items[1].Node); got != want {
			t.Errorf("%s: equal is %v", pair, got)
		}
	}
}

func TestConstantExpressions(t *testing.T) {
	for x, want := range map[string]bool{
		"from_unixtime(1 + 1)": true, "array_map(x -> x + 1, [1])": true,
		"n + 1": false, "rand() + 1": false, "count(*)": false, "rank() OVER ()": false, "(SELECT 1)": false, "array_map(x -> n, [1])": false,
	} {
		if got := mustSelect(t, "SELECT "+x+" FROM t").query.Items[0].Node.IsConstant(); got != want {
			t.Errorf("%s: constant is %v", x, got)
		}
	}
}

func describeFragment(f *logical.Fragment) string {
	own := *f
	own.Inputs = nil
	text := fmt.Sprintln(own)
	for _, in := range f.Inputs {
		text += describeFragment(in)
	}
	return text
}

// TestKeywordsInLiterals: a string that looks like the engine's SQL is planned like any other.
func TestKeywordsInLiterals(t *testing.T) {
	plan := func(sql string) string {
		tr := mustSelect(t, sql)
		return tr.Tables[0].Pushed + describeFragment(tr.Whole()) + describeFragment(tr.Cut(func(b *logical.Block) []int { return b.Spread[:1] }))
	}
	for _, sql := range []string{
		"SELECT 'TEXT' x FROM t",
		"SELECT n FROM t WHERE s = 'TEXT'",
		"SELECT n / instr(s, 'TEXT') x FROM t WHERE concat(s, 'TEXT') BETWEEN 'a' AND 'b'",
		"SELECT " + strings.Repeat("least(", 6) + "s" + strings.Repeat(", 'TEXT')", 6) + " x FROM t",
		"SELECT array_map(e -> if(e, instr(s, 'TEXT'), 0), [n]) x, get_json_string('TEXT', '$.a') y FROM t",
		"SELECT instr(s, 'TEXT') x FROM t LATERAL VIEW explode([n]) v AS e",
		"SELECT 1 FROM (SELECT concat(s, 'TEXT') x FROM t) v WHERE x > 'TEXT'",
		"WITH w AS (SELECT n, s FROM t) SELECT 'TEXT' x, group_concat(s, 'TEXT') y FROM w GROUP BY n",
	} {
		plain := plan(sql)
		for _, text := range []string{
			" OVER (", "NULLIF(", " BETWEEN ", "lambda __a0: ", "error(", "(SELECT ", " WHERE ", `"__w0"`, `"__t0"."n"`, "$1 $2", "'')", strings.Repeat("lambda ", 3000),
		} {
			if got, want := plan(strings.ReplaceAll(sql, "TEXT", text)), strings.ReplaceAll(plain, "TEXT", text); got != want {
				t.Errorf("%s with %.20q:\n%.2000s\nwant\n%.2000s", sql, text, got, want)
			}
		}
	}
}

func TestWhatIsKnownOfTheSQL(t *testing.T) {
	for _, tt := range []struct {
		sql           string
		unjoined, md5 bool
	}{
		{"SELECT 'md5(', ' WHERE ' AS `md5(x)` FROM t", true, false},
		{"SELECT max(md5(s)) FROM t WHERE s = 'SELECT 1 OVER ()'", true, true},
		{"SELECT rank() OVER () FROM t WHERE n = 1", false, false},
		{"SELECT 1 FROM t WHERE s IN (SELECT md5('a'))", false, true},
		{`SELECT 1 FROM t JOIN numbers("number" = "2") ON n = number WHERE n > 0`, false, false},
		{"SELECT 1 FROM t LATERAL VIEW explode([md5(s)]) v AS e", false, true},
		{"WITH w AS (SELECT n FROM t WHERE n = 1) SELECT 1 FROM w a JOIN w b USING (n)", false, false},
	} {
		tr := mustSelect(t, tt.sql)
		if f := tr.Whole(); f.Unjoined != tt.unjoined || tr.Calls("md5") != tt.md5 {
			t.Errorf("%s: unjoined %v, calls md5 %v", tt.sql, f.Unjoined, tr.Calls("md5"))
		}
	}
}

func TestPicksWithinDomain(t *testing.T) {
	for sql, want := range map[string]int{
		"SELECT s, n, s FROM t WHERE n IN (1, 2)":        3,
		"SELECT s FROM t":                                1,
		"SELECT s FROM t WHERE n = 1 AND md5(s) = ''":    0,
		"SELECT s FROM t WHERE n % 2 = 1":                0,
		"SELECT s FROM t WHERE FALSE":                    0,
		"SELECT s, n + 1 FROM t WHERE n = 1":             0,
		"SELECT DISTINCT s FROM t WHERE n = 1":           0,
		"SELECT s FROM t WHERE n = 1 ORDER BY s":         0,
		"SELECT s FROM t WHERE n = 1 LIMIT 1":            0,
		"SELECT s FROM t WHERE n = 1 HAVING md5(s) > ''": 0,
	} {
		if got := mustSelect(t, sql).PicksWithinDomain(); len(got) != want {
			t.Errorf("%s picks %v, want %d columns", sql, got, want)
		}
	}
}

func TestSQLWithinDomain(t *testing.T) {
	// The values are the conditions that are left, or "same" if none can be left out.
	for where, want := range map[string]string{
		"n = 1":                                 "",
		"n BETWEEN 1 AND 5 AND s IN ('a', 'b')": "",
		"n IS NULL OR n > 3":                    "same",
		"n > 1 AND md5(s) = 'a'":                " WHERE md5(s) = 'a'",
		"n > 1 AND s LIKE 'a%b'":                " WHERE s LIKE 'a%b'",
		"n = 1 OR s = 'a'":                      "same",
		"n % 2 = 1":                             "same",
		"n = 1 AND s IN (SELECT s FROM t)":      "same",
	} {
		const head, tail = "SELECT s, max(n) FROM t", " GROUP BY s HAVING max(n) > 1"
		wanted := ""
		if want != "same" {
			wanted = mustSelect(t, head+want+tail).Whole().SQL
		}
		if got := mustSelect(t, head+" WHERE "+where+tail).Whole().WithinDomain; got != wanted {
			t.Errorf("%s:\n%s\nwant\n%s", where, got, wanted)
		}
	}
}
