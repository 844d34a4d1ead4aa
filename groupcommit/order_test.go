package groupcommit

import (
	"context"
	"fmt"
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

// TestRandomOrder has clients write in both modes to three backends, which lose the
// cluster now and then. A row ranks above all that were acknowledged before it was sent.
func TestRandomOrder(t *testing.T) {
	late := 0
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		bubble(t, func(t *testing.T) {
			f := newFSM(t)
			acked := writeEverywhere(t, f, seed)
			ranks := map[int64][]int64{}
			for _, id := range f.commits {
				rs := f.stored[id][0]
				if rs.rank[0] < rs.rank[1] {
					late++
				}
				for n, row := range rs.rows {
					ranks[row] = []int64{rs.rank[0], rs.rank[1], int64(n)}
				}
			}
			for a, first := range acked {
				for b, second := range acked {
					if ranks[a] == nil || first.to < second.from && slices.Compare(ranks[a], ranks[b]) >= 0 {
						t.Fatalf("seed %d: row %d (%v) has rank %v, row %d (%v) has %v", seed, a, first, ranks[a], b, second, ranks[b])
					}
				}
			}
		})
	}
	if late == 0 {
		t.Error("no group was passed: the test tests little")
	}
}

func writeEverywhere(t *testing.T, f *fsm, seed uint64) map[int64]span {
	r := &randomRun{t: t, rng: rand.New(rand.NewPCG(seed, 9))}
	var nodes []*node
	var wg sync.WaitGroup
	for i := range 3 {
		n := start(t, vfs.NewMem(), f, func(n *node, _ *Options) {
			res := f.do(&meta.RegisterBackend{UUID: fmt.Sprint(i), Host: fmt.Sprint(i), FeatureLevel: meta.MinLevel})
			n.sink.id, n.sink.incarnation = res.ID, res.BootEpoch
			n.sink.before = func(_ context.Context, op string, x Txn) error { return r.fault(op, f.open(x.ID)) }
		})
		defer n.end()
		nodes = append(nodes, n)
		wg.Go(func() {
			for range 4 {
				r.pause(20 * time.Second)
				n.sink.cut.Store(true)
				r.pause(15 * time.Second)
				n.sink.cut.Store(false)
			}
		})
	}
	tb := testTable(1)
	tb.Keys = meta.UniqueKeys
	var events atomic.Int64
	var mu sync.Mutex
	acked := map[int64]span{}
	for client := range int64(6) {
		wg.Go(func() {
			for i := range int64(40) {
				r.pause(time.Second)
				row, from := client*1000+i, events.Add(1)
				if _, err := nodes[(client+i/5)%3].add(newLoad(tb, r.chance(85), row, 1)); err == nil {
					mu.Lock()
					acked[row] = span{from, events.Add(1)}
					mu.Unlock()
				}
			}
		})
	}
	wg.Wait()
	r.calm.Store(true)
	time.Sleep(2 * time.Hour)
	return acked
}

// TestALateBeginBlocksNoCommit: a begin times out, its retry is refused, and then the
// first call arrives after all. Later groups must not wait for that one.
func TestALateBeginBlocksNoCommit(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, late := newFSM(t), &lateBegin{}
		n := start(t, vfs.NewMem(), f, func(n *node, o *Options) { late.sink, o.Sink = n.sink, late })
		defer n.end()
		tb := testTable(1)
		tb.Keys = meta.UniqueKeys
		n.mustAdd(newLoad(tb, true, 0, 1))
		synctest.Wait()
		if _, err := n.sink.Begin(t.Context(), late.first); !doriserr.Is(err, doriserr.TxnState) {
			t.Fatalf("the late begin gets %v", err)
		}
		time.Sleep(noWALPause)
		n.mustAdd(newLoad(tb, true, 1, 1))
		time.Sleep(minLifetime)
		wantRows(t, f, 1, 0, 1)
		time.Sleep(time.Minute)
		if all, _ := f.groups(); all != 0 || n.wals.Counts()[1] != 0 {
			t.Errorf("%d groups and the WALs %v are left", all, n.wals.Counts())
		}
	})
}

// lateBegin holds the first begin back and refuses the second.
type lateBegin struct {
	*sink
	calls atomic.Int64
	first BeginRequest
}

func (s *lateBegin) Begin(ctx context.Context, r BeginRequest) (Txn, error) {
	switch s.calls.Add(1) {
	case 1:
		s.first = r
		return Txn{}, errBroken
	case 2:
		return Txn{}, doriserr.New(doriserr.Blocked, "another backend orders the table")
	}
	return s.sink.Begin(ctx, r)
}
