package groupcommit

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

func TestAReplayFollowsSoonAfterItsCauseHasGone(t *testing.T) {
	for name, tc := range map[string]struct {
		cause  doriserr.Kind
		reader func(n *node)
		within time.Duration
	}{
		"a clone has ended":             {doriserr.FewReplicas, func(*node) {}, fewReplicasPause},
		"an earlier group is committed": {doriserr.Blocked, func(*node) {}, askEvery},
		"the other holder is done":      {doriserr.StaleEpoch, func(*node) {}, askEvery},
		"nobody tells":                  {doriserr.SchemaChanged, func(*node) {}, time.Minute},
		"an UPDATE waits":               {doriserr.SchemaChanged, func(n *node) { n.SealThrough(1, 100) }, wantedPause},
		"a session waits":               {doriserr.SchemaChanged, func(n *node) { n.Want(1, 100) }, wantedPause},
		"a reader of all asks":          {doriserr.SchemaChanged, func(n *node) { n.Flush(context.Background(), 1, 100) }, wantedPause},
	} {
		bubble(t, func(t *testing.T) {
			f, mended := newFSM(t), &atomic.Bool{}
			n := start(t, vfs.NewMem(), f, func(n *node, _ *Options) {
				n.sink.before = func(_ context.Context, op string, _ Txn) error {
					if op == "Commit" && !mended.Load() {
						return doriserr.New(tc.cause, "refused")
					}
					return nil
				}
			})
			defer n.end()
			n.mustAdd(newLoad(testTable(1), true, 0, 1))
			time.Sleep(12 * time.Minute)
			mended.Store(true)
			tc.reader(n)
			time.Sleep(tc.within + time.Millisecond)
			if got := f.committed(1); !slices.Equal(got, ints(0, 1)) {
				t.Errorf("%s: after %s, the rows %v are committed", name, tc.within, got)
			}
		})
	}
}

// Both groups wait for their other holder, which gives them up at once. The second commit could only wait for the first.
func TestAReplayThatHasAskedWaitsForItsTurn(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, tb := newFSM(t), testTable(1)
		tb.Keys = meta.UniqueKeys
		given, mended := time.Now().Add(time.Minute), time.Now().Add(2*time.Minute)
		n := start(t, vfs.NewMem(), f, func(n *node, _ *Options) {
			n.sink.before = func(_ context.Context, op string, tx Txn) error {
				switch {
				case op == "TakeOver" && time.Now().Before(given):
					return doriserr.New(doriserr.Blocked, "the other holder has it")
				case op != "Commit" || time.Now().After(mended):
					return nil
				case tx.Replay && tx.ID != 1:
					t.Errorf("the commit of group %d is asked for before that of the first", tx.ID)
				}
				return doriserr.New(doriserr.FewReplicas, "refused")
			}
		})
		defer n.end()
		for i := range int64(2) {
			n.mustAdd(newLoad(tb, true, i, 1))
			n.Seal(1)
		}
		time.Sleep(time.Until(mended) + fewReplicasPause + 2*askEvery)
		if got := f.committed(1); !slices.Equal(got, ints(0, 2)) {
			t.Errorf("the rows %v are committed", got)
		}
	})
}

// Such a file is reported as after a restart, and holds up no later group.
func TestAWALThatIsHarmedWhileItWaits(t *testing.T) {
	for name, content := range map[string][]byte{"removed": nil, "emptied": {}, "overwritten": slices.Repeat([]byte("x"), 4096)} {
		bubble(t, func(t *testing.T) {
			f, disk := newFSM(t), vfs.NewMem()
			n := start(t, disk, f, func(n *node, _ *Options) { refuseCommits(n, 1, doriserr.SchemaChanged) })
			defer n.end()
			n.mustAdd(newLoad(testTable(1), true, 0, 1))
			n.Seal(1)
			time.Sleep(time.Second)
			waiting := n.table(0, 1, "")
			waiting.mu.Lock()
			path := waiting.parked[0].path
			waiting.mu.Unlock()
			err := disk.Remove(path)
			if content != nil {
				var file vfs.File
				if file, err = disk.Create(path, vfs.WriteCategoryUnspecified); err == nil {
					_, err = file.Write(content)
					file.Close()
				}
			}
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Minute)
			if reported, left := n.Counters().Quarantined.Load(), waiting.groups(); reported != 1 || left != 0 {
				t.Errorf("%s: %d files are reported, and %d groups still wait", name, reported, left)
			}
			f.mu.Lock()
			defer f.mu.Unlock()
			if lost := f.state.Txn(1).Group.Lost; !lost && len(content) == 0 {
				t.Errorf("%s: the group is not LOST", name)
			}
		})
	}
}
