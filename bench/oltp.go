package bench

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
)

// Shape is one of the five mixes of sysbench's statements in TDSQL-C's document.
type Shape struct {
	Name                   string
	points, ranges, writes bool
	// threads are the document's, for its smallest instance with each number of instanceCores.
	threads [len(instanceCores)]int
}

var instanceCores = [...]int{2, 4, 8, 16, 24, 32, 64, 88}

// Shapes are in the document's order.
var Shapes = []Shape{
	{"read-range", true, true, false, [...]int{64, 128, 128, 256, 512, 128, 1024, 32}},
	{"read-point", true, false, false, [...]int{64, 64, 128, 256, 512, 128, 256, 1500}},
	{"mixed-range", true, true, true, [...]int{64, 64, 256, 256, 512, 256, 256, 256}},
	{"mixed-point", true, false, true, [...]int{64, 128, 256, 256, 256, 256, 512, 64}},
	{"write-only", false, false, true, [...]int{128, 128, 128, 1024, 1024, 1024, 1024, 1500}},
}

// Connections is the document's concurrency for the largest instance that fits this machine,
// as far as the default of qe_max_connection allows.
func (s Shape) Connections() int {
	larger, _ := slices.BinarySearch(instanceCores[:], runtime.NumCPU()+1)
	return min(s.threads[max(0, larger-1)], 900)
}

const (
	// RangeRows is the length of a range, and so the least size of a table.
	RangeRows = 100
	// OLTPRowBytes is the size of a row's values.
	OLTPRowBytes = 4 + 4 + 119 + 59
)

// OLTP runs a shape on sysbench's tables, with uniformly random keys. The first case of a run
// fills the tables and the others reuse them.
type OLTP struct {
	Shape             Shape
	Connections       int
	Tables, TableSize int
	// Sysbench has the stock program send the statements.
	Sysbench bool
}

func (c OLTP) names() (test, variant string) {
	if c.Sysbench {
		return c.Shape.Name, connections(c.Connections) + ", sysbench"
	}
	return c.Shape.Name, connections(c.Connections)
}

var sbtest = &Table{
	keys: 1,
	columns: []column{
		{"id", "INT NOT NULL", kindInt}, {"k", "INT NOT NULL", kindInt},
		{"c", "CHAR(120) NOT NULL", kindText}, {"pad", "CHAR(60) NOT NULL", kindText},
	},
	fill: func(g *Generator, r Row) {
		r[0].num, r[1].num = g.n+1, g.between(1, 1_000_000)
		r[2].text, r[3].text = appendDigits(r[2].text[:0], g.rng, 10), appendDigits(r[3].text[:0], g.rng, 5)
	},
}

// appendDigits appends groups of eleven digits with hyphens between them.
func appendDigits(b []byte, rng *rand.Rand, groups int) []byte {
	for range groups {
		b = append(strconv.AppendInt(b, 1e10+rng.Int64N(9e10), 10), '-')
	}
	return b[:len(b)-1]
}

func sbtestName(i int) string { return fmt.Sprint("sbtest", i+1) }

func (c OLTP) run(ctx context.Context, s *session, r *Result) error {
	for i := range c.Tables {
		if !slices.Contains(s.scratch, sbtestName(i)) {
			if err := c.fill(ctx, s, r, i); err != nil {
				return err
			}
		}
	}
	if c.Sysbench {
		return c.sysbench(ctx, s, r)
	}
	steps := c.Shape.steps()
	var l loop
	defer l.close()
	if err := s.connect(ctx, &l, c.Connections, func(conn *Conn) (script, error) { return c.script(s, conn, steps) }); err != nil {
		return err
	}
	if !c.Shape.writes {
		return s.measure(ctx, &l, r, s.Warmup, s.Duration)
	}
	before, err := c.census(s, r)
	if err != nil {
		return err
	}
	if err := s.measure(ctx, &l, r, s.Warmup, s.Duration); err != nil {
		return err
	}
	after, err := c.census(s, r)
	n := int64(len(steps))
	r.expect("the increase of SUM(k)", after-before, l.acknowledged/n, (l.acknowledged+l.unanswered)/n)
	return err
}

func (c OLTP) fill(ctx context.Context, s *session, r *Result, i int) error {
	name, size := sbtestName(i), int64(c.TableSize)
	if err := s.create(name, sbtest, model{unique: true, rowStore: true}, false); err != nil {
		return err
	}
	w := writer{name: name, table: sbtest, source: NewGenerator(sbtest, s.Seed+uint64(i)), format: CSV, mode: Off, batch: 20_000, limit: size}
	if err := s.fill(ctx, &w, 2, fmt.Sprintf("filling table %d of %d", i+1, c.Tables)); err != nil {
		return err
	}
	return s.verify(ctx, r, "SELECT COUNT(*) FROM "+s.path(name), size, size, 0)
}

// census checks that no table has lost or gained a row, and adds up k over the odd keys.
// Each transaction raises that sum by 1, so a lost or doubled update shows.
func (c OLTP) census(s *session, r *Result) (sum int64, err error) {
	s.say("verifying")
	for i := range c.Tables {
		v, err := s.value("SELECT CONCAT(COUNT(*), ' ', COALESCE(SUM(id % 2 * k), 0)) FROM " + s.path(sbtestName(i)))
		if err != nil {
			return 0, err
		}
		var rows, k int64
		if _, err := fmt.Sscan(v, &rows, &k); err != nil {
			return 0, fmt.Errorf("cannot read the totals %q: %w", v, err)
		}
		r.expect("the number of rows in "+sbtestName(i), rows, int64(c.TableSize), int64(c.TableSize))
		sum += k
	}
	return sum, nil
}

// step is a statement of a transaction.
type step struct {
	// sql has %s for the table, unless there are no params.
	sql    string
	params []param
	// rows is how many it must return or affect.
	rows int64
	// stay keeps the table of the step before.
	stay bool
}

type param uint8

const (
	anyKey  param = iota
	oddKey        // never deleted, for census
	evenKey       // never counted up
	sameKey
	rangeStart
	rangeEnd
	newK
	newC
	newPad
)

func (s Shape) steps() (steps []step) {
	if s.points {
		for i := range 10 {
			steps = append(steps, step{"SELECT c FROM %s WHERE id=?", []param{anyKey}, 1, i > 0})
		}
	}
	if s.ranges {
		between := []param{rangeStart, rangeEnd}
		steps = append(steps,
			step{"SELECT c FROM %s WHERE id BETWEEN ? AND ?", between, RangeRows, false},
			step{"SELECT SUM(k) FROM %s WHERE id BETWEEN ? AND ?", between, 1, false},
			step{"SELECT c FROM %s WHERE id BETWEEN ? AND ? ORDER BY c", between, RangeRows, false},
			step{"SELECT DISTINCT c FROM %s WHERE id BETWEEN ? AND ? ORDER BY c", between, anyRows, false})
	}
	if !s.writes {
		return steps
	}
	return slices.Concat([]step{{sql: "BEGIN", rows: anyRows}}, steps, []step{
		{"UPDATE %s SET k=k+1 WHERE id=?", []param{oddKey}, 1, false},
		{"UPDATE %s SET c=? WHERE id=?", []param{newC, anyKey}, 1, false},
		{"DELETE FROM %s WHERE id=?", []param{evenKey}, 1, false},
		{"INSERT INTO %s (id, k, c, pad) VALUES (?, ?, ?, ?)", []param{sameKey, newK, newC, newPad}, 1, true},
		{sql: "COMMIT", rows: anyRows},
	})
}

// terminal is one connection's way through its transactions.
type terminal struct {
	OLTP
	steps []step
	// prepared has each step's statement for each table.
	prepared       map[string][]*statement
	rng            *rand.Rand
	at, table, key int
	buf            []byte
}

func (c OLTP) script(s *session, conn *Conn, steps []step) (script, error) {
	t := &terminal{OLTP: c, steps: steps, prepared: map[string][]*statement{}, rng: s.random()}
	for _, st := range steps {
		if st.params == nil || t.prepared[st.sql] != nil {
			continue
		}
		types := make([]byte, len(st.params))
		for i, p := range st.params {
			if types[i] = typeLong; p == newC || p == newPad {
				types[i] = typeVarString
			}
		}
		for i := range c.Tables {
			p, err := prepare(conn, fmt.Sprintf(st.sql, s.path(sbtestName(i))), types)
			if err != nil {
				return nil, err
			}
			t.prepared[st.sql] = append(t.prepared[st.sql], p)
		}
	}
	return t.next, nil
}

func (t *terminal) next(refused bool) request {
	if refused && t.at > 0 {
		t.at = 0
		return request{bytes: seal(query(t.buf, "ROLLBACK")), rows: anyRows}
	}
	st := t.steps[t.at]
	if !st.stay {
		t.table = t.rng.IntN(t.Tables)
	}
	if st.params == nil {
		t.buf = query(t.buf, st.sql)
	} else {
		t.buf = t.prepared[st.sql][t.table].execute(t.buf)
	}
	for _, p := range st.params {
		t.buf = t.appendParam(t.buf, p)
	}
	if t.at = (t.at + 1) % len(t.steps); t.at > 0 {
		return request{bytes: seal(t.buf), rows: st.rows, more: true}
	}
	// The statements count once the whole transaction has succeeded.
	return request{bytes: seal(t.buf), rows: st.rows, count: int64(len(t.steps))}
}

func (t *terminal) appendParam(b []byte, p param) []byte {
	switch p {
	case newC:
		return appendDigits(append(b, 119), t.rng, 10)
	case newPad:
		return appendDigits(append(b, 59), t.rng, 5)
	case anyKey, newK:
		t.key = 1 + t.rng.IntN(t.TableSize)
	case oddKey:
		t.key = 1 + 2*t.rng.IntN(t.TableSize/2)
	case evenKey:
		t.key = 2 + 2*t.rng.IntN(t.TableSize/2)
	case rangeStart:
		t.key = 1 + t.rng.IntN(t.TableSize-RangeRows+1)
	case rangeEnd:
		t.key += RangeRows - 1
	case sameKey:
	}
	return binary.LittleEndian.AppendUint32(b, uint32(t.key))
}
