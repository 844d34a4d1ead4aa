package sink

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
	"dorisgo/rpc/fepb"
)

// holders are the backends that a commit names for the first tablet.
func holders(w *Written) []int64 { return w.Partitions[0].Tablets[0].Backends }

// TestSlowReplica: a majority is enough. A slow replica costs a bounded wait the
// first time and none as long as it is slow, its write continues, and it is waited
// for again once it was in time.
func TestSlowReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tb := table(meta.DuplicateKeys, []int{0}, []int64{1, 2, 3})
		var slow atomic.Int64
		slow.Store(int64(30 * time.Second))
		wr := &writer{delay: func(ctx context.Context, id int64) {
			d := 10 * time.Millisecond
			if id == 3 {
				d = time.Duration(slow.Load())
			}
			select {
			case <-ctx.Done():
			case <-time.After(d):
			}
		}}
		s := newSink(nil, wr)
		defer s.Close()
		write := func(id int64) ([]int64, time.Duration) {
			start := time.Now()
			// The load's own context ends with it.
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			w, err := s.Write(ctx, Txn{ID: id}, tb, blockOf(tb, row{key(1), "a"}), false)
			if err != nil {
				t.Fatal(err)
			}
			return holders(w), time.Since(start)
		}
		if on, took := write(1); !slices.Equal(on, []int64{1, 2}) || took != 110*time.Millisecond {
			t.Errorf("first: %v after %v", on, took)
		}
		if on, took := write(2); !slices.Equal(on, []int64{1, 2}) || took != 10*time.Millisecond {
			t.Errorf("second: %v after %v", on, took)
		}
		time.Sleep(31 * time.Second)
		wr.mu.Lock()
		if got := wr.got[3]; got == nil || got.TxnId != 2 {
			t.Errorf("the late write came to %v", got)
		}
		wr.mu.Unlock()
		slow.Store(int64(5 * time.Millisecond))
		if on, _ := write(3); !slices.Equal(on, []int64{1, 2, 3}) {
			t.Errorf("in time: %v", on)
		}
		slow.Store(int64(50 * time.Millisecond))
		if on, took := write(4); !slices.Equal(on, []int64{1, 2, 3}) || took != 50*time.Millisecond {
			t.Errorf("after it was in time: %v after %v", on, took)
		}
		// One that is well again, but always a little behind the majority, is waited
		// for again as well.
		slow.Store(int64(time.Second))
		write(5)
		time.Sleep(2 * time.Second)
		slow.Store(int64(15 * time.Millisecond))
		write(6)
		time.Sleep(time.Second)
		if on, took := write(7); !slices.Equal(on, []int64{1, 2, 3}) || took != 15*time.Millisecond {
			t.Errorf("a little behind: %v after %v", on, took)
		}
	})
}

// TestLateReplicaSlowsWriters: what its late answer asks for applies to the next writes of that table.
func TestLateReplicaSlowsWriters(t *testing.T) {
	const size, asked = 1 << 16, 2 * time.Second
	for name, c := range map[string]struct {
		bytes                int
		table                int64
		throttled            bool
		after, wait, backlog time.Duration
	}{
		"a load":         {bytes: size, wait: asked},
		"a smaller load": {bytes: size / 4, wait: asked / 4},
		"a larger load":  {bytes: size * 4, wait: asked},
		"an async group": {bytes: size, throttled: true, backlog: asked},
		"another table":  {bytes: size, table: 1},
		"much later":     {bytes: size, after: lateBacklogLife},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSink(nil, &writer{
					reply: map[int64]*bepb.WriteRowsetsReply{3: {SlowDownUs: asked.Microseconds(), BacklogUs: asked.Microseconds()}},
					delay: func(_ context.Context, id int64) { time.Sleep(time.Duration(id/3) * time.Second) },
				})
				defer s.Close()
				write := func(tableID int64, bytes int) *Written {
					tb := table(meta.DuplicateKeys, []int{0}, []int64{1, 2, 3})
					tb.ID += tableID
					w, err := s.Write(t.Context(), Txn{ID: 1, Throttled: c.throttled}, tb, blockOf(tb, row{key(1), string(make([]byte, bytes))}), false)
					if err != nil {
						t.Fatal(err)
					}
					return w
				}
				write(0, size)
				time.Sleep(time.Second + c.after)
				start := time.Now()
				w := write(c.table, c.bytes)
				if took := time.Since(start).Round(10 * time.Millisecond); took != c.wait || w.backlog != c.backlog {
					t.Errorf("it took %v and passes on %v, want %v and %v", took, w.backlog, c.wait, c.backlog)
				}
			})
		})
	}
}

// TestIncompleteReplicaMakesNoMajority: while one replica is repaired, the commit needs both others, also a slow one.
func TestIncompleteReplicaMakesNoMajority(t *testing.T) {
	for name, c := range map[string]struct {
		incomplete  int64
		delay, took time.Duration
		holders     int
	}{
		"slow":           {100, time.Second, time.Second, 3},
		"hung":           {100, time.Minute, graceMost, 2},
		"another tablet": {101, time.Second, graceLeast, 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tb, start := table(meta.DuplicateKeys, []int{0}, []int64{1, 2, 3}), time.Now()
				s := newSink(nil, &writer{
					reply: map[int64]*bepb.WriteRowsetsReply{2: {IncompleteTablets: []int64{c.incomplete}}},
					delay: func(_ context.Context, id int64) { time.Sleep(time.Duration(id/3) * c.delay) },
				})
				defer s.Close()
				w, err := s.Write(t.Context(), Txn{ID: 1}, tb, blockOf(tb, row{key(1), "a"}), false)
				if err != nil || len(holders(w)) != c.holders || time.Since(start) != c.took {
					t.Errorf("%v, %v after %v", w, err, time.Since(start))
				}
			})
		})
	}
}

// TestARefusedLoadWaitsForSlowReplicas: the log may know of a hole that no answer names.
func TestARefusedLoadWaitsForSlowReplicas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tb := table(meta.DuplicateKeys, []int{0}, []int64{1, 2, 3})
		s := newSink(&leader{commit: func(context.Context, *fepb.CommitRequest) (*fepb.CommitReply, error) {
			return nil, doriserr.New(doriserr.FewReplicas, "no majority")
		}}, &writer{delay: func(_ context.Context, id int64) { time.Sleep(time.Duration(id/3) * time.Second) }})
		defer s.Close()
		for i, c := range []struct {
			txn     int64
			holders int
		}{{1, 2}, {2, 2}, {1, 3}, {3, 2}} {
			w, err := s.Write(t.Context(), Txn{ID: c.txn}, tb, blockOf(tb, row{key(1), "a"}), false)
			if err != nil || len(holders(w)) != c.holders {
				t.Fatalf("write %d: %v, %v; want %d holders", i, w, err, c.holders)
			}
			if _, err := s.Commit(t.Context(), Txn{ID: c.txn}, w, 0, 0); !doriserr.Is(err, doriserr.FewReplicas) {
				t.Fatalf("commit %d: %v", i, err)
			}
		}
	})
}

// TestHungReplica: what is kept for a backend that never answers is bounded, and
// given up after a while.
func TestHungReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tb := table(meta.DuplicateKeys, []int{0}, []int64{1, 2, 3})
		var hung, ended atomic.Int32
		wr := &writer{delay: func(ctx context.Context, id int64) {
			if id == 3 {
				hung.Add(1)
				<-ctx.Done()
				ended.Add(1)
			}
		}}
		s := newSink(nil, wr)
		defer s.Close()
		big := make([]byte, 20<<20)
		for i := range int64(6) {
			w, err := s.Write(t.Context(), Txn{ID: i}, tb, blockOf(tb, row{key(1), string(big)}), false)
			if err != nil || !slices.Equal(holders(w), []int64{1, 2}) {
				t.Fatal(w, err)
			}
		}
		synctest.Wait() // nobody has waited for the later writes to begin
		if n := hung.Load(); n != 3 {
			t.Errorf("%d writes of 20 MB are on their way, want 3", n)
		}
		time.Sleep(lateLimit + time.Second)
		if n := ended.Load(); n != 3 {
			t.Errorf("%d of 3 were given up", n)
		}
	})
}

func TestNoReplicaInService(t *testing.T) {
	tb := table(meta.DuplicateKeys, []int{0}, []int64{1})
	tb.Partitions[0].Tablets[0].Replicas[0].Cloning = true
	s := newSink(nil, &writer{})
	defer s.Close()
	const want = "tablet 100 takes no rows: all of its replicas are damaged, lost or being copied, see `dorisgo cluster status`"
	if _, err := s.Write(t.Context(), Txn{ID: 1}, tb, blockOf(tb, row{key(1), "a"}), false); err == nil || err.Error() != want {
		t.Error(err)
	}
}

// TestReplicasThatCount: one that is cloned gets the rows and counts for no
// majority; too few replicas fail the write, whose context ends it at once.
func TestReplicasThatCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tb := table(meta.DuplicateKeys, []int{0}, []int64{1, 2, 3, 4})
		replicas := tb.Partitions[0].Tablets[0].Replicas
		replicas[3].Cloning, replicas[3].ID = true, 77
		refused := errors.New("disk full")
		wr := &writer{fail: map[int64]error{1: refused}}
		s := newSink(nil, wr)
		defer s.Close()
		w, err := s.Write(t.Context(), Txn{ID: 1}, tb, blockOf(tb, row{key(1), "a"}), false)
		if err != nil || !slices.Equal(holders(w), []int64{2, 3, 4}) {
			t.Fatal(w, err)
		}
		if r := wr.got[4].Replicas; len(r) != 1 || r[0].ReplicaId != 77 || !r[0].FromClone || r[0].TabletId != 100 {
			t.Errorf("the clone was named %v", r)
		}
		wr.fail[2] = refused
		if _, err := s.Write(t.Context(), Txn{ID: 2}, tb, blockOf(tb, row{key(1), "a"}), false); err == nil || err.Error() != "tablet 100 has 1 of 3 replicas written, fewer than a majority: backend 2: disk full" {
			t.Error(err)
		}
		wr.fail = map[int64]error{2: context.DeadlineExceeded, 3: context.DeadlineExceeded, 4: context.DeadlineExceeded}
		wr.delay = func(ctx context.Context, id int64) {
			if id > 1 {
				<-ctx.Done()
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := s.Write(ctx, Txn{ID: 3}, tb, blockOf(tb, row{key(1), "a"}), false); err == nil {
			t.Error("a write without a majority succeeded")
		}
		s.Close()
		if _, err := s.Write(t.Context(), Txn{ID: 4}, tb, blockOf(tb, row{key(1), "a"}), false); !doriserr.Is(err, doriserr.Stopping) {
			t.Error("after Close:", err)
		}
	})
}
