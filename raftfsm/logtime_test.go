package raftfsm

import (
	"testing"
	"time"

	"dorisgo/meta"
)

func TestLoggedBefore(t *testing.T) {
	dir := t.TempDir()
	n := mustOpen(t, dir, nil)
	if at := n.LoggedBefore(leads(t, n).Term); !at.IsZero() {
		t.Errorf("a new log has a command of %s", at)
	}
	from := time.Now()
	propose(t, n, &meta.CreateDatabase{Name: "before"})
	to := time.Now()
	mustClose(t, n)
	n = mustOpen(t, dir, nil)
	defer mustClose(t, n)
	term := leads(t, n).Term
	propose(t, n, &meta.CreateDatabase{Name: "after"})
	if at := n.LoggedBefore(term); at.Before(from) || at.After(to) {
		t.Errorf("got %s, want a time from %s to %s", at, from, to)
	}
}
