package testcluster

import (
	"database/sql"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/query/point"
	"dorisgo/test/effort"
)

var (
	pointSeed    = flag.Uint64("point.seed", 1, "seed of TestShortCircuitAgrees")
	pointQueries = flag.Int("point.queries", 60, "queries for each table of TestShortCircuitAgrees")
)

const rowLayout = `UNIQUE KEY(%s) DISTRIBUTED BY HASH(%s) BUCKETS 3 PROPERTIES ("replication_num" = "%d", "store_row_column" = "true")`

// answer is all that a client sees of one or more statements: columns, rows, error.
func (s *session) answer(query string, args ...any) (lines []string) {
	rows, err := s.conn.QueryContext(s.t.Context(), query, args...)
	if err != nil {
		return []string{err.Error()}
	}
	defer rows.Close()
	for more := true; more; more = rows.NextResultSet() {
		types, _ := rows.ColumnTypes()
		cells, head := make([]any, len(types)), ""
		for i, c := range types {
			cells[i], head = new(sql.NullString), head+fmt.Sprintln(c.Name(), c.DatabaseTypeName(), c.ScanType(), fmt.Sprint(c.DecimalSize()))
		}
		for lines = append(lines, head); rows.Next(); {
			err := rows.Scan(cells...)
			lines = append(lines, fmt.Sprint(append(cells, err)...))
		}
	}
	return append(lines, fmt.Sprint(rows.Err()))
}

// pointColumn has values that rows have, and odd ones that only queries name.
type pointColumn struct{ name, typ, values, odd string }

var pointColumns = []pointColumn{
	{"i", "INT", "-1|0|255|256|2147483647", "'255'|' 0'|0.0|0.5|2147483648|'x'|1e0|-0|0255|TRUE|NULL|'+0'"},
	{"s", "VARCHAR(4)", `''|'a'|'a '|'A'|'a\0'|'é'''|'\\%'`, `0|'abcde'|"a"|'\%'|'\a'|x'61'|'é\''`},
	{"d", "DATE", "'1969-12-31'|'2024-02-29'|'9999-12-31'", "20240229|'2024-2-29'|'20240229'|'2024-02-29 00:00:01'|'2024-02-29 00:00:00'|'2023-02-29'"},
	{"m", "DECIMAL(9,2)", "-0.01|0|1.5|9999999.99", "1.50|1.499|'1.5'|1.5e0|.5|10000000"},
	{"ts", "DATETIME(1)", "'1960-01-01 00:00:00.5'|'2024-02-29 00:00:00'|'2024-02-29 00:00:00.1'", "'2024-02-29'|'2024-02-29 00:00:00.06'|'2024-02-28 22:00:00Z'"},
	{"c", "CHAR(3)", "''|'b'|'b '|'bcd'", "'b  '|'bcd '|1"},
	{"b", "BIGINT", "-9223372036854775808|7|9223372036854775807", "'9223372036854775806'|9223372036854775808"},
	{"o", "BOOLEAN", "0|1|TRUE|false", "2|'1'|'true'|-1"},
	{"l", "LARGEINT", "-1|18446744073709551616|170141183460469231731687303715884105727", "'18446744073709551617'"},
	// No keys:
	{"f", "DOUBLE", "0.5|2", "'2'"},
	{"x", "STRING", "'text'|''", "0"},
}

// pointMaker makes random statements over a table whose first columns are the key.
type pointMaker struct {
	*rand.Rand
	cols []pointColumn
	keys int
	// args are those of a prepared statement; nil for text.
	args []any
}

func (m *pointMaker) pick(choices string) string {
	list := strings.Split(choices, "|")
	return list[m.IntN(len(list))]
}

func (m *pointMaker) join(n int, separator string, part func(i int) string) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = part(i)
	}
	return strings.Join(parts, separator)
}

func (m *pointMaker) name(i int) string {
	return fmt.Sprintf(m.pick("%s|%s|u.%s|`u`.`%s`"), m.cols[i].name)
}

func (m *pointMaker) anyName(int) string { return m.name(m.IntN(len(m.cols))) }

func (m *pointMaker) literal(i int) string {
	text := m.pick(m.cols[i].values)
	if m.IntN(8) == 0 {
		text = m.pick(m.cols[i].odd)
	}
	if m.args == nil {
		return text
	}
	m.args = append(m.args, strings.Trim(text, "'"))
	return "?"
}

func (m *pointMaker) test(i int, ops string) string {
	switch op := m.pick(ops); op {
	case "IN":
		return m.name(i) + " IN (" + m.join(3, ", ", func(int) string { return m.literal(i) }) + ")"
	case "BETWEEN":
		return m.name(i) + " BETWEEN " + m.literal(i) + " AND " + m.literal(i)
	case "IS":
		return m.name(i) + m.pick(" IS NULL| IS NOT NULL")
	default:
		return "(" + m.name(i) + op + m.literal(i) + ")"
	}
}

func (m *pointMaker) where() (where string) {
	switch n := m.IntN(m.keys); m.IntN(5) {
	case 0:
		where = m.join(m.keys, " AND ", func(i int) string { return m.test(i, "=|<=>|IN") })
	case 1:
		where = "(" + m.join(m.keys, ",", m.name) + ") IN (" + m.join(4, ",", func(int) string { return "(" + m.join(m.keys, ",", m.literal) + ")" }) + ")"
	default:
		where = m.join(n, "", func(i int) string { return m.test(i, "=") + " AND " }) + m.test(n, "=|<|<=|>|>=|BETWEEN|BETWEEN")
	}
	for m.IntN(4) == 0 {
		where += m.pick(" AND | AND | and | OR ") + m.test(m.IntN(len(m.cols)), "=|<>|!=|<|<=|>|>=|IN|IS")
	}
	return where
}

// query has one right answer: its order leaves no choice.
func (m *pointMaker) query(table string) string {
	var list, order string
	switch way := m.pick("| ASC| DESC"); m.IntN(5) {
	case 0:
		list = m.pick("count(*)|COUNT(1) n|sum(i)|SUM( m )|sum(b)|sum(o)") + m.pick(", count(|, min(|, MAX(") + m.anyName(0) + ")"
	case 1:
		list, order = "DISTINCT "+m.join(2, ", ", m.anyName), " ORDER BY 2"+way+", 1"
	default:
		list = m.pick("*|u.*|1 AS one|i AS s|x `X y`|upper(s) AS s|ifnull(o, 2), m * 2|ts + INTERVAL i % 9 DAY, u.*|unix_timestamp(ts) `i`|b + 1|@@sql_select_limit") + ", " + m.anyName(0)
		order = " ORDER BY " + m.pick("|||s, |2 DESC, ") + m.join(m.keys, ", ", func(i int) string {
			return "u." + m.cols[i].name + m.pick(way+"|"+way+"| DESC")
		})
	}
	return "SELECT " + list + " FROM " + m.pick("|d.") + table + m.pick(" u| AS `u`") + " WHERE " + m.where() + order +
		m.pick("||| LIMIT 0| LIMIT 1| LIMIT 3| LIMIT 1, 2| LIMIT 2 OFFSET 3")
}

// TestShortCircuitAgrees compares random reads by key with the general path.
func TestShortCircuitAgrees(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	t.Logf("-point.seed=%d", *pointSeed)
	c := start(t, 1, 2)
	short, general := connect(t, c, 0), connect(t, c, 0)
	general.exec("CREATE DATABASE d")
	general.exec("SET enable_short_circuit_query = false")
	both := func(statement string) {
		short.exec(statement)
		general.exec(statement)
	}
	both("USE d")
	both("SET time_zone = '+02:00'")
	m := &pointMaker{Rand: rand.New(rand.NewPCG(*pointSeed, 0)), cols: slices.Clone(pointColumns)}
	name := func(i int) string { return m.cols[i].name }
	row := func(int) string {
		return "(" + m.join(len(m.cols), ",", func(i int) string { return m.pick(m.cols[i].values + "|NULL") }) + m.pick(",0)|,0)|,0)|,0)|,1)")
	}
	for m.keys = 1; m.keys <= 3; m.keys++ {
		table := fmt.Sprint("t", m.keys)
		short.exec(fmt.Sprintf("CREATE TABLE %s (%s) "+rowLayout, table, m.join(len(m.cols), ",", func(i int) string { return name(i) + " " + m.cols[i].typ }),
			m.join(m.keys, ",", name), name(m.IntN(m.keys)), 1))
		for range 2 {
			short.exec(fmt.Sprintf("INSERT INTO %s (%s, __DORIS_DELETE_SIGN__) VALUES %s", table, m.join(len(m.cols), ",", name), m.join(80, ",", row)))
		}
		for range *pointQueries {
			if m.args = nil; m.IntN(4) == 0 {
				m.args = []any{}
			}
			both("SET sql_select_limit = " + m.pick("DEFAULT|DEFAULT|2"))
			both("SET time_zone = " + m.pick("'+02:00'|'+02:00'|'Europe/Berlin'"))
			query := m.query(table)
			want := general.answer(query, m.args...)
			for _, plan := range []string{"new", "kept"} {
				if got := short.answer(query, m.args...); !slices.Equal(got, want) {
					t.Fatalf("%s %q, with a %s plan:\n got %q\nwant %q", query, m.args, plan, got, want)
				}
			}
		}
		m.Shuffle(len(m.cols)-2, func(i, j int) { m.cols[i], m.cols[j] = m.cols[j], m.cols[i] })
	}
	if n := int(c.FEs[0].Node.Exec.ShortCircuits()) / 2; n < *pointQueries {
		t.Errorf("only %d of %d queries were answered by key", n, 3**pointQueries)
	}
}

func TestShortCircuit(t *testing.T) {
	c := startForFaults(t, 2, 2)
	s, other, server := connect(t, c, 0), connect(t, c, 1), c.FEs[0].Node.Exec
	layout := fmt.Sprintf(rowLayout, "k", "k", 2)
	created(s, "d", "k INT, v STRING", layout)
	s.exec("INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c')")
	const one = "SELECT * FROM t WHERE k = 1"
	byKey := func(n uint64, query string, want ...string) {
		t.Helper()
		before := server.ShortCircuits()
		if s.want(query, want...); server.ShortCircuits()-before != n {
			t.Errorf("%s: %d answers by key, want %d", query, server.ShortCircuits()-before, n)
		}
	}

	t.Log("as ORMs and sysbench write it")
	byKey(1, "SELECT * FROM `t` WHERE `t`.`k` = 1 AND `t`.`v` IS NOT NULL ORDER BY `t`.`k` LIMIT 1", "1,a")
	byKey(1, "/* app */ select t1_0.k,t1_0.v from t t1_0 where t1_0.k=2", "2,b")
	byKey(1, "SELECT 1 AS one FROM `d`.`t` WHERE (`d`.`t`.`k` = 3) LIMIT 1", "1")
	byKey(1, "SELECT SUM(k) FROM t WHERE k BETWEEN 2 AND 101", "5")
	byKey(1, "SELECT DISTINCT v FROM t WHERE k BETWEEN 2 AND 101 ORDER BY v", "b", "c")
	s.want("SELECT found_rows()", "2")
	byKey(1, "SELECT v FROM t WHERE k > 0 ORDER BY k DESC LIMIT 1", "c")
	byKey(0, "SELECT count(*) FROM t WHERE k > 0", "3")
	s.refused("SELECT u.* FROM t WHERE k = 1", "Unknown table 'u'")
	s.want("EXPLAIN ANALYZE "+one, "PLAN FRAGMENT 0, on the frontend", "  TABLE d.t (k, v), tablets=1/3", "  SHORT-CIRCUIT: keys=1", "  RowsRead=1, RowsReturned=1")
	s.exec("SET enable_short_circuit_query = false")
	byKey(0, one, "1,a")
	s.exec("SET enable_short_circuit_query = true")

	t.Log("a parameter stays one without backslash escapes")
	s.exec("SET sql_mode = 'NO_BACKSLASH_ESCAPES'")
	s.want(`SELECT 'a\nb\', "'\"`, `a\nb\,'\`)
	const byValue = one + " AND v = ?"
	if got, want := s.answer(byValue, `\' OR 1 -- `), s.answer(byValue, "none"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	s.exec("SET sql_mode = DEFAULT")

	t.Log("versions can be held")
	at, table := point.Versions{}, c.table(t, "d", "t")
	for range 2 {
		r := &point.Read{Table: table, Columns: table.Stored()}
		if err := server.Dispatch.Lookup(t.Context(), at, r); err != nil || r.Rows.Rows() != 3 {
			t.Fatalf("at %v: %+v, %v", at, r, err)
		}
		s.exec("INSERT INTO t VALUES (4, 'd')")
	}

	t.Log("what is large goes the general way")
	large := strings.Repeat("x", 3<<20)
	s.exec("INSERT INTO t VALUES (5, ?)", large)
	byKey(0, "SELECT count(v) FROM t WHERE k = 5", "1")
	s.exec("INSERT INTO t VALUES " + new(pointMaker).join(4100, ",", func(i int) string { return fmt.Sprintf("(%d, '')", 1001+i) }))
	byKey(1, "SELECT count(*) FROM t WHERE k BETWEEN 1001 AND 5096", "4096")
	byKey(0, "SELECT count(*) FROM t WHERE k BETWEEN 1001 AND 5097", "4097")

	t.Log("statements that travel together answer as they do one by one")
	db, err := sql.Open("mysql", "root@tcp("+c.FEs[0].MySQL+")/d?multiStatements=true")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	many := &session{t: t}
	if many.conn, err = db.Conn(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer many.conn.Close()
	script := strings.Join([]string{one, "SELECT * FROM t WHERE k = 2", one, "INSERT INTO t VALUES (1, 'z')", one, "INSERT INTO t VALUES (1, 'a')",
		one, "SELECT count(v) FROM t WHERE k = 5", one, "SELECT w FROM t WHERE k = 1", one}, ";")
	got := many.answer(script)
	many.exec("SET enable_short_circuit_query = false")
	if want := many.answer(script); !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}

	t.Log("a kept plan follows privileges, the database and the table, from any frontend")
	other.exec("CREATE USER reader")
	other.exec("GRANT SELECT_PRIV ON d.t TO reader")
	reader := connectAs(t, c, 0, "reader")
	reader.exec("USE d")
	reader.want(one, "1,a")
	other.exec("REVOKE SELECT_PRIV ON d.t FROM reader")
	reader.refused(one, "denied")
	reader.refused("EXPLAIN "+one, "denied")
	byKey(1, one, "1,a")
	created(s, "e", "k INT", layout)
	byKey(1, one)
	other.exec("DROP TABLE e.t")
	other.exec("CREATE TABLE e.t (k BIGINT, a INT, b INT) " + layout)
	other.exec("INSERT INTO e.t VALUES (1, 2, 3)")
	s.want(one, "1,2,3")
	byKey(1, one, "1,2,3")

	t.Log("KILL ends a read that waits")
	id, _ := s.rows("SELECT connection_id()")
	c.FreezeBackend(0, true)
	c.FreezeBackend(1, true)
	ended, killer := make(chan error, 1), connect(t, c, 0)
	go func() { ended <- s.try(one) }()
	poll(t, time.Minute, func() bool { return killer.try("KILL QUERY "+id[0]) == nil && len(ended) > 0 })
	c.FreezeBackend(0, false)
	c.FreezeBackend(1, false)
	if err := <-ended; err == nil || !strings.Contains(err.Error(), "1317") {
		t.Errorf("a killed read: %v", err)
	}

	t.Log("another replica answers")
	c.KillBackend(0)
	for k := 1001; k < 1010; k++ {
		byKey(1, fmt.Sprint("SELECT k FROM d.t WHERE k = ", k), fmt.Sprint(k))
	}
	c.KillBackend(1)
	s.refused(one, "table t")
}
