package duck

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"
)

// processorTime is what the process has used so far. Unlike the clock, it ignores the load on the machine.
func processorTime(t *testing.T) time.Duration {
	t.Helper()
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano())
}

// TestCancelJoinWithoutMatches: each of these joins has many seconds of work before it returns to DuckDB's executor.
func TestCancelJoinWithoutMatches(t *testing.T) {
	const running, allowed = 200 * time.Millisecond, 2 * time.Second
	const never = "sin(a.n + b.n) > 2"
	// All texts are equal, and slow to compare.
	const rows = "(SELECT n, n >> 40 AS zero, repeat('x', 200) || zero AS s FROM range(300000) r(n))"
	for _, c := range []struct{ name, operator, join, on string }{
		{"range and predicate", "IE_JOIN", "JOIN", "a.n < b.n AND a.zero <= b.zero AND a.n < 3000 AND " + never},
		{"range and comparison", "IE_JOIN", "JOIN", "a.n < b.n AND a.zero <= b.zero AND a.n < 3000 AND a.zero <> b.zero"},
		{"merge", "PIECEWISE_MERGE_JOIN", "JOIN", "a.n < b.n AND " + never},
		{"nested loop", "NESTED_LOOP_JOIN", "LEFT JOIN", "a.s <> b.s"},
		{"nested anti", "NESTED_LOOP_JOIN", "ANTI JOIN", "a.s <> b.s"},
		{"hash and predicate", "HASH_JOIN", "SEMI JOIN", "a.zero = b.zero AND " + never},
		{"hash and comparison", "HASH_JOIN", "JOIN", "a.zero = b.zero AND a.s < b.s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			d, _ := open(t)
			sql := "SELECT count(*) FROM " + rows + " a " + c.join + " " + rows + " b ON " + c.on
			if plan := mustAll(t, d, &Query{SQL: "EXPLAIN (FORMAT json) " + sql}).Col(1).Raw(0); !strings.Contains(string(plan), c.operator) {
				t.Fatalf("the plan has no %s: %s", c.operator, plan)
			}
			killed := errors.New("killed")
			ctx, kill := context.WithCancelCause(t.Context())
			result := make(chan error, 1)
			go func() { result <- drain(ctx, d, sql) }()
			for start := processorTime(t); len(result) == 0 && processorTime(t)-start < running; {
				time.Sleep(5 * time.Millisecond)
			}
			kill(killed)
			killedAt := processorTime(t)
			if err := <-result; !errors.Is(err, killed) {
				t.Errorf("the join ended with %v, want %v", err, killed)
			}
			if used := processorTime(t) - killedAt; used > allowed {
				t.Errorf("the join worked for %v after it was killed", used)
			}
			if got := single(t, d, &Query{SQL: "SELECT sum(memory_usage_bytes) FROM duckdb_memory()"}); got != 0 {
				t.Errorf("the join still holds %d bytes", got)
			}
		})
	}
}
