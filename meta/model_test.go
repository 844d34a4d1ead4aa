package meta

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// The model is a second, much simpler telling of the rules: it keeps every
// transaction for ever, in one slice, and recomputes what it needs. A run
// sends random commands (repeated, stale, in any order) to both and compares
// the decision, and after each step the whole state.

type modelTxn struct {
	id, table  int64
	label      string
	req        [16]byte
	state      txn.State
	backend    int
	boot       uint64
	owner      uint64
	group, wal bool
	// twoPhase is set once it was PRECOMMITTED.
	twoPhase bool
	// file says that the WAL is on the backend's disk.
	file      bool
	released  bool
	deadline  int64
	parts     []txn.PartitionCommit
	published map[int64]bool
	// since is when the label may be given up from, -1 while it may not.
	since     int64
	ended     int
	forgotten bool
	// closes is the end of a group's lifetime. behind are the transactions that had begun at
	// its first commit, passed the versions that it counts as, by partition.
	closes int64
	behind []*modelTxn
	passed map[int64]int64
	// made says that a server has made the label. members is 0 unless the record is that of a draft with members.
	made    bool
	members int
	// finishedAt is one more than the time at which the state became final.
	finishedAt int64
}

// size is how many transactions clients see in the record.
func (t *modelTxn) size() int { return max(t.members, 1) }

// hasWAL is whether the record must outlive everything.
func (t *modelTxn) hasWAL() bool { return t.wal && !t.released }

type modelPartition struct {
	// log are the transactions of versions 2, 3, ...
	log     []*modelTxn
	visible int64
	missing map[string]bool
}

type modelReplica struct {
	id, backend int64
	cloning     bool
	cloned      bool
	// since is the id of the first transaction after it was added, while it waits for earlier ones.
	since int64
}

type modelBackend struct {
	id      int64
	boot    uint64
	used    uint64
	alive   bool
	downAt  int64
	drained bool
	// roots counts the disks that it had, one at a time.
	roots int
}

type model struct {
	s        *State
	index    uint64
	log      [][]byte // the commands so far
	clock    int64
	term     uint64
	inTerm   int64
	db       int64
	other    int64 // a database without tables
	tables   []*Table
	views    map[string]string // their queries
	backends []*modelBackend
	txns     []*modelTxn
	parts    map[int64]*modelPartition
	replicas map[int64][]*modelReplica // by tablet
	begins   []*BeginTxn
	drafts   []*modelDraft
	nextReq  byte
	finishes []finished
	fes      []*modelFrontend
	asked    []*asked
	mode     string // the global variable that statements set
	// ends counts transactions that ended, for their order.
	ends int
}

const modelLabelMax, modelQuota = 6, 12

// modelOwners of the modelBackends coordinate loads.
const modelOwners, modelBackends = 3, 5

func newModel(t *rapid.T) *model {
	m := &model{s: New(), views: map[string]string{}, parts: map[int64]*modelPartition{}, replicas: map[int64][]*modelReplica{}}
	m.apply(t, &InitCluster{ClusterID: "c", MetaEpoch: 1})
	m.apply(t, &RaiseFeatureLevel{Level: FeatureLevel})
	m.apply(t, &SetConfig{Key: ConfigMaxRunningTxns, Value: fmt.Sprint(modelQuota)})
	m.apply(t, &SetConfig{Key: ConfigLabelMax, Value: fmt.Sprint(modelLabelMax)})
	m.db = m.apply(t, &CreateDatabase{Name: "d"}).ID
	m.other = m.apply(t, &CreateDatabase{Name: "other"}).ID
	m.fes = []*modelFrontend{{id: "fe0"}, {id: "fe1"}, {id: "fe2"}}
	for i := range modelBackends {
		res := m.apply(t, &RegisterBackend{UUID: fmt.Sprintf("be%d", i), Host: fmt.Sprintf("h%d", i), HeartbeatPort: 9050, FeatureLevel: FeatureLevel})
		m.backends = append(m.backends, &modelBackend{id: res.ID, boot: 1, alive: true})
	}
	for i, keys := range []KeysType{DuplicateKeys, UniqueKeys} {
		table := &Table{
			Name: fmt.Sprintf("t%d", i), Keys: keys, Columns: []Column{{Name: "k"}}, Buckets: 2,
			Props: Properties{ReplicationNum: 3}, Partitions: []*Partition{m.partition("p0"), m.partition("p1")},
		}
		id := m.apply(t, &CreateTable{DB: "d", Table: table}).ID
		made := m.s.Table(id)
		m.tables = append(m.tables, made)
		for _, p := range made.Partitions {
			m.parts[p.ID] = &modelPartition{visible: 1, missing: map[string]bool{}}
			for _, tablet := range p.Tablets {
				for _, r := range tablet.Replicas {
					m.replicas[tablet.ID] = append(m.replicas[tablet.ID], &modelReplica{id: r.ID, backend: r.BackendID})
				}
			}
		}
	}
	return m
}

func (m *model) partition(name string) *Partition {
	p := &Partition{Name: name}
	for b := range 2 {
		tablet := &Tablet{Bucket: b}
		for _, be := range m.backends[:3] {
			tablet.Replicas = append(tablet.Replicas, Replica{BackendID: be.id})
		}
		p.Tablets = append(p.Tablets, tablet)
	}
	return p
}

func (m *model) apply(t *rapid.T, c Command) Result {
	t.Helper()
	return m.applyWant(t, c, 0, true)
}

// applyWant sends a command through the codec and compares the decision.
func (m *model) applyWant(t *rapid.T, c Command, want doriserr.Kind, ok bool) Result {
	t.Helper()
	data, err := EncodeCommand(c, m.s.FeatureLevel())
	if err != nil {
		t.Fatal(err)
	}
	decoded, err := DecodeCommand(data)
	if err != nil {
		t.Fatal(err)
	}
	m.log = append(m.log, data)
	m.index++
	res, err := m.s.Apply(m.index, decoded)
	switch {
	case ok && err != nil:
		t.Fatalf("%s %+v: %v", CommandName(c), c, err)
	case !ok && !doriserr.Is(err, want):
		t.Fatalf("%s %+v: error %v, want kind %s", CommandName(c), c, err, want)
	}
	return res
}

// pick is a random transaction that was ever begun; nil before the first.
func (m *model) pick(t *rapid.T) *modelTxn {
	if len(m.txns) == 0 {
		t.Skip("no transaction yet")
	}
	// Prefer the latest ones: those are undecided.
	back := rapid.IntRange(0, min(len(m.txns), 12)-1).Draw(t, "txn from the end")
	return m.txns[len(m.txns)-1-back]
}

func (m *model) begin(t *rapid.T) {
	if len(m.begins) > 0 && rapid.IntRange(0, 4).Draw(t, "repeat") == 0 {
		m.repeatBegin(t)
		return
	}
	b := rapid.IntRange(0, 2).Draw(t, "backend")
	be := m.backends[b]
	table := m.tables[rapid.IntRange(0, 1).Draw(t, "table")]
	m.nextReq++
	c := &BeginTxn{
		RequestID: [16]byte{m.nextReq, byte(len(m.begins) >> 8)}, DBID: m.db, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion,
		Owner:     txn.Owner{BackendID: be.id, BootEpoch: be.boot},
		TimeoutMs: int64(rapid.SampledFrom([]int{1000, 60000}).Draw(t, "timeout")), WallMs: 1,
	}
	kind := rapid.SampledFrom([]string{"normal", "sync", "async"}).Draw(t, "kind")
	c.Label = rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "label")
	if kind != "normal" {
		c.Group = &txn.GroupRecord{Async: kind == "async", LifeMs: c.TimeoutMs - 1000}
		c.Label = fmt.Sprintf("group_commit_%d", len(m.begins))
	}
	stale := be.boot > 1 && rapid.IntRange(0, 9).Draw(t, "stale") == 0
	if stale {
		c.Owner.BootEpoch--
	}
	taken := false
	for _, x := range m.txns {
		taken = taken || x.label == c.Label && x.state != txn.Aborted && !x.forgotten
	}
	switch {
	case stale:
		m.applyWant(t, c, doriserr.StaleEpoch, false)
		return
	case be.drained && c.Group != nil:
		m.applyWant(t, c, doriserr.NotAdmitted, false)
		return
	case kind == "async" && table.Keys == UniqueKeys && m.orderedElsewhere(table, b):
		m.applyWant(t, c, doriserr.Blocked, false)
		return
	case taken:
		m.applyWant(t, c, doriserr.LabelExists, false)
		return
	case m.running() >= modelQuota && kind != "async":
		m.applyWant(t, c, doriserr.ExceededLimit, false)
		return
	}
	res := m.applyWant(t, c, 0, true)
	be.used = be.boot
	m.begins = append(m.begins, c)
	m.txns = append(m.txns, &modelTxn{
		id: res.ID, table: table.ID, label: c.Label, req: c.RequestID, state: txn.Prepare, backend: b, boot: be.boot, owner: 1,
		group: c.Group != nil, made: c.Group != nil, wal: kind == "async", file: kind == "async" && rapid.Bool().Draw(t, "WAL file"),
		deadline: m.clock + c.TimeoutMs, published: map[int64]bool{}, since: -1,
		closes: m.clock + c.TimeoutMs - 1000, passed: map[int64]int64{},
	})
}

// running is how much of the database's quota is used.
func (m *model) running() (n int) {
	for _, x := range m.txns {
		if !x.state.Final() && !x.hasWAL() {
			n += x.size()
		}
	}
	return n
}

// repeatBegin sends an earlier begin again: it gets its transaction, unless
// that is forgotten or the sender's incarnation is over.
func (m *model) repeatBegin(t *rapid.T) {
	i := rapid.IntRange(0, len(m.begins)-1).Draw(t, "begin")
	c, x := m.begins[i], m.txns[i]
	if c.Owner.BootEpoch != m.backends[x.backend].boot {
		m.applyWant(t, c, doriserr.StaleEpoch, false)
		return
	}
	if x.forgotten {
		t.Skip("the begin is forgotten and would begin anew")
	}
	if res := m.applyWant(t, c, 0, true); res.ID != x.id {
		t.Fatalf("a repeated begin of %d got %d", x.id, res.ID)
	}
}

// ownerOf is a transaction's owner, or a wrong one.
func (m *model) ownerOf(t *rapid.T, x *modelTxn) (o txn.Owner, right bool) {
	o = txn.Owner{BackendID: m.backends[x.backend].id, BootEpoch: x.boot, OwnerEpoch: x.owner}
	switch rapid.IntRange(0, 9).Draw(t, "owner") {
	case 0:
		o.OwnerEpoch--
		return o, false
	case 1:
		other := m.backends[(x.backend+1)%modelOwners]
		return txn.Owner{BackendID: other.id, BootEpoch: other.boot, OwnerEpoch: x.owner}, false
	}
	return o, o.BootEpoch == m.backends[x.backend].boot
}

func (m *model) commit(t *rapid.T)    { m.commitOrPrecommit(t, false) }
func (m *model) precommit(t *rapid.T) { m.commitOrPrecommit(t, true) }

func (m *model) commitOrPrecommit(t *rapid.T, twoPhase bool) {
	x := m.pick(t)
	o, right := m.ownerOf(t, x)
	c := &CommitTxn{TxnID: x.id, Owner: o, LoadedRows: 5, WallMs: 2, TwoPhase: twoPhase}
	if twoPhase {
		c.PrecommitTimeoutMs = int64(rapid.SampledFrom([]int{1000, 60000}).Draw(t, "precommit timeout"))
	} else {
		c.Small = rapid.IntRange(0, 2).Draw(t, "small") == 0
	}
	table := m.s.Table(x.table)
	c.Partitions = m.someRowsets(t, table, x.id)
	switch {
	case o.BootEpoch != m.bootOf(o.BackendID):
		m.applyWant(t, c, doriserr.StaleEpoch, false)
	case x.forgotten:
		m.applyWant(t, c, doriserr.TxnNotFound, false)
	case !right:
		m.applyWant(t, c, doriserr.StaleEpoch, false)
	case x.state == txn.Aborted, c.TwoPhase && x.group:
		m.applyWant(t, c, doriserr.TxnState, false)
	case x.state == txn.Precommitted && !c.TwoPhase, x.state != txn.Prepare && c.TwoPhase && !x.twoPhase:
		// The first is not the backend's to decide, the second was never
		// pre-committed.
		m.applyWant(t, c, doriserr.TxnState, false)
	case x.state != txn.Prepare:
		res := m.applyWant(t, c, 0, true)
		m.sameVersions(t, x, res.Txn)
	case table.Keys == UniqueKeys && (m.waits(x) || m.tied(x, c.Partitions)):
		m.applyWant(t, c, doriserr.Blocked, false)
	case !m.majority(c.Partitions):
		m.applyWant(t, c, doriserr.FewReplicas, false)
	case c.TwoPhase:
		res := m.applyWant(t, c, 0, true)
		x.state, x.twoPhase, x.parts, x.deadline = txn.Precommitted, true, c.Partitions, m.clock+c.PrecommitTimeoutMs
		m.sameVersions(t, x, res.Txn)
	default:
		m.commitWell(t, x, c)
	}
}

// commitWell applies a commit that must succeed.
func (m *model) commitWell(t *rapid.T, x *modelTxn, c *CommitTxn) {
	res := m.applyWant(t, c, 0, true)
	for _, pc := range c.Partitions {
		for _, tc := range pc.Tablets {
			for _, b := range tc.Backends {
				x.published[b] = c.Small
			}
		}
	}
	m.committed(x, c.Partitions)
	m.sameVersions(t, x, res.Txn)
}

func (m *model) someRowsets(t *rapid.T, table *Table, id int64) (parts []txn.PartitionCommit) {
	for _, p := range table.Partitions {
		if rapid.Bool().Draw(t, "partition") {
			pc := txn.PartitionCommit{PartitionID: p.ID}
			for _, tab := range p.Tablets {
				if rapid.Bool().Draw(t, "tablet") {
					pc.Tablets = append(pc.Tablets, txn.TabletCommit{TabletID: tab.ID, RowsetID: [16]byte{byte(id), byte(tab.ID)}, Rows: 1, Backends: m.someBackends(t)})
				}
			}
			if len(pc.Tablets) > 0 {
				parts = append(parts, pc)
			}
		}
	}
	return parts
}

func (m *model) bootOf(backend int64) uint64 {
	i := slices.IndexFunc(m.backends, func(b *modelBackend) bool { return b.id == backend })
	return m.backends[i].boot
}

func (m *model) someBackends(t *rapid.T) []int64 {
	var out []int64
	for _, b := range m.backends {
		if rapid.IntRange(0, 4).Draw(t, "holds") > 0 {
			out = append(out, b.id)
		}
	}
	return out
}

// holdsRows reports whether t is a group with uncommitted rows of a table in its WAL.
func (t *modelTxn) holdsRows(table int64) bool {
	return t.wal && t.state == txn.Prepare && t.table == table
}

func (m *model) orderedElsewhere(table *Table, backend int) bool {
	return slices.ContainsFunc(m.txns, func(y *modelTxn) bool {
		return y.holdsRows(table.ID) && y.backend != backend && len(y.passed) == 0
	})
}

// waits puts x in line and reports whether a group is ahead of it.
func (m *model) waits(x *modelTxn) bool {
	if x.wal {
		return slices.ContainsFunc(m.txns, func(y *modelTxn) bool { return y.id < x.id && y.holdsRows(x.table) && y.backend == x.backend })
	}
	if x.behind == nil {
		x.behind = m.txns
	}
	return slices.ContainsFunc(x.behind, func(y *modelTxn) bool { return y.holdsRows(x.table) && y.owner == 1 && m.clock < y.closes })
}

// tied reports whether an earlier group counts as the same version as x.
func (m *model) tied(x *modelTxn, parts []txn.PartitionCommit) bool {
	return slices.ContainsFunc(parts, func(pc txn.PartitionCommit) bool {
		v := x.passed[pc.PartitionID]
		return v != 0 && slices.ContainsFunc(m.txns, func(y *modelTxn) bool { return y.id < x.id && y.holdsRows(x.table) && y.passed[pc.PartitionID] == v })
	})
}

func missingKey(tablet, backend, version int64) string {
	return fmt.Sprintf("%d/%d/%d", tablet, backend, version)
}

// gapFree recomputes whether a replica has every version of a partition up to
// one.
func (p *modelPartition) gapFree(tablet, backend, through int64) bool {
	for v := int64(2); v <= through; v++ {
		if p.missing[missingKey(tablet, backend, v)] {
			return false
		}
	}
	return true
}

func (m *model) majority(parts []txn.PartitionCommit) bool {
	for _, pc := range parts {
		p := m.parts[pc.PartitionID]
		for _, tc := range pc.Tablets {
			if !m.quorum(tc.TabletID, func(b int64) bool {
				return slices.Contains(tc.Backends, b) && p.gapFree(tc.TabletID, b, int64(len(p.log))+1)
			}) {
				return false
			}
		}
	}
	return true
}

// survives is whether each tablet has a majority for a second phase, or else too few live
// replicas with its rows to have one, and one of those that can be cloned from.
func (m *model) survives(parts []txn.PartitionCommit) bool {
	for _, pc := range parts {
		p := m.parts[pc.PartitionID]
		for _, tc := range pc.Tablets {
			has := func(b int64) bool { return slices.Contains(tc.Backends, b) }
			good := func(b int64) bool { return has(b) && p.gapFree(tc.TabletID, b, int64(len(p.log))+1) }
			source := slices.ContainsFunc(m.replicas[tc.TabletID], func(r *modelReplica) bool {
				return !r.cloning && good(r.backend) && m.backend(r.backend).alive
			})
			if !m.quorum(tc.TabletID, good) && (m.quorum(tc.TabletID, func(b int64) bool { return has(b) && m.backend(b).alive }) || !source) {
				return false
			}
		}
	}
	return true
}

func (m *model) backend(id int64) *modelBackend {
	return m.backends[slices.IndexFunc(m.backends, func(b *modelBackend) bool { return b.id == id })]
}

// awaitsLoads is whether a new replica must not count yet.
func (m *model) awaitsLoads(part *Partition, tablet int64, r *modelReplica) bool {
	on := func(is func(*modelBackend) bool) bool {
		return slices.ContainsFunc(m.replicas[tablet], func(o *modelReplica) bool { return !o.cloning && is(m.backend(o.backend)) })
	}
	repair := on(func(b *modelBackend) bool { return !b.alive }) && !on(func(b *modelBackend) bool { return b.alive && b.drained })
	p := m.parts[part.ID]
	serves := on(func(b *modelBackend) bool { return b.alive && p.gapFree(tablet, b.id, int64(len(p.log))+1) })
	return r.since != 0 && !repair && serves && slices.ContainsFunc(m.txns, func(x *modelTxn) bool {
		if x.state == txn.Precommitted {
			return !(&txn.Txn{Partitions: x.parts}).Holds(part.ID, tablet, r.backend)
		}
		return x.state == txn.Prepare && x.id < r.since && !x.wal && x.table == m.s.PartitionTable(part.ID).ID
	})
}

// quorum is whether a majority of the replicas of a tablet that count is good.
func (m *model) quorum(tablet int64, good func(backend int64) bool) bool {
	n, of := 0, 0
	for _, r := range m.replicas[tablet] {
		if r.cloning {
			continue
		}
		of++
		if good(r.backend) {
			n++
		}
	}
	return n >= of/2+1
}

func (m *model) committed(x *modelTxn, parts []txn.PartitionCommit) {
	x.state = txn.Committed
	x.parts = nil
	for _, pc := range parts {
		p := m.parts[pc.PartitionID]
		p.log = append(p.log, x)
		pc.Version = int64(len(p.log)) + 1
		x.parts = append(x.parts, pc)
		for _, y := range m.txns {
			earlier := slices.Contains(x.behind, y) || x.wal && y.id < x.id && len(y.passed) > 0
			if earlier && y.holdsRows(x.table) && y.passed[pc.PartitionID] == 0 {
				y.passed[pc.PartitionID] = pc.Version - 1
			}
		}
		for _, tc := range pc.Tablets {
			for _, r := range m.replicas[tc.TabletID] {
				if !slices.Contains(tc.Backends, r.backend) {
					p.missing[missingKey(tc.TabletID, r.backend, pc.Version)] = true
				}
			}
		}
	}
	m.advance()
}

// advance looks at every transaction until none becomes visible.
func (m *model) advance() {
	for again := true; again; {
		again = false
		for _, x := range m.txns {
			if x.state == txn.Committed && m.ready(x) {
				x.state, again = txn.Visible, true
				for _, pc := range x.parts {
					m.parts[pc.PartitionID].visible = pc.Version
				}
				m.ended(x)
			}
		}
	}
}

func (m *model) ready(x *modelTxn) bool {
	for _, pc := range x.parts {
		p := m.parts[pc.PartitionID]
		if p.visible != pc.Version-1 {
			return false
		}
		for _, tc := range pc.Tablets {
			if !m.quorum(tc.TabletID, func(b int64) bool {
				return slices.Contains(tc.Backends, b) && x.published[b] && p.gapFree(tc.TabletID, b, pc.Version)
			}) {
				return false
			}
		}
	}
	return true
}

// ended starts the time after which a label may be given up.
func (m *model) ended(x *modelTxn) {
	if x.state.Final() && x.finishedAt == 0 {
		x.finishedAt = m.clock + 1
	}
	if x.group && !x.wal {
		x.released = true
	}
	if x.state.Final() && !x.hasWAL() && x.since < 0 {
		m.ends++
		x.since, x.ended = m.clock, m.ends
	}
}

func (m *model) sameVersions(t *rapid.T, x *modelTxn, got *txn.Txn) {
	t.Helper()
	if got.State == txn.Visible && x.state == txn.Visible && got.Partitions == nil {
		return // every backend has it durably: its publish list is gone
	}
	if got.State != x.state || len(got.Partitions) != len(x.parts) {
		t.Fatalf("transaction %d is %s with %d partitions, want %s with %d", x.id, got.State, len(got.Partitions), x.state, len(x.parts))
	}
	for _, pc := range got.Partitions {
		if want := x.passed[pc.PartitionID]; pc.CountsAs != want {
			t.Fatalf("transaction %d counts as version %d, want %d", x.id, pc.CountsAs, want)
		}
	}
	for _, pc := range x.parts {
		if v := got.Version(pc.PartitionID); v != pc.Version {
			t.Fatalf("transaction %d has version %d of partition %d, want %d", x.id, v, pc.PartitionID, pc.Version)
		}
	}
}

// check compares the whole state and the invariants of package txn.
func (m *model) check(t *rapid.T) {
	m.checkViews(t)
	m.checkDrafts(t)
	groups := map[int64]bool{}
	owners := map[string]int64{}
	for _, x := range m.txns {
		got := m.s.Txn(x.id)
		if x.forgotten != (got == nil) {
			t.Fatalf("transaction %d is known: %v, want %v", x.id, got != nil, !x.forgotten)
		}
		if x.hasWAL() {
			groups[x.id] = true
		}
		if got == nil {
			continue
		}
		if got.State != x.state || got.HasWAL() != x.hasWAL() || got.Owner.OwnerEpoch != x.owner {
			t.Fatalf("transaction %d is %s, WAL %v, owner epoch %d; want %s, %v, %d", x.id, got.State, got.HasWAL(), got.Owner.OwnerEpoch, x.state, x.hasWAL(), x.owner)
		}
		if got.State != txn.Aborted {
			if other := owners[x.label]; other != 0 {
				t.Fatalf("label %s belongs to transactions %d and %d", x.label, other, x.id)
			}
			owners[x.label] = x.id
			if by := m.s.TxnByLabel(m.db, x.label); by == nil || by.ID != x.id {
				t.Fatalf("label %s finds %v, want transaction %d", x.label, by, x.id)
			}
		}
	}
	n := 0
	for _, be := range m.backends {
		for _, g := range m.s.Groups(be.id) {
			if !groups[g.ID] {
				t.Fatalf("group %d is outstanding and should not be", g.ID)
			}
			n++
		}
	}
	if n != len(groups) {
		t.Fatalf("%d groups are outstanding, want %d", n, len(groups))
	}
	m.checkVersions(t)
	if got := m.s.GlobalVars()["mode"]; got != m.mode {
		t.Fatalf("the variable is %q, want %q", got, m.mode)
	}
}

func (m *model) checkVersions(t *rapid.T) {
	for id, p := range m.parts {
		v, ok := m.s.PartitionVersion(id)
		if !ok || v.Visible != p.visible || v.Committed != int64(len(p.log))+1 {
			t.Fatalf("partition %d has versions %+v, want visible %d, committed %d", id, v, p.visible, len(p.log)+1)
		}
		for i, x := range p.log {
			if (x.state == txn.Visible) != (int64(i)+2 <= p.visible) {
				t.Fatalf("partition %d: version %d is %s with visible version %d", id, i+2, x.state, p.visible)
			}
		}
		for _, table := range m.tables {
			for _, tablet := range m.s.Table(table.ID).Partitions {
				m.checkReplicas(t, tablet)
			}
		}
		list, complete := m.s.PublishList(id, p.visible)
		if !complete || len(list) != len(p.log)-int(p.visible)+1 {
			t.Fatalf("partition %d lists %d versions above the visible one, want %d", id, len(list), len(p.log)-int(p.visible)+1)
		}
	}
}

// checkReplicas compares a partition's replicas with the catalog and the rules.
func (m *model) checkReplicas(t *rapid.T, part *Partition) {
	p := m.parts[part.ID]
	committed := int64(len(p.log)) + 1
	for _, tablet := range part.Tablets {
		want := m.replicas[tablet.ID]
		if len(tablet.Replicas) != len(want) {
			t.Fatalf("tablet %d has %d replicas, want %d", tablet.ID, len(tablet.Replicas), len(want))
		}
		for i, r := range tablet.Replicas {
			if w := want[i]; r != (Replica{ID: w.id, BackendID: w.backend, Cloning: w.cloning, Cloned: w.cloned, Since: w.since}) {
				t.Fatalf("tablet %d has replica %+v, want %+v", tablet.ID, r, w)
			}
			complete := m.s.GapFree(part.ID, tablet.ID, r.BackendID) >= committed
			if complete != p.gapFree(tablet.ID, r.BackendID, committed) {
				t.Fatalf("tablet %d on backend %d: complete %v", tablet.ID, r.BackendID, complete)
			}
		}
	}
}

func TestModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { runModel(t) })
}

func runModel(t *rapid.T) *model {
	m := newModel(t)
	t.Repeat(map[string]func(*rapid.T){
		"":              m.check,
		"begin":         m.begin,
		"begin again":   m.begin,
		"commit":        m.commit,
		"commit again":  m.commit,
		"draft":         m.draft,
		"commit draft":  m.commitDraft,
		"give up draft": m.giveUpDraft,
		"precommit":     m.precommit,
		"publish":       m.publish,
		"publish again": m.publish,
		"abort":         m.abort,
		"finish":        m.finish,
		"restart":       m.restart,
		"take over":     m.takeOver,
		"release":       m.release,
		"alive":         m.alive,
		"drain":         m.drain,
		"tick":          m.tick,
		"clean label":   m.cleanLabel,
		"durable":       m.durable,
		"repair":        m.repair,
		"written":       m.written,
		"missing":       m.missed,
		"add replica":   m.addReplica,
		"drop replica":  m.dropReplica,
		"lose root":     m.loseRoot,
		"reload":        m.reload,
		"ask":           m.ask,
		"attempt":       m.attempt,
		"attempt again": m.attempt,
		"stop waiting":  m.stopWaiting,
		"start FE":      m.startFrontend,
		"register FE":   m.registerFrontend,
		"view":          m.view,
	})
	m.replay(t)
	return m
}

// replay applies the whole log to a new State: one that was reloaded on the way decides
// alike, and comes to the same state.
func (m *model) replay(t *rapid.T) {
	s := New()
	for i, data := range m.log {
		c, err := DecodeCommand(data)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = s.Apply(uint64(i)+1, c) // its decisions were compared before
	}
	want, err := s.Snapshot().Hash()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := m.s.Snapshot().Hash(); err != nil || got != want {
		t.Fatalf("a state that was reloaded differs from one that was not: %x and %x, %v", got, want, err)
	}
}
