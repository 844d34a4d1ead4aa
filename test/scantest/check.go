package scantest

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/client"
)

// Checker has two sessions, of which one makes plain scans.
type Checker struct {
	t           testing.TB
	fast, plain *sql.Conn
	seen        Coverage
	// Cold says that some rows are in S3. Not even a plain scan leaves those to DuckDB.
	Cold bool
	// split says that a table splits its documents, which DuckDB cannot read.
	split bool
}

// NewChecker turns off the shortcuts of the session plain.
func NewChecker(t testing.TB, fast, plain *sql.Conn, seen Coverage) *Checker {
	c := &Checker{t: t, fast: fast, plain: plain, seen: seen}
	c.must(plain, "SET enable_scan_shortcuts = false")
	return c
}

const null = "\x00NULL"

type rows [][]string

func (c *Checker) ask(conn *sql.Conn, statement string) (rows, error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	result, err := client.Run(ctx, conn, statement)
	if err != nil {
		return nil, err
	}
	out := make(rows, len(result.Rows))
	for i, row := range result.Rows {
		for _, v := range row {
			switch {
			case v == nil:
				out[i] = append(out[i], null)
			case *v == "-0" && choosing.MatchString(statement):
				out[i] = append(out[i], "0")
			default:
				out[i] = append(out[i], *v)
			}
		}
	}
	return out, nil
}

// choosing matches the statements that may return either of 0 and -0, which are equal.
var choosing = regexp.MustCompile(` BY |DISTINCT|\b(min|max)`)

func (c *Checker) must(conn *sql.Conn, statement string) rows {
	c.t.Helper()
	out, err := c.ask(conn, statement)
	if err != nil {
		c.t.Fatalf("%s: %v", statement, err)
	}
	return out
}

// Table looks at a table as it is now.
func (c *Checker) Table(rng *rand.Rand, name string) *Table {
	t := &Table{rng: rng, name: name}
	c.split = c.split || strings.Contains(c.must(c.plain, "SHOW CREATE TABLE "+name)[0][1], `"split_variants" = "true"`)
	var sampled []string
	for _, r := range c.must(c.plain, "DESC "+name) {
		col := column{name: "`" + r[0] + "`", literals: []string{"NULL"}}
		col.typ, _, _ = strings.Cut(strings.ToLower(r[1]), "(")
		t.names = append(t.names, col.name)
		if col.is("variant") {
			t.paths = append(t.paths, col.name+"['k']", col.name+"{['k']|['other']|['k']['a']|['at']}")
			col.name, col.typ = "CAST("+col.name+"['k'] AS INT)", "int"
		}
		if col.is(ordered) {
			t.columns, sampled = append(t.columns, col), append(sampled, col.name)
		}
	}
	shuffle := "md5(concat_ws(',', " + strings.Join(sampled[:min(3, len(sampled))], ", ") + "))"
	for _, r := range c.must(c.plain, "SELECT "+strings.Join(sampled, ", ")+" FROM "+name+" ORDER BY "+shuffle+" LIMIT 50") {
		for i, v := range r {
			if v != null {
				t.columns[i].literals = append(t.columns[i].literals, t.columns[i].literal(v))
			}
		}
	}
	return t
}

var escaped = strings.NewReplacer(`\`, `\\`, "'", "''")

func (c column) literal(v string) string {
	switch {
	case c.is("float double"):
		return "CAST('" + v + "' AS " + c.typ + ")"
	case c.is(numbers + " boolean"):
		return v
	}
	return "'" + escaped.Replace(v) + "'"
}

// repeats is how often a query with a reference runs.
const repeats = 3

// Check compares the answers to a query of a table whose rows do not change meanwhile.
func (c *Checker) Check(q Query) {
	c.t.Helper()
	got, err := c.ask(c.fast, q.sql) // first, so that it meets cold caches
	want, refusal := c.ask(c.plain, cmp.Or(q.reference, q.sql))
	if refusal != nil { // such as an overflow, which a shortcut need not meet
		if strings.Contains(refusal.Error(), "BUG: ") {
			c.t.Fatalf("%s: %v", q.sql, refusal)
		}
		c.t.Logf("%.300s: %.300s", q.sql, refusal)
		c.seen[refused]++
		return
	}
	if err != nil {
		c.t.Fatalf("%s: %v", q.sql, err)
	}
	for run := 1; run < repeats && q.reference != "" && c.difference(q, got, want) == ""; run++ {
		got = c.must(c.fast, q.sql)
	}
	if d := c.difference(q, got, want); d != "" {
		c.t.Fatalf("%s\n%s\n%s", q.sql, d, c.profile(c.fast, q))
	}
	c.seen[compared]++
	// A profile runs the query once more, so samples do once each shortcut has been seen.
	if len(c.seen.Missing()) > 0 || c.seen[compared]%7 == 0 {
		c.countShortcuts(q)
	}
}

func (c *Checker) countShortcuts(q Query) {
	profile := c.profile(c.fast, q)
	c.seen["queries profiled"]++
	for name, s := range shortcuts {
		if !s.MatchString(profile) || name == withoutDuckDB && c.Cold {
			continue
		}
		if c.seen[name] == 0 && s.MatchString(c.profile(c.plain, q)) {
			if name == withoutDuckDB && c.split {
				continue // a plain scan also reads split documents itself, so this query shows no shortcut
			}
			c.t.Errorf("%s\nthe plain scan takes a shortcut too: %s", q.sql, name)
		}
		c.seen[name]++
	}
}

func (c *Checker) profile(conn *sql.Conn, q Query) string {
	return strings.Join(slices.Concat(c.must(conn, "EXPLAIN ANALYZE "+q.sql)...), "\n")
}

// CheckBeside repeats a query while change runs, which may commit once. Each answer must be that of a
// plain scan before or after the change.
func (c *Checker) CheckBeside(t *Table, change func() error) {
	c.t.Helper()
	q := Query{limited: true}
	for q.limited || q.winners != "" { // ties could not be looked up afterwards
		q = t.Query(t.rng.Int())
	}
	before, earlyRefusal := c.ask(c.plain, q.sql)
	done := make(chan error, 1)
	go func() { done <- change() }()
	var answers []rows
	var failure error
	for failure == nil && len(done) == 0 && len(answers) < 8 {
		var got rows
		got, failure = c.ask(c.fast, q.sql)
		answers = append(answers, got)
	}
	if err := <-done; err != nil {
		c.t.Fatal(err)
	}
	after, lateRefusal := c.ask(c.plain, q.sql)
	if earlyRefusal != nil || lateRefusal != nil {
		c.seen[refused]++
		return
	}
	for _, got := range answers {
		early, late := c.difference(q, got, before), c.difference(q, got, after)
		if failure != nil || early != "" && late != "" {
			c.t.Fatalf("%s: %v\nbefore the change: %s\nafter it: %s", q.sql, failure, early, late)
		}
		c.seen["answers beside a change"]++
	}
}

// difference is empty if got is want, or differs only in how it breaks ties.
func (c *Checker) difference(q Query, got, want rows) string {
	if len(got) != len(want) {
		return fmt.Sprintf("%d rows, want %d: %.80q, want %.80q", len(got), len(want), got[:min(len(got), 5)], want[:min(len(want), 5)])
	}
	if !q.sorted {
		slices.SortFunc(got, slices.Compare)
		slices.SortFunc(want, slices.Compare)
	}
	var tied rows
	for i, g := range got {
		switch w := want[i]; {
		// Both sides merge the backends' results of max_by alike, so a winner is looked up even if they agree.
		case slices.Equal(g, w) && (q.winners == "" || g[q.fixed] == null):
		case q.limited && slices.Equal(g[:q.fixed], w[:q.fixed]):
			tied = got
		case q.winners != "" && slices.Equal(g[:q.fixed], w[:q.fixed]) && slices.Equal(g[q.fixed+1:], w[q.fixed+1:]):
			tied = append(tied, g[:q.fixed+1])
		default:
			return fmt.Sprintf("row %d is %.80q, want %.80q", i, g, w)
		}
	}
	if tied == nil {
		return ""
	}
	candidates, left := q.winners, map[string]int{}
	if q.limited {
		candidates = q.sql[:strings.LastIndex(q.sql, "LIMIT")]
	}
	for _, r := range c.must(c.plain, candidates) {
		left[strings.Join(r, "\t")]++
	}
	for _, r := range tied {
		if left[strings.Join(r, "\t")] == 0 {
			return fmt.Sprintf("%.80q is not, or not as often, in %s", r, candidates)
		}
		left[strings.Join(r, "\t")]--
	}
	return ""
}

// Coverage counts the queries that were compared, and those that took each shortcut.
type Coverage map[string]int

const (
	compared = "queries compared"
	refused  = "queries that fail as a plain scan"
)

const withoutDuckDB = "files read without DuckDB"

// shortcuts match the output of EXPLAIN ANALYZE if they were not only planned, but saved work.
// What DuckDB skips in the files that it reads does not count.
var shortcuts = map[string]*regexp.Regexp{
	"skipped files":          regexp.MustCompile(`FilesSkipped=[1-9].*EngineFiles=0`),
	"skipped row groups":     regexp.MustCompile(`RowGroupsSkipped=[1-9].*EngineFiles=0`),
	"skipped inline rowsets": regexp.MustCompile(`InlineRowsetsSkipped=[1-9]`),
	withoutDuckDB:            regexp.MustCompile(`RowGroups=[1-9].*EngineFiles=0`),
	"runtime filters":        regexp.MustCompile(`RUNTIME FILTER for \S+ in `),
	"any rows":               saving("any rows"),
	"first rows":             saving("first rows"),
	"first groups":           saving("first groups"),
	"count":                  saving("count"),
	"tally":                  saving("tally"),
	"extremes":               saving("extremes"),
	"distinct":               saving("distinct"),
}

func saving(shortcut string) *regexp.Regexp {
	return regexp.MustCompile(`(?s)shortcut: ` + shortcut + `.*ShortcutSaved=[1-9]`)
}

// RequireAnswers fails a test in which many queries could not be compared.
func (seen Coverage) RequireAnswers(t testing.TB) {
	t.Helper()
	for _, name := range slices.Sorted(maps.Keys(seen)) {
		t.Logf("%7d %s", seen[name], name)
	}
	if seen[compared] <= 10*seen[refused] {
		t.Errorf("%d %s, and %d %s", seen[compared], compared, seen[refused], refused)
	}
}

// Missing names the shortcuts that no query took.
func (seen Coverage) Missing() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(shortcuts)), func(name string) bool { return seen[name] > 0 })
}
