package groupcommit

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A commit may wait minutes for a statement that has its table.
func TestACommitThatWaitsLeavesTheMemoryToOtherTables(t *testing.T) {
	for _, alone := range []bool{false, true} {
		bubble(t, func(t *testing.T) {
			over := make(chan struct{})
			n := start(t, vfs.NewMem(), newFSM(t), func(n *node, o *Options) {
				o.MemLimit = 100_000
				n.sink.before = func(_ context.Context, op string, _ Txn) error {
					if op == "Commit" {
						<-over
					}
					return nil
				}
			})
			defer n.end()
			l := newLoad(testTable(1), false, 0, 1)
			if l.Bytes = 100_000; alone {
				l.Table.Props.GroupCommitDataBytes = 1
			}
			var waiter sync.WaitGroup
			waiter.Go(func() {
				if _, err := n.Add(t.Context(), l); err != nil {
					t.Error(err)
				}
			})
			synctest.Wait()
			if _, err := n.add(newLoad(testTable(2), true, 1, 1)); err != nil {
				t.Errorf("alone %t: %v", alone, err)
			}
			close(over)
			waiter.Wait()
		})
	}
}
