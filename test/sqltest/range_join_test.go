package sqltest

import (
	"regexp"
	"strings"
	"testing"

	"dorisgo/block"
	"dorisgo/query/duck"
	"dorisgo/sql/translate"
	"dorisgo/sql/translate/translatetest"
	"dorisgo/value"
)

// overManyUsers translates a statement that reads only users.id, and gives that column the values 0 to 1,999.
func (r *runner) overManyUsers(sql string) *duck.Query {
	r.t.Helper()
	tr, err := translate.Select(sql, translatetest.Env(r.cat))
	if err != nil {
		r.t.Fatalf("%s: %v", sql, err)
	}
	ids := block.New([]value.Type{{Kind: value.Int}})
	for id := range int64(2000) {
		ids.Col(0).AppendInt64(id)
		ids.EndRow()
	}
	q := &duck.Query{SQL: tr.SQL, Tables: r.inputs(tr, hot)}
	for i := range q.Tables {
		q.Tables[i].Blocks = []*block.Block{ids}
	}
	return q
}

// TestRangeJoinsAreNotQuadratic: whatever surrounds a range join, the engine uses its inequality join.
func TestRangeJoinsAreNotQuadratic(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	const near = "a.id BETWEEN b.id AND b.id + 1"
	const join = " FROM users a JOIN users b ON " + near
	// Two ids in three have a partner. For one of them it is the lower of two candidates, for the other the higher.
	const filtered = " JOIN users b ON " + near + " AND a.id <> b.id + 9 AND (b.id % 3 = 0 OR a.id % 7 = b.id + 9)"
	const groups = "(SELECT id FROM users GROUP BY id)"
	const layers = "WITH u AS (SELECT id FROM users WHERE id % 2 = 0), v AS (SELECT id FROM u WHERE id % 4 = 0), w AS (SELECT id FROM v WHERE id % 8 = 0)"
	for _, c := range []struct{ with, rest, want string }{
		{layers, "count(b.id) FROM users a LEFT JOIN w b ON " + near, "500"},
		{layers, "count(b.id) FROM v b RIGHT JOIN users a ON b.id % 5 = 0 AND " + near, "200"},
		{"", "count(*), count(DISTINCT a.id)" + join, "3999 | 2000"},
		{"", "count(*)" + join + " GROUP BY ROLLUP(b.id % 2) ORDER BY 2 DESC", "3999"},
		{"", "count(DISTINCT a.id), count(*) FROM users a, users b WHERE NOT (a.id < b.id OR a.id > b.id)", "2000 | 2000"},
		{"", "count(*) FROM users a LEFT JOIN users b ON a.id DIV 2 BETWEEN b.id AND b.id + 0.5", "2000"},
		{"", "count(*) FROM " + groups + " a JOIN " + groups + " b ON " + near, "3999"},
		{"", "count(*) FROM users a WHERE EXISTS (SELECT 1 FROM users b WHERE " + near + ")", "2000"},
		{"", "sum((SELECT count(*) FROM users b WHERE " + near + ")) FROM users a", "3999"},
		{"", "sum((SELECT count(*) FROM users c WHERE c.id = a.id))" + join, "3999"},
		{"", "count(*), count(n) FROM (SELECT id, nullif(id % 3, 0) n FROM users) a LEFT SEMI" + filtered, "1334 | 667"},
		{"", "count(*) FROM users a LEFT ANTI" + filtered, "666"},
		{"", "count(c.id) FROM users a LEFT ANTI" + filtered + " LEFT JOIN users c ON a.id BETWEEN c.id AND c.id + 1", "1332"},
		{"", "count(*) FROM users a RIGHT ANTI" + filtered, "1333"},
		{"", "count(*) FROM users a LEFT" + filtered + " WHERE b.id IS NULL", "666"},
		{"", "count(*) FROM users a RIGHT" + filtered + " WHERE a.id IS NULL", "1333"},
		{"", "count(*) FROM (SELECT b.id FROM users a LEFT" + filtered + ") x WHERE id IS NULL", "666"},
		{"WITH w AS " + groups, "count(*) FROM w a JOIN w b ON " + near, "3999"},
		{`WITH v AS (SELECT id, ')''"' s FROM users), unused AS (SELECT 1), w AS (SELECT DISTINCT id, s FROM v)`, "max(a.s) FROM w a JOIN w b ON " + near, `)'"`},
		{"WITH v AS " + groups, "count(*) FROM (WITH w AS (SELECT DISTINCT id FROM v) SELECT DISTINCT a.id FROM w a JOIN w b ON " + near + ") x", "2000"},
		{"WITH w AS (SELECT id, row_number() OVER (ORDER BY rand()) n FROM users)", "sum(a.n = b.n) FROM w a JOIN w b ON " + near, "2000"},
		{"WITH RECURSIVE b AS (SELECT id FROM users UNION ALL SELECT id + 2000 FROM b WHERE id < 5)", "count(*) FROM b JOIN users a ON " + near, "3999"},
	} {
		const outermost = "SELECT 'outermost'"
		q := r.overManyUsers(c.with + " " + outermost + ", " + c.rest)
		if _, rows := r.all(q); textRows(rows)[0] != "outermost | "+c.want {
			t.Errorf("%s gives %s, want %s", q.SQL, textRows(rows)[0], c.want)
		}
		q.SQL = strings.Replace(q.SQL, outermost, "EXPLAIN (FORMAT json) "+outermost, 1)
		if _, plan := r.all(q); !strings.Contains(textRows(plan)[0], "IE_JOIN") {
			t.Errorf("%s\n%s", q.SQL, textRows(plan)[0])
		}
	}
	if disabled := r.texts("SELECT current_setting('disabled_optimizers')")[0]; strings.Contains(disabled, "grouping_sets") {
		t.Errorf("later statements lack the optimizers %s", disabled)
	}
}

// TestRangeJoinWithAThirdInequality: the engine sorts by the first two conditions of its plan, which must be the ends of the range.
func TestRangeJoinWithAThirdInequality(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	sortKeys := regexp.MustCompile(`"Conditions": \[(\\n *"[^"]*DOUBLE[^"]*",?){2}`)
	for _, join := range []string{"JOIN", "LEFT JOIN", "FULL JOIN"} {
		for _, on := range []string{
			"a.id BETWEEN b.id - 1e0 AND b.id + 2e0 AND a.id > b.id",
			"a.id DIV 1 > b.id AND b.id - 1e0 <= a.id AND b.id + 3e0 > a.id",
			"b.id >= a.id - 2e0 AND -a.id < -b.id AND b.id < a.id + 2e0",
		} {
			q := r.overManyUsers("SELECT count(a.id + b.id) FROM users a " + join + " users b ON " + on)
			if _, rows := r.all(q); textRows(rows)[0] != "3997" {
				t.Errorf("%s gives %s, want 3997", q.SQL, textRows(rows)[0])
			}
			q.SQL = strings.Replace(q.SQL, "SELECT", "EXPLAIN (FORMAT json) SELECT", 1)
			if _, plan := r.all(q); !sortKeys.MatchString(textRows(plan)[0]) {
				t.Errorf("%s\n%s", q.SQL, textRows(plan)[0])
			}
		}
	}
}

func TestOtherJoinsKeepAllOptimizers(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	for _, from := range []string{
		"users a JOIN users b ON a.id % 5 = b.id % 5 AND a.id BETWEEN b.id AND b.id + 9",
		"users a JOIN users b ON a.id < b.id WHERE a.id BETWEEN 1 AND 5",
		"users a JOIN (SELECT min(id) lo, max(id) hi FROM users) b ON a.id BETWEEN lo AND hi",
	} {
		if q := r.overManyUsers("SELECT a.id FROM " + from); strings.Contains(q.SQL, "RANGE_JOIN") {
			t.Error(q.SQL)
		}
	}
}

// TestUnusedValuesBesideARangeJoin: storing a CTE computes all of its columns, but only those that are read may fail the statement.
func TestUnusedValuesBesideARangeJoin(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	_, rows := r.all(&duck.Query{SQL: `/*+ RANGE_JOIN */ WITH "w" AS (SELECT i, CAST(i AS TINYINT) FROM range(200) t(i)) SELECT max(i) FROM "w"`})
	if got := textRows(rows)[0]; got != "199" {
		t.Errorf("got %s, want 199", got)
	}
}

// TestJoinsStopAtTheFirstPartner: the detours for range joins would produce every pair of rows.
func TestJoinsStopAtTheFirstPartner(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	for join, want := range map[string]string{
		"LEFT JOIN users b ON a.id DIV 2 = b.id WHERE b.id IS NULL":                        "ANTI",
		"LEFT JOIN users b ON a.id DIV 2 = b.id AND a.id + b.id > 9 WHERE b.id IS NULL":    "ANTI",
		"LEFT SEMI JOIN users b ON a.id > b.id AND b.id BETWEEN 5 AND 1500":                "SEMI",
		"LEFT SEMI JOIN users b ON a.id NOT BETWEEN b.id AND b.id + 9":                     "SEMI",
		"LEFT ANTI JOIN users b ON a.id < b.id OR a.id > b.id + 9":                         "ANTI",
		"LEFT ANTI JOIN users b ON a.id % 2 <=> b.id % 2 AND a.id BETWEEN b.id AND b.id*2": "ANTI",
	} {
		q := r.overManyUsers("SELECT a.id FROM users a " + join)
		q.SQL = strings.Replace(q.SQL, "SELECT", "EXPLAIN (FORMAT json) SELECT", 1)
		_, rows := r.all(q)
		if plan := textRows(rows)[0]; !strings.Contains(plan, want) || strings.Contains(plan, "INNER") {
			t.Errorf("%s\n%s", q.SQL, plan)
		}
	}
}

func TestJoinAfterRowsWithoutAPartner(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	const on = " c.id = a.id AND (b.id > c.id OR c.id >= 1500) "
	const pairs, derived = "users a LEFT JOIN users b ON a.id * 2 = b.id", " JOIN users c ON c.id = l AND (r > c.id OR c.id >= 1500)"
	for _, from := range []string{
		pairs + " JOIN users c ON" + on + "WHERE b.id IS NULL",
		pairs + " JOIN users c ON" + on + "WHERE b.id <=> NULL",
		pairs + " JOIN users c ON" + on + "AND b.id IS NULL",
		pairs + " LEFT SEMI JOIN users c ON" + on + "WHERE b.id IS NULL",
		pairs + ", users c WHERE" + on + "AND b.id IS NULL",
		"(SELECT b.id FROM " + pairs + " JOIN users c ON" + on + ") x WHERE id IS NULL",
		"(SELECT b.id FROM " + pairs + " JOIN users c ON" + on + "UNION ALL SELECT 1) x WHERE id IS NULL",
		"(SELECT a.id l, b.id r FROM " + pairs + ") x" + derived + " WHERE r IS NULL",
		"(SELECT a.id l, b.id r FROM " + pairs + " WHERE b.id IS NULL) x" + derived,
	} {
		q := r.overManyUsers("SELECT count(*) FROM " + from)
		if _, rows := r.all(q); textRows(rows)[0] != "500" {
			t.Errorf("%s gives %s, want 500", q.SQL, textRows(rows)[0])
		}
	}
}

func TestOuterRangeJoinAfterASubqueryInOn(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	const marked, few = "users a LEFT JOIN (SELECT 2 two) x ON a.id * 2 IN (SELECT id FROM users)", "(SELECT id FROM users WHERE id < 3) b"
	for _, from := range []string{
		marked + " LEFT JOIN " + few, marked + " FULL JOIN " + few, few + " RIGHT JOIN (" + marked + ")",
		"(" + marked + ") LEFT JOIN " + few, "((" + marked + ")) FULL JOIN " + few,
	} {
		q := r.overManyUsers("SELECT count(a.id), sum(two), sum(b.id) FROM " + from + " ON a.id < b.id")
		if _, rows := r.all(q); textRows(rows)[0] != "2001 | 2002 | 5" {
			t.Errorf("%s gives %s", q.SQL, textRows(rows)[0])
		}
	}
}

func TestLimitEndsARecursionBesideARangeJoin(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	_, rows := r.all(r.overManyUsers(`WITH RECURSIVE r AS (SELECT 1 n UNION ALL SELECT n + 1 FROM r)
		SELECT count(*) FROM (SELECT n FROM r LIMIT 10) x JOIN users ON n BETWEEN id AND id + 1`))
	if got := textRows(rows)[0]; got != "20" {
		t.Errorf("got %s, want 20", got)
	}
}

func TestOuterRangeJoinWithAFilteredSide(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	const filtered = " FROM range(30000) a(x) LEFT JOIN (FROM range(30000) b(y) WHERE y % 10 < 9) ON x BETWEEN y AND y + 1 AND y % 3 = 0"
	for sql, want := range map[string]string{
		"SELECT *" + filtered:                         "IE_JOIN",
		"SELECT *" + filtered + " ORDER BY y LIMIT 1": "IE_JOIN",
		"SELECT count(*)" + filtered + " LIMIT 1":     "IE_JOIN",
		"SELECT *" + filtered + " LIMIT 1":            "MERGE_JOIN",
	} {
		if _, plan := r.all(&duck.Query{SQL: explainRangeJoin + sql}); !strings.Contains(textRows(plan)[0], want) {
			t.Errorf("the plan of %s has no %s:\n%s", sql, want, textRows(plan)[0])
		}
	}
}

const explainRangeJoin = "/*+ RANGE_JOIN */ EXPLAIN (FORMAT json) "

// TestFewRangesGetTheMergeJoin: the inequality join would sort the whole other side, which takes several times as long.
func TestFewRangesGetTheMergeJoin(t *testing.T) {
	t.Parallel()
	r := newRunner(t)
	stored := r.overManyUsers("SELECT id FROM users").Tables[0]
	few := block.New(stored.Blocks[0].Types())
	for row := range 60 {
		few.AppendRow(stored.Blocks[0], row)
	}
	stored.Name, stored.Blocks = "few", []*block.Block{few}
	streamed := duck.TableInput{Name: "few", Columns: stored.Columns, Rows: stored.HotRows()}
	for _, in := range []duck.TableInput{stored, streamed} {
		const sql = explainRangeJoin + "FROM range(9000) a(x) LEFT JOIN few ON x >= id AND x <= id + 1"
		if _, plan := r.all(&duck.Query{SQL: sql, Tables: []duck.TableInput{in}}); !strings.Contains(textRows(plan)[0], "MERGE_JOIN") {
			t.Error(textRows(plan)[0])
		}
	}
}
