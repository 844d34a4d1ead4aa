package storage_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/storagetest"
)

func files(t testing.TB, e *storage.Engine, tablet, version int64) []rowfile.File {
	t.Helper()
	s, err := e.Snapshot(t.Context(), part, tablet, version)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	return storagetest.Files(s.Live)
}

// TestCompact: files become one with the same rows; a version within it is
// readable until the inputs are swept, a snapshot for as long as it is open, and
// restarts see the same.
func TestCompact(t *testing.T) {
	fs, c := vfs.NewMem(), newClock()
	o := options(fs)
	o.CompactMinFiles, o.Now, o.StaleSweep = 3, c.Now, time.Minute
	e := open(t, o)
	for v := int64(2); v <= 4; v++ {
		load(t, e, v, v, many(v, v, 11, 1000*v))
	}
	load(t, e, 5, 5, rows(5, 5, 11, 7))
	old, err := e.Snapshot(t.Context(), part, 11, 3)
	if err != nil {
		t.Fatal(err)
	}
	compact(t, e, 11)
	if did, err := e.Compact(t.Context(), 11); did || err != nil {
		t.Errorf("one file was compacted: %v, %v", did, err)
	}
	check := func() {
		t.Helper()
		got := files(t, e, 11, 5)
		if len(got) != 1 || got[0].Rows != 600 || got[0].Start != 2 || got[0].End != 4 {
			t.Errorf("files %+v", got)
		}
		if rows, err := read(t.Context(), fs, e, 11, 5); err != nil || len(rows) != 601 || rows[0] != 7 || rows[600] != 4199 {
			t.Errorf("%d rows, %v", len(rows), err)
		}
	}
	check()
	if got := files(t, e, 11, 3); len(got) != 2 {
		t.Errorf("version 3 has files %+v", got)
	}
	if s := e.Stats(); s.Compactions != 1 || s.Files != 1 || s.Inline != 1 || s.MostRowsets != 2 || s.CompactedBytes == 0 {
		t.Errorf("stats %+v", s)
	}
	for path, got := range e.Stats().Bytes {
		if want := e.Replicas()[0].Bytes; got != want {
			t.Errorf("%s has %d bytes, its only replica %d", path, got, want)
		}
	}
	c.advance(2 * time.Minute)
	if err := e.Sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
	if rows, err := snapshotRows(t.Context(), fs, old); err != nil || len(rows) != 400 {
		t.Errorf("the snapshot has %d rows, %v", len(rows), err)
	}
	if err := old.Close(); err != nil {
		t.Fatal(err)
	}
	if err := e.Sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
	wantGone(t, fs, e, 11, 3)
	check()
	closeEngine(t, e)
	e = open(t, o)
	check()
	if names := list(t, fs, "/r1/data/11"); len(names) != 1 {
		t.Errorf("files %v", names)
	}
	closeEngine(t, e)
}

// TestCompactFails: whatever fails, the inputs stay and nothing else is left.
func TestCompactFails(t *testing.T) {
	for _, kind := range []errorfs.OpKind{errorfs.OpCreate, errorfs.OpFileWrite, errorfs.OpFileSync, errorfs.OpRename} {
		mem := vfs.NewMem()
		b := &breaker{kind: kind, path: ".tmp"}
		o := options(errorfs.Wrap(mem, errorfs.InjectorFunc(b.MaybeError)))
		o.CompactMinFiles = 2
		e := open(t, o)
		load(t, e, 2, 1, many(1, 1, 11, 1000))
		load(t, e, 3, 2, many(2, 2, 11, 2000))
		b.on.Store(true)
		if did, err := e.Compact(t.Context(), 11); did || !errors.Is(err, errorfs.ErrInjected) || !strings.Contains(err.Error(), "tablet 11") {
			t.Errorf("%v, %v", did, err)
		}
		b.on.Store(false)
		if names := list(t, mem, "/r1/data/11"); len(names) != 2 {
			t.Errorf("files %v", names)
		}
		if f := e.Failures(); len(f) != 1 || f[0].Work != storage.Compacting || f[0].TabletID != 11 || !errors.Is(f[0].Err, errorfs.ErrInjected) {
			t.Errorf("failures %v", f)
		}
		compact(t, e, 11)
		if f := e.Failures(); len(f) != 0 {
			t.Errorf("failures after a success: %v", f)
		}
		if got, err := read(t.Context(), mem, e, 11, 3); err != nil || len(got) != 400 {
			t.Errorf("%d rows, %v", len(got), err)
		}
		closeEngine(t, e)
	}
	fs := vfs.NewMem()
	o := options(fs)
	o.CompactMinFiles = 2
	e := open(t, o)
	load(t, e, 2, 1, many(1, 1, 11, 1000))
	load(t, e, 3, 2, many(2, 2, 11, 2000))
	if err := fs.Remove(files(t, e, 11, 3)[0].Path); err != nil {
		t.Fatal(err)
	}
	if did, err := e.Compact(t.Context(), 11); did || err == nil {
		t.Errorf("an input that is gone: %v, %v", did, err)
	}
	wantReplica(t, e, 11, 0, 2, 1)
	closeEngine(t, e)
}

// TestCompactInBackground: files that come one after another stay few.
func TestCompactInBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := vfs.NewMem()
		o := options(fs)
		o.Now, o.CompactMinFiles, o.FlushRowsets = time.Now, 4, 8
		e := open(t, o)
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- e.Run(ctx) }()
		most := 0
		for v := int64(2); v <= 300; v++ {
			if v%3 == 0 {
				load(t, e, v, v, many(v, v, 11, v*1000))
			} else {
				load(t, e, v, v, rows(v, v, 11, v))
			}
			time.Sleep(time.Second)
			synctest.Wait()
			most = max(most, e.Stats().MostFiles)
		}
		if most > 20 {
			t.Errorf("up to %d files", most)
		}
		if got, err := read(t.Context(), fs, e, 11, 300); err != nil || len(got) != 100*200+199 {
			t.Errorf("%d rows, %v", len(got), err)
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
		closeEngine(t, e)
	})
}

// TestTooManyVersions: a tablet that is full of rowsets takes no more, but for
// rows that were acknowledged earlier, until it was flushed or compacted.
func TestTooManyVersions(t *testing.T) {
	o := options(vfs.NewMem())
	o.MaxVersions = 3
	e := open(t, o)
	for v := int64(2); v <= 4; v++ {
		load(t, e, v, v, rows(v, v, 11, v))
	}
	err := e.WritePending(t.Context(), 5, 1, []storage.PendingRowset{rows(5, 5, 12, 5), rows(6, 5, 11, 5)})
	const want = "failed to init rowset builder. version count: 3, exceed limit: 3, tablet: 11. Please reduce the frequency of loading data or adjust the max_tablet_version_num in be.conf to a larger value."
	if !doriserr.Is(err, doriserr.TooManyVersions) || err.Error() != want || doriserr.KindOf(err).LoadCode() != "E-235" {
		t.Errorf("error %v", err)
	}
	wantPending(t, e)
	write(t, e, 5, rows(5, 5, 12, 5))
	if err := e.WriteReplayed(t.Context(), 6, 1, []storage.PendingRowset{rows(6, 6, 11, 6)}); err != nil {
		t.Errorf("replay: %v", err)
	}
	flush(t, e, 11)
	write(t, e, 7, rows(7, 7, 11, 7))
	closeEngine(t, e)
}

// TestCompactContinues: a tablet whose compaction fails does not keep the others
// from theirs, although it has most rowsets, and is compacted below what is lost.
func TestCompactContinues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := vfs.NewMem()
		o := options(fs)
		o.Now, o.CompactMinFiles = time.Now, 2
		e := open(t, o)
		for v := int64(2); v <= 5; v++ {
			load(t, e, v, v, many(v, v, 11, 1000*v))
		}
		load(t, e, 6, 6, many(6, 6, 12, 6000))
		load(t, e, 7, 7, many(7, 7, 12, 7000))
		if err := fs.Remove(files(t, e, 11, 7)[3].Path); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- e.Run(ctx) }()
		time.Sleep(10 * time.Minute)
		synctest.Wait()
		if n := len(files(t, e, 12, 7)); n != 1 {
			t.Errorf("the sound tablet has %d files", n)
		}
		wantReplica(t, e, 11, 0, 5, 4) // out of service from the lost file on
		if n := len(files(t, e, 11, 4)); n != 1 {
			t.Errorf("the tablet with a lost file has %d files below it", n)
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
		closeEngine(t, e)
	})
}

// TestTheVisibleVersionStaysReadable: whatever is published, merged, swept and
// started again meanwhile.
func TestTheVisibleVersionStaysReadable(t *testing.T) {
	for _, tt := range []struct {
		name string
		rows func(n, txn, tablet, first int64) storage.PendingRowset
		hole bool
	}{
		{"inline rowsets", func(n, txn, tablet, first int64) storage.PendingRowset { return rows(n, txn, tablet, first) }, false},
		{"files", many, false},
		{"files before a hole", many, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			fs := vfs.NewMem()
			o := options(fs)
			c := newClock()
			o.Now, o.CompactMinFiles = c.Now, 2
			e := open(t, o)
			var want [8][]int64
			check := func(visible int64) {
				t.Helper()
				if err := e.Flush(t.Context(), 11); err != nil {
					t.Fatal(err)
				}
				for did := true; did; {
					var err error
					if did, err = e.Compact(t.Context(), 11); err != nil {
						t.Fatal(err)
					}
				}
				c.advance(24 * time.Hour)
				if err := e.Sweep(t.Context()); err != nil {
					t.Fatal(err)
				}
				for v := visible; v < int64(len(want)); v++ {
					wantRows(t, fs, e, 11, v, want[v]...)
				}
			}
			for v := int64(2); v < int64(len(want)); v++ {
				rs := tt.rows(v, v, 11, 1000*v)
				write(t, e, v, rs)
				p := order(v, v, rs)
				p.Visible = min(v-1, 4)
				publish(t, e, p)
				got, err := read(t.Context(), fs, e, 11, v)
				if err != nil {
					t.Fatal(err)
				}
				want[v] = got
			}
			if tt.hole {
				p := order(8, 8, rows(8, 8, 11, 8000)) // never written
				p.Visible = 4
				if holes, err := e.Publish(t.Context(), p); err != nil || len(holes) != 1 {
					t.Fatal(holes, err)
				}
			}
			check(4)
			closeEngine(t, e)
			e = opened(t, o)
			check(4)
			e.Visible(map[int64]int64{part: 7})
			check(7)
			if _, err := e.Snapshot(t.Context(), part, 11, 5); !doriserr.Is(err, doriserr.VersionGone) {
				t.Errorf("what is visible is not merged: %v", err)
			}
		})
	}
}

// TestVisibleThatLags: a backlog of versions that are published and not visible is
// flushed in files as large as others, not in one for each that becomes visible.
func TestVisibleThatLags(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options(vfs.NewMem())
		o.FlushRowsets, o.CompactMinFiles = 8, 1000
		e := opened(t, o)
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- e.Run(ctx) }()
		for v := int64(2); v <= 81; v++ {
			rs := rows(v, v, 11, v)
			write(t, e, v, rs)
			p := order(v, v, rs)
			p.Visible = max(v-20, 1)
			publish(t, e, p)
			synctest.Wait()
		}
		if n := len(files(t, e, 11, 81)); n != 7 {
			t.Errorf("60 versions of 80 are visible, and in %d files of 8", n)
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}
