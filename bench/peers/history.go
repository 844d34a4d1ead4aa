package main

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/klauspost/compress/s2"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/prompb"

	"dorisgo/internal/retry"
)

// The history has a sample a minute, and ends at firstReport. Times are in seconds.
const (
	historyDays = 365
	// recentDays have the buckets and the pods too.
	recentDays = 30
	podLife    = 4 * hour
	graphSteps = 1000
)

// longGraphs have about graphSteps steps.
var longGraphs = []struct {
	title, query string
	days         int
}{
	{"1 series, a year", `temperature`, historyDays - 1},
	{"`rate(…[5m])` of 16 series, 30 days", `rate(requests_total[5m])`, 30},
	{"the same, a year", `rate(requests_total[5m])`, historyDays - 1},
	{"`rate(…[1h])` of 16 series, 30 days", `rate(requests_total[1h])`, 30},
	{"`histogram_quantile` of 192 buckets, 29 days", `histogram_quantile(0.99, sum by (le) (rate(latency_bucket[45m])))`, 29},
	{"`sum(rate(…))` of 17,400 short-lived pods, 29 days", `sum(rate(pod_cpu_total[45m]))`, 29},
}

// history yields the bodies of remote writes in the order of time, each with podLife of samples.
func history(yield func([]byte) bool) {
	rng, totals := rand.New(rand.NewPCG(7, 0)), map[string]int{}
	for start := firstReport - historyDays*day; start < firstReport; start += podLife {
		var request prompb.WriteRequest
		add := func(most int, pairs ...string) {
			set := labels.FromStrings(append([]string{"job", "app", "__name__"}, pairs...)...)
			series, total := prompb.TimeSeries{Labels: prompb.FromLabels(set, nil)}, totals[set.String()]
			for second := start; second < start+podLife; second += 60 {
				total += rng.IntN(most)
				series.Samples = append(series.Samples, prompb.Sample{Value: float64(total), Timestamp: int64(second)*1000 + int64(set.Hash()%59_000)})
			}
			request.Timeseries, totals[set.String()] = append(request.Timeseries, series), total
		}
		add(3, "temperature")
		for i := range 16 {
			add(1000, "requests_total", "handler", fmt.Sprint(i))
		}
		if start >= firstReport-recentDays*day {
			for i := range 16 {
				for bucket, le := range []string{"0.01", "0.025", "0.05", "0.1", "0.25", "0.5", "1", "2.5", "5", "10", "25", "+Inf"} {
					add(50*(bucket+1), "latency_bucket", "handler", fmt.Sprint(i), "le", le)
				}
			}
			for i := range 100 {
				add(60, "pod_cpu_total", "pod", fmt.Sprintf("app-%d-%d", start, i))
			}
		}
		message, _ := request.Marshal() // has no error
		if !yield(s2.EncodeSnappy(nil, message)) {
			return
		}
	}
}

// compareHistories is compareMetrics for graphs of a month and a year.
func compareHistories() *comparison {
	c := &comparison{name: "prometheus history", table: func(done []*dashboard) string {
		return newTimeTable("ms of CPU for a graph of 1,000 steps", done).text
	}}
	for _, s := range metricSources {
		c.trials = append(c.trials, trial{&s.source, s.measureHistory})
	}
	return c
}

func (s *metricSource) measureHistory(ctx context.Context, c *connection, d *dashboard) error {
	if err := s.write(ctx, c, history); err != nil {
		return err
	}
	retry.Sleep(ctx, mergeTime())
	c.source = &source{ask: askRange}
	for i, g := range longGraphs {
		rng := rand.New(rand.NewPCG(8, 0))
		asked, before := 0, c.server.CPU()
		if err := d.add(ctx, c, g.title, func() string {
			asked++
			end := firstReport - 60*rng.IntN(60)
			return s.rangePath(g.query, end-g.days*day, end, g.days*day/graphSteps)
		}); err != nil {
			return err
		}
		d.times[i] = (c.server.CPU() - before).Seconds() * 1000 / float64(asked)
	}
	if s.ownRate {
		d.answers = nil
	}
	return nil
}
