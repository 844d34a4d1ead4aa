package bench

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// KVTests are the tests of Hologres' tool.
var KVTests = []string{"INSERT", "FIXED_COPY", "PREPARE_GET_DATA", "GET"}

// KV returns one of KVTests.
func KV(c KVConfig, test string) (Case, error) {
	switch test {
	case "INSERT", "FIXED_COPY":
		if c.put.writeColumns > c.put.columns {
			return nil, errors.New("put.writeColumnCount exceeds put.columnCount")
		}
		return kvPut{KVConfig: c, test: test}, nil
	case "PREPARE_GET_DATA":
		c.put.table, c.put.rows, c.put.orientation = c.get.table, c.prepare.rows, c.prepare.orientation
		c.put.byTime, c.put.create, c.put.drop, c.put.writeColumns = false, true, false, -1
		return kvPut{KVConfig: c, test: test}, nil
	case "GET":
		if c.get.keys.count == 0 {
			return nil, errors.New("GET needs get.keyRangeParams, like L1-1000000")
		}
		return kvGet{c, c.get.table}, nil
	}
	return nil, fmt.Errorf("there is no test %s: choose one of %v", test, KVTests)
}

// KVSeries is what Hologres' document does with one kind of table: it writes put.rowNumber rows in
// both ways, updates all columns and then half of them, and reads in both ways.
func KVSeries(c KVConfig) []Case {
	c.put.byTime, c.put.create, c.put.drop = false, true, false
	c.get.table, c.get.keys, c.get.async = c.put.table, keyRange{1, int64(c.put.rows)}, false
	part := c.put.writeColumns
	if part < 0 {
		part = (c.put.columns + 1) / 2
	}
	c.put.writeColumns = -1
	cases := []Case{kvPut{c, "INSERT", true}, kvPut{c, "FIXED_COPY", true}}
	c.put.create = false
	cases = append(cases, kvPut{c, "FIXED_COPY", true})
	c.put.writeColumns = min(part, c.put.columns)
	cases = append(cases, kvPut{c, "FIXED_COPY", true}, kvGet{c, c.layout()})
	c.get.async = true
	return append(cases, kvGet{c, c.layout()})
}

func (c *KVConfig) layout() string {
	return fmt.Sprintf("%s, %d columns", c.put.orientation, c.put.columns)
}

// kvTable has a key that counts from 1, the time, and n columns that hold mark and the key.
func kvTable(n int, mark string) *Table {
	t := &Table{keys: 1, columns: []column{{"id", "BIGINT NOT NULL", kindInt}, {"ts", "DATETIME NULL", kindText}}}
	for i := range n {
		t.columns = append(t.columns, column{fmt.Sprint("name", i), "TEXT NULL", kindText})
	}
	t.fill = func(g *Generator, r Row) {
		r[0].num = g.n + 1
		r[1].text = time.Now().AppendFormat(r[1].text[:0], time.DateTime)
		text := strconv.AppendInt(append(r[2].text[:0], mark...), r[0].num, 10)
		for i := range n {
			r[2+i].text = text
		}
	}
	return t
}

// copyRows is the size of the Stream Loads that stand for a COPY.
const copyRows = 2000

// kvPut writes the keys from 1 upwards. As in Hologres, a row is visible once it is acknowledged.
type kvPut struct {
	KVConfig
	test string
	// scratch has the table dropped at the end of the run.
	scratch bool
}

func (c kvPut) partial() bool { return c.put.writeColumns > 0 && c.put.writeColumns < c.put.columns }

func (c kvPut) names() (test, variant string) {
	switch {
	case c.partial():
		return c.layout(), c.test + ", partial update"
	case !c.put.create:
		return c.layout(), c.test + ", whole update"
	}
	return c.layout(), c.test
}

func (c kvPut) recreate(s *session) error {
	if err := s.createDatabase(); err != nil {
		return err
	}
	if err := s.drop(c.put.table); err != nil {
		return err
	}
	m := model{unique: true, interval: 10 * time.Millisecond, rowStore: c.put.orientation != "column"}
	return s.create(c.put.table, kvTable(c.put.columns, ""), m, !c.put.drop && !c.scratch)
}

func (c kvPut) run(ctx context.Context, s *session, r *Result) error {
	if c.put.create {
		if err := c.recreate(s); err != nil {
			return err
		}
	}
	// The mark tells this test's values from those of any earlier one, so it ignores the seed.
	mark := make([]byte, c.put.columnSize)
	for i := range mark {
		mark[i] = 'a' + rand.N[byte](26)
	}
	columns, path := c.put.columns, s.path(c.put.table)
	countLast := fmt.Sprintf("SELECT COUNT(name%d) FROM %s", columns-1, path)
	filled, err := s.number(countLast)
	if err != nil {
		return err
	}
	if c.partial() {
		columns = c.put.writeColumns
	}
	t := kvTable(columns, string(mark))
	w := writer{name: c.put.table, table: t, unique: true, partial: c.partial(), source: NewGenerator(t, s.Seed), format: CSV, mode: Off, batch: copyRows}
	n, d := c.put.threads, time.Duration(c.put.time)*time.Millisecond
	if c.test == "INSERT" {
		w.format, w.mode, w.batch, n = Text, Sync, c.writeBatch, n*c.writeThreads
	}
	if !c.put.byTime {
		w.limit, d = int64(c.put.rows), 0
	}
	var l loop
	defer l.close()
	if err := w.connect(ctx, s, &l, n); err != nil {
		return err
	}
	if err := s.measure(ctx, &l, r, 0, d); err != nil {
		return err
	}
	written := fmt.Sprintf("SELECT COUNT(*) FROM %s WHERE id <= %d AND name%d = CONCAT('%s', id)", path, w.sent, columns-1, mark)
	err = s.verify(ctx, r, written, l.acknowledged, l.acknowledged+l.unanswered, 0)
	if err == nil && c.put.create {
		err = s.weigh(ctx, r, c.put.table)
	}
	if err == nil && c.partial() {
		err = s.verify(ctx, r, countLast, filled, filled, 0) // the other columns keep their values
	}
	if err == nil && c.put.drop {
		err = s.drop(c.put.table)
	}
	return err
}

// kvGet reads the rows of random keys, all of which must exist. Asynchronous reads travel
// together, as one IN list.
type kvGet struct {
	KVConfig
	heading string
}

func (c kvGet) names() (test, variant string) {
	if c.get.async {
		return c.heading, "GET async"
	}
	return c.heading, "GET sync"
}

func (c kvGet) run(ctx context.Context, s *session, r *Result) error {
	key, err := s.keyColumn(c.get.table)
	if err != nil {
		return err
	}
	// The tool's threads share its connections, and a synchronous one has one key under way.
	n, batch, where := min(c.get.threads, c.readThreads), 1, " = ?"
	if c.get.async {
		n, batch, where = c.readThreads, c.readBatch, " IN ("+repeated("?", c.readBatch)+")"
	}
	var l loop
	defer l.close()
	rng, keys := s.random(), make([]int64, batch)
	err = s.connect(ctx, &l, n, func(conn *Conn) (script, error) {
		st, err := prepare(conn, "SELECT * FROM "+s.path(c.get.table)+" WHERE "+quote(key)+where, bytes.Repeat([]byte{typeLongLong}, batch))
		var b []byte
		return func(bool) request {
			b = st.execute(b)
			for i := range keys {
				keys[i] = c.get.keys.first + rng.Int64N(c.get.keys.count)
				b = binary.LittleEndian.AppendUint64(b, uint64(keys[i]))
			}
			slices.Sort(keys)
			distinct := int64(len(slices.Compact(keys)))
			return request{bytes: seal(b), count: distinct, rows: distinct}
		}, err
	})
	if err == nil {
		err = s.measure(ctx, &l, r, 0, time.Duration(c.get.time)*time.Millisecond)
	}
	if err == nil && c.get.drop {
		err = s.drop(c.get.table)
	}
	return err
}

// keyColumn finds the key of a table, which may be the user's own.
func (s *session) keyColumn(table string) (string, error) {
	rows, err := s.admin.Query("DESC " + s.path(table))
	if err != nil {
		return "", fmt.Errorf("%w (PREPARE_GET_DATA creates the table)", err)
	}
	rows = slices.DeleteFunc(rows, func(r []string) bool {
		return len(r) < 4 || !slices.Contains([]string{"PRI", "true"}, r[3])
	})
	if len(rows) != 1 {
		return "", fmt.Errorf("%s has %d key columns; GET needs one", s.path(table), len(rows))
	}
	return rows[0][0], nil
}
