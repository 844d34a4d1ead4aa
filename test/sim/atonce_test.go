package sim

import (
	"slices"
	"syscall"
	"testing"
	"time"

	"dorisgo/meta"
	"dorisgo/meta/txn"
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
