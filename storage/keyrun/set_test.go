package keyrun_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/internal/fsutil"
	"dorisgo/storage/keyrun"
	"dorisgo/storage/storagetest"
)

func must(t testing.TB, err error) {
	if err != nil {
		t.Helper()
		t.Fatal(err)
	}
}

type rig struct {
	*keyrun.Set
	t  testing.TB
	fs vfs.FS
}

func newRig(t testing.TB, dir storagetest.RunDir, cacheBytes int64, inlineBytes int) rig {
	db, err := pebble.Open("", &pebble.Options{FS: vfs.NewMem()})
	must(t, err)
	lender := pebble.NewCache(2 * cacheBytes)
	t.Cleanup(func() { db.Close(); lender.Unref() })
	return rig{storagetest.Runs(db, []byte("x"), keyrun.NewCache(lender), dir, inlineBytes), t, dir.FS}
}

func inMemory() storagetest.RunDir { return storagetest.RunDir{FS: vfs.NewMem(), Path: "/"} }

func entry(version int64, width int) keyrun.Entry {
	return append(binary.AppendUvarint([]byte{0}, uint64(version)), make([]byte, width)...)
}

func (r rig) publish(e keyrun.Entry, keys ...[]byte) { r.publishForgetting(e.Version(), e, keys...) }

func (r rig) publishForgetting(forget int64, e keyrun.Entry, keys ...[]byte) {
	d, b := r.Draft(), r.DB.NewBatch()
	defer d.Close()
	defer b.Close()
	for _, key := range keys {
		old, err := d.Get(key)
		must(r.t, err)
		must(r.t, d.Add(key, e, len(old)))
	}
	must(r.t, errors.Join(d.Commit(b), r.Apply(b)))
	d.Committed(forget)
}

func (r rig) merge() {
	goOn := func() error { return nil }
	must(r.t, r.Adopt(keyrun.List{}.Each, func(*pebble.Batch) error { return nil }, goOn))
	for lane := range keyrun.Lanes {
		for did := true; did; {
			var err error
			did, err = r.Merge(lane, math.MaxInt64, goOn)
			must(r.t, err)
		}
	}
	r.Cache.RemoveGarbage()
}

func (r rig) files() []string {
	names, err := r.fs.List("/")
	must(r.t, err)
	return names
}

func sortedKeys(format string, n int, number func(i int) int) (keys [][]byte) {
	for i := range n {
		keys = append(keys, fmt.Appendf(nil, format, number(i)))
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}

// TestModel compares runs of several sections with a map. The reads use a list that merges have replaced since.
func TestModel(t *testing.T) {
	for seed, c := range []struct {
		format              string
		keys, width, inline int
		cache               int64
	}{
		{"%d", 4000, 0, 4 << 10, 1 << 20},
		{"a long common prefix %d", 4000, 0, 1 << 20, 8 << 10},
		{"%0200d", 500, 300, 0, 64 << 10},
		{"hot %d", 5, 2000, 4 << 10, 1 << 20},
	} {
		t.Run(c.format, func(t *testing.T) {
			r, rng, versions := newRig(t, inMemory(), c.cache, c.inline), rand.New(rand.NewPCG(uint64(seed), 0)), map[string][]int64{}
			some := func(n int) [][]byte { return sortedKeys(c.format, n, func(int) int { return rng.IntN(c.keys) }) }
			for v := int64(1); v <= 40; v++ {
				var keys [][]byte
				for range 1 + v/40*20 { // the last version has many parts
					keys = append(keys, some(1+rng.IntN(c.keys/10+5))...)
				}
				r.publish(entry(v, c.width), keys...)
				for _, key := range keys {
					versions[string(key)] = append(versions[string(key)], v)
				}
				r.Trimmed(v - 20)
				pinned := r.Pin()
				r.merge()
				if v%4 == 0 {
					checkReads(t, pinned.Read(keyrun.Use(v%3)), versions, v-rng.Int64N(min(v, 20)), some(50))
				}
				pinned.Release()
				if used, _ := r.Cache.Used(); used > c.cache {
					t.Fatalf("the cache has %d bytes", used)
				}
			}
			r.publish(keyrun.Entry{1, 41}, sortedKeys(c.format, c.keys, func(i int) int { return i })...)
			r.Trimmed(41)
			r.merge()
			if size := r.Bytes(); r.Len() != 1 || size.Files+size.Live > 10 || len(r.files()) > 1 {
				t.Errorf("deleted keys leave %d runs, %d and %d bytes, and the files %v", r.Len(), size.Files, size.Live, r.files())
			}
		})
	}
}

func checkReads(t *testing.T, r *keyrun.Reader, versions map[string][]int64, at int64, some [][]byte) {
	defer r.Close()
	check := func(key []byte, got keyrun.Entry, err error) {
		all := versions[string(key)]
		n, _ := slices.BinarySearch(all, at+1)
		if err != nil || (got != nil) != (n > 0) || n > 0 && got.Version() != all[n-1] {
			t.Fatalf("%q at version %d: got %.4x, %v, want one of %v", key, at, got, err, all)
		}
	}
	for _, key := range slices.Concat(some, some[:1], [][]byte{{0xff}, {1}}) {
		e, err := r.Get(key, at)
		check(key, e, err)
	}
	keys, from := slices.Sorted(maps.Keys(versions)), some[len(some)*3/4]
	n, _ := slices.BinarySearch(keys, string(from))
	slices.Reverse(keys[:n])
	for descending, want := range map[bool][]string{true: keys[:n:n], false: keys[n:]} {
		r.Start(from, descending)
		for _, want := range append(want, "") {
			key, e, err := r.Next(at)
			if string(key) != want {
				t.Fatalf("from %q, descending %t: got %q, %v, want %q", from, descending, key, err, want)
			}
			check(key, e, err)
		}
	}
}

// TestDamage: one wrong bit is corrected, more are noticed, and Rescue loses only what the page covers.
func TestDamage(t *testing.T) {
	const keys = 3000
	r := newRig(t, inMemory(), 1<<20, 0)
	r.publish(entry(2, 0), sortedKeys("%d", keys, func(i int) int { return i })...)
	l, path := r.Pin(), "/"+r.files()[0]
	data, err := fsutil.ReadFile(r.fs, path)
	must(t, err)
	for at, rescued := range map[int]int{0: keys - 48, 5000: keys - 48, len(data) - 200: 48 * 48, len(data) - 9: 0} {
		for flip, want := range map[byte]int{4: keys, 6: rescued} {
			must(t, fsutil.Overwrite(r.fs, path, int64(at), []byte{data[at] ^ flip}))
			got, err := 0, l.Each(func([]byte, keyrun.Entry, int64) error { return nil })
			must(t, l.Rescue(func([]byte, keyrun.Entry) error { got++; return nil }))
			if got != want || errors.Is(err, keyrun.ErrDamaged) != (want < keys) {
				t.Errorf("byte %d ^ %d: %v, and %d keys rescued, want %d", at, flip, err, got, want)
			}
		}
		must(t, fsutil.Overwrite(r.fs, path, int64(at), []byte{data[at]}))
	}
}

func TestPublishWithoutFiles(t *testing.T) {
	r := newRig(t, storagetest.RunDir{FS: vfs.NewMem(), Path: "/missing"}, 1<<20, 0)
	keys := [][]byte{[]byte("key")}
	r.publish(entry(2, 0), keys...)
	checkReads(t, r.Pin().Read(keyrun.Query), map[string][]int64{"key": {2}}, 2, keys)
}

func TestOpenFilesAreBounded(t *testing.T) {
	r := newRig(t, inMemory(), 1<<20, 0)
	for v := range int64(300) {
		r.publish(entry(v+1, 0), []byte("key"))
	}
	_, open := r.Cache.Used()
	r.Cache.CloseIdle()
	if _, idle := r.Cache.Used(); open != 256 || idle != 0 {
		t.Errorf("%d files are open, and %d when idle", open, idle)
	}
}

// BenchmarkUpserts publishes random keys, every second of which is known. It includes the merges. The index grows with -benchtime.
func BenchmarkUpserts(b *testing.B) {
	for _, c := range []struct{ rows, cacheMB int }{{50_000, 512}, {50_000, 24}, {1600, 512}} {
		b.Run(fmt.Sprintf("rows=%d,cache=%dMB", c.rows, c.cacheMB), func(b *testing.B) {
			r := newRig(b, storagetest.RunDir{FS: vfs.Default, Path: b.TempDir()}, int64(c.cacheMB)<<20, 512<<10)
			rng, numbers, keys := rand.New(rand.NewPCG(1, 0)), make([]uint64, c.rows), make([][]byte, c.rows)
			for version, known := int64(2), uint64(0); 2*known < uint64(b.N); version++ {
				const scatter = 0x9e3779b97f4a7c15
				for i := 0; i < c.rows; i += 2 {
					known++
					numbers[i], numbers[i+1] = known*scatter, rng.Uint64N(known)*scatter
				}
				slices.Sort(numbers)
				distinct := slices.Compact(numbers)
				for i, n := range distinct {
					keys[i] = append(binary.BigEndian.AppendUint64(keys[i][:0], n), "suffix"...)
				}
				r.publish(entry(version, 5), keys[:len(distinct)]...)
				r.merge()
			}
		})
	}
}

// Too few entries are replaced for an ordinary merge.
func TestPurgeWaitsForReaders(t *testing.T) {
	r, keys := newRig(t, inMemory(), 1<<20, 0), sortedKeys("%d", 1000, func(i int) int { return i })
	r.publish(entry(1, 20), keys...)
	r.merge()
	loaded := r.Bytes().All
	r.publish(keyrun.Entry{1, 2}, keys[:100]...)
	r.Purge(2)
	for oldest, shrinks := range []bool{false, false, true} {
		r.Trimmed(int64(oldest))
		r.merge()
		if size := r.Bytes().All; size < loaded != shrinks {
			t.Errorf("%d bytes have become %d while version %d can be read", loaded, size, oldest)
		}
	}
}

// A disk that fails for a moment must not cost the index.
func TestAPassingReadErrorIsNoDamage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, fails := inMemory(), false
		dir.FS = errorfs.Wrap(dir.FS, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if fails && op.Kind == errorfs.OpFileReadAt {
				return syscall.EIO
			}
			return nil
		}))
		r := newRig(t, dir, 1<<20, 0)
		r.publish(entry(2, 0), sortedKeys("%d", 3000, func(i int) int { return i })...)
		l := r.Pin()
		fails = true
		if err := l.Each(func([]byte, keyrun.Entry, int64) error { return nil }); !errors.Is(err, syscall.EIO) || r.Damage() != nil {
			t.Errorf("%v, and the damage is %v", err, r.Damage())
		}
	})
}

func TestAPurgeRewritesRunsOnlyIfItCanDropMore(t *testing.T) {
	r, keys := newRig(t, inMemory(), 1<<20, 0), sortedKeys("%d", 100_000, func(i int) int { return i })
	r.publish(entry(1, 20), keys...)
	r.merge()
	r.publishForgetting(0, keyrun.Entry{1, 2}, keys[:10]...)
	r.Trimmed(2)
	for i, step := range []struct {
		forget   int64
		rewrites bool
	}{{0, true}, {0, false}, {2, true}, {2, false}} {
		var rewrote bool
		_, err := r.MergeThrough(2, step.forget, 1<<30, func() error {
			rewrote = true
			return nil
		})
		if err != nil || rewrote != step.rewrites {
			t.Errorf("purge %d has rewritten the runs: %t, %v", i+1, rewrote, err)
		}
	}
}
