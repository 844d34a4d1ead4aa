package groupcommit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// withToken is newLoad under a token. Its sum follows its rows.
func withToken(text string, tb *meta.Table, async bool, first int64, rows int) *Load {
	l := newLoad(tb, async, first, rows)
	l.Token = txn.Token{Key: txn.TokenKey(text, 1), Sum: txn.TokenSum(0, l.Encoded)}
	return l
}

// host is a backend of its own, with a disk that outlasts its incarnations.
type host struct {
	name        string
	disk        *vfs.MemFS
	boot        uint64
	incarnation atomic.Pointer[node]
}

func newHost(name string) *host { return &host{name: name, disk: vfs.NewCrashableMem()} }

func (h *host) start(t *testing.T, f *fsm, setup func(*node)) *node {
	n := start(t, h.disk, f, func(n *node, _ *Options) {
		res := f.do(&meta.RegisterBackend{UUID: h.name, Host: h.name, LastBootEpoch: h.boot, WALsReported: true, WALFirst: true, WALLabels: f.reported, FeatureLevel: meta.MinLevel})
		n.sink.id, n.sink.incarnation, h.boot = res.ID, res.BootEpoch, res.BootEpoch
		if setup != nil {
			setup(n)
		}
	})
	h.incarnation.Store(n)
	return n
}

func (h *host) crash() {
	disk := h.disk.CrashClone(vfs.CrashCloneCfg{})
	h.incarnation.Swap(nil).die()
	h.disk = disk
}

// check is how a frontend first checks a load.
func (f *fsm) check(l *Load) (stored bool, err error) {
	f.do(&meta.CompareState{}) // for the clock
	f.mu.Lock()
	defer f.mu.Unlock()
	var h *txn.Holder
	if t := f.find(l.Table.ID); t != nil {
		h, l.BeginBy, err = f.state.CheckToken(t.ID, l.Token)
	}
	return h != nil, err
}

func (f *fsm) tokens() (all, reused int) {
	f.do(&meta.CompareState{})
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state.TokenCount()
}

// TestRandomTokens has clients repeat their loads at any of three backends, which crash and
// stay away for many windows. Some tries are held up on their way. Each row is there once.
func TestRandomTokens(t *testing.T) {
	var leftOut, late atomic.Int64
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		bubble(t, func(t *testing.T) {
			r := &tokenRun{randomRun: &randomRun{t: t, rng: rand.New(rand.NewPCG(seed, 11))}, f: newFSM(t), late: &late}
			r.run(&leftOut)
			if t.Failed() {
				t.Logf("go test -run RandomTokens -first-seed %d -seeds 1", seed)
			}
		})
	}
	if leftOut.Load() == 0 || late.Load() == 0 {
		t.Errorf("%d loads were left out, %d came too late: the test tests little", leftOut.Load(), late.Load())
	}
}

const testWindow = time.Minute

type tokenRun struct {
	*randomRun
	f     *fsm
	hosts []*host
	tries sync.WaitGroup
	late  *atomic.Int64
}

func (r *tokenRun) run(leftOut *atomic.Int64) {
	r.f.do(&meta.SetConfig{Key: meta.ConfigTokenKeepS, Value: fmt.Sprint(testWindow.Seconds())})
	faults := func(n *node) {
		n.sink.before = func(_ context.Context, op string, x Txn) error { return r.fault(op, r.f.open(x.ID)) }
		n.sink.after = func(_ context.Context, op string, _ Txn) error {
			if r.chance(10) && op != "Write" {
				return errBroken
			}
			return nil
		}
	}
	for i := range 3 {
		r.hosts = append(r.hosts, newHost(fmt.Sprint(i)))
		r.hosts[i].start(r.t, r.f, faults)
	}
	for client := range int64(6) {
		r.tries.Go(func() {
			for i := range int64(25) {
				r.pause(time.Second)
				r.load(client*1000+i*10, client%2)
			}
		})
	}
	for i := range 6 { // the last two stay away for an hour
		r.pause(6 * time.Second)
		h := r.hosts[i%3]
		leftOut.Add(h.incarnation.Load().Counters().LeftOut.Load())
		if h.crash(); i < 4 {
			r.pause(3 * time.Second)
			h.start(r.t, r.f, faults)
		}
	}
	r.tries.Wait()
	time.Sleep(time.Hour)
	r.f.tokens()
	for _, h := range r.hosts[1:] {
		h.start(r.t, r.f, faults)
	}
	time.Sleep(time.Minute)
	r.calm.Store(true)
	time.Sleep(2 * time.Hour)
	for _, h := range r.hosts {
		h.incarnation.Load().end()
	}
	rows := append(r.f.visible(1), r.f.visible(2)...)
	for _, row := range r.ok {
		if !slices.Contains(rows, row) || !slices.Contains(rows, row+1) {
			r.t.Errorf("load %d was acknowledged and is lost", row)
		}
	}
	if all, _ := r.f.tokens(); all != 0 || len(r.ok) < 100 {
		r.t.Errorf("%d tokens are kept for ever, %d tries were acknowledged", all, len(r.ok))
	}
}

// load sends two rows up to four times within the window, whatever the answers are.
func (r *tokenRun) load(row, kind int64) {
	tb := testTable(1 + kind)
	if kind == 1 {
		tb.Keys = meta.UniqueKeys
	}
	for try := range 4 {
		r.tries.Go(func() {
			if try > 0 {
				r.pause([]time.Duration{time.Second, 5 * time.Second, testWindow}[try-1])
			}
			l := withToken(fmt.Sprint(row), tb, r.chance(70), row, 2)
			if r.chance(5) {
				l.Bytes = int64(tb.Props.GroupCommitDataBytes) + 1 // alone
			}
			if r.chance(50) { // otherwise no frontend answers
				if stored, err := r.f.check(l); stored || err != nil {
					r.told(row, err)
					return
				}
				if l.BeginBy != 0 && r.chance(10) {
					time.Sleep(10 * testWindow)
					r.f.tokens()
					r.late.Add(1)
				}
			}
			r.mu.Lock()
			n := r.hosts[r.rng.IntN(3)].incarnation.Load()
			r.mu.Unlock()
			if n != nil {
				_, err := n.add(l)
				r.told(row, err)
			}
		})
	}
}

// TestARetryWhileTheFirstBackendIsAway: the copy in the WAL is left out a week later, and its
// neighbours are not.
func TestARetryWhileTheFirstBackendIsAway(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, a, tb := newFSM(t), newHost("a"), testTable(1)
		first, second := a.start(t, f, nil), newHost("b").start(t, f, nil)
		defer second.end()
		first.mustAdd(newLoad(tb, true, 0, 1))
		first.mustAdd(withToken("x", tb, true, 1, 2))
		first.mustAdd(withToken("y", tb, true, 3, 1))
		a.crash()
		second.mustAdd(withToken("x", tb, true, 1, 2))
		time.Sleep(time.Hour)
		second.mustAdd(withToken("later", tb, false, 4, 1))
		time.Sleep(7 * 24 * time.Hour)
		if all, _ := f.tokens(); all != 1 {
			t.Errorf("%d tokens are kept for the WAL, want x alone", all)
		}
		defer a.start(t, f, nil).end()
		time.Sleep(time.Minute)
		wantRows(t, f, 1, 0, 1, 2, 3, 4)
	})
}

// TestTriesInOneGroup has rows expire between the tries of a request, which may arrive in any order.
func TestTriesInOneGroup(t *testing.T) {
	for _, expired := range [][]int{{0, 0}, {0, 1}, {1, 0}, {2, 0, 1, 0}} {
		for _, crash := range []bool{false, true} {
			bubble(t, func(t *testing.T) {
				f, a, tb := newFSM(t), newHost("a"), testTable(1)
				n := a.start(t, f, nil)
				for _, old := range expired {
					l := newLoad(tb, true, int64(old), 3-old)
					l.Parts = []Part{{Token: txn.DerivedToken(7, 1<<20, old), Rows: l.Rows}}
					n.mustAdd(l)
				}
				n.mustAdd(newLoad(tb, true, 3, 1))
				if crash {
					a.crash()
					n = a.start(t, f, nil)
				}
				defer n.end()
				time.Sleep(time.Minute)
				wantRows(t, f, 1, 0, 1, 2, 3)
			})
		}
	}
}

// TestTheAnswersOfRepeats has two backends commit copies of a load, in that order.
func TestTheAnswersOfRepeats(t *testing.T) {
	for _, c := range []struct {
		name  string
		async bool
		alone bool
		row   int64 // of the second load; the first has 1
		want  []int64
		// duplicate and refused describe the second answer.
		duplicate, refused bool
	}{
		{name: "sync", row: 1, want: []int64{1, 7}, duplicate: true},
		{name: "async", async: true, row: 1, want: []int64{1, 7}},
		{name: "large", alone: true, row: 1, want: []int64{1, 7}, duplicate: true},
		{name: "sync with other rows", row: 2, want: []int64{1, 7}, refused: true},
		{name: "large with other rows", alone: true, row: 2, want: []int64{1, 7}, refused: true},
		{name: "async with other rows", async: true, row: 2, want: []int64{1, 2, 7}},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(t *testing.T) {
				f, tb := newFSM(t), testTable(1)
				a, b := newHost("a").start(t, f, nil), newHost("b").start(t, f, nil)
				defer a.end()
				defer b.end()
				first := a.mustAdd(withToken("x", tb, false, 1, 1))
				var wg sync.WaitGroup
				wg.Go(func() {
					if ack := b.mustAdd(newLoad(tb, c.async, 7, 1)); ack.Duplicate || ack.TxnID == first.TxnID {
						t.Errorf("the neighbour got %+v", ack)
					}
				})
				l := withToken("x", tb, c.async, c.row, 1)
				if c.alone {
					l.Bytes = 2 << 20
				}
				ack, err := b.add(l)
				if doriserr.Is(err, doriserr.TokenUsed) != c.refused || err == nil && (ack.Duplicate != c.duplicate || c.duplicate && (ack.TxnID != first.TxnID || !ack.Visible)) {
					t.Errorf("after %+v: %+v, %v", first, ack, err)
				}
				wg.Wait()
				time.Sleep(time.Minute)
				// Either copy of a reused token is known when it comes again.
				if _, err := a.add(withToken("x", tb, c.async, c.row, 1)); (err != nil) != c.refused {
					t.Errorf("a third try: %v", err)
				}
				time.Sleep(time.Minute)
				wantRows(t, f, 1, c.want...)
			})
		})
	}
}

func TestOtherRowsUnderAQueuedToken(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, tb := newFSM(t), testTable(1)
		n := start(t, vfs.NewMem(), f, nil)
		defer n.end()
		first := n.mustAdd(withToken("x", tb, true, 1, 1))
		if ack := n.mustAdd(withToken("x", tb, true, 1, 1)); !ack.Duplicate || ack.TxnID != first.TxnID || first.Duplicate {
			t.Errorf("%+v after %+v", ack, first)
		}
		if _, err := n.add(withToken("x", tb, true, 2, 1)); !doriserr.Is(err, doriserr.TokenUsed) {
			t.Errorf("other rows: %v", err)
		}
		time.Sleep(time.Minute)
		wantRows(t, f, 1, 1)
	})
}

// TestARepeatOfTruncatedRowsInAWAL: the first try will never be in the table, so it cannot
// stand for a load that comes after the TRUNCATE.
func TestARepeatOfTruncatedRowsInAWAL(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, tb := newFSM(t), testTable(1)
		var full atomic.Bool
		full.Store(true)
		n := start(t, vfs.NewMem(), f, func(n *node, _ *Options) {
			n.sink.before = func(_ context.Context, op string, _ Txn) error {
				if op == "Write" && full.Load() {
					return doriserr.New(doriserr.ExceededLimit, "the disk is full")
				}
				return nil
			}
		})
		defer n.end()
		first := n.mustAdd(withToken("x", tb, true, 1, 1))
		time.Sleep(time.Minute)
		if !f.truncate(1, 0) {
			t.Fatal("TRUNCATE waits for a parked group")
		}
		emptied := *tb
		emptied.Epoch, emptied.Emptied = f.table(1).Epoch, f.table(1).Emptied
		if ack := n.mustAdd(withToken("x", &emptied, true, 1, 1)); ack.Duplicate || ack.TxnID == first.TxnID {
			t.Errorf("%+v after %+v", ack, first)
		}
	})
}

// TestASyncRepeatSeesItsRows: it does not inherit the async answer, nor wait for the interval.
func TestASyncRepeatSeesItsRows(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, tb := newFSM(t), testTable(1)
		n := start(t, vfs.NewMem(), f, nil)
		defer n.end()
		n.mustAdd(withToken("x", tb, true, 1, 1))
		begin := time.Now()
		if ack := n.mustAdd(withToken("x", tb, false, 1, 1)); ack.Async || !ack.Visible || !ack.Duplicate || time.Since(begin) >= tb.GroupInterval() {
			t.Errorf("%+v after %v", ack, time.Since(begin))
		}
		wantRows(t, f, 1, 1)
	})
}

// TestAFailureIsNotRemembered: a retry right after it is a new try.
func TestAFailureIsNotRemembered(t *testing.T) {
	for name, l := range map[string]*Load{"token": withToken("x", testTable(1), false, 1, 1), "request id": newLoad(testTable(1), false, 1, 1)} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T) {
				f := newFSM(t)
				var full atomic.Bool
				n := start(t, vfs.NewMem(), f, func(n *node, _ *Options) {
					n.sink.before = func(_ context.Context, op string, _ Txn) error {
						if op == "Write" && full.Swap(false) {
							return doriserr.New(doriserr.ExceededLimit, "the disk is full")
						}
						return nil
					}
				})
				defer n.end()
				full.Store(true)
				if _, err := n.add(l); err == nil {
					t.Fatal("the first try was stored")
				}
				if ack := n.mustAdd(l); ack.Duplicate {
					t.Errorf("%+v", ack)
				}
				wantRows(t, f, 1, 1)
			})
		})
	}
}

// TestARetryOutlivesADyingUpload: it waits for the first try or overtakes it, and does not
// share its failure.
func TestARetryOutlivesADyingUpload(t *testing.T) {
	for _, token := range []txn.Token{{}, {Key: 1}} {
		bubble(t, func(t *testing.T) {
			f, tb := newFSM(t), testTable(1)
			n := start(t, vfs.NewMem(), f, nil)
			defer n.end()
			upload := func(next Stream) error {
				_, err := n.AddAlone(t.Context(), &Load{Table: tb, RequestID: newRequest(int64(token.Key) * time.Now().UnixNano()), Token: token, Final: func() txn.Token { return txn.Token{Key: token.Key, Sum: 9} }}, next)
				return err
			}
			var wg sync.WaitGroup
			wg.Go(func() {
				if upload(func(context.Context) (*block.Block, error) { time.Sleep(time.Minute); return nil, io.ErrUnexpectedEOF }) == nil {
					t.Error("half an upload was stored")
				}
			})
			time.Sleep(time.Second)
			rows := block.New(tb.Types())
			if _, err := block.DecodeAppend(rows, newLoad(tb, false, 1, 2).Encoded); err != nil {
				t.Fatal(err)
			}
			if err := upload(oneBlock(rows)); err != nil {
				t.Errorf("token %v: %v", token, err)
			}
			wg.Wait()
			wantRows(t, f, 1, 1, 2)
		})
	}
}

// TestASlowDecisionKeepsTheRows: a repeat that is found after a failover costs its group's
// other clients nothing.
func TestASlowDecisionKeepsTheRows(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, tb := newFSM(t), testTable(1)
		a := newHost("a").start(t, f, nil)
		defer a.end()
		b := newHost("b").start(t, f, func(n *node) {
			n.sink.before = func(_ context.Context, op string, _ Txn) error {
				if op == "Commit" {
					time.Sleep(5 * rewriteTime)
				}
				return nil
			}
		})
		defer b.end()
		a.mustAdd(withToken("x", tb, false, 1, 1))
		var wg sync.WaitGroup
		var errs [2]error
		wg.Go(func() { _, errs[0] = b.add(newLoad(tb, false, 2, 1)) })
		wg.Go(func() { _, errs[1] = b.add(withToken("x", tb, false, 1, 1)) })
		if wg.Wait(); errors.Join(errs[:]...) != nil {
			t.Error(errs)
		}
		wantRows(t, f, 1, 1, 2)
	})
}

func TestManyTokensSealAGroup(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, tb := newFSM(t), testTable(1)
		n := start(t, vfs.NewMem(), f, nil)
		defer n.end()
		tb.Props.GroupCommitIntervalMs = 10_000 // or the work of a table's first group would seal it
		n.mustAdd(withToken("first", tb, true, 0, 1))
		for i := range int64(maxTokens - 1) {
			if _, ok := n.TryAdd(withToken(fmt.Sprint(i), tb, true, i+1, 1)); !ok {
				t.Fatalf("load %d has to wait", i)
			}
		}
		time.Sleep(tb.GroupInterval() / 2)
		synctest.Wait()
		if rows := len(f.visible(1)); rows != maxTokens {
			t.Errorf("%d rows before the end of the interval", rows)
		}
	})
}

// TestARecordOfAnEarlierIncarnationAnswersNoRepeat: it may never have been synced.
func TestARecordOfAnEarlierIncarnationAnswersNoRepeat(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, a, tb := newFSM(t), newHost("a"), testTable(1)
		first := a.start(t, f, nil).mustAdd(withToken("x", tb, true, 1, 1))
		a.crash()
		var full atomic.Bool
		full.Store(true)
		n := a.start(t, f, func(n *node) {
			n.sink.before = func(_ context.Context, op string, _ Txn) error {
				if op == "Write" && full.Load() {
					return doriserr.New(doriserr.ExceededLimit, "the disk is full")
				}
				return nil
			}
		})
		defer n.end()
		if ack := n.mustAdd(withToken("x", tb, true, 1, 1)); ack.TxnID == first.TxnID {
			t.Errorf("%+v after %+v", ack, first)
		}
		full.Store(false)
		time.Sleep(time.Hour)
		wantRows(t, f, 1, 1)
	})
}

func TestALargeLoadThatComesLateIsRefused(t *testing.T) {
	bubble(t, func(t *testing.T) {
		f, tb := newFSM(t), testTable(1)
		n := start(t, vfs.NewMem(), f, nil)
		defer n.end()
		n.mustAdd(newLoad(tb, false, 0, 1))
		l := withToken("x", tb, false, 1, 1)
		l.Bytes = 2 << 20
		if _, err := f.check(l); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		if _, err := n.add(l); !doriserr.Is(err, doriserr.ExceededLimit) {
			t.Errorf("an hour after its first check: %v", err)
		}
		wantRows(t, f, 1, 0)
	})
}
