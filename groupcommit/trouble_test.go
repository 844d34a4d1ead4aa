package groupcommit

import (
	"context"
	"errors"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/groupcommit/wal"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// rewritable is a sink that counts writes, and stores none.
type rewritable struct {
	Sink
	writes atomic.Int64
}

func (s *rewritable) Write(context.Context, Txn, *meta.Table, *block.Block) (Written, error) {
	s.writes.Add(1)
	return nil, nil
}

func TestHowOftenAGroupIsWrittenAgain(t *testing.T) {
	for name, tc := range map[string]struct {
		async, stop bool
		writes      int64
	}{
		"a sync one":                           {writes: 1 + maxRewrites},
		"with a WAL, only by its early replay": {async: true, writes: 2},
		"nor while the BE ends":                {stop: true, writes: 1},
	} {
		s := &rewritable{}
		oneNode(t, func(o *Options) { s.Sink, o.Sink = o.Sink, s }, func(t *testing.T, n *node, c *calls) {
			c.refuse("Commit", doriserr.FewReplicas)
			go n.add(newLoad(testTable(1), tc.async, 0, 1))
			if synctest.Wait(); tc.stop {
				n.Stop(t.Context())
			}
			if time.Sleep(4 * time.Second); s.writes.Load() != tc.writes {
				t.Errorf("%s: %d writes", name, s.writes.Load())
			}
		})
	}
}

// Without its file, an undecided group would count as lost.
func TestAnEmptyWALOutlastsAnUndecidedAbort(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, fs, c := newFSM(t), vfs.NewMem(), &calls{}
		c.refuse("Abort", doriserr.Unknown)
		for i := range 2 {
			n := start(t, fs, f, c.watch)
			if bad := newLoad(testTable(1), true, 0, 1); i == 0 {
				bad.Rows++
				n.add(bad)
			}
			time.Sleep(time.Minute)
			if n.die(); c.of("Abort") == 0 || len(n.wals.Counts()) != 1 || n.Counters().ReplayFailures.Load() > 0 {
				t.Errorf("incarnation %d: %d aborts, files %v, %d failures", i, c.of("Abort"), n.wals.Counts(), n.Counters().ReplayFailures.Load())
			}
		}
	})
}

func TestAnUndecidedAbortIsNoFailedGroup(t *testing.T) {
	oneNode(t, nil, func(t *testing.T, n *node, c *calls) {
		set(&c.fault, failing("Write", "Abort"))
		n.add(newLoad(testTable(1), false, 0, 1))
		if n.halt(); n.Counters().Failed.Load() > 0 || len(n.releases.groups) > 0 {
			t.Error("the group counts as decided")
		}
	})
}

// faulty is a disk on which one kind of operation fails while broken is set.
func faulty(fs vfs.FS, kind errorfs.OpKind, broken *atomic.Bool) vfs.FS {
	return errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if broken.Load() {
			return diskFails(kind)(op)
		}
		return nil
	}))
}

// answers is a sink whose take-overs find one state.
type answers struct {
	Sink
	state            txn.State
	recycled, erased bool
}

func (s answers) TakeOver(ctx context.Context, r TakeOverRequest) (Txn, txn.State, error) {
	tx, _, err := s.Sink.TakeOver(ctx, r)
	tx.Recycled, tx.Erased = s.recycled, s.erased
	return tx, s.state, err
}

func TestAFoundWALSurvivesDiskErrors(t *testing.T) {
	for name, tc := range map[string]struct {
		fails  errorfs.OpKind
		state  txn.State
		erased bool
		rows   []int64
		kept   wal.Reason
	}{
		"it cannot be read":                      {errorfs.OpOpen, txn.Prepare, false, ints(0, 10), ""},
		"it cannot be quarantined":               {errorfs.OpRename, txn.Unknown, false, nil, wal.Unknown},
		"nor when it is erased":                  {errorfs.OpRename, txn.Prepare, true, nil, wal.Erased},
		"it cannot be removed":                   {errorfs.OpRemove, txn.Committed, false, nil, ""},
		"nor when it is erased after its commit": {errorfs.OpRemove, txn.Committed, true, nil, ""},
	} {
		bubble(t, func(t *testing.T) {
			f := newFSM(t)
			fs, _ := crashWith(t, f, nil)
			var broken atomic.Bool
			n := start(t, faulty(fs, tc.fails, &broken), f, func(_ *node, o *Options) {
				o.Sink = answers{Sink: o.Sink, state: tc.state, erased: tc.erased}
				broken.Store(true)
			})
			defer n.end()
			time.Sleep(time.Second)
			broken.Store(false)
			time.Sleep(time.Minute)
			if wantRows(t, f, 1, tc.rows...); reasonInTmp(t, fs) != tc.kept || len(n.wals.Counts()) > 0 {
				t.Errorf("%s: quarantined as %q, in place %v", name, reasonInTmp(t, fs), n.wals.Counts())
			}
		})
	}
}

func TestAWALThatStaysIsNotReleased(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFSM(t)
		fs, _ := crashWith(t, f, nil)
		var broken atomic.Bool
		n := start(t, faulty(fs, errorfs.OpRemove, &broken), f, func(*node, *Options) { broken.Store(true) })
		time.Sleep(time.Minute)
		if n.die(); len(n.releases.groups) > 0 {
			t.Error("the group is released")
		}
	})
}

func TestAWALOfARecycledTableWaits(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFSM(t)
		fs, _ := crashWith(t, f, nil)
		n := start(t, fs, f, func(_ *node, o *Options) { o.Sink = answers{Sink: o.Sink, state: txn.Prepare, recycled: true} })
		defer n.end()
		time.Sleep(time.Hour)
		synctest.Wait() // a replay is due at this very moment
		wantRows(t, f, 1)
		if tables, _ := n.Recovering(); tables > 0 || n.Stats()[1].Waiting > 0 || len(n.wals.Counts()) != 1 {
			t.Errorf("%d tables recover, %+v", tables, n.Stats()[1])
		}
	})
}

func TestAWALUnderAnotherNameIsQuarantined(t *testing.T) {
	for _, rename := range []func(string) string{
		func(p string) string { return p + "0" },
		func(p string) string { return strings.Replace(p, "/1/1/", "/1/2/", 1) },
	} {
		bubble(t, func(t *testing.T) {
			f := newFSM(t)
			fs, from := crashWith(t, f, nil)
			if err := errors.Join(fs.MkdirAll("/wal/1/2", 0o755), fs.Rename(from, rename(from))); err != nil {
				t.Fatal(err)
			}
			n := start(t, fs, f, nil)
			defer n.end()
			if time.Sleep(time.Minute); reasonInTmp(t, fs) != wal.Unknown {
				t.Errorf("%s is quarantined as %q", rename(from), reasonInTmp(t, fs))
			}
		})
	}
}

func TestAnOwnWALWithoutAHeaderIsNoCopy(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, c := newFSM(t), &calls{}
		fs, file := crashWith(t, f, nil)
		edit(t, fs, file, true, func([]byte) []byte { return nil })
		set(&c.fault, failing())
		n := start(t, fs, f, c.watch)
		defer n.die()
		if n.wals.Copies() > 0 {
			t.Error("it is kept for another backend")
		}
	})
}

func TestAReplaySkipsARepeatedRequest(t *testing.T) {
	oneNode(t, nil, func(t *testing.T, n *node, c *calls) {
		l := newLoad(testTable(1), true, 0, 2)
		n.mustAdd(l)
		n.withQueue(func(q *queue) { q.log.Enqueue(l.RequestID, l.Rows, l.Encoded) })
		set(&c.fault, once("Write", func() error { return errBroken }))
		time.Sleep(time.Minute)
		wantRows(t, n.sink.fsm, 1, 0, 1)
	})
}

func TestAParkedWALThatIsDamagedIsNotCommittedInPart(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, fs, c := newFSM(t), vfs.NewMem(), &calls{}
		set(&c.fault, once("Write", func() error { return errBroken }))
		n := start(t, fs, f, c.watch)
		defer n.end()
		for row := range int64(3) {
			n.mustAdd(newLoad(testTable(1), true, row, 1))
		}
		time.Sleep(2 * time.Second)
		list, _ := n.Progress(1, 0)
		edit(t, fs, list[0].WAL, false, spoilers["damaged"])
		if time.Sleep(time.Minute); !f.open(list[0].TxnID) || !errors.Is(n.Stats()[1].LastError, wal.ErrDamaged) {
			t.Errorf("rows %v, %+v", f.visible(1), n.Stats()[1])
		}
	})
}

func TestTheStopEndsReplaysThatWaitForMemory(t *testing.T) {
	oneNode(t, nil, func(t *testing.T, n *node, c *calls) {
		set(&c.fault, once("Write", func() error { return errBroken }))
		n.replayMem.try(n.replayMem.limit.Load())
		n.mustAdd(newLoad(testTable(1), true, 0, 1))
		time.Sleep(time.Minute)
		if err := n.Stop(t.Context()); err != nil || c.of("Write") != 1 {
			t.Errorf("%d writes, %v", c.of("Write"), err)
		}
	})
}

func TestPausesBetweenReplays(t *testing.T) {
	m := &Manager{opts: Options{ReplayRetryNum: 2, ReplayRetryInterval: time.Second, ReplayRetryMax: time.Hour}}
	for failures, want := range []time.Duration{time.Second, 2 * time.Second, time.Hour} {
		if got := m.retryDelay(failures); got != want {
			t.Errorf("after %d failures: %v", failures, got)
		}
	}
}

// markSalvaged moves a WAL of table 1 to where its salvage would lie.
func markSalvaged(t *testing.T, fs vfs.FS, file string) {
	if err := errors.Join(fs.MkdirAll("/wal/tmp", 0o755), fs.Rename(file, "/wal/tmp/1_1_"+path.Base(file)+".1.salvaged")); err != nil {
		t.Fatal(err)
	}
}

func TestBeforeTheScanAndAfterTheStop(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFSM(t)
		fs, file := crashWith(t, f, nil)
		markSalvaged(t, fs, file)
		n := unscanned(t, fs, f.newIncarnation, nil)
		_, progress := n.Progress(1, 0)
		if _, recovering := n.Recovering(); progress || recovering {
			t.Error("something is known before the scan")
		}
		if _, err := n.AddAlone(t.Context(), newLoad(testTable(1), false, 20, 1), nil); !doriserr.Is(err, doriserr.NotAdmitted) {
			t.Errorf("a load before the scan: %v", err)
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if n.Recover(ended) == nil {
			t.Fatal("a scan that was cut short counts")
		}
		err := errors.Join(n.Adopt(t.Context()), n.Recover(t.Context()))
		if _, known := n.Progress(2, 0); !known {
			t.Error("nothing is known of a table without groups")
		}
		n.halt()
		if err := errors.Join(err, n.Adopt(t.Context())); err != nil || reasonInTmp(t, fs) != wal.Salvaged {
			t.Errorf("the salvaged file was taken when nobody could replay it: %v", err)
		}
		if err := n.Recover(t.Context()); !doriserr.Is(err, doriserr.Stopping) {
			t.Errorf("a scan after the stop: %v", err)
		}
	})
}

func TestProgressAndReadinessDuringARecovery(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, fs, c := newFSM(t), vfs.NewMem(), &calls{}
		set(&c.fault, failing("Write"))
		n := start(t, fs, f, c.watch)
		tb := testTable(1)
		tb.Keys = meta.UniqueKeys
		n.mustAdd(newLoad(tb, true, 0, 1))
		time.Sleep(2 * time.Second)
		l := withToken("a", tb, true, 1, 1)
		ack := n.mustAdd(l)
		n.die()

		set(&c.fault, failing())
		n = start(t, fs, f, c.watch)
		defer n.die()
		if _, known := n.Progress(1, 0); known {
			t.Error("progress is known before the take-over")
		}
		set(&c.fault, failing("Write"))
		time.Sleep(2 * time.Second)
		if list, _ := n.Progress(1, l.Token.Key); len(list) != 1 || list[0].TxnID != ack.TxnID {
			t.Errorf("the token is in %+v", list)
		}
		if tables, _ := n.Recovering(); tables > 0 {
			t.Error("a group behind one that fails keeps the backend from being ready")
		}
	})
}
