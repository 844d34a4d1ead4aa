//go:build linux

package testcluster

import (
	"fmt"
	"syscall"
	"testing"
	"time"
)

// BenchmarkPinFiles reports the CPU time of the whole cluster for a PinFiles, and for each of the
// one-row group commits since the last one.
func BenchmarkPinFiles(b *testing.B) {
	const columns = "id INT, name VARCHAR(50), n INT %[1]s, at DATETIME %[1]s, price DOUBLE %[1]s, url STRING %[1]s"
	for _, tc := range []struct {
		keys, aggregation string
		buckets, commits  int
	}{
		{"DUPLICATE", "", 1, 20}, {"DUPLICATE", "", 16, 20}, {"UNIQUE", "", 16, 20}, {"AGGREGATE", "REPLACE", 16, 20},
		{"DUPLICATE", "", 768, 0}, {"DUPLICATE", "", 768, 20},
	} {
		b.Run(fmt.Sprintf("%s/buckets=%d/commits=%d", tc.keys, tc.buckets, tc.commits), func(b *testing.B) {
			c := startWith(b, Options{Frontends: 1, Backends: 1, TuneBackend: fullSize})
			s := connect(b, c, 0)
			created(s, "d", fmt.Sprintf(columns, tc.aggregation), tc.keys+" KEY(id, name) "+fmt.Sprintf(props, tc.buckets, 1, 1))
			s.exec(`INSERT INTO t SELECT number, 'a', 1, '2026-01-01', 1.5, 'https://shop.example/' FROM numbers("number" = "20000")`)
			c.pinFiles(b, 0)
			s.exec("SET group_commit = sync_mode")
			var writing, pinning time.Duration
			id := 0
			for b.Loop() {
				writing += cpuTimeOf(b, func() {
					for range tc.commits {
						id = (id + 7919) % 40000
						s.exec(fmt.Sprintf("INSERT INTO t VALUES (%d, 'a', 2, '2026-01-02', 2.5, 'https://shop.example/p')", id))
					}
				})
				pinning += cpuTimeOf(b, func() { c.pinFiles(b, 0) })
			}
			b.ReportMetric(float64(pinning.Microseconds())/float64(b.N), "cpu-µs/pin")
			if tc.commits > 0 {
				b.ReportMetric(float64(writing.Microseconds())/float64(b.N*tc.commits), "cpu-µs/commit")
			}
		})
	}
}

func cpuTimeOf(b *testing.B, f func()) time.Duration {
	used := func() time.Duration {
		var u syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
			b.Fatal(err)
		}
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	before := used()
	f()
	return used() - before
}
