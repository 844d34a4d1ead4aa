package randtest

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dorisgo/test/effort"
)

const (
	// shortRun is how many worlds a full run without RANDTEST_FOR has at least.
	shortRun           = 4
	statementsPerWorld = 50
	// statementsPerLargeWorld is lower, since the oracle compares millions of pairs for each.
	statementsPerLargeWorld = 12
	// maxWait is after how long a statement counts as hung.
	maxWait = 2 * time.Minute
	// repeats is how often a statement runs whose answer may depend on a race.
	repeats = 4
	// maxShrinks bounds the attempts to shrink a statement.
	maxShrinks = 1000
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// tally counts what a run has covered.
type tally map[string]int

func (t tally) add(name string, happened bool) {
	n := t[name]
	if happened {
		n++
	}
	t[name] = n
}

// missing lists what a full run must cover and has not.
func (t tally) missing() (names []string) {
	for name, n := range t {
		if n == 0 && !effort.Below(effort.Full) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// eachSeed runs a subtest for each seed that the environment asks for.
func eachSeed(t *testing.T, test func(t *testing.T, seed uint64)) {
	eachSeedToCover(t, nil, test)
}

// eachSeedToCover goes on for up to ten short runs while something is missing: a few fresh seeds may not draw a rare shape.
func eachSeedToCover(t *testing.T, seen tally, test func(t *testing.T, seed uint64)) {
	first, length, err := uint64(1), time.Duration(0), error(nil)
	if s := os.Getenv("RANDTEST_FOR"); s != "" {
		length, err = time.ParseDuration(s)
		must(t, err)
		first = uint64(time.Now().UnixMilli())
	}
	if s := os.Getenv("RANDTEST_SEED"); s != "" {
		first, err = strconv.ParseUint(s, 10, 64)
		must(t, err)
	}
	t.Logf("RANDTEST_SEED=%d", first)
	end := time.Now().Add(length)
	least, most := first+effort.Pick[uint64](1, 1, shortRun), first+10*shortRun
	for seed := first; seed < least || time.Now().Before(end) || seed < most && !t.Failed() && len(seen.missing()) > 0; seed++ {
		// go test -failfast ends the run with the first world that fails.
		ran := false
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			ran = true
			test(t, seed)
		})
		if !ran {
			return
		}
	}
}

func TestRandomQueries(t *testing.T) {
	t.Parallel()
	c := &checker{running: filepath.Join(t.TempDir(), "running.sql")}
	if binary := os.Getenv("RANDTEST_MARIADB"); binary != "" {
		c.servers = append(c.servers, newMariaDB(t, binary))
	}
	if binary := os.Getenv("RANDTEST_MYSQL"); binary != "" {
		c.servers = append(c.servers, newMySQL(t, binary))
	}
	t.Logf("if the engine crashes or hangs, its statement is in %s", c.running)
	seen := tally{}
	eachSeedToCover(t, seen, func(t *testing.T, seed uint64) { c.runWorld(t, seed, seen) })
	if t.Failed() {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(seen)) {
		t.Logf("%7d %s", seen[name], name)
	}
	if missing := seen.missing(); len(missing) > 0 {
		t.Errorf("the run did not cover %q", missing)
	}
	if all, compared := seen["statements"], seen["compared with DuckDB"]; compared < all*95/100 {
		t.Errorf("DuckDB answered only %d of %d statements", compared, all)
	}
	for _, s := range c.servers {
		if compared, alone := seen["compared with "+s.name], seen[s.name+outvoted]; alone > 3+compared/500 {
			t.Errorf("%s in %d of %d statements", s.name+outvoted, alone, compared)
		}
	}
}

// joinAboveLimit matches a subquery with a LIMIT. A filter that the engine derives from a join
// while it runs may reach the scans below that LIMIT in one run, and come too late in the next.
var joinAboveLimit = regexp.MustCompile(`LIMIT [^()]+\) r\d+.* JOIN | JOIN .*LIMIT [^()]+\) r\d+`)

// shapes are those that the engine has got wrong.
var shapes = map[string]*regexp.Regexp{
	"a join above a LIMIT": joinAboveLimit,
	"an outer range join":  regexp.MustCompile(`(LEFT|RIGHT|FULL) JOIN \w+ r\d+ ON [\w. +]+ (BETWEEN|>=) `),
	"unmatched rows only":  regexp.MustCompile(`(LEFT|RIGHT) JOIN .* WHERE \(r\d+\.\w+ IS NULL\)`),
	"the order of rows":    regexp.MustCompile(`ROW\([^()]+\) [<>]=? `),
	"a row IN a subquery":  regexp.MustCompile(`ROW\([^()]+\) (NOT )?IN \(+SELECT`),
	"<> in EXISTS":         regexp.MustCompile(`EXISTS .*\(r\d+\.\w+ <> r\d+\.\w+\)`),
	"a CTE read twice":     regexp.MustCompile(`FROM w\d+ WHERE .*FROM w\d+ WHERE`),
	"a non-ASCII pattern":  regexp.MustCompile(`(LIKE|REGEXP) '[^']*[^[:ascii:]]`),
}

// checker runs statements in one world after another.
type checker struct {
	t       *testing.T
	cluster *cluster
	duck    *oracle
	// servers are MariaDB and MySQL, if they were asked for. loaded are those that have this world: none can store NaN, or join large tables in time.
	servers, loaded []*oracle
	// running is a file with the statement that is being checked.
	running string
}

func (c *checker) runWorld(t *testing.T, seed uint64, seen tally) {
	w := newWorld(seed)
	c.t, c.cluster, c.duck = t, newCluster(t, w, newDice(seed, 1)), newDuckDB(t)
	c.duck.load(t, w)
	c.loaded = c.servers
	if w.nan || w.large {
		c.loaded = nil
	}
	for _, o := range c.loaded {
		o.load(t, w)
	}
	statements := statementsPerWorld
	if w.large {
		statements = statementsPerLargeWorld
	}
	for i := range uint64(statements) {
		st := c.draw(w, newDice(seed, 2+i))
		seen.add("statements", true)
		seen.add("statements on large tables", w.large)
		seen.add("statements with a stored VARIANT", strings.Contains(st.print(mySQL), ".v["))
		for name, shape := range shapes {
			seen.add("statements with "+name, shape.MatchString(st.print(mySQL)))
		}
		if f := c.check(st, seen); f != nil {
			f = c.shrink(st, f)
			p, _ := c.cluster.plan(st, false)
			report := t.Fatalf
			if strings.HasSuffix(f.check, outvoted) {
				seen.add(f.check, true)
				report = t.Logf
			}
			report("RANDTEST_SEED=%d, statement %d: %s: %s\nMySQL:  %s\nDuckDB: %s\n%s%v",
				seed, i, f.check, f.detail, st.print(mySQL), st.print(duckDB), w.describe(st.print(duckDB)), p)
			continue
		}
		if p, err := c.cluster.plan(st, false); err == nil {
			for name, used := range c.cluster.strategies(p) {
				seen.add("plan: "+name, used)
			}
		}
	}
}

// draw makes a statement, and another one if it returns no rows, which shows few faults.
func (c *checker) draw(w *world, d dice) *statement {
	st := newStatement(w, d)
	if rows, err := c.expected(st); err == nil && len(rows) == 0 {
		return newStatement(w, d)
	}
	return st
}

func (c *checker) noteRunning(st *statement) {
	must(c.t, os.WriteFile(c.running, fmt.Appendf(nil, "-- %s\n%s;\n%s;\n", c.t.Name(), st.print(mySQL), st.print(duckDB)), 0o600))
}

func (c *checker) expected(st *statement) ([]row, error) {
	c.noteRunning(st)
	return c.duck.query(c.t.Context(), st)
}

// outvoted follows the name of a server that stands alone. Each has wrong answers of its own,
// so each case is logged for a person to judge, and only many of them fail the run.
const outvoted = " differs from both"

// failure is a check that a statement did not pass.
type failure struct{ check, detail string }

// gist is the beginning of an error, without the names and numbers that follow.
func gist(err error) string {
	s := err.Error() + "\n"
	return s[:min(strings.IndexAny(s, "\n\"'"), 70)]
}

func (c *checker) check(st *statement, seen tally) *failure {
	want, err := c.expected(st)
	if err != nil {
		seen.add("refused by DuckDB: "+gist(err), true)
		return nil
	}
	got, err := c.cluster.query(c.t.Context(), st)
	if err != nil {
		return &failure{gist(err), err.Error()}
	}
	seen.add("compared with DuckDB", true)
	seen.add("statements with rows", len(want) > 0)
	if d := difference(got, want, st.ordered()); d != "" {
		return &failure{"against DuckDB", d}
	}
	for run := 1; run < repeats && joinAboveLimit.MatchString(st.print(mySQL)); run++ {
		again, err := c.cluster.query(c.t.Context(), st)
		if d := difference(again, want, st.ordered()); err != nil || d != "" {
			return &failure{"against DuckDB", fmt.Sprintf("in run %d: %s %v", run+1, d, err)}
		}
	}
	for _, o := range c.loaded {
		if !o.judges(st) {
			continue
		}
		want, err := o.query(c.t.Context(), st)
		seen.add("compared with "+o.name, err == nil)
		if err != nil {
			seen.add("refused by "+o.name+": "+gist(err), true)
		} else if d := difference(got, want, st.ordered()); d != "" {
			return &failure{o.name + outvoted, d}
		}
	}
	if seen.add("split by a condition", st.split != nil); st.split != nil {
		return c.checkSplit(st, got)
	}
	return nil
}

// checkSplit needs no oracle: a condition is true, false or NULL for each row.
func (c *checker) checkSplit(st *statement, whereTrue []row) *failure {
	was := *st.split
	defer func() { *st.split = was }()
	var results [3][]row
	for i, f := range []string{"(NOT $1)", "($1 IS NULL)", "TRUE"} {
		*st.split = *form(clause, f, was.args...)
		c.noteRunning(st)
		var err error
		if results[i], err = c.cluster.query(c.t.Context(), st); err != nil {
			return &failure{"the last condition as " + f, err.Error()}
		}
	}
	if d := difference(slices.Concat(whereTrue, results[0], results[1]), results[2], false); d != "" {
		return &failure{"the last condition as p, NOT p and p IS NULL against all rows", d}
	}
	return nil
}

// shrink simplifies a statement as long as it fails the same check.
func (c *checker) shrink(st *statement, f *failure) *failure {
	attempts := 0
	end := time.Now().Add(maxWait) // each attempt at a hung statement takes that long
	fails := func() bool {
		attempts++
		if attempts > maxShrinks || time.Now().After(end) {
			return false
		}
		again := c.check(st, tally{})
		if again == nil || again.check != f.check {
			return false
		}
		f = again
		return true
	}
	for st.shrink(fails) {
	}
	return f
}
