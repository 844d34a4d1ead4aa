package e2e

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dorisgo/internal/retry"
)

const (
	// sickTables are enough for each backend to be the first choice of some.
	sickTables = 12
	// sickGrace is how long a cluster has to find its way round a fault. The medians are over sickWindow before the
	// fault, and as long after the grace.
	sickGrace, sickWindow = 15 * time.Second, 15 * time.Second
)

// BenchmarkSickNode leaves a fault in place while a client for each table and mode inserts through a follower. It reports
//
//   - the median INSERT before the fault and after the grace, of the client for which their ratio is worst;
//   - the longest time for which a client tried in vain;
//   - the INSERTs that failed after the grace.
func BenchmarkSickNode(b *testing.B) {
	const slow, hung = 200 * time.Millisecond, time.Hour
	for _, fault := range []struct {
		name  string
		begin func(*sickCluster)
	}{
		{"none", func(*sickCluster) {}},
		{"slow-links", func(c *sickCluster) { c.links.fault.Store(&slowLinks{c.bes[0], c.nodes, slow}) }},
		{"slow-disk", func(c *sickCluster) { c.disk.delay.Store(int64(slow)) }},
		{"hung-disk", func(c *sickCluster) { c.disk.delay.Store(int64(hung)) }},
		{"backend-cut-from-backends", func(c *sickCluster) { c.links.fault.Store(&slowLinks{c.bes[0], c.bes, hung}) }},
		{"leader-cut-from-backends", func(c *sickCluster) { c.links.fault.Store(&slowLinks{c.leader.process, c.bes, hung}) }},
	} {
		b.Run(fault.name, func(b *testing.B) {
			c := startSickCluster(b)
			writers := c.writers(b)
			faultAt := time.Now().Add(sickWindow)
			ctx, cancel := context.WithDeadline(b.Context(), faultAt.Add(sickGrace+sickWindow))
			defer cancel()
			var writing sync.WaitGroup
			for _, w := range writers {
				writing.Go(func() { w.write(ctx, faultAt) })
			}
			time.Sleep(time.Until(faultAt))
			fault.begin(c)
			writing.Wait()
			reportWriters(b, writers)
		})
	}
}

// sickCluster has three frontends and three backends.
type sickCluster struct {
	leader, follower *frontend
	nodes, bes       []*process
	links            *linkRelay
	// disk is that of the first backend.
	disk *slowDisk
}

func startSickCluster(b *testing.B) *sickCluster {
	c := &sickCluster{links: &linkRelay{tb: b}, disk: &slowDisk{tb: b}}
	var fes []*frontend
	var seeds []string
	for i := range 3 {
		base := b.TempDir()
		f := newFrontend(b, base)
		be := newBackend(b, base, fmt.Sprint("be", i+1), filepath.Join(base, "storage"), f.rpc)
		fes = append(fes, &frontend{process: f.fe, mysql: f.mysql})
		seeds = append(seeds, fmt.Sprint(relayHost, ":", f.rpc))
		c.nodes, c.bes = append(c.nodes, f.fe, be.process), append(c.bes, be.process)
	}
	c.bes[0].spawn = c.disk.spawn
	for _, p := range c.nodes {
		c.links.add(p)
		p.args = append(p.args, "--set", "frontends="+strings.Join(seeds, ","))
		p.launch()
	}
	for _, p := range c.nodes {
		p.waitReady()
	}
	c.leader = leader(b, fes, nil)
	c.follower = fes[(slices.Index(fes, c.leader)+1)%len(fes)]
	return c
}

// timedWriter inserts single rows into one table.
type timedWriter struct {
	*session
	table, mode string
	// before and after are the times of the INSERTs that succeeded.
	before, after []time.Duration
	pause         time.Duration
	failures      []error
}

func (c *sickCluster) writers(b *testing.B) (all []*timedWriter) {
	admin := connect(b, c.follower.address())
	admin.run("CREATE DATABASE d")
	for i := range sickTables {
		table := fmt.Sprint("d.t", i)
		admin.run("CREATE TABLE " + table + ` (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "auto")`)
		for _, mode := range []string{"off_mode", "sync_mode", "async_mode"} {
			w := &timedWriter{session: connect(b, c.follower.address()), table: table, mode: mode}
			w.run("SET group_commit = " + mode)
			all = append(all, w)
		}
	}
	return all
}

func (w *timedWriter) write(ctx context.Context, faultAt time.Time) {
	var tryingSince time.Time
	for retry.Sleep(ctx, rand.N(time.Second)) { // a light load, so that the times are not those of a queue
		began := time.Now()
		if tryingSince.IsZero() {
			tryingSince = began
		}
		_, err := w.conn.ExecContext(ctx, "INSERT INTO "+w.table+" VALUES (1)")
		if time.Now().After(faultAt) {
			w.pause = max(w.pause, time.Since(tryingSince))
		}
		switch afterGrace := began.Sub(faultAt) >= sickGrace; {
		case err != nil:
			if afterGrace && ctx.Err() == nil {
				w.failures = append(w.failures, err)
			}
			continue
		case afterGrace:
			w.after = append(w.after, time.Since(began))
		case began.Before(faultAt):
			w.before = append(w.before, time.Since(began))
		}
		tryingSince = time.Time{}
	}
}

// medianMs is infinite if no INSERT succeeded.
func medianMs(times []time.Duration) float64 {
	if len(times) == 0 {
		return math.Inf(1)
	}
	slices.Sort(times)
	return times[len(times)/2].Seconds() * 1000
}

func (w *timedWriter) slowdown() float64 { return medianMs(w.after) / medianMs(w.before) }

func reportWriters(b *testing.B, writers []*timedWriter) {
	var pause time.Duration
	var failures []error
	for _, w := range writers {
		pause, failures = max(pause, w.pause), append(failures, w.failures...)
		if testing.Verbose() {
			b.Logf("%-5s %-10s %6.1f ms before, %6.1f ms after, longest wait %s", w.table, w.mode, medianMs(w.before), medianMs(w.after), w.pause.Round(time.Millisecond))
		}
	}
	if len(failures) > 0 {
		b.Logf("an INSERT after the grace: %v", failures[0])
	}
	worst := slices.MaxFunc(writers, func(a, b *timedWriter) int { return cmp.Compare(a.slowdown(), b.slowdown()) })
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(medianMs(worst.before), "ms-before")
	b.ReportMetric(medianMs(worst.after), "ms-after")
	b.ReportMetric(worst.slowdown(), "slowdown")
	b.ReportMetric(pause.Seconds(), "s-longest-wait")
	b.ReportMetric(float64(len(failures)), "failed")
}
