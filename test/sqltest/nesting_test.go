package sqltest

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
	"dorisgo/test/effort"
)

// operators are the forms that are not calls.
var operators = strings.Split(`-id; ~id; NOT id; id IS NULL; id IS TRUE; id IS NOT FALSE; id + id; id - id; id * id; id / id; id DIV id; id % id
id & id; id | id; id ^ id; id << id; id >> id; balance + balance; balance * balance; balance / balance; balance % balance
id AND id; id OR id; id XOR id; id = id; id <> id; id < id; id <=> id; id = doc; huge < balance; balance < 0.0000000000000000000000000000000000000001
id BETWEEN id AND id; id NOT BETWEEN 0 AND 5; flag BETWEEN FALSE AND TRUE; id IN (1, 2); id IN (1, 'a', 2e0); id NOT IN (id, id); id IN (id, 2, 3, 4, 5); id IN (1, 2, 3, 4, 5, 6, 7)
(id, id) = (id, id); (id, 1) IN ((1, 2), (id, 4)); id IN (SELECT 1); huge < ALL (SELECT 0.5)
name LIKE name; name REGEXP name; name MATCH_ANY name; CASE id WHEN id THEN id WHEN 2 THEN 3 ELSE id END; CASE WHEN id THEN id ELSE name END
seen + INTERVAL id DAY; seen - INTERVAL id MONTH; [id][id]; {id: 1}[id]; doc -> '$.a'; doc ->> '$.a'; CAST(name AS VARIANT)[name]
CAST(CAST(name AS VARIANT) AS BOOLEAN); CAST(CAST(name AS TIME(3)) AS STRING); CAST(ratio AS FLOAT); CAST(name AS DECIMAL(9, 2)); CAST(name AS DATETIME)
CAST(name AS DOUBLE); CAST(name AS INT); CAST(doc AS DATE); CAST(name AS ARRAY<INT>); CAST(CAST(seen AS DATETIME(6)) AS DATETIME(1))`, "\n")

// operand finds the places of a form that another expression can take.
var operand = regexp.MustCompile(`\[id\]|\{id: 1\}|'[^']*'|\b(id|seen|name|city|doc|balance|huge|ratio|flag|\d+)\b`)

// operandTypes are the types of those that are not an INT or a quoted text.
var operandTypes = map[string]string{
	"[id]": "ARRAY<INT>", "{id: 1}": "MAP<INT, INT>", "seen": "DATETIME(3)", "name": "STRING", "city": "STRING", "doc": "JSON",
	"balance": "DECIMAL(9, 2)", "huge": "LARGEINT", "ratio": "DOUBLE", "flag": "BOOLEAN",
}

// hole is a form in which an operand can be replaced.
type hole struct{ before, operand, after string }

func (h hole) with(x string) string { return "(" + h.before + x + h.after + ")" }

// nested is the form within itself. With cast, each result is converted to the operand's type.
func (h hole) nested(depth int, cast bool) string {
	typ := operandTypes[h.operand]
	if typ == "" {
		typ = map[bool]string{true: "STRING", false: "INT"}[h.operand[0] == '\'']
	}
	x := h.with(h.operand)
	for range depth - 1 {
		if cast {
			x = "CAST(CAST(" + x + " AS STRING) AS " + typ + ")"
		}
		x = h.with(x)
	}
	return x
}

// holes are the argument positions of all operators, and of all functions with each number of arguments.
func holes(t *testing.T, accepts func(expr string) bool) (all []hole) {
	var forms []string
	for _, line := range operators {
		forms = append(forms, strings.Split(line, "; ")...)
	}
	for _, name := range documented(t, "Scalar") {
		seen, plain := map[int]bool{}, false
		for _, args := range arguments {
			nested := strings.ContainsAny(args, "[{") // a function of plain values would take it as a text
			if form, n := name+"("+args+")", len(operand.FindAllString(args, -1)); !seen[n] && !(nested && plain) && accepts(form) {
				forms, seen[n], plain = append(forms, form), true, plain || !nested
			}
		}
	}
	for _, form := range forms {
		if !accepts(form) {
			t.Errorf("%s is refused", form)
		}
		for _, at := range operand.FindAllStringIndex(form, -1) {
			all = append(all, hole{form[:at[0]], form[at[0]:at[1]], form[at[1]:]})
		}
	}
	return all
}

// TestNestingMultipliesNothing nests each form 20 deep in each position. The SQL must grow by
// the level. If it binds no argument the engine plans it too, and would not end if it copied one.
func TestNestingMultipliesNothing(t *testing.T) {
	r := newRunner(t)
	env := translatetest.Env(r.cat)
	env.Client = &translate.Client{SelectLimit: -1}
	sqlOf := func(x string) (string, error) {
		tr, err := translate.Select("SELECT "+x+" AS x FROM users", env)
		if err != nil {
			return "", err
		}
		return tr.SQL, nil
	}
	accepts := func(x string) bool { _, err := sqlOf(x); return err == nil }
	tried := map[string]bool{}
	for _, h := range effort.Sample(holes(t, accepts), 11) {
		cast := !accepts(h.nested(3, false))
		if cast && !accepts(h.nested(2, true)) {
			continue // it must be a literal
		}
		half, _ := sqlOf(h.nested(10, cast))
		if tried[half] {
			continue // another name of a function
		}
		tried[half] = true
		sql, err := sqlOf(h.nested(20, cast))
		switch {
		case err != nil && !strings.Contains(err.Error(), "nesting depth") && !strings.Contains(err.Error(), "subqueries nest"):
			t.Errorf("%s: %v", h.with("…"), err)
		case err != nil:
		case len(sql) > 3*len(half):
			t.Errorf("%s: %d bytes at depth 10, %d at depth 20", h.with("…"), len(half), len(sql))
		case !strings.Contains(sql, "lambda __v"):
			if _, _, err := r.run("SELECT "+h.nested(20, cast)+" AS x FROM users WHERE id = 0", hot); doriserr.Is(err, doriserr.Internal) {
				t.Errorf("%s: %v", h.with("…"), err)
			}
		}
	}
}

// TestBindingChangesNoAnswer puts an operand that is repeated too often in the place of a column.
func TestBindingChangesNoAnswer(t *testing.T) {
	r := newRunner(t)
	const repeated = "nullif(nullif(nullif(nullif($1, NULL), NULL), NULL), NULL)"
	place := regexp.MustCompile(`<(\w+|\w+\(\w+\)|\(SELECT [^>]*\))>`)
	for _, sql := range []string{
		"SELECT greatest(<id>, score), <id> BETWEEN '2' AND 3e0, length(unhex(hex(left(<name>, <id>)))) FROM users",
		"SELECT CASE <id> WHEN 2 THEN big + 1 WHEN 3 THEN 0 END FROM users", // it overflows in the first row
		"SELECT id FROM users WHERE (<id>, 90) IN ((1, score), (2, score))",
		"SELECT greatest(<score>, 70), least(<sum(id)>, count(*)) FROM users GROUP BY greatest(<score>, 70) ORDER BY 1",
		"SELECT score FROM users GROUP BY score HAVING CASE <score> WHEN 90 THEN sum(id) WHEN 60 THEN score END ORDER BY least(<score>, 99)",
		"SELECT greatest(<id>, rank() OVER (ORDER BY id DESC)), greatest(<(SELECT max(user_id) FROM orders)>, id) FROM users ORDER BY id",
		"SELECT (SELECT max(CASE <user_id> WHEN u.id THEN amount WHEN 9 THEN u.id END) FROM orders) FROM users u ORDER BY u.id",
		"SELECT u.id, o.id FROM users u LEFT JOIN orders o ON greatest(<user_id>, 2) = least(<score>, u.id) ORDER BY 1, 2",
		"SELECT array_map(x -> greatest(<x>, id), [1, 3]) FROM users",
	} {
		want, _, err := r.run(place.ReplaceAllString(sql, "$1"), hot)
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		got, tr, err := r.run(place.ReplaceAllString(sql, repeated), hot)
		if err != nil || !strings.Contains(tr.SQL, "lambda __v") || !slices.Equal(got[1:], want[1:]) {
			t.Errorf("%s: %q, %v, want %q with a bound argument", sql, got, err, want)
		}
	}
}

// TestDerivedTablesMultiplyNothing: the condition would double at each level that it moves down.
func TestDerivedTablesMultiplyNothing(t *testing.T) {
	r := newRunner(t)
	for _, level := range []string{"(SELECT greatest(id, 2) id FROM %s) x", "(SELECT if(id > 1, id, 2) id FROM %s UNION ALL SELECT k FROM nothing) x"} {
		from := "users"
		for range 30 {
			from = strings.Replace(level, "%s", from, 1)
		}
		got, _, err := r.run("SELECT count(*) FROM "+from+" WHERE id < 3", hot)
		if err != nil || got[1] != "2" {
			t.Errorf("%s: %q, %v", level, got, err)
		}
	}
}

// TestAggregatesMultiplyNothing nests each aggregate and window function 20 deep: through derived
// tables, and around an argument that other rules repeat.
func TestAggregatesMultiplyNothing(t *testing.T) {
	env := translatetest.Env(newRunner(t).cat)
	size := func(sql string) (int, error) {
		tr, err := translate.Select(sql, env)
		if err != nil {
			return 0, err
		}
		return len(tr.SQL), nil
	}
	sizeOfSet := map[string]string{
		"bitmap_agg": "bitmap_count", "bitmap_union": "bitmap_count", "bitmap_intersect": "bitmap_count", "group_bitmap_xor": "bitmap_count",
		"orthogonal_bitmap_intersect": "bitmap_count", "hll_union": "hll_cardinality", "hll_raw_agg": "hll_cardinality",
	}
	for _, name := range effort.Sample(slices.Concat(documented(t, "Aggregate"), documented(t, "Window")), 3) {
		accepted := strings.HasPrefix(name, "grouping") // it only names a key
		for _, args := range []string{"", "2", "$", "$, 1", "$, $", "$, $, 1", "$, [$]", "[$]", "1, 'fixed', from_second($), $", "'(?1)', from_second($), $", "DISTINCT $ ORDER BY $", "to_bitmap($)", "hll_hash($)", "to_bitmap($), $, 1"} {
			for _, over := range []string{"", " OVER (ORDER BY $)"} {
				call := "CAST(CAST(" + sizeOfSet[name] + "(" + name + "(" + args + ")" + over + ") AS STRING) AS DECIMAL(9, 2))"
				level := func(x, from string) string {
					return "SELECT " + strings.ReplaceAll(call, "$", x) + " balance FROM " + from
				}
				_, err := size(level("balance", "users"))
				accepted = accepted || err == nil
				if err != nil {
					continue
				}
				var sizes [2][2]int
				for i, depth := range []int{10, 20} {
					x, from := "balance", "users"
					for range depth - 1 {
						x, from = "greatest("+x+", 1)", "("+level("balance", from)+") d"
					}
					for j, sql := range []string{level(x, "users"), level("balance", from)} {
						var err error
						if sizes[j][i], err = size(sql); err != nil {
							t.Fatalf("%s: %v", sql, err)
						}
					}
				}
				if sizes[0][1] > 3*sizes[0][0] || sizes[1][1] > 3*sizes[1][0] {
					t.Errorf("%s: the bytes at depths 10 and 20 are %v", call, sizes)
				}
			}
		}
		if !accepted {
			t.Errorf("%s accepts none of the arguments", name)
		}
	}
}

// TestHiddenConditionsChangeNoAnswer has more lists and equalities than the engine's optimizer gets to see.
func TestHiddenConditionsChangeNoAnswer(t *testing.T) {
	r := newRunner(t)
	many := func(form, word string) string {
		parts := make([]string, 40)
		for i := range parts {
			parts[i] = strings.ReplaceAll(form, "#", strconv.Itoa(i+100))
		}
		return strings.Join(parts, word)
	}
	lists := many("id + 1 NOT IN (#, 11, 12, 13, 14)", " AND ")
	for _, tt := range []struct{ sql, form, want string }{
		{"SELECT id FROM users WHERE " + lists + " AND score IN (60, 75, 1, 2, 3) ORDER BY 1", "lambda", "2 4"},
		{"SELECT " + lists + " AND score IN (60, 75, 1, 2, NULL) FROM users", "lambda", "NULL 1 NULL 1 NULL"},
		{"SELECT " + lists + " AND id IN (1, 2, 3, 7, 8) FROM users GROUP BY " + lists + " AND id IN (1, 2, 3, 7, 8) ORDER BY 1", "lambda", "0 1"},
		{"SELECT o.id FROM users u JOIN orders o ON " + many("u.id + # - # = user_id", " AND ") + " AND score - 89 = user_id ORDER BY 1", "COALESCE", "100 101"},
		{"SELECT id FROM users WHERE " + many("id + # - # = id", " AND ") + " AND score - 73 = id", "COALESCE", "2"},
		{"SELECT " + many("(SELECT # + 1) - (SELECT #)", " + ") + " FROM users WHERE id = 2", "IN (SELECT 1)", "40"},
		{"SELECT id FROM users WHERE " + many("id < (SELECT #) AND EXISTS (SELECT #)", " AND ") + " AND id = 2", "IN (SELECT 1)", "2"},
	} {
		got, tr, err := r.run(tt.sql, away)
		if err != nil || !strings.Contains(tr.SQL, tt.form) || strings.Join(got[1:], " ") != tt.want {
			t.Errorf("%s: %q, %v, want %s with %s", tt.sql, got, err, tt.want, tt.form)
		}
	}
}

func TestTooDeepForTheEngine(t *testing.T) {
	ctes := make([]string, 1000)
	for i := range ctes {
		ctes[i] = "c" + strconv.Itoa(i) + " AS (SELECT 1)"
	}
	_, _, err := newRunner(t).run("WITH "+strings.Join(ctes, ", ")+" SELECT * FROM c0", hot)
	if !doriserr.Is(err, doriserr.Analysis) || !strings.Contains(err.Error(), "Each subquery of WITH") {
		t.Error(err)
	}
}

// TestLongListsChangeNoAnswer adds so many values without rows to a list that it is written as one string.
func TestLongListsChangeNoAnswer(t *testing.T) {
	r := newRunner(t)
	for _, tt := range []struct {
		cond, more string
		packed     bool
	}{
		{"score IN (60, -1, 9223372036854775807%s)", ", 1000", true},
		{"score NOT IN (90%s)", ", 1000", true},
		{"score IN (60, NULL%s)", ", 1000", false},
		{"name IN ('d''Arc', '', 'Çelik', 'a\\0b'%s)", ", 'x'", true},
		{"city NOT IN ('', 'Paris'%s)", ", 'x'", true},
		{"name IN ('Ann\x1fbob'%s)", ", 'x'", false},
	} {
		ask := func(more string) string {
			return "SELECT " + fmt.Sprintf(tt.cond, more) + " AS x FROM users ORDER BY id"
		}
		want, _, _ := r.run(ask(""), hot)
		got, tr, err := r.run(ask(strings.Repeat(tt.more, 4096)), hot)
		if err != nil || !slices.Equal(got, want) || strings.Contains(tr.SQL, "string_split") != tt.packed {
			t.Errorf("%s: %q, %v, want %q", tt.cond, got, err, want)
		}
	}
}
