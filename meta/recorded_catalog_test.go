package meta

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"dorisgo/meta/txn"
	"dorisgo/value"
)

// catalogWalk sends random commands that replace rows, build indexes and use the recycle bin, which
// the models do not. It has no opinion of the answers: a recording keeps them, refusals too.
type catalogWalk struct {
	*rand.Rand
	t      *testing.T
	s      *State
	log    [][]byte
	db     int64
	owner  txn.Owner
	other  int64 // a backend for new replicas
	tables []int64
	txns   []int64
}

func newCatalogWalk(t *testing.T, seed uint64) *catalogWalk {
	w := &catalogWalk{Rand: rand.New(rand.NewPCG(seed, 0)), t: t, s: New()}
	w.send(&InitCluster{ClusterID: "c", MetaEpoch: 1})
	w.send(&RaiseFeatureLevel{Level: FeatureLevel})
	w.owner = txn.Owner{BackendID: w.register("a"), BootEpoch: 1, OwnerEpoch: 1}
	w.other = w.register("b")
	w.db = w.send(&CreateDatabase{Name: "d"}).ID
	return w
}

// walkClone has the owner report a version durable before the backend of a new clone reports any.
func walkClone(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	table := w.s.GroupTable(w.tables[0])
	part, owner := table.Partitions[0], w.owner.BackendID
	tablet := part.Tablets[0].ID
	load := func(version int64, backends ...int64) {
		x := w.send(&BeginTxn{
			DBID: w.db, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion,
			Label: fmt.Sprint("l", version), Owner: w.owner, TimeoutMs: 30_000,
		}).Txn
		w.send(&CommitTxn{TxnID: x.ID, Owner: w.owner, LoadedRows: 1, Partitions: []txn.PartitionCommit{{
			PartitionID: part.ID, Tablets: []txn.TabletCommit{{TabletID: tablet, Rows: 1, Backends: backends}},
		}}})
		w.send(&PublishDone{TxnID: x.ID, BackendIDs: backends})
		w.send(&ReportDurable{BackendID: owner, BootEpoch: 1, Versions: []DurableVersion{{PartitionID: part.ID, Version: version}}})
	}
	load(2, owner)
	w.send(&AddReplica{TabletID: tablet, BackendID: w.other})
	w.send(&ReportReplica{Event: ReplicaRepaired, TabletID: tablet, BackendID: w.other, BootEpoch: 1, Version: 2})
	load(3, owner, w.other)
	return w.log
}

// walkMove moves a replica beside a load in two phases. The new one is complete before each of them.
func walkMove(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	table := w.s.GroupTable(w.tables[0])
	part := table.Partitions[0]
	tablet := part.Tablets[0].ID
	x := w.send(&BeginTxn{DBID: w.db, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Label: "l", Owner: w.owner, TimeoutMs: 30_000}).Txn
	w.send(&AddReplica{TabletID: tablet, BackendID: w.other})
	for i, c := range []Command{
		&CommitTxn{TxnID: x.ID, Owner: w.owner, TwoPhase: true, Partitions: []txn.PartitionCommit{{
			PartitionID: part.ID, Tablets: []txn.TabletCommit{{TabletID: tablet, Rows: 1, Backends: []int64{w.owner.BackendID}}},
		}}},
		&FinishTwoPhase{DBID: w.db, TxnID: x.ID, Commit: true},
		&DropReplica{TabletID: tablet, ReplicaID: part.Tablets[0].Replicas[0].ID},
	} {
		w.send(&ReportReplica{Event: ReplicaRepaired, TabletID: tablet, BackendID: w.other, BootEpoch: 1, Version: int64(max(i, 1))})
		w.send(c)
	}
	return w.log
}

func walkCatalog(t *testing.T, seed uint64) [][]byte {
	w := newCatalogWalk(t, seed)
	for range 150 {
		w.tables = slices.DeleteFunc(w.tables, func(id int64) bool { return w.s.GroupTable(id) == nil })
		if len(w.tables) < 2 {
			w.create(oneOf(w, "p", "q"))
			continue
		}
		switch table := w.s.GroupTable(oneOf(w, w.tables...)); {
		case w.IntN(3) == 0:
			w.changeCatalog(table)
		case w.IntN(4) == 0:
			w.replacePartitions(table)
		default:
			w.load(table)
		}
	}
	if w.IntN(4) == 0 { // groups that were lost with their backend go with their table
		w.send(&DropBackend{ID: w.owner.BackendID, Force: true})
		w.send(&DropTable{DB: "d", Name: "p", Force: true})
	}
	return w.log
}

func oneOf[T any](w *catalogWalk, all ...T) T { return all[w.IntN(len(all))] }

func (w *catalogWalk) toss() bool { return w.IntN(2) == 0 }

// send returns the zero Result for a refusal.
func (w *catalogWalk) send(c Command) Result {
	Stamp(c, int64(len(w.log)))
	data, err := EncodeCommand(c, w.s.FeatureLevel())
	if err != nil {
		w.t.Fatal(err)
	}
	w.log = append(w.log, data)
	res, err := w.s.Apply(uint64(len(w.log)), c)
	if err != nil {
		return Result{}
	}
	return res
}

func (w *catalogWalk) register(name string) int64 {
	return w.send(&RegisterBackend{UUID: name, Host: name, HeartbeatPort: 9050, FeatureLevel: FeatureLevel}).ID
}

func (w *catalogWalk) create(name string) {
	t := &Table{
		Name: name, Keys: oneOf(w, DuplicateKeys, UniqueKeys), Buckets: 1, Props: Properties{ReplicationNum: 1},
		Columns:      []Column{{Name: "k", Key: true}, {Name: "v", Type: value.Type{Kind: value.Variant}}},
		Partitioning: Partitioning{Kind: ByRange, Columns: []int{0}},
		Partitions:   []*Partition{samplePartition("a", between("a", "m")), samplePartition("m", between("m", "z"))},
	}
	if id := w.send(&CreateTable{DB: "d", Table: t}).ID; id != 0 {
		w.tables = append(w.tables, id)
	}
}

// some are the names of one or two of the partitions, or a name that none has.
func (w *catalogWalk) some(parts []*Partition) []string {
	if len(parts) == 0 {
		return []string{"none"}
	}
	from := w.IntN(len(parts))
	return each(parts[from:min(len(parts), from+oneOf(w, 1, 1, 2))], func(p *Partition) string { return p.Name })
}

func (w *catalogWalk) changeCatalog(t *Table) {
	parts := t.AllPartitions()
	rarely := w.IntN(4) == 0
	switch w.IntN(12) {
	case 0:
		w.send(&ReplaceTable{DB: "d", Name: t.Name, With: oneOf(w, "p", "q"), Swap: w.toss(), Force: rarely})
	case 1:
		w.send(&DropTable{DB: "d", Name: t.Name, Force: rarely})
	case 2, 3:
		w.send(&RecoverTable{DB: "d", Name: t.Name})
	case 4:
		w.send(&TruncateTable{TableID: t.ID, Epoch: w.send(&RaiseTableEpoch{TableID: t.ID}).Epoch})
	case 5:
		w.send(&DropPartitions{TableID: t.ID, Names: w.some(t.Partitions)[:1], Force: rarely})
	case 6:
		w.send(&RecoverPartition{TableID: t.ID, Name: oneOf(w, "a", "m")})
	case 7:
		ids := each(t.Partitions, func(p *Partition) int64 { return p.ID })
		w.send(&BuildIndex{TableID: t.ID, Index: Index{Name: "i", Kind: SearchIndex, Columns: []string{"v"}}, PartitionIDs: slices.Sorted(slices.Values(ids))})
	case 8:
		w.send(&EndIndexBuild{TableID: t.ID, JobIDs: t.RunningBuilds(), Failure: oneOf(w, "", "cancelled")})
	case 9:
		if len(parts) > 0 {
			w.send(&AddReplica{TabletID: oneOf(w, parts...).Tablets[0].ID, BackendID: w.other})
		}
	default:
		w.send(&Tick{DeltaMs: oneOf[int64](w, 500, 500, 60_000), Term: 1})
	}
}

func (w *catalogWalk) replacePartitions(t *Table) {
	temporary := t.Temporary
	switch {
	case len(temporary) == 0 || w.IntN(4) == 0:
		bounds := oneOf(w, between("a", "m"), between("m", "z"), between("a", "z"), between("c", "e"))
		w.send(&AddTemporary{TableID: t.ID, Partitions: []*Partition{samplePartition(oneOf(w, "x", "y"), bounds)}, IfNotExists: w.toss()})
	case w.IntN(5) == 0:
		w.send(&DropTemporary{TableID: t.ID, Names: []string{oneOf(w, "x", "y")}, IfExists: w.toss()})
	default:
		w.send(&ReplacePartitions{
			TableID: t.ID, Epoch: w.send(&RaiseTableEpoch{TableID: t.ID}).Epoch,
			Names: w.some(t.Partitions), Temporary: w.some(temporary), StrictRange: w.toss(), TemporaryNames: w.toss(),
		})
	}
}

// load begins a load, an overwrite or an async group, or takes an earlier one a step further.
func (w *catalogWalk) load(t *Table) {
	w.txns = slices.DeleteFunc(w.txns, func(id int64) bool { x := w.s.Txn(id); return x == nil || x.State.Final() })
	if len(w.txns) <= w.IntN(3) {
		w.begin(t)
		return
	}
	x := w.s.Txn(oneOf(w, w.txns...))
	t = w.s.GroupTable(x.TableID)
	switch {
	case x.State == txn.Committed:
		w.send(&PublishDone{TxnID: x.ID, BackendIDs: []int64{w.owner.BackendID}})
	case t == nil || len(t.Partitions) == 0 || w.IntN(6) == 0:
		w.send(&AbortTxn{TxnID: x.ID, Owner: w.owner, Reason: "given up"})
	default:
		parts := slices.Concat(t.Partitions, t.Temporary)
		if o := t.OverwriteOf(x.ID); o != nil && len(o.Staged) > 0 {
			parts = o.Staged
		}
		p := oneOf(w, parts...)
		w.send(&CommitTxn{TxnID: x.ID, Owner: w.owner, LoadedRows: 1, Partitions: []txn.PartitionCommit{{
			PartitionID: p.ID, Tablets: []txn.TabletCommit{{TabletID: p.Tablets[0].ID, Rows: 1, Backends: []int64{w.owner.BackendID}}},
		}}})
	}
}

func (w *catalogWalk) begin(t *Table) {
	c := &BeginTxn{
		DBID: w.db, TableID: t.ID, TableEpoch: t.Epoch, SchemaVersion: t.SchemaVersion,
		Label: fmt.Sprint("l", len(w.log)), Owner: w.owner, TimeoutMs: 30_000,
	}
	if w.IntN(3) == 0 {
		c.Label, c.Group = "group_commit_"+c.Label, &txn.GroupRecord{Async: true, LifeMs: 500}
	}
	x := w.send(c).Txn
	if x == nil {
		return
	}
	w.txns = append(w.txns, x.ID)
	if w.toss() {
		w.send(&RaiseTableEpoch{TableID: t.ID})
		w.send(&StageOverwrite{TableID: t.ID, TxnID: x.ID, Whole: w.toss(), Partitions: w.some(t.Partitions)})
	}
}
