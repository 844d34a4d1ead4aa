package groupcommit

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// refuseCommits refuses the commits of the first groups until they are replayed.
func refuseCommits(n *node, groups int, kind doriserr.Kind) {
	var mu sync.Mutex
	n.sink.before = func(_ context.Context, op string, tx Txn) error {
		mu.Lock()
		defer mu.Unlock()
		if op != "Commit" || tx.Replay || groups == 0 {
			return nil
		}
		groups--
		return doriserr.New(kind, "refused")
	}
}

func TestGroupsBehindAReplayGiveUpTheirMemory(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, tb := newFSM(t), testTable(1)
		tb.Keys = meta.UniqueKeys
		other := newHost("other").start(t, f, nil)
		other.mustAdd(withToken("1", tb, false, 1, 1)) // so that one of the groups needs its rows again
		other.end()
		n := start(t, vfs.NewMem(), f, func(n *node, o *Options) {
			refuseCommits(n, 1, doriserr.SchemaChanged)
			o.MemLimit = 1 << 20
		})
		defer n.end()
		n.mustAdd(newLoad(tb, true, 0, 1))
		n.Seal(1)
		time.Sleep(3 * time.Second)
		for _, row := range ints(1, 5) {
			l := withToken(fmt.Sprint(row), tb, true, row, 1)
			l.Bytes = 1 << 18
			n.mustAdd(l)
		}
		from := time.Now()
		n.mustAdd(heavyLoad(testTable(2), 0, 4)) // it needs all of the memory
		if waited := time.Since(from); waited > rewriteTime {
			t.Errorf("a load into another table waited %s", waited)
		}
		time.Sleep(2 * time.Second)
		wantRows(t, f, 1, ints(0, 5)...)
	})
}

func TestAReplayDoesNotWaitForCompaction(t *testing.T) {
	bubble(t, func(t *testing.T) {
		n, s := startSlow(t, 0, func(int64) time.Duration { return 0 })
		defer n.end()
		s.backlog = func() time.Duration { return 3 * time.Second }
		refuseCommits(n, 1, doriserr.FewReplicas)
		n.mustAdd(newLoad(testTable(1), true, 0, 1))
		time.Sleep(4 * time.Second)
		wantRows(t, n.sink.fsm, 1, 0)
	})
}

// TestPausesBeforeReplaysDoNotAddUp: one event spoils the writes of several groups, and each learns of it only in its turn.
func TestPausesBeforeReplaysDoNotAddUp(t *testing.T) {
	for kind, pause := range map[doriserr.Kind]time.Duration{doriserr.FewReplicas: lateReplicaPause, doriserr.SchemaChanged: 5 * time.Second} {
		bubble(t, func(t *testing.T) {
			const groups = 5
			f := newFSM(t)
			n := start(t, vfs.NewMem(), f, func(n *node, _ *Options) { refuseCommits(n, groups, kind) })
			defer n.end()
			tb := testTable(1)
			tb.Keys = meta.UniqueKeys
			for row := range int64(groups) {
				n.mustAdd(newLoad(tb, true, row, 1))
				n.Seal(1)
				time.Sleep(100 * time.Millisecond)
			}
			time.Sleep(pause)
			if got := f.committed(1); !slices.Equal(got, ints(0, groups)) {
				t.Errorf("%v: after %s, the rows %v are committed", kind, pause, got)
			}
		})
	}
}

func TestStopDoesNotWaitForAReplay(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, disk := newFSM(t), vfs.NewMem()
		n := start(t, disk, f, func(n *node, _ *Options) { refuseCommits(n, 1, doriserr.SchemaChanged) })
		tb := testTable(1)
		tb.Keys = meta.UniqueKeys
		for row := range int64(3) {
			n.mustAdd(newLoad(tb, true, row, 1))
			time.Sleep(1100 * time.Millisecond)
		}
		from := time.Now()
		if n.end(); time.Since(from) > 0 {
			t.Errorf("the stop took %s", time.Since(from))
		}
		defer start(t, disk, f, nil).end()
		time.Sleep(time.Second)
		if got := f.committed(1); !slices.Equal(got, ints(0, 3)) {
			t.Errorf("after a restart, the rows %v are committed", got)
		}
	})
}
