package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/rpc/peer"
	"dorisgo/test/effort"
)

// impatient is a client whose INSERTs into d.late time out after two seconds.
func (c *cluster) impatient() *client {
	cl := c.clientOf(c.leader())
	cl.mustExec(`CREATE TABLE IF NOT EXISTS d.late (k BIGINT NOT NULL, v BIGINT) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("store_row_column" = "true")`)
	cl.mustExec("SET group_commit = off_mode, insert_timeout = 2")
	for range 9 {
		cl.mustExec("INSERT INTO d.late VALUES (0, 0)")
	}
	return cl
}

// An INSERT times out at each of its steps. What the advised look-up says then stays true.
func TestTheAdvisedLookUpIsFinal(t *testing.T) {
	effort.Needs(t, effort.Broad)
	simulate(t, looping, func(c *cluster) {
		for i, tc := range []struct {
			step event
			want string
		}{
			{event{kind: request, name: peer.LoadService}, "ABORTED"},
			{event{kind: reply, name: writeService}, "ABORTED"},
			{event{kind: request, name: commitService}, "ABORTED"},
			{event{kind: reply, name: peer.LoadService}, "VISIBLE"},
		} {
			cl := c.impatient()
			slow := c.whenever(tc.step, func(o *op) { o.delay = 3 * time.Second })
			failure := cl.exec(fmt.Sprintf("INSERT INTO d.late VALUES (%d, 1)", i+1))
			slow.disarm()
			_, lookUp, _ := strings.Cut(fmt.Sprint(failure), "Check its status with: ")
			if row, err := cl.query(lookUp); row["TransactionStatus"] != tc.want {
				c.problem("%s: %v; the look-up gives %v, %v", tc.step, failure, row, err)
			}
			time.Sleep(15 * time.Second)
			if row, err := cl.query(fmt.Sprint("SELECT v FROM d.late WHERE k = ", i+1)); err != nil || (row != nil) != (tc.want == "VISIBLE") {
				c.problem("%s: the row is %v, %v", tc.step, row, err)
			}
		}
	})
}

// A load reaches its backend only when the record of its abandonment is gone.
func TestAnAbandonedLoadOutlivesItsLabel(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		cl := c.impatient()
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

// A load with its client's label can be looked up while it waits for its replicas.
func TestARunningLoadIsFoundByItsLabel(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		cl, sent := c.impatient(), make(chan error)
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
