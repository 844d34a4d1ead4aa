package testcluster

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/test/effort"
)

var lifeSeeds = flag.Uint64("life-seeds", 4, "how many runs TestTableLifecycleModel makes")

// lifecycleModel is table d.t, which has a partition for each p, and what it should hold. Groups
// never end by age, so rows stay in their WAL until a step makes them commit.
type lifecycleModel struct {
	*rewriting
	*rand.Rand
	unique  bool
	columns []*modelColumn
	// live and bin are by p. The last partition of a bin returns first.
	live map[int]modelPartition
	bin  map[int][]modelPartition
	n    int // counts keys and names
	// job is set while a heavy change may be running.
	job bool
}

// modelPartition is by k.
type modelPartition map[int]modelRow

func (m *lifecycleModel) do(format string, args ...any) {
	m.t.Helper()
	m.t.Logf(format, args...)
	m.exec(fmt.Sprintf(format, args...))
}

func (m *lifecycleModel) down() bool { return m.c.BEs[0].Node == nil }

func (m *lifecycleModel) kill() {
	if !m.down() {
		m.t.Log("the backend dies")
		m.c.KillBackend(0)
	}
}

func (m *lifecycleModel) revive() {
	if m.down() {
		m.t.Log("the backend starts")
		m.must(m.c.StartBackend(m.t.Context(), 0))
	}
}

func (m *lifecycleModel) insert() {
	m.revive()
	var rows []string
	for _, p := range m.Perm(3)[:2] {
		m.n++
		k, row := m.n, modelRow{}
		if m.unique {
			k = m.IntN(2)
		}
		text := fmt.Sprintf("%d, %d", p, k)
		for _, c := range m.columns {
			row[c] = m.IntN(100)
			text += fmt.Sprint(", ", row[c])
		}
		if m.live[p] == nil {
			m.live[p] = modelPartition{}
		}
		m.live[p][k], rows = row, append(rows, text)
	}
	m.do("INSERT INTO t VALUES (%s)", strings.Join(rows, "), ("))
}

func (m *lifecycleModel) finishJob() {
	if !m.job {
		return
	}
	m.revive()
	m.stopAt(jobEnd)
	if !poll(m.t, time.Minute, func() bool { return m.c.table(m.t, "d", "t").Rewrite == nil }) {
		m.t.Fatalf("the job does not end: %s", m.text(lastJob))
	}
	if why, _ := m.column(lastJob, "Msg"); why != "" && why != "the table was dropped" {
		m.t.Fatalf("the job failed: %s", why)
	}
	m.job = false
}

func (m *lifecycleModel) lightChange() {
	m.finishJob()
	if len(m.columns) > 1 && m.IntN(2) == 0 {
		m.do("ALTER TABLE t DROP %s", m.columns[0].name)
		m.columns = m.columns[1:]
		return
	}
	m.n++
	c := &modelColumn{name: fmt.Sprint("c", m.n), initial: m.IntN(100)}
	m.do("ALTER TABLE t ADD %s INT DEFAULT '%d'", c.name, c.initial)
	m.columns = append(m.columns, c)
}

// heavyChange leaves its job at some step. Both types show a number alike.
func (m *lifecycleModel) heavyChange() {
	m.finishJob()
	m.stopAt(append(rewriteSteps[1:4:4], jobEnd)[m.IntN(4)])
	m.do("ALTER TABLE t MODIFY %s %s, DISTRIBUTED BY HASH(k) BUCKETS %d",
		m.columns[m.IntN(len(m.columns))].name, []string{"INT", "VARCHAR(9)"}[m.IntN(2)], 1+m.IntN(2))
	m.job = true
}

// newEpoch runs a statement that waits for the table's groups. A dead backend returns only
// after the statement has raised the epoch.
func (m *lifecycleModel) newEpoch(statement string) {
	m.t.Log(statement)
	before, answer := m.c.table(m.t, "d", "t").Epoch, make(chan error, 1)
	go func() { answer <- m.try(statement) }()
	poll(m.t, time.Minute, func() bool { return len(answer) > 0 || m.c.table(m.t, "d", "t").Epoch > before })
	m.revive()
	m.must(<-answer)
}

func (m *lifecycleModel) changePartition() {
	p := m.IntN(3)
	name, last := fmt.Sprintf("p%d1", p), len(m.bin[p])-1
	switch n := m.IntN(6); {
	case m.live[p] == nil && last >= 0:
		m.do("RECOVER PARTITION %s FROM t", name)
		m.live[p], m.bin[p] = m.bin[p][last], m.bin[p][:last]
	case m.live[p] == nil:
	case n == 0:
		m.newEpoch("TRUNCATE TABLE t")
		for _, rows := range m.live {
			clear(rows)
		}
	case n == 1:
		m.newEpoch("TRUNCATE TABLE t PARTITION (" + name + ")")
		clear(m.live[p])
	case n == 2:
		m.newEpoch("ALTER TABLE t DROP PARTITION " + name + " FORCE")
		delete(m.live, p)
	default:
		m.newEpoch("ALTER TABLE t DROP PARTITION " + name)
		m.bin[p] = append(m.bin[p], m.live[p])
		delete(m.live, p)
	}
}

// mistake drops the table or its database. The WALs may be found before it is recovered.
func (m *lifecycleModel) mistake() {
	what := []string{"TABLE t", "DATABASE d"}[m.IntN(2)]
	if m.do("DROP %s", what); m.IntN(2) == 0 {
		m.revive()
		poll(m.t, time.Minute, func() bool {
			left, known := m.c.BEs[0].Node.Groups.Recovering()
			return known && left == 0
		})
	}
	m.do("RECOVER %s", what)
	m.exec("USE d")
}

func (m *lifecycleModel) check() {
	m.revive()
	m.c.committed(m.t.(*testing.T))
	var want []string
	for _, p := range slices.Sorted(maps.Keys(m.live)) {
		for _, k := range slices.Sorted(maps.Keys(m.live[p])) {
			line := fmt.Sprint(p, ",", k)
			for _, c := range m.columns {
				line += fmt.Sprint(",", m.live[p][k].value(c))
			}
			want = append(want, line)
		}
	}
	if m.want(allRows, want...); m.t.Failed() {
		m.t.FailNow()
	}
}

// TestTableLifecycleModel changes a table in every way between the acknowledgement of async rows and
// their commit or replay, and compares its rows with a map. The last checks empty the recycle bin.
func TestTableLifecycleModel(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	for seed := range effort.Pick(1, 2, *lifeSeeds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			m := &lifecycleModel{
				rewriting: startRewriting(t, Options{Frontends: 1, Backends: 1, Faults: true}), Rand: rand.New(rand.NewPCG(seed, 0)), unique: seed%2 == 1,
				live: map[int]modelPartition{}, bin: map[int][]modelPartition{},
			}
			m.create("p INT NOT NULL, k INT", []string{"DUPLICATE", "UNIQUE"}[seed%2]+" KEY(p, k) AUTO PARTITION BY LIST(p) ()"+oneBucket+")")
			m.exec("SET group_commit = async_mode")
			m.lightChange()
			changes := []func(){m.lightChange, m.heavyChange, m.changePartition, m.changePartition, m.mistake, m.insert}
			for range 10 {
				if m.insert(); m.IntN(3) > 0 {
					m.kill()
				}
				for range 3 {
					changes[m.IntN(len(changes))]()
				}
				if m.IntN(2) == 0 {
					m.check()
				}
			}
			m.finishJob()
			m.check()
			for p := range 3 {
				for _, rows := range slices.Backward(m.bin[p]) {
					m.do("ALTER TABLE t DROP PARTITION IF EXISTS p%d1 FORCE", p)
					m.do("RECOVER PARTITION p%d1 FROM t", p)
					m.live[p] = rows
					m.check()
				}
			}
		})
	}
}
