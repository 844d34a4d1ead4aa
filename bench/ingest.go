package bench

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
)

// Ingest fills a new table by INSERT or Stream Load, as the benchmarks in Doris' manual on
// Group Commit do.
type Ingest struct {
	Table *Table
	// Unique takes a UNIQUE KEY table, and has every second row replace an earlier one.
	Unique bool
	// RowStore gives that table a row store. Partial gives it one more column, which the writers leave as it is.
	RowStore, Partial bool
	// RandomKeys scatters the first column, which otherwise rises.
	RandomKeys bool
	// Tokens gives each request a group_commit_token: a number of the session's for a prepared
	// statement, and otherwise a text of its own.
	Tokens bool
	// WALReplicas is the table's group_commit_wal_replicas; 0 leaves the default.
	WALReplicas int
	Format      Format
	Mode        string
	// Interval is the table's group_commit_interval_ms, or AutoInterval.
	Interval    time.Duration
	Connections int
	// Either Rows or Bytes is the size of a request.
	Rows, Bytes int
	// Tables, if it is above 1, share the connections evenly.
	Tables int
	// Pace, unless it is 0, is the least time between the requests of a connection.
	Pace time.Duration
	// Pipeline, if above 1, is how many INSERTs a connection sends before it reads a reply.
	Pipeline int
	// Reader adds a connection that queries the table ten times a second, and must see all acknowledged rows.
	Reader bool
	// requests ends the case after so many to each table, unless it is 0.
	requests int64
}

func (c Ingest) names() (test, variant string) {
	test = c.Mode
	if c.Mode != Off {
		test += " " + intervalName(c.Interval)
	}
	test += ", " + string(c.Format)
	if c.Unique {
		test += ", unique"
	}
	if c.RandomKeys {
		test += ", random keys"
	}
	if c.Tokens {
		test += ", tokens"
	}
	if c.Pipeline > 1 {
		test += fmt.Sprintf(", %d pipelined", c.Pipeline)
	}
	if c.WALReplicas > 0 {
		test += ", " + english.Plural(c.WALReplicas, "WAL copy", "WAL copies")
	}
	size := english.Plural(c.Rows, "row", "")
	if c.Bytes > 0 {
		size = humanize.SI(float64(c.Bytes), "B")
	}
	return test, size + ", " + connections(c.Connections)
}

func connections(n int) string { return english.Plural(n, "connection", "") }

// batch is the number of rows in a request.
func (c Ingest) batch() int {
	if c.Bytes == 0 {
		return c.Rows
	}
	const sample = 1000
	w := writer{source: NewGenerator(c.Table, 1), format: c.Format}
	return max(1, c.Bytes*sample/len(w.appendRows(nil, sample)))
}

func scratchName() string { return fmt.Sprint("t", time.Now().UnixNano()) }

func (c Ingest) run(ctx context.Context, s *session, r *Result) error {
	rows := &pool{g: NewGenerator(c.Table, s.Seed), size: poolRows, random: c.RandomKeys}
	if c.Unique {
		rows.again = s.random()
	}
	l := loop{pace: c.Pace}
	defer l.close()
	w := writer{table: c.Table, unique: c.Unique, partial: c.Partial, tokens: c.Tokens, randomKeys: c.RandomKeys, source: rows, format: c.Format, mode: c.Mode, batch: c.batch()}
	w.limit = c.requests * int64(w.batch)
	stored := *c.Table
	if c.Partial {
		stored.columns = slices.Concat(stored.columns, []column{{"kept", "INT NULL", kindInt}})
	}
	names := make([]string, max(1, c.Tables))
	for i := range names {
		if c.Format == influxLines {
			names[i] = c.Table.Name
			continue
		}
		names[i] = fmt.Sprint(scratchName(), i)
		if err := s.driver.create(ctx, names[i], &stored, model{unique: c.Unique, rowStore: c.RowStore, interval: c.Interval, walReplicas: c.WALReplicas}); err != nil {
			return err
		}
	}
	for _, name := range names {
		own := w
		own.name = name
		if err := s.driver.writers(ctx, &own, &l, c.Connections/len(names)); err != nil {
			return err
		}
		w.format = own.format
	}
	if s.Doris {
		// With rising keys its answer soon stops changing, so only files and versions can slow it down.
		l.query = "SELECT COUNT(*) FROM " + s.path(names[0]) + " WHERE " + c.Table.names(1) + " < 100"
	}
	if c.Reader {
		l.read = "SELECT " + c.Table.names(1) + " FROM " + s.path(names[0]) + " LIMIT 10"
	}
	if c.Pipeline > 1 {
		l.pipeline(c.Pipeline)
	}
	// Before the clock starts. Beside a small request, encoding its rows costs next to nothing.
	rows.fill(w.format, 500*int64(w.batch))
	verify := func(wait time.Duration) error {
		lo, hi := l.acknowledged, l.acknowledged+l.unanswered
		if c.Unique {
			lo, hi = rows.distinct-(rows.sent-l.acknowledged), rows.distinct
		}
		count := func() (sum int64, err error) {
			for _, name := range names {
				n, err := s.driver.count(ctx, name)
				if err != nil {
					return 0, err
				}
				sum += n
			}
			return sum, nil
		}
		return s.expect(ctx, r, "SELECT COUNT(*) FROM "+s.path(names[0]), count, lo, hi, wait)
	}
	if _, defers := s.driver.(protocolDriver); defers || c.Mode == Async && s.Doris {
		// In a short run the WAL can get far ahead of the commits, which are part of the cost.
		l.drain = func() error { return verify(c.Interval + s.Timeout) }
	}
	if err := s.measure(ctx, &l, r, s.Warmup, s.Duration); err != nil {
		return err
	}
	var wait time.Duration
	if s.Target.driver != nil {
		wait = s.Timeout // some peers keep rows in a buffer first
	}
	if err := verify(wait); err != nil {
		return err
	}
	if len(names) == 1 {
		if err := s.weigh(ctx, r, names[0]); err != nil {
			return err
		}
	}
	for _, name := range names {
		if err := s.drop(name); err != nil {
			return err
		}
	}
	return nil
}
