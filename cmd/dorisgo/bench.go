package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dorisgo/bench"
	"dorisgo/cmd/dorisgo/output"
)

// benchCommand is `dorisgo bench`.
func benchCommand() *cobra.Command {
	c := &cobra.Command{Use: "bench", Short: "Repeat published benchmarks"}
	c.AddCommand(benchPeersCommand(), benchStreamLoadCommand(), benchInsertCommand(), benchKVCommand(), benchOLTPCommand(), benchVisibleCommand(), benchReadOwnWritesCommand(), benchRowsCommand())
	return c
}

const benchDatabase = "dorisgo_bench"

// benchFlags are what all benchmarks have in common.
type benchFlags struct {
	bench.Options
	ours, theirs        bench.Target
	frontends, backends int
	sets                []string
	dir, profile        string
	quiet               bool
	// mariaDB starts one as theirs.
	mariaDB bool
}

// benchPlan is what a benchmark makes of its own flags.
type benchPlan struct {
	title, unit string
	cases       []bench.Case
	// sets configure a server that is started, as --set does.
	sets []string
}

// benchmark gives a command the common flags, and has it run what plan returns.
func benchmark(c *cobra.Command, plan func(args []string) (benchPlan, error)) (*cobra.Command, *benchFlags) {
	f := &benchFlags{ours: bench.Target{Name: "dorisgo", Doris: true}}
	p := c.Flags()
	p.SortFlags = false
	p.StringVar(&f.ours.Login.Addr, "addr", "", "MySQL host:port of a running cluster; without it a server is started in a temporary directory")
	p.StringVar(&f.ours.HTTP, "http", "", "its HTTP host:port, of a frontend or backend (default: port 8030 at --addr)")
	p.StringVar(&f.ours.Login.User, "user", "root", "its user; the password is the environment variable DORISGO_PASSWORD")
	p.IntSliceVar(&f.ours.PIDs, "server-pid", nil, "its processes, if they run here, for the rate per core")
	p.StringSliceVar(&f.ours.Metrics, "server-metrics", nil, "the HTTP host:port of each of its processes, for files, bytes on disk and allocations")
	p.StringVar(&f.Database, "database", benchDatabase, "database for the tables")
	p.BoolVar(&f.mariaDB, "compare-mariadb", false, "start the installed MariaDB in a temporary directory, and measure it as --compare-mysql does")
	p.StringVar(&f.theirs.Login.Addr, "compare-mysql", "", "host:port or Unix socket of a MySQL server to measure in alternation; it gets Stream Loads as INSERTs")
	p.StringVar(&f.theirs.Login.User, "compare-user", "root", "its user; the password is the environment variable COMPARE_PASSWORD")
	p.StringVar(&f.theirs.Name, "compare-name", "MySQL", "its name in the report")
	p.IntSliceVar(&f.theirs.PIDs, "compare-pid", nil, "its processes, if they run here")
	f.addCommon(c)
	return output.Result(c, func(cmd *cobra.Command, args []string) (any, error) {
		plan, err := plan(args)
		if err = errors.Join(err, f.check(cmd)); err != nil {
			return nil, usageError{err}
		}
		if err := os.MkdirAll(f.dir, 0o755); err != nil {
			return nil, err
		}
		results, err := f.run(cmd.Context(), plan, cmd.ErrOrStderr())
		if len(results) == 0 {
			return nil, err
		}
		rep := &bench.Report{Title: plan.title, Unit: plan.unit, Results: results}
		return rep, errors.Join(err, rep.Err(), rep.Save(f.dir))
	}), f
}

// addCommon adds the flags that all benchmarks have.
func (f *benchFlags) addCommon(c *cobra.Command) {
	p := c.Flags()
	p.IntVar(&f.backends, "backends", 0, "start a frontend and so many backends instead of a standalone")
	p.IntVar(&f.frontends, "frontends", 1, "with --backends: so many frontends, of which clients use the first")
	p.StringArrayVar(&f.sets, "set", nil, "fe:key=value or be:key=value for the started server, mariadb:option=value for MariaDB; may be repeated")
	p.DurationVar(&f.Timeout, "timeout", 5*time.Minute, "how long to wait for an answer, and for rows to become visible")
	p.DurationVar(&f.IdleWait, "idle-wait", 5*time.Minute, "how long at most the server's CPU time counts on after a case, until flush and compaction are idle")
	p.DurationVar(&f.WatchEvery, "watch", 0, "print rate, memory and files at this interval, on standard error")
	p.StringVar(&f.dir, "result-dir", ".", "where to write result.csv")
	p.IntVar(&f.Buckets, "buckets", 1, "buckets of the tables")
	p.IntVar(&f.Replicas, "replicas", 1, "replication_num of the tables")
	p.IntVar(&f.Rounds, "rounds", 1, "how often to measure everything; the table shows the median")
	p.Uint64Var(&f.Seed, "seed", 1, "seed of rows and keys")
	p.StringVar(&f.profile, "profile", "", "file for a CPU profile of the node at --http during the last measurement; needs enable_pprof")
	p.BoolVarP(&f.quiet, "quiet", "q", false, "show no progress")
}

// timed adds the flags of a benchmark whose cases run for a fixed time.
func timed(c *cobra.Command, f *benchFlags) *cobra.Command {
	c.Flags().DurationVar(&f.Duration, "duration", 5*time.Second, "how long each case sends requests")
	c.Flags().DurationVar(&f.Warmup, "warmup", time.Second, "unmeasured time before that")
	return c
}

func (f *benchFlags) check(cmd *cobra.Command) error {
	given, running := cmd.Flags().Changed, f.ours.Login.Addr != ""
	setsOurs := false
	for _, s := range f.sets {
		switch role, _, _ := strings.Cut(s, ":"); {
		case role == "mariadb" && cmd.Flags().Lookup("compare-mariadb") != nil && !f.mariaDB:
			return fmt.Errorf("--set %s needs --compare-mariadb", s)
		case role == s || role != "fe" && role != "be" && role != "mariadb":
			return fmt.Errorf("--set %s: put fe: or be: before the key", s)
		case role != "mariadb":
			setsOurs = true
		}
	}
	switch {
	case running && (given("backends") || setsOurs):
		return errors.New("--backends and --set are for a server that is started here, not for one at --addr")
	case given("frontends") && (f.backends == 0 || f.frontends < 1 || f.frontends > 5):
		return errors.New("--frontends takes 1 to 5, and needs --backends")
	case !running && (given("http") || given("user") || given("server-pid")):
		return errors.New("--http, --user and --server-pid need --addr")
	case !running && given("server-metrics"):
		return errors.New("--server-metrics needs --addr")
	case f.mariaDB && given("compare-mysql"):
		return errors.New("give --compare-mariadb or --compare-mysql, not both")
	case f.IdleWait < 0 || f.WatchEvery < 0:
		return errors.New("--idle-wait and --watch must not be negative")
	case given("duration") && f.Duration <= 0 || f.Timeout <= 0 || f.Warmup < 0 || f.backends < 0:
		return errors.New("--duration and --timeout must be positive, --warmup and --backends not negative")
	case f.theirs.Name == f.ours.Name:
		return errors.New("--compare-name must differ from " + f.ours.Name)
	}
	return errors.Join(atLeast(1, "rounds", f.Rounds), atLeast(1, "buckets", f.Buckets), atLeast(1, "replicas", f.Replicas))
}

func (f *benchFlags) run(ctx context.Context, plan benchPlan, log io.Writer) (_ []*bench.Result, err error) {
	ours, theirs := f.ours, f.theirs
	ours.Login.Password, theirs.Login.Password = envPassword(), os.Getenv("COMPARE_PASSWORD")
	if ours.Login.Addr == "" {
		var s *bench.Server
		if s, err = startBinary(ctx, "", f.frontends, f.backends, append(plan.sets, f.sets...)); err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, s.Stop()) }()
		ours = s.Target
	}
	host, _, err := net.SplitHostPort(ours.Login.Addr)
	if err != nil {
		return nil, usageError{fmt.Errorf("--addr: %w", err)}
	}
	ours.HTTP = cmp.Or(ours.HTTP, net.JoinHostPort(host, "8030"))
	if f.mariaDB {
		var s *bench.Server
		if s, err = startMariaDB(ctx, f.sets); err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, s.Stop()) }()
		theirs = s.Target
	}
	targets := []bench.Target{ours}
	if theirs.Login.Addr != "" {
		targets = append(targets, theirs)
	}
	o := f.options(log)
	defer o.Progress("", false)
	return bench.Run(ctx, targets, plan.cases, o)
}

// options are those of the flags, with the profile and the progress that they ask for.
func (f *benchFlags) options(log io.Writer) bench.Options {
	o := f.Options
	if f.profile != "" {
		o.Profile = func(ctx context.Context, t bench.Target, d time.Duration) {
			if err := t.SaveProfile(ctx, f.profile, d); err != nil {
				fmt.Fprintln(log, "no profile:", err)
			}
		}
	}
	if o.Progress = progressLine(log); f.quiet {
		o.Progress = progressLine(io.Discard)
	}
	o.Watch = func(line string) {
		o.Progress("", false)
		fmt.Fprintln(log, line)
	}
	return o
}

// startBinary starts a cluster, or without backends a standalone, of this build unless binary names another.
func startBinary(ctx context.Context, binary string, frontends, backends int, sets []string) (_ *bench.Server, err error) {
	if binary == "" {
		if binary, err = os.Executable(); err != nil {
			return nil, err
		}
	}
	return bench.StartOurs(ctx, binary, frontends, backends, sets)
}

func startMariaDB(ctx context.Context, sets []string) (*bench.Server, error) {
	program, err := bench.MariaDB.Find("")
	if err != nil {
		return nil, fmt.Errorf("%w: install MariaDB's server", err)
	}
	return bench.MariaDB.Contender(program, sets).Start(ctx)
}

// progressLine keeps one line of a terminal up to date. A log gets only what is done.
func progressLine(w io.Writer) func(line string, done bool) {
	if onTerminal(w) {
		// Wrapping is off meanwhile: a wrapped line could not be erased.
		return func(line string, _ bool) { fmt.Fprint(unguarded(w), "\r\x1b[K\x1b[?7l", line, "\x1b[?7h") }
	}
	return func(line string, done bool) {
		if done {
			fmt.Fprintln(w, line)
		}
	}
}

func benchRowsCommand() *cobra.Command {
	var format *output.Format
	var columns, rows int
	var seed uint64
	c := &cobra.Command{
		Use: "rows", Short: "Print the rows that bench sends, as CSV with commas or as JSON lines", Args: cobra.NoArgs,
		Example: "  dorisgo bench rows --rows 1000000 > rows.csv",
		RunE: func(cmd *cobra.Command, _ []string) error {
			t, err := bench.TableByColumns(columns)
			if err != nil {
				return usageError{fmt.Errorf("--table-columns: %w", err)}
			}
			w := bufio.NewWriter(cmd.OutOrStdout())
			write := (*bench.Generator).WriteCSV
			if format.String() == "json" {
				write = (*bench.Generator).WriteJSON
			}
			return errors.Join(write(bench.NewGenerator(t, seed), w, rows), w.Flush())
		},
	}
	format = output.OneOf(c, "csv", "json")
	c.Flags().IntVar(&columns, "table-columns", 3, "3, 5 or 16")
	c.Flags().IntVar(&rows, "rows", 1000, "number of rows")
	c.Flags().Uint64Var(&seed, "seed", 1, "seed of the rows")
	return c
}
