package main

import (
	"fmt"
	"math/rand/v2"

	"github.com/klauspost/compress/s2"
	"github.com/prometheus/prometheus/prompb"
)

const (
	scrapeEvery = 15 // seconds
	// writeBatch is Prometheus' default for the samples of a request.
	writeBatch = 2000
	// Each target has cpuSeries of one metric, and otherSeries of as many others.
	cpuSeries   = 100
	otherSeries = 70
)

var cpuModes = []string{"idle", "user", "system", "iowait", "softirq", "irq", "nice", "steal", "guest", "guest_nice"}

// scrapes yields the bodies of remote writes for targets like node_exporter. Half of the series never change, and one scrape in ten is a little late.
func scrapes(yield func([]byte) bool) {
	rng, totals := rand.New(rand.NewPCG(5, 0)), make([][cpuSeries + otherSeries]int, scrapeTargets)
	var request prompb.WriteRequest
	for n := range scrapeCount * scrapeTargets {
		target := n % scrapeTargets
		ms := int64(firstReport+n/scrapeTargets*scrapeEvery)*1000 + int64(target*scrapeEvery*1000/scrapeTargets+rng.IntN(10)/9*rng.IntN(8))
		for i := range totals[target] {
			labels, v := nextSample(rng, target, i, &totals[target][i])
			request.Timeseries = append(request.Timeseries, prompb.TimeSeries{Labels: labels, Samples: []prompb.Sample{{Value: v, Timestamp: ms}}})
			if last := n == scrapeCount*scrapeTargets-1 && i == len(totals[target])-1; len(request.Timeseries) < writeBatch && !last {
				continue
			}
			message, _ := request.Marshal() // has no error
			if !yield(s2.EncodeSnappy(nil, message)) {
				return
			}
			request.Timeseries = request.Timeseries[:0]
		}
	}
}

// nextSample advances series i of a target: a count of CPU seconds, a counter of bytes, a gauge or a constant.
func nextSample(rng *rand.Rand, target, i int, total *int) ([]prompb.Label, float64) {
	instance, job := prompb.Label{Name: "instance", Value: fmt.Sprintf("node-%d:9100", target)}, prompb.Label{Name: "job", Value: "node"}
	if mode := i % len(cpuModes); i < cpuSeries {
		*total += rng.IntN(max(1, 1024>>(2*mode)))
		return []prompb.Label{
			{Name: "__name__", Value: "node_cpu_seconds_total"}, {Name: "cpu", Value: fmt.Sprint(i / len(cpuModes))}, instance, job, {Name: "mode", Value: cpuModes[mode]},
		}, float64(*total) / 100
	}
	switch i % 4 {
	case 0:
		*total += 4096 * (rng.IntN(201) - 100)
	case 1:
		*total += rng.IntN(100_000)
	}
	return []prompb.Label{{Name: "__name__", Value: fmt.Sprintf("node_stat_%d_bytes", i-cpuSeries)}, instance, job}, float64(i<<24 + *total)
}
