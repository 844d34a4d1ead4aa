// Command peers measures dorisgo beside today's releases of other servers, and prints the first
// tables of docs/benchmarks.md. It runs at the top of the repository, by `make bench-peers`.
//
// Package bench has the client, the cases and the checks. This program adds pinned versions, and the
// peers that the server's binary need not know.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"dorisgo/bench"
)

var (
	binaryPath = flag.String("dorisgo", "bin/dorisgo", "the build to measure")
	duration   = flag.Duration("duration", 30*time.Second, "how long each measurement sends requests")
	only       = flag.String("only", "", "regular expression for the measurements to make")
	list       = flag.Bool("list", false, "print the names of those measurements, and make none")
	resultDir  = flag.String("result-dir", "bin/peers", "where to write result.csv")
	hosts      = flag.Int("hosts", 4000, "how many hosts report to the table of the dashboards")
	hours      = flag.Int("hours", 12, "how many hours of their reports it has")
	logLines   = flag.Int("lines", 3_000_000, "how many lines of logs are searched")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	wanted, err := regexp.Compile(*only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	todo := slices.DeleteFunc(cells(tables), func(c cell) bool { return !wanted.MatchString(c.String()) })
	var names []string
	for _, c := range todo {
		names = append(names, c.String())
	}
	comparisons := []*comparison{compareDashboards(), compareLogs(), compareMetrics(), compareHistories(), compareTotals(), compareNested()}
	for _, c := range comparisons {
		c.trials = slices.DeleteFunc(c.trials, func(t trial) bool { return !wanted.MatchString(c.nameOf(t)) })
		for _, t := range c.trials {
			names = append(names, c.nameOf(t))
		}
	}
	switch {
	case len(names) == 0:
		return fmt.Errorf("-only %s matches nothing: -list prints the names", *only)
	case *duration <= 0:
		return errors.New("-duration must be positive")
	case *hosts < 8 || *hours < 1 || *logLines < 1000 || *logLines > 1e9:
		return errors.New("-hosts must be at least 8, -hours at least 1, and -lines between a thousand and a billion")
	case *list:
		fmt.Println(strings.Join(names, "\n"))
		return nil
	}
	var failures error
	if len(todo) > 0 {
		if err := os.MkdirAll(*resultDir, 0o755); err != nil {
			return err
		}
		report, err := compare(ctx, tables, todo, os.Stdout, os.Stderr)
		failures = errors.Join(err, report.Err(), report.Save(*resultDir))
	}
	for _, c := range comparisons {
		failures = errors.Join(failures, c.run(ctx, os.Stdout, os.Stderr))
	}
	return cmp.Or(failures, ctx.Err())
}

// compare prints what it has measured, also if ctx ends early. A server that cannot be installed is
// an error, but the others still run.
func compare(ctx context.Context, tables []table, todo []cell, out, log io.Writer) (_ *bench.Report, failures error) {
	contenders := map[*server]*bench.Contender{}
	for _, c := range todo { // before any clock runs
		if _, tried := contenders[c.server]; tried {
			continue
		}
		who, err := c.server.install(ctx)
		who.Name = c.server.title("")
		if contenders[c.server] = &who; err != nil {
			contenders[c.server], failures = nil, errors.Join(failures, fmt.Errorf("%s was not measured: %w", who.Name, err))
		}
	}
	report, results := &bench.Report{Title: "dorisgo and its peers", Unit: "rows"}, map[cell]*bench.Result{}
	start := time.Now()
	for i, c := range todo {
		if contenders[c.server] == nil {
			continue
		}
		step := fmt.Sprintf("[%d/%d, %s]", i+1, len(todo), time.Since(start).Round(time.Second))
		r, err := contenders[c.server].Measure(ctx, step, c.workload(), options(c.server, log))
		if ctx.Err() != nil {
			break
		}
		results[c], report.Results, failures = r, append(report.Results, r), errors.Join(failures, err)
	}
	for _, t := range tables {
		fmt.Fprint(out, t.markdown(results))
	}
	report.WriteText(log)
	return report, errors.Join(failures, ctx.Err())
}

func options(s *server, log io.Writer) bench.Options {
	o := bench.Options{
		Database: "bench", Buckets: 1, Replicas: 1, Seed: 1, Timeout: 5 * time.Minute,
		Duration: *duration, Warmup: min(*duration*3, max(time.Second, s.warmup)), IdleWait: *duration,
		Progress: func(line string, done bool) {
			if done {
				fmt.Fprintln(log, line)
			}
		},
	}
	if s == clusterSync || s == clusterOff {
		o.Replicas = 3
	}
	return o
}
