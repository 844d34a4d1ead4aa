package token

import (
	"strings"
	"testing"
)

// In dashCases, § stands for two dashes that start a comment. All other dashes are signs.
var dashCases = []struct {
	sql   string
	doubt Doubt
}{
	{"§Q1\nSELECT 1", NoDoubt},
	{"§1\n§------\nSELECT 1; §2", NoDoubt},
	{"SELECT price §tax\nFROM t", NoDoubt},
	{"SELECT price §tax * 2, fee\r\nFROM t", NoDoubt},
	{"SELECT k,\n §tax,\n §sum(a,\n §b) AS c,\n price FROM t", NoDoubt},
	{"SELECT k, §tax,\n price FROM t", NoDoubt},
	{"SELECT k, §first; then the rest\n price FROM t", NoDoubt},
	{"SELECT k §it's the key\nFROM t WHERE s = '--x'", NoDoubt},
	{"SELECT k §comes from orders\nFROM t", NoDoubt},
	{"SELECT k §only where known\nFROM t", NoDoubt},
	{"SELECT k §1 means active\nFROM t", NoDoubt},
	{"SELECT k §(optional)\nFROM t", NoDoubt},
	{"SELECT k §why?\nFROM t", NoDoubt},
	{"SELECT k §主键\nFROM t", NoDoubt},
	{"SELECT§keys\nk FROM t§all", NoDoubt},
	{"SELECT * §everything\nFROM t §1", NoDoubt},
	{"SELECT 1 §note", NoDoubt},
	{"SELECT 1 §> 1", NoDoubt},
	{"SELECT k FROM t §WHERE k = 1", NoDoubt},
	{"SELECT k FROM t WHERE §a = 1 AND\n b = 2", NoDoubt},
	{"SELECT k FROM t WHERE k = 1 §k = 2\n", NoDoubt},
	{"SELECT k FROM t WHERE k = 1 §k >= 2\n", NoDoubt},
	{"SELECT k FROM t WHERE k = 1 §this is the key", NoDoubt},
	{"SELECT k FROM t WHERE k = 1 §price in euros\n", NoDoubt},
	{"SELECT k FROM t WHERE k = 1 §only where needed\n", NoDoubt},
	{"SELECT k FROM t WHERE k = 1 §filter by region\n", NoDoubt},
	{"SELECT k FROM t WHERE k = 1 §just for now\n", NoDoubt},
	{"SELECT k FROM t WHERE k = 1 §active, not deleted\n", NoDoubt},
	{"SELECT k FROM t WHERE k = §old\n 2", NoDoubt},
	{"SELECT k FROM t ORDER BY k §DESC", NoDoubt},
	{"SELECT k FROM t ORDER BY k §newest first", NoDoubt},
	{"SELECT k FROM t LIMIT 5 §10", NoDoubt},
	{"SELECT k FROM ( §the rows\nSELECT 1 k\n) q", NoDoubt},
	{"CREATE TABLE t (k INT, §- the meter\n s INT§0: off, 1: on\n) §1", NoDoubt},
	{"INSERT INTO t VALUES (1), §1\n§(2),\n(3) §(4)", NoDoubt},
	{"INSERT INTO t VALUES (1, §key\n 2)", NoDoubt},
	{"DELETE FROM t WHERE k = 1 §AND j = 2", NoDoubt},
	{"DELETE FROM t WHERE k = 1 §TODO: check", NoDoubt},
	{"UPDATE t SET a = 1, §b = 2,\n c = 3", NoDoubt},
	{"UPDATE t SET a = 1 §only where needed\nWHERE k = 1", NoDoubt},
	{"SELECT a--b, 5--1, (a)--(b), `a`--`b`, a---1, t.from--b\nFROM t", NoDoubt},
	{"UPDATE t SET n = n--1\nWHERE k = --1\n", NoDoubt},
	{"UPDATE t SET n = --(x) WHERE k = 1", NoDoubt},
	{"INSERT INTO t VALUES (--1, --.5, --(1))", NoDoubt},
	{"SELECT --t.a AS anon_1 \nFROM t", NoDoubt},
	{"UPDATE t SET a = f(1,\n--b)\nWHERE k = 1", NoDoubt},
	{"SELECT --(1)", NoDoubt},
	{"DELETE FROM t WHERE age > 30 §30 days\n", NoDoubt},
	{"SELECT k FROM t WHERE k = 1\n§2024-05-01: changed by Ann\nAND j", NoDoubt},
	{"CREATE ROUTINE LOAD j ON t COLUMNS(k), §keys\nWHERE k > 0 FROM KAFKA ()", NoDoubt},

	{"SELECT 5 --1\n", MaybeComment},
	{"DELETE FROM t --note\rWHERE k = 1", MaybeComment},
	{"DELETE FROM t WHERE k = 5 --1 - j\n", MaybeComment},
	{"DELETE FROM t WHERE k IN (1,\n--2\n)", MaybeComment},
	{"DELETE FROM t WHERE k IN (\n--2) AND j IN (1,\n3)", MaybeComment},
	{"INSERT INTO t VALUES (\n--2,\n3)", MaybeComment},
	{"SELECT 5 --(1)", MaybeComment},
	{"SELECT a --b FROM t", MaybeComment},
	{"SELECT a --b c FROM t\nWHERE k = 1", MaybeComment},
	{"SELECT f(a --b)\nFROM t", MaybeComment},
	{"SELECT k FROM t WHERE k = a --b LIMIT 1\n", MaybeComment},
	{"UPDATE t SET n = 5 --1", MaybeComment},
	{"UPDATE t SET n = n --1.5e-3 WHERE k = 1\n", MaybeComment},
	{"UPDATE t SET n = n --?\nWHERE k = 1", MaybeComment},
	{"UPDATE t SET a = a --b", MaybeComment},
	{"UPDATE t SET a = a --b; UPDATE t SET c = 1 WHERE k = 1", MaybeComment},
	{"UPDATE t SET a = a --b, c = 1\nWHERE k = 1", MaybeComment},
	{"UPDATE t SET a = --b,\nc = 1", MaybeComment},
	{"UPDATE t SET a = a\n--b WHERE k = 1", MaybeComment},
	{"UPDATE t SET a = a --b, s = 'x\ny' WHERE k = 1", MaybeComment},
	{"DELETE FROM t WHERE a --b > 5\n", MaybeComment},
	{"DELETE FROM t WHERE k = a --b AND j = 2\n", MaybeComment},

	{"DELETE FROM t WHERE k IN (1,\n§2,\n§3, 4,\n5)", MaybeSigns},
	{"DELETE FROM t WHERE k = 1 §note", MaybeSigns},
	{"UPDATE t SET a = price §tax\nWHERE k = 1", MaybeSigns},

	{"DELETE FROM t WHERE k = 1 --2", NumberEndsWhere},

	{"DELETE FROM t WHERE k = 1 --2\n", NumberEndsLine},
	{"UPDATE t SET n = 5 --.5 \r\nWHERE k = 1", NumberEndsLine},
	{"INSERT INTO t VALUES (1 --2\n)", NumberEndsLine},
	{"WITH q AS (SELECT 1 --2\n) INSERT INTO t SELECT * FROM q", NumberEndsLine},
	{"CREATE TABLE u AS SELECT 1 --2\nFROM t", NumberEndsLine},
}

func TestDashes(t *testing.T) {
	for _, c := range dashCases {
		sql, want := strings.ReplaceAll(c.sql, "§", "--"), strings.ReplaceAll(c.sql, "§", "-- ")
		for _, sent := range [][]byte{[]byte(sql), NormalizeUndoubted([]byte(sql), false)} {
			if got, doubt, _ := Normalize(sent, false); string(got) != want || doubt != c.doubt {
				t.Errorf("%q: got %q with doubt %d, want doubt %d", c.sql, got, doubt, c.doubt)
			}
		}
	}
}

func TestDashesNeverSwallowAWhere(t *testing.T) {
	operands := []string{
		"1", ".5", "1.", "1e-3", "0x1F", "?", "b", "t.b", "`b`", "(b)", "-b", "+b", "~b", "@v", "'1'", "NULL", "day", "/* c */1", "mod(b, 2)", "[1][1]",
		"CAST(b AS SIGNED INTEGER)", "CASE b WHEN c THEN d END", "b + INTERVAL c DAY", "(SELECT b c FROM u)", "b IS NOT NULL", "b DIV c", "b > 0", "j->>'$.a'", "b << 1",
	}
	for _, form := range []string{
		"UPDATE t SET a = $ WHERE k = 1", "UPDATE t SET a = f($), s = 'x;''' WHERE k = 1", "UPDATE t JOIN u ON $ = c SET a = 1 WHERE k = 1",
		"DELETE FROM t WHERE $ > 1", "DELETE FROM t WHERE k = $ AND j", "DELETE FROM t WHERE j AND $ IN (1)", "DELETE FROM t WHERE k IN (SELECT $ FROM u WHERE j)",
		"DELETE FROM t WHERE k BETWEEN $ AND 9", "DELETE FROM t WHERE $ MATCH_ANY 'x'", "DELETE FROM t WHERE j->'a' + $ > 1", "DELETE FROM t WHERE f(j = 1) + $ > 1",
		"DELETE FROM t WHERE k = $ && j = 1", "SELECT k FROM t GROUP BY $ HAVING j",
		"SELECT $ x FROM t WHERE k = 1", "INSERT INTO u SELECT k, $ FROM t WHERE k = 1", "SELECT substring(s FROM $) FROM t WHERE k = 1", "INSERT INTO u SELECT $ WHERE FALSE",
		"CREATE ROUTINE LOAD j ON t COLUMNS(a = $), PRECEDING FILTER $ > 1, WHERE k = 1 FROM KAFKA ()",
	} {
		for _, left := range []string{"", "a", "a ", "5 ", "(a) ", "a * ", "'1' "} {
			for _, right := range operands {
				for _, end := range []string{"", "\n", ";\nCOMMIT", "\nLIMIT 1"} {
					sql := strings.ReplaceAll(form, "$", left+"--"+right) + end
					if got, doubt, _ := Normalize([]byte(sql), false); string(got) != sql || doubt > MaybeComment {
						t.Errorf("%q becomes %q, with doubt %d", sql, got, doubt)
					}
				}
			}
		}
	}
}

func TestLookingAheadIsBounded(t *testing.T) {
	for _, piece := range []string{"--a,\n", "a --b + ", "--a /*\n", "a --b from c\n"} {
		s := Scanner{Lexer: Lexer{Src: []byte("SELECT " + strings.Repeat(piece, 2000) + "k FROM t")}}
		tokens := 0
		for s.Next().Kind != EOF {
			tokens++
		}
		if s.ahead.bytes > 2*maxLookAhead*len(s.Src) || piece == "--a,\n" && tokens != 4 {
			t.Errorf("%q: %d tokens, after reading %d bytes of %d", piece, tokens, s.ahead.bytes, len(s.Src))
		}
	}
}
