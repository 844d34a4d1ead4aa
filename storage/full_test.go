package storage_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/disk"
)

// tightOptions are those of a disk that the test fills.
func tightOptions(t *testing.T) (*smallDisk, storage.Options) {
	fs := &smallDisk{FS: vfs.NewMem(), total: 64 << 20}
	o := options(fs)
	o.MinFreeBytes, o.BallastBytes = 8<<20, -1
	o.Fatal = func(_, msg string) { t.Error("fatal: ", msg) }
	return fs, o
}

func check(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func wantTrash(t *testing.T, fs vfs.FS, e *storage.Engine, names string, bytes int64) {
	t.Helper()
	if got, size := strings.Join(list(t, fs, "/r1/trash"), " "), e.Disks()[0].Trash; got != names || size != bytes {
		t.Errorf("trash: %q of %d bytes, want %q of %d", got, size, names, bytes)
	}
}

func wantShortage(t *testing.T, e *storage.Engine, want disk.Shortage) {
	t.Helper()
	if d := e.Disks()[0]; d.Shortage != want || !d.InService {
		t.Errorf("disk %+v, want shortage %d", d, want)
	}
}

// TestTrashGoesFirst: a short disk gives up the oldest entries, and no more than it must. Unknown
// files get an hour, and what a repair has kept stays.
func TestTrashGoesFirst(t *testing.T) {
	const mb = 1 << 20
	fs, o := tightOptions(t)
	c := newClock()
	o.Now = c.Now
	closeEngine(t, open(t, o))
	for _, path := range []string{"trash/1699999990000-tablet-2/f", "trash/1699999999000-replica-1/f", "trash/damaged-1/f", "data/stray"} {
		writeFile(t, fs, "/r1/"+path, strings.Repeat("x", mb))
	}
	const unknown = "1700000000000-unknown-stray "
	e := opened(t, o)
	check(t, e.Trash(t.Context()))
	wantTrash(t, fs, e, "1699999990000-tablet-2 1699999999000-replica-1 "+unknown+"damaged-1", 4*mb)

	fs.leave(8*mb - mb/2)
	write(t, e, 1, rows(1, 1, 11, 1))
	wantTrash(t, fs, e, "1699999999000-replica-1 "+unknown+"damaged-1", 3*mb)
	check(t, e.Trash(t.Context()))
	wantTrash(t, fs, e, unknown+"damaged-1", 2*mb)
	c.advance(time.Hour)
	check(t, e.Trash(t.Context()))
	wantTrash(t, fs, e, "damaged-1", mb)

	fs.others.Store(0)
	for _, empty := range []func(context.Context) error{
		e.EmptyTrash,
		func(ctx context.Context) error { e.SetTrashExpire(0); return e.Trash(ctx) },
	} {
		writeFile(t, fs, "/r1/trash/1700003600000-unknown-new", "x")
		check(t, empty(t.Context()))
		wantTrash(t, fs, e, "damaged-1", mb)
	}
}

// TestShortageFollowsRefusals: loads stop short of the floor.
func TestShortageFollowsRefusals(t *testing.T) {
	fs, o := tightOptions(t)
	e := opened(t, o)
	fs.leave(8<<20 + 500)
	wantShortage(t, e, disk.NoShortage)
	refusedForSpace(t, "write", e.WritePending(t.Context(), 1, 1, []storage.PendingRowset{many(1, 1, 11, 0)}))
	wantShortage(t, e, disk.RefusesLoads)
	fs.leave(1 << 20)
	wantShortage(t, e, disk.RefusesAll)
	fs.leave(9 << 20)
	wantShortage(t, e, disk.NoShortage)
}

// TestErase: files and rows go once no reader holds them, and a late reader gets an error, not an empty tablet.
func TestErase(t *testing.T) {
	fs, o := tightOptions(t)
	o.TrashExpire = -1
	e := open(t, o)
	load(t, e, 2, 1, rows(1, 1, 11, 1), many(2, 1, 11, 100))
	pinned, err := e.Snapshot(t.Context(), part, 11, 2)
	check(t, err, e.DropPartitions(t.Context(), map[int64]storage.Disposal{part: storage.Erase}), e.Trash(t.Context()))
	if got, err := snapshotRows(t.Context(), fs, pinned); err != nil || len(got) != 201 {
		t.Errorf("pinned: %d rows, %v", len(got), err)
	}
	e.SetTrashExpire(time.Hour)
	check(t, pinned.Close(), e.Trash(t.Context()))
	wantTrash(t, fs, e, "", 0)
	if files := list(t, fs, "/r1/data"); len(files) > 0 || storage.HasInlineRows(e) {
		t.Errorf("files %v, rows in Pebble: %v", files, storage.HasInlineRows(e))
	}
	closeEngine(t, e)
	e = opened(t, o)
	check(t, e.EmptyTrash(t.Context()))
	if _, err := read(t.Context(), fs, e, 11, 2); !doriserr.Is(err, doriserr.StaleEpoch) {
		t.Errorf("read of an erased tablet: %v", err)
	}
}

// TestWritesWaitForRoom: another program keeps the disk full, and there is no ballast.
func TestWritesWaitForRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs, o := tightOptions(t)
		e := opened(t, o)
		load(t, e, 2, 1, rows(1, 1, 11, 1))
		write(t, e, 2, rows(2, 2, 11, 2))
		dropped := many(3, 3, 21, 0)
		dropped.PartitionID = part + 1
		write(t, e, 3, dropped)
		fs.others.Store(fs.total)
		for _, epoch := range []uint64{9, 10} {
			check(t, e.SetBootEpoch(t.Context(), epoch))
		}
		// A drop must not be the write that waits, or it would free nothing.
		if err := e.DropPartition(t.Context(), part+1); !doriserr.Is(err, doriserr.ExceededLimit) || len(list(t, fs, "/r1/data")) > 0 {
			t.Errorf("drop: %v, files %v", err, list(t, fs, "/r1/data"))
		}
		jumped := make(chan error)
		go func() { // it syncs, with the partition's lock
			_, err := e.Jump(t.Context(), part, 2, []storage.TabletReplica{{TabletID: 12, ReplicaID: 112, FromClone: true}})
			jumped <- errors.Join(err, e.SyncPublished(t.Context()))
		}()
		time.Sleep(time.Minute)
		wantShortage(t, e, disk.RefusesAll)
		wantRows(t, fs, e, 11, 2, 1)
		if _, err := e.Publish(t.Context(), order(3, 2, rows(2, 2, 11, 2))); !doriserr.Is(err, doriserr.ExceededLimit) {
			t.Errorf("publish: %v", err)
		}
		read, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := e.WaitPublished(read, part, 3); err == nil {
			t.Error("a reader found version 3")
		}
		if p := e.Partitions(); len(p) != 1 || p[0].Published != 2 {
			t.Errorf("a heartbeat would tell %+v", p)
		}
		check(t, e.Trash(t.Context()))

		fs.others.Store(0)
		check(t, <-jumped)
		publish(t, e, order(3, 2, rows(2, 2, 11, 2)))
		wantRows(t, fs, e, 11, 3, 1, 2)
	})
}

// TestAVisibleVersionIsPublishedOnAFullDisk: a small commit is visible before its publish, and the disk
// may fill up in between.
func TestAVisibleVersionIsPublishedOnAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs, o := tightOptions(t)
		e := opened(t, o)
		load(t, e, 2, 1, rows(1, 1, 11, 1))
		write(t, e, 2, rows(2, 2, 11, 2))
		write(t, e, 3, rows(3, 3, 11, 3))
		publish(t, e, order(3, 2, rows(2, 2, 11, 2)))
		fs.others.Store(fs.total)
		synced := make(chan error)
		go func() { synced <- e.SyncPublished(t.Context()) }()
		time.Sleep(time.Minute)
		last := order(4, 3, rows(3, 3, 11, 3))
		last.Visible = 3
		if _, err := e.Publish(t.Context(), last); !doriserr.Is(err, doriserr.ExceededLimit) {
			t.Errorf("publish of a version that nobody reads: %v", err)
		}
		last.Visible = 4
		publish(t, e, last)
		wantRows(t, fs, e, 11, 4, 1, 2, 3)
		fs.others.Store(0)
		check(t, <-synced)
	})
}

// TestStartWithoutAByte: the root answers reads, gives up dropped files, and asks for a new start once it has room.
func TestStartWithoutAByte(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const other = part + 1
		fs, o := tightOptions(t)
		e := open(t, o)
		load(t, e, 2, 1, rows(1, 1, 11, 1))
		dropped := many(2, 2, 21, 0)
		dropped.PartitionID = other
		write(t, e, 2, dropped)
		closeEngine(t, e)

		fs.others.Store(fs.total)
		e = open(t, o)
		ended := make(chan error)
		go func() { ended <- e.Run(t.Context()) }()
		check(t, e.SetBootEpoch(t.Context(), 10))
		time.Sleep(time.Minute)
		wantShortage(t, e, disk.RefusesAll)
		wantRows(t, fs, e, 11, 2, 1)
		if err := e.DropPartition(t.Context(), other); !doriserr.Is(err, doriserr.ExceededLimit) || len(list(t, fs, "/r1/data")) > 0 {
			t.Errorf("drop: %v, files %v", err, list(t, fs, "/r1/data"))
		}

		fs.others.Store(0)
		if err := <-ended; !errors.Is(err, storage.ErrRoom) {
			t.Errorf("Run ends with %v", err)
		}
		closeEngine(t, e)
		e = opened(t, o)
		check(t, e.DropPartition(t.Context(), other))
		load(t, e, 3, 3, rows(3, 3, 11, 2))
		wantRows(t, fs, e, 11, 3, 1, 2)
		if got := e.Roots()[0].BootEpoch(); got != 10 {
			t.Errorf("boot epoch %d", got)
		}
	})
}

// TestAFullDiskGivesUpFilesThatAreGone: a root that starts without a byte can record nothing, and has no other way to make room.
func TestAFullDiskGivesUpFilesThatAreGone(t *testing.T) {
	for name, c := range map[string]struct {
		// before runs while the disk has room, and after once the engine has started without any.
		before, after func(*uniqueReplica)
		// left says that the tablet keeps its rows.
		left bool
	}{
		"a removed replica": {after: func(r *uniqueReplica) {
			remove := func() {
				if err := r.RemoveReplica(r.t.Context(), uniqueTablet, 0); !doriserr.Is(err, doriserr.ExceededLimit) {
					r.t.Errorf("removal: %v", err)
				}
			}
			before := list(r.t, r.o.FS, "/r1/data/11")
			pinned, err := r.Snapshot(r.t.Context(), part, uniqueTablet, 20)
			check(r.t, err)
			remove()
			if now := list(r.t, r.o.FS, "/r1/data/11"); len(now) != len(before) {
				r.t.Errorf("a reader has lost files: %v are left of %v", now, before)
			}
			check(r.t, pinned.Close())
			remove()
		}},
		"a drop that was recorded": {
			before: func(r *uniqueReplica) { check(r.t, r.DropPartition(r.t.Context(), part)) },
			after:  func(r *uniqueReplica) { check(r.t, r.Trash(r.t.Context())) },
		},
		"the inputs of a compaction": {left: true, before: func(r *uniqueReplica) { compact(r.t, r.Engine, uniqueTablet) }},
	} {
		t.Run(name, func(t *testing.T) {
			fs, o := tightOptions(t)
			r := newUnique(t, fs, 2, 20)
			r.o, r.runs = o, true
			r.o.InlineLimitBytes, r.o.CompactMinFiles = 1, 3
			r.start().load(2, 20)
			r.mergeKeys()
			if c.before != nil {
				c.before(r)
			}
			r.stop()

			fs.leave(0)
			r.start()
			if c.after != nil {
				c.after(r)
			}
			switch dirs := list(t, fs, "/r1/data"); {
			case c.left:
				if got, want := len(list(t, fs, "/r1/data/11")), r.Stats().Files+len(r.runFiles()); got != want {
					t.Errorf("%d files, of which %d are needed", got, want)
				}
				r.check(20, 20)
			case len(dirs) > 0:
				t.Errorf("the tablets %v still have files", dirs)
			}
			r.stop()
			r.start().stop() // still full

			fs.others.Store(0)
			defer r.start().stop()
			check(t, r.RemoveReplica(t.Context(), uniqueTablet, 0), r.EmptyTrash(t.Context()))
			if got := r.Replicas(); len(got) > 0 || len(list(t, fs, "/r1/data")) > 0 {
				t.Errorf("replicas %+v, files %v", got, list(t, fs, "/r1/data"))
			}
		})
	}
}
