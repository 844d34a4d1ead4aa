package meta

import (
	"fmt"
	"strings"
	"testing"

	"dorisgo/meta/txn"
)

// These walks reach the rare branches of level 5. TestRecordedLogs pins their answers.

func level5EdgeLogs(t *testing.T) [][][]byte {
	return [][][]byte{walkColdEdges(t), walkDraftEdges(t), walkUserLimits(t), walkLostWrites(t), walkFullRestore(t)}
}

// walkColdEdges names what does not exist, repeats what does, and exceeds the limits.
func walkColdEdges(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	altered := *w.s.Table(w.tables[0])
	altered.Props.StoragePolicy = "none"
	added := samplePartition("z", between("z", "zz"))
	added.StoragePolicy = "none"
	for i := range maxColdObjects + 1 {
		name := fmt.Sprint(i)
		w.send(&PutResource{Resource: Resource{Name: name, Location: name}})
		w.send(&PutStoragePolicy{Policy: StoragePolicy{Name: name, Resource: "0"}})
	}
	for _, c := range []Command{
		&PutResource{Resource: Resource{ID: 1, Name: "0"}}, &PutResource{Resource: Resource{Name: "0"}, IfNotExists: true},
		&PutStoragePolicy{Policy: StoragePolicy{ID: 1, Name: "0"}}, &PutStoragePolicy{Policy: StoragePolicy{Name: "0"}, IfNotExists: true},
		&DropResource{Name: "none"}, &DropResource{Name: "none", IfExists: true},
		&DropStoragePolicy{Name: "none"}, &DropStoragePolicy{Name: "none", IfExists: true},
		&SetPartitionPolicy{TableID: -1}, &MarkErased{Resource: "none"},
		&AlterTable{Table: &altered}, &AddPartitions{TableID: altered.ID, Partitions: []*Partition{added}},
		&CreateDatabase{Name: "e", StoragePolicy: "0"}, &DropDatabase{Name: "e"}, &DropStoragePolicy{Name: "0"},
	} {
		w.send(c)
	}
	return w.log
}

// walkDraftEdges has drafts refused for each reason, and commits one of a Stream Load.
func walkDraftEdges(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	table := w.s.GroupTable(w.tables[0])
	part := table.Partitions[0]
	streamed := txn.Member{RequestID: [16]byte{9}, Source: txn.BackendStreaming}
	for i, change := range []func(*CommitTxn){
		func(c *CommitTxn) { c.Draft.TableID = -1 },
		func(c *CommitTxn) { c.TwoPhase = true },
		func(c *CommitTxn) { c.Draft.Members = nil },
		func(c *CommitTxn) { c.Draft.Members = members(8).Append(streamed) },
		func(*CommitTxn) { w.send(&SetConfig{Key: ConfigMaxRunningTxns, Value: "1"}) },
		func(*CommitTxn) { w.send(&SetConfig{Key: ConfigDisableLoad, Value: "true"}) },
	} {
		c := &CommitTxn{
			Draft: &txn.Draft{ID: 1<<62 + int64(i), TableID: table.ID, TableIndex: table.ModIndex, Members: members(1, 2)},
			Owner: w.owner, Small: true, Partitions: []txn.PartitionCommit{{
				PartitionID: part.ID, Tablets: []txn.TabletCommit{{TabletID: part.Tablets[0].ID, Rows: 1, Backends: []int64{w.owner.BackendID}}},
			}},
		}
		change(c)
		w.send(c)
	}
	w.send(&CleanLabel{DBID: w.db, Label: strings.Repeat("z", 32)})
	w.send(&CleanLabel{DBID: w.db, Label: streamed.Label()})
	return w.log
}

func walkUserLimits(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	for kind := SetComment; kind <= SetLockSeconds; kind++ {
		w.send(&AlterUser{Name: "root", Options: []UserOption{{Kind: kind, Value: int64(kind), Text: "a comment"}}})
	}
	return w.log
}

// walkLostWrites restarts a backend that has begun no transaction: with its directory, without it, and with writes lost in it.
func walkLostWrites(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	dirs := []BackendDir{{UUID: "root"}}
	for _, c := range []RegisterBackend{{Dirs: dirs}, {Dirs: dirs}, {}, {Dirs: dirs, AcceptLoss: []string{"root"}}} {
		c.UUID, c.Host = "a", "a"
		c.HeartbeatPort, c.FeatureLevel = 9050, FeatureLevel
		w.send(&c)
	}
	return w.log
}

func walkFullRestore(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.send(&SetQuota{Name: "none", Limit: 1})
	w.send(&SetQuota{Name: "d", Limit: 1, Full: true})
	w.send(&CreateRepository{Repository{Name: "r"}})
	job := w.send(&BeginBackupJob{BackupJob{DB: "d", Repository: "r", Restore: true}}).ID
	first := w.send(&StageRestore{JobID: job, IDs: 1}).ID
	w.send(&CommitRestore{JobID: job, FirstID: first})
	return w.log
}
