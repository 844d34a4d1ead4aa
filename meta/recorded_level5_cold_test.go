package meta

import (
	"slices"
	"testing"
)

var coldSamples = []Command{
	&PutResource{Resource{ID: 1, Name: "r", Location: "s3://b/p", Properties: map[string]string{"a": "1"}, ErasedAt: map[int64]int64{2: 3}}, true},
	&DropResource{"r", true}, &PutStoragePolicy{StoragePolicy{1, "p", "r", 2, 3, 4}, true}, &DropStoragePolicy{"p", true},
	&SetDatabasePolicy{"d", "p"}, &SetPartitionPolicy{1, []string{"a"}, "p"}, &MarkErased{"r", []int64{1}},
}

// walkCold gives a table a policy, and drops everything again.
func walkCold(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	w.create("p")
	id := w.tables[0]
	partition, props := w.s.Table(id).Partitions[0].ID, w.s.Table(id).Props
	var all []int64
	for _, p := range w.s.Table(id).Partitions {
		all = append(all, p.ID)
	}
	set := func(policy string) Command {
		props.StoragePolicy = policy
		return &AlterTableProps{TableID: id, Props: props}
	}
	has := func(what, policy string, resources, policies int) {
		t.Helper()
		got := policy
		if table := w.s.Table(id); table != nil {
			got = table.Props.StoragePolicy
		}
		if got != policy || len(w.s.Resources()) != resources || len(w.s.StoragePolicies()) != policies {
			t.Errorf("after %s: the policy %q, %d resources and %d policies", what, got, len(w.s.Resources()), len(w.s.StoragePolicies()))
		}
	}
	send := func(commands ...Command) {
		for _, c := range commands {
			w.send(c)
		}
	}
	resource := func(name, location string) Command {
		return &PutResource{Resource: Resource{Name: name, Location: location, Ownership: FolderOwned}}
	}
	policy := func(name, of string) Command {
		return &PutStoragePolicy{Policy: StoragePolicy{Name: name, Resource: of, AfterS: 1}}
	}
	send(policy("day", "r"), set("day"), &SetDatabasePolicy{"d", "day"}, &CreateDatabase{Name: "e", StoragePolicy: "day"})
	has("names that do not exist", "", 0, 0)
	send(resource("r", "s3://b/r"), resource("r", "s3://b/x"), resource("twin", "s3://b/r"), resource("q", "s3://b/q"))
	send(policy("day", "r"), policy("day", "q"), policy("week", "r"), policy("other", "q"))
	first := func(policy string) Command {
		return &SetPartitionPolicy{id, []string{w.s.Table(id).Partitions[0].Name}, policy}
	}
	send(first("never"), first("week"), first("other"), first(""), set("other"), &DropStoragePolicy{Name: "week"})
	has("changes of a partition's policy", "", 2, 3)
	for _, want := range []string{"week", "day"} {
		if table := w.s.Table(id); table.PolicyOf(table.Partitions[0]) != want {
			t.Errorf("the partition has the policy %q, want %q", table.PolicyOf(table.Partitions[0]), want)
		}
		send(set("day"))
	}
	send(set("week"), set("other"), set(""))
	has("changes of the policy", "week", 2, 3)
	send(&PutResource{Resource: Resource{ID: w.s.resources["r"].ID, Name: "r", Location: "s3://b/x"}})
	send(&PutStoragePolicy{Policy: StoragePolicy{ID: w.s.policies["day"].ID, Name: "day", Resource: "q", AtMs: 5}})
	if r, p := w.s.resources["r"], w.s.policies["day"]; r.Location != "s3://b/r" || p.Resource != "r" || p.AtMs != 5 {
		t.Errorf("altered to %+v and %+v", r, p)
	}
	send(&SetDatabasePolicy{"d", "day"}, &DropStoragePolicy{Name: "day"}, &DropStoragePolicy{Name: "week"}, &DropResource{Name: "r"})
	has("drops of what is used", "week", 2, 3)

	deletable := func(what string, want ...int64) {
		t.Helper()
		send(&MarkErased{"r", []int64{partition, 1 << 40}})
		if got := w.s.Deletable(w.s.resources["r"]); !slices.Equal(got, want) {
			t.Errorf("%s: the objects of %v may be deleted", what, got)
		}
	}
	hours := func(n int64) Command { return &Tick{DeltaMs: n * 3600_000, Term: 1} }
	deletable("a live table")
	send(twoDays(), &DropTable{DB: "d", Name: "p"}, &DropStoragePolicy{Name: "week"})
	has("a drop into the bin", "week", 2, 3)
	deletable("in the bin")
	send(twoDays())
	deletable("just erased")
	send(hours(23))
	deletable("erased for 23 hours")
	send(hours(1))
	deletable("erased for a day", all...)
	send(&SetDatabasePolicy{"d", ""}, &DropStoragePolicy{Name: "day"}, &DropStoragePolicy{Name: "week"}, &DropResource{Name: "r"})
	has("drops of what is unused", "", 1, 1)
	return w.log
}

// TestForgottenPartitionsKeepTheirObjects: the metadata has gone back to before a partition was created.
func TestForgottenPartitionsKeepTheirObjects(t *testing.T) {
	w := newCatalogWalk(t, 0)
	w.send(&PutResource{Resource: Resource{Name: "r"}})
	forgotten := w.s.nextID
	w.s.StartEpoch("")
	w.create("later")
	w.send(&MarkErased{"r", []int64{forgotten}})
	if marked := w.s.resources["r"].ErasedAt; len(marked) > 0 {
		t.Errorf("%v count as erased", marked)
	}
}

func TestStoragePolicies(t *testing.T) { walkCold(t) }
