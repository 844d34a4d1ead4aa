package testcluster

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/test/effort"
)

// TestTokens: in each mode and form, a repeat on another frontend stores nothing and names
// the first try's transaction.
func TestTokens(t *testing.T) {
	t.Parallel()
	c := start(t, 3, 2)
	s, other := connect(t, c, 0), connect(t, c, 1)
	created(s, "d", "id INT, at DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6)", fmt.Sprintf(props, 2, 1, 20))
	other.exec("USE d")
	s.exec("CREATE TABLE one (n INT)")
	s.exec("INSERT INTO one VALUES (0)")
	id := 0
	for _, mode := range []string{"async_mode", "sync_mode", "off_mode"} {
		for _, send := range []func(s *session, token string, id int) error{
			func(s *session, token string, id int) error {
				return s.try(fmt.Sprintf("/* group_commit_token='%s' */ INSERT INTO t (id) VALUES (%d)", token, id))
			},
			func(s *session, token string, id int) error {
				return s.try(fmt.Sprintf("INSERT INTO t (id) VALUES (?) /* group_commit_token='%s' */", token), id)
			},
			func(s *session, token string, id int) error {
				return s.try(fmt.Sprintf("INSERT INTO t (id) SELECT n + %d FROM one -- group_commit_token='%s'", id, token))
			},
			func(s *session, token string, id int) error {
				return s.try(fmt.Sprintf("INSERT INTO t (id) VALUES (%d); /* group_commit_token='%s' */", id, token))
			},
			func(s *session, token string, id int) error {
				return s.try(fmt.Sprintf("INSERT INTO t (id) SELECT n + ? FROM one; -- group_commit_token='%s'", token), id)
			},
			func(s *session, token string, id int) error {
				return s.try(fmt.Sprintf("INSERT INTO t (id) VALUES (?); /* group_commit_token='%s' */;", token), id)
			},
			func(s *session, token string, id int) error {
				s.exec(fmt.Sprintf("SET group_commit_token = '%s'", token))
				defer s.exec("SET group_commit_token = ''")
				return s.try("INSERT INTO t SET id = ?", id)
			},
		} {
			id++
			var txns []string
			for _, s := range []*session{s, other, s} {
				s.exec("SET group_commit = " + mode)
				if err := send(s, fmt.Sprint("t", id), id); err != nil {
					t.Fatalf("%s, load %d: %v", mode, id, err)
				}
				txn, _ := s.column("SHOW LAST INSERT", "TransactionId")
				txns = append(txns, txn)
			}
			if len(slices.Compact(txns)) != 1 {
				t.Errorf("%s, load %d: transactions %v", mode, id, txns)
			}
			if err := send(s, fmt.Sprint("t", id), 99); err == nil || !strings.Contains(err.Error(), "1062") {
				t.Errorf("%s, other rows under token %d: %v", mode, id, err)
			}
		}
	}
	s.eventually(time.Minute, "SELECT COUNT(*), COUNT(DISTINCT id), MAX(id) FROM t", "21,21,21")

	// A batch has numbers, which failed statements take too.
	for _, s := range []*session{s, other} {
		s.exec("SET group_commit_token = 'batch'")
		s.exec("INSERT INTO t (id) VALUES (50)")
		s.refused("INSERT INTO t (id) VALUE 51", "mismatched")
		s.exec("INSERT INTO t (id) VALUES (50)")
		s.want("SELECT @@group_commit_token_number", "4")
	}
	s.exec("SET group_commit_token = 'batch', group_commit_token_number = 3")
	s.exec("INSERT INTO t (id) VALUES (50)")
	s.want("SELECT COUNT(*) FROM t WHERE id = 50", "2")

	s.exec("CREATE TABLE u (id INT PRIMARY KEY, n INT)")
	s.refused("/* group_commit_token='a' */ UPDATE u SET n = n + 1 WHERE id = 1", "group_commit_token is not supported")
	s.refused("UPDATE u SET n = n + 1 WHERE id = 1", "group_commit_token is not supported")
	s.refused("DELETE FROM u WHERE id = 1", "group_commit_token is not supported")
	s.refused("SET GLOBAL group_commit_token = 'a'", "SESSION")

	s.exec("TRUNCATE TABLE t")
	other.exec("SET group_commit_token = 'batch'")
	other.refused("INSERT INTO t (id) VALUES (50)", "before the table was truncated")
}

// load is what SHOW LOAD says in its first row.
type load struct {
	state                             string
	Stage, Why, WAL, Visible, Backend string
	Versions                          map[string]int64
	RepeatsLeftOut                    int
	Holders                           []struct{ Role, Backend, Copy string }
}

func (s *session) load(where string) (l load) {
	s.t.Helper()
	rows, err := s.joinedRows("SHOW LOAD WHERE "+where, "\t", time.Minute)
	if err == nil && len(rows) > 0 {
		cells := strings.Split(rows[0], "\t")
		l.state, err = cells[2], json.Unmarshal([]byte(cells[14]), &l)
	}
	if err != nil {
		s.t.Fatalf("SHOW LOAD WHERE %s: %v", where, err)
	}
	return l
}

// TestWhereIsMyRow follows a row whose backend dies, and its retry at another one.
func TestWhereIsMyRow(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	c := startForFaults(t, 1, 3)
	s := connect(t, c, 0)
	created(s, "d", columns, fmt.Sprintf(props, 1, 3, 3_600_000))
	s.exec(oneWALCopy)
	s.exec("SET group_commit = async_mode")
	const insert = "/* group_commit_token='x' */ INSERT INTO t VALUES (1, 'a', 1)"
	label := s.insert(insert).label
	txn, _ := s.column("SHOW LAST INSERT", "TransactionId")
	s.exec("INSERT INTO t VALUES (2, 'b', 2)")
	var queued load
	for _, where := range []string{"TxnId = " + txn, "Label = '" + label + "'", "Token = 'x'", "Token = 'x' AND TokenNumber = 1 AND State = 'PENDING'"} {
		if queued = s.load(where); queued.state != "PENDING" || queued.Stage != "queued" || !strings.HasSuffix(queued.WAL, label) {
			t.Errorf("%s: %+v", where, queued)
		}
	}
	for _, where := range []string{"TxnId = 1000000", "Label = 'l'", "Token = 'y'", "Token = 'x' AND TokenNumber = 2", "TxnId = " + txn + " AND State = 'FINISHED'"} {
		s.want("SHOW LOAD WHERE " + where)
	}
	for _, where := range []string{"", "WHERE Label LIKE 'group%'", "WHERE State = 'PENDING'"} {
		s.want("SHOW LOAD " + where)
		if warning, _ := s.column("SHOW WARNINGS", "Message"); !strings.Contains(warning, "TxnId = n") {
			t.Errorf("SHOW LOAD %s warns %q", where, warning)
		}
	}
	s.refused("SHOW LOAD WHERE TxnId = 1 OR TxnId = 2", "TxnId = n")
	s.exec("CREATE USER outsider")
	connectAs(t, c, 0, "outsider").want("SHOW LOAD WHERE TxnId = " + txn)

	owner := slices.IndexFunc(c.BEs, func(b *Backend) bool { return strings.HasPrefix(queued.Backend, fmt.Sprint(b.Node.ID, " ")) })
	c.KillBackend(owner)
	if l := s.load("Token = 'y'"); l.Stage != "not known" || !strings.Contains(l.Why, queued.Backend) {
		t.Errorf("a token that the dead backend may have: %+v", l)
	}
	if !poll(t, time.Minute, func() bool { return s.load("TxnId = "+txn).Stage == "waiting for replay" }) {
		t.Errorf("without its backend: %+v", s.load("TxnId = "+txn))
	}
	s.exec("SET group_commit = off_mode")
	s.exec(insert)
	if l := s.load("Token = 'x'"); l.state != "FINISHED" || l.Versions["t"] != 2 || l.Visible == "" {
		t.Errorf("the retry: %+v", l)
	}

	if err := c.StartBackend(t.Context(), owner); err != nil {
		t.Fatal(err)
	}
	s.eventually(time.Minute, "SELECT id FROM t ORDER BY id", "1", "2")
	if l := s.load("TxnId = " + txn); l.state != "FINISHED" || l.Versions["t"] != 3 || l.RepeatsLeftOut != 1 {
		t.Errorf("the replay: %+v", l)
	}
}

// TestATokenInTwoTables: tokens belong to tables, so the load into one says nothing about the other.
func TestATokenInTwoTables(t *testing.T) {
	t.Parallel()
	c := startForFaults(t, 1, 1)
	s := connect(t, c, 0)
	created(s, "d", columns, fmt.Sprintf(props, 1, 1, 3_600_000))
	s.exec("CREATE TABLE u LIKE t")
	s.exec("/* group_commit_token='x' */ INSERT INTO t VALUES (1, 'a', 1)")
	s.exec("SET group_commit = async_mode")
	s.exec("/* group_commit_token='x' */ INSERT INTO u VALUES (1, 'a', 1)")
	if l := s.load("Token = 'x'"); l.state != "FINISHED" {
		t.Errorf("in the first table: %+v", l)
	}
	const pending = "Token = 'x' AND State = 'PENDING'"
	if l := s.load(pending); l.Stage != "queued" {
		t.Errorf("in the second table: %+v", l)
	}
	c.FreezeBackend(0, true)
	defer c.FreezeBackend(0, false)
	if l := s.load(pending); l.Stage != "not known" {
		t.Errorf("while its backend is silent: %+v", l)
	}
}

// TestARepeatReportsNoIDs: those that it drew belong to no row.
func TestARepeatReportsNoIDs(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 1)
	s := connect(t, c, 0)
	created(s, "d", "n INT, id BIGINT NOT NULL AUTO_INCREMENT", fmt.Sprintf(props, 1, 1, 3_600_000))
	s.exec("SET group_commit = async_mode")
	for range 2 {
		s.exec("/* group_commit_token='x' */ INSERT INTO t (n) VALUES (1)")
		s.want("SELECT last_insert_id()", "1")
	}
}

// TestTokensAndPartitions: a TRUNCATE of the table refuses repeats, and nothing else does.
func TestTokensAndPartitions(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 1)
	s := connect(t, c, 0)
	created(s, "d", columns, "PARTITION BY RANGE(id) (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN (20)) "+fmt.Sprintf(props, 1, 1, 20))
	const insert = "/* group_commit_token='x' */ INSERT INTO t VALUES (11, 'a', 1)"
	for _, change := range []string{"TRUNCATE TABLE t PARTITION (a)", "ALTER TABLE t DROP PARTITION a", "TRUNCATE TABLE t"} {
		s.exec(insert)
		s.want("SELECT id FROM t", "11")
		s.exec(change)
	}
	s.refused(insert, "before the table was truncated")
	s.exec("ALTER TABLE t ADD PARTITION c VALUES LESS THAN (30)")
	s.refused(insert, "before the table was truncated")
}
