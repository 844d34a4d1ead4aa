package meta

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"dorisgo/value"
)

// stageInto begins to restore a partition B into the walk's table. The command's table is the caller's to change.
func (w historyWalk) stageInto() *CommitRestore {
	w.send(&CreateRepository{Repository{Name: "r"}})
	job := w.send(&BeginBackupJob{BackupJob{DB: "d", Repository: "r", Restore: true}}).ID
	first := w.send(&StageRestore{JobID: job, IDs: 3}).ID
	saved, p := *w.table(), samplePartition("B", between("B", "C"))
	p.ID, p.Tablets[0].ID = first, first+1
	saved.Columns, saved.Partitions = slices.Clone(saved.Columns), []*Partition{p}
	saved.Views = nil
	return &CommitRestore{JobID: job, FirstID: first, Tables: []*Table{&saved}, Versions: map[int64]int64{p.ID: 7}}
}

func (w historyWalk) addColumn() {
	def := *w.table()
	def.Columns = append(slices.Clone(def.Columns), Column{UniqueID: def.NextColumnID, Name: "added", Nullable: true})
	def.NextColumnID++
	w.send(&AlterTable{Table: &def})
}

// restoresInto change the saved table, or the cluster while the replicas are filled. An empty refusal is a success.
var restoresInto = []struct {
	refusal string
	change  func(w historyWalk, saved *Table)
}{
	{"", func(historyWalk, *Table) {}},
	{"", func(_ historyWalk, saved *Table) { saved.SchemaVersion, saved.NextColumnID = 9, 9 }},
	{"", func(w historyWalk, _ *Table) { w.open(w.table()); w.addColumn() }},
	{"began before", func(w historyWalk, saved *Table) { w.open(w.table()); w.addColumn(); saved.CreatedMs++ }},
	{"column added", func(w historyWalk, saved *Table) { w.addColumn(); saved.NextColumnID++ }},
	{"its columns", func(w historyWalk, saved *Table) { w.addColumn(); saved.SchemaVersion++ }},
	{"column x", func(_ historyWalk, saved *Table) {
		saved.Columns = append(saved.Columns, Column{UniqueID: 9, Name: "x"})
	}},
	{"column v", func(_ historyWalk, saved *Table) { saved.Columns[1].UniqueID++ }},
	{"column v", func(_ historyWalk, saved *Table) { saved.Columns[1].Type.Kind = value.Int }},
	{"column v", func(_ historyWalk, saved *Table) { saved.Columns[1].Nullable = true }},
	{"column v", func(_ historyWalk, saved *Table) { saved.Columns[1].Initial = new("1") }},
	{"its key", func(_ historyWalk, saved *Table) { saved.Keys = DuplicateKeys + UniqueKeys - saved.Keys }},
	{"PARTITION BY", func(_ historyWalk, saved *Table) { saved.Partitioning.Columns = []int{1} }},
	{"DISTRIBUTED BY", func(_ historyWalk, saved *Table) { saved.DistCols = []int{0} }},
	{"name or values", func(_ historyWalk, saved *Table) { saved.Partitions[0].Name = "M" }},
	{"name or values", func(_ historyWalk, saved *Table) { saved.Partitions[0].Bounds = between("B", "b") }},
	{"count twice", func(w historyWalk, saved *Table) { saved.Partitions[0].Bounds = w.expire("a", false).Bounds }},
	{"SCHEMA_CHANGE", func(w historyWalk, _ *Table) { w.send(rebucket(w.table(), 2)) }},
	{"exceeds quota", func(w historyWalk, _ *Table) { w.send(&SetQuota{Name: "d", Replicas: true, Limit: 2}) }},
	{"during the restore", func(w historyWalk, _ *Table) { w.send(&DropTable{DB: "d", Name: "p"}) }},
	{"during the restore", func(w historyWalk, _ *Table) { w.send(&DropTable{DB: "d", Name: "p"}); w.create("p") }},
}

func walkRestoresInto(t *testing.T) (logs [][][]byte) {
	for i, tt := range restoresInto {
		w := newHistoryWalk(t)
		w.send(&AlterTableProps{TableID: w.table().ID, Props: Properties{ReplicationNum: 1, LightSchemaChange: true}})
		c := w.stageInto()
		saved := c.Tables[0]
		tt.change(w, saved)
		w.send(c)
		logs = append(logs, w.log)
		v, added := w.s.PartitionVersion(c.FirstID)
		if tt.refusal != "" {
			if _, err := c.apply(w.s); added || !strings.Contains(fmt.Sprint(err), tt.refusal) {
				t.Errorf("case %d: %v, want %q", i, err, tt.refusal)
			}
		} else if now := w.table(); v.Visible != 7 || now.Partitions[0].Name != "B" || len(now.Views) != 1 || now.SchemaVersion < saved.SchemaVersion || now.NextColumnID < saved.NextColumnID {
			t.Errorf("case %d: version %d in %+v", i, v.Visible, now)
		}
	}
	return logs
}

func TestRestoreInto(t *testing.T) {
	walkRestoresInto(t)

	w := newHistoryWalk(t)
	w.s.featureLevel = 5
	if _, err := w.stageInto().apply(w.s); !strings.Contains(fmt.Sprint(err), "already exists: restore it AS") {
		t.Errorf("at the level before: %v", err)
	}
}
