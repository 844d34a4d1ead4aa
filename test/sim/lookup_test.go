package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/peer"
)

// impatient is a client whose INSERTs into d.late time out after two seconds. With busy, the next one finds
// its transaction begun ahead.
func (c *cluster) impatient(busy bool) *client {
	cl := c.clientOf(c.leader())
	cl.mustExec(`CREATE TABLE IF NOT EXISTS d.late (k BIGINT NOT NULL, v BIGINT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("store_row_column" = "true")`)
	cl.mustExec("SET group_commit = off_mode, insert_timeout = 2")
	for range 9 {
		cl.mustExec("INSERT INTO d.late VALUES (0, 0)")
	}
	if !busy {
		time.Sleep(time.Second)
	}
	return cl
}

// An INSERT times out at each of its steps. What the advised look-up says then stays true.
func TestTheAdvisedLookUpIsFinal(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		for i, tc := range []struct {
			step event
			busy bool
			want string
		}{
			{event{kind: request, name: peer.LoadService}, false, "ABORTED"},
			{event{kind: request, name: peer.LoadService}, true, "ABORTED"},
			{event{kind: reply, name: writeService}, true, "ABORTED"},
			{event{kind: request, name: commitService}, false, "ABORTED"},
			{event{kind: request, name: commitService}, true, "ABORTED"},
			{event{kind: reply, name: peer.LoadService}, true, "VISIBLE"},
		} {
			cl := c.impatient(tc.busy)
			slow := c.whenever(tc.step, func(o *op) { o.delay = 3 * time.Second })
			failure := cl.exec(fmt.Sprintf("INSERT INTO d.late VALUES (%d, 1)", i+1))
			slow.disarm()
			_, lookUp, _ := strings.Cut(fmt.Sprint(failure), "Check its status with: ")
			if row, err := cl.query(lookUp); row["TransactionStatus"] != tc.want {
				c.problem("%s, busy %t: %v; the look-up gives %v, %v", tc.step, tc.busy, failure, row, err)
			}
			time.Sleep(15 * time.Second)
			if row, err := cl.query(fmt.Sprint("SELECT v FROM d.late WHERE k = ", i+1)); err != nil || (row != nil) != (tc.want == "VISIBLE") {
				c.problem("%s, busy %t: the row is %v, %v", tc.step, tc.busy, row, err)
			}
		}
	})
}

// A load reaches its backend only when the record of its abandonment is gone.
func TestAnAbandonedLoadOutlivesItsLabel(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		cl := c.impatient(false)
		c.before(1, event{kind: request, name: peer.LoadService}, func(o *op) { o.delay = 3 * time.Second })
		c.before(2, event{kind: request, name: peer.LoadService}, func(o *op) { o.delay = 3 * time.Second }) // its cancellation
		failure := cl.exec("INSERT INTO d.late WITH LABEL mine VALUES (1, 1)")
		cl.mustExec("CLEAN LABEL mine FROM d")
		c.propose(&meta.Tick{DeltaMs: 180_000, Term: c.leader().frontend().Raft.Term()})
		time.Sleep(15 * time.Second)
		if row, err := cl.query("SELECT v FROM d.late WHERE k = 1"); failure == nil || row != nil || err != nil {
			c.problem("after %v the row is %v, %v", failure, row, err)
		}
	})
}

// A load with its client's label can be looked up while it waits for its replicas, in a busy table too.
func TestARunningLoadIsFoundByItsLabel(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		cl, sent := c.impatient(true), make(chan error)
		slow := c.whenever(event{kind: reply, name: writeService}, func(o *op) { o.delay = time.Second })
		go func() { sent <- cl.exec("INSERT INTO d.late WITH LABEL mine VALUES (1, 1)") }()
		time.Sleep(time.Second / 2)
		slow.disarm()
		if row, err := c.client().query("SHOW TRANSACTION FROM d WHERE label = 'mine'"); row["TransactionStatus"] != "PREPARE" {
			c.problem("the look-up gives %v, %v", row, err)
		}
		if err := <-sent; err != nil {
			c.problem("the load: %v", err)
		}
	})
}
