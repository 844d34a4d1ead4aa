package exec

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/fe/mysql"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/bepb"
)

// TestWhatNeedsTheCluster: a frontend that cannot find out what the others decided says
// so, and answers what does not depend on it.
func TestWhatNeedsTheCluster(t *testing.T) {
	w, connect := start(t)
	run := connect("root")
	must(t, run, "CREATE DATABASE d", "USE d", "CREATE TABLE t (k INT) DISTRIBUTED BY HASH(k) BUCKETS 1")
	cut := func(unknown error) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.unknown, w.strong = unknown, false
	}
	const (
		answers = iota // whatever the others do
		current
		proved // with or without enable_strong_consistency_read
	)
	for stmt, needs := range map[string]int{
		"SELECT 1":                              answers,
		"SELECT @@version, @@global.autocommit": answers,
		"SET time_zone = '+00:00'":              answers,
		"SHOW PROCESSLIST":                      answers,
		"SHOW FRONTENDS":                        answers,
		"SHOW BACKENDS":                         answers,
		"SHOW VARIABLES LIKE 'x'":               answers,
		"INSERT INTO t VALUES (1)":              answers,
		"CREATE DATABASE e":                     answers,
		"SELECT k FROM t":                       current,
		"SELECT k FROM missing":                 current,
		"USE d":                                 current,
		"DESCRIBE t":                            current,
		"SHOW TABLES":                           current,
		"SHOW CREATE TABLE t":                   current,
		"SHOW GRANTS":                           current,
		"SHOW TRANSACTION WHERE label = 'x'":    proved,
		"SHOW STREAM LOAD WHERE label = 'x'":    proved,
	} {
		for _, strong := range []bool{false, true} {
			cut(nil)
			must(t, run, fmt.Sprintf("SET enable_strong_consistency_read = %t", strong))
			cut(doriserr.New(doriserr.NotCurrent, "ask again"))
			_, err := run(stmt)
			if refused := err != nil && strings.Contains(err.Error(), "ask again"); refused != (needs > answers) {
				t.Errorf("%s without a leader: %v", stmt, err)
			}
			if want := needs == proved || needs == current && strong; w.strong != want {
				t.Errorf("%s with enable_strong_consistency_read = %t asks for a proof: %t", stmt, strong, w.strong)
			}
		}
	}
	cut(nil)
	if state, err := w.server.Catalog.LoadState(t.Context(), "d", "x"); state != "UNKNOWN" || err != nil || !w.strong {
		t.Errorf("a label over HTTP: %q, %v, with a proof: %t", state, err, w.strong)
	}
	cut(doriserr.New(doriserr.NotCurrent, "ask again"))
	if state, err := w.server.Catalog.LoadState(t.Context(), "d", "x"); !doriserr.Is(err, doriserr.NotCurrent) {
		t.Errorf("a label over HTTP, without a leader: %q, %v", state, err)
	}
}

// The next user of a pooled connection may be the same one, and must still see what it wrote.
func TestOwnWritesOutliveAReset(t *testing.T) {
	w, _ := start(t)
	conn, err := w.server.Connect(t.Context(), &mysql.ConnInfo{RemoteAddr: &net.TCPAddr{}})
	if err != nil {
		t.Fatal(err)
	}
	s := conn.(*Session)
	defer s.Close()
	s.txns.loader.written.Add(&bepb.LoadReply{TxnId: 7, Group: true, State: int32(txn.Prepare)})
	if err := s.Reset(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := s.txns.loader.written.Unseen(&session.Reads{Own: true}, &meta.Table{}); !slices.Equal(got, []int64{7}) {
		t.Errorf("the session waits for %v", got)
	}
}
