package testcluster

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"dorisgo/be"
	"dorisgo/be/sink"
	"dorisgo/storage/rowio"
)

// modelType is a type, and how it shows the value that a number from 10 to 12 stands for.
type modelType struct{ name, format string }

// widenings are the types that a column goes through.
var widenings = [][]modelType{
	{{"TINYINT", "%d"}, {"INT", "%d"}, {"LARGEINT", "%d"}},
	{{"DECIMAL(3,1)", "%d.5"}, {"DECIMAL(12,1)", "%d.5"}, {"DECIMAL(30,2)", "%d.50"}},
	{{"DATE", "2024-01-%d"}, {"DATETIME", "2024-01-%d 00:00:00"}, {"DATETIME(3)", "2024-01-%d 00:00:00.000"}},
	{{"CHAR(3)", "s%d"}, {"VARCHAR(9)", "s%d"}, {"STRING", "s%d"}},
}

type modelColumn struct {
	name string
	// types starts with the present one.
	types   []modelType
	initial int
}

func (c *modelColumn) text(n int) string { return fmt.Sprintf(c.types[0].format, n) }

// modelRow lacks the columns that were added after it was written.
type modelRow map[*modelColumn]int

func (r modelRow) value(c *modelColumn) int {
	if n, ok := r[c]; ok {
		return n
	}
	return c.initial
}

// alterModel is table d.t with the key k, and what it should hold.
type alterModel struct {
	*session
	*rand.Rand
	cluster *Cluster
	load    streamLoad
	unique  bool
	columns []*modelColumn
	table   map[int]modelRow
	step    int
	// prepared commit the loads that wait for their second phase.
	prepared []func()
}

func (m *alterModel) draw() int { return 10 + m.IntN(3) }

func (m *alterModel) column() *modelColumn { return m.columns[m.IntN(len(m.columns))] }

// freeName reuses the names of columns that were dropped or renamed.
func (m *alterModel) freeName() string {
	for name := 'a'; ; name++ {
		if !slices.ContainsFunc(m.columns, func(c *modelColumn) bool { return c.name == string(name) }) {
			return string(name)
		}
	}
}

func (m *alterModel) remove(c *modelColumn) {
	m.columns = slices.DeleteFunc(m.columns, func(other *modelColumn) bool { return other == c })
}

// define adds or modifies a column, at a random place.
func (m *alterModel) define(verb string, c *modelColumn, def int) {
	at, after := m.IntN(len(m.columns)+1), "k"
	if at > 0 {
		after = m.columns[at-1].name
	}
	m.columns = slices.Insert(m.columns, at, c)
	m.exec(fmt.Sprintf("ALTER TABLE t %s COLUMN %s %s DEFAULT '%s' AFTER %s", verb, c.name, c.types[0].name, c.text(def), after))
}

func (m *alterModel) add(types []modelType) {
	c := &modelColumn{m.freeName(), types, m.draw()}
	m.define("ADD", c, c.initial)
}

func (m *alterModel) alter() {
	switch c := m.column(); {
	case m.IntN(6) == 0:
		name := m.freeName()
		m.exec("ALTER TABLE t RENAME COLUMN " + c.name + " " + name)
		c.name = name
	case len(c.types) > 1:
		m.remove(c)
		c.types = c.types[1:]
		m.define("MODIFY", c, m.draw())
	default:
		m.remove(c)
		m.exec("ALTER TABLE t DROP COLUMN " + c.name)
		m.add(widenings[m.IntN(len(widenings))])
	}
}

// write pre-commits a row, or some columns of one, and returns the second phase.
func (m *alterModel) write() func() {
	k, given := m.step, m.columns
	if m.unique {
		k = m.IntN(3)
	}
	partial := m.table[k] != nil && m.IntN(2) == 0
	if partial {
		given = []*modelColumn{m.column()}
	}
	row, names, line, label := modelRow{}, "k", fmt.Sprint(k), fmt.Sprint("l", m.Uint64())
	for _, c := range given {
		row[c] = m.draw()
		names, line = names+","+c.name, line+"\t"+c.text(row[c])
	}
	m.load(strings.NewReader(line), "columns", names, "partial_columns", fmt.Sprint(partial), "label", label, "two_phase_commit", "true")
	return func() {
		_, err := m.cluster.BEs[0].Node.Sink.FinishTwoPhase(m.t.Context(), sink.TwoPhase{DB: "d", Label: label, Commit: true})
		m.must(err)
		if partial {
			maps.Copy(m.table[k], row)
		} else {
			m.table[k] = row
		}
	}
}

func (m *alterModel) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatalf("step %d: %v", m.step, err)
	}
}

func (m *alterModel) change() {
	m.step++
	switch n := m.IntN(12); {
	case n < 4:
		m.alter()
	case n < 7:
		if m.prepared = append(m.prepared, m.write()); len(m.prepared) > 2 {
			m.prepared[0]()
			m.prepared = m.prepared[1:]
		}
	case n < 8 && !m.unique:
		c, value := m.column(), m.draw()
		m.exec(fmt.Sprintf("DELETE FROM t WHERE %s = '%s'", c.name, c.text(value)))
		maps.DeleteFunc(m.table, func(_ int, r modelRow) bool { return r.value(c) == value })
	default:
		m.write()()
	}
}

// overtake ends the tablet with a rowset that lacks a column of the one before it.
func (m *alterModel) overtake() {
	m.step++
	commit := m.write()
	m.step++
	m.add(widenings[0])
	m.write()()
	commit()
}

// merge has a backend flush and compact all that it can.
func (m *alterModel) merge(backend int) {
	e, tablet := m.cluster.BEs[backend].Node.Engine, m.cluster.table(m.t, "d", "t").Partitions[0].Tablets[0].ID
	err := e.Flush(m.t.Context(), tablet)
	for more := true; more && err == nil; {
		more, err = e.Compact(m.t.Context(), tablet)
	}
	m.must(err)
}

func (m *alterModel) check() {
	var want []string
	for _, k := range slices.Sorted(maps.Keys(m.table)) {
		line := fmt.Sprint(k)
		for _, c := range m.columns {
			line += "," + c.text(m.table[k].value(c))
		}
		want = append(want, line)
	}
	m.want("SELECT * FROM t ORDER BY k + 0", want...)
	if m.unique {
		m.want("SELECT * FROM t WHERE k IN (0, 1, 2) ORDER BY k", want...)
	}
	part, sums := m.cluster.table(m.t, "d", "t").Partitions[0], map[rowio.ContentSum]bool{}
	for _, b := range m.cluster.BEs {
		sum, err := b.Node.Engine.Checksum(m.t.Context(), part.ID, part.Tablets[0].ID, 0, m.cluster.version(m.t, "d", "t"))
		m.must(err)
		sums[sum] = true
	}
	if len(sums) != 1 || m.t.Failed() {
		m.t.Fatalf("step %d: the replicas have the checksums %v", m.step, sums)
	}
}

// TestSchemaChangeModel changes columns between the phases of loads, on two replicas
// of which only one merges, and compares scans and reads by key with a map.
func TestSchemaChangeModel(t *testing.T) {
	t.Parallel()
	c := startWith(t, Options{Frontends: 1, Backends: 2, TuneBackend: func(cfg *be.Config) { cfg.Storage.CompactMinFiles = 2 }})
	for _, keys := range []string{"DUPLICATE", "UNIQUE"} {
		t.Run(keys, func(t *testing.T) {
			m := &alterModel{
				session: connect(t, c, 0), Rand: rand.New(rand.NewPCG(1, 1)), cluster: c, load: c.streamLoader(t, 0),
				unique: keys == "UNIQUE", table: map[int]modelRow{},
			}
			m.exec("DROP DATABASE IF EXISTS d")
			created(m.session, "d", "k INT", keys+` KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("replication_num" = "2", "store_row_column" = "true")`)
			for _, types := range widenings {
				m.add(types)
			}
			for round := range 12 {
				for range 6 {
					m.change()
				}
				if round%3 == 2 {
					m.overtake()
					m.merge(0)
				}
				m.check()
			}
		})
	}
}
