package bench

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestReport(t *testing.T) {
	rep := Report{Title: "A <test>", Unit: "rows"}
	for round, count := range []int64{9000, 250_000, 123_456} {
		p := &pass{start: time.Unix(1e9, 0), elapsed: 2 * time.Second, count: count, bytes: 100 * count, longestLag: time.Second}
		p.latency.addTimes(500*time.Microsecond, 9)
		p.latency.Add(40 * time.Millisecond)
		r := &Result{Server: "ours", Test: "async", Variant: "1 row, 2 connections", Connections: 2, Round: round + 1}
		r.record(p, usage{client: time.Second, server: 3 * time.Second, busy: 5 * time.Second})
		rep.Results = append(rep.Results, r, &Result{Server: "theirs", Test: r.Test, Variant: r.Variant, Round: r.Round, Errors: Problems{"no": 2}})
	}
	var text bytes.Buffer
	dir := t.TempDir()
	rep.WriteText(&text)
	wantError(t, rep.Save(dir), "")
	golden(t, "result.txt", text.Bytes())
	b, err := os.ReadFile(filepath.Join(dir, "result.csv"))
	wantError(t, err, "")
	golden(t, "result.csv", b)
}

func TestParseSysbench(t *testing.T) {
	p, retries, err := parseSysbench(`
       0.500 |****************************************  99
      20.000 |                                         1
    queries performed:
        total:                           1400
    queries:                             1400   (700.00 per sec.)
    ignored errors:                      3      (1.50 per sec.)
    total time:                          2.0000s
`)
	if err != nil || p.rate() != 700 || retries != 3 || p.latency.Mean() != 695*time.Microsecond {
		t.Errorf("%+v, %d, %v", p, retries, err)
	}
	_, _, err = parseSysbench("FATAL: no")
	wantError(t, err, "FATAL: no")
}
