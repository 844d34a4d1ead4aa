package partition

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/test/effort"
	"dorisgo/value"
)

// The model runs the real metadata and the real choice of partitions for backends whose
// catalogs lag. Its own account is plain: a row belongs to the partition that it had when it
// was acknowledged, and follows the rows that were acknowledged before it.

const lifetime = 10

type row struct{ key, n int }

type load struct {
	*txn.Txn
	from *backend
	rows []row
	// written are the rows by partition, nil until they are on replicas.
	written map[*meta.Partition][]int
}

type backend struct {
	owner   txn.Owner
	catalog *meta.Table
	open    *load
}

type version struct {
	countsAs int64
	rows     []int
}

type model struct {
	*testing.T
	*rand.Rand
	s        *meta.State
	id       int64
	backends []*backend
	waiting  []*load
	n        int
	// want and stored are by partition id.
	want   map[int64]*[]int
	stored map[int64][]version
}

func (m *model) try(c meta.Command, refusals ...doriserr.Kind) (meta.Result, bool) {
	m.Helper()
	res, err := m.s.Apply(m.s.Index()+1, must(meta.DecodeCommand(must(meta.EncodeCommand(c, 1)))))
	if err != nil && !slices.Contains(refusals, doriserr.KindOf(err)) {
		m.Fatalf("%s: %v", meta.CommandName(c), err)
	}
	return res, err == nil
}

func (m *model) table() *meta.Table { return m.s.Table(m.id) }

func (m *model) backend() *backend { return m.backends[m.IntN(len(m.backends))] }

func (m *model) key() int { return m.IntN(3) }

func (m *model) name() string { return fmt.Sprint("p", m.key(), "1") }

func (m *model) tick() { m.try(&meta.Tick{DeltaMs: lifetime, Term: 1}) }

func (m *model) hear() { m.backend().catalog = m.table() }

func find(t *meta.Table, epoch uint64, key int) *meta.Partition {
	return NewLocator(t, epoch).Find(rowsOf(t, fmt.Sprint(key)), 0)
}

func (m *model) cover(b *backend, key int) {
	for find(b.catalog, b.catalog.Epoch, key) == nil {
		parts := must(Needed(b.catalog, b.catalog.Epoch, rowsOf(b.catalog, fmt.Sprint(key))))
		parts[0].Tablets = []*meta.Tablet{{Replicas: []meta.Replica{{BackendID: b.owner.BackendID}}}}
		m.try(&meta.AddPartitions{TableID: m.id, Partitions: parts, IfFree: true})
		b.catalog = m.table()
	}
}

func (m *model) begin(b *backend, g *txn.GroupRecord) *load {
	t := b.catalog
	c := &meta.BeginTxn{DBID: t.DBID, TableID: t.ID, TableEpoch: t.Epoch, Label: fmt.Sprint("l", m.s.Index()), Owner: b.owner, Group: g, TimeoutMs: 1000}
	if res, ok := m.try(c, doriserr.SchemaChanged, doriserr.Blocked); ok {
		return &load{Txn: res.Txn, from: b}
	}
	b.catalog = m.table()
	return nil
}

func (m *model) rows(p *meta.Partition) *[]int {
	m.want[p.ID] = cmp.Or(m.want[p.ID], new([]int))
	return m.want[p.ID]
}

func (m *model) join(l *load, key int) {
	m.n++
	want := m.rows(find(l.from.catalog, l.from.catalog.Epoch, key))
	l.rows, *want = append(l.rows, row{key, m.n}), append(*want, m.n)
}

func (m *model) async() {
	b, key := m.backend(), m.key()
	m.cover(b, key)
	if g := b.open; g == nil || g.TableEpoch != b.catalog.Epoch || g.Closes() <= m.s.Clock() {
		if b.open = m.begin(b, &txn.GroupRecord{Async: true, LifeMs: lifetime}); b.open == nil {
			return
		}
		m.waiting = append(m.waiting, b.open)
	}
	m.join(b.open, key)
}

func (m *model) alone() {
	b, key := m.backend(), m.key()
	b.catalog = m.table()
	m.cover(b, key)
	l := m.begin(b, nil)
	m.join(l, key)
	m.tick()
	if m.write(l); !m.commit(l) {
		m.Fatal("a load was refused")
	}
}

func (m *model) write(l *load) {
	if l.from.open == l {
		l.from.open = nil
	}
	l.written = map[*meta.Partition][]int{}
	for _, r := range l.rows {
		p := find(l.from.catalog, l.TableEpoch, r.key)
		if p == nil {
			m.Fatalf("acknowledged row %d has no partition", r.n)
		}
		if p.Tablets != nil {
			l.written[p] = append(l.written[p], r.n)
		}
	}
}

func (m *model) commit(l *load) bool {
	c, rows := &meta.CommitTxn{TxnID: l.ID, Owner: l.Owner}, map[int64][]int{}
	for p, ns := range l.written {
		tablet := txn.TabletCommit{TabletID: p.Tablets[0].ID, Rows: 1, Backends: []int64{p.Tablets[0].Replicas[0].BackendID}}
		c.Partitions, rows[p.ID] = append(c.Partitions, txn.PartitionCommit{PartitionID: p.ID, Tablets: []txn.TabletCommit{tablet}}), ns
	}
	res, ok := m.try(c, doriserr.SchemaChanged, doriserr.Blocked, doriserr.UnknownTable)
	for _, pc := range res.Txn.Partitions {
		m.stored[pc.PartitionID] = append(m.stored[pc.PartitionID], version{cmp.Or(pc.CountsAs, pc.Version), rows[pc.PartitionID]})
	}
	return ok
}

// advance writes a group, or commits it. One that is refused is replayed later.
func (m *model) advance() {
	if len(m.waiting) == 0 {
		return
	}
	i := m.IntN(len(m.waiting))
	switch l := m.waiting[i]; {
	case l.written == nil:
		m.write(l)
	case m.commit(l):
		m.waiting = slices.Delete(m.waiting, i, i+1)
	default:
		l.written = nil
	}
}

func (m *model) truncate() {
	names := [][]string{nil, {m.name()}, {m.name()}}[m.IntN(3)]
	raised, _ := m.try(&meta.RaiseTableEpoch{TableID: m.id})
	m.hear()
	m.tick()
	old, _ := m.table().Named(names)
	m.try(&meta.TruncateTable{TableID: m.id, Epoch: raised.Epoch, Partitions: names}, doriserr.Analysis)
	for _, p := range old {
		*m.rows(p) = nil
		m.want[m.table().PartitionByName(p.Name).ID] = m.rows(p)
	}
}

func (m *model) drop() {
	m.try(&meta.DropPartitions{TableID: m.id, Names: []string{m.name()}, IfExists: true, Force: m.IntN(3) == 0})
}

func (m *model) recover() {
	name, t := m.name(), m.table()
	can := t.PartitionByName(name) == nil && slices.ContainsFunc(t.AllPartitions(), func(p *meta.Partition) bool { return p.Name == name })
	if _, ok := m.try(&meta.RecoverPartition{TableID: m.id, Name: name}, doriserr.Analysis); ok != can {
		m.Fatalf("RECOVER of %s: %v", name, ok)
	}
}

// mistake drops the table or its database for a while.
func (m *model) mistake() {
	steps := [][]meta.Command{
		{&meta.DropTable{DB: "d", Name: "t"}, &meta.RecoverTable{DB: "d", Name: "t"}},
		{&meta.DropDatabase{Name: "d"}, &meta.RecoverDatabase{Name: "d"}},
	}[m.IntN(2)]
	m.try(steps[0])
	m.advance()
	if m.IntN(4) == 0 {
		var b bytes.Buffer
		must(0, m.s.Snapshot().Write(&b))
		m.s = must(meta.Restore(&b))
	}
	m.try(steps[1])
}

func (m *model) expire() { m.try(&meta.Tick{DeltaMs: 12 * 3600_000, Term: 1}) }

func (m *model) run() {
	for i := range 3 {
		res, _ := m.try(&meta.RegisterBackend{UUID: fmt.Sprint(i), Host: fmt.Sprint(i)})
		m.backends = append(m.backends, &backend{owner: txn.Owner{BackendID: res.ID, BootEpoch: 1}})
	}
	def := tableOf(meta.ByList, value.Int)
	def.Keys, def.Props.ReplicationNum = meta.UniqueKeys, 1
	m.try(&meta.CreateDatabase{Name: "d"})
	made, _ := m.try(&meta.CreateTable{DB: "d", Table: def})
	m.id = made.ID
	for _, b := range m.backends {
		b.catalog = m.table()
	}
	steps := []func(){m.async, m.async, m.async, m.alone, m.advance}
	// Each run leaves some steps out, so that they do not hide the faults of others.
	for _, step := range []func(){m.advance, m.hear, m.tick, m.truncate, m.drop, m.drop, m.recover, m.mistake, m.expire} {
		if m.IntN(2) == 0 {
			steps = append(steps, step)
		}
	}
	for range 40 {
		steps[m.IntN(len(steps))]()
	}
	for i := 0; len(m.waiting) > 0; i++ {
		m.advance()
		if m.hear(); i == 10_000 {
			m.Fatal("a group is never committed")
		}
	}
	m.check()
}

func (m *model) check() {
	for _, p := range m.table().AllPartitions() {
		var got []int
		slices.SortStableFunc(m.stored[p.ID], func(a, b version) int { return cmp.Compare(a.countsAs, b.countsAs) })
		for _, v := range m.stored[p.ID] {
			got = append(got, v.rows...)
		}
		if !slices.Equal(got, *m.rows(p)) {
			m.Fatalf("partition %s (%d) has rows %v, want %v", p.Name, p.ID, got, *m.rows(p))
		}
	}
	m.expire()
	m.expire()
	for id := range m.want {
		if t := m.table(); len(t.Dropped) > 0 || m.s.Erased(id) != (t.PartitionByID(id) == nil) {
			m.Fatalf("after a day: partition %d is erased: %v, and %d dropped ones are left", id, m.s.Erased(id), len(t.Dropped))
		}
	}
}

func TestModel(t *testing.T) {
	for seed := uint64(0); seed < effort.Pick[uint64](30, 150, 600) && !t.Failed(); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			(&model{T: t, Rand: rand.New(rand.NewPCG(seed, 0)), s: meta.New(), want: map[int64]*[]int{}, stored: map[int64][]version{}}).run()
		})
	}
}
