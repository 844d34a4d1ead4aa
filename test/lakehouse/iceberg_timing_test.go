package lakehouse

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/iceberg-go"
	"github.com/apache/iceberg-go/catalog/rest"
	"github.com/apache/iceberg-go/table"
	"golang.org/x/sync/errgroup"

	"dorisgo/test/nodes"
)

// eachModel runs a benchmark on a standalone's table d.t of each table model.
func eachModel(b *testing.B, f func(b *testing.B, c *cluster, cat *rest.Catalog)) {
	for _, model := range []string{"DUPLICATE", "UNIQUE", "AGGREGATE"} {
		value := map[string]string{"AGGREGATE": "REPLACE"}[model]
		b.Run(model, func(b *testing.B) {
			c := startStandalone(b)
			c.exec(b, fmt.Sprintf(`CREATE DATABASE d; CREATE TABLE d.t (k BIGINT, n INT %s, s VARCHAR(40) %[1]s) %s KEY(k)
				DISTRIBUTED BY HASH(k) BUCKETS 4 PROPERTIES ("group_commit_interval_ms" = "auto")`, value, model))
			f(b, c, c.leader.catalog(b, "root:"))
			b.ReportMetric(0, "ns/op")
		})
	}
}

// BenchmarkIcebergFreshness measures the time from the reply to an INSERT until iceberg-go has
// loaded the table, planned a scan and read the row. The table has a million others.
func BenchmarkIcebergFreshness(b *testing.B) {
	eachModel(b, func(b *testing.B, c *cluster, cat *rest.Catalog) {
		const rows = 1_000_000
		c.exec(b, fmt.Sprintf(`INSERT INTO d.t SELECT number, number, md5(number) FROM numbers("number" = "%d")`, rows))
		var ms []float64
		for i := range int64(50 * b.N) {
			c.exec(b, fmt.Sprintf("INSERT INTO d.t VALUES (%d, 0, 'new')", rows+i))
			start := time.Now()
			got, err := loadAndScan(b.Context(), cat, "d", "t", table.WithRowFilter(iceberg.EqualTo(iceberg.Reference("k"), rows+i)))
			if check(b, err); len(got.rows) != 1 {
				b.Fatalf("read %q", got.rows)
			}
			ms = append(ms, time.Since(start).Seconds()*1000)
		}
		b.ReportMetric(median(ms), "median-ms")
		b.ReportMetric(slices.Max(ms), "max-ms")
	})
}

var (
	roundPairs = flag.Int("pairs", 3, "how many pairs of rounds BenchmarkIcebergWriters runs for each table model")
	roundTime  = flag.Duration("round", 30*time.Second, "how long such a round is; a short one ends before most flushes and merges")
)

// BenchmarkIcebergWriters measures what writers lose while a reader loads the table and plans a
// scan every second. Rounds with and without it take turns, each on an empty table, and the loss
// is the median over pairs of rounds. The server's CPU time for a row depends less on what else
// the machine does, and includes the flushes and compactions that follow a round.
func BenchmarkIcebergWriters(b *testing.B) {
	eachModel(b, func(b *testing.B, c *cluster, cat *rest.Catalog) {
		db := c.leader.open(b, "d")
		db.SetMaxIdleConns(writers)
		var alone, beside, losses, costs, extra []float64
		for pair := range *roundPairs * b.N {
			var rates, cpu [2]float64
			for _, reads := range []int{pair % 2, 1 - pair%2} {
				c.exec(b, "TRUNCATE TABLE d.t")
				before := c.leader.cpuWhenIdle(b)
				rows, took := write(b, db, []*rest.Catalog{nil, cat}[reads])
				rates[reads], cpu[reads] = rows/took.Seconds(), float64(c.leader.cpuWhenIdle(b)-before)/rows
			}
			costs, extra = append(costs, cpu[0]), append(extra, 100*cpu[1]/cpu[0]-100)
			alone, beside, losses = append(alone, rates[0]), append(beside, rates[1]), append(losses, 100-100*rates[1]/rates[0])
		}
		b.ReportMetric(median(alone), "alone-rows/s")
		b.ReportMetric(median(beside), "beside-rows/s")
		b.ReportMetric(median(losses), "loss-%")
		b.ReportMetric(slices.Min(losses), "least-loss-%")
		b.ReportMetric(slices.Max(losses), "most-loss-%")
		b.ReportMetric(median(costs), "alone-cpu-ns/row")
		b.ReportMetric(median(extra), "more-cpu-%")
	})
}

// cpuWhenIdle is the CPU time that a node has used once its background work has ended.
func (n node) cpuWhenIdle(b *testing.B) (used time.Duration) {
	const tick = 10 * time.Millisecond // the unit of /proc
	nodes.Eventually(b, func() error {
		time.Sleep(30 * tick)
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", n.Process.Pid))
		check(b, err)
		var user, system time.Duration
		_, err = fmt.Sscan(strings.Join(strings.Fields(string(stat))[13:], " "), &user, &system)
		check(b, err)
		before := used
		if used = (user + system) * tick; used-before > tick {
			return errors.New("the node is still busy")
		}
		return nil
	})
	return used
}

const writers = 16

// write returns how many rows it has committed by INSERTs of 1,000, and in what time. They use
// async_mode, since those that wait for commits leave the processors idle and would hide the cost.
// One key in ten is that of an earlier row. There is a reader unless cat is nil.
func write(b *testing.B, db *sql.DB, cat *rest.Catalog) (rows float64, took time.Duration) {
	const batch = 1000
	var next atomic.Int64
	var writing, reading errgroup.Group
	start := time.Now()
	for range writers {
		writing.Go(func() error {
			conn, err := db.Conn(b.Context())
			if err != nil {
				return err
			}
			defer conn.Close()
			_, err = conn.ExecContext(b.Context(), "SET group_commit = async_mode")
			for err == nil && time.Since(start) < *roundTime {
				_, err = conn.ExecContext(b.Context(), insert(next.Add(batch)-batch, batch))
			}
			return err
		})
	}
	ctx, stop := context.WithCancel(b.Context())
	defer stop()
	reading.Go(func() error {
		for tick := time.Tick(time.Second); cat != nil && ctx.Err() == nil; <-tick {
			tbl, err := cat.LoadTable(b.Context(), table.Identifier{"d", "t"})
			if err == nil {
				_, err = tbl.Scan().PlanFiles(b.Context())
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	check(b, writing.Wait())
	run(b, db, "DELETE FROM t WHERE k = -1") // waits for the rows that were acknowledged
	took = time.Since(start)
	stop()
	check(b, reading.Wait())
	return float64(next.Load()), took
}

func insert(first, rows int64) string {
	text := []byte("INSERT INTO t VALUES ")
	for k := first; k < first+rows; k++ {
		key := k
		if k%10 == 0 {
			key = k/20*10 + 1
		}
		text = strconv.AppendInt(append(text, '('), key, 10)
		text = strconv.AppendInt(append(text, ','), k%1000, 10)
		text = append(strconv.AppendInt(append(text, ",'row "...), k, 36), "'),"...)
	}
	return string(text[:len(text)-1])
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[len(sorted)/2] + sorted[(len(sorted)-1)/2]) / 2
}
