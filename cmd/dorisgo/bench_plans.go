package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"dorisgo/bench"
	"dorisgo/conf"
)

func atLeast(least int, flag string, values ...int) error {
	if len(values) > 0 && slices.Min(values) < least {
		return fmt.Errorf("--%s must be at least %d", flag, least)
	}
	return nil
}

func among(flag string, values []string, choices ...string) error {
	if len(values) == 0 || slices.ContainsFunc(values, func(v string) bool { return !slices.Contains(choices, v) }) {
		return fmt.Errorf("--%s %s: choose from %s", flag, strings.Join(values, ","), strings.Join(choices, ", "))
	}
	return nil
}

// vary makes a copy of each case for each value.
func vary[T any](cases []bench.Ingest, values []T, set func(*bench.Ingest, T)) (all []bench.Ingest) {
	for _, c := range cases {
		for _, v := range values {
			set(&c, v)
			all = append(all, c)
		}
	}
	return all
}

// ingestFlags are what stream-load and insert share. Lists multiply.
type ingestFlags struct {
	modes, formats, models []string
	intervals, keys        []string
	connections, walCopies []int
	rows, bytes, pipelines []int
	columns                int
	tokens                 []bool
}

func addKeys(c *cobra.Command, keys *[]string) {
	c.Flags().StringSliceVar(keys, "keys", []string{"rising"}, "orders of the first column: rising, random")
}

func checkKeys(keys []string) error { return among("keys", keys, "rising", "random") }

func (f *ingestFlags) add(c *cobra.Command) {
	p := c.Flags()
	p.IntSliceVar(&f.connections, "connections", f.connections, "numbers of connections")
	p.StringSliceVar(&f.modes, "mode", f.modes, "modes of group commit: async, sync, off")
	p.StringSliceVar(&f.intervals, "interval-ms", nil, "values of group_commit_interval_ms, or auto (default 10 for sync, 1000 for async)")
	p.BoolSliceVar(&f.tokens, "tokens", []bool{false}, "whether each load has a group_commit_token: false, true")
	p.IntSliceVar(&f.walCopies, "wal-replicas", nil, "values of group_commit_wal_replicas: 1, 2 (default: that of a table with --replicas)")
	addKeys(c, &f.keys)
	p.IntVar(&f.columns, "table-columns", f.columns, "3: (int, varchar, int); 5: a web log like httplogs; 16: like TPC-H's lineitem")
}

func (f *ingestFlags) plan(how string) (benchPlan, error) {
	table, err := bench.TableByColumns(f.columns)
	given, badInterval := parseIntervals(f.intervals)
	err = errors.Join(err, among("mode", f.modes, bench.Async, bench.Sync, bench.Off),
		atLeast(1, "connections", f.connections...), atLeast(1, "wal-replicas", f.walCopies...), badInterval, checkKeys(f.keys))
	if err != nil {
		return benchPlan{}, err
	}
	var cases []bench.Ingest
	for _, mode := range f.modes {
		intervals := given
		if intervals == nil || mode == bench.Off {
			// With Doris' 10 s, a short run would end before its first commit.
			intervals = []time.Duration{map[string]time.Duration{bench.Async: time.Second, bench.Sync: 10 * time.Millisecond}[mode]}
		}
		for _, interval := range intervals {
			cases = append(cases, bench.Ingest{Table: table, Mode: mode, Interval: interval})
		}
	}
	cases = vary(cases, f.formats, func(c *bench.Ingest, v string) { c.Format = bench.Format(v) })
	cases = vary(cases, f.models, func(c *bench.Ingest, v string) { c.Unique = v == "unique" })
	cases = vary(cases, f.keys, func(c *bench.Ingest, v string) { c.RandomKeys = v == "random" })
	cases = vary(cases, f.tokens, func(c *bench.Ingest, v bool) { c.Tokens = v })
	cases = append(
		vary(cases, f.rows, func(c *bench.Ingest, n int) { c.Rows = n }),
		vary(cases, f.bytes, func(c *bench.Ingest, n int) { c.Bytes = n })...)
	cases = vary(cases, f.connections, func(c *bench.Ingest, n int) { c.Connections = n })
	if len(f.pipelines) > 0 {
		cases = vary(cases, f.pipelines, func(c *bench.Ingest, n int) { c.Pipeline = n })
	}
	if len(f.walCopies) > 0 { // last, so that what is compared runs back to back
		cases = vary(cases, f.walCopies, func(c *bench.Ingest, n int) { c.WALReplicas = n })
	}
	plan := benchPlan{title: how + ": " + table.Name, unit: "rows"}
	for _, c := range cases {
		plan.cases = append(plan.cases, c)
	}
	return plan, nil
}

func benchStreamLoadCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "stream-load", Short: "Measure Stream Loads of a web log by size, connections and mode", Args: cobra.NoArgs,
		Example: `  dorisgo bench stream-load
  dorisgo bench stream-load --addr db1:9030 --size 1MB --connections 10 --mode async,off`,
	}
	f := ingestFlags{modes: []string{bench.Async, bench.Sync, bench.Off}, models: []string{"duplicate"}, connections: []int{10, 30}, columns: 5}
	sizes := c.Flags().StringSlice("size", []string{"10KB", "100KB", "500KB", "1MB", "10MB"}, "sizes of a load; it has at least one row")
	c.Flags().StringSliceVar(&f.formats, "format", []string{"json"}, "formats: json, csv")
	f.add(c)
	return timed(benchmark(c, func([]string) (benchPlan, error) {
		for _, s := range *sizes {
			n, err := humanize.ParseBytes(s)
			if err != nil || n < 1 || n > humanize.GByte {
				return benchPlan{}, fmt.Errorf("--size %s: give a size from 1B to 1GB", s)
			}
			f.bytes = append(f.bytes, int(n))
		}
		plan, err := f.plan("Stream Load")
		return plan, errors.Join(err, among("format", f.formats, "json", "csv"))
	}))
}

func benchInsertCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "insert", Short: "Measure INSERTs into TPC-H's lineitem by rows, connections, mode and interval", Args: cobra.NoArgs,
		Example: `  dorisgo bench insert
  dorisgo bench insert --mode sync --interval-ms 10,20,50,100 --rows 1 --connections 30,100,500
  dorisgo bench insert --mode async --rows 1 --connections 32 --model duplicate,unique --compare-mysql 127.0.0.1:3306`,
	}
	f := ingestFlags{modes: []string{bench.Async, bench.Sync}, connections: []int{10, 30, 100, 500}, columns: 16}
	c.Flags().IntSliceVar(&f.rows, "rows", []int{1, 100, 1000}, "numbers of rows in an INSERT")
	c.Flags().IntSliceVar(&f.pipelines, "pipeline", []int{1}, "numbers of INSERTs that a connection sends before it reads a reply")
	c.Flags().StringSliceVar(&f.formats, "format", []string{"prepared"}, "kinds of statement: prepared, text")
	c.Flags().StringSliceVar(&f.models, "model", []string{"duplicate"}, "kinds of table: duplicate, or unique, where every second row replaces an earlier one")
	f.add(c)
	return timed(benchmark(c, func([]string) (benchPlan, error) {
		if slices.Contains(f.formats, "prepared") && slices.Max(f.rows)*f.columns > 65535 {
			return benchPlan{}, errors.New("a prepared statement has at most 65535 parameters: take fewer --rows, or --format text")
		}
		if slices.Contains(f.models, "unique") && f.columns == 5 {
			return benchPlan{}, errors.New("--model unique: the web log has no unique key")
		}
		plan, err := f.plan("INSERT")
		return plan, errors.Join(err, atLeast(1, "rows", f.rows...), atLeast(1, "pipeline", f.pipelines...),
			among("format", f.formats, "prepared", "text"), among("model", f.models, "duplicate", "unique"))
	}))
}

// kvDefaults stand in for a file: the settings of Hologres' document, scaled down to seconds.
const kvDefaults = `holoClient.readThreadSize=32
put.tableName=kv_test
put.threadSize=8
put.testByTime=false
put.rowNumber=200000
put.columnCount=20
put.columnSize=20
put.orientation=row
get.tableName=kv_test
get.threadSize=32
get.testTime=5000
get.keyRangeParams=L1-200000
prepareGetData.rowNumber=200000
`

func benchKVCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "kv [[FILE] TEST]...", Short: "Measure writes, updates and reads by key as Hologres' performance tool does",
		Long: `Measure writes, updates and reads by key as Hologres' performance tool does.

FILE is a configuration of that tool and applies to the tests after it. TEST is INSERT,
FIXED_COPY, PREPARE_GET_DATA or GET. As there, a test that creates its table first drops
any table of that name. Without arguments, all tests run on each layout and width.`,
		Example: `  dorisgo bench kv
  dorisgo bench kv test_insert.conf FIXED_COPY test_update_part.conf FIXED_COPY --key put.rowNumber=100000
  dorisgo bench kv --addr db1:9030 test_get.conf PREPARE_GET_DATA GET`,
	}
	keys := c.Flags().StringArray("key", nil, "key=value, overriding every FILE; may be repeated")
	layouts := c.Flags().StringSlice("layout", []string{"row", "column", "both"}, "without arguments: layouts")
	widths := c.Flags().IntSlice("columns", []int{20, 50, 100}, "without arguments: numbers of text columns")
	parse := func(text string) (bench.KVConfig, error) {
		config, notes, err := bench.ParseKVConfig(text + "\n" + strings.Join(*keys, "\n"))
		for _, note := range notes {
			fmt.Fprintln(c.ErrOrStderr(), "note:", note)
		}
		return config, err
	}
	benchmark(c, func(args []string) (plan benchPlan, err error) {
		plan = benchPlan{title: "Writes, updates and reads by key", unit: "rows"}
		if len(args) > 0 {
			if c.Flags().Changed("layout") || c.Flags().Changed("columns") {
				return plan, errors.New("named tests take --key put.orientation=… and put.columnCount=… instead of --layout and --columns")
			}
			plan.cases, err = kvCases(args, parse)
			return plan, err
		}
		if err := among("layout", *layouts, "row", "column", "both"); err != nil {
			return plan, err
		}
		for _, layout := range *layouts {
			for _, n := range *widths {
				config, err := parse(fmt.Sprintf("%sput.orientation=%s\nput.columnCount=%d", kvDefaults, strings.Replace(layout, "both", "row,column", 1), n))
				if err != nil {
					return plan, err
				}
				plan.cases = append(plan.cases, bench.KVSeries(config)...)
			}
		}
		return plan, nil
	})
	return c
}

func kvCases(args []string, parse func(string) (bench.KVConfig, error)) (cases []bench.Case, err error) {
	config, err := parse(kvDefaults)
	if err != nil {
		return nil, err
	}
	for i, arg := range args {
		// A file is followed by a test.
		if !slices.Contains(bench.KVTests, arg) && i+1 < len(args) && slices.Contains(bench.KVTests, args[i+1]) {
			text, err := os.ReadFile(arg)
			if err != nil {
				return nil, err
			}
			if config, err = parse(string(text)); err != nil {
				return nil, fmt.Errorf("%s: %w", arg, err)
			}
			continue
		}
		if !slices.Contains(bench.KVTests, arg) {
			return nil, fmt.Errorf("%s is neither a test nor followed by one: choose from %s", arg, strings.Join(bench.KVTests, ", "))
		}
		c, err := bench.KV(config, arg)
		if err != nil {
			return nil, err
		}
		cases = append(cases, c)
	}
	return cases, nil
}

type oltpFlags struct {
	shapes            []string
	connections       []int
	memory            string
	tables, tableSize int
	sysbench          bool
}

var shapeNames = namesOf(bench.Shapes, func(s bench.Shape) string { return s.Name })

func benchOLTPCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "oltp", Short: "Measure sysbench's transactions on data twice as large as the backend's memory", Args: cobra.NoArgs,
		Example: `  dorisgo bench oltp --sysbench
  dorisgo bench oltp --memory 4GiB --tables 100 --table-size 800000 --shape read-point --connections 64`,
	}
	var f oltpFlags
	p := c.Flags()
	p.StringSliceVar(&f.shapes, "shape", shapeNames, "mixes of statements")
	p.IntSliceVar(&f.connections, "connections", nil, "numbers of connections (default: TDSQL-C's for this many cores, at most 900)")
	p.StringVar(&f.memory, "memory", "1GiB", "memory that the backend may use; a started one gets it as mem_limit")
	p.IntVar(&f.tables, "tables", 0, "number of tables (default: enough for twice --memory)")
	p.IntVar(&f.tableSize, "table-size", 0, "rows in a table (default: enough for twice --memory)")
	p.BoolVar(&f.sysbench, "sysbench", false, "after each case, run it again with the sysbench in PATH")
	return timed(benchmark(c, f.plan))
}

func (f *oltpFlags) plan([]string) (plan benchPlan, err error) {
	memory, err := humanize.ParseBytes(f.memory)
	if err != nil || memory < humanize.MiByte || memory > humanize.PiByte {
		return plan, fmt.Errorf("--memory %s: give a size like 4GiB", f.memory)
	}
	rows := int(2 * memory / bench.OLTPRowBytes)
	tables := cmp.Or(f.tables, max(1, (rows-1)/cmp.Or(f.tableSize, 800_000)+1))
	size := cmp.Or(f.tableSize, rows/tables+1)
	if f.sysbench {
		_, err = exec.LookPath("sysbench")
	}
	err = errors.Join(err, among("shape", f.shapes, shapeNames...), atLeast(1, "connections", f.connections...),
		atLeast(1, "tables", tables), atLeast(bench.RangeRows, "table-size", size))
	if err != nil {
		return plan, err
	}
	plan = benchPlan{unit: "queries", sets: memorySets(int64(memory))}
	plan.title = fmt.Sprintf("OLTP: %d × %s rows, %s", tables, humanize.Comma(int64(size)), humanize.IBytes(uint64(tables*size*bench.OLTPRowBytes)))
	for _, name := range f.shapes {
		c := bench.OLTP{Shape: bench.Shapes[slices.Index(shapeNames, name)], Tables: tables, TableSize: size}
		connections := f.connections
		if connections == nil {
			connections = []int{c.Shape.Connections()}
		}
		for _, c.Connections = range connections {
			plan.cases = append(plan.cases, c)
			if stock := c; f.sysbench {
				stock.Sysbench = true
				plan.cases = append(plan.cases, stock)
			}
		}
	}
	return plan, nil
}

// memorySets limit a backend to some memory. Its parts would take their shares of the machine's.
func memorySets(memory int64) []string {
	be := conf.DefaultBE()
	return []string{
		fmt.Sprint("be:mem_limit=", memory),
		fmt.Sprint("be:storage_page_cache_limit=", be.PageCache.Bytes(memory)),
		fmt.Sprint("be:query_memory_limit=", be.QueryMemory.Bytes(memory)),
		fmt.Sprint("be:load_memory_limit=", be.LoadMemory.Bytes(memory)),
		fmt.Sprint("be:flush_memory_limit=", be.FlushMemory.Bytes(memory)),
	}
}
