package e2e

import (
	"context"
	"database/sql"
	"strings"
	"testing"
	"time"

	"dorisgo/test/effort"
)

// TestClientsThatDoNotRead: more of them than there are places for queries, and some
// that leave while theirs computes, keep nobody from an answer. Those that read late
// get all rows.
func TestClientsThatDoNotRead(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	a := startAlone(t, noFaults, "query_max_concurrency=2")
	s := connect(t, a.address(""))
	createV(s, "t", "id INT NOT NULL, n INT NULL", 20)
	s.run("SET group_commit = sync_mode")
	s.run("INSERT INTO t VALUES (0,0),(1,1),(2,2),(3,3),(4,4),(5,5),(6,6),(7,7),(8,8),(9,9)")
	// 100,000 rows of 500 bytes are more than sockets and streams take.
	const much = `SELECT repeat('abcde', 100), a.id FROM t a, t b, t c, t d, t e`
	var late []*sql.Rows
	for range 4 {
		_, conn, err := dial(a.address("db"))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		rows, err := conn.QueryContext(t.Context(), much)
		if err != nil {
			t.Fatal(err)
		}
		defer rows.Close()
		late = append(late, rows)
	}
	count := func() {
		t.Helper()
		if n := s.value("SELECT COUNT(*) FROM t"); n != "10" {
			t.Fatalf("%s rows", n)
		}
	}
	count()
	for range 4 {
		_, conn, err := dial(a.address("db"))
		if err != nil {
			t.Fatal(err)
		}
		ctx, leave := context.WithTimeout(t.Context(), 100*time.Millisecond)
		// 10^12 rows take hours.
		_, err = conn.ExecContext(ctx, `SELECT SUM(a.id * b.id + c.id) FROM t a, t b, t c, t d, t e, t f, t g, t h, t i, t j, t k, t l WHERE a.id + b.id + c.id + l.id <> 3`)
		leave()
		conn.Close()
		if err == nil {
			t.Fatal("it had its answer")
		}
	}
	count()
	for _, rows := range late {
		n := 0
		for rows.Next() {
			n++
		}
		if n != 100_000 || rows.Err() != nil {
			t.Errorf("%d rows, %v", n, rows.Err())
		}
	}
}

// TestQueriesBeyondMemory: a query whose texts take more than the process may have
// fails, and the backend answers the next one.
func TestQueriesBeyondMemory(t *testing.T) {
	t.Parallel()
	a := startAlone(t, noFaults, "mem_limit=300M")
	s := connect(t, a.address(""))
	createV(s, "t", "id INT NOT NULL, n INT NULL", 20)
	s.run("SET group_commit = sync_mode")
	s.run("INSERT INTO t VALUES (0, 0)" + strings.Repeat(", (1, 1)", 2999)) // the engine makes 2,048 texts at a time
	s.refused("SELECT SUM(LENGTH(REPEAT(REPEAT('a', 1000), 1000 - id))) FROM t", 0, "mem_limit")
	if n := s.value("SELECT COUNT(*) FROM t"); n != "3000" {
		t.Fatalf("%s rows", n)
	}
}
