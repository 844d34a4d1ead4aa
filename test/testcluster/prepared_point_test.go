package testcluster

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"
	"time"
)

// prepare returns what runs one prepared statement again and again, and gives its rows or its error.
func (s *session) prepare(query string) func(args ...any) string {
	st, err := s.conn.PrepareContext(s.t.Context(), query)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { st.Close() })
	return func(args ...any) string {
		rows, err := st.QueryContext(s.t.Context(), args...)
		if err != nil {
			return err.Error()
		}
		defer rows.Close()
		names, _ := rows.Columns()
		var texts []string
		for rows.Next() {
			cells := make([]any, len(names))
			for i := range cells {
				cells[i] = new(sql.NullString)
			}
			if err := rows.Scan(cells...); err != nil {
				return err.Error()
			}
			for _, c := range cells {
				texts = append(texts, c.(*sql.NullString).String)
			}
		}
		if err := rows.Err(); err != nil {
			return err.Error()
		}
		return strings.Join(texts, ",")
	}
}

func TestPreparedReadByKey(t *testing.T) {
	c := startForFaults(t, 2, 1)
	s, other := connect(t, c, 0), connect(t, c, 1)
	layout := fmt.Sprintf(rowLayout, "k, s", "k", 1)
	created(s, "d", "k INT, s VARCHAR(3), v STRING", layout)
	s.exec(`INSERT INTO t VALUES (1, 'a', 'one'), (-2, '\\''', 'two'), (3, '7', NULL), (NULL, 'a', 'none')`)
	const query = "SELECT * FROM t WHERE s = ? AND k = ?"
	read := s.prepare(query)
	want := func(read func(...any) string, want string) {
		t.Helper()
		for range 2 { // the first may plan
			if got := read("a", 1); got != want && (want == "" || !strings.Contains(got, "Error") || !strings.Contains(got, want)) {
				t.Errorf("got %.80q, want %.80q", got, want)
			}
		}
	}

	t.Log("any parameters answer as on the general path")
	other.exec("USE d")
	other.exec("SET enable_short_circuit_query = false")
	general := other.prepare(query)
	for _, mode := range []string{"'NO_BACKSLASH_ESCAPES'", "DEFAULT"} {
		s.exec("SET sql_mode = " + mode)
		for _, args := range [][]any{
			{"a", 1}, {`\'`, -2}, {"7", "3"}, {"b", 1}, {"a", nil}, {"a", 1.0}, {"a", 1.5}, {"a", true}, {"a", 1<<32 + 1}, {"a", "1 OR 1"}, {"a' OR '", 1}, {"a", 1},
		} {
			if got, want := read(args...), general(args...); got != want {
				t.Errorf("%q: got %q, want %q", args, got, want)
			}
		}
	}
	s.want("SELECT found_rows()", "1")

	t.Log("it follows the session")
	s.exec("SET sql_select_limit = 0")
	want(read, "")
	s.exec("SET sql_select_limit = DEFAULT")
	s.exec("BEGIN")
	s.exec("UPDATE t SET v = 'mine' WHERE k = 1 AND s = 'a'")
	want(read, "1,a,mine")
	s.exec("ROLLBACK")
	want(read, "1,a,one")
	created(s, "e", "k INT, s VARCHAR(3)", layout)
	want(read, "")
	s.exec("USE d")
	want(read, "1,a,one")

	t.Log("a large row goes the general way")
	large := strings.Repeat("x", 3<<20)
	other.exec("INSERT INTO t VALUES (1, 'a', ?)", large)
	want(read, "1,a,"+large)

	t.Log("it follows the table and privileges, from any frontend")
	other.exec("TRUNCATE TABLE t")
	want(read, "")
	other.exec("DROP TABLE t")
	want(read, "does not exist")
	other.exec("CREATE TABLE t (k BIGINT, s VARCHAR(9), a INT) " + layout)
	other.exec("INSERT INTO t VALUES (1, 'a', 5)")
	want(read, "1,a,5")
	other.exec("ALTER TABLE t ADD COLUMN b INT DEFAULT '6'")
	want(read, "1,a,5,6")
	other.exec("CREATE USER reader")
	other.exec("GRANT SELECT_PRIV ON d.t TO reader")
	reader := connectAs(t, c, 0, "reader")
	reader.exec("USE d")
	limited := reader.prepare("SELECT a FROM t WHERE s = ? AND k = ?")
	want(limited, "5")
	other.exec("REVOKE SELECT_PRIV ON d.t FROM reader")
	want(limited, "denied")

	t.Log("KILL ends a read that waits, and the next one runs")
	id, _ := s.rows("SELECT connection_id()")
	want(read, "1,a,5,6")
	c.FreezeBackend(0, true)
	ended, killer := make(chan string, 1), connect(t, c, 0)
	go func() { ended <- read("a", 1) }()
	poll(t, time.Minute, func() bool { return killer.try("KILL QUERY "+id[0]) == nil && len(ended) > 0 })
	c.FreezeBackend(0, false)
	if got := <-ended; !strings.Contains(got, "1317") {
		t.Errorf("a killed read: %s", got)
	}
	poll(t, time.Minute, func() bool { return read("a", 1) == "1,a,5,6" })
}
