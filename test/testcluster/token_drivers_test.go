package testcluster

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
)

// TestTokensInDrivers runs what drivers send for a batch, and what their callers send to retry it. In a script, "a(1)" is
// an INSERT of id 1 with the token a in a comment, "+" adds an upsert's clause, and "! text" expects an error.
// "|" goes on with a new connection to the other frontend. Each row has n = 1, and want has the sum of n for each id.
func TestTokensInDrivers(t *testing.T) {
	t.Parallel()
	c := start(t, 2, 1)
	root := connect(t, c, 0)
	root.exec("CREATE DATABASE d")
	root.exec("USE d")
	const (
		duplicate = "(id INT, n INT) DUPLICATE KEY(id)"
		unique    = "(id INT, n INT) UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1"
		primary   = "(id INT PRIMARY KEY, n INT)"
		async     = duplicate + ` PROPERTIES ("group_commit_mode" = "async_mode", "group_commit_interval_ms" = "3600000")`
		off       = "SET autocommit = 0; "
		set       = "SET group_commit_token = 'a'; "
	)
	twice := func(script string) string { return script + "; " + script + "; |; " + script }
	insert := regexp.MustCompile(`^(\w?)\((\w+)\)(\+?)$`)
	for i, k := range []struct{ name, table, script, want string }{
		{"a comment", duplicate, twice(off + "a(1); COMMIT"), "1,1"},
		{"a split batch with equal rows", duplicate, twice(off + "a(1); a(1); a(2); a(1); COMMIT"), "1,3 2,1"},
		{"the same in a group", async, twice(off + "a(1); a(1); a(2); COMMIT"), "1,2 2,1"},
		{"the same after BEGIN", duplicate, twice("BEGIN; a(1); a(1); COMMIT"), "1,2"},
		{"the same with SET", duplicate, twice(off + set + "(1); (1); (2); COMMIT"), "1,2 2,1"},
		{"an implicit commit", duplicate, twice(off + "a(1); SET autocommit = 1"), "1,1"},
		{"two commits after one SET", duplicate, twice(off + set + "(1); COMMIT; (1); COMMIT"), "1,2"},
		{"a retry with autocommit", duplicate, off + "a(1); COMMIT; |; a(1)", "1,1"},
		{"a lost connection", duplicate, off + "a(1); |; " + twice(off+"a(1); a(2); COMMIT"), "1,1 2,1"},
		{"a failure and a ROLLBACK", duplicate, off + "a(1); a(x) ! x; ROLLBACK; a(1); a(2); COMMIT", "1,1 2,1"},
		{"a failure without a ROLLBACK", duplicate, off + "a(1); a(1); a(x) ! x; a(1) ! Roll back; ROLLBACK; " + twice(off+"a(1); a(1); a(2); COMMIT"), "1,2 2,1"},
		{"an equal row after a failure", duplicate, twice(off + "a(1); (x) ! x; (1); COMMIT"), "1,2"},
		{"the same after SET", duplicate, twice(off + set + "(1); (x) ! x; (1); COMMIT"), "1,2"},
		{"SET again without a ROLLBACK", duplicate, off + set + "(1); " + twice(off+set+"(1); (2); COMMIT"), "1,1 2,1"},
		{"another retry without a ROLLBACK", duplicate, off + set + "(1); (2); " + set + "(1); (3) ! Roll back; ROLLBACK", ""},
		{"a failure that is ignored", duplicate, twice(off + "a(1); a(x) ! x; a(2); a(1); COMMIT"), "1,2 2,1"},
		{"other rows", duplicate, off + "a(1); a(1); COMMIT; a(2); a(2); COMMIT ! other rows; a(1); COMMIT ! other rows", "1,2"},
		{"a token for each row", duplicate, twice(off+"a(1); b(2); COMMIT") + "; b(2); c(3); COMMIT; c(3); a(1); COMMIT", "1,1 2,1 3,1"},
		{"a token for the first row", duplicate, twice(off+"a(1); (2); COMMIT") + "; a(1); (3); COMMIT ! other rows", "1,1 2,1"},
		{"a savepoint", duplicate, off + "a(1); SAVEPOINT p; a(2); b(3); ROLLBACK TO p; COMMIT; a(1); b(3); COMMIT", "1,1 3,1"},
		{"two tables", duplicate, twice(off+"a(1); INSERT INTO other VALUES (1, 1); COMMIT") + "; a(1); a(1); COMMIT ! other rows", "1,1"},
		{"a token that comes late", duplicate, off + "(1); a(2) ! BEGIN WITH LABEL; COMMIT", "1,1"},
		{"a DELETE", unique, off + "a(1); DELETE FROM $t WHERE id = 1 ! BEGIN WITH LABEL; COMMIT", "1,1"},

		{"autocommit: a split batch", duplicate, twice("a(1); a(2); a(2); a(3)"), "1,1 2,2 3,1"},
		{"autocommit: in a group", async, twice("a(1); a(2); a(2)"), "1,1 2,2"},
		{"autocommit: a lost connection", duplicate, "a(1); a(2); |; a(1); a(2); a(3)", "1,1 2,1 3,1"},
		{"autocommit: a failure", duplicate, "a(1); a(x) ! x; a(3) ! from its first; a(1); a(2); a(3)", "1,1 2,1 3,1"},
		{"autocommit: the first fails", duplicate, "a(x) ! x; " + twice("a(1); a(2)"), "1,1 2,1"},
		{"autocommit: equal rows", duplicate, "a(1); a(1); a(2) ! autocommit off", "1,1"},
		{"autocommit: other rows", duplicate, "a(1); a(2); |; a(2) ! other rows; a(1); a(3) ! other rows", "1,1 2,1"},
		{"autocommit: other rows after SET", duplicate, set + "(1); " + set + "(2) ! other rows", "1,1"},

		{"an upsert", unique, "(1); " + twice("a(1)+"), "1,2"},
		{"upserts with SET", unique, twice(set + "(1)+; (1)+"), "1,2"},
		{"upserts in a transaction", unique, twice(off + "a(1)+; a(1)+; a(2)+; COMMIT"), "1,2 2,1"},
		{"an upsert that changes nothing", unique, "(1); " + set + "REPLACE INTO $t VALUES (1, 1); |; (1)+; " + set + "REPLACE INTO $t VALUES (1, 1)", "1,2"},
		{"an upsert between TRUNCATEs", unique, "TRUNCATE TABLE $t; " + twice("a(1)+") + "; TRUNCATE TABLE $t; a(1)+ ! truncated", ""},
		{"a PRIMARY KEY", primary, twice("a(1)") + "; b(1) ! Duplicate entry; b(2)", "1,1 2,1"},
		{"a PRIMARY KEY in a transaction", primary, twice(off + "a(1); a(2); COMMIT"), "1,1 2,1"},
	} {
		t.Run(k.name, func(t *testing.T) {
			name, frontend := fmt.Sprint("t", i), 0
			open := func() *session {
				s := connect(t, c, frontend%2)
				s.exec("USE d")
				return s
			}
			s := open()
			s.exec("CREATE TABLE " + name + " " + k.table)
			if strings.Contains(k.script, "INTO other") {
				s.exec("CREATE TABLE other " + duplicate)
				defer func() { s.want("SELECT * FROM other", "1,1") }()
			}
			for step := range strings.SplitSeq(strings.ReplaceAll(k.script, "$t", name), "; ") {
				step, refusal, fails := strings.Cut(step, " ! ")
				if m := insert.FindStringSubmatch(step); m != nil {
					step = fmt.Sprintf("INSERT INTO %s VALUES ('%s', 1)", name, m[2])
					if m[3] != "" {
						step += " ON DUPLICATE KEY UPDATE n = n + 1"
					}
					if m[1] != "" {
						step += " /* group_commit_token='" + m[1] + "' */"
					}
				}
				switch {
				case step == "|":
					frontend++
					s = open()
				case fails:
					s.refused(step, refusal)
				default:
					s.exec(step)
				}
			}
			s.exec("SET read_own_writes = all, read_own_writes_timeout_ms = 60000")
			s.want("SELECT id, sum(n) FROM "+name+" GROUP BY id ORDER BY id", strings.Fields(k.want)...)
		})
	}
}

// TestRivalAttemptsWithTokens: a retry may run while its first attempt still does.
func TestRivalAttemptsWithTokens(t *testing.T) {
	t.Parallel()
	c := start(t, 2, 1)
	var sessions []*session
	for i := range 6 {
		sessions = append(sessions, connect(t, c, i%2))
	}
	s, other := sessions[0], sessions[1]
	created(s, "d", "id INT PRIMARY KEY, n INT", "")
	const upsert = "INSERT /* group_commit_token='%v' */ INTO d.t VALUES (%d, 1) ON DUPLICATE KEY UPDATE n = n + 1"
	var clients sync.WaitGroup
	for i, s := range sessions {
		clients.Go(func() {
			for n := range 10 {
				n = (n + i/4) % 10
				for _, statement := range []string{fmt.Sprintf(upsert, n, 0), fmt.Sprintf("INSERT /* group_commit_token='new%d' */ INTO d.t VALUES (%d, 0)", n, n+10)} {
					if err := s.try(statement); err != nil {
						t.Errorf("%s: %v", statement, err)
					}
				}
			}
		})
	}
	clients.Wait()
	s.want("SELECT count(*), sum(n) FROM t", "11,10")

	for _, s := range sessions[:3] {
		s.exec("BEGIN")
		s.exec(fmt.Sprintf(upsert, "a", 1))
	}
	sessions[2].exec(fmt.Sprintf(upsert, "b", 1))
	s.exec("COMMIT")
	other.exec("COMMIT")
	sessions[2].refused("COMMIT", "1213")
	s.want("SELECT n FROM t WHERE id = 1", "1")
}

// TestBadRowsOfATransactionWithAToken: each is kept once, although two statements are equal.
func TestBadRowsOfATransactionWithAToken(t *testing.T) {
	t.Parallel()
	s := connect(t, start(t, 1, 1), 0)
	created(s, "d", "id INT", `PROPERTIES ("bad_rows_table" = "true", "group_commit_interval_ms" = "auto")`)
	for _, end := range []string{"ROLLBACK", "COMMIT", "COMMIT"} {
		s.exec("BEGIN")
		for range 2 {
			s.exec("INSERT /* group_commit_token='a' */ INTO t VALUES (1), ('x')")
		}
		s.exec(end)
	}
	s.want("SELECT (SELECT count(*) FROM t), count(*) FROM t$rejected", "2,2")
}
