package testcluster

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"dorisgo/test/effort"
)

var smallSeed = flag.Uint64("small.seed", 1, "seed of TestSmallStatementsAgree")

// smallMaker makes random statements over a table of smallColumns.
type smallMaker struct{ pointMaker }

const smallColumns = "k INT NOT NULL, n INT, m DECIMAL(9,2), s VARCHAR(30), at DATETIME(3), tz TIMESTAMPTZ(3), PRIMARY KEY (k)"

// smallValues has expressions for each column but the key, in which # stands for a number and ? for a date.
var smallValues = []string{
	"abs(#) * 2|# DIV 3|length('x#')|year(?)|CAST('#' AS SIGNED)|@v + #|# % nullif(#, 3)|unix_timestamp(?)|if(# > 2, #, NULL)",
	"round(# / 7, 1)|greatest(#, 1.5) * 0.9|CAST('#.25' AS DECIMAL(9,2))|least(1, 2) / #",
	"upper('a#')|from_unixtime(#)|concat(@v, '-', #)|date_format(?, '%Y %H')|json_object('a', #)|year(concat('03/09/2', #))",
	"from_unixtime(172998000#)|? + INTERVAL # HOUR|str_to_date('0#/10/2024', '%d/%m/%Y')|CAST(? AS DATETIME)",
	"from_unixtime(172999080#)|? + INTERVAL # HOUR|convert_tz(?, '+00:00', '+01:00')",
}

const smallAssignments = "n = n * #|n = CASE WHEN k = # THEN # WHEN k = # THEN # END|m = m * 0.9|m = ifnull(n, 0) / #|s = if(n > #, upper(s), concat(@v, k))|s = at|" +
	"at = greatest(at, ?)|at = tz + INTERVAL # HOUR|tz = at - INTERVAL n % 9 MINUTE|n = CAST(s AS INT)|n = year(concat('03/09/2', k * 0))"

func (m smallMaker) fill(form string) string {
	for strings.ContainsAny(form, "#?") {
		form = strings.Replace(form, "#", m.pick("0|1|2|3|5|7|1|2|3|5|7|9|2147483647"), 1)
		form = strings.Replace(form, "?", m.pick("'2024-10-27 02:30:00'|'2024-10-27T01:30:00Z'|'2024-02-29'|'2024-03-31 02:30:00.5'|'03/09/24'|'2024-06-01'|'2024-13-01'"), 1)
	}
	return form
}

// statement returns a statement for the short paths, and its twin for the general ones.
func (m smallMaker) statement() (short, general string) {
	key := m.IntN(20)
	switch m.IntN(4) {
	case 0:
		rows := m.join(1+m.IntN(3), ", ", func(i int) string {
			return "(" + fmt.Sprint(key+i) + ", " + m.join(len(smallValues), ", ", func(i int) string { return m.fill(m.pick(m.pick(smallValues[i]) + "|NULL|NULL")) }) + ")"
		})
		const form = "REPLACE INTO t (k, n, m, s, at, tz) VALUES %s, (%s, 1, 1, '', NULL, NULL)"
		return fmt.Sprintf(form, rows, "abs(99)"), fmt.Sprintf(form, rows, "(SELECT 99)")
	case 1:
		short = fmt.Sprintf("UPDATE t SET %s WHERE k IN (%d, %d)", m.fill(m.pick(smallAssignments)), key, key+1)
	default:
		short = m.pick("UPDATE t SET "+m.fill(m.pick(smallAssignments))+"|UPDATE t SET n = n + 1|UPDATE t SET k = k + 50|DELETE FROM t") + fmt.Sprintf(" WHERE k BETWEEN %d AND %d", key, key+m.IntN(4))
	}
	short += m.pick("|| AND n < 5| AND n % 2 = 0")
	return short, short + " AND (SELECT 1) = 1"
}

// TestSmallStatementsAgree compares programs, and changes of a range of keys, with the queries that a subquery enforces.
func TestSmallStatementsAgree(t *testing.T) {
	t.Parallel()
	t.Logf("-small.seed=%d", *smallSeed)
	c := start(t, 1, 1)
	short, general := connect(t, c, 0), connect(t, c, 0)
	m := smallMaker{pointMaker{Rand: rand.New(rand.NewPCG(*smallSeed, 0))}}
	both := func(statement string) {
		short.exec(statement)
		general.exec(statement)
	}
	created(short, "short", smallColumns, "")
	created(general, "general", smallColumns, "")
	both("INSERT INTO t VALUES " + m.join(20, ", ", func(i int) string {
		return fmt.Sprintf("(%d, %[1]d, 1.25, '%[1]d', '2024-10-27 02:00:00', '2024-10-27 00:30:00Z')", i)
	}))
	result := func(s *session, statement string) []string {
		return []string{s.outcome(statement), s.outcome("SHOW WARNINGS"), s.outcome("SELECT * FROM t ORDER BY k")}
	}
	statements := effort.Pick(60, 200, 1000)
	for i := range statements {
		both(m.pick("SET time_zone = '+00:00'|SET time_zone = 'Europe/Berlin'|SET @v = 4|SET @v = '2.5'|SET enable_insert_strict = 0|SET enable_insert_strict = 1|BEGIN|COMMIT"))
		if i == statements/2 {
			both("COMMIT")
			both("ALTER TABLE t MODIFY COLUMN n BIGINT")
		}
		statement, twin := m.statement()
		if got, want := result(short, statement), result(general, twin); !slices.Equal(got, want) {
			t.Fatalf("%s:\n got %q\nwant %q", statement, got, want)
		}
	}
}

func TestParametersInFunctions(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "k INT NOT NULL, a VARCHAR(9), b VARCHAR(9), PRIMARY KEY (k)", "")
	s.exec("INSERT INTO t VALUES (?, upper(?), ?), (?, ?, ?), (abs(?), upper(?), repeat(?, ?))", 1, "a", "b", 2, "c", "d", -3, "e'", "f", 2)
	s.want("SELECT * FROM t ORDER BY k", "1,A,b", "2,c,d", "3,E',ff")
}

// TestKeptListFollowsSession reads by key with expressions, while all that they depend on changes.
func TestKeptListFollowsSession(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 1)
	s, server := connect(t, c, 0), c.FEs[0].Node.Exec
	created(s, "d", "k INT NOT NULL, v VARCHAR(9), PRIMARY KEY (k)", "")
	s.exec("INSERT INTO t VALUES (1, 'x')")
	for _, tt := range []struct{ list, change, before, after string }{
		{"hour(from_unixtime(k))", "SET time_zone = '+03:00'", "0", "3"},
		{"ifnull(@v, v)", "SET @v = 'y'", "x", "y"},
		{"concat(v, last_insert_id())", "SET last_insert_id = 7", "x0", "x7"},
		{"upper(v), k * 2", "UPDATE t SET v = 'z' WHERE k = 1", "X,2", "Z,2"},
		{"*, k + 1", "ALTER TABLE t ADD COLUMN w INT DEFAULT 5", "1,z,2", "1,z,5,2"},
	} {
		s.exec("SET time_zone = '+00:00'")
		query, answered := "SELECT "+tt.list+" FROM t WHERE k = 1", server.ShortCircuits()
		s.want(query, tt.before)
		s.exec(tt.change)
		s.want(query, tt.after)
		if n := server.ShortCircuits() - answered; n != 2 {
			t.Errorf("%s: %d answers by key", tt.list, n)
		}
	}
	const cast, clock = "SELECT CAST(v AS INT) FROM t WHERE k = 1", "SELECT now(6), k FROM t WHERE k = 1"
	s.exec(cast)
	s.exec("SET enable_strict_cast = true")
	s.refused(cast, "cannot cast 'z'")
	if first := s.outcome(clock); first == s.outcome(clock) {
		t.Errorf("the time stands still at %s", first)
	}
}

// TestLimitWithoutOrder compares the rows that a backend picks itself with those of the engine.
func TestLimitWithoutOrder(t *testing.T) {
	t.Parallel()
	s, m := connect(t, start(t, 1, 1), 0), pointMaker{Rand: rand.New(rand.NewPCG(*smallSeed, 0))}
	created(s, "d", "k INT, n INT, s STRING", `DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2 PROPERTIES ("disable_auto_compaction" = "true")`)
	for load := range 3 {
		s.exec("INSERT INTO t VALUES " + m.join(9, ", ", func(i int) string { return fmt.Sprintf("(%d, %s, 's%d')", 9*load+i, m.pick("1|2|NULL"), i) }))
	}
	for range 40 {
		list, rest := m.pick("s, k|k, k|n, s"), " FROM t"+m.pick("| WHERE n = 1| WHERE k > 20| WHERE k % 2 = 0")+" LIMIT "+m.pick("0|1|5|3, 4|26, 9|99, 1|99")
		got := s.outcome("SELECT " + list + rest)
		want := s.outcome("SELECT " + strings.NewReplacer("k", "k + 0", "n", "n + 0").Replace(list) + rest)
		if got != want {
			t.Errorf("SELECT %s%s:\n got %s\nwant %s", list, rest, got, want)
		}
	}
}
