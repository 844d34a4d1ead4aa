package exec

import (
	"fmt"
	"strings"
	"testing"
)

func TestSleepEndsWithItsStatement(t *testing.T) {
	_, session := start(t)
	run, other := session("root"), session("root")
	id := *must(t, run, "SELECT connection_id(), sleep(0.001)").Rows[0][0]
	done := make(chan error, 1)
	go func() {
		_, err := run("SELECT sleep(3600)")
		done <- err
	}()
	for len(done) == 0 { // a KILL that comes too early does nothing
		must(t, other, "KILL QUERY "+id)
	}
	if err := <-done; err == nil || !strings.Contains(err.Error(), "1317") {
		t.Errorf("after KILL: %v", err)
	}
	must(t, run, "SET query_timeout = 1")
	mustFail(t, run, "SELECT sleep(3600)", "query_timeout")
}

func TestSelectLimitAndFoundRows(t *testing.T) {
	_, run := startAsRoot(t)
	const tables = "SELECT table_name FROM information_schema.tables"
	for _, tt := range []struct {
		limit, query string
		rows         int
	}{
		{"2", tables, 2},
		{"2", tables + " UNION ALL " + tables, 2},
		{"2", tables + " LIMIT 3", 3},
		{"2", "SELECT * FROM (" + tables + ") t LIMIT 4", 4},
		{"2", tables + " LIMIT '1', '3'", 3},
		{"2", tables + " LIMIT 1e+01 OFFSET 0e+00", 10},
		{"0", "SELECT 1", 0},
		{"DEFAULT", "SELECT 1", 1},
	} {
		got := len(must(t, run, "SET sql_select_limit = "+tt.limit, "SET @a = 1 + 1", tt.query).Rows)
		found := *must(t, run, "SELECT found_rows() LIMIT 1").Rows[0][0]
		if got != tt.rows || found != fmt.Sprint(got) {
			t.Errorf("%s with limit %s: %d rows, found_rows() is %v, want %d", tt.query, tt.limit, got, found, tt.rows)
		}
	}
}
