package groupcommit

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta/txn"
)

// The last frame that a start finds may be only in the page cache, since its fsync may have failed. It can vanish at any time.
func TestAFoundFrameIsNotTakenForDurable(t *testing.T) {
	for _, vanishes := range []bool{false, true} {
		bubble(t, func(t *testing.T) {
			f := newFSM(t)
			fs, path := crashWith(t, f, nil)
			var down atomic.Bool
			down.Store(true)
			n := start(t, fs, f, func(n *node, _ *Options) {
				n.sink.before = func(_ context.Context, op string, _ Txn) error {
					if op == "Write" && down.Load() {
						return errBroken
					}
					return nil
				}
			})
			defer n.end()
			synctest.Wait()
			repeat := func() error {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				_, err := n.Add(ctx, newLoad(testTable(1), true, 9, 1))
				return err
			}
			if err := repeat(); !doriserr.Is(err, doriserr.Unknown) {
				t.Errorf("before the commit, a repeat of the last load gets %v", err)
			}
			rows := ints(0, 10)
			if vanishes {
				edit(t, fs, path, false, func(b []byte) []byte { return b[:len(b)-3] })
				rows = rows[:9]
			}
			down.Store(false)
			for range 2 {
				n.Retry()
				synctest.Wait()
			}
			if err := repeat(); (err != nil) != vanishes {
				t.Errorf("the frame has vanished: %v, and a repeat of its load gets %v", vanishes, err)
			}
			wantRows(t, f, 1, rows...)
		})
	}
}

// passingErrors fails some calls in a row, and notices a file that is used again after its fsync has failed.
type passingErrors struct {
	t           *testing.T
	from, count int
	paused      atomic.Bool

	mu       sync.Mutex
	calls    int
	unsynced []string
}

func (e *passingErrors) inject(op errorfs.Op) error {
	if e.paused.Load() {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	isSync := op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData
	if (isSync || op.Kind == errorfs.OpFileWrite || op.Kind == errorfs.OpFileWriteAt) && slices.Contains(e.unsynced, op.Path) {
		e.t.Errorf("%s is written after its fsync has failed", op.Path)
	}
	e.calls++
	if e.calls <= e.from || e.calls > e.from+e.count {
		return nil
	}
	if isSync && strings.Count(op.Path, "/") == 4 { // /wal/db/table/file
		e.unsynced = append(e.unsynced, op.Path)
	}
	return syscall.EIO
}

// Each call of a start, a replay and further loads fails in turn. Then the disk works again, and the power is cut.
func TestPassingDiskErrorsCostNoRows(t *testing.T) {
	for _, count := range []int{1, 5, 1000} {
		for from, reached := 0, true; reached && !t.Failed(); from++ {
			bubble(t, func(t *testing.T) {
				f := newFSM(t)
				disk, _ := crashWith(t, f, nil)
				e := &passingErrors{t: t, from: from, count: count}
				acked := append(ints(0, 10), loadOn(t, disk, e, f)...)
				reached = e.calls > from

				n := start(t, disk.CrashClone(vfs.CrashCloneCfg{}), f, nil)
				defer n.end()
				time.Sleep(time.Minute)
				rows := f.visible(1)
				lost := slices.ContainsFunc(f.state.Txns(0), func(x *txn.Txn) bool { return x.Status() == "LOST" })
				if lost || len(slices.Compact(slices.Clone(rows))) < len(rows) || slices.ContainsFunc(acked, func(row int64) bool { return !slices.Contains(rows, row) }) {
					t.Errorf("%d errors from call %d on: acknowledged %v, stored %v, a group is lost: %v", count, from, acked, rows, lost)
				}
				if n.wals.Dirs()[0].New || reasonInTmp(t, disk).Waits() || len(n.wals.Counts()) > 0 {
					t.Errorf("%d errors from call %d on leave %+v, %q and %v", count, from, n.wals.Dirs(), reasonInTmp(t, disk), n.wals.Counts())
				}
			})
		}
	}
}

// loadOn starts a backend if it can, sends it some rows, and kills it before they are all committed.
func loadOn(t *testing.T, disk vfs.FS, e *passingErrors, f *fsm) (acked []int64) {
	wals, err := wal.Open(errorfs.Wrap(disk, errorfs.InjectorFunc(e.inject)), []string{"/wal"}, wal.Options{Rand: &countRand{}, Limit: "1000000000"})
	if err != nil {
		return nil
	}
	e.paused.Store(true) // the model's frontend reads the directory too
	n := nodeOn(t, wals, f.newIncarnation, nil)
	e.paused.Store(false)
	defer func() {
		n.sink.cut.Store(true)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		_, _ = n.Stop(ctx), wals.Close() // the disk may still fail
	}()
	if n.Recover(t.Context()) != nil {
		return nil
	}
	for row := int64(100); row < 104; row++ {
		time.Sleep(600 * time.Millisecond)
		if _, err := n.add(newLoad(testTable(1), true, row, 1)); err == nil {
			acked = append(acked, row)
		}
	}
	return acked
}
