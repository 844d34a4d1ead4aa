package groupcommit

import (
	"context"
	"errors"
	"flag"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/test/effort"
)

var (
	firstSeed = flag.Uint64("first-seed", 0, "where TestRandomFaults begins")
	seeds     = flag.Uint64("seeds", 10, "how many runs TestRandomFaults makes")
)

// TestRandomFaults runs clients against several incarnations of a backend in which
// calls fail or lose their answers, finished transactions are forgotten, the disk
// fails now and then, schemas change, readers and automatic intervals seal early,
// and each incarnation but the last ends in a crash. Then: a load that was answered
// with success is there once, one that was told "failed" is not there, and one
// with an unknown outcome at most once.
func TestRandomFaults(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+effort.Pick(2, 4, *seeds); seed++ {
		bubble(t, func(t *testing.T) {
			defer func() {
				if t.Failed() {
					t.Logf("go test -run RandomFaults -first-seed %d -seeds 1", seed)
				}
			}()
			randomFaults(t, seed)
		})
	}
}

type randomRun struct {
	t   *testing.T
	mu  sync.Mutex
	rng *rand.Rand
	// What clients were told about each row.
	ok, failed, unknown []int64
	calm                atomic.Bool
}

func (r *randomRun) chance(percent int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.calm.Load() && r.rng.IntN(100) < percent
}

func (r *randomRun) pause(most time.Duration) {
	r.mu.Lock()
	d := time.Duration(r.rng.Int64N(int64(most)))
	r.mu.Unlock()
	time.Sleep(d)
}

func (r *randomRun) fault(op string, open bool) error {
	r.pause(20 * time.Millisecond)
	switch {
	case r.chance(15):
		return errBroken
	case r.chance(10):
		return doriserr.New(doriserr.Unknown, "lost")
	case r.chance(5) && open && (op == "Commit" || op == "Write"):
		return doriserr.New(doriserr.ExceededLimit, "too many versions")
	}
	return nil
}

func (r *randomRun) told(row int64, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case err == nil:
		r.ok = append(r.ok, row)
	case doriserr.Is(err, doriserr.Unknown):
		r.unknown = append(r.unknown, row)
	default:
		r.failed = append(r.failed, row)
	}
}

func randomFaults(t *testing.T, seed uint64) {
	r := &randomRun{t: t, rng: rand.New(rand.NewPCG(seed, 7))}
	f := newFSM(t)
	disk := vfs.NewCrashableMem()
	const incarnations = 3
	for incarnation := range int64(incarnations) {
		faulty := errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if (op.Kind == errorfs.OpFileWrite || op.Kind == errorfs.OpFileWriteAt || op.Kind == errorfs.OpFileSyncData || op.Kind == errorfs.OpRemove) && r.chance(3) {
				return errors.New("input/output error")
			}
			return nil
		}))
		r.calm.Store(true) // a start needs its directory
		n := start(t, faulty, f, func(n *node, o *Options) {
			o.MaxWALsPerTable = 20
			n.sink.before = func(_ context.Context, op string, x Txn) error {
				// What was decided is not decided otherwise later.
				return r.fault(op, f.open(x.ID))
			}
			n.sink.after = func(_ context.Context, op string, _ Txn) error {
				if t := f.table(1); t != nil && r.chance(10) {
					f.do(&meta.CleanLabel{DBID: t.DBID})
				}
				if r.chance(15) && op != "Write" {
					return errBroken
				}
				return nil
			}
		})
		r.calm.Store(false)
		var wg sync.WaitGroup
		for client := range int64(8) {
			wg.Go(func() { r.client(n, incarnation, client) })
		}
		if incarnation < incarnations-1 {
			r.pause(8 * time.Second)
			r.mu.Lock()
			crashed := disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: r.rng})
			r.mu.Unlock()
			n.die()
			wg.Wait()
			disk = crashed
			continue
		}
		wg.Wait()
		r.calm.Store(true)
		time.Sleep(2 * time.Hour)
		n.end()
	}
	synctest.Wait()
	r.check(f)
}

func (r *randomRun) client(n *node, incarnation, client int64) {
	for i := range int64(30) {
		r.pause(500 * time.Millisecond)
		row := incarnation*10_000 + client*1000 + i*10
		tb := testTable(1 + client%2)
		if client%2 == 1 {
			tb.Keys = meta.UniqueKeys
		}
		tb.SchemaVersion = int32(incarnation*10 + i/10)
		if incarnation == 1 {
			tb.Props.GroupCommitIntervalMs = meta.AutoIntervalMs
		}
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		l := newLoad(tb, client < 5, row, 1)
		if r.chance(5) {
			l.Bytes = int64(tb.Props.GroupCommitDataBytes) + 1 // alone
		}
		ack, err := n.Add(ctx, l)
		if ack.Async && r.chance(20) {
			n.Want(tb.ID, ack.TxnID)
		}
		if r.chance(30) && !n.sink.cut.Load() && (err == nil || doriserr.Is(err, doriserr.Unknown)) {
			if _, again := n.Add(ctx, l); err != nil {
				err = again
			}
		}
		cancel()
		r.told(row, err)
	}
}

func (r *randomRun) check(f *fsm) {
	rows := append(f.visible(1), f.visible(2)...)
	slices.Sort(rows)
	for _, row := range r.ok {
		if _, ok := slices.BinarySearch(rows, row); !ok {
			r.t.Errorf("row %d was acknowledged and is lost", row)
		}
	}
	for _, row := range r.failed {
		if _, ok := slices.BinarySearch(rows, row); ok {
			r.t.Errorf("row %d was told to have failed and is there", row)
		}
	}
	if len(r.ok) < 100 || len(r.failed) == 0 {
		r.t.Errorf("%d loads succeeded, %d failed: the test tests little", len(r.ok), len(r.failed))
	}
	for _, x := range f.state.UndecidedTxns() {
		r.t.Errorf("transaction %d is left open: %+v", x.ID, *x)
	}
}

// TestRandomReaders: clients write and wait for their rows, while calls fail and schemas
// change. Each asks once for its group, which is then sealed long before its interval ends.
func TestRandomReaders(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		bubble(t, func(t *testing.T) {
			r := &randomRun{t: t, rng: rand.New(rand.NewPCG(seed, 8))}
			f := newFSM(t)
			n := start(t, vfs.NewMem(), f, func(n *node, o *Options) {
				o.MaxWALsPerTable, o.ReplayRetryInterval, o.ReplayRetryMax = -1, 100*time.Millisecond, 200*time.Millisecond
				n.sink.before = func(_ context.Context, op string, x Txn) error { return r.fault(op, f.open(x.ID)) }
			})
			defer n.end()
			var wg sync.WaitGroup
			for client := range int64(6) {
				wg.Go(func() { r.reader(n, f, client) })
			}
			wg.Wait()
			r.calm.Store(true)
			slices.Sort(r.ok)
			if wantRows(t, f, 1, r.ok...); t.Failed() {
				t.Logf("go test -run RandomReaders -first-seed %d -seeds 1", seed)
			}
		})
	}
}

func (r *randomRun) reader(n *node, f *fsm, client int64) {
	for i := range int64(12) {
		r.pause(50 * time.Millisecond)
		tb, row := tableWithInterval(1, 3600_000), client*100+i
		tb.SchemaVersion = int32(i / 6)
		ack, err := n.add(newLoad(tb, true, row, 1))
		if r.told(row, err); err != nil {
			continue
		}
		r.pause(10 * time.Millisecond)
		n.Want(tb.ID, ack.TxnID)
		for asked := time.Now(); f.open(ack.TxnID); time.Sleep(20 * time.Millisecond) {
			if time.Since(asked) > time.Minute {
				r.t.Errorf("group %d is not committed a minute after a reader asked for it", ack.TxnID)
				return
			}
		}
	}
}
