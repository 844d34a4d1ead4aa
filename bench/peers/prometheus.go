package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"dorisgo/bench"
	"dorisgo/internal/retry"
)

// The size of the measurement. Prometheus writes a block of so many scrapes.
const (
	scrapeTargets = 100
	scrapeCount   = 2 * hour / scrapeEvery
	sampleCount   = scrapeTargets * (cpuSeries + otherSeries) * scrapeCount
)

// metricSource is a server that takes remote write and answers PromQL below prefix.
type metricSource struct {
	source
	prefix string
	// flush is the path that makes a peer write its samples to files.
	flush string
	// ownRate says that rate() has another definition than in Prometheus, so that those answers cannot be compared.
	ownRate bool
}

var metricSources = []*metricSource{{
	source: source{name: "dorisgo", install: ours(0), ask: askOurs, size: []string{"SHOW TABLETS FROM bench.samples", "SHOW TABLETS FROM bench.series"}, sizeAt: sources[0].sizeAt},
	prefix: "/prometheus/bench",
}, {
	source: source{name: "Prometheus 3.16", files: "data/snapshots", install: added(
		startWith("bin/prometheus", "--web.listen-address=", "--storage.tsdb.path=", "--config.file="+os.DevNull, "--web.enable-remote-write-receiver", "--web.enable-admin-api",
			// Blocks of a week stand for those that compactions would have made of the history.
			"--storage.tsdb.retention.time=2y", "--storage.tsdb.min-block-duration=162h"),
		"go", "github.com/prometheus/prometheus/cmd/prometheus@v0.316.0", "-tags", "remove_all_sd,netgo,osusergo,grpcnotrace")},
	flush: "/api/v1/admin/tsdb/snapshot",
}, {
	source: source{name: "VictoriaMetrics 1.79", files: "data", install: added(
		startWith("usr/bin/victoria-metrics", "-httpListenAddr=", "-storageDataPath=", "-retentionPeriod=50y", "-search.disableCache"), "deb", "victoria-metrics=1.79*")},
	flush: "/internal/force_flush", ownRate: true,
}}

// startWith starts a program, given its flags for the address and for the data, and further ones.
func startWith(program, address, data string, flags ...string) starter {
	return func(ctx context.Context, s *bench.Server, installed string) error {
		s.HTTP = loopback + s.FreePort(ctx)
		ready := bench.Answers(s.HTTP, "/api/v1/query?query=1", "")
		return s.Serve(ctx, syscall.SIGKILL, ready, filepath.Join(installed, program), append(flags, address+s.HTTP, data+filepath.Join(s.Dir, "data"))...)
	}
}

// graphs take the number of a target. They avoid rate(), for which VictoriaMetrics gives other answers.
var graphs = []struct{ title, query string }{
	{"1 series", `max_over_time(node_stat_0_bytes{instance="node-%d:9100"}[1m])`},
	{"100 series", `max by (mode) (max_over_time(node_cpu_seconds_total{instance="node-%d:9100"}[1m]))`},
	{"10,000 series", `max by (mode) (max_over_time(node_cpu_seconds_total[1m])) + %d`},
}

func compareMetrics() *comparison {
	c := &comparison{name: "prometheus", table: func(done []*dashboard) string {
		t := newTimeTable(figure(sampleCount)+" samples, median ms for a graph of an hour", done)
		t.add("µs of CPU to write a sample", func(d *dashboard) float64 { return d.rowMicros })
		t.add("bytes a sample", func(d *dashboard) float64 { return d.rowBytes })
		return t.text
	}}
	for _, s := range metricSources {
		c.trials = append(c.trials, trial{&s.source, s.measure})
	}
	return c
}

func (s *metricSource) measure(ctx context.Context, c *connection, d *dashboard) error {
	if err := s.load(ctx, c, d); err != nil {
		return err
	}
	c.source = &source{ask: askRange}
	for i, g := range graphs {
		rng := rand.New(rand.NewPCG(6, uint64(i)))
		if err := d.add(ctx, c, g.title, func() string {
			start := firstReport + 60*(2+rng.IntN(55))
			return s.rangePath(fmt.Sprintf(g.query, rng.IntN(scrapeTargets)), start, start+hour, scrapeEvery)
		}); err != nil {
			return err
		}
	}
	return nil
}

// rangePath asks for a graph. Its times are in seconds.
func (s *metricSource) rangePath(query string, start, end, step int) string {
	return fmt.Sprintf("%s/api/v1/query_range?start=%d&end=%d&step=%d&query=%s", s.prefix, start, end, step, url.QueryEscape(query))
}

// write sends remote writes. Those and all later requests go to dorisgo's frontend.
func (s *metricSource) write(ctx context.Context, c *connection, bodies iter.Seq[[]byte]) error {
	c.server.HTTP = cmp.Or(c.server.Frontend, c.server.HTTP)
	for body := range bodies {
		if _, _, err := c.request(ctx, http.MethodPost, s.prefix+"/api/v1/write", bytes.NewReader(body)); err != nil {
			return err
		}
	}
	return nil
}

// mergeTime is how long a server is left alone after the last write.
func mergeTime() time.Duration { return min(max(*duration*2, 5*time.Second), time.Minute) }

// load sends all samples, and counts the server's CPU time until its merges have had a minute.
func (s *metricSource) load(ctx context.Context, c *connection, d *dashboard) error {
	before := c.server.CPU()
	if err := s.write(ctx, c, scrapes); err != nil {
		return err
	}
	if s.flush != "" {
		if _, _, err := c.request(ctx, http.MethodPost, s.flush, nil); err != nil {
			return err
		}
	}
	retry.Sleep(ctx, mergeTime())
	d.rowMicros = float64((c.server.CPU() - before).Microseconds()) / sampleCount
	return c.weigh(ctx, d, sampleCount)
}

// askRange returns the values of each series as a row.
func askRange(ctx context.Context, c *connection, path string) (rows [][]string, _ time.Duration, _ error) {
	text, took, err := c.request(ctx, http.MethodGet, path, nil)
	var answer struct {
		Data struct{ Result []struct{ Values [][2]any } }
	}
	err = errors.Join(err, json.Unmarshal(text, &answer))
	for _, series := range answer.Data.Result {
		var values []string
		for _, point := range series.Values {
			values = append(values, fmt.Sprint(point[1]))
		}
		rows = append(rows, values)
	}
	return rows, took, err
}
