package storage_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dorisgo/block"
	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/clone"
	"dorisgo/storage/cold"
	"dorisgo/storage/rowset"
	"dorisgo/storage/salvage"
	"dorisgo/storage/storagetest"
	"dorisgo/storage/tablescan"
	"dorisgo/storage/tablet"
)

// cool moves a tablet's rows through a version to its engine's bucket.
func cool(ctx context.Context, e *storage.Engine, tabletID, version int64) (tablet.ColdState, error) {
	return e.Cool(ctx, part, storage.TabletReplica{TabletID: tabletID}, version, storagetest.Location)
}

// adoptFrom is cloneFrom for a complete replica.
func adoptFrom(ctx context.Context, from, to *storage.Engine, tabletID, version int64) error {
	return adoptDuring(ctx, from, to, tabletID, version, func() {})
}

// adoptDuring calls meanwhile between the copy and the switch.
func adoptDuring(ctx context.Context, from, to *storage.Engine, tabletID, version int64, meanwhile func()) (err error) {
	c, err := clone.Adopt(ctx, to, part, storage.TabletReplica{TabletID: tabletID}, version)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	src, err := clone.Open(ctx, from, part, tabletID, c.Ends(), c.Least(version))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, src.Close()) }()
	if err := fetch(ctx, src, c); err != nil {
		return err
	}
	meanwhile()
	_, err = c.Finish(ctx, src.Keep, src.Through)
	return err
}

const coldTablet = 11

// coldReplica has the rows 0 to 199 as version 2, on its disk at first.
type coldReplica struct {
	*storage.Engine
	t      *testing.T
	o      storage.Options
	bucket *storagetest.Bucket
	want   []int64
}

func newColdReplica(t *testing.T, bucket *storagetest.Bucket, seed uint64, o storage.Options) *coldReplica {
	o.Objects, o.Rand, o.StaleSweep = bucket.Client(), newRand(seed), -1
	r := &coldReplica{Engine: open(t, o), t: t, o: o, bucket: bucket}
	t.Cleanup(func() { closeEngine(t, r.Engine) })
	load(t, r.Engine, 2, 2, many(2, 2, coldTablet, 0))
	for i := range int64(200) {
		r.want = append(r.want, i)
	}
	return r
}

func (r *coldReplica) cool() *coldReplica {
	r.t.Helper()
	state, err := cool(r.t.Context(), r.Engine, coldTablet, r.PublishedVersion(part))
	check(r.t, err, r.Sweep(r.t.Context()))
	if state.Warm || state.Files == 0 {
		r.t.Fatalf("after cooling: %+v", state)
	}
	return r
}

// restart also forgets what was fetched.
func (r *coldReplica) restart() {
	closeEngine(r.t, r.Engine)
	r.o.Objects = r.bucket.Client()
	r.Engine = open(r.t, r.o)
}

func (r *coldReplica) read() error {
	got, err := read(r.t.Context(), r.o.FS, r.Engine, coldTablet, r.PublishedVersion(part))
	if err == nil && !slices.Equal(got, r.want) {
		r.t.Errorf("%d rows instead of %d", len(got), len(r.want))
	}
	return err
}

// wantState also wants the replica to be in service.
func (r *coldReplica) wantState(files int64, warm bool) {
	r.t.Helper()
	if info := r.Replicas()[0]; info.Cold.Files != files || info.Cold.Warm != warm || info.Hole != 0 {
		r.t.Errorf("%+v, want %d cold files, warm: %v", info, files, warm)
	}
}

// object is the name of the bucket's only object with a suffix.
func (r *coldReplica) object(suffix string) string {
	names := slices.DeleteFunc(slices.Collect(maps.Keys(r.bucket.Objects())), func(name string) bool { return !strings.HasSuffix(name, suffix) })
	if len(names) != 1 {
		r.t.Fatalf("the objects are %v", names)
	}
	return names[0]
}

func (r *coldReplica) onRequest(f func(ctx context.Context, verb, name string) error) {
	r.bucket.Before.Store(&f)
}

func (r *coldReplica) refuseAll() {
	r.onRequest(func(context.Context, string, string) error { return errors.New("AccessDenied") })
}

func (r *coldReplica) spoilStub() {
	r.restart() // which removes the replaced file
	files := list(r.t, r.o.FS, "/r1/data/11")
	rewrite(r.t, r.o.FS, "/r1/data/11/"+files[0], flip)
	r.restart()
	if err := r.Scrub(r.t.Context(), coldTablet); err == nil || r.Replicas()[0].Hole == 0 {
		r.t.Fatalf("a damaged stub among %v: %v", files, err)
	}
}

// running does the engine's background work for some time.
func (r *coldReplica) running(d time.Duration) {
	ctx, cancel := context.WithTimeout(r.t.Context(), d)
	defer cancel()
	check(r.t, r.Run(ctx))
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

func TestCold(t *testing.T) {
	for name, run := range map[string]func(*testing.T, *coldReplica){
		"the file goes only after its object was read back": func(t *testing.T, r *coldReplica) {
			for _, suffix := range []string{".parquet", ".stub"} {
				r.onRequest(func(_ context.Context, verb, name string) error {
					if verb == "open" && strings.HasSuffix(name, suffix) {
						r.bucket.Set(name, flip(r.bucket.Objects()[name]))
					}
					return nil
				})
				_, err := cool(t.Context(), r.Engine, coldTablet, 2)
				wantError(t, err, "other bytes")
				r.wantState(0, true)
			}
			if f := r.Failures(); len(f) != 1 || f[0].Work != storage.Cooling {
				t.Errorf("the failures are %v", f)
			}
			r.bucket.Before.Store(nil)
			r.cool().object(".parquet") // the attempts have left no other one
			check(t, r.read())
			if len(r.Failures()) > 0 {
				t.Errorf("the failures are still %v", r.Failures())
			}
		},
		"a damaged file is not uploaded": func(t *testing.T, r *coldReplica) {
			rewrite(t, r.o.FS, "/r1/data/11/"+list(t, r.o.FS, "/r1/data/11")[0], flip)
			_, err := cool(t.Context(), r.Engine, coldTablet, 2)
			wantError(t, err, "damaged")
			if len(r.bucket.Objects()) > 0 {
				t.Error("it was uploaded")
			}
		},
		"starts, loads, merges, checks and clones need no S3": func(t *testing.T, r *coldReplica) {
			r.cool().onRequest(func(_ context.Context, verb, name string) error {
				t.Errorf("%s %s", verb, name)
				return nil
			})
			r.restart()
			for v := int64(3); v < 20; v++ {
				load(t, r.Engine, v, v, rows(v, v, coldTablet, 1000+v))
				flush(t, r.Engine, coldTablet)
				r.want = append(r.want, 1000+v)
			}
			load(t, r.Engine, 20, 20, deleteBetween(20, 0, 10))
			r.want = r.want[10:]
			contents, err := r.Measure(t.Context(), part, coldTablet, 20, true)
			sum, errSum := r.Checksum(t.Context(), part, coldTablet, 0, 20)
			check(t, err, errSum, r.Scrub(t.Context(), coldTablet))
			if state := r.Replicas()[0].Cold; !contents.Cold || contents.Bytes == 0 || contents.Bytes >= state.Bytes || sum.Rows != 17 || sum.ColdID != state.ID {
				t.Errorf("%+v has the contents %+v and the sum %+v", state, contents, sum)
			}
			r.running(time.Hour)
			_, _, other := second(t, 1)
			defer closeEngine(t, other)
			wantClone(t, r.Engine, other, 20, storage.TabletReplica{TabletID: coldTablet, FromClone: true}, 20, 20)
			if a, b := r.Replicas()[0].Cold, other.Replicas()[0].Cold; a != b {
				t.Errorf("%+v was cloned as %+v", a, b)
			}
			r.bucket.Before.Store(nil)
			r.cool().wantState(2, false)
			check(t, r.read())
		},
		"a clone replaces the file during its upload": func(t *testing.T, r *coldReplica) {
			other := newColdReplica(t, r.bucket, 2, options(vfs.NewMem())).cool()
			var once sync.Once
			r.onRequest(func(_ context.Context, verb, _ string) error {
				if verb == "put" {
					once.Do(func() { check(t, adoptFrom(t.Context(), other.Engine, r.Engine, coldTablet, 2)) })
				}
				return nil
			})
			r.cool().restart()
			check(t, r.read())
			if r.Replicas()[0].Cold != other.Replicas()[0].Cold || len(list(t, r.o.FS, "/r1/data/11")) != 1 {
				t.Errorf("%+v with the files %v", r.Replicas()[0], list(t, r.o.FS, "/r1/data/11"))
			}
		},
		"a read that is under way keeps the file": func(t *testing.T, r *coldReplica) {
			s, err := r.Snapshot(t.Context(), part, coldTablet, 2)
			check(t, err)
			r.cool().refuseAll()
			got, err := snapshotRows(t.Context(), r.o.FS, s)
			check(t, err, s.Close())
			if !slices.Equal(got, r.want) {
				t.Errorf("%d rows", len(got))
			}
		},
		"a returning replica keeps its file if the object is gone": func(t *testing.T, r *coldReplica) {
			other := newColdReplica(t, r.bucket, 2, options(vfs.NewMem())).cool()
			name := r.object(".parquet")
			data := r.bucket.Objects()[name]
			r.bucket.Set(name, nil)
			wantError(t, adoptFrom(t.Context(), other.Engine, r.Engine, coldTablet, 2), "are lost")
			r.wantState(0, true)
			if f := r.Failures(); len(f) != 1 || f[0].Work != storage.Cooling {
				t.Errorf("the failures are %v", f)
			}
			r.bucket.Set(name, data)
			gets := r.bucket.Gets.Load()
			check(t, adoptFrom(t.Context(), other.Engine, r.Engine, coldTablet, 2))
			if r.bucket.Gets.Load() != gets {
				t.Error("adopting has downloaded something")
			}
			if len(r.Failures()) > 0 {
				t.Errorf("the failures are still %v", r.Failures())
			}
			r.wantState(1, false)
			check(t, r.read())
		},
		"a damaged or missing object blames no replica": func(t *testing.T, r *coldReplica) {
			name := r.cool().object(".parquet")
			data := r.bucket.Objects()[name]
			for _, broken := range [][]byte{flip(slices.Clone(data)), nil} {
				r.bucket.Set(name, broken)
				r.restart()
				err := r.read()
				wantError(t, err, name)
				if !doriserr.Is(err, doriserr.SourceUnavailable) || len(r.Objects().Losses()) != 1 {
					t.Errorf("%v, with the losses %v", err, r.Objects().Losses())
				}
				r.wantState(1, false)
				r.bucket.Set(name, data)
				r.running(time.Minute)
				if len(r.Objects().Losses()) > 0 {
					t.Error("the object is back, and still counts as lost")
				}
				check(t, r.read())
			}
		},
		"an outage that lasts is reported": func(t *testing.T, r *coldReplica) {
			wantLosses := func(n int) {
				t.Helper()
				if got := r.Objects().Losses(); len(got) != n || n > 0 && got[0].Lost() {
					t.Errorf("the losses are %v", got)
				}
			}
			r.cool().refuseAll()
			wantError(t, r.read(), "AccessDenied")
			wantLosses(0)
			r.running(time.Minute)
			wantLosses(1)
			r.bucket.Before.Store(nil)
			r.running(time.Minute)
			wantLosses(0)
		},
		"the scrub finds a missing object": func(t *testing.T, r *coldReplica) {
			r.bucket.Set(r.cool().object(".parquet"), nil)
			r.o.ScrubInterval = time.Second
			r.restart()
			r.running(time.Minute)
			if len(r.Objects().Losses()) != 1 {
				t.Errorf("the losses are %v", r.Objects().Losses())
			}
		},
		"bytes that are damaged on their way are fetched again": func(t *testing.T, r *coldReplica) {
			name := r.cool().object(".parquet")
			data := r.bucket.Objects()[name]
			r.bucket.Set(name, flip(slices.Clone(data)))
			r.onRequest(func(_ context.Context, verb, _ string) error {
				if verb == "get" {
					r.bucket.Set(name, data)
				}
				return nil
			})
			check(t, r.read())
		},
		"all replicas give an object the same name in a backup": func(t *testing.T, r *coldReplica) {
			other := newColdReplica(t, r.bucket, 2, options(vfs.NewMem())).cool()
			check(t, adoptFrom(t.Context(), other.Engine, r.Engine, coldTablet, 2))
			piece := func(r *coldReplica) clone.Piece {
				pinned, err := clone.Pin(t.Context(), r.Engine, part, coldTablet, 2)
				check(t, err)
				_, pieces, err := pinned.Export()
				check(t, err, pinned.Close())
				return pieces[0]
			}
			if a, b := piece(r).ID, piece(other).ID; a != b {
				t.Errorf("the names are %x and %x", a, b)
			}
		},
		"a resource that was forgotten can be created again": func(t *testing.T, r *coldReplica) {
			find := r.cool().Objects().Find
			r.Objects().Find = nil
			wantError(t, r.read(), "CREATE RESOURCE")
			r.Objects().Find = find
			check(t, r.read())
		},
		"a damaged stub is fetched again": func(t *testing.T, r *coldReplica) {
			r.cool().spoilStub()
			r.running(time.Minute)
			r.wantState(1, false)
			check(t, r.read())
		},
		"a salvage gives up no rows for their stub": func(t *testing.T, r *coldReplica) {
			r.cool().spoilStub()
			r.refuseAll()
			run := func() (salvage.Result, error) {
				return r.Salvage(t.Context(), part, storage.TabletReplica{TabletID: coldTablet}, 2, salvage.Options{Accept: true, MaxRows: 1000})
			}
			_, err := run()
			wantError(t, err, "AccessDenied")
			r.bucket.Before.Store(nil)
			res, err := run()
			check(t, err, r.read())
			if len(res.Lost) > 0 {
				t.Errorf("it has given up %v", res.Lost)
			}
		},
		"a backup has the rows, or fails": func(t *testing.T, r *coldReplica) {
			name := r.cool().object(".parquet")
			pinned, err := clone.Pin(t.Context(), r.Engine, part, coldTablet, 2)
			check(t, err)
			defer pinned.Close()
			rowsets, pieces, err := pinned.Export()
			var saved bytes.Buffer
			check(t, err, pieces[0].Write(t.Context(), &saved))
			r.bucket.Set(name, flip(r.bucket.Objects()[name]))
			wantError(t, pieces[0].Write(t.Context(), io.Discard), "damaged")

			r.bucket.Set(name, nil)
			check(t, clone.Restore(t.Context(), r.Engine, part+1, storage.TabletReplica{TabletID: 12}, 2, rowsets, &saved))
			s, err := r.Snapshot(t.Context(), part+1, 12, 2)
			check(t, err)
			got, err := snapshotRows(t.Context(), r.o.FS, s)
			check(t, err, s.Close())
			if !slices.Equal(got, r.want) {
				t.Errorf("%d rows were restored", len(got))
			}
			stubs, err := clone.Open(t.Context(), r.Engine, part, coldTablet, []int64{1}, 2)
			check(t, err)
			wantError(t, clone.Restore(t.Context(), r.Engine, part+2, storage.TabletReplica{TabletID: 13}, 2, stubs.Rowsets, &saved), "only the stub")
			check(t, stubs.Close())
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := options(vfs.NewMem())
				o.ScrubInterval = -1
				run(t, newColdReplica(t, &storagetest.Bucket{}, 1, o))
			})
		})
	}
}

func TestCoolingOnAFullDisk(t *testing.T) {
	fs, o := tightOptions(t)
	r := newColdReplica(t, &storagetest.Bucket{}, 1, o)
	load(t, r.Engine, 3, 3, rows(3, 3, coldTablet, 200))
	r.want = append(r.want, 200)
	fs.leave(7 << 20)
	storage.PollSpace(r.Engine)
	_, err := cool(t.Context(), r.Engine, coldTablet, 3)
	wantError(t, err, "cannot flush")
	r.wantState(1, true)
	check(t, r.read())

	other := newColdReplica(t, r.bucket, 2, options(vfs.NewMem()))
	load(t, other.Engine, 3, 3, rows(3, 3, coldTablet, 200))
	check(t, adoptFrom(t.Context(), other.cool().Engine, r.Engine, coldTablet, 3), r.read())
	r.wantState(1, false)
}

// A removal waits for the replica's upload, but no longer than its caller does.
func TestRemovalDuringAnUpload(t *testing.T) {
	r := newColdReplica(t, &storagetest.Bucket{}, 1, options(vfs.NewMem()))
	hasty, cancel := context.WithCancel(t.Context())
	defer cancel()
	var once sync.Once
	var err error
	r.onRequest(func(context.Context, string, string) error {
		once.Do(func() {
			time.AfterFunc(20*time.Millisecond, cancel)
			err = r.RemoveReplica(hasty, coldTablet, 0)
		})
		return nil
	})
	_, _ = cool(t.Context(), r.Engine, coldTablet, 2) // the replica is gone by its end
	if !errors.Is(err, context.Canceled) {
		t.Errorf("the removal ends with %v", err)
	}
	check(t, r.RemoveReplica(t.Context(), coldTablet, 0))
	if left := r.Replicas(); len(left) > 0 {
		t.Errorf("%+v is left", left)
	}
}

// TestPartialUpdatesAndCooling: each keeps the other from a replica, since a publish must not wait for S3.
func TestPartialUpdatesAndCooling(t *testing.T) {
	r := newUnique(t, vfs.NewMem(), firstPartial, 30)
	r.o.Objects = new(storagetest.Bucket).Client()
	defer r.start().stop()
	isPartial := func(u storagetest.Upserts) bool { return u.Partial }
	first := 5 + int64(slices.IndexFunc(r.history[3:], isPartial))
	second := first + 1 + int64(slices.IndexFunc(r.history[first-1:], isPartial))
	r.load(2, first-1)
	r.write(first)
	if state, err := cool(t.Context(), r.Engine, uniqueTablet, first-1); !doriserr.Is(err, doriserr.Blocked) || state.Files > 0 {
		t.Errorf("under a partial update: %+v, %v", state, err)
	}
	r.publish(first, first)
	_, err := cool(t.Context(), r.Engine, uniqueTablet, first)
	noError(t, err)
	wantError(t, r.WritePending(t.Context(), second, 1, r.rowsets(second)), "partial update cannot change")
}

// TestColdReadersShareTheCache: together they read further ahead than the cache has room for, and so displace one another's pieces.
func TestColdReadersShareTheCache(t *testing.T) {
	const readers, size = 12, 2 << 20
	client, data := new(storagetest.Bucket).Client(), bytes.NewReader(make([]byte, size))
	client.CacheBytes = 4 << 20
	defer client.Wait()
	var files []*cold.File
	for i := range byte(readers) {
		rec := &rowset.Record{Object: &rowset.Object{ID: rowset.ID{i}, Bytes: size}}
		sums, _, err := client.Upload(t.Context(), rec, cold.Rows, cold.Copy(data, size))
		check(t, err)
		stub, _ := cold.NewStub(data, sums, nil)
		stubBytes, err := io.ReadAll(stub)
		check(t, err)
		f, err := client.Open(t.Context(), rec, vfs.NewMemFile(stubBytes))
		check(t, err)
		files = append(files, f)
	}
	client.Read.Bytes.Store(0)
	for at, chunk := int64(0), make([]byte, 32<<10); at < size; at += int64(len(chunk)) {
		for _, f := range files {
			_, err := f.ReadAt(chunk, at)
			check(t, err)
		}
	}
	client.Wait()
	if times := client.Read.Bytes.Load() / (readers * size); times > 4 {
		t.Errorf("each byte was fetched %d times", times)
	}
}

// TestColdRoundTrips reads a file of many row groups, with a delay in each request.
func TestColdRoundTrips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delay, count = 30 * time.Millisecond, 100_000
		o := options(vfs.NewMem())
		o.Files.GroupBytes, o.Files.SortBytes = 16<<10, 4<<20
		r := newColdReplica(t, &storagetest.Bucket{}, 1, o)
		values := make([]int64, count)
		for i := range values {
			values[i] = int64(uint64(i+1) * 0x9e3779b97f4a7c15 >> 1)
		}
		load(t, r.Engine, 3, 3, rows(3, 3, coldTablet, values...))
		r.want = slices.Sorted(slices.Values(append(r.want, values...)))
		r.cool().onRequest(func(_ context.Context, verb, _ string) error {
			if verb == "get" {
				time.Sleep(delay)
			}
			return nil
		})
		scan := func() error {
			s, err := r.Snapshot(t.Context(), part, coldTablet, 3)
			check(t, err)
			defer s.Close()
			scan, err := tablescan.Open(t.Context(), &tablescan.Cache{}, []*storage.Snapshot{s}, tablescan.Request{Columns: cols})
			check(t, err)
			tablescan.Expect(scan.Units)
			reader, b, rows := scan.NewReader(), new(block.Block), 0
			for _, u := range scan.Units {
				check(t, reader.ReadColumns(t.Context(), u, b, nil))
				rows += b.Rows()
			}
			if rows != len(r.want) || len(scan.Units) < 20 {
				t.Errorf("%d rows in %d units", rows, len(scan.Units))
			}
			return nil
		}
		for most, pass := range map[time.Duration]func() error{1: scan, 5: r.read} {
			r.restart()
			start := time.Now()
			check(t, pass())
			if time.Since(start) > most*delay {
				t.Errorf("%d round trips, want at most %d", time.Since(start)/delay, most)
			}
		}
	})
}
