package lakehouse

import (
	"database/sql"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
)

var scanRows = flag.Int64("scan-rows", 10_000_000, "rows of BenchmarkFlightScan")

// BenchmarkFlightScan reads the same rows by the MySQL port and by Flight SQL. Each client decodes
// them into typed values, and adds one column up.
func BenchmarkFlightScan(b *testing.B) {
	for _, layout := range []struct {
		name     string
		start    func(testing.TB, ...string) *cluster
		policies []string
	}{{"standalone", startStandalone, []string{"proxy"}}, {"cluster", startCluster, []string{"direct", "proxy"}}} {
		b.Run(layout.name, func(b *testing.B) {
			c := layout.start(b)
			fillEvents(b, c)
			for _, q := range [][2]string{{"columns", "SELECT * FROM bench.events"}, {"filter", "SELECT * FROM bench.events WHERE amount >= 0"}} {
				var mysql time.Duration
				b.Run(q[0]+"/mysql", func(b *testing.B) { mysql = measureScan(b, c, func() int64 { return sumByMySQL(b, c.db, q[1]) }) })
				for _, policy := range layout.policies {
					b.Run(q[0]+"/flight-"+policy, func(b *testing.B) {
						client := dialScans(b, c.leader.Flight, "root", "redirect-policy", policy)
						took := measureScan(b, c, func() (sum int64) {
							client.scan(q[1], func(batch arrow.RecordBatch) {
								for _, id := range batch.Column(0).(*array.Int64).Int64Values() {
									sum += id
								}
							})
							return sum
						})
						b.ReportMetric(float64(mysql)/float64(took), "times-mysql")
					})
				}
			}
		})
	}
}

func fillEvents(b *testing.B, c *cluster) {
	c.exec(b, `CREATE DATABASE bench; CREATE TABLE bench.events (id BIGINT NOT NULL, at DATETIME(3), user_id INT, kind VARCHAR(16),
		amount DECIMAL(12,2), score DOUBLE, url STRING) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 6 PROPERTIES ("replication_num" = "1")`)
	const step = 1_000_000 // a query without a table is held by the frontend
	for from := int64(0); from < *scanRows; from += step {
		c.exec(b, fmt.Sprintf(`INSERT INTO bench.events SELECT number, date_add('2025-01-01 00:00:00', INTERVAL number DIV 10 SECOND), number * 7919 %% 1000003,
		concat('kind', number %% 7), number * 31 %% 100000 / 100, if(number %% 10 = 0, NULL, number * 17 %% 9973 / 7), concat('/items/', number * 104729 %% 500009)
		FROM (SELECT number + %d AS number FROM numbers("number" = "%d")) n`, from, min(step, *scanRows-from)))
	}
}

func sumByMySQL(b *testing.B, db *sql.DB, query string) (sum int64) {
	rows, err := db.Query(query)
	check(b, err)
	defer rows.Close()
	// Texts are not copied, nor are times and decimals parsed, which favours this client.
	var id, user int64
	var at, kind, amount, url sql.RawBytes
	var score sql.NullFloat64
	for into := []any{&id, &at, &user, &kind, &amount, &score, &url}; rows.Next(); sum += id {
		if err := rows.Scan(into...); err != nil {
			b.Fatal(err)
		}
	}
	check(b, rows.Err())
	return sum
}

// measureScan returns the time of one read, and reports the CPU time that a row takes.
func measureScan(b *testing.B, c *cluster, sum func() int64) time.Duration {
	client, servers := ownCPU(b), c.cpu(b)
	for b.Loop() {
		if got, want := sum(), *scanRows*(*scanRows-1)/2; got != want {
			b.Fatalf("the ids add up to %d, want %d", got, want)
		}
	}
	rows := float64(int64(b.N) * *scanRows)
	b.ReportMetric(rows/b.Elapsed().Seconds(), "rows/s")
	b.ReportMetric(float64(ownCPU(b)-client)/rows, "client-cpu-ns/row")
	b.ReportMetric(float64(c.cpu(b)-servers)/rows, "server-cpu-ns/row")
	return b.Elapsed() / time.Duration(b.N)
}

func ownCPU(b *testing.B) time.Duration {
	var u syscall.Rusage
	check(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// cpu is the time that all nodes have had, as Linux tells it.
func (c *cluster) cpu(b *testing.B) (sum time.Duration) {
	for _, n := range slices.Concat([]node{c.leader, c.follower}, c.backends) {
		if n.Cmd == nil {
			continue
		}
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", n.Process.Pid))
		check(b, err)
		for _, field := range strings.Fields(string(stat))[13:15] {
			ticks, err := strconv.Atoi(field)
			check(b, err)
			sum += time.Duration(ticks) * 10 * time.Millisecond
		}
	}
	return sum
}
