package groupcommit

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// truncate is a step of TRUNCATE: false while it has to wait.
func (f *fsm) truncate(table int64, epoch uint64) bool {
	f.t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	_, err := f.apply(&meta.TruncateTable{TableID: f.find(table).ID, Epoch: epoch})
	if err != nil && !doriserr.Is(err, doriserr.Blocked) {
		f.t.Fatal(err)
	}
	return err == nil
}

// TestTruncateWaitsForACutOffBackend: clients reach a backend that no frontend
// hears of any more. It takes loads as long as TRUNCATE waits, and none that comes
// afterwards: its rows would be dropped.
func TestTruncateWaitsForACutOffBackend(t *testing.T) {
	for _, intervalMs := range []int{200, 10_000, 60_000} {
		bubble(t, func(t *testing.T) {
			f := newFSM(t)
			n := start(t, vfs.NewMem(), f, nil)
			defer n.die()
			tb := testTable(1)
			tb.Props.GroupCommitIntervalMs = int32(intervalMs)
			n.mustAdd(newLoad(tb, true, 0, 1))
			time.Sleep(tb.GroupInterval()/2 + time.Millisecond)
			n.mustAdd(newLoad(tb, true, 1, 1))
			synctest.Wait() // the next group began
			n.sink.cut.Store(true)
			epoch := f.do(&meta.RaiseTableEpoch{TableID: f.table(1).ID}).Epoch
			add := func(row int64) error {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
				defer cancel()
				_, err := n.Add(ctx, newLoad(tb, true, row, 1))
				return err
			}
			lifetime := max(2*tb.GroupInterval(), minLifetime)
			row, taken, begin := int64(100), 0, time.Now()
			time.Sleep(lifetime * 8 / 10) // its first load comes late
			for ; !f.truncate(1, epoch); row++ {
				if add(row) == nil {
					taken++
				}
				time.Sleep(tb.GroupInterval() / 50)
			}
			if waited := time.Since(begin); taken == 0 || waited > lifetime+tb.GroupInterval()/20+100*time.Millisecond {
				t.Errorf("interval %v: TRUNCATE waited %v, %d loads were taken meanwhile", tb.GroupInterval(), waited, taken)
			}
			for range 200 {
				if row++; add(row) == nil {
					t.Fatalf("interval %v: a load %v after the cut was acknowledged, and TRUNCATE had answered", tb.GroupInterval(), time.Since(begin))
				}
				time.Sleep(tb.GroupInterval() / 50)
			}
		})
	}
}

// TestTruncatePassesAParkedGroup: a group that cannot be committed keeps TRUNCATE
// waiting while it may take loads, and no longer.
func TestTruncatePassesAParkedGroup(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f := newFSM(t)
		n := start(t, vfs.NewMem(), f, func(n *node, _ *Options) {
			failN(n.sink, "Write", 3, false, doriserr.New(doriserr.NoBackend, "tablet 1 has 1 of 3 replicas"))
		})
		defer n.end()
		n.mustAdd(newLoad(testTable(1), true, 1, 1))
		time.Sleep(2 * time.Second)
		if s := n.Stats()[1]; s.Waiting != 1 {
			t.Fatalf("%+v", s)
		}
		epoch := f.do(&meta.RaiseTableEpoch{TableID: f.table(1).ID}).Epoch
		for !f.truncate(1, epoch) {
			time.Sleep(100 * time.Millisecond)
		}
		if s := n.Stats()[1]; s.Waiting != 1 {
			t.Fatalf("TRUNCATE waited for the replay: %+v", s)
		}
		time.Sleep(time.Hour)
		wantRows(t, f, 1)
		if all, _ := f.groups(); all != 0 {
			t.Fatalf("%d groups left", all)
		}
	})
}

// span is what happened between two events of a test, by their numbers.
type span struct{ from, to int64 }

// TestRandomTruncate truncates a table again and again while clients load rows and
// their backend loses the cluster now and then. A row that was acknowledged before a
// TRUNCATE is gone, one whose load began after its answer is there.
func TestRandomTruncate(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		bubble(t, func(t *testing.T) {
			defer func() {
				if t.Failed() {
					t.Logf("go test -run RandomTruncate -first-seed %d -seeds 1", seed)
				}
			}()
			randomTruncate(t, seed)
		})
	}
}

func randomTruncate(t *testing.T, seed uint64) {
	r := &randomRun{t: t, rng: rand.New(rand.NewPCG(seed, 8))}
	f := newFSM(t)
	n := start(t, vfs.NewMem(), f, func(n *node, o *Options) {
		o.MaxWALsPerTable = -1
		n.sink.before = func(_ context.Context, op string, x Txn) error { return r.fault(op, f.open(x.ID)) }
	})
	n.mustAdd(newLoad(testTable(1), true, 0, 1))
	var events, epoch atomic.Int64
	epoch.Store(1)
	var mu sync.Mutex
	acked := map[int64]span{}
	var truncated []span
	var over atomic.Bool
	var loads, others sync.WaitGroup
	for client := range int64(6) {
		loads.Go(func() {
			// The loads outlast the last TRUNCATE, however long that waits, or no row would be left.
			for i, after := int64(0), 0; i < 60 || after < 10; i++ {
				if over.Load() {
					after++
				}
				r.pause(2 * time.Second)
				tb := testTable(1)
				tb.Epoch = uint64(epoch.Load())
				tb.Props.GroupCommitIntervalMs = 200 << client
				row, from := client*1000+i+1, events.Add(1)
				ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
				if _, err := n.Add(ctx, newLoad(tb, client > 1, row, 1)); err == nil {
					mu.Lock()
					acked[row] = span{from, events.Add(1)}
					mu.Unlock()
				}
				cancel()
			}
		})
	}
	others.Go(func() {
		for range 6 {
			r.pause(15 * time.Second)
			s := span{from: events.Add(1)}
			next := f.do(&meta.RaiseTableEpoch{TableID: f.table(1).ID}).Epoch
			if !n.sink.cut.Load() { // the backend's catalog
				epoch.Store(int64(next))
			}
			for !f.truncate(1, next) {
				time.Sleep(100 * time.Millisecond)
			}
			s.to = events.Add(1)
			truncated = append(truncated, s)
		}
		over.Store(true)
	})
	others.Go(func() {
		for range 4 {
			r.pause(10 * time.Second)
			n.sink.cut.Store(true)
			r.pause(20 * time.Second)
			n.sink.cut.Store(false)
			epoch.Store(int64(f.table(1).Epoch))
		}
	})
	loads.Wait()
	others.Wait()
	r.calm.Store(true)
	time.Sleep(2 * time.Hour)
	n.end()
	rows := f.visible(1)
	for row, load := range acked {
		lost := slices.ContainsFunc(truncated, func(s span) bool { return load.to < s.from })
		kept := !slices.ContainsFunc(truncated, func(s span) bool { return load.from < s.to })
		if _, there := slices.BinarySearch(rows, row); there && lost || !there && kept {
			t.Errorf("row %d, loaded at %v, is there: %v; truncated at %v", row, load, there, truncated)
		}
	}
	if len(acked) < 100 || len(rows) == 0 {
		t.Errorf("%d loads succeeded, %d rows are left: the test tests little", len(acked), len(rows))
	}
}

// TestLateGroup: a group's lifetime ends at its time also if its goroutine, which seals
// it, is late: the process was stopped, or has no processor.
func TestLateGroup(t *testing.T) {
	bubble(t, func(t *testing.T) {
		n := start(t, vfs.NewMem(), newFSM(t), nil)
		defer n.end()
		tb := testTable(1)
		first := n.mustAdd(newLoad(tb, true, 0, 1))
		synctest.Wait() // its goroutine knows the time
		queues := n.table(tb.DBID, tb.ID, tb.Name)
		queues.mu.Lock()
		for _, g := range queues.open {
			g.closes = time.Now()
		}
		queues.mu.Unlock()
		if next := n.mustAdd(newLoad(tb, true, 1, 1)); next.TxnID == first.TxnID {
			t.Error("a load joined a group whose lifetime was over")
		}
	})
}

// TestLifetimeCountsFromTheFirstBegin: whose answer was lost.
func TestLifetimeCountsFromTheFirstBegin(t *testing.T) {
	bubble(t, func(t *testing.T) {
		answers := time.Now().Add(18 * time.Second)
		n := start(t, vfs.NewMem(), newFSM(t), func(n *node, _ *Options) {
			n.sink.after = func(_ context.Context, op string, _ Txn) error {
				if op == "Begin" && time.Now().Before(answers) {
					return errBroken
				}
				return nil
			}
		})
		defer n.end()
		tb := testTable(1)
		tb.Props.GroupCommitIntervalMs = 10_000 // a lifetime of 20 s
		first := n.mustAdd(newLoad(tb, true, 0, 1))
		time.Sleep(time.Until(answers.Add(3 * time.Second)))
		if next := n.mustAdd(newLoad(tb, true, 1, 1)); next.TxnID == first.TxnID {
			t.Error("a load joined a group whose lifetime was over")
		}
	})
}

// TestForget: what is kept of a dropped table goes, once none of its groups lives.
func TestForget(t *testing.T) {
	bubble(t, func(t *testing.T) {
		n := start(t, vfs.NewMem(), newFSM(t), nil)
		defer n.end()
		n.mustAdd(newLoad(testTable(1), true, 0, 1))
		n.Forget(1)
		if s := n.Stats()[1]; s.Groups == 0 {
			t.Fatal("a table was forgotten with a live group")
		}
		time.Sleep(time.Hour)
		n.Forget(1)
		if all := n.Stats(); len(all) != 0 {
			t.Fatalf("%+v is kept", all)
		}
	})
}
