package raftfsm

import (
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
)

// TestStatesAreCompared: members have the same hash after the same command, and one whose
// State is another one stops when it hears of it.
func TestStatesAreCompared(t *testing.T) {
	failed := make(chan error, 1)
	n := mustOpen(t, t.TempDir(), func(c *Config) { c.Fatal = func(err error) { failed <- err } })
	defer mustClose(t, n)
	leads(t, n)
	hash := func() (uint64, []byte) {
		t.Helper()
		want := propose(t, n, &meta.CompareState{}).Index
		for {
			if index, sum := n.StateHash(); index == want {
				return index, sum
			}
			select {
			case err := <-failed:
				t.Fatal(err)
			case <-t.Context().Done():
				t.Fatal("no hash")
			case <-time.After(time.Millisecond):
			}
		}
	}
	index, sum := hash()
	n.HashOfMost(index, sum)
	n.HashOfMost(index-1, []byte("of another command"))
	select {
	case err := <-failed:
		t.Errorf("it stops although it has the same state: %v", err)
	default:
	}
	propose(t, n, &meta.CreateDatabase{Name: "d"})
	later, other := hash()
	if string(sum) == string(other) {
		t.Error("another state has the same hash")
	}
	n.HashOfMost(later, sum)
	select {
	case err := <-failed:
		if !strings.Contains(err.Error(), "are not those of the other frontends") {
			t.Errorf("it stops with %v", err)
		}
	case <-time.After(time.Minute):
		t.Error("it continues with a state of its own")
	}
}
