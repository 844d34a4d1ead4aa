package sqltest

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// documented are the functions in a section of the manual, which a test of package translate compares with its table.
func documented(t *testing.T, section string) (names []string) {
	page, err := os.ReadFile("../../docs/functions.md")
	if err != nil {
		t.Fatal(err)
	}
	_, list, _ := strings.Cut(string(page), "## "+section)
	list, _, _ = strings.Cut(list, "\n## ")
	for _, m := range regexp.MustCompile("`([a-z0-9_]+)`").FindAllStringSubmatch(list, -1) {
		names = append(names, m[1])
	}
	return names
}

// arguments are lists of which each function accepts some, over table users.
var arguments = []string{
	"id", "seen", "1", "", "id, id", "seen, id", "seen, seen", "doc, '$.a'", "id, 1", "name, 512", "seen, 'day'", "name, 'host'",
	"id, id, id", "name, 'a', 0", "seen, city, city", "id, id, id, id", "id AS INT", "id, CHAR", "'a' IN name", "DAY FROM seen", "DAY, seen, seen",
	"[id]", "[id], 1", "{id: 1}", "{id: 1}, 1", "{id, id}, 1", "'a', id", "doc, '$.a', 1", "seen, INTERVAL 1 DAY",
	"x -> x, [id]", "(k, v) -> v, {id: 1}", "(k, v) -> (k, v), {id: 1}", "[id], [id]", "[id], 1, 1", "(x, y) -> x, [id], [id]", "doc, 'one', '$.a'",
	"to_bitmap(id)", "hll_hash(id)", "to_bitmap(id), to_bitmap(1)", "to_bitmap(id), 1", "to_bitmap(id), 0, 1",
}

// TestEveryFunctionHasItsType calls each documented scalar function with the first arguments
// that it accepts. Backends exchange results by the translator's types, so each function
// needs one, and run checks that it is the engine's.
func TestEveryFunctionHasItsType(t *testing.T) {
	r := newRunner(t)
	env := translatetest.Env(r.cat)
	env.Client = &translate.Client{SelectLimit: -1}
	call := func(name string) bool {
		for _, args := range arguments {
			sql := "SELECT " + name + "(" + args + ") FROM users WHERE id = 1"
			tr, err := translate.Select(sql, env)
			if err != nil {
				continue
			}
			if tr.Columns[0].Type.Kind == value.Invalid {
				t.Errorf("%s has no type", sql)
			}
			if _, _, err := r.run(sql, hot); doriserr.Is(err, doriserr.Internal) {
				t.Errorf("%s: %v", sql, err)
			}
			return true
		}
		return false
	}
	names := documented(t, "Scalar")
	if effort.Below(effort.Broad) {
		names = effort.Sample(names, 5)
	}
	for _, name := range names {
		if !call(name) {
			t.Errorf("%s accepts none of the arguments", name)
		}
	}
}
