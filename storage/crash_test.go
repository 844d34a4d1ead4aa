package storage_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/storage"
	"dorisgo/storage/storagetest"
	"dorisgo/test/effort"
)

// gateFS keeps CrashClone away from the two calls that take MemFS' clone lock
// twice, and would wait for ever if it came in between.
type gateFS struct {
	*vfs.MemFS
	gate *sync.RWMutex
}

// Lock implements vfs.FS.
func (g gateFS) Lock(name string) (io.Closer, error) {
	g.gate.RLock()
	defer g.gate.RUnlock()
	return g.MemFS.Lock(name)
}

// ReuseForWrite implements vfs.FS.
func (g gateFS) ReuseForWrite(oldname, newname string, c vfs.DiskWriteCategory) (vfs.File, error) {
	g.gate.RLock()
	defer g.gate.RUnlock()
	return g.MemFS.ReuseForWrite(oldname, newname, c)
}

// crashLog takes a picture of the disk as a power failure would leave it before
// each file operation that changes something, together with what the engine had
// promised by then.
type crashLog struct {
	mem  *vfs.MemFS
	gate sync.RWMutex
	rng  *rand.Rand
	// bucket has the cold files.
	bucket storagetest.Bucket

	mu       sync.Mutex
	promises promises
	pictures []picture
	crashes  storagetest.Crashes
}

// promises are what calls that returned have promised.
type promises struct {
	written []int64 // transactions, each with one rowset in each tablet of script
	durable int64
	// cloned are tablets that were cloned through version 5, at least, and removed
	// says that the first replica of tablet 12 is no more.
	cloned  []int64
	removed bool
}

type picture struct {
	op      string
	percent int
	promises
	fs     *vfs.MemFS
	bucket *storagetest.Bucket
}

func (l *crashLog) before(op errorfs.Op) error {
	if op.Kind.ReadOrWrite() == errorfs.OpIsRead || op.Kind == errorfs.OpFileClose || op.Kind == errorfs.OpFilePreallocate {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.gate.Lock()
	defer l.gate.Unlock()
	p := l.promises
	p.written, p.cloned = slices.Clone(p.written), slices.Clone(p.cloned)
	for _, percent := range []int{0, 100, 20 + 60*l.rng.IntN(2)} {
		fs := l.mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: l.rng})
		isNew, err := l.crashes.IsNew(fs, percent, fmt.Sprint(p))
		if err != nil {
			return err
		}
		if isNew {
			l.pictures = append(l.pictures, picture{fmt.Sprintf("%d %s", op.Kind, op.Path), percent, p, fs, l.bucket.Clone()})
		}
	}
	return nil
}

func (l *crashLog) promise(f func(*promises)) {
	l.mu.Lock()
	f(&l.promises)
	l.mu.Unlock()
}

// crashTablets are the tablets of the script; the second one's rowsets are
// files.
var crashTablets = []int64{11, 12, 13}

// crashRowsets are what transaction txn writes: the values tell what was lost.
func crashRowsets(txn int64) []storage.PendingRowset {
	return []storage.PendingRowset{
		rows(txn*10, txn, 11, txn), many(txn*10+1, txn, 12, txn*1000), rows(txn*10+2, txn, 13, txn, txn),
	}
}

// script writes ten transactions, publishes all but the last as versions 2 to
// 10, and syncs, flushes, cools, sweeps and restarts in between.
func (l *crashLog) script(t *testing.T, o storage.Options) {
	e := open(t, o)
	if err := e.SetBootEpoch(t.Context(), 3); err != nil {
		t.Fatal(err)
	}
	for txn := int64(1); txn <= 10; txn++ {
		write(t, e, txn, crashRowsets(txn)...)
		l.promise(func(p *promises) { p.written = append(p.written, txn) })
		if txn == 10 {
			break
		}
		publish(t, e, order(txn+1, txn, crashRowsets(txn)...))
		switch txn {
		case 5:
			compact(t, e, 12)
		case 4:
			if err := e.SyncPublished(t.Context()); err != nil {
				t.Fatal(err)
			}
		case 6:
			flush(t, e, 11)
			_, err := cool(t.Context(), e, 13, txn+1) // it flushes first
			noError(t, err)
			if err := e.Sweep(t.Context()); err != nil {
				t.Fatal(err)
			}
		case 7:
			if err := e.WritePending(t.Context(), 77, 1, []storage.PendingRowset{many(1000, 77, 12, 0)}); err != nil {
				t.Fatal(err)
			}
			if err := e.Abort(t.Context(), 77); err != nil {
				t.Fatal(err)
			}
		case 9:
			compact(t, e, 12)
			if err := e.Sweep(t.Context()); err != nil {
				t.Fatal(err)
			}
		case 8:
			closeEngine(t, e)
			e = open(t, o)
		}
		durable := e.DurableVersion(part)
		l.promise(func(p *promises) { p.durable = durable })
	}
	closeEngine(t, e)
}

// TestCrash cuts the power at every file operation of a script. With two roots, one
// that lost its last publishes must not pass for current because the other has them.
func TestCrash(t *testing.T) {
	for _, roots := range []int{1, 2} {
		t.Run(fmt.Sprint(roots), func(t *testing.T) {
			seed := rand.Uint64()
			t.Logf("seed %d", seed)
			l := &crashLog{mem: vfs.NewCrashableMem(), rng: rand.New(rand.NewPCG(seed, 1))}
			o := options(errorfs.Wrap(gateFS{l.mem, &l.gate}, errorfs.InjectorFunc(l.before)))
			o.Roots = []storage.Root{{Path: "/r1"}, {Path: "/r2"}}[:roots]
			o.StaleSweep, o.CompactMinFiles, o.Objects = -1, 3, l.bucket.Client()
			l.script(t, o)
			t.Logf("%d crashes", len(l.pictures))
			for _, p := range effort.Sample(l.pictures, 5) {
				after := options(p.fs)
				after.Roots, after.Rand, after.Objects = o.Roots, newRand(seed), p.bucket.Client()
				err := p.check(t.Context(), after)
				if err != nil && p.percent%100 != 0 && strings.Contains(err.Error(), "could not open manifest file") {
					continue // Pebble needs names of one directory to appear in order, as journals see to
				}
				if err != nil {
					t.Fatalf("crash before operation %s, keeping %d%% of what was not synced, after %+v: %v", p.op, p.percent, p.promises, err)
				}
			}
		})
	}
}

// check opens what is left, publishes again what the FE would publish again, and
// compares.
func (p *picture) check(ctx context.Context, o storage.Options) (err error) {
	e, err := storage.Open(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, e.Close()) }()
	published, durable := e.PublishedVersion(part), e.DurableVersion(part)
	if published < p.durable || durable != published {
		return fmt.Errorf("published through %d, durable through %d", published, durable)
	}
	pending := e.PendingTxns()
	last := int64(0)
	for _, txn := range p.written {
		last = txn
		if txn+1 > published && !slices.Contains(pending, txn) {
			return fmt.Errorf("transaction %d is lost: published through %d, pending %v", txn, published, pending)
		}
	}
	for txn := max(durable, int64(1)); txn <= 10; txn++ {
		holes, err := e.Publish(ctx, order(txn+1, txn, crashRowsets(txn)...))
		switch {
		case err != nil:
			return fmt.Errorf("publish of %d: %w", txn, err)
		case len(holes) == 0:
			last = max(last, txn)
		case txn <= last:
			return fmt.Errorf("publish of %d: holes %v", txn, holes)
		case len(o.Roots) == 1 && slices.Contains(pending, txn):
			return fmt.Errorf("transaction %d is there by half: holes %v", txn, holes)
		}
	}
	return checkRows(ctx, o.FS, e, max(last, published-1))
}

// checkRows wants every row of the first n transactions, once.
func checkRows(ctx context.Context, fs vfs.FS, e *storage.Engine, n int64) error {
	for _, tablet := range crashTablets {
		var want []int64
		for txn := int64(1); txn <= n; txn++ {
			switch tablet {
			case 11:
				want = append(want, txn)
			case 12:
				for i := range int64(200) {
					want = append(want, txn*1000+i)
				}
			case 13:
				want = append(want, txn, txn)
			}
		}
		got, err := read(ctx, fs, e, tablet, max(n+1, 1))
		if err != nil || !slices.Equal(got, want) {
			return fmt.Errorf("tablet %d at version %d: %d rows instead of %d, %v", tablet, n+1, len(got), len(want), err)
		}
	}
	return nil
}
