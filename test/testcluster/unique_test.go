package testcluster

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/test/effort"
)

const uniqueLayout = `UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2 PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "%d")`

// committed waits until no acknowledged row is waiting to become visible.
func (c *Cluster) committed(t *testing.T) {
	t.Helper()
	id := c.table(t, "d", "t").ID
	if !poll(t, time.Minute, func() (done bool) {
		for _, be := range c.BEs {
			be.Node.Groups.Seal(id)
		}
		if c.FEs[0].Node.Raft.CatchUp(t.Context(), true) == nil {
			c.FEs[0].Node.Raft.View(func(s *meta.State) { done = len(s.OpenGroups(id))+len(s.CommittedTxns()) == 0 })
		}
		return done
	}) {
		t.Fatal("groups stay uncommitted")
	}
}

// TestUpsertsKeepTheirOrder: each writer changes its frontend and mode with every statement.
func TestUpsertsKeepTheirOrder(t *testing.T) {
	c := start(t, 2, 3)
	s := connect(t, c, 0)
	created(s, "d", "k INT, v INT", fmt.Sprintf(uniqueLayout, 20))
	const writers, steps = 6, 12
	var wg sync.WaitGroup
	for w := range writers {
		var ways []*session
		for i, mode := range []string{"async_mode", "off_mode", "async_mode", "async_mode", "sync_mode"} {
			ways = append(ways, connect(t, c, i%2))
			ways[i].exec("SET group_commit = " + mode)
		}
		wg.Go(func() {
			for i := range steps {
				// Every pair of steps shares a key, so each inversion leaves a trace.
				k := w*100 + i
				if err := ways[(w+i)%len(ways)].try(fmt.Sprintf("INSERT INTO d.t VALUES (%d, 1), (%d, 0)", k, k+1)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	c.committed(t)
	s.want("SELECT count(*), sum(v) FROM t", fmt.Sprint(writers*(steps+1), ",", writers*steps))
}

// TestAReplayLosesToLaterWrites: the ordering backend dies with rows in its WAL. They
// replace what came before them and nothing else, also on its own, repaired replicas.
func TestAReplayLosesToLaterWrites(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel() // most of it waits for the lease
	c := startForFaults(t, 2, 3)
	s, other := connect(t, c, 0), connect(t, c, 1)
	created(s, "d", "k INT, v VARCHAR(9)", fmt.Sprintf(uniqueLayout, 3600_000))
	s.exec("INSERT INTO t VALUES (1, 'first'), (2, 'first')")
	s.exec(oneWALCopy)
	c.awaitHealthy(t, "t", 3)
	s.exec("SET group_commit = async_mode")
	label := s.insert("INSERT INTO t VALUES (1, 'wal'), (2, 'wal'), (3, 'wal'), (4, 'wal')").label
	s.want("SELECT count(*) > 0 FROM t", "1") // the frontend catches up
	table, orderer := c.table(t, "d", "t"), 0
	c.FEs[0].Node.Raft.View(func(st *meta.State) {
		for c.BEs[orderer].Node.ID != st.TxnByLabel(table.DBID, label).Owner.BackendID {
			orderer++
		}
	})
	c.KillBackend(orderer)
	other.exec("SET group_commit = async_mode")
	// The first try may meet the broken connection.
	if !poll(t, time.Minute, func() bool { return other.try("INSERT INTO d.t VALUES (2, 'later')") == nil }) {
		t.Fatal("the table takes no writes")
	}
	other.exec("SET group_commit = off_mode")
	other.exec("INSERT INTO d.t (k, __DORIS_DELETE_SIGN__) VALUES (3, 1)")
	other.exec("INSERT INTO d.t VALUES (5, 'later')")
	// It would find nothing, and the replay would bring the row back.
	other.exec("SET insert_visible_timeout_ms = 1000")
	other.refused("DELETE FROM d.t WHERE k = 4", "must follow acknowledged rows")
	if err := c.StartBackend(t.Context(), orderer); err != nil {
		t.Fatal(err)
	}
	c.committed(t)
	c.awaitHealthy(t, "t", 3)
	want := []string{"1,wal", "2,later", "4,wal", "5,later"}
	s.want("SELECT * FROM t ORDER BY k", want...)
	c.sameRows(t, "t", 4)
	for _, i := range slices.Delete([]int{0, 1, 2}, orderer, orderer+1) {
		c.KillBackend(i)
		s.eventually(time.Minute, "SELECT * FROM t ORDER BY k", want...)
	}
}
