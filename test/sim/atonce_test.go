package sim

import (
	"slices"
	"syscall"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/rpc/peer"
)

// forceWAL makes the next commit too late for a quiet table's load, which then opens an async group.
func (c *cluster) forceWAL() { c.at(commitRequest, func(o *op) { o.delay = time.Second / 2 }) }

// The ledger wants each acknowledged row once, whichever way it takes.
func TestAQuietTableNeedsAWALOnlyIfItsCommitFails(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		cl := c.client()
		cl.warmUp(ungroup)
		for _, tc := range []struct {
			name   string
			at     event
			fault  func(*op)
			hasWAL bool
		}{
			{"nothing fails", commitReply, func(*op) {}, false},
			{"a publish is slow", event{kind: request, name: peer.PublishService}, func(o *op) { o.delay = 5 * time.Second }, false},
			{"the answer is lost", commitReply, (*op).lose, false},
			{"the answer is late", commitReply, func(o *op) { o.delay = 5 * time.Second }, false},
			{"the command is late", commitRequest, func(o *op) { o.delay = 5 * time.Second }, true},
			{"the command is lost", commitRequest, func(o *op) { o.err = syscall.ECONNRESET }, true},
		} {
			time.Sleep(15 * time.Second)
			c.at(tc.at, tc.fault)
			start := time.Now()
			cl.mustSend(&load{mode: async})
			if took := time.Since(start); took > time.Second {
				c.problem("%s: the load took %v", tc.name, took)
			}
			c.view(func(st *meta.State) {
				if hasWAL := slices.ContainsFunc(st.UndecidedTxns(), (*txn.Txn).HasWAL); hasWAL != tc.hasWAL {
					c.problem("%s: a group with a WAL is open: %v", tc.name, hasWAL)
				}
			})
		}
	})
}

// The load waits for the leader that can tell what became of its draft, and then joins a group.
func TestAQuietTablesLoadOutlastsAnOutage(t *testing.T) {
	simulate(t, looping, func(c *cluster) {
		cl := c.client()
		cl.warmUp(ungroup)
		cl.maxWait = 2 * time.Minute
		c.at(commitRequest, func(o *op) {
			o.lose()
			for _, n := range c.fe {
				n.kill()
				time.AfterFunc(35*time.Second, n.start)
			}
		})
		cl.mustSend(&load{mode: async, stream: true, at: c.be[0]})
	})
}
