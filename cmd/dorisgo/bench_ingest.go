package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dorisgo/bench"
)

// sweepFlags are those of `bench ingest`.
type sweepFlags struct {
	benchFlags
	sweep                      bench.Sweep
	connections, rows, columns []int
	modes, protocols           []string
	intervalMs                 int
	visibleWait                time.Duration
	standalone, cluster        bool
	output                     string
}

// benchIngestCommand keeps scripts for release 0.1.0 working. It is hidden because insert and
// stream-load measure the same.
func benchIngestCommand() *cobra.Command {
	f := sweepFlags{benchFlags: benchFlags{ours: bench.Target{Name: "dorisgo", Doris: true}}}
	c := &cobra.Command{
		Use: "ingest", Short: "Measure INSERTs and Stream Loads, with the flags and outputs of release 0.1.0", Args: cobra.NoArgs, Hidden: true,
		Example: "  dorisgo bench ingest --standalone",
		RunE:    func(cmd *cobra.Command, _ []string) error { return f.measure(cmd) },
	}
	p := c.Flags()
	p.StringVar(&f.ours.Login.Addr, "addr", "", "MySQL host:port of a running cluster")
	p.StringVar(&f.ours.HTTP, "http", "", "its HTTP host:port, of a frontend or backend")
	p.StringVar(&f.ours.Login.User, "user", "root", "its user; the password is the environment variable DORISGO_PASSWORD")
	p.IntSliceVar(&f.ours.PIDs, "server-pid", nil, "its processes, if they run here, for their CPU time")
	p.BoolVar(&f.standalone, "standalone", false, "start a standalone in a temporary directory")
	p.BoolVar(&f.cluster, "cluster", false, "start a frontend and --backends backends in a temporary directory")
	p.IntVar(&f.backends, "backends", 1, "backends that --cluster starts")
	p.StringArrayVar(&f.sets, "set", nil, "key=value for --standalone, fe:key=value or be:key=value for --cluster; may be repeated")
	p.IntSliceVar(&f.connections, "connections", []int{1, 30, 100, 500}, "numbers of connections")
	p.IntSliceVar(&f.rows, "rows-per-insert", []int{1}, "numbers of rows in an INSERT or load")
	p.IntSliceVar(&f.columns, "table-columns", []int{3}, "tables, by their numbers of columns: 3, 5, 16")
	p.StringSliceVar(&f.modes, "mode", []string{bench.Async}, "modes of group commit: async, sync, off")
	p.StringSliceVar(&f.protocols, "protocol", []string{"text"}, "protocols: text, prepared, stream-load")
	p.IntVar(&f.intervalMs, "interval-ms", 0, "group_commit_interval_ms of the tables; 0 leaves the default")
	p.DurationVar(&f.Duration, "duration", 5*time.Second, "how long each case sends requests")
	p.DurationVar(&f.Warmup, "warmup", time.Second, "unmeasured time before that")
	p.DurationVar(&f.sweep.Pause, "pause", 0, "time between measurements")
	p.DurationVar(&f.visibleWait, "visible-wait", time.Minute, "how long beyond the interval rows may take to become visible")
	p.Int64Var(&f.sweep.MaxStatements, "max-statements", 100_000_000, "most statements of one measurement")
	f.addCompare(c)
	f.addCommon(c)
	p.StringVarP(&f.output, "output", "o", "text", "json, markdown, text")
	return c
}

func (f *sweepFlags) plan() error {
	err := errors.Join(
		among("output", []string{f.output}, "json", "markdown", "text"),
		among("mode", f.modes, bench.Async, bench.Sync, bench.Off),
		among("protocol", f.protocols, slices.Sorted(maps.Keys(bench.SweepProtocols))...),
		atLeast(1, "connections", f.connections...), atLeast(1, "rows-per-insert", f.rows...), atLeast(1, "rounds", f.Rounds),
		atLeast(1, "backends", f.backends), atLeast(1, "replicas", f.Replicas), atLeast(0, "interval-ms", f.intervalMs))
	switch running := f.ours.Login.Addr != ""; {
	case err != nil:
		return err
	case !running && !f.standalone && !f.cluster:
		return errors.New("nothing to measure: give --addr, --standalone or --cluster")
	case running && f.ours.HTTP == "" && slices.Contains(f.protocols, "stream-load"):
		return errors.New("--protocol stream-load needs --http")
	case f.Duration <= 0 || f.Warmup < 0 || f.sweep.MaxStatements < 1:
		return errors.New("--duration and --max-statements must be positive, --warmup not negative")
	}
	interval := time.Duration(f.intervalMs) * time.Millisecond
	var cases []bench.Ingest
	for _, n := range f.columns {
		table, err := bench.TableByColumns(n)
		if err != nil {
			return fmt.Errorf("--table-columns: %w", err)
		}
		cases = append(cases, bench.Ingest{Table: table, Interval: interval})
	}
	cases = vary(cases, f.modes, func(c *bench.Ingest, v string) { c.Mode = v })
	cases = vary(cases, f.protocols, func(c *bench.Ingest, v string) { c.Format = bench.SweepProtocols[v] })
	cases = vary(cases, f.rows, func(c *bench.Ingest, n int) { c.Rows = n })
	f.sweep.Cases = vary(cases, f.connections, func(c *bench.Ingest, n int) { c.Connections = n })
	// The timeout also bounds the wait for an answer, which in sync mode takes the interval.
	f.Timeout = cmp.Or(interval, 10*time.Second) + max(f.visibleWait, 5*time.Second)
	f.Database, f.Buckets = benchDatabase, max(1, f.Buckets)
	return nil
}

func (f *sweepFlags) measure(cmd *cobra.Command) (err error) {
	if err := f.plan(); err != nil {
		return usageError{err}
	}
	var targets []bench.Target
	if f.ours.Login.Addr != "" {
		f.ours.Login.Password = envPassword()
		targets = append(targets, f.ours)
	}
	servers, err := f.startAll(cmd.Context())
	for _, s := range servers {
		defer func() { err = errors.Join(err, s.Stop()) }()
		s.Target.Name = s.Kind
		targets = append(targets, s.Target)
	}
	if err != nil {
		return err
	}
	if f.theirs.Login.Addr != "" {
		f.theirs.Login.Password, f.sweep.Other = os.Getenv("COMPARE_PASSWORD"), f.theirs.Name
		targets = append(targets, f.theirs)
	}
	o := f.options(cmd.ErrOrStderr())
	err = f.sweep.Run(cmd.Context(), targets, o)
	o.Progress("", false)
	return errors.Join(err, f.sweep.Write(cmd.OutOrStdout(), f.output), f.sweep.Err())
}

// startAll starts the servers that are asked for. An error comes with those that run.
func (f *sweepFlags) startAll(ctx context.Context) (servers []*bench.Server, err error) {
	var ofStandalone, ofCluster []string
	for _, s := range f.sets {
		if strings.HasPrefix(s, "fe:") || strings.HasPrefix(s, "be:") {
			ofCluster = append(ofCluster, s)
		} else {
			ofStandalone = append(ofStandalone, "be:"+s) // a standalone takes the keys of both roles
		}
	}
	start := func(backends int, sets []string) {
		var s *bench.Server
		if s, err = startBinary(ctx, "", 1, backends, sets); err == nil {
			servers = append(servers, s)
		}
	}
	if f.standalone {
		start(0, ofStandalone)
	}
	if f.cluster && err == nil {
		start(f.backends, ofCluster)
	}
	return servers, err
}
