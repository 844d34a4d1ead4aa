package testcluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
)

// holder is the backend that a group belongs to.
func (c *Cluster) holder(t *testing.T, db, label string) (id int64) {
	t.Helper()
	c.FEs[0].Node.Raft.View(func(s *meta.State) {
		if tx := s.TxnByLabel(s.DatabaseByName(db).ID, label); tx != nil {
			id = tx.Owner.BackendID
		}
	})
	return id
}

// TestFrontendsAgreeOnABackend: a table's loads go to one backend from every
// frontend. They move when it stops, spread while it is saturated, and come back.
func TestFrontendsAgreeOnABackend(t *testing.T) {
	c := startForFaults(t, 3, 3)
	created(connect(t, c, 0), "d", "id INT, s STRING, n INT", fmt.Sprintf(props, 1, 3, 1000))
	var clients []*session
	for i := range c.FEs {
		s := connect(t, c, i)
		if !poll(t, time.Minute, func() bool { return s.try("USE d") == nil }) {
			t.Fatalf("frontend %d does not hear of the database", i)
		}
		s.exec("SET group_commit = async_mode")
		clients = append(clients, s)
	}
	// used are the backends that loads through all frontends go to.
	used := func(text string) (ids []int64) {
		for range 5 {
			for _, s := range clients {
				if id := c.holder(t, "d", s.insert("INSERT INTO t VALUES (1, ?, 1)", text).label); id > 0 && !slices.Contains(ids, id) {
					ids = append(ids, id)
				}
			}
		}
		return ids
	}
	first := used("x")
	if len(first) != 1 {
		t.Fatalf("the loads of a calm table went to backends %v", first)
	}
	clients[0].exec(`ALTER TABLE t SET ("group_commit_data_bytes" = "1000")`)
	c.regroup(t, "d", "t")
	if !poll(t, time.Minute, func() bool { return len(used(strings.Repeat("x", 600))) > 1 }) {
		t.Error("a saturated table stays on one backend")
	}
	clients[0].exec(`ALTER TABLE t SET ("group_commit_data_bytes" = "67108864")`)
	c.regroup(t, "d", "t")
	if !poll(t, time.Minute, func() bool { return slices.Equal(used("x"), first) }) {
		t.Error("the table does not come back to its backend")
	}
	i := slices.IndexFunc(c.BEs, func(b *Backend) bool { return b.Node.ID == first[0] })
	if err := c.StopBackend(context.WithoutCancel(t.Context()), i); err != nil {
		t.Fatal(err)
	}
	if !poll(t, time.Minute, func() bool { ids := used("x"); return len(ids) == 1 && ids[0] != first[0] }) {
		t.Error("the frontends do not agree on another backend")
	}
}

// TestAnyFrontendKnowsTheCluster: what the leader, or one frontend alone, knows is
// answered by each of them, to who may ask.
func TestAnyFrontendKnowsTheCluster(t *testing.T) {
	t.Parallel()
	c := start(t, 3, 1)
	s := connect(t, c, 0)
	created(s, "d", columns, fmt.Sprintf(props, 1, 1, 100))
	s.exec("CREATE USER nobody")
	s.exec("SET group_commit = sync_mode")
	s.exec("INSERT INTO t VALUES (1, 'a', 1), (2, 'b', 2)")
	tablet := c.table(t, "d", "t").Partitions[0].Tablets[0].ID
	var clients []*session
	var ids []string
	for i := range c.FEs {
		s := connect(t, c, i)
		id, err := s.rows("SELECT CONNECTION_ID()")
		if err != nil {
			t.Fatal(err)
		}
		clients, ids = append(clients, s), append(ids, id[0])
	}
	for i, s := range clients {
		column := func(query, name string) func() string {
			return func() string {
				got, err := s.column(query, name)
				if err != nil {
					t.Errorf("frontend %d: %s: %v", i, query, err)
				}
				return got
			}
		}
		for what, ask := range map[string]func() string{
			"rows of a tablet":        column("SHOW TABLETS FROM d.t", "RowCount"),
			"the size of a partition": column("SHOW PARTITIONS FROM d.t", "RowCount"),
		} {
			if got := ""; !poll(t, time.Minute, func() bool { got = ask(); return got == "2" }) {
				t.Errorf("frontend %d: %s: %q, want 2", i, what, got)
			}
		}
		if got := column("SHOW BACKENDS", "TotalCapacity")(); got == "" {
			t.Errorf("frontend %d does not know the disks of a backend", i)
		}
		list, err := s.rows("SHOW PROCESSLIST")
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range ids {
			if !slices.ContainsFunc(list, func(row string) bool { return strings.Split(row, ",")[1] == id }) {
				t.Errorf("frontend %d does not list connection %s: %v", i, id, list)
			}
		}
		s.exec(fmt.Sprintf(`ADMIN CHECK TABLET (%d) PROPERTIES ("type" = "consistency")`, tablet))
		other := connect(t, c, (i+1)%3)
		id, err := other.rows("SELECT CONNECTION_ID()")
		if err != nil {
			t.Fatal(err)
		}
		outsider := connectAs(t, c, i, "nobody")
		outsider.refused("KILL "+id[0], "denied")
		outsider.refused("SHOW BACKENDS", "denied")
		s.exec("KILL " + id[0])
		if !poll(t, time.Minute, func() bool { return other.try("SELECT 1") != nil }) {
			t.Errorf("frontend %d did not end connection %s of another one", i, id[0])
		}
		// The client knows of the end a moment before the frontend forgets the connection.
		if !poll(t, time.Minute, func() bool {
			err := s.try("KILL " + id[0])
			return err != nil && strings.Contains(err.Error(), "Unknown thread id")
		}) {
			t.Errorf("frontend %d still knows connection %s", i, id[0])
		}
	}
}

// TestJoinAfterAnUpgrade: a frontend that joins says what its build knows, and so is not
// taken for an older one.
func TestJoinAfterAnUpgrade(t *testing.T) {
	known := meta.FeatureLevel
	t.Cleanup(func() { meta.FeatureLevel = known })
	meta.FeatureLevel++
	c := start(t, 1, 0)
	if _, err := c.FEs[0].Node.Raft.Propose(t.Context(), &meta.RaiseFeatureLevel{Level: meta.FeatureLevel}); err != nil {
		t.Fatal(err)
	}
	rpc, port := c.pipe()
	c.FEs = append(c.FEs, &Frontend{})
	if err := c.startFrontend(t.Context(), 1, rpc, port, c.pool()); err != nil {
		t.Fatal(err)
	}
}
