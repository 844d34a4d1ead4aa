package raftfsm

import (
	"fmt"
	"testing"

	"dorisgo/meta"
)

// TestRecover: a node continues alone with all that it has, snapshot and log, as another
// history of the cluster.
func TestRecover(t *testing.T) {
	dir := t.TempDir()
	n := mustOpen(t, dir, nil)
	leads(t, n)
	for _, id := range []string{n.ID(), "lost"} {
		propose(t, n, &meta.RegisterFrontend{Frontend: meta.Frontend{ID: id, RaftAddr: id + ":1", FeatureLevel: meta.MinLevel}})
	}
	propose(t, n, &meta.CreateDatabase{Name: "snapshot"})
	if err := n.snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	last := propose(t, n, &meta.CreateDatabase{Name: "log"})
	// A member that never answers: without it the node decides nothing any more.
	if err := n.AddNonvoter(t.Context(), "lost"); err != nil {
		t.Fatal(err)
	}
	killed := filesOf(t, n).write(t)
	mustClose(t, n)

	o, err := OpenOffline(killed, "", quiet())
	if err != nil {
		t.Fatal(err)
	}
	if o.ServerID != n.ID() || o.ClusterID != "c" || o.Index <= last.Index || o.At.IsZero() || o.State.DatabaseByName("log") == nil || len(o.State.Frontends()) != 2 {
		t.Errorf("the directory has %+v", o)
	}
	if _, err := o.Recover(0); err != nil {
		t.Fatal(err)
	}
	if err := o.Close(); err != nil {
		t.Fatal(err)
	}

	n = mustOpen(t, killed, nil)
	defer mustClose(t, n)
	// The lost frontends can dial it while it still reads its snapshot.
	if starting := (&Node{dir: n.dir, fsm: newFSM(0, nil)}); starting.who().MetaEpoch != 2 {
		t.Errorf("a node that has not read its metadata yet says that it is %+v", starting.who())
	}
	leads(t, n)
	if m := fmt.Sprint(n.Members()); m != fmt.Sprint([]Member{{ID: n.ID(), Voter: true}}) {
		t.Errorf("the members are %s", m)
	}
	next := propose(t, n, &meta.CreateDatabase{Name: "after"})
	n.View(func(s *meta.State) {
		if s.MetaEpoch() != 2 || s.DatabaseByName("snapshot") == nil || s.DatabaseByName("log") == nil || next.ID < last.ID+1<<36 {
			t.Errorf("meta epoch %d, databases %v, the next id is %d after %d", s.MetaEpoch(), s.Databases(), next.ID, last.ID)
		}
		if !s.FrontendDropped("lost") || s.Frontend(n.ID()) == nil {
			t.Error("the lost frontend is still a member, or this one is not")
		}
	})
}

// TestAFoundingThatWasCutOff: raft founds a group by two writes, the term and then the
// first entry. A crash between them leaves a directory that can found again.
func TestAFoundingThatWasCutOff(t *testing.T) {
	for term, want := range map[uint64]uint64{1: 0, 2: 2} { // a term above 1 is that of a vote
		dir := t.TempDir()
		if _, err := openDirectory(dir, ""); err != nil {
			t.Fatal(err)
		}
		log, err := openLog(dir)
		if err != nil {
			t.Fatal(err)
		}
		if err := log.SetUint64([]byte(currentTerm), term); err != nil {
			t.Fatal(err)
		}
		if err := log.Close(); err != nil {
			t.Fatal(err)
		}
		if log, err = openLog(dir); err != nil {
			t.Fatal(err)
		}
		if got, err := log.GetUint64([]byte(currentTerm)); err != nil || got != want {
			t.Errorf("after a start in term %d the term is %d, %v; want %d", term, got, err, want)
		}
		if err := log.Close(); err != nil {
			t.Fatal(err)
		}
		if term == 1 {
			n := mustOpen(t, dir, nil)
			leads(t, n)
			mustClose(t, n)
		}
	}
}
