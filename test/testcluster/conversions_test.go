package testcluster

import (
	"fmt"
	"strings"
	"testing"
)

const byID = ` DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES ("replication_num" = "1", "group_commit_interval_ms" = "1"`

// As DOUBLEs all three keys are equal.
func TestLongNumberInText(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "id VARCHAR(20), n BIGINT", "UNIQUE KEY(id)"+byID+")")
	s.exec("INSERT INTO t VALUES ('1234567890123456788', 1), ('1234567890123456789', 2), ('1234567890123456790', 1234567890123456788)")
	s.want("SELECT a.n FROM t a JOIN t b ON a.id = b.n", "1")
	s.exec("UPDATE t SET n = 3 WHERE id = ?", int64(1234567890123456790))
	s.exec("DELETE FROM t WHERE id = 1234567890123456789")
	s.want("SELECT * FROM t ORDER BY id", "1234567890123456788,1", "1234567890123456790,3")
}

func TestDeleteWhereConverts(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "id INT, b BOOLEAN, day DATE, v VARCHAR(10)", "DUPLICATE KEY(id)"+byID+")")
	s.exec("SET @two = 2")
	for where, left := range map[string]string{
		"b = 'true'":                     "2",
		"b = 'no'":                       "1",
		"b = (1 < 2)":                    "2",
		"day < now() - INTERVAL 30 DAY":  "2",
		"day > 0":                        "",
		"day < 20240309 + 0":             "2",
		"id IN (@two, abs(-7), NULL)":    "1",
		"id NOT IN (1, @unset)":          "1 2",
		"id < 3 / 2":                     "2",
		"v = 0x31":                       "2",
		"v > concat('2', repeat(0, 20))": "1",
	} {
		s.exec("INSERT INTO t VALUES (1, TRUE, '2020-01-01', '1'), (2, FALSE, '9999-01-01', '9999-1-1')")
		s.want("SELECT id FROM t WHERE ("+where+") IS NOT TRUE ORDER BY id", strings.Fields(left)...)
		s.exec("DELETE FROM t WHERE " + where)
		s.want("SELECT id FROM t ORDER BY id", strings.Fields(left)...)
		s.exec("DELETE FROM t WHERE id > 0")
	}
	// A SELECT compares these as dates or numbers, which the constant's text would not do.
	for _, where := range []string{"v < curdate()", "v = 1", "id = 0x31", "id < curdate()"} {
		if plan := s.outcome("EXPLAIN DELETE FROM t WHERE " + where); !strings.Contains(plan, "BY QUERY") {
			t.Errorf("%s: %s", where, plan)
		}
	}
	s.refused("DELETE FROM t WHERE day = '2023-02-29'", "Incorrect DATETIME value")
}

func TestShortYearWarns(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "id DATE, n INT, seen DATETIME", "UNIQUE KEY(id)"+byID+`, "store_row_column" = "true")`)
	s.exec("CREATE TABLE events (id DATE) DUPLICATE KEY(id)" + byID + ")")
	for _, sql := range []string{
		"INSERT INTO t VALUES ($, 1, NULL)", "INSERT INTO t VALUES (date($), 1, NULL)", "INSERT INTO t SELECT cast($ AS DATE), 1, NULL",
		"UPDATE t SET seen = $", "UPDATE t SET seen = $ WHERE id = '2003-09-24'", "UPDATE t SET seen = date($) WHERE id = '2003-09-24'",
		"INSERT INTO t VALUES ('2003-09-24', 1, NULL) ON DUPLICATE KEY UPDATE seen = $",
		"SELECT date($)", "SELECT cast($ AS DATETIME), year($)", "SELECT n FROM t WHERE id = $",
		"UPDATE t SET n = 2 WHERE id = $", "DELETE FROM t WHERE id = $", "DELETE FROM events WHERE id < $",
	} {
		for date, want := range map[string]int{"'03/09/24'": 1, "'2003/09/24'": 0, "'99-09-24'": 0} {
			s.exec(strings.ReplaceAll(sql, "$", date))
			if got := s.text("SHOW WARNINGS"); strings.Count(got, "read as the year") != want {
				t.Errorf("%s with %s warns: %q", sql, date, got)
			}
		}
	}
}

// The dates are in the tablets of several backends.
func TestShortYearOfColumnWarns(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 3), 0)
	created(s, "d", "id INT, s STRING, seen DATE", `UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 6 PROPERTIES ("replication_num" = "1")`)
	for date, want := range map[string]int{"03/09/24": 1, "2003/09/24": 0} {
		s.exec("INSERT INTO t SELECT number, ?, NULL FROM numbers('number' = '12')", date)
		for _, sql := range []string{
			"SELECT date(s) FROM t", "SELECT cast(s AS DATE) FROM t LIMIT 1", "SELECT year(s) FROM t WHERE id = 1",
			"SELECT id FROM t WHERE s = DATE '2024-03-09'", "SELECT id FROM t WHERE id > (SELECT max(year(s)) FROM t)",
			"UPDATE t SET seen = s", "UPDATE t SET seen = date(s)", "UPDATE t SET seen = s WHERE id = 1", "UPDATE t SET seen = date(s) WHERE id = 1",
			"DELETE FROM t WHERE year(s) = 2024", "INSERT INTO t SELECT id, s, s FROM t", "INSERT INTO t SELECT id, s, date(s) FROM t",
			"INSERT INTO t VALUES (1, '', NULL) ON DUPLICATE KEY UPDATE seen = date(s)",
		} {
			s.exec(sql)
			if got := s.text("SHOW WARNINGS"); strings.Count(got, "'"+date+"' are read as the year") != want {
				t.Errorf("%s of %s warns: %q", sql, date, got)
			}
		}
	}
}

func TestAssignedValuesKeepTheirMeaning(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "id INT, j JSON, v VARIANT, s STRING, a ARRAY<INT>", "UNIQUE KEY(id)"+byID+")")
	s.exec(`INSERT INTO t VALUES (1, TRUE, 1 > 2, '[1, "x"]', [7]), (2, 0, 0, '[1, null]', [7])`)
	s.exec("UPDATE t SET j = id > 1, a = CAST(s AS ARRAY<INT>) WHERE id = 2")
	s.refused("UPDATE t SET a = CAST(s AS ARRAY<INT>)", `column 'a' from '[1, "x"]'`)
	s.want("SELECT j, v, a FROM t ORDER BY id", "true,false,[7]", "true,0,[1, null]")
}

// first is the first value of a statement, or its error.
func (s *session) first(query string, args ...any) string {
	var v []byte
	if err := s.conn.QueryRowContext(s.t.Context(), query, args...).Scan(&v); err != nil {
		return err.Error()
	}
	return string(v)
}

// A text parameter does what the literal does: stored, compared, and as a key that is read.
func TestTextParameters(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	s.exec("CREATE DATABASE d")
	s.exec("USE d")
	s.exec("SET time_zone = '+02:00', enable_insert_strict = true")
	for i, c := range []struct {
		typ   string
		texts []string
	}{
		{"BOOLEAN", []string{"true", "No", " 1", "0.2", "maybe", ""}},
		{"BIGINT", []string{"7", " +8 ", "9e0", "10.9", "9223372036854775807", "9223372036854775808", "0x10", "true"}},
		{"DECIMAL(5,2)", []string{"1.5", "2.555", "-.5", "1e2", "1,5"}},
		{"DATE", []string{"2024-03-09", "2024.3.10", "20240311", "2024-03-12 10:00:00", "2024-03-13T23:00:00Z", "2023-02-29", "09.03.24"}},
		{"DATETIME(3)", []string{"2024-03-09", "2024-03-09 03:04:05,678", "2024-03-09 03:04:06.6789", "2024-03-09T10:00:00Z", "x"}},
	} {
		table := fmt.Sprint("t", i)
		s.exec("CREATE TABLE " + table + " (id " + c.typ + ", n INT) UNIQUE KEY(id)" + byID + `, "store_row_column" = "true")`)
		for n, text := range c.texts {
			// outcomes are those of the statements, with the text as a parameter or in its place.
			outcomes := func(mark string, args ...any) (out []string) {
				out = append(out, fmt.Sprint(s.try(fmt.Sprintf("INSERT INTO %s VALUES (%s, %d)", table, mark, n), args...)))
				out = append(out, s.first(fmt.Sprintf("SELECT concat(id) FROM %s WHERE n = %d", table, n)))
				for _, where := range []string{"id = ?", "id IN (?)", "(id = ?) IS TRUE", "id >= ? ORDER BY id", "id = cast(? AS " + c.typ + ")"} {
					out = append(out, s.first("SELECT n FROM "+table+" WHERE "+strings.Replace(where, "?", mark, 1), args...))
				}
				if out[2] != out[4] {
					t.Errorf("%s = %q: %s by key, and %s by a scan", c.typ, text, out[2], out[4])
				}
				out = append(out, s.outcome("DELETE FROM "+table+" WHERE id = "+mark, args...))
				s.exec(fmt.Sprintf("DELETE FROM %s WHERE n = %d", table, n))
				return out
			}
			if got, want := fmt.Sprintf("%q", outcomes("?", text)), fmt.Sprintf("%q", outcomes("'"+text+"'")); got != want {
				t.Errorf("%q as a %s:\nparameter %s\n  literal %s", text, c.typ, got, want)
			}
		}
	}
}

// Clients take a sum for a number only if it travels as one, and a LARGEINT column does not.
func TestSumTravelsAsDecimal(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "id INT, big BIGINT, huge LARGEINT", "UNIQUE KEY(id)"+byID+`, "store_row_column" = "true")`)
	s.exec("INSERT INTO t VALUES (1, 9223372036854775807, 1), (2, 9223372036854775807, 2)")
	for _, c := range []struct{ query, typ, want string }{
		{"SELECT sum(big) FROM t WHERE id > $", "DECIMAL", "18446744073709551614"},
		{"SELECT sum(big) FROM t WHERE id IN ($, 1, 2)", "DECIMAL", "18446744073709551614"},
		{"SELECT sum(huge) + $ FROM t", "DECIMAL", "3"},
		{"SELECT s FROM (SELECT sum(big) OVER () s FROM t) u WHERE s > $", "DECIMAL", "18446744073709551614"},
		{"SELECT sum(id) FROM t WHERE id > $", "BIGINT", "3"},
		{"SELECT huge FROM t WHERE id > $ ORDER BY id", "CHAR", "1"},
	} {
		for mark, args := range map[string][]any{"0": nil, "?": {0}} {
			query := strings.Replace(c.query, "$", mark, 1)
			if typ, got := s.typeOf(query, args...), s.first(query, args...); typ != c.typ || got != c.want {
				t.Errorf("%s: %s of type %s, want %s of type %s", query, got, typ, c.want, c.typ)
			}
		}
	}
}

// typeOf is the driver's name for the type of a result's first column.
func (s *session) typeOf(query string, args ...any) string {
	rows, err := s.conn.QueryContext(s.t.Context(), query, args...)
	if err != nil {
		s.t.Fatalf("%s: %v", query, err)
	}
	defer rows.Close()
	types, err := rows.ColumnTypes()
	if err != nil || rows.Err() != nil {
		s.t.Fatalf("%s: %v, %v", query, err, rows.Err())
	}
	return types[0].DatabaseTypeName()
}
