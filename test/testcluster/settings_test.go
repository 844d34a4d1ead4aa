package testcluster

import (
	"database/sql"
	"regexp"
	"testing"
)

func TestSettingsAreObeyedOrWarnedOf(t *testing.T) {
	t.Parallel()
	runScript(t, "testdata/settings.txt")
}

func TestSettingsOfPreparedAndForwardedStatements(t *testing.T) {
	t.Parallel()
	c := start(t, 2, 1)
	s := connect(t, c, 0)
	s.exec("CREATE DATABASE d")
	s.exec("CREATE TABLE d.t (at DATETIME PRIMARY KEY, n INT) PROPERTIES ('replication_num' = '1')")
	s.exec("INSERT INTO d.t VALUES ('2024-01-01 00:00:00', 0), ('2024-01-01 08:00:00', 8)")
	for _, tc := range []struct{ prepareIn, runIn, sql, param, want string }{
		{"", "", "SELECT /*+ SET_VAR(time_zone = '+08:00') */ n FROM d.t WHERE at = ?", "2024-01-01 00:00:00Z", "8"},
		{"", "", "SELECT /*+ SET_VAR(sql_select_limit = 1) */ n FROM d.t WHERE at = ?", "2024-01-01 08:00:00", "8"},
		{"PIPES_AS_CONCAT", "", "SELECT ? || 2 LIMIT 1", "1", "12"},
		{"", "PIPES_AS_CONCAT", "SELECT ? || 2 LIMIT 1", "1", "1"},
		{"", "", "SELECT /*+ SET_VAR(sql_mode = NO_BACKSLASH_ESCAPES) */ ? LIMIT 1", `\'\`, `\'\`},
	} {
		s.exec("SET sql_mode = '" + tc.prepareIn + "'")
		stmt, err := s.conn.PrepareContext(t.Context(), tc.sql)
		if err != nil {
			t.Fatal(err)
		}
		s.exec("SET sql_mode = '" + tc.runIn + "'")
		for range 3 { // a read by key learns its plan at the first
			var got string
			if err := stmt.QueryRow(tc.param).Scan(&got); got != tc.want {
				t.Errorf("%+v: %q, %v", tc, got, err)
			}
		}
		stmt.Close()
		s.exec("SET sql_select_limit = 0")
	}

	// One of the two frontends asks the leader.
	for fe := range 2 {
		s := connect(t, c, fe)
		s.exec("SET time_zone = '+00:00'")
		const show = "SHOW TABLE STATUS FROM d"
		created := func(sql string) string {
			rows, err := s.rows(sql)
			if err != nil || len(rows) != 1 {
				t.Fatal(rows, err)
			}
			return timeOfDay.FindString(rows[0])
		}
		utc, hinted := created(show), created("/*+ SET_VAR(time_zone = '+05:45') */ "+show)
		s.exec("SET time_zone = '+05:45'")
		if set := created(show); set == utc || set != hinted {
			t.Errorf("frontend %d: created at %q in UTC, %q by SET and %q by a hint", fe, utc, set, hinted)
		}
	}
}

var timeOfDay = regexp.MustCompile(`\d\d:\d\d:\d\d`)

func TestReadsSentTogetherKeepTheirOwnSettings(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 1)
	s := connect(t, c, 0)
	s.exec("CREATE DATABASE d")
	s.exec("CREATE TABLE d.t (k INT PRIMARY KEY) PROPERTIES ('replication_num' = '1')")
	s.exec("INSERT INTO d.t VALUES (1), (12)")
	db, err := sql.Open("mysql", "root@tcp("+c.FEs[0].MySQL+")/d?multiStatements=true&sql_mode=PIPES_AS_CONCAT")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	const plain, none = "SELECT k FROM t WHERE k = 1;", "SELECT /*+ SET_VAR(sql_select_limit = 0) */ k FROM t WHERE k = 1;"
	rows, err := db.Query(plain + none + plain + "SELECT k FROM t WHERE k = 1 || 2;" + plain)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	got := ""
	for more := true; more; more = rows.NextResultSet() {
		k := "none"
		for rows.Next() {
			rows.Scan(&k)
		}
		got += k + ";"
	}
	if want := "1;none;1;12;1;"; got != want {
		t.Errorf("%s, want %s: %v", got, want, rows.Err())
	}
}
