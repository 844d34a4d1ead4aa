package groupcommit

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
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
	"dorisgo/value"
)

// calls counts the calls of a sink by name, and fails them as fault says.
type calls struct {
	mu    sync.Mutex
	n     map[string]int
	fault atomic.Pointer[func(op string) error]
}

func (c *calls) watch(n *node, _ *Options) {
	c.n = map[string]int{}
	n.sink.before = func(_ context.Context, op string, _ Txn) error {
		c.mu.Lock()
		c.n[op]++
		c.mu.Unlock()
		return hook(&c.fault, op)
	}
}

func (c *calls) of(op string) int {
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.n[op]
}

// refuse answers all calls of one name with an error of a kind.
func (c *calls) refuse(of string, kind doriserr.Kind) {
	set(&c.fault, func(op string) error {
		if op == of {
			return doriserr.New(kind, "refused")
		}
		return nil
	})
}

// oneNode runs a test with a backend whose calls are watched.
func oneNode(t *testing.T, setup func(*Options), test func(t *testing.T, n *node, c *calls)) {
	t.Helper()
	bubble(t, func(t *testing.T) {
		c := &calls{}
		n := start(t, vfs.NewMem(), newFSM(t), func(n *node, o *Options) {
			if c.watch(n, o); setup != nil {
				setup(o)
			}
		})
		defer n.halt()
		test(t, n, c)
	})
}

// halt is a Stop whose time is up.
func (n *node) halt() {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = n.Stop(ctx)
}

// withQueue calls f with the open group of table 1.
func (n *node) withQueue(f func(q *queue)) {
	t := n.table(1, 1, "t1")
	t.mu.Lock()
	defer t.mu.Unlock()
	for q := range t.queues() {
		f(q)
		break
	}
}

func large(l *Load) *Load {
	l.Bytes = int64(l.Table.Props.GroupCommitDataBytes) + 1
	return l
}

func TestAManagerNeedsAWALAndASink(t *testing.T) {
	for _, o := range []Options{{WAL: &wal.Manager{}}, {Sink: &sink{}}} {
		if _, err := New(o); err == nil {
			t.Errorf("%+v is accepted", o)
		}
	}
}

func TestAWALWithRoomForItsHeaderAlone(t *testing.T) {
	small, err := wal.Open(vfs.NewMem(), []string{"/wal"}, wal.Options{Limit: "4100"})
	if err != nil {
		t.Fatal(err)
	}
	oneNode(t, func(o *Options) { o.WAL = small }, func(t *testing.T, n *node, _ *calls) {
		if ack := n.mustAdd(newLoad(testTable(1), true, 0, 1)); !ack.Visible || ack.Switched != SyncWALSpace {
			t.Errorf("%+v", ack)
		}
	})
}

// The file has died, and its writer has not sealed the group yet.
func TestALoadPassesADeadFile(t *testing.T) {
	oneNode(t, nil, func(t *testing.T, n *node, _ *calls) {
		first := n.mustAdd(newLoad(testTable(1), true, 0, 1))
		broken, err := wal.Open(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(diskFails(errorfs.OpFileWriteAt))), []string{"/wal"}, wal.Options{})
		if err != nil {
			t.Fatal(err)
		}
		dead, _ := broken.Create(t.Context(), &wal.Header{Label: first.Label}, nil)
		p, _ := dead.Enqueue([16]byte{}, 0, nil)
		<-p.Done()
		n.withQueue(func(q *queue) { q.log.Seal(); q.log = dead })
		if ack := n.mustAdd(newLoad(testTable(1), true, 1, 1)); !ack.Async || ack.TxnID == first.TxnID {
			t.Errorf("%+v after %+v", ack, first)
		}
	})
}

func TestALoadPassesAFullBlock(t *testing.T) {
	oneNode(t, func(o *Options) { o.MemLimit = 1 << 40 }, func(t *testing.T, n *node, _ *calls) {
		tb := testTable(1)
		tb.Props.GroupCommitDataBytes = math.MaxInt32
		l := withBlock(t, newLoad(tb, false, 1, 1))
		l.Bytes = math.MaxInt32
		go n.add(newLoad(tb, false, 0, 1))
		synctest.Wait()
		n.mustAdd(l)
		if synctest.Wait(); len(n.sink.commits) != 2 {
			t.Errorf("the loads are in the transactions %v", n.sink.commits)
		}
	})
}

func TestABlockOfAnotherSchemaIsRefused(t *testing.T) {
	oneNode(t, nil, func(t *testing.T, n *node, _ *calls) {
		for _, change := range []func([]meta.Column) []meta.Column{
			func(c []meta.Column) []meta.Column { return append(c, c[2]) },
			func(c []meta.Column) []meta.Column { c[2].Type.Kind = value.Float; return c },
		} {
			other := testTable(1)
			other.Columns = change(slices.Clone(testColumns))
			l := withBlock(t, newLoad(other, false, 0, 1))
			l.Table = testTable(1)
			if _, err := n.add(l); !doriserr.Is(err, doriserr.Corrupt) || !strings.Contains(err.Error(), "where the group has") {
				t.Error(err)
			}
		}
	})
}

func TestWhatTryAddLeavesToAdd(t *testing.T) {
	oneNode(t, func(o *Options) { o.MemLimit = 1 << 40 }, func(t *testing.T, n *node, _ *calls) {
		tb := testTable(1)
		tb.Props.GroupCommitDataBytes = math.MaxInt32
		n.mustAdd(newLoad(tb, true, 0, 1))
		noText, huge := withBlock(t, newLoad(tb, true, 2, 1)), newLoad(tb, true, 3, 1)
		noText.Block.Col(1).Raw(0)[0], huge.Bytes = 0xff, n.wals.Available()
		for name, l := range map[string]*Load{"no rows": newLoad(tb, true, 1, 0), "invalid UTF-8": noText, "more than the WAL takes": huge} {
			if _, ok := n.TryAdd(l); ok {
				t.Errorf("a load with %s has joined", name)
			}
		}
	})
}

func TestAGroupIsSealedWhenItIsFull(t *testing.T) {
	oneNode(t, nil, func(t *testing.T, n *node, c *calls) {
		l, start := newLoad(testTable(1), false, 0, 1), time.Now()
		l.Bytes, l.Switched = int64(l.Table.Props.GroupCommitDataBytes), SyncChunked
		if n.mustAdd(l); time.Since(start) > 0 || c.of("Begin") != 1 {
			t.Errorf("after %v and %d begins", time.Since(start), c.of("Begin"))
		}
	})
}

// Nothing was open when the second load began to wait for memory.
func TestAGroupThatOpensUnderPressureIsSealed(t *testing.T) {
	oneNode(t, func(o *Options) { o.MemLimit = 1000 }, func(t *testing.T, n *node, c *calls) {
		set(&c.fault, once("Begin", func() error { time.Sleep(ms); return nil }))
		first, second, start := newLoad(testTable(1), true, 0, 1), newLoad(testTable(1), true, 1, 1), time.Now()
		first.Bytes, second.Bytes = 400, 700
		go n.add(first)
		synctest.Wait()
		if n.mustAdd(second); time.Since(start) != ms {
			t.Errorf("it waited %v", time.Since(start))
		}
	})
}

func TestAReaderSealsNoEmptyGroup(t *testing.T) {
	oneNode(t, nil, func(t *testing.T, n *node, c *calls) {
		bad := newLoad(testTable(1), true, 0, 1)
		bad.Rows++
		n.add(bad)
		if n.Want(1, math.MaxInt64); c.of("Begin") != 1 || c.of("Abort") != 0 {
			t.Errorf("%d begins, %d aborts", c.of("Begin"), c.of("Abort"))
		}
	})
}

func TestAWaitingSealHasOneTimer(t *testing.T) {
	oneNode(t, func(o *Options) { o.Pace = func(int64) time.Duration { return time.Second } }, func(t *testing.T, n *node, _ *calls) {
		for row := range int64(2) {
			n.Want(1, n.mustAdd(newLoad(testTable(1), true, row, 1)).TxnID)
			synctest.Wait()
		}
		n.withQueue(func(q *queue) {
			timer := q.retry
			if q.sealEarly(); timer == nil || q.retry != timer {
				t.Error("each look at the group leaves a timer")
			}
		})
	})
}

func TestAnOlderSchemaEndsAnOrderedGroup(t *testing.T) {
	oneNode(t, nil, func(t *testing.T, n *node, _ *calls) {
		for row, version := range []int32{2, 1, 2} {
			tb := testTable(1)
			tb.Keys, tb.SchemaVersion = meta.UniqueKeys, version
			n.mustAdd(newLoad(tb, true, int64(row), 1))
		}
		time.Sleep(time.Minute)
		if got := n.sink.committed(1); !slices.Equal(got, ints(0, 3)) {
			t.Errorf("committed in the order %v", got)
		}
	})
}

func TestLoadsWithoutAnIDAreNoRepeats(t *testing.T) {
	oneNode(t, nil, func(t *testing.T, n *node, _ *calls) {
		for row := range int64(2) {
			l := newLoad(testTable(1), true, row, 1)
			l.RequestID = [16]byte{}
			n.mustAdd(l)
		}
		time.Sleep(time.Minute)
		wantRows(t, n.sink.fsm, 1, 0, 1)
	})
}

func TestFindingARequest(t *testing.T) {
	tb, id, other := &table{}, [16]byte{1}, [16]byte{2}
	for range 2 {
		r := newRequests()
		r.groups = []*group{{}}
		r.put(id, 0, 0)
		r.loads[other] = entry{}
		tb.seen = append(tb.seen, r)
	}
	for g := range tb.find(id) {
		if g == tb.seen[0].groups[0] {
			break
		}
		t.Error("the oldest group does not come first")
	}
	for range tb.find(other) {
		t.Error("the map is searched although the bits rule the id out")
	}
}

func TestATimelyTokenIsAdmitted(t *testing.T) {
	tx := Txn{BeginFSM: 5}
	if tx.Admits(5) != nil || tx.Admits(4) == nil {
		t.Errorf("in time: %v; late: %v", tx.Admits(5), tx.Admits(4))
	}
}

func TestATryThatWasLeftOutAnswersNoRepeat(t *testing.T) {
	oneNode(t, nil, func(t *testing.T, n *node, _ *calls) {
		l := withToken("a", testTable(1), true, 0, 1)
		n.mustAdd(l)
		time.Sleep(time.Minute)
		leftOut := n.mustAdd(l)
		time.Sleep(2 * time.Second)
		for range 20 { // such a group has two answers ready, and select takes either
			if ack := n.mustAdd(l); ack.TxnID == leftOut.TxnID {
				t.Fatalf("%+v names a group that is known to lack the rows", ack)
			}
		}
	})
}

func TestWhatCannotBeLeftOut(t *testing.T) {
	for name, key := range map[string]uint64{"a token that no load has": 2, "a load among rows that were freed": 1} {
		k := &tokens{loads: []tokenLoad{{txn.Token{Key: 1}, 0, 1}}}
		var rows *block.Block
		if key == 2 {
			rows = withBlock(t, newLoad(testTable(1), false, 0, 2)).Block
		}
		g := &group{t: &table{m: &Manager{}}}
		if _, _, ok := g.leaveOut(&TokensTaken{Holders: []txn.Holder{{Key: key}}}, k, rows, nil, 2); ok || len(k.loads) != 1 {
			t.Errorf("%s is left out", name)
		}
	}
}

func TestAnUnconfirmedLoadHearsNoLabel(t *testing.T) {
	twoHolders(t, func(t *testing.T, c *cluster, a, _ *machine) {
		a.mustAck(slowTable(), 0)
		set(&a.onDisk, func(errorfs.Op) error { time.Sleep(2 * ms); return nil })
		ctx, cancel := context.WithTimeout(t.Context(), ms)
		defer cancel()
		if _, err := a.Add(ctx, newLoad(slowTable(), true, 1, 1)); !doriserr.Is(err, doriserr.Unknown) || strings.Contains(err.Error(), "label") {
			t.Error(err)
		}
	})
}

func TestALargeLoadIsRefusedWhole(t *testing.T) {
	tb := testTable(1)
	for name, tc := range map[string]struct {
		prepare func(n *node, c *calls, l *Load)
		want    doriserr.Kind
	}{
		"no block":        {func(_ *node, _ *calls, l *Load) { l.Encoded, l.Rows = []byte{0xff}, 0 }, doriserr.Corrupt},
		"bytes behind it": {func(_ *node, _ *calls, l *Load) { l.Encoded = append(l.Encoded, 0) }, doriserr.Corrupt},
		"no memory": {func(n *node, _ *calls, _ *Load) {
			n.mem.try(n.mem.limit.Load())
			n.mem.overtake(n.mem.limit.Load() / 8)
		}, doriserr.NotAdmitted},
		"no transaction": {func(_ *node, c *calls, _ *Load) { c.refuse("Begin", doriserr.SchemaChanged) }, doriserr.SchemaChanged},
		"a token in use": {func(n *node, _ *calls, l *Load) {
			n.mustAdd(withToken("a", tableWithInterval(1, 60_000), true, 5, 1))
			l.Token = withToken("a", tb, true, 0, 1).Token
		}, doriserr.TokenUsed},
	} {
		oneNode(t, nil, func(t *testing.T, n *node, c *calls) {
			l := large(newLoad(tb, false, 0, 1))
			tc.prepare(n, c, l)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if _, err := n.AddAlone(ctx, l, nil); !doriserr.Is(err, tc.want) || c.of("Write")+c.of("Abort") > 0 {
				t.Errorf("%s: %v, %d writes", name, err, c.of("Write"))
			}
		})
	}
}

func TestAStreamIsNotReadAfterItsCallerLeft(t *testing.T) {
	lent, leave := lend(oneBlock(block.New(nil)))
	leave()
	if _, err := lent(t.Context()); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

func TestNoGroupOpensAfterTheStop(t *testing.T) {
	oneNode(t, nil, func(t *testing.T, n *node, _ *calls) {
		n.mustAdd(newLoad(testTable(1), false, 0, 1))
		n.halt()
		labels := &n.opts.Rand.(*countRand).n
		drawn := labels.Load()
		for _, l := range []*Load{newLoad(testTable(1), false, 1, 1), large(newLoad(testTable(1), false, 2, 1))} {
			if _, err := n.add(l); !doriserr.Is(err, doriserr.Stopping) || labels.Load() != drawn {
				t.Errorf("%v; a label was drawn: %t", err, labels.Load() != drawn)
			}
		}
		if err := notBegun(errStopping); !doriserr.Is(err, doriserr.Stopping) {
			t.Errorf("a begin that the stop ended says %v", err)
		}
	})
}

func TestABeginThatNobodyWaitsForIsGivenUp(t *testing.T) {
	oneNode(t, nil, func(t *testing.T, n *node, c *calls) {
		c.refuse("Begin", doriserr.NotLeader)
		n.add(newLoad(testTable(1), true, 0, 1))
		if time.Sleep(2 * time.Second); len(n.wals.Counts()) > 0 {
			t.Error("its file is still there")
		}
	})
}

func TestABlockLeavesThePoolOnce(t *testing.T) {
	var pool blockPool
	if pool.remove(1, &pooledBlock{}) {
		t.Error("a block that was taken as it expired is given up")
	}
}
