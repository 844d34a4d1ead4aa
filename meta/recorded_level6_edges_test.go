package meta

import (
	"fmt"
	"slices"
	"testing"

	"dorisgo/value"
)

// These walks reach the rare branches of level 6. TestRecordedLogs pins their answers.

func level6EdgeLogs(t *testing.T) [][][]byte {
	logs := [][][]byte{walkDroppedFolders(t), walkLateErasures(t), walkSetColumns(t)}
	// A recording has only the last state of a log, and a folder's ownership changes back and forth.
	folder := walkFolder(t).log
	for n := range folder {
		logs = append(logs, folder[:n])
	}
	return append(logs, walkRestoreEdges(t)...)
}

// walkDroppedFolders drops more resources than are remembered, and then starts a copy of the cluster.
func walkDroppedFolders(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	for i := range maxColdObjects + 1 {
		w.send(&PutResource{Resource: Resource{Name: "r", Location: fmt.Sprint(i), Ownership: FolderOwned}})
		w.send(&DropResource{Name: "r"})
	}
	w.send(&RegisterFrontend{Frontend: Frontend{ID: "f", RaftAddr: "f:1", BootEpoch: 1, FeatureLevel: FeatureLevel}})
	w.send(&SetDirectory{"f", "here"})
	w.send(&SetDirectory{"f", "there"})
	return w.log
}

// walkLateErasures marks partitions that were erased without a policy, in a folder that has no owner yet.
func walkLateErasures(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	w.create("q")
	erased, live := w.s.Table(w.tables[0]).Partitions, w.s.Table(w.tables[1]).Partitions
	id := w.send(&PutResource{Resource: Resource{Name: "r", Location: "r"}}).ID
	for _, c := range []Command{
		&DropTable{DB: "d", Name: "p", Force: true}, &MarkHeldBack{TableID: w.tables[0], HeldBack: true},
		&MarkErased{Resource: "r", PartitionIDs: []int64{erased[0].ID, live[0].ID}}, &MarkFolderShared{id, "other"},
		twoDays(), &ClaimFolder{id}, twoDays(), &MarkErased{Resource: "r", PartitionIDs: []int64{erased[1].ID}},
	} {
		w.send(c)
	}
	return w.log
}

// walkSetColumns adds columns of sets, and tries to convert columns to and from their types.
func walkSetColumns(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	bitmap, hll, text := value.Type{Kind: value.Bitmap}, value.Type{Kind: value.HLL}, value.Type{Kind: value.String}
	id := w.send(&CreateTable{DB: "d", Table: &Table{
		Name: "p", Keys: AggregateKeys, Buckets: 1, Props: Properties{ReplicationNum: 1, LightSchemaChange: true},
		Columns: []Column{
			{Name: "k", Key: true}, {Name: "b", Type: bitmap, Aggregation: value.BitmapUnion},
			{Name: "h", Type: hll, Aggregation: value.HLLUnion}, {Name: "s", Type: text, Aggregation: value.Replace},
		},
		Partitions: []*Partition{samplePartition("p", Bounds{})},
	}}).ID
	for _, change := range []func(*Table){
		func(def *Table) { def.Columns[1].Type = text },
		func(def *Table) { def.Columns[2].Type = bitmap },
		func(def *Table) { def.Columns[3].Type = hll },
		func(def *Table) {
			def.Columns = append(def.Columns, Column{UniqueID: def.NextColumnID, Name: "added", Type: hll, Aggregation: value.HLLUnion, Nullable: true})
			def.NextColumnID++
		},
	} {
		def := *w.s.Table(id)
		def.Columns = slices.Clone(def.Columns)
		change(&def)
		w.send(&AlterTable{Table: &def})
	}
	return w.log
}

// walkRestoreEdges restores into a table what restoresInto leaves out.
func walkRestoreEdges(t *testing.T) (logs [][][]byte) {
	widen := func(w historyWalk, saved *Table, kind value.Kind) {
		def := *w.table()
		def.Columns = append(slices.Clone(def.Columns), Column{UniqueID: def.NextColumnID, Name: "n", Type: value.Type{Kind: kind}, Nullable: true, Initial: new("1")})
		def.NextColumnID++
		w.send(&AlterTable{Table: &def})
		saved.Columns, saved.NextColumnID = slices.Clone(def.Columns), def.NextColumnID
		saved.Columns[2].Type.Kind, saved.Columns[2].Initial = value.Int, new("01")
	}
	for _, change := range []func(w historyWalk, c *CommitRestore){
		func(w historyWalk, c *CommitRestore) { widen(w, c.Tables[0], value.BigInt) },
		func(w historyWalk, c *CommitRestore) { widen(w, c.Tables[0], value.Double) },
		func(_ historyWalk, c *CommitRestore) { c.Tables = append(c.Tables, c.Tables[0]) },
		func(_ historyWalk, c *CommitRestore) { c.Tables[0].ID, c.Tables[0].Partitions = c.FirstID+2, nil },
		func(_ historyWalk, c *CommitRestore) { c.Tables[0].Partitioning.Auto = true },
		func(_ historyWalk, c *CommitRestore) { c.Tables[0].Props.StoragePolicy = "none" },
		func(_ historyWalk, c *CommitRestore) {
			overlapping := *c.Tables[0].Partitions[0]
			overlapping.Name = "C"
			c.Tables[0].Partitions = append(c.Tables[0].Partitions, &overlapping)
		},
	} {
		w := newHistoryWalk(t)
		w.send(&AlterTableProps{TableID: w.table().ID, Props: Properties{ReplicationNum: 1, LightSchemaChange: true}})
		c := w.stageInto()
		change(w, c)
		w.send(c)
		logs = append(logs, w.log)
	}
	return logs
}
