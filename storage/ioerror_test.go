package storage_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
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

	"dorisgo/internal/fsutil"
	"dorisgo/storage"
	"dorisgo/storage/disk"
	"dorisgo/test/effort"
)

// flakyDisk fails the calls that fails picks with EIO. As on Linux, what a failed fsync should have
// written stays readable, but a power cut loses it unless it is written again.
type flakyDisk struct {
	mem  *vfs.MemFS
	gate sync.RWMutex

	mu    sync.Mutex
	fails func(errorfs.Op) bool
	// lost has the range of each file that is only in the page cache.
	lost map[string][2]int64
}

func newFlakyDisk(from *vfs.MemFS) *flakyDisk {
	return &flakyDisk{mem: from.CrashClone(vfs.CrashCloneCfg{}), lost: map[string][2]int64{}}
}

func (d *flakyDisk) fs() vfs.FS {
	return errorfs.Wrap(gateFS{d.mem, &d.gate}, errorfs.InjectorFunc(d.before))
}

func (d *flakyDisk) fail(f func(errorfs.Op) bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fails = f
}

func (d *flakyDisk) durable() *vfs.MemFS {
	d.gate.Lock()
	defer d.gate.Unlock()
	return d.mem.CrashClone(vfs.CrashCloneCfg{})
}

func (d *flakyDisk) before(op errorfs.Op) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.fails == nil || !d.fails(op) {
		if op.Kind == errorfs.OpCreate || op.Kind == errorfs.OpFileWriteAt && op.Offset == 0 {
			delete(d.lost, op.Path)
		}
		return nil
	}
	if now, err := d.mem.Stat(op.Path); err == nil && !now.IsDir() && (op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData) {
		from := int64(0)
		if old, err := d.durable().Stat(op.Path); err == nil {
			from = old.Size()
		}
		if earlier, ok := d.lost[op.Path]; ok {
			from = earlier[0]
		}
		d.lost[op.Path] = [2]int64{min(from, now.Size()), now.Size()}
	}
	return fmt.Errorf("%s: %w", op.Path, syscall.EIO)
}

func (d *flakyDisk) cutPower(t *testing.T) *vfs.MemFS {
	d.mu.Lock()
	defer d.mu.Unlock()
	left := d.durable()
	for path, r := range d.lost {
		if _, err := left.Stat(path); err == nil {
			noError(t, fsutil.Overwrite(left, path, r[0], make([]byte, r[1]-r[0])))
		}
	}
	return left
}

// flakyOptions have the second root, if there is one, on the disk that fails.
func flakyOptions(fs vfs.FS, roots int) storage.Options {
	o := options(fs)
	o.Roots = []storage.Root{{Path: "/sound"}, {Path: "/r1"}}[2-roots:]
	o.StaleSweep, o.CompactMinFiles = -1, 3
	return o
}

// stumble starts an engine that has three transactions, and writes, flushes and compacts as far as the disk lets it.
func (p *promises) stumble(t *testing.T, o storage.Options) {
	e, err := storage.Open(t.Context(), o)
	if err != nil {
		if !strings.Contains(err.Error(), syscall.EIO.Error()) {
			t.Errorf("the start does not name the I/O error: %v", err)
		}
		return
	}
	defer e.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for txn := int64(4); txn <= 6; txn++ {
		if e.WritePending(ctx, txn, 1, crashRowsets(txn)) != nil {
			break
		}
		p.written = append(p.written, txn)
		if holes, err := e.Publish(ctx, order(txn+1, txn, crashRowsets(txn)...)); err != nil || len(holes) > 0 {
			break
		}
		// Each step may fail, and the next one must cope with that.
		switch txn {
		case 4:
			_ = e.Flush(ctx, 11)
			_, _ = e.Compact(ctx, 12)
			_ = e.Sweep(ctx)
		case 5:
			_ = storage.CompactPebble(ctx, e)
		}
		if e.SyncPublished(ctx) == nil {
			p.durable = e.DurableVersion(part)
		}
	}
	_ = storage.AbandonRoots(ctx, e)
	_ = e.WritePending(ctx, 77, 1, []storage.PendingRowset{many(1000, 77, 12, 0)})
	_ = e.Abort(ctx, 77)
	if e.SyncPublished(ctx) == nil {
		p.durable = e.DurableVersion(part)
	}
	_ = storage.CompactPebble(ctx, e) // this leaves the next start nothing to flush
	synctest.Wait()
	if roots := e.Roots(); len(roots) == 2 && roots[0].Err() != nil {
		t.Errorf("the sound root is out of service: %v", roots[0].Err())
	}
}

// Each call of a start, of loads, flushes and compactions fails in turn. Then the disk is healed, the
// engine starts again, and the power is cut. All acknowledged rows are there, and no loss is reported.
func TestPassingDiskErrorsCostNoRows(t *testing.T) {
	step := effort.Pick(11, 11, 1)
	if effort.Below(effort.Broad) {
		step = 97
	}
	for _, roots := range []int{1, 2} {
		base := vfs.NewCrashableMem()
		for txn := int64(1); txn <= 3; txn++ { // each start moves the log into a table
			e := open(t, flakyOptions(base, roots))
			load(t, e, txn+1, txn, crashRowsets(txn)...)
			closeEngine(t, e)
		}
		for _, c := range []struct {
			name string
			// again says whether a call fails so many calls after the first one that did.
			again func(first, op errorfs.Op, later int) bool
		}{
			{"once", func(_, _ errorfs.Op, _ int) bool { return false }},
			{"for a while", func(_, _ errorfs.Op, later int) bool { return later < 20 }},
			{"in one file", func(first, op errorfs.Op, _ int) bool { return first.Path == op.Path && first.Kind == op.Kind }},
		} {
			t.Run(fmt.Sprintf("%d roots, %s", roots, c.name), func(t *testing.T) {
				t.Parallel()
				for n, hit := 0, true; hit && !t.Failed(); n += step {
					synctest.Test(t, func(t *testing.T) { hit = failCall(t, base, roots, n, c.again) })
				}
			})
		}
	}
}

// failCall reports whether there was a call of that number.
func failCall(t *testing.T, base *vfs.MemFS, roots, n int, again func(first, op errorfs.Op, later int) bool) bool {
	d, calls := newFlakyDisk(base), 0
	var first errorfs.Op
	d.fail(func(op errorfs.Op) bool {
		if !strings.HasPrefix(op.Path, "/r1") {
			return false
		}
		calls++
		if calls == n+1 {
			first = op
			return true
		}
		return calls > n && again(first, op, calls-n-1)
	})
	defer func() {
		if t.Failed() {
			t.Logf("call %d failed: kind %d on %s", n, first.Kind, first.Path)
		}
	}()
	p := picture{promises: promises{written: []int64{1, 2, 3}, durable: 4}}
	finish(t, d.fs(), func(fs vfs.FS) { p.stumble(t, flakyOptions(fs, roots)) })
	d.fail(nil)
	e := open(t, flakyOptions(d.fs(), roots))
	synctest.Wait()
	noError(t, fsutil.SyncDir(d.mem, "/r1/meta")) // a journal commits removals by itself
	left := d.cutPower(t)
	repaired := slices.ContainsFunc(e.Roots(), (*disk.Root).Repaired)
	closeEngine(t, e)
	o := flakyOptions(left, roots)
	e = open(t, o)
	if repaired || e.Loss().Forgets() {
		t.Errorf("a loss is reported: %+v", e.Loss())
	}
	for _, tablet := range crashTablets {
		_ = storage.Heal(t.Context(), e, tablet) // as Run does; the check tells the result
	}
	closeEngine(t, e)
	noError(t, p.check(t.Context(), o))
	return calls > n
}

// finish fails the test if work retries without end, which would otherwise hang it.
func finish(t *testing.T, fs vfs.FS, work func(vfs.FS)) {
	const tooMany = 20_000
	var calls atomic.Int64
	ended := make(chan bool, 1)
	go func() {
		defer func() { ended <- true }()
		work(errorfs.Wrap(fs, errorfs.InjectorFunc(func(errorfs.Op) error {
			if calls.Add(1) == tooMany {
				ended <- false
				select {}
			}
			return nil
		})))
	}()
	if !<-ended {
		t.Fatal("the engine retries without end")
	}
}

// badSector fails the reads of one place in a file.
func badSector(path string, at int64) func(errorfs.Op) bool {
	return func(op errorfs.Op) bool {
		return op.Path == path && (op.Kind == errorfs.OpFileRead || op.Kind == errorfs.OpFileReadAt && op.Offset <= at && at < op.Offset+8<<10)
	}
}

// Starting without a disk would give up its replicas and WALs, which only the operator may do.
func TestAStartWithABrokenDiskNamesTheWayOut(t *testing.T) {
	d := newFlakyDisk(vfs.NewCrashableMem())
	o := flakyOptions(d.fs(), 2)
	closeEngine(t, open(t, o))
	d.fail(func(op errorfs.Op) bool { return strings.HasPrefix(op.Path, "/r1") })
	_, err := storage.Open(t.Context(), o)
	for _, want := range []string{"/r1", syscall.EIO.Error(), "remove it from storage_root_path"} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the error lacks %q: %v", want, err)
		}
	}
	d.fail(nil)
	closeEngine(t, open(t, o))
}

// A start gives up what it cannot read only when it is told to, and keeps the file whole.
func TestUnreadableFileAtAStart(t *testing.T) {
	f := newFixture(t, 2, false)
	for _, part := range []string{"MANIFEST", ".log"} {
		c, d := f.on(t, f.disk), newFlakyDisk(f.disk)
		paths := c.files(part)
		path := paths[len(paths)-1]
		was, err := fsutil.ReadFile(d.mem, path)
		noError(t, err)
		c.disk, c.o.FS = d.mem, d.fs()
		d.fail(badSector(path, 0))
		_, err = storage.Open(t.Context(), c.o)
		_, id, offered := strings.Cut(fmt.Sprint(err), "--accept-loss=")
		if !offered || !errors.Is(err, syscall.EIO) {
			t.Fatalf("%s: %v", path, err)
		}
		uuid, err := disk.ParseUUID(id)
		noError(t, err)
		c.o.AcceptLoss = []disk.UUID{uuid}
		d.fail(func(op errorfs.Op) bool { // the file that takes its place is sound
			info, err := d.mem.Stat(path)
			return err == nil && info.Size() == int64(len(was)) && badSector(path, 0)(op)
		})
		c.start()
		c.judge()
		if !c.Roots()[0].Repaired() {
			t.Errorf("%s: no loss is reported", path)
		}
		c.stop()
		kept := list(t, d.mem, "/r1/trash")[0]
		if is, err := fsutil.ReadFile(d.mem, "/r1/trash/"+kept+strings.TrimPrefix(path, "/r1")); err != nil || !slices.Equal(is, was) {
			t.Errorf("%s: %d of %d bytes are kept, %v", path, len(is), len(was), err)
		}
	}
}

// A bad sector in a table is reported, and costs only the tablets that need it. The root gives it up
// by itself only if it stays bad, and other backends have the tablets.
func TestBadSectorInATable(t *testing.T) {
	f := newFixture(t, 1, true)
	for _, way := range []string{"it passes", "other replicas", "the loss is accepted"} {
		t.Run(way, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, d := f.on(t, f.disk), newFlakyDisk(f.disk)
				c.disk, c.o.FS, c.o.Now = d.mem, d.fs(), time.Now
				if way == "other replicas" {
					c.o.Replaceable = replaceable(append(slices.Collect(maps.Keys(c.rows)), uniqueTablet)...)
				}
				c.start()
				noError(t, storage.FlushPebble(c.Engine, true))
				path, err := storage.FirstTable(c.Engine)
				noError(t, err)
				c.stop()
				replaced := false
				d.fail(func(op errorfs.Op) bool {
					replaced = replaced || op.Kind == errorfs.OpRename && op.Path == path+".tmp"
					return !replaced && badSector(path, 10_000)(op) // inline rows
				})
				c.start()
				if fault := c.Disks()[0].Fault; !errors.Is(fault, syscall.EIO) || !strings.Contains(fault.Error(), path) {
					t.Errorf("the disk's fault is %v", fault)
				}
				for id := range c.rows {
					_, _ = read(t.Context(), c.disk, c.Engine, id, fixtureLast)
				}
				holes := 0
				for _, r := range c.Replicas() {
					holes += int(min(r.Hole, 1))
				}
				if holes == 0 || holes > 50 {
					t.Errorf("%d tablets ask for a clone", holes)
				}
				run := func() error {
					ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
					defer cancel()
					return c.Run(ctx)
				}
				if err := run(); errors.Is(err, disk.ErrDamaged) != (way == "other replicas") {
					t.Errorf("Run ends with %v", err)
				}
				if way == "it passes" {
					d.fail(nil)
					noError(t, run())
				} else {
					if way == "the loss is accepted" {
						c.o.AcceptLoss = []disk.UUID{c.Roots()[0].UUID}
					}
					c.stop()
					c.start()
				}
				if intact := c.judge(); intact < fixtureTablets-50 || (intact > fixtureTablets) != (way == "it passes") || c.Disks()[0].Fault != nil {
					t.Errorf("%d tablets are intact, and the disk's fault is %v", intact, c.Disks()[0].Fault)
				}
				c.stop()
			})
		})
	}
}
