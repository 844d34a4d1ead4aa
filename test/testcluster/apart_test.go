package testcluster

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/test/effort"
)

// indexOf is the number of the backend that has a group.
func (c *Cluster) indexOf(t *testing.T, db, label string) int {
	t.Helper()
	id := c.holder(t, db, label)
	return slices.IndexFunc(c.BEs, func(b *Backend) bool { return b.Node != nil && b.Node.ID == id })
}

// TestTheRecycleBinStopsNoDecommission: the backend has replicas of dropped tables, and the rows
// of an async group in its memory or, after a crash, in its WAL alone.
func TestTheRecycleBinStopsNoDecommission(t *testing.T) {
	effort.Needs(t, effort.Broad)
	t.Parallel()
	for _, tt := range []struct {
		what  string
		crash bool
	}{{"TABLE t", false}, {"DATABASE d", true}} {
		t.Run(tt.what, func(t *testing.T) {
			t.Parallel()
			c := startForFaults(t, 1, 3)
			s := connect(t, c, 0)
			created(s, "d", "k INT NOT NULL, v INT", `UNIQUE KEY(k) AUTO PARTITION BY LIST(k) () DISTRIBUTED BY HASH(k) BUCKETS 3
				PROPERTIES ("replication_num" = "2", "group_commit_interval_ms" = "3600000")`)
			s.exec("INSERT INTO t VALUES (1, 1), (2, 1)")
			s.exec("SET group_commit = async_mode")
			owner := c.indexOf(t, "d", s.insert("INSERT INTO t VALUES (2, 2), (3, 2)").label)
			id := c.BEs[owner].Node.ID
			if tt.crash {
				c.KillBackend(owner)
			}
			s.exec("DROP " + tt.what)
			if tt.crash {
				if err := c.StartBackend(t.Context(), owner); err != nil {
					t.Fatal(err)
				}
			}
			s.exec(fmt.Sprintf("ALTER SYSTEM DECOMMISSION BACKEND '%d'", id))
			var replicas, groups int
			if !poll(t, time.Minute, func() bool {
				c.FEs[0].Node.Raft.View(func(st *meta.State) { replicas, groups = st.ReplicasOn(id), st.GroupCount(id) })
				return replicas+groups == 0
			}) {
				t.Fatalf("the backend still has %d replicas and %d groups", replicas, groups)
			}
			c.KillBackend(owner)
			s.exec("RECOVER " + tt.what)
			s.want("SELECT * FROM d.t ORDER BY k", "1,1", "2,2", "3,2")
			c.awaitHealthy(t, "t", 2)
			c.sameRows(t, "t", 3)
		})
	}
}

// TestChangesEndWithTheirClients: they wait for an async group that cannot be committed yet, and
// their clients hang up.
func TestChangesEndWithTheirClients(t *testing.T) {
	t.Parallel()
	c := start(t, 1, 1)
	s := connect(t, c, 0)
	created(s, "d", "k INT, v INT, w INT", "UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1")
	s.exec("CREATE TABLE other LIKE t")
	s.exec("CREATE TABLE dup (k INT) DISTRIBUTED BY HASH(k) BUCKETS 1")
	for _, table := range []string{"t", "other"} {
		s.exec("INSERT INTO " + table + " VALUES (1, 0, 0)")
	}
	s.exec("INSERT INTO dup VALUES (1)")
	propose := func(cmd meta.Command) meta.Result {
		res, err := c.FEs[0].Node.Raft.Propose(t.Context(), cmd)
		if err != nil {
			t.Fatal(err)
		}
		return res
	}
	var clients []*session
	changes := [][]string{
		{"UPDATE d.t SET v = 1 WHERE k = 1"},
		{"DELETE FROM d.t WHERE v >= 0"},
		{"INSERT INTO d.t VALUES (1, 0, 0) ON DUPLICATE KEY UPDATE v = 2"},
		{"SET enable_unique_key_partial_update = true", "INSERT INTO d.t (k, v) VALUES (1, 3)"},
		{"SET enable_unique_key_partial_update = true", "INSERT INTO d.t (k, v) SELECT k, 4 FROM d.other"},
		{"BEGIN", "UPDATE d.t SET v = 5 WHERE k = 1", "COMMIT"},
		{"DELETE FROM d.dup WHERE k = 1"},
	}
	for _, list := range changes {
		client := connect(t, c, 0)
		for _, q := range list[:len(list)-1] {
			client.exec(q)
		}
		clients = append(clients, client)
	}
	var groups []int64
	for _, name := range []string{"t", "dup"} {
		table := c.table(t, "d", name)
		groups = append(groups, propose(&meta.BeginTxn{
			DBID: table.DBID, TableID: table.ID, TableEpoch: table.Epoch, SchemaVersion: table.SchemaVersion, Label: "group_commit_" + name, TimeoutMs: 600_000,
			Owner: txn.Owner{BackendID: c.BEs[0].Node.ID, BootEpoch: c.BEs[0].Node.Epoch}, Group: &txn.GroupRecord{Async: true, LifeMs: 1},
		}).ID)
	}
	ctx, hangUp := context.WithCancel(t.Context())
	defer hangUp()
	ended := make(chan error, len(changes))
	for i, list := range changes {
		go func() {
			_, err := clients[i].conn.ExecContext(ctx, list[len(list)-1])
			ended <- err
		}()
	}
	const running = "SELECT count(*) FROM information_schema.processlist WHERE Command = 'Query' AND Info NOT LIKE 'SELECT%'"
	s.eventually(time.Minute, running, fmt.Sprint(len(changes)))
	s.exec("UPDATE other SET v = 1 WHERE k = 1")
	hangUp()
	for range changes {
		if err := <-ended; err == nil {
			t.Error("a change did not wait")
		}
	}
	s.eventually(time.Minute, running, "0")
	if !poll(t, time.Minute, func() (ok bool) {
		c.FEs[0].Node.Raft.View(func(st *meta.State) { ok = len(st.UndecidedTxns()) == len(groups) })
		return ok
	}) {
		t.Error("transactions of the changes are still open")
	}
	for _, id := range groups {
		propose(&meta.AbortTxn{TxnID: id, Force: true})
	}
	s.exec("UPDATE t SET w = 1 WHERE k = 1")
	s.want("SELECT * FROM t", "1,0,1")
	s.want("SELECT * FROM dup", "1")
}
