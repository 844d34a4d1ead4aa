package testcluster

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"dorisgo/doriserr"
	"dorisgo/test/effort"
)

// TestEveryFrontendShowsWhatWasAcknowledged: a table is made at one frontend, filled at
// the next and read at the third, without a pause.
func TestEveryFrontendShowsWhatWasAcknowledged(t *testing.T) {
	t.Parallel()
	c := start(t, 3, 1)
	var at []*session
	for i := range c.FEs {
		s := connect(t, c, i)
		s.exec("SET group_commit = sync_mode")
		at = append(at, s)
	}
	at[0].exec("CREATE DATABASE d")
	for i := range 12 {
		table := fmt.Sprintf("d.t%d", i)
		made, filled, read := at[i%3], at[(i+1)%3], at[(i+2)%3]
		made.exec("CREATE TABLE " + table + ` (id INT) DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES ("replication_num" = "1", "group_commit_interval_ms" = "10")`)
		in := filled.insert(fmt.Sprintf("INSERT INTO %s VALUES (%d)", table, i))
		read.want("SELECT id FROM "+table, strconv.Itoa(i))
		if state, err := c.FEs[(i+2)%3].Node.HTTPFrontend().LoadState(t.Context(), "d", in.label); state != "VISIBLE" || err != nil {
			t.Errorf("the load of %s is %s, %v", table, state, err)
		}
	}
}

// TestAFrontendAloneSaysSo: without a majority nobody knows what was decided, or that a
// label is unknown.
func TestAFrontendAloneSaysSo(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	c := startForFaults(t, 3, 0)
	s := connect(t, c, 0)
	s.exec("CREATE DATABASE d")
	for i := 1; i < 3; i++ {
		if err := c.StopFrontend(t.Context(), i); err != nil {
			t.Fatal(err)
		}
	}
	if !poll(t, time.Minute, func() bool { return !c.FEs[0].Node.Raft.IsLeader() }) {
		t.Fatal("one of three still leads")
	}
	s.refused("SHOW DATABASES", "ask again: no frontend leads")
	s.want("SELECT 1", "1")
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if state, err := c.FEs[0].Node.HTTPFrontend().LoadState(ctx, "d", "l"); !doriserr.Is(err, doriserr.NotCurrent) {
		t.Errorf("a label is %q, %v", state, err)
	}
	again := connect(t, c, 0) // whoever looks for the reason gets in
	again.want("SELECT 1", "1")
}
