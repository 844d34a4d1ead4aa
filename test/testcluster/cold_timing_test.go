package testcluster

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dorisgo/be"
	"dorisgo/internal/filestore/s3test"
)

// BenchmarkCold compares cold tables with local twins, with a delay in each request. Run it with -benchtime 1x.
func BenchmarkCold(b *testing.B) {
	const delay = 30 * time.Millisecond
	var requests, trips atomic.Int64
	s3 := s3test.Start(b, func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet {
			// A request is one round trip later than the last one that had been answered when it came.
			trip := trips.Load() + 1
			requests.Add(1)
			time.Sleep(delay)
			trips.CompareAndSwap(trip-1, trip)
		}
		return false
	})
	c := startWith(b, Options{Frontends: 1, Backends: 1, Faults: true, TuneBackend: func(c *be.Config) { c.Duck.Threads, c.Duck.MemoryLimitBytes, c.ScanCache = 2, 2<<30, 256<<20 }})
	s := connect(b, c, 0)
	for _, statement := range []string{
		"CREATE DATABASE d", "USE d", "CREATE RESOURCE r " + resourceProperties(s3.Endpoint, "cold"), policyNow,
		`CREATE TABLE metrics (at DATETIME NOT NULL, host VARCHAR(20), region VARCHAR(20), a DOUBLE, b DOUBLE, c BIGINT) DUPLICATE KEY(at)
			AUTO PARTITION BY RANGE (date_trunc(at, 'day')) () DISTRIBUTED BY HASH(host) BUCKETS 1 PROPERTIES ("series_key" = "host,region,at")`,
		`INSERT INTO metrics SELECT seconds_add('2020-01-01 00:00:00', number DIV 500 * 10), concat('host', number % 500), concat('region', number % 5),
			round(rand() * 100, 1), round(rand() * 10, 2), number DIV 500 FROM numbers("number" = "4320000")`,
		`CREATE TABLE logs (at DATETIME NOT NULL, level VARCHAR(8), line STRING, INDEX words (line) USING INVERTED PROPERTIES ("parser" = "unicode")) DUPLICATE KEY(at)
			AUTO PARTITION BY RANGE (date_trunc(at, 'day')) () DISTRIBUTED BY RANDOM BUCKETS 1`,
		`INSERT INTO logs SELECT seconds_add('2020-01-01 00:00:00', number * 2), if(number % 50 = 0, 'ERROR', 'INFO'),
			concat('GET /api/orders/', number * 7919 % 10007, ' took ', number * 31 % 997, ' ms for user', number * 13 % 5003, ' request ', md5(number)) FROM numbers("number" = "1296000")`,
		"CREATE TABLE today LIKE metrics", "INSERT INTO today SELECT * FROM metrics WHERE at < '2020-01-01 03:00:00'",
	} {
		s.exec(statement)
	}
	queries := [][2]string{
		{"chart", "SELECT date_trunc(at, 'hour'), avg(a) FROM metrics WHERE host = 'host7' GROUP BY 1"},
		{"rare id", "SELECT * FROM logs WHERE line MATCH_ALL 'e10adc3949ba59abbe56e057f20f883e' ORDER BY at DESC LIMIT 100"},
		{"scan of metrics", "SELECT region, avg(a), avg(b), max(c) FROM metrics GROUP BY 1"},
		{"scan of logs", "SELECT level, sum(length(line)) FROM logs GROUP BY 1"},
	}
	timed := func(s *session, query string) time.Duration {
		start := time.Now()
		_, err := s.rows(query)
		if err != nil {
			b.Error(err)
		}
		return time.Since(start).Round(100 * time.Microsecond)
	}
	restart := func() { // to empty the caches
		c.KillBackend(0)
		if err := c.StartBackend(b.Context(), 0); err != nil {
			b.Fatal(err)
		}
		s.eventually(time.Minute, "SELECT count(*) FROM today WHERE a < 0", "0")
	}
	sizes := func(name string) (local, cold int64) {
		for _, r := range c.BEs[0].Node.Engine.Replicas() {
			if _, ok := c.coldStates(c.table(b, "d", name))[r.TabletID]; ok {
				local, cold = local+r.Bytes, cold+r.Cold.Bytes
			}
		}
		return local, cold
	}
	var report strings.Builder
	measure := func(where string) {
		for _, q := range queries {
			restart()
			requests.Store(0)
			trips.Store(0)
			took := timed(s, q[1])
			fmt.Fprintf(&report, "%s, %s: %s, %d requests in %d round trips\n", q[0], where, took, requests.Load(), trips.Load())
		}
		const dashboard = "SELECT region, avg(a) FROM d.today GROUP BY 1"
		restart()
		median := func(goOn func(runs int) bool) time.Duration {
			var times []time.Duration
			for len(times) == 0 || goOn(len(times)) {
				times = append(times, timed(s, dashboard))
			}
			return slices.Sorted(slices.Values(times))[len(times)/2]
		}
		alone, other := median(func(runs int) bool { return runs < 50 }), connect(b, c, 0)
		var scanned atomic.Bool
		go func() {
			timed(other, strings.Replace(queries[3][1], "logs", "d.logs", 1))
			scanned.Store(true)
		}()
		fmt.Fprintf(&report, "dashboard: %s alone, %s beside a scan, %s\n", alone, median(func(int) bool { return !scanned.Load() }), where)
	}
	poll(b, time.Minute, func() bool { return c.BEs[0].Node.Engine.Stats().Compactions > 0 })
	measure("local")
	for _, name := range []string{"metrics", "logs"} {
		s.exec("ALTER TABLE " + name + ` SET ("storage_policy" = "now")`)
		if !poll(b, 10*time.Minute, func() bool { return c.isCold(c.table(b, "d", name)) }) {
			b.Fatal(name, "does not cool")
		}
		local, cold := sizes(name)
		fmt.Fprintf(&report, "%s: %d bytes in S3, %.1f %% stay\n", name, cold, 100*float64(local)/float64(cold))
	}
	measure("cold")
	fmt.Print(report.String())
}
