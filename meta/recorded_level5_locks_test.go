package meta

import (
	"bytes"
	"reflect"
	"testing"
)

var lockSamples = []Command{
	&SetLocks{Frontend: "a", Last: 2, Keep: []uint64{1, 2}, Add: []LockRequest{{Frontend: "a", ID: 2, Connection: 7, Name: "x"}}},
	&ExpireLocks{Frontend: "a", Renewed: 9},
}

// walkLocks passes a lock between frontends, with commands that arrive late.
func walkLocks(t *testing.T) [][]byte {
	w := newCatalogWalk(t, 0)
	ask := func(frontend string, id uint64, connection uint32) *SetLocks {
		return &SetLocks{Frontend: frontend, Last: id, Keep: []uint64{id}, Add: []LockRequest{{frontend, id, connection, "x"}}}
	}
	step := func(what string, c Command, want uint32) {
		t.Helper()
		w.send(c)
		if got, _ := w.s.NamedLocks().Holder("x"); got != want {
			t.Errorf("after %s, connection %d holds the lock, want %d", what, got, want)
		}
	}
	step("the first request", ask("a", 1, 11), 11)
	step("a rival's request", ask("b", 1, 21), 11)
	stale := w.s.NamedLocks().Lease("a").Renewed
	step("a renewal", ask("a", 1, 11), 11)
	step("an expiry that missed the renewal", &ExpireLocks{Frontend: "a", Renewed: stale}, 11)
	step("a release with a new request", ask("a", 2, 12), 21)
	step("a late command", ask("a", 1, 11), 21)
	step("an expiry", &ExpireLocks{Frontend: "b", Renewed: w.s.NamedLocks().Lease("b").Renewed}, 12)
	step("a renewal after the expiry", ask("b", 1, 21), 12)

	var image bytes.Buffer
	if err := w.s.Snapshot().Write(&image); err != nil {
		t.Fatal(err)
	}
	back, err := Restore(&image)
	if err != nil || !reflect.DeepEqual(back.NamedLocks(), w.s.NamedLocks()) {
		t.Errorf("a snapshot changes the locks: %v", err)
	}
	step("a restart", &RegisterFrontend{Frontend: Frontend{ID: "a", BootEpoch: 2, FeatureLevel: FeatureLevel}}, 0)
	step("the first request after it", ask("a", 1, 13), 13)
	return w.log
}

func TestNamedLocks(t *testing.T) { walkLocks(t) }
