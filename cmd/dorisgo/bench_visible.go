package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"dorisgo/bench"
)

// parseIntervals reads the values of --interval-ms.
func parseIntervals(values []string) (intervals []time.Duration, err error) {
	for _, v := range values {
		ms, err := strconv.ParseInt(v, 10, 32)
		switch {
		case v == "auto":
			intervals = append(intervals, bench.AutoInterval)
		case err != nil || ms < 1:
			return nil, fmt.Errorf("--interval-ms %s: give auto, or a number that is at least 1", v)
		default:
			intervals = append(intervals, time.Duration(ms)*time.Millisecond)
		}
	}
	return intervals, nil
}

func benchVisibleCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "visible", Short: "Measure the time until async rows are visible, and how many versions they create", Args: cobra.NoArgs,
		Example: `  dorisgo bench visible
  dorisgo bench visible --pace steady --rate 20000 --interval-ms auto,100 --backends 3 --replicas 3`,
	}
	p := c.Flags()
	all := []string{bench.Idle, bench.Steady, bench.Bursts}
	paces := p.StringSlice("pace", all, "idle: 7 rows a second; steady: --rate; bursts: --rate for 100 ms in every 500")
	values := p.StringSlice("interval-ms", []string{"auto", "10", "100", "1000"}, "values of group_commit_interval_ms")
	rate := p.Int("rate", 5000, "one-row INSERTs a second")
	connections := p.Int("connections", 32, "number of connections")
	return timed(benchmark(c, func([]string) (benchPlan, error) {
		plan := benchPlan{title: "From sending a row until it is visible", unit: "versions"}
		intervals, err := parseIntervals(*values)
		for _, pace := range *paces {
			for _, interval := range intervals {
				plan.cases = append(plan.cases, bench.Visible{Pace: pace, Rate: *rate, Interval: interval, Connections: *connections})
			}
		}
		return plan, errors.Join(err, among("pace", *paces, all...), atLeast(1, "rate", *rate), atLeast(1, "connections", *connections))
	}))
}

func benchReadOwnWritesCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "read-own-writes", Short: "Measure a SELECT of the row that its session has just inserted in async mode", Args: cobra.NoArgs,
		Example: `  dorisgo bench read-own-writes
  dorisgo bench read-own-writes --read key --connections 1,500 --pause 50ms`,
	}
	p := c.Flags()
	reads := p.StringSlice("read", []string{"key", "query"}, "key: in a UNIQUE KEY table with a row store; query: in a DUPLICATE KEY table")
	connections := p.IntSlice("connections", []int{1, 32}, "numbers of connections")
	pauses := p.DurationSlice("pause", []time.Duration{0}, "pauses after each SELECT")
	return timed(benchmark(c, func([]string) (benchPlan, error) {
		plan := benchPlan{title: "A read after a write", unit: "reads"}
		for _, read := range *reads {
			for _, n := range *connections {
				for _, pause := range *pauses {
					plan.cases = append(plan.cases, bench.ReadOwnWrites{ByKey: read == "key", Connections: n, Pause: pause})
				}
			}
		}
		err := errors.Join(among("read", *reads, "key", "query"), atLeast(1, "connections", *connections...))
		if slices.ContainsFunc(*pauses, func(d time.Duration) bool { return d < 0 }) {
			err = errors.Join(err, errors.New("--pause must not be negative"))
		}
		return plan, err
	}))
}
