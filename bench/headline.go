package bench

import (
	"context"
	"fmt"
	"time"
)

// Headline is one of the cases in which dorisgo is held against its peers.
type Headline struct {
	// Name is for the command line.
	Name, title string
	work        work
	// Ingest is the whole case, or what fills the table for a read.
	Ingest Ingest
}

// work is what a case asks of a server.
type work uint8

const (
	inserts work = 1 << iota
	upserts
	manyTables
	loads
	reads
	lineWrites
	readBeside
)

// Headlines are all of them, with rising keys. Async groups last a second, sync ones have the interval auto.
func Headlines() []Headline {
	insert := func(t *Table, rows, connections int) Ingest {
		return Ingest{Table: t, Format: Prepared, Mode: Async, Interval: time.Second, Rows: rows, Connections: connections}
	}
	load := func(bytes, connections int) Ingest {
		return Ingest{Table: Tables[2], Format: JSON, Mode: Async, Interval: time.Second, Rows: 1, Bytes: bytes, Connections: connections}
	}
	lines := func(rows, connections int) Ingest {
		return Ingest{Table: cpuOnly, Format: influxLines, Mode: Async, Rows: rows, Connections: connections}
	}
	visible := func(mode string, rows, connections int) Ingest { return insert(Tables[1], rows, connections).In(mode) }
	unique, many := insert(Tables[1], 100, 32), visible(Sync, 1, 300)
	unique.Unique, many.Tables, many.Pace = true, 300, time.Second
	rowStore, partial := unique, unique.In(Off) // partial updates use no group commit
	rowStore.RowStore, partial.Partial = true, true
	watched := insert(Tables[1], 1, 1)
	watched.Interval, watched.Reader = AutoInterval, true
	calls := visible(Off, 100, 32)
	calls.Format = withCall
	return []Headline{
		{"insert-1", "INSERT, 1 row", inserts, insert(Tables[1], 1, 32)},
		{"insert-100", "INSERT, 100 rows", inserts, insert(Tables[1], 100, 32)},
		{"load-1", "Stream Load, 1 JSON row", loads, load(0, 32)},
		{"load-10kb", "Stream Load, 10 kB", loads, load(10_000, 32)},
		{"load-1mb", "Stream Load, 1 MB", loads, load(1_000_000, 10)},
		{"read", "read by key", reads, insert(Tables[0], 1000, 64)},
		{"insert-1-alone", "INSERT, 1 row", inserts, insert(Tables[1], 1, 1)},
		{"unique-100", "INSERT into a UNIQUE table, 100 rows", upserts, unique},
		{"sync-1-alone", "sync INSERT, 1 row", inserts, visible(Sync, 1, 1)},
		{"sync-1", "sync INSERT, 1 row", inserts, visible(Sync, 1, 32)},
		{"sync-100", "sync INSERT, 100 rows", inserts, visible(Sync, 100, 32)},
		{"off-1-alone", "INSERT without group commit, 1 row", inserts, visible(Off, 1, 1)},
		{"off-1", "INSERT without group commit, 1 row", inserts, visible(Off, 1, 32)},
		{"off-100", "INSERT without group commit, 100 rows", inserts, visible(Off, 100, 32)},
		{"tables-300", "sync INSERT, a row a second into each of 300 tables", manyTables, many},
		{"lines-1", "Influx lines, 1 line", lineWrites, lines(1, 500)},
		{"lines-1-fewer", "Influx lines, 1 line", lineWrites, lines(1, 100)},
		{"lines-10000", "Influx lines, 10,000 lines", lineWrites, lines(10_000, 4)},
		{"sync-unique-100", "sync INSERT into a UNIQUE table, 100 rows", upserts, unique.In(Sync)},
		{"row-store-100", "INSERT into a UNIQUE table with a row store, 100 rows", upserts, rowStore},
		{"partial-100", "partial update, 100 rows", upserts, partial},
		{"insert-1-read", "INSERT, 1 row, beside 10 reads a second that miss no write", readBeside, watched},
		{"function-100", "INSERT with a function in each row, 100 rows", inserts, calls},
	}
}

// In is the case in another mode. That of Sync has the interval auto.
func (c Ingest) In(mode string) Ingest {
	if c.Mode = mode; mode == Sync {
		c.Interval = AutoInterval
	}
	return c
}

// WithKeys returns the case for each wanted order of keys. Reads and Influx lines have only one.
func (c Headline) WithKeys(rising, random bool) (cases []Headline) {
	if c.work&(reads|lineWrites) != 0 {
		return []Headline{c}
	}
	if rising {
		cases = append(cases, c)
	}
	if random {
		c.Ingest.RandomKeys = true
		cases = append(cases, c)
	}
	return cases
}

func (c Headline) names() (test, variant string) {
	if c.Ingest.RandomKeys {
		return c.title + ", random keys", connections(c.Ingest.Connections)
	}
	return c.title, connections(c.Ingest.Connections)
}

func (c Headline) run(ctx context.Context, s *session, r *Result) error {
	if c.work == reads {
		return c.read(ctx, s, r)
	}
	return c.Ingest.run(ctx, s, r)
}

// readRows fit into every server's cache.
const readRows = 100_000

// read asks for random keys, each of which must have its row.
func (c Headline) read(ctx context.Context, s *session, r *Result) error {
	d, ok := s.driver.(keyDriver)
	if !ok {
		return fmt.Errorf("%s does not read by key", s.Name)
	}
	name, t := scratchName(), c.Ingest.Table
	if err := d.create(ctx, name, t, model{unique: true, rowStore: true}); err != nil {
		return err
	}
	w := writer{name: name, table: t, source: NewGenerator(t, s.Seed), format: Prepared, mode: Off, batch: c.Ingest.Rows, limit: readRows}
	if err := s.fill(ctx, &w, 1, "filling the table"); err != nil {
		return err
	}
	var l loop
	defer l.close()
	rng := s.random()
	if err := d.readers(ctx, name, func() uint32 { return 1 + rng.Uint32N(readRows) }, &l, c.Ingest.Connections); err != nil {
		return err
	}
	if err := s.measure(ctx, &l, r, s.Warmup, s.Duration); err != nil {
		return err
	}
	return s.drop(name)
}
