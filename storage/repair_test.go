package storage_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/doriserr"
	"dorisgo/internal/fsutil"
	"dorisgo/storage"
	"dorisgo/storage/disk"
	"dorisgo/test/effort"
)

// The fixture has a UNIQUE tablet and many others in one partition, whose records lie in tables of
// several levels and in the log.
const (
	fixtureLast    = 41
	fixtureFirst   = 1000
	fixtureTablets = 150
)

type fixture struct {
	*uniqueReplica
	disk *vfs.MemFS
	rows map[int64][]int64
}

func newFixture(t *testing.T, seed uint64, merged bool) *fixture {
	f := &fixture{disk: vfs.NewCrashableMem(), rows: map[int64][]int64{}}
	f.uniqueReplica = newUnique(t, f.disk, seed, fixtureLast).start()
	rng := rand.New(rand.NewPCG(seed, 1))
	for v := int64(2); v <= fixtureLast; v++ {
		rowsets := f.rowsets(v)
		for i := range int64(10) {
			tablet, values := fixtureFirst+(10*v+i)%fixtureTablets, make([]int64, 1+rng.IntN(50))
			for j := range values {
				values[j] = rng.Int64()
			}
			f.rows[tablet] = append(f.rows[tablet], values...)
			slices.Sort(f.rows[tablet])
			rowsets = append(rowsets, rows(1000*v+i, v, tablet, values...))
		}
		write(t, f.Engine, v, rowsets...)
		p := order(v, v, rowsets...)
		p.CountsAs, p.Forget = f.history[v-2].CountsAs, f.history[v-2].Forget
		publish(t, f.Engine, p)
		if merged && v == 20 {
			noError(t, f.Flush(t.Context(), uniqueTablet))
		}
		if v == 25 || v == 35 {
			noError(t, storage.FlushPebble(f.Engine, v == 25))
		}
	}
	f.stop()
	// Pebble deletes replaced tables in the background. Copies of the disk must not bring them back.
	dir, err := f.disk.OpenDir("/r1/meta")
	noError(t, err)
	noError(t, errors.Join(dir.Sync(), dir.Close()))
	return f
}

// on is the fixture on a copy of its disk.
func (f *fixture) on(t *testing.T, disk *vfs.MemFS) *fixture {
	r := *f.uniqueReplica
	c := &fixture{uniqueReplica: &r, disk: disk.CrashClone(vfs.CrashCloneCfg{}), rows: f.rows}
	r.t, r.o.FS, r.o.Rand = t, c.disk, newRand(2)
	r.o.Fatal = func(_, msg string) { t.Errorf("the backend ends: %s", msg) }
	return c
}

// files are those of Pebble that have a content.
func (f *fixture) files(part string) (paths []string) {
	for _, name := range list(f.t, f.disk, "/r1/meta") {
		if info, _ := f.disk.Stat("/r1/meta/" + name); info.Size() > 0 && strings.Contains(name, part) {
			paths = append(paths, "/r1/meta/"+name)
		}
	}
	return paths
}

// parquet counts the Parquet files below a directory that do not expire.
func (f *fixture) parquet(dir string) (n int) {
	for _, name := range list(f.t, f.disk, dir) {
		if info, _ := f.disk.Stat(dir + "/" + name); !info.IsDir() && strings.HasSuffix(name, ".parquet") {
			n++
		} else if info.IsDir() && (dir != "/r1/trash" || strings.HasPrefix(name, "damaged-")) {
			n += f.parquet(dir + "/" + name)
		}
	}
	return n
}

// harm changes a file at a place: "bit" and "zeros" in place, also under an open Pebble.
func (f *fixture) harm(how, path string, place uint64) {
	file, err := f.disk.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	noError(f.t, err)
	b, err := io.ReadAll(file)
	noError(f.t, err)
	at := int(place / 8 % uint64(len(b)))
	switch how {
	case "bit":
		_, err = file.WriteAt([]byte{b[at] ^ 1<<(place%8)}, int64(at))
	case "zeros":
		_, err = file.WriteAt(make([]byte, min(64, len(b)-at)), int64(at))
	case "cut":
		err = fsutil.WriteFile(f.disk, path, b[:at])
	case "gone":
		err = f.disk.Remove(path)
	}
	dir, dirErr := f.disk.OpenDir("/r1/meta")
	noError(f.t, errors.Join(err, dirErr, file.Sync(), file.Close(), dir.Sync(), dir.Close()))
}

// judge fails unless each tablet has its rows or is known to lack some. It counts the intact ones.
func (f *fixture) judge() (intact int) {
	f.t.Helper()
	for _, id := range f.LostIndexes() {
		if err := f.RebuildIndex(f.t.Context(), id); !doriserr.Is(err, doriserr.Corrupt) {
			noError(f.t, err)
		}
	}
	here := f.Replicas()
	if len(here) != len(f.rows)+1 && !f.Roots()[0].Repaired() && f.PublishedVersion(part) == fixtureLast {
		f.t.Fatalf("%d tablets are left, and no loss is reported", len(here))
	}
	for _, r := range here {
		if r.Hole != 0 || r.Through < fixtureLast {
			if got, err := read(f.t.Context(), f.disk, f.Engine, r.TabletID, fixtureLast); err == nil {
				f.t.Fatalf("%+v can be read: %v", r, got)
			}
			continue
		}
		intact++
		if r.TabletID == uniqueTablet {
			f.check(fixtureLast, fixtureLast)
		} else {
			wantRows(f.t, f.disk, f.Engine, r.TabletID, fixtureLast, f.rows[r.TabletID]...)
		}
		noError(f.t, f.Scrub(f.t.Context(), r.TabletID))
	}
	return intact
}

// Whatever happens to whichever file, the engine opens, gives no wrong answer, keeps every Parquet
// file, and is sound from then on. A flipped bit costs nothing.
func TestDamagedPebble(t *testing.T) {
	effort.Needs(t, effort.Broad)
	for seed, how := range []string{"bit", "zeros", "zeros", "cut", "gone"} {
		f, rng := newFixture(t, uint64(seed), seed%2 == 0), rand.New(rand.NewPCG(uint64(seed), 2))
		files, partly := f.parquet("/r1"), 0
		for _, path := range effort.Sample(f.files(""), 3) {
			info, _ := f.disk.Stat(path)
			tries := map[string]int{"bit": 4, "zeros": 4, "cut": 2, "gone": 1}[how]
			for i := range tries {
				// Indexes, filters, properties and footers are at the end.
				place := 8*uint64(info.Size()) - 1 - rng.Uint64N(8*uint64(min(info.Size(), []int64{57, 1500, 1 << 30, 1 << 30}[i%4])))
				t.Run(fmt.Sprintf("%s %s %d", how, path, place), func(t *testing.T) {
					c := f.on(t, f.disk)
					c.harm(how, path, place)
					if how == "gone" && strings.Contains(path, "MANIFEST") {
						if _, err := storage.Open(t.Context(), c.o); err == nil || c.parquet("/r1/data") != files {
							t.Errorf("without its MANIFEST the root is opened or changed: %v", err)
						}
						return
					}
					c.start()
					intact := c.judge()
					if how == "bit" && (intact != fixtureTablets+1 || c.Roots()[0].Repaired()) {
						t.Errorf("%d tablets are intact, root %+v", intact, c.Roots()[0])
					}
					if intact > 0 && intact <= fixtureTablets {
						partly++
					}
					repaired := c.Roots()[0].Repaired()
					noError(t, errors.Join(c.LossReported(), storage.FlushPebble(c.Engine, true)))
					c.stop()
					if n := c.parquet("/r1"); n < files && repaired {
						t.Errorf("%d of %d Parquet files are kept", n, files)
					}
					c.start()
					if c.Roots()[0].Repaired() {
						t.Error("the next start repairs again")
					}
					c.stop()
				})
			}
		}
		if how == "zeros" && partly == 0 && !effort.Below(effort.Full) {
			t.Error("no damaged block cost only some tablets")
		}
	}
}

// A MANIFEST that is cut before its first flush leaves an empty Pebble, without even the root's identity.
func TestAManifestCutBeforeItsFirstFlush(t *testing.T) {
	c := newFixture(t, 3, false)
	c = c.on(t, c.disk)
	files, logs := c.parquet("/r1"), c.files(".log")
	for _, path := range logs[:len(logs)-1] { // Pebble may not have reused them yet
		c.harm("gone", path, 0)
	}
	c.harm("cut", c.files("MANIFEST")[0], 8*100)
	c.start()
	defer c.stop()
	if intact := c.judge(); intact != 0 || !c.Roots()[0].Repaired() || c.parquet("/r1") < files {
		t.Errorf("%d tablets are intact, %d of %d Parquet files are kept, root %+v", intact, c.parquet("/r1"), files, c.Roots()[0])
	}
}

// A running engine mends a bit for the read or compaction that meets it, and asks to be opened again
// after anything worse.
func TestDamageWhileOpen(t *testing.T) {
	f := newFixture(t, 1, true)
	for _, how := range []string{"bit", "zeros"} {
		for _, by := range []string{"read", "compaction", "scrub"} {
			t.Run(how+" "+by, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					c := f.on(t, f.disk)
					c.o.CacheBytes, c.o.ScrubInterval = 1, 10*time.Second
					c.start()
					noError(t, storage.FlushPebble(c.Engine, true))
					synctest.Wait()
					path, err := storage.FirstTable(c.Engine)
					noError(t, err)
					c.harm(how, path, 8*10_000) // inline rows
					switch by {
					case "read":
						for id, want := range c.rows {
							if got, err := read(t.Context(), c.disk, c.Engine, id, fixtureLast); !slices.Equal(got, want) && (err == nil || how == "bit") {
								t.Errorf("tablet %d: %v, %v", id, got, err)
							}
						}
					case "compaction":
						_ = storage.FlushPebble(c.Engine, true) // the try that meets the damage fails
					}
					if how == "zeros" {
						ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
						defer cancel()
						if err := c.Run(ctx); !errors.Is(err, disk.ErrDamaged) {
							t.Errorf("Run ends with %v", err)
						}
						c.stop()
						c.start()
					}
					if intact := c.judge(); intact < fixtureTablets-20 || (intact > fixtureTablets) != (how == "bit") {
						t.Errorf("%d tablets are intact", intact)
					}
					c.stop()
				})
			})
		}
	}
}

// A repair that is cut off at any write ends as one that is not.
func TestRepairCrash(t *testing.T) {
	f := newFixture(t, 2, false)
	for _, harm := range []struct {
		file  string
		place uint64
	}{{".sst", 8 * 10_000}, {".log", 8 * 3000}, {"MANIFEST", 0}} {
		c := f.on(t, f.disk)
		paths := c.files(harm.file)
		if harm.file == ".log" {
			paths = paths[len(paths)-1:] // the others wait to be used again
		}
		c.harm("zeros", paths[0], harm.place)
		var crashes []*vfs.MemFS
		var opening atomic.Bool
		c.o.FS = errorfs.Wrap(c.disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileSync && !strings.Contains(op.Path, "damaged-") && !strings.Contains(op.Path, "/data") && opening.CompareAndSwap(true, false) {
				crashes = append(crashes, c.disk.CrashClone(vfs.CrashCloneCfg{}))
				opening.Store(true)
			}
			return nil
		}))
		opening.Store(true)
		c.start()
		want := c.judge()
		c.stop()
		for i, disk := range effort.Sample(crashes, 4) {
			again := f.on(t, disk)
			again.start()
			if got := again.judge(); got != want || !again.Roots()[0].Repaired() {
				t.Errorf("%s, crash %d: %d tablets are intact, want %d; root %+v", harm.file, i, got, want, again.Roots()[0])
			}
			again.stop()
		}
	}
}

func TestRebuildIndex(t *testing.T) {
	for _, c := range []struct {
		name, from, to string
		merged, fails  bool
	}{
		{name: "all of it, as loaded", from: "a", to: "z"},
		{name: "keys, merged", from: "d", to: "z", merged: true},
		{name: "some keys, merged", from: "k\x81\x10", to: "k\x81\x20", merged: true},
		{name: "some runs, merged", from: "r\x00\x00\x00\x00\x00\x00\x00\x09", to: "t", merged: true},
		{name: "marks, merged", from: "a", to: "c", merged: true, fails: true},
	} {
		for _, seed := range []uint64{0, 1, 2, firstPartial + 1} {
			t.Run(fmt.Sprint(c.name, " ", seed), func(t *testing.T) {
				r := newUnique(t, vfs.NewMem(), seed, 30).start()
				r.load(2, 5)
				if seed > 1 {
					r.AllowKeyRuns()
				}
				r.load(6, 20)
				if c.merged {
					noError(t, r.Flush(t.Context(), uniqueTablet))
				}
				r.load(21, 25)
				noError(t, storage.LoseIndexKeys(r.Engine, uniqueTablet, c.from, c.to))
				r.stop()
				r.start()
				defer r.stop()
				if _, err := read(t.Context(), r.o.FS, r.Engine, uniqueTablet, 25); err == nil || !slices.Equal(r.LostIndexes(), []int64{uniqueTablet}) {
					t.Fatalf("read: %v; lost: %v", err, r.LostIndexes())
				}
				last := int64(25)
				if !c.merged { // otherwise forgotten deletes let later rows in
					r.load(26, 28)
					last = 28
				}
				if err := r.RebuildIndex(t.Context(), uniqueTablet); c.fails {
					if !doriserr.Is(err, doriserr.Corrupt) || r.hole() != 2 {
						t.Fatalf("%v, hole %d", err, r.hole())
					}
					source := newUnique(t, vfs.NewMem(), seed, 30).start()
					defer source.stop()
					source.load(2, last)
					r.clone(source, last)
				} else {
					noError(t, err)
				}
				r.check(last, last)
				r.state(last, last)
				if lost := r.LostIndexes(); len(lost) > 0 || r.hole() != 0 {
					t.Errorf("lost: %v, hole %d", lost, r.hole())
				}
			})
		}
	}
}

// Pebble's checksums are right if an entry was wrong before it was written.
func TestAuditIndex(t *testing.T) {
	for name, audit := range map[string]func(r *uniqueReplica) error{
		"scrub": func(r *uniqueReplica) error { return r.Scrub(t.Context(), uniqueTablet) },
		"checksum": func(r *uniqueReplica) error {
			_, err := r.Checksum(t.Context(), part, uniqueTablet, 0, 20)
			return err
		},
	} {
		r := newUnique(t, vfs.NewMem(), 1, 30).start()
		r.load(2, 20)
		noError(t, errors.Join(audit(r), storage.DeleteIndexKeys(r.Engine, uniqueTablet, "k\x81\x10", "k\x81\x20")))
		if err := audit(r); !doriserr.Is(err, doriserr.Corrupt) || r.hole() != 2 {
			t.Errorf("%s: %v, hole %d", name, err, r.hole())
		}
		noError(t, r.RebuildIndex(t.Context(), uniqueTablet))
		r.load(21, 30)
		r.check(30, 30)
		r.stop()
	}
}
