package meta

import (
	"bytes"
	"reflect"
	"testing"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// replaceSamples has each command of command_replace.go.
func replaceSamples() []Command {
	return []Command{
		&ReplaceTable{DB: "d", Name: "t", With: "u", Swap: true, Force: true, WallMs: 1},
		&AddTemporary{TableID: 1, Partitions: []*Partition{samplePartition("a", between("a", "b"))}, IfNotExists: true},
		&DropTemporary{TableID: 1, Names: []string{"a"}, IfExists: true, WallMs: 2},
		&ReplacePartitions{TableID: 1, Epoch: 2, Names: []string{"a"}, Temporary: []string{"b"}, StrictRange: true, TemporaryNames: true, WallMs: 3},
		&StageOverwrite{TableID: 1, TxnID: 2, Whole: true, Partitions: []string{"a"}},
	}
}

func between(lower, upper string) Bounds {
	return Bounds{Lower: Tuple{Key: lower}, Upper: Tuple{Key: upper}}
}

func TestReplacingNeedsLevel2(t *testing.T) {
	r := newRoom(t)
	for _, c := range replaceSamples() {
		r.refused(c, doriserr.Unsupported, "feature level")
		data, err := EncodeCommand(c, 2)
		if err != nil {
			t.Fatal(err)
		}
		if back, err := DecodeCommand(data); err != nil || !reflect.DeepEqual(c, back) {
			t.Errorf("%+v became %+v, %v", c, back, err)
		}
	}
}

// replaceRoom has a table p with the partitions a, from "a" to "m", and m, from there to "z".
type replaceRoom struct {
	*room
	id int64
}

func newReplaceRoom(t *testing.T) *replaceRoom {
	r := newRoom(t)
	r.s.featureLevel = 2
	def := r.newTable("p")
	def.Partitioning = Partitioning{Kind: ByRange, Columns: []int{0}}
	def.Partitions = []*Partition{samplePartition("a", between("a", "m")), samplePartition("m", between("m", "z"))}
	return &replaceRoom{r, r.do(&CreateTable{DB: "d", Table: def}).ID}
}

func (r *replaceRoom) now() *Table { return r.s.GroupTable(r.id) }

// overwrite begins one, and returns the commit of a row for partition a, and where that goes.
func (r *replaceRoom) overwrite(label string, whole bool) (*CommitTxn, int64) {
	x := r.begin("p", label, nil)
	for range 2 {
		r.do(&StageOverwrite{TableID: r.id, TxnID: x.ID, Whole: whole, Partitions: []string{"a"}})
	}
	c := r.commit(x, r.now().Staged(r.now().OverwriteOf(x.ID)))
	return c, c.Partitions[0].PartitionID
}

func (r *replaceRoom) publish(c *CommitTxn) {
	r.do(&PublishDone{TxnID: c.TxnID, BackendIDs: []int64{r.be}})
}

func (r *replaceRoom) temporary(b Bounds) {
	r.do(&AddTemporary{TableID: r.id, Partitions: []*Partition{samplePartition("tp", b)}})
}

func (r *replaceRoom) replace() *ReplacePartitions {
	epoch := r.do(&RaiseTableEpoch{TableID: r.id}).Epoch
	return &ReplacePartitions{TableID: r.id, Epoch: epoch, Names: []string{"a"}, Temporary: []string{"tp"}}
}

// restart continues from a snapshot.
func (r *replaceRoom) restart() {
	var b bytes.Buffer
	err := r.s.Snapshot().Write(&b)
	if err == nil {
		r.s, err = Restore(&b)
	}
	if err != nil {
		r.Fatal(err)
	}
}

func (r *replaceRoom) check(ok bool, what string) {
	if r.Helper(); !ok {
		r.Error(what)
	}
}

func TestRulesOfReplacing(t *testing.T) {
	async := func() *txn.GroupRecord { return &txn.GroupRecord{Async: true, LifeMs: 500} }
	for name, run := range map[string]func(*replaceRoom){
		"an overwrite switches when it is visible": func(r *replaceRoom) {
			was := r.now()
			c, staged := r.overwrite("l", false)
			r.do(c)
			r.check(r.now().Partitions[0] == was.Partitions[0], "the switch came with the commit")
			r.restart()
			r.publish(c)
			r.check(r.now().Partitions[0].ID == staged && r.s.Erased(was.Partitions[0].ID), "no switch")
			r.check(r.now().Partitions[1].ID == was.Partitions[1].ID, "another partition was emptied")
			r.check(r.s.CatalogIndex() == r.index, "backends are not told")
		},
		"an overwrite of the table empties the rest": func(r *replaceRoom) {
			was := r.now()
			c, _ := r.overwrite("l", true)
			epoch := r.do(&RaiseTableEpoch{TableID: r.id}).Epoch
			r.do(c)
			r.publish(c)
			r.check(r.s.Erased(was.Partitions[1].ID) && r.now().Emptied == epoch && r.now().TruncatedEpoch() == epoch, "old rows may stay")
		},
		"an overwrite spares groups that still take loads": func(r *replaceRoom) {
			c, _ := r.overwrite("l", true)
			g := r.begin("p", "group_commit_1", async())
			old := r.commit(g, r.now())
			r.do(&RaiseTableEpoch{TableID: r.id})
			r.do(c)
			r.publish(c)
			r.refused(old, doriserr.SchemaChanged, "plan it again")
			r.check(r.do(r.commit(g, r.now())).Txn.DroppedRows == 0, "rows that came after the switch are left out")
		},
		"an overwrite ends with its transaction": func(r *replaceRoom) {
			for _, end := range []func(*CommitTxn) Command{
				func(c *CommitTxn) Command { return &AbortTxn{TxnID: c.TxnID} },
				func(*CommitTxn) Command { return &Tick{DeltaMs: 3_600_000, Term: 1} },
			} {
				c, staged := r.overwrite("l", true)
				r.do(end(c))
				r.check(r.s.Erased(staged), "the staged partition stays")
				r.refused(&StageOverwrite{TableID: r.id, TxnID: c.TxnID}, doriserr.TxnState, "not a running load")
			}
		},
		"the overwrite that is visible last wins": func(r *replaceRoom) {
			first, _ := r.overwrite("l", false)
			second, staged := r.overwrite("m", false)
			r.do(&TruncateTable{TableID: r.id})
			for _, c := range []*CommitTxn{first, second} {
				r.do(c)
				r.publish(c)
			}
			r.check(r.now().Partitions[0].ID == staged, "another one has won")
		},
		"an overwrite is not committed without its partition": func(r *replaceRoom) {
			c, _ := r.overwrite("l", false)
			r.temporary(between("a", "c"))
			r.do(r.replace())
			r.refused(c, doriserr.Conflict, "dropped or redefined")
			r.do(&AbortTxn{TxnID: c.TxnID})
		},
		"a drop after the commit takes the new rows along": func(r *replaceRoom) {
			c, staged := r.overwrite("l", false)
			r.do(c)
			r.do(&DropPartitions{TableID: r.id, Names: []string{"a"}, Force: true})
			r.publish(c)
			r.check(r.s.Erased(staged), "the staged partition stays")
		},
		"an overwrite switches in the recycle bin": func(r *replaceRoom) {
			c, staged := r.overwrite("l", false)
			r.do(c)
			r.do(&DropTable{DB: "d", Name: "p"})
			r.restart()
			r.publish(c)
			r.do(&RecoverTable{DB: "d", Name: "p"})
			r.check(r.now().Partitions[0].ID == staged, "no switch")
			_, staged = r.overwrite("m", false)
			r.do(&DropTable{DB: "d", Name: "p", Force: true})
			r.check(r.s.Erased(staged), "the staged partition outlives its table")
		},
		"staged and temporary partitions get replicas, and keep out a rewrite": func(r *replaceRoom) {
			other := r.do(&RegisterBackend{UUID: "v", Host: "i", HeartbeatPort: 9050, FeatureLevel: 2}).ID
			rewrite := func() Command { return &AlterTable{Table: r.now(), Distributed: true} }
			c, _ := r.overwrite("l", false)
			r.refused(rewrite(), doriserr.Analysis, "cannot be rewritten")
			r.temporary(between("a", "m"))
			for _, p := range r.now().AllPartitions()[2:] {
				r.do(&AddReplica{TabletID: p.Tablets[0].ID, BackendID: other})
				r.check(len(r.s.Partition(p.ID).Tablets[0].Replicas) == 2, "a replica is missing")
			}
			r.do(&AbortTxn{TxnID: c.TxnID})
			r.refused(rewrite(), doriserr.Analysis, "cannot be rewritten")
			r.do(&DropTemporary{TableID: r.id, Names: []string{"tp"}})
			r.do(rewrite())
			r.refused(&AddTemporary{TableID: r.id}, doriserr.Analysis, "SCHEMA_CHANGE")
			r.refused(&StageOverwrite{TableID: r.id, TxnID: r.begin("p", "m", nil).ID}, doriserr.Analysis, "SCHEMA_CHANGE")
		},
		"a replacement waits for older groups and for its rows": func(r *replaceRoom) {
			r.temporary(between("a", "m"))
			load := r.commit(r.begin("p", "l", nil), r.now().Temporaries())
			r.do(load)
			g := r.begin("p", "group_commit_1", async())
			c := r.replace()
			r.refused(c, doriserr.Blocked, "waiting for group")
			r.do(&Tick{DeltaMs: 500, Term: 1})
			r.refused(c, doriserr.Blocked, "not visible yet")
			r.publish(load)
			r.check(r.do(c).Epoch == c.Epoch && r.now().Dropped == nil, "a trace is left without need")
			r.check(r.do(r.commit(g, r.now())).Txn.DroppedRows == 1, "an older row stays")
		},
		"a load into a temporary partition does not outlast it": func(r *replaceRoom) {
			r.temporary(between("a", "m"))
			load := r.commit(r.begin("p", "l", nil), r.now().Temporaries())
			r.do(r.replace())
			r.refused(load, doriserr.SchemaChanged, "load again")
		},
		"values that lose their partition leave traces": func(r *replaceRoom) {
			r.temporary(between("c", "e"))
			c := r.replace()
			r.begin("p", "group_commit_1", async())
			epoch := r.do(c).Epoch
			traces := each(r.now().Dropped, func(d *DroppedPartition) Bounds { return d.Bounds })
			r.check(epoch == c.Epoch+1 && reflect.DeepEqual(traces, []Bounds{between("a", "c"), between("e", "m")}), "the group would wait for a partition")
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReplaceRoom(t)
			run(r)
			r.check(len(r.s.overwritten) == 0, "an overwrite is left")
			for id := range r.s.places {
				r.check(r.s.PartitionTable(id).PartitionByID(id) != nil, "a partition belongs to no table")
			}
		})
	}
}
