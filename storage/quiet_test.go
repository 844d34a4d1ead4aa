package storage_test

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block/parquet"
	"dorisgo/storage"
	"dorisgo/storage/compaction"
)

// quietRig is an engine with its background work, on the clock of a bubble.
type quietRig struct {
	*storage.Engine
	t       *testing.T
	o       storage.Options
	version int64
	stop    func()
}

func withQuietRig(t *testing.T, test func(*quietRig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &quietRig{t: t, o: options(vfs.NewMem()), version: 1}
		r.o.Now, r.o.InlineLimitBytes = time.Now, 1<<20
		r.start()
		defer func() { r.stop() }()
		test(r)
	})
}

func (r *quietRig) start() {
	r.Engine = open(r.t, r.o)
	r.Visible(map[int64]int64{part: r.version})
	ctx, cancel := context.WithCancel(r.t.Context())
	ended := make(chan error)
	go func() { ended <- r.Run(ctx) }()
	r.stop = func() {
		cancel()
		noError(r.t, <-ended)
		closeEngine(r.t, r.Engine)
	}
}

// add loads n rows of eight bytes that do not compress.
func (r *quietRig) add(tablet int64, n int) {
	r.version++
	values, random := make([]int64, n), rand.New(rand.NewPCG(uint64(r.version), 0))
	for i := range values {
		values[i] = random.Int64()
	}
	load(r.t, r.Engine, r.version, r.version, rows(r.version, r.version, tablet, values...))
}

func (r *quietRig) after(d time.Duration, files, inline int) {
	r.t.Helper()
	time.Sleep(d)
	if s := r.Stats(); s.Files != files || s.Inline != inline {
		r.t.Errorf("%d files and %d inline rowsets, want %d and %d", s.Files, s.Inline, files, inline)
	}
}

func TestQuietTablets(t *testing.T) {
	const plenty, flushed, merged = 5000, 95 * time.Second, 11 * time.Minute
	for name, test := range map[string]func(*quietRig){
		"a flush after a minute, a merge later": func(r *quietRig) {
			for i := range 3 {
				r.add(1, plenty)
				r.after(55*time.Second, 0, i+1)
			}
			r.after(flushed, 1, 0)
			r.add(1, plenty)
			r.after(flushed, 2, 0)
			r.add(1, 1)
			r.after(flushed, 2, 1)
			r.after(merged, 1, 0)
			if got, err := read(r.t.Context(), r.o.FS, r.Engine, 1, r.version); len(got) != 4*plenty+1 {
				r.t.Errorf("%d rows, %v", len(got), err)
			}
		},
		"a sparse tablet gets one file at most": func(r *quietRig) {
			for i := range 15 {
				r.add(1, 1)
				r.after(merged, 0, i+1)
			}
			for range 3 {
				r.add(1, 1)
				r.after(merged, 1, 0)
			}
		},
		"late rows do not rewrite a large file": func(r *quietRig) {
			r.add(1, 150_000)
			for range 3 {
				r.add(1, 1)
				r.after(merged, 2, 0)
			}
		},
		"what a start finds is flushed, at a pace": func(r *quietRig) {
			for tablet := range int64(20) {
				r.add(tablet+1, plenty)
			}
			r.stop()
			r.start()
			r.after(time.Minute+45*time.Millisecond, 5, 15)
			r.after(time.Second, 20, 0)
		},
	} {
		t.Run(name, func(t *testing.T) { withQuietRig(t, test) })
	}
}

func TestAnIdleEngineFreesFlushedRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &smallDisk{FS: vfs.NewMem(), total: 1 << 30}
		r := &quietRig{t: t, o: options(disk), version: 1}
		r.o.Now, r.o.InlineLimitBytes, r.o.MemTableBytes, r.o.MinFreeBytes, r.o.BallastBytes = time.Now, 1<<20, 1<<20, 1<<20, -1
		r.start()
		defer func() { r.stop() }()
		for tablet := range int64(24) {
			r.add(tablet+1, 32<<10)
		}
		r.add(25, 1)
		noError(t, storage.FlushPebble(r.Engine, true))
		r.after(2*time.Minute, 24, 1)
		disk.leave(5 << 20)
		time.Sleep(6 * time.Minute)
		if n := storage.TableBytes(r.Engine); n < 6<<20 {
			t.Errorf("Pebble was compacted to %d bytes on a short disk", n)
		}
		disk.others.Store(0)
		time.Sleep(2 * time.Minute)
		if n := storage.TableBytes(r.Engine); n > 100<<10 {
			t.Errorf("Pebble still has %d bytes", n)
		}
		if got, err := read(t.Context(), disk, r.Engine, 25, r.version); len(got) != 1 {
			t.Errorf("%d rows without a file, %v", len(got), err)
		}
	})
}

func TestAQuietTimeSeriesKeepsItsFiles(t *testing.T) {
	withQuietRig(t, func(r *quietRig) {
		r.stop()
		r.o.TimeSeries = func(int64) (compaction.TimeSeries, bool) {
			return compaction.TimeSeries{GoalBytes: 1 << 30, FileCount: 100, After: time.Hour}, true
		}
		r.start()
		r.add(1, 150_000)
		r.add(1, 150_000)
		r.after(11*time.Minute, 2, 0)
	})
}

func TestAQuietFlushWaitsForRoom(t *testing.T) {
	withQuietRig(t, func(r *quietRig) {
		r.stop()
		disk := &smallDisk{FS: r.o.FS, total: 1 << 30}
		r.o.FS, r.o.MinFreeBytes, r.o.BallastBytes = disk, 8<<20, -1
		r.start()
		r.add(1, 64<<10)
		r.after(time.Second, 0, 1)
		disk.leave(9 << 20)
		r.after(2*time.Minute, 0, 1)
		disk.others.Store(0)
		r.after(time.Minute, 1, 0)
	})
}

func TestRowsAreRegroupedWhenWritesPause(t *testing.T) {
	withQuietRig(t, func(r *quietRig) {
		r.stop()
		r.o.InlineLimitBytes, r.o.Files.GroupBytes = 1, 64<<10
		r.o.SeriesOf = func(int64) parquet.SeriesKey { return parquet.SeriesKey{98, 99} }
		r.start()
		for files := 1; files <= 6; files++ {
			r.add(1, 300)
			r.Visible(map[int64]int64{part: r.version})
			r.after(time.Second, files, 0)
		}
		r.after(3*time.Second, 2, 0)
	})
}

func TestChangedReplicas(t *testing.T) {
	withQuietRig(t, func(r *quietRig) {
		r.add(1, 1)
		r.add(2, 1)
		damage := func() {
			noError(t, r.o.FS.RemoveAll(r.o.FS.PathJoin(r.o.Roots[0].Path, "data", "2")))
			if r.Scrub(r.t.Context(), 2) == nil {
				t.Error("a scrub missed the loss of a file")
			}
		}
		for i, change := range []func(){func() { r.add(2, 1) }, func() { noError(t, r.Flush(r.t.Context(), 2)) }, damage} {
			_, mark := r.ChangedReplicas(0, nil)
			before, mark := r.ChangedReplicas(mark, nil)
			change()
			if after, _ := r.ChangedReplicas(mark, nil); len(before) != 0 || len(after) != 1 || after[0].TabletID != 2 {
				t.Errorf("change %d: %v before it, and %v after", i, before, after)
			}
		}
	})
}
