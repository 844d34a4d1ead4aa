package meta

import (
	"fmt"
	"slices"
	"testing"

	"dorisgo/meta/txn"
)

// level3Logs reach the rules of feature level 3 that the models and the other walks do not.
func level3Logs(t *testing.T) (logs [][][]byte) {
	for seed := range uint64(20) {
		logs = append(logs, walkJobs(t, seed), walkNaming(t, seed))
	}
	return append(logs, walkEndedJobs(t), walkPasswordsAndBounds(t), walkSharedEntry(t), walkLaggingClone(t),
		walkShadowAhead(t), walkNoRoomAhead(t), walkLostRoots(t))
}

func (w *catalogWalk) beginOf(t *Table) *BeginTxn {
	return &BeginTxn{DBID: w.db, TableID: t.ID, TableEpoch: t.Epoch, SchemaVersion: t.SchemaVersion, Label: fmt.Sprint("l", len(w.log)), Owner: w.owner, TimeoutMs: 30_000}
}

// smallCommit writes one row to the owner's replica of the table's first tablet.
func (w *catalogWalk) smallCommit(x *txn.Txn) *CommitTxn {
	part := w.s.GroupTable(x.TableID).Partitions[0]
	return &CommitTxn{TxnID: x.ID, Owner: w.owner, Small: true, Partitions: []txn.PartitionCommit{{
		PartitionID: part.ID, Tablets: []txn.TabletCommit{{TabletID: part.Tablets[0].ID, Rows: 1, Backends: []int64{w.owner.BackendID}}},
	}}}
}

// walkJobs alters, fails and moves Routine Load jobs, and ends with a backup and a restore of one.
func walkJobs(t *testing.T, seed uint64) [][]byte {
	w := newCatalogWalk(t, seed)
	w.create("p")
	w.create("q")
	for range 60 {
		jobs := w.s.RoutineLoads()
		if len(jobs) == 0 || w.IntN(8) == 0 {
			w.send(&PutRoutineLoad{Job: RoutineLoad{TableID: oneOf(w, w.tables...), Name: oneOf(w, "j", "k"), Secrets: map[string]string{"a": "b"}}})
			continue
		}
		job := *oneOf(w, jobs...)
		switch w.IntN(10) {
		case 0:
			w.send(&ReplaceTable{DB: "d", Name: "p", With: "q", Swap: w.IntN(6) > 0})
		case 1:
			changed := map[string]string{"at": fmt.Sprint(len(w.log))}
			w.send(&PutRoutineLoad{Job: RoutineLoad{
				ID: job.ID, Epoch: job.Epoch - oneOf[uint64](w, 0, 0, 1), User: "u", Comment: "c", Clauses: changed, Properties: changed,
				Source: changed, Secrets: changed, TopicID: [16]byte{2}, NamedPartitions: true, Cursors: []Cursor{{Next: 7}},
			}})
		case 2:
			w.send(&SetRoutineState{JobID: job.ID, Reason: "asked", State: oneOf(w, RoutinePaused, RoutinePaused, RoutineWaiting, RoutineStopped, RoutineCancelled)})
		case 3, 4:
			w.send(&SetRoutineState{JobID: job.ID, Epoch: job.Epoch, State: RoutineRunning})
		default:
			w.batch(&job)
		}
	}
	table := w.s.TableByName(w.db, "p")
	w.send(&CreateRepository{Repository{Name: "r"}})
	backup := &BeginBackupJob{BackupJob{DB: "d", Repository: "r", PartitionIDs: []int64{table.Partitions[0].ID}}}
	w.send(&EndBackupJob{JobID: w.send(backup).ID})
	restore := w.send(&BeginBackupJob{BackupJob{DB: "d", Repository: "r", Restore: true}}).ID
	restored := *table
	restored.ID, restored.Name, restored.Partitions = w.send(&StageRestore{JobID: restore, IDs: 1}).ID, "restored", nil
	saved := w.s.SavedRoutineLoad(w.s.RoutineLoads()[0])
	saved.TableID = restored.ID
	w.send(&CommitRestore{JobID: restore, FirstID: restored.ID, Tables: []*Table{&restored}, RoutineLoads: []*RoutineLoad{saved}})
	w.send(backup)
	return w.log
}

// batch commits the next messages of a job, some of which may be bad.
func (w *catalogWalk) batch(job *RoutineLoad) {
	table := w.s.Table(job.TableID)
	if table == nil {
		return
	}
	c, from := w.smallCommit(w.send(w.beginOf(table)).Txn), job.Cursor(0).Next
	c.Progress = &Progress{
		JobID: job.ID, Epoch: job.Epoch, Ranges: []OffsetRange{{From: from, To: from + 4, LeaderEpoch: 1}},
		Counts: RoutineCounts{Batches: 1, Loaded: 3, Errors: w.Int64N(2)}, FirstError: "bad", ErrorURL: fmt.Sprint("url", from),
		Limit: oneOf(w, ErrorLimit{Window: 7, Errors: 1, Ratio: 1}, ErrorLimit{Window: 7, Errors: -1, Ratio: 0.2}),
	}
	w.send(c)
}

// walkEndedJobs stops more jobs than are remembered.
func walkEndedJobs(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	for range keptRoutineLoads + 2 {
		id := w.send(&PutRoutineLoad{Job: RoutineLoad{TableID: w.tables[0], Name: "j"}}).ID
		w.send(&SetRoutineState{JobID: id, State: RoutineStopped})
	}
	return w.log
}

// walkNaming has commits begin and name transactions, between the commands that refuse or end these.
func walkNaming(t *testing.T, seed uint64) [][]byte {
	w := newCatalogWalk(t, seed)
	w.create("p")
	var x *txn.Txn
	for step := range byte(30) {
		table := w.s.Table(w.tables[0])
		if x == nil {
			begin := w.beginOf(table)
			begin.Group = oneOf(w, nil, nil, nil, &txn.GroupRecord{LifeMs: 500, Async: w.toss()})
			x = w.send(begin).Txn
		}
		switch w.IntN(16) {
		case 0:
			w.send(&Tick{DeltaMs: txn.UnnamedTimeoutMs - w.Int64N(2), Term: 1})
		case 1:
			w.send(&RaiseTableEpoch{TableID: table.ID})
		case 2:
			w.send(&AddReplica{TabletID: table.Partitions[0].Tablets[0].ID, BackendID: w.other})
		case 3:
			w.send(&SetConfig{Key: ConfigMaxRunningTxns, Value: oneOf(w, "1", "100", "100")})
		}
		if x == nil {
			continue
		}
		c := w.smallCommit(x)
		c.Small, c.Next = w.IntN(12) > 0, [16]byte{1, step}
		if x.Unnamed() && w.IntN(10) > 0 {
			c.Name = &txn.Naming{RequestID: [16]byte{2, byte(w.IntN(50))}, Label: fmt.Sprint("n", w.IntN(50)), TimeoutMs: 30_000}
		}
		for range oneOf(w, 1, 1, 2) { // an answer may be lost
			x = w.send(c).Next
		}
	}
	return w.log
}

// walkShadowAhead begins a schema change beside an unnamed transaction.
func walkShadowAhead(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	table := *w.s.Table(w.tables[0])
	c := w.smallCommit(w.send(w.beginOf(&table)).Txn)
	c.Next = [16]byte{1}
	w.send(c)
	job := w.send(&AlterTable{Table: &table, Distributed: true}).ID
	w.send(&AdvanceRewrite{TableID: table.ID, JobID: job, Step: AddShadow, Source: table.Partitions[0].ID, Shadow: samplePartition("a", Bounds{})})
	return w.log
}

func walkPasswordsAndBounds(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	for _, name := range []string{"ann", "bob"} {
		w.send(&CreateUser{User: User{Name: name, NativeHash: []byte{1}, SHA2Hash: []byte{2}}})
	}
	w.send(&SetPassword{Name: "bob", NativeHash: []byte{1}, SHA2Hash: []byte{2}})
	w.create("p")
	table := w.s.Table(w.tables[0])
	props := table.Props
	props.Dynamic.RetentionBytes = 1 << 30
	w.send(&AlterTableProps{TableID: table.ID, Props: props, ExpectModIndex: table.ModIndex})
	if w.s.Table(table.ID).Props.Dynamic.RetentionBytes == 0 {
		t.Fatal("the bound was refused")
	}
	return w.log
}

// walkSharedEntry ends with one entry of several commands, of which a refused one does not stop the others.
func walkSharedEntry(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	table, first := w.s.Table(w.tables[0]), len(w.log)
	aborted, committed := w.send(w.beginOf(table)).Txn, w.send(w.beginOf(table)).Txn
	w.send(&AbortTxn{TxnID: aborted.ID, Owner: w.owner, Reason: "given up"})
	w.send(w.smallCommit(aborted))
	w.send(w.smallCommit(committed))
	entry, err := JoinCommands(w.log[first:])
	if err != nil {
		t.Fatal(err)
	}
	return append(slices.Clone(w.log[:first]), entry)
}

// walkLaggingClone lets the publish log outgrow its limit while it waits for a clone whose backend dies.
func walkLaggingClone(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.send(&SetConfig{Key: ConfigPublishLogMax, Value: "1"})
	w.create("p")
	table := w.s.Table(w.tables[0])
	part, holders := table.Partitions[0], []int64{w.owner.BackendID}
	for version := int64(2); version <= 5; version++ {
		c := w.smallCommit(w.send(w.beginOf(table)).Txn)
		c.Partitions[0].Tablets[0].Backends = holders
		w.send(c)
		w.send(&ReportDurable{BackendID: w.owner.BackendID, BootEpoch: 1, Versions: []DurableVersion{{PartitionID: part.ID, Version: version}}})
		if version == 2 {
			w.send(&AddReplica{TabletID: part.Tablets[0].ID, BackendID: w.other})
			w.send(&ReportReplica{Event: ReplicaRepaired, TabletID: part.Tablets[0].ID, BackendID: w.other, BootEpoch: 1, Version: version})
			holders = append(holders, w.other)
		}
	}
	w.send(&SetBackendAlive{ID: w.other, BootEpoch: 1})
	w.send(&Tick{DeltaMs: 60_000, Term: 1})
	return w.log
}

// walkNoRoomAhead commits a group that still takes up its database's quota, so that it begins no other.
func walkNoRoomAhead(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.send(&SetConfig{Key: ConfigMaxRunningTxns, Value: "1"})
	w.create("p")
	begin := w.beginOf(w.s.Table(w.tables[0]))
	begin.Group = &txn.GroupRecord{LifeMs: 500}
	c := w.smallCommit(w.send(begin).Txn)
	c.Small, c.Next = false, [16]byte{1}
	w.send(c)
	return w.log
}

// walkLostRoots has both replicas of an empty tablet lose their storage roots during a move. Only
// the new one still waits for loads.
func walkLostRoots(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	w.send(&AddReplica{TabletID: w.s.Table(w.tables[0]).Partitions[0].Tablets[0].ID, BackendID: w.other})
	for _, name := range []string{"a", "b"} {
		for boot, root := range []string{"lost", "new"} {
			w.send(&RegisterBackend{
				UUID: name, Host: name, HeartbeatPort: 9050, FeatureLevel: FeatureLevel, LastBootEpoch: uint64(boot + 1),
				Dirs: []BackendDir{{UUID: name + root}}, AcceptLoss: []string{name + "lost"},
			})
		}
	}
	return w.log
}
