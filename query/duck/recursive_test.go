package duck

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// TestRecursionEndsEarly: however a recursive CTE ends, no thread goes on waiting for its tasks.
// Which thread runs the recursion is a matter of chance, so each case has several rounds.
func TestRecursionEndsEarly(t *testing.T) {
	const rounds = 6
	// Each iteration has enough rows to be split into tasks.
	const endless = `WITH RECURSIVE r AS (SELECT n, 0 AS k FROM range(9000) t(n)
		UNION ALL SELECT n, %s FROM r JOIN range(9000) t(n) USING (n)) %s`
	interrupt := func(ctx context.Context, d *DB, sql string) error {
		ctx, cancel := context.WithTimeout(ctx, 20*time.Millisecond)
		defer cancel()
		return drain(ctx, d, sql)
	}
	abandon := func(ctx context.Context, d *DB, sql string) error {
		r, err := d.Query(ctx, &Query{SQL: sql})
		if err != nil {
			return err
		}
		defer r.Close()
		_, err = r.Next(ctx)
		return err
	}
	// The caller runs no task here, so the recursion is sure to be on another thread.
	discard := func(ctx context.Context, d *DB, sql string) error {
		return d.run(ctx, func(_ context.Context, c *conn) error {
			pending := submit(c.raw, sql)
			time.Sleep(20 * time.Millisecond)
			mapping.DestroyPending(&pending)
			return nil
		})
	}
	for _, c := range []struct {
		name, step, outer string
		run               func(context.Context, *DB, string) error
		want              string
	}{
		{"discarded", "k + 1", "SELECT max(k) FROM r", discard, "<nil>"},
		{"interrupted", "k + 1", "SELECT max(k) FROM r", interrupt, "deadline"},
		{"interrupted in a fetch", "k + 1", "FROM r WHERE k = 0", interrupt, "deadline"},
		{"closed", "k + 1", "SELECT k, repeat('x', 400) FROM r", abandon, "<nil>"}, // wide rows soon fill the result's buffer
		{"limit", "k + 1", "FROM r WHERE k = 3 LIMIT 1", drain, "EOF"},
		{"error in a step", "if(k = 3 AND n = 0, error('too deep'), k + 1)", "SELECT max(k) FROM r", drain, "too deep"},
		{"error in the plan", "missing", "FROM r", drain, "missing"},
	} {
		t.Run(c.name, func(t *testing.T) {
			// The cleanup of open would wait for a query that hangs.
			d, err := Open(Options{TempDir: t.TempDir(), MemoryLimitBytes: 512 << 20, Threads: 4})
			if err != nil {
				t.Fatal(err)
			}
			for round := range rounds {
				result := make(chan error, 1)
				go func() { result <- c.run(t.Context(), d, fmt.Sprintf(endless, c.step, c.outer)) }()
				select {
				case err := <-result:
					if !strings.Contains(fmt.Sprint(err), c.want) {
						t.Errorf("round %d ended with %v, want %s", round, err, c.want)
					}
				case <-time.After(time.Minute):
					t.Fatalf("round %d does not end", round)
				}
			}
			defer d.Close()
			if got := single(t, d, &Query{SQL: "SELECT sum(memory_usage_bytes) FROM duckdb_memory()"}); got != 0 {
				t.Errorf("the queries still hold %d bytes", got)
			}
		})
	}
}
