package sqltest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
)

// operators are the forms that are not calls.
var operators = strings.Split(`-id; ~id; NOT id; id IS NULL; id IS TRUE; id IS NOT FALSE; id + id; id - id; id * id; id / id; id DIV id; id % id
id & id; id | id; id ^ id; id << id; id >> id; balance + balance; balance * balance; balance / balance; balance % balance
id AND id; id OR id; id XOR id; id = id; id <> id; id < id; id <=> id; id = doc; huge < balance; balance < 0.0000000000000000000000000000000000000001
id BETWEEN id AND id; id NOT BETWEEN 0 AND 5; flag BETWEEN FALSE AND TRUE; id IN (1, 2); id IN (1, 'a', 2e0); id NOT IN (id, id); id IN (1, 2, 3, 4, 5, 6, 7)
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
	for _, name := range scalarFunctions(t) {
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
	for _, h := range holes(t, accepts) {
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
