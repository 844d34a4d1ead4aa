package sim

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"dorisgo/internal/retry"
	"dorisgo/meta"
)

// A drain stops a machine's backend and its frontend together, and that frontend may be the leader.
// The other frontends must then learn of the stop without a leader, or they send each retry to the same backend.
func TestARetryAvoidsAStoppingBackend(t *testing.T) {
	for _, tt := range []struct {
		name string
		lose func(leader *node)
	}{
		{"the leader stops", (*node).stop},
		{"the leader is killed", (*node).kill},
	} {
		t.Run(tt.name, func(t *testing.T) {
			simulate(t, defaults, func(c *cluster) {
				leader, backend := c.leader(), c.firstChoice("events")
				ctx, cancel := context.WithTimeout(c.users.ctx, 6*time.Second)
				defer cancel()
				var running sync.WaitGroup
				for _, n := range slices.DeleteFunc(slices.Clone(c.fe), func(n *node) bool { return n == leader }) {
					for _, l := range []load{{mode: async, stream: true}, {mode: synced, stream: true}, {mode: ungroup, stream: true}, {mode: async}} {
						cl := c.clientOf(n)
						running.Go(func() { cl.failOnlyOnce(ctx, l) })
					}
				}
				time.Sleep(time.Second)
				running.Go(func() { tt.lose(leader) })
				backend.stop()
				running.Wait()
				c.heal()
				time.Sleep(grace)
				for _, n := range c.fe {
					cl := c.clientOf(n)
					cl.mustSend(&load{mode: synced, stream: true})
					c.view(func(st *meta.State) {
						if at := c.nodeOf(st, st.Txn(cl.streamed.TxnID).Owner.BackendID); at != backend {
							c.problem("%s sends the table's loads to %s, although %s has started again", n.name, at.name, backend.name)
						}
					})
				}
			})
		})
	}
}

// failOnlyOnce sends copies of a load until ctx ends, and demands that the one after a failure succeeds.
func (cl *client) failOnlyOnce(ctx context.Context, template load) {
	var last error
	for range retry.Every(ctx, 100*time.Millisecond) {
		l := template
		err := cl.send(&l)
		if err != nil && last != nil {
			cl.c.problem("a load in %s failed twice: %v, and then: %v", l.mode, last, err)
			return
		}
		last = err
	}
}
