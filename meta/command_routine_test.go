package meta

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

func routineSamples() []Command {
	one := map[string]string{"a": "b"}
	return []Command{
		&PutRoutineLoad{WallMs: 1, Job: RoutineLoad{
			ID: 2, TableID: 3, Name: "j", User: "u", Comment: "c", Clauses: one, Properties: one, Source: one, Secrets: one,
			TopicID: [16]byte{4}, NamedPartitions: true, Cursors: []Cursor{{5, 6, NoLeaderEpoch, 7, 8}}, Epoch: 9,
		}},
		&SetRoutineState{JobID: 1, Epoch: 2, State: RoutineFailed, Reason: "r", WallMs: 3},
		&CommitTxn{Progress: &Progress{
			JobID: 1, Epoch: 2, Ranges: []OffsetRange{{3, 4, 5, NoLeaderEpoch}}, Counts: RoutineCounts{1, 2, 3, 4, 5, 6, 7, 8, 9},
			Limit: ErrorLimit{Window: 6, Errors: -1, Ratio: 0.5}, FirstError: "e", ErrorURL: "u",
		}},
	}
}

func TestRoutineCommandsAreEncodedWhole(t *testing.T) {
	for _, c := range routineSamples() {
		data, _ := EncodeCommand(c, 1)
		if back, err := DecodeCommand(data); err != nil || !reflect.DeepEqual(c, back) {
			t.Errorf("%+v became %+v, %v", c, back, err)
		}
	}
}

// routineRoom has a job j on table t, which stands at offset 10 of partition 0.
func routineRoom(t *testing.T) (*room, int64) {
	r := newRoom(t)
	r.refused(r.newJob("j", "t"), doriserr.Unsupported, "feature level")
	r.s.featureLevel = 3
	return r, r.do(r.newJob("j", "t")).ID
}

func (r *room) newJob(name, table string) *PutRoutineLoad {
	return &PutRoutineLoad{Job: RoutineLoad{
		TableID: r.table(table).ID, Name: name, User: "root", Secrets: map[string]string{"password": "x"}, Cursors: []Cursor{{Next: 10, LeaderEpoch: 3}},
	}}
}

// batch begins a transaction, and returns its commit with the offsets of partition 0.
func (r *room) batch(id, from, to int64) *CommitTxn {
	j := r.s.RoutineLoad(id)
	table := r.s.Table(j.TableID)
	c := r.commit(r.begin(table.Name, fmt.Sprint("l", r.index), nil), table)
	c.Small, c.Progress = true, &Progress{
		JobID: id, Epoch: j.Epoch, Ranges: []OffsetRange{{From: from, To: to, LeaderEpoch: 4}},
		Counts: RoutineCounts{Batches: 1, Loaded: to - from}, Limit: ErrorLimit{Window: 100, Ratio: 1},
	}
	return c
}

func (r *room) wantJob(id int64, state RoutineState, next int64, reason string) {
	r.Helper()
	if j := r.s.RoutineLoad(id); j.State != state || j.Cursor(0).Next != next || !strings.Contains(j.Reason, reason) {
		r.Errorf("the job is %+v, want state %d at %d with %q", j, state, next, reason)
	}
}

func TestARefusedBatchMovesNoCursor(t *testing.T) {
	for _, test := range []struct {
		name      string
		meanwhile func(r *room, id int64, c *CommitTxn)
		kind      doriserr.Kind
		next      int64
	}{
		{"another task was first", func(r *room, id int64, _ *CommitTxn) { r.do(r.batch(id, 10, 15)) }, doriserr.Conflict, 15},
		{"the job was moved back to the same offset", func(r *room, id int64, _ *CommitTxn) {
			r.do(r.batch(id, 10, 15))
			r.do(&SetRoutineState{JobID: id, State: RoutinePaused})
			job := *r.s.RoutineLoad(id)
			job.Cursors = []Cursor{{Next: 10}}
			r.do(&PutRoutineLoad{Job: job})
			r.do(&SetRoutineState{JobID: id, State: RoutineRunning})
		}, doriserr.Conflict, 10},
		{"replicas lack the rows", func(_ *room, _ int64, c *CommitTxn) { c.Partitions[0].Tablets[0].Backends = nil }, doriserr.FewReplicas, 10},
		{"a lease holds the table", func(r *room, _ int64, _ *CommitTxn) {
			t := r.table("t")
			r.do(&BeginTxn{DBID: r.db, TableID: t.ID, Label: "lease", TimeoutMs: 1000, Uses: []txn.Use{{TableID: t.ID, SchemaVersion: t.SchemaVersion, Read: true}}})
		}, doriserr.KindOf(txn.ErrLeaseHeld), 10},
		{"the table was truncated", func(r *room, _ int64, _ *CommitTxn) { r.do(&TruncateTable{TableID: r.table("t").ID}) }, doriserr.SchemaChanged, 10},
		{"the batch was aborted", func(r *room, _ int64, c *CommitTxn) { r.do(&AbortTxn{TxnID: c.TxnID}) }, doriserr.TxnState, 10},
		{"the last batch is not visible", func(r *room, id int64, c *CommitTxn) {
			last := r.batch(id, 10, 12)
			last.Small, c.Progress.Ranges[0].From = false, 12
			r.do(last)
		}, doriserr.Blocked, 12},
	} {
		t.Run(test.name, func(t *testing.T) {
			r, id := routineRoom(t)
			c := r.batch(id, 10, 20)
			test.meanwhile(r, id, c)
			r.refused(c, test.kind, "")
			r.wantJob(id, RoutineRunning, test.next, "")
		})
	}
}

func TestBadRowsPauseAJobAfterTheirBatch(t *testing.T) {
	for _, test := range []struct {
		limit  ErrorLimit
		errors []int64 // of batches of 10 rows
		reason string
	}{
		{ErrorLimit{100, 0, 1}, []int64{0, 1}, "1 of 20, and max_error_number is 0"},
		{ErrorLimit{100, 3, 1}, []int64{2, 1, 1}, "4 of 30, and max_error_number is 3"},
		{ErrorLimit{15, 3, 1}, []int64{2, 1, 1}, ""},
		{ErrorLimit{100, -1, 0.2}, []int64{2, 3}, "5 of 20, and max_filter_ratio is 0.2"},
		{ErrorLimit{100, -1, 1}, []int64{10, 10}, ""},
	} {
		r, id := routineRoom(t)
		at := int64(10)
		for _, n := range test.errors {
			c := r.batch(id, at, at+10)
			c.Progress.Limit, c.Progress.Counts = test.limit, RoutineCounts{Loaded: 10 - n, Errors: n}
			r.do(c)
			r.do(c) // its answer was lost
			at += 10
		}
		if test.reason == "" {
			r.wantJob(id, RoutineRunning, at, "")
			continue
		}
		r.wantJob(id, RoutineFailed, at, test.reason)
		r.do(&SetRoutineState{JobID: id, State: RoutineRunning})
		if j := r.s.RoutineLoad(id); j.WindowErrors != 0 || j.Reason != "" {
			t.Errorf("after RESUME: %+v", j)
		}
	}
}

func TestTheLeaderOverrulesNoUser(t *testing.T) {
	r, id := routineRoom(t)
	r.do(&SetRoutineState{JobID: id, State: RoutineWaiting})
	seen := r.s.RoutineLoad(id).Epoch
	r.do(&SetRoutineState{JobID: id, State: RoutinePaused, Reason: "a user"})
	r.refused(&SetRoutineState{JobID: id, Epoch: seen, State: RoutineRunning}, doriserr.Conflict, "has changed")
	r.wantJob(id, RoutinePaused, 10, "a user")
}

func TestJobsAndTheirTables(t *testing.T) {
	for _, test := range []struct {
		change Command
		// The tables of the jobs of t and u afterwards, empty if the job is cancelled.
		t, u string
	}{
		{&DropTable{DB: "d", Name: "t"}, "", "u"},
		{&DropDatabase{Name: "d"}, "", ""},
		{&RenameTables{Renames: []Rename{{"d", "t", "x"}}}, "x", "u"},
		{&ReplaceTable{DB: "d", Name: "t", With: "u", Swap: true}, "t", "u"},
		{&ReplaceTable{DB: "d", Name: "t", With: "u"}, "t", ""},
	} {
		r, first := routineRoom(t)
		r.do(&CreateTable{DB: "d", Table: r.newTable("u")})
		r.refused(r.newJob("j", "u"), doriserr.Analysis, "Name j already used in db d")
		second, c := r.do(r.newJob("k", "u")).ID, r.batch(first, 10, 20)
		r.do(test.change)
		for id, want := range map[int64]string{first: test.t, second: test.u} {
			j := r.s.RoutineLoad(id)
			on := r.s.RoutineScope(j)
			if want == "" && (j.State != RoutineCancelled || j.Secrets != nil || on.DB != "d") || want != "" && (j.State != RoutineRunning || on.Table != want) {
				t.Errorf("after %+v: %+v on %v", test.change, j, on)
			}
		}
		if _, err := r.try(c); (err == nil) != (test.t == "x") {
			t.Errorf("after %+v, a batch from before: %v", test.change, err)
		}
	}
}

func TestEndedJobsAreForgotten(t *testing.T) {
	r, running := routineRoom(t)
	for i := range int64(keptRoutineLoads + 5) {
		r.do(&SetRoutineState{JobID: r.do(r.newJob("again", "t")).ID, State: RoutineStopped, WallMs: i})
	}
	if all := r.s.RoutineLoads(); len(all) != keptRoutineLoads+1 || all[0].ID != running || all[1].ChangedMs != 5 {
		t.Errorf("%d jobs are left, the second is %+v", len(all), all[1])
	}
}

func TestABackupHasTheOffsetsOfTheVisibleRows(t *testing.T) {
	r, id := routineRoom(t)
	c := r.batch(id, 10, 20)
	c.Small = false
	r.do(c)
	if saved := r.s.SavedRoutineLoad(r.s.RoutineLoad(id)); saved.Secrets != nil || saved.Cursors[0] != (Cursor{Next: 10, LeaderEpoch: NoLeaderEpoch}) {
		t.Errorf("before the publish: %+v", saved)
	}
	r.do(&PublishDone{TxnID: c.TxnID, BackendIDs: []int64{r.be}})
	if saved := r.s.SavedRoutineLoad(r.s.RoutineLoad(id)); saved.Cursors[0] != (Cursor{Next: 20, LeaderEpoch: 4}) {
		t.Errorf("after it: %+v", saved)
	}
}

func TestARecoveryPausesJobs(t *testing.T) {
	r, id := routineRoom(t)
	r.s.StartEpoch("fe")
	r.wantJob(id, RoutineFailed, 10, "RESUME may load messages again")
}

// runRoutine has tasks that begin batches from what they saw at some time, and commit them late, twice or
// never. Whatever is committed must tile the offsets of each partition.
func runRoutine(t *testing.T, draw func(n int) int) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	id := w.send(&PutRoutineLoad{Job: RoutineLoad{TableID: w.tables[0], Name: "j", Source: map[string]string{"a": "b", "c": "d"}, TopicID: [16]byte{1}}}).ID
	var batches []*CommitTxn
	loaded, counted := map[int32]int64{}, map[int64]bool{}
	for step := range 60 {
		job, table := w.s.RoutineLoad(id), w.s.Table(w.tables[0])
		switch action := draw(10); {
		case action < 4 || len(batches) == 0:
			x := w.send(&BeginTxn{DBID: w.db, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Label: fmt.Sprint("l", step), Owner: w.owner, TimeoutMs: 1000}).Txn
			at, part := job.Cursor(int32(draw(2))), table.Partitions[0]
			batches = append(batches, &CommitTxn{
				TxnID: x.ID, Owner: w.owner, Small: draw(4) > 0,
				Partitions: []txn.PartitionCommit{{PartitionID: part.ID, Tablets: []txn.TabletCommit{{TabletID: part.Tablets[0].ID, Rows: 1, Backends: []int64{w.owner.BackendID}}}}},
				Progress: &Progress{
					JobID: id, Epoch: job.Epoch, Ranges: []OffsetRange{{Partition: at.Partition, From: at.Next, To: at.Next + 1 + int64(draw(3))}},
					Counts: RoutineCounts{Batches: 1, Loaded: 1, Errors: int64(draw(2))}, Limit: ErrorLimit{Window: 9, Errors: 3, Ratio: 1}, ErrorURL: "url",
				},
			})
		case action < 8:
			c := batches[max(0, len(batches)-1-draw(3))]
			w.send(c)
			x, span := w.s.Txn(c.TxnID), c.Progress.Ranges[0]
			if !x.State.Undecided() && x.State != txn.Aborted && !counted[x.ID] {
				if span.From != loaded[span.Partition] || x.DroppedRows > 0 {
					t.Fatalf("%+v was committed as %+v after offset %d", span, x, loaded[span.Partition])
				}
				loaded[span.Partition], counted[x.ID] = span.To, true
			}
		case action == 8:
			w.send(&PublishDone{TxnID: batches[draw(len(batches))].TxnID, BackendIDs: []int64{w.owner.BackendID}})
			w.send(&SetRoutineState{JobID: id, State: []RoutineState{RoutineRunning, RoutineRunning, RoutinePaused, RoutineWaiting}[draw(4)]})
		default:
			w.send(&TruncateTable{TableID: table.ID})
		}
		for n := range int32(2) {
			if at := w.s.RoutineLoad(id).Cursor(n); at.Next != loaded[n] {
				t.Fatalf("the cursor is %+v, and the rows end at %d", at, loaded[n])
			}
		}
	}
	w.send(&DropDatabase{Name: "d"})
	var image bytes.Buffer
	if err := w.s.Snapshot().Write(&image); err != nil {
		t.Fatal(err)
	}
	if back, err := Restore(&image); err != nil || !reflect.DeepEqual(back.RoutineLoads(), w.s.RoutineLoads()) {
		t.Fatalf("a snapshot does not keep the job %+v: %v", w.s.RoutineLoad(id), err)
	}
	return w.log
}

func routineLogs(t *testing.T) *rapid.Generator[[][]byte] {
	return rapid.Custom(func(rt *rapid.T) [][]byte {
		return runRoutine(t, func(n int) int { return rapid.IntRange(0, n-1).Draw(rt, "choice") })
	})
}

func TestBatchesTileTheOffsets(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) { routineLogs(t).Draw(rt, "log") })
}
