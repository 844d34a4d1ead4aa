package testcluster

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"
)

// TestBackendLeaves: one whose place is given up serves until others have its replicas, and
// leaves a place for a new one. While a table needs it, it stays, and may be wanted again.
func TestBackendLeaves(t *testing.T) {
	t.Parallel()
	c := startForFaults(t, 1, 3)
	s := connect(t, c, 0)
	created(s, "d", columns, fmt.Sprintf(props, 4, 3, 100))
	s.exec("SET group_commit = async_mode")
	for i := range 20 {
		s.exec("INSERT INTO t VALUES (?, 'a', 1)", i)
	}
	b := c.BEs[2]
	var asked atomic.Int32
	if left, err := b.Node.Leave(t.Context(), func() bool { return asked.Add(1) < 4 }); left || err != nil {
		t.Fatalf("a backend that is needed and wanted again: left %v, %v", left, err)
	}
	s.exec("CREATE TABLE pair (id INT) " + fmt.Sprintf(props, 4, 2, 100))
	s.exec("INSERT INTO pair VALUES (1), (2), (3), (4), (5)")
	s.exec(`DROP TABLE t FORCE`)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	old := b.Node
	if left, err := old.Leave(ctx, func() bool { return true }); !left || err != nil {
		t.Fatalf("left %v, %v", left, err)
	}
	c.sameRows(t, "pair", 5)
	if err := c.StopBackend(context.WithoutCancel(t.Context()), 2); err != nil {
		t.Fatal(err)
	}
	if err := old.Discard(); err != nil {
		t.Fatal(err)
	}
	if err := c.StartBackend(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	if b.Node.ID == old.ID {
		t.Errorf("the next backend is still %d", old.ID)
	}
}

// TestMayStop: a node is needed only while another one of its majority is down, and the status says so.
func TestMayStop(t *testing.T) {
	t.Parallel()
	c := startForFaults(t, 3, 3)
	s := connect(t, c, 2)
	expect := func(mayStop func(context.Context, time.Duration) ([]string, error), needed bool) {
		t.Helper()
		var state string
		settled := poll(t, time.Minute, func() bool {
			awaited, askErr := mayStop(t.Context(), time.Minute)
			problems, err := s.rows("SHOW PROC '/cluster_health/problems' WHERE Kind = 'upgrade'")
			state = fmt.Sprint(awaited, askErr, problems, err)
			return askErr == nil && err == nil && (len(awaited) > 0) == needed && (len(problems) > 0) == needed
		})
		if !settled {
			t.Fatalf("want needed = %v: %s", needed, state)
		}
	}
	created(s, "d", columns, fmt.Sprintf(props, 4, 3, 100))
	s.exec("CREATE TABLE single (id INT) " + fmt.Sprintf(props, 6, 1, 100))
	backend := c.BEs[2].Node.MayStop
	expect(backend, false)
	c.KillBackend(0)
	expect(backend, true)
	err := c.StartBackend(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	expect(backend, false)
	s.exec("DROP TABLE t FORCE")
	c.KillBackend(0)
	expect(backend, false) // it shares no tablet with the dead backend
	expect(c.FEs[0].Node.MayStop, false)
	c.KillFrontend(0)
	for _, fe := range c.FEs[1:] {
		expect(fe.Node.MayStop, true)
	}
}

func listens(t *testing.T, address string) bool {
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	if err != nil {
		return false
	}
	conn.Close()
	return true
}

// TestFrontendsLeave: two of three may go at the same time, each after its clients have their
// answers, and the last one continues. Statements at one that is being removed must not hang.
func TestFrontendsLeave(t *testing.T) {
	t.Parallel()
	c := startForFaults(t, 3, 1)
	created(connect(t, c, 2), "d", columns, fmt.Sprintf(props, 1, 1, 3_600_000))
	table := c.table(t, "d", "t")
	done, inserts := make(chan error, 2), make(chan error, 2)
	for i := range 2 {
		s := connect(t, c, i)
		s.exec("USE d")
		s.exec("SET group_commit = sync_mode")
		// As text: between PREPARE and EXECUTE the connection is idle, and would be closed.
		go func() { inserts <- s.try(fmt.Sprintf("INSERT INTO t VALUES (%d, 'a', 1)", i)) }()
	}
	if !poll(t, time.Minute, func() bool { return c.BEs[0].Node.Groups.Counters().Loads.Load() == 2 }) {
		t.Fatal("the INSERTs do not run")
	}
	for i := range 2 {
		go func() {
			left, err := c.FEs[i].Node.Leave(t.Context(), func() bool { return true })
			if err == nil && !left {
				err = fmt.Errorf("frontend %d stays", i)
			}
			done <- err
		}()
	}
	// The INSERTs wait for their group until both frontends take no more clients.
	for i := range 2 {
		if !poll(t, time.Minute, func() bool { return !listens(t, c.FEs[i].MySQL) }) {
			t.Fatalf("frontend %d still takes clients", i)
		}
	}
	c.seal(table)
	for range 2 {
		select {
		case err := <-done:
			if err != nil {
				t.Fatal(err)
			}
		case <-time.After(time.Minute):
			t.Fatal("the frontends do not leave")
		}
	}
	for range 2 {
		if err := <-inserts; err != nil {
			t.Errorf("an INSERT that ran: %v", err)
		}
	}
	for i := range 2 {
		if err := c.StopFrontend(context.WithoutCancel(t.Context()), i); err != nil {
			t.Error(err)
		}
	}
	connect(t, c, 2).exec("CREATE DATABASE later")
}
