package meta

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"testing"
)

var folderSamples = []Command{&ForgetErased{1, []int64{2}}, &RenewFolderToken{1, "a"}, &MarkFolderShared{1, "b"}, &ClaimFolder{1}, &SetDirectory{"f", "d"}}

// walkFolder loses and claims a folder that has an erased partition.
func walkFolder(t *testing.T) *catalogWalk {
	w := newCatalogWalk(t, 0)
	w.create("p")
	table := w.s.Table(w.tables[0])
	erased, props := table.Partitions[0].ID, table.Props
	props.StoragePolicy = "day"
	create := &PutResource{Resource: Resource{Name: "r", Location: "s3://b/r", Ownership: FolderOwned, Properties: map[string]string{"key": "secret"}}}
	w.send(create)
	id := w.s.resources["r"].ID
	step := func(what string, ownership Ownership, deletable bool, commands ...Command) {
		t.Helper()
		for _, c := range commands {
			w.send(c)
		}
		r := w.s.resources["r"]
		if got := w.s.Deletable(r); r.Ownership != ownership || slices.Contains(got, erased) != deletable {
			t.Errorf("%s: the ownership is %d, and %v may be deleted", what, r.Ownership, got)
		}
	}
	start := func(boot uint64) Command {
		return &RegisterFrontend{Frontend: Frontend{ID: "f", RaftAddr: "f:1", BootEpoch: boot, FeatureLevel: FeatureLevel}}
	}
	step("a live table", FolderOwned, false, start(1), &SetDirectory{"f", "here"}, &SetDirectory{"unknown", "there"},
		&PutStoragePolicy{Policy: StoragePolicy{Name: "day", Resource: "r", AfterS: 1}}, &AlterTableProps{TableID: table.ID, Props: props}, twoDays())
	step("just erased", FolderOwned, false, &DropTable{DB: "d", Name: "p", Force: true}, &MarkErased{Resource: "r"})
	step("erased long ago", FolderOwned, true, twoDays(), &ClaimFolder{id})
	if _, ticks := w.s.NextDeadline(); !ticks {
		t.Error("the clock stands while objects wait")
	}
	for i := range keptTokens + 1 {
		w.send(&RenewFolderToken{id, fmt.Sprint(i)})
	}
	step("an own token", FolderOwned, true, &MarkFolderShared{id, "1"})
	step("an unknown token", FolderShared, false, &MarkFolderShared{id, "0"})
	step("new keys", FolderShared, false, &PutResource{Resource: Resource{ID: id, Name: "r", Ownership: FolderOwned, Properties: create.Resource.Properties}})
	step("just claimed", FolderOwned, false, &ClaimFolder{id})
	step("a restart", FolderOwned, true, twoDays(), start(2), &SetDirectory{"f", "here"})

	w.send(&DropStoragePolicy{Name: "day"})
	w.send(&DropResource{Name: "r"})
	var snapshot bytes.Buffer
	if err := w.s.Snapshot().Write(&snapshot); err != nil || bytes.Contains(snapshot.Bytes(), []byte("secret")) {
		t.Fatalf("the snapshot fails, or has the keys of a dropped resource: %v", err)
	}
	if back, err := Restore(&snapshot); err != nil || !reflect.DeepEqual(back.droppedResources, w.s.droppedResources) {
		t.Errorf("the snapshot loses the folder of a dropped resource: %v", err)
	}
	step("created again in a copy", FolderCopied, false, start(3), &SetDirectory{"f", "there"}, create, &ClaimFolder{id})
	id = w.s.resources["r"].ID
	step("claimed long ago", FolderOwned, true, &ClaimFolder{id}, twoDays(), &MarkFolderShared{id, "1"})
	step("deleted", FolderOwned, false, &ForgetErased{id, []int64{erased}})
	return w
}

func TestFolderOwnership(t *testing.T) {
	s := walkFolder(t).s
	s.StartEpoch("f")
	if got := s.resources["r"].Ownership; got != FolderRecovered {
		t.Errorf("the ownership after a recovery is %d", got)
	}
}

// TestEveryErasureIsRecorded replays the random walks through the catalog, with a storage policy on every partition.
func TestEveryErasureIsRecorded(t *testing.T) {
	logs, total := walkHistories(t), 0
	for seed := range uint64(30) {
		logs = append(logs, walkCatalog(t, seed))
	}
	for n, log := range logs {
		s := New()
		s.resources["r"], s.policies[""] = &Resource{Name: "r"}, &StoragePolicy{Resource: "r"}
		for i, entry := range log {
			commands, err := DecodeEntry(entry)
			if err != nil {
				t.Fatal(err)
			}
			for _, c := range commands {
				before := s.ColdPartitions()
				_, _ = s.Apply(uint64(i)+1, c) // the walks also send what is refused
				for id := range before {
					if _, recorded := s.resources["r"].ErasedAt[id]; recorded != (s.Partition(id) == nil) {
						t.Fatalf("log %d, after %s: partition %d is recorded as erased: %v", n, CommandName(c), id, recorded)
					}
				}
			}
		}
		total += len(s.resources["r"].ErasedAt)
	}
	if total < 100 {
		t.Errorf("only %d partitions were erased", total)
	}
}
