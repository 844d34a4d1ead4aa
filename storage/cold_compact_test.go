package storage_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/block"
	"dorisgo/storage"
	"dorisgo/storage/rowio"
	"dorisgo/storage/storagetest"
	"dorisgo/storage/tablet"
	"dorisgo/test/effort"
	"dorisgo/value"
)

func compactCold(ctx context.Context, e *storage.Engine, tabletID, version int64) error {
	return e.CompactCold(ctx, part, storage.TabletReplica{TabletID: tabletID}, version)
}

func (r *coldReplica) compact() error {
	return compactCold(r.t.Context(), r.Engine, coldTablet, r.PublishedVersion(part))
}

func (r *coldReplica) add(k int64) *coldReplica {
	v := r.PublishedVersion(part) + 1
	load(r.t, r.Engine, v, v, rows(v, v, coldTablet, k))
	r.want = append(r.want, k)
	return r
}

func (r *coldReplica) erase(from, to int64) *coldReplica {
	v := r.PublishedVersion(part) + 1
	load(r.t, r.Engine, v, v, deleteBetween(v, from, to))
	r.want = slices.DeleteFunc(r.want, func(k int64) bool { return from <= k && k < to })
	return r
}

func (r *coldReplica) wantDebt(want tablet.Debt) {
	r.t.Helper()
	if got := r.Replicas()[0].Cold; got.Debt != want {
		r.t.Errorf("%+v, want the debt %d", got, want)
	}
}

func (r *coldReplica) wantUploads(want int) {
	r.t.Helper()
	if got := len(r.bucket.Objects()); got != 2*want {
		r.t.Errorf("%d objects and stubs, want those of %d files", got, want)
	}
}

func (r *coldReplica) objects() (live, held []string) {
	live, held, err := r.ObjectsOf(r.t.Context(), part, storage.TabletReplica{TabletID: coldTablet}, 2)
	check(r.t, err)
	return live, held
}

// filesWith searches the files below a path for some bytes.
func filesWith(t *testing.T, fs vfs.FS, path string, text []byte) (found []string) {
	info, err := fs.Stat(path)
	check(t, err)
	if info.IsDir() {
		for _, name := range list(t, fs, path) {
			found = append(found, filesWith(t, fs, path+"/"+name, text)...)
		}
		return found
	}
	f, err := fs.Open(path)
	check(t, err)
	data, err := io.ReadAll(f)
	check(t, err, f.Close())
	if bytes.Contains(data, text) {
		return []string{path}
	}
	return nil
}

func TestColdCompaction(t *testing.T) {
	for name, run := range map[string]func(*testing.T, *coldReplica){
		"a DELETE outside the bounds needs no request": func(t *testing.T, r *coldReplica) {
			r.cool().erase(200, 300).erase(-5, 0).refuseAll()
			s, err := r.Snapshot(t.Context(), part, coldTablet, 4)
			check(t, err)
			if left := s.Deletes[s.Rowsets[0]]; len(left) > 0 {
				t.Errorf("a reader gets %d predicates", len(left))
			}
			check(t, s.Close())
			r.wantDebt(tablet.NoDebt)
			r.bucket.Before.Store(nil)
			check(t, r.erase(199, 300).erase(300, 400).read())
			r.wantDebt(tablet.SomeDebt)
		},
		"a DELETE that matches no row goes without an upload": func(t *testing.T, r *coldReplica) {
			check(t, r.add(1000).cool().erase(500, 600).compact())
			r.restart()
			r.wantDebt(tablet.NoDebt)
			r.wantUploads(1)
		},
		"late rows and the DELETEs between them take one upload": func(t *testing.T, r *coldReplica) {
			for k := range int64(7) {
				r.cool().erase(k, k+1).add(1000 + k).wantDebt(tablet.SomeDebt)
			}
			r.cool().wantDebt(tablet.UrgentDebt)
			check(t, r.compact())
			r.restart()
			r.wantState(1, false)
			r.wantUploads(8 + 1)
			check(t, r.read())
		},
		"a tablet without rows needs no object": func(t *testing.T, r *coldReplica) {
			before := r.cool().erase(0, 200).Replicas()[0].Cold
			check(t, r.compact(), r.read())
			r.wantUploads(1)
			if after := r.Replicas()[0].Cold; after.Files > 0 || after.Through < before.Through || after.Weight >= before.Weight {
				t.Errorf("%+v does not rank above %+v", after, before)
			}
		},
		"a tablet whose rows were all replaced stays cold": func(t *testing.T, r *coldReplica) {
			check(t, r.cool().erase(0, 200).add(7).compact(), r.read())
			r.wantState(1, true)
			r.wantDebt(tablet.NoDebt)
			check(t, r.cool().compact(), r.read())
			r.wantState(1, false)
		},
		"DELETEs that outrun the compaction leave room for loads": func(t *testing.T, r *coldReplica) {
			r.o.MaxVersions = 12
			r.cool().restart()
			for k := range int64(8) {
				r.erase(k, k+1)
			}
			wantError(t, r.WritePending(t.Context(), 99, 1, []storage.PendingRowset{deleteBetween(99, 0, 1)}), "try again later")
			check(t, r.add(1000).compact(), r.erase(50, 60).read())
		},
		"an adoption keeps the writes that overtake it": func(t *testing.T, r *coldReplica) {
			other := newColdReplica(t, r.bucket, 2, options(vfs.NewMem())).cool()
			check(t, other.erase(0, 1).compact())
			r.erase(0, 1)
			check(t, adoptDuring(t.Context(), other.Engine, r.Engine, coldTablet, 3, func() { r.add(500).erase(100, 600).add(501) }))
			check(t, r.read(), r.Sweep(t.Context()), r.add(502).read())
			r.restart()
			r.wantState(1, true)
			check(t, r.read(), r.compact(), r.read())
		},
		"a reader holds a replaced object": func(t *testing.T, r *coldReplica) {
			old, _ := r.cool().objects()
			s, err := r.Snapshot(t.Context(), part, coldTablet, 2)
			check(t, err, r.erase(0, 1).compact(), r.Sweep(t.Context()))
			if live, held := r.objects(); !slices.Equal(held, old) || len(live) != 1 || live[0] == old[0] {
				t.Errorf("%v became %v, and %v are held", old, live, held)
			}
			check(t, s.Close(), r.Sweep(t.Context()))
			if _, held := r.objects(); len(held) > 0 {
				t.Errorf("%v are still held", held)
			}
		},
		"an upload is held, and not repeated while it cannot be read": func(t *testing.T, r *coldReplica) {
			old := r.cool().erase(0, 1).object(".parquet")
			r.onRequest(func(_ context.Context, verb, name string) error {
				if verb == "get" && name != old {
					return errors.New("AccessDenied")
				}
				if _, held := r.objects(); verb == "put" && !slices.ContainsFunc(held, func(id string) bool { return strings.Contains(name, id) }) {
					t.Errorf("%s is not among %v", name, held)
				}
				return nil
			})
			for range 3 {
				wantError(t, r.compact(), "AccessDenied")
			}
			if n := len(r.bucket.Objects()); n != 3 {
				t.Errorf("%d objects", n)
			}
			r.bucket.Before.Store(nil)
			check(t, r.read(), r.compact(), r.read())
		},
		"a deleted value leaves the disk with the next purge": func(t *testing.T, r *coldReplica) {
			const secret = 0x5ec2e7_c0ffee_42
			text := binary.LittleEndian.AppendUint64(nil, secret)
			r.add(secret).restart() // Pebble writes a table
			check(t, r.cool().erase(secret, secret+1).compact())
			r.running(time.Minute)
			if filesWith(t, r.o.FS, "/r1", text) == nil {
				t.Fatal("the search finds nothing even before the purge")
			}
			r.running(time.Hour + 5*time.Minute)
			if found := filesWith(t, r.o.FS, "/r1", text); found != nil {
				t.Errorf("it is still in %v", found)
			}
			r.restart()
			check(t, r.read())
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

// newColdUnique has a row store, and a key index of runs.
func newColdUnique(t *testing.T, bucket *storagetest.Bucket, seed uint64) *uniqueReplica {
	r := newUnique(t, vfs.NewMem(), 1, 4)
	r.o.Objects, r.o.Rand = bucket.Client(), newRand(seed)
	r.runs, r.o.ScrubInterval = true, -1
	t.Cleanup(r.start().stop)
	return r
}

// rewrittenUnique has compacted its cold file at a version.
func rewrittenUnique(t *testing.T, r *uniqueReplica, version int64) *uniqueReplica {
	t.Cleanup(r.start().stop)
	r.load(2, version-1)
	_, err := cool(t.Context(), r.Engine, uniqueTablet, version-1)
	r.load(version, version)
	check(t, err, compactCold(t.Context(), r.Engine, uniqueTablet, version), r.Sweep(t.Context()))
	r.mergeKeys()
	return r
}

// TestWritesOvertakeAUniqueAdoption has writes during the copy of the key index and during the replay, and cuts
// the power at the file operations. Later versions show whether the index is right.
func TestWritesOvertakeAUniqueAdoption(t *testing.T) {
	const copied, switched, last = 8, 28, 34
	for seed := range effort.Pick[uint64](1, 2, 6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			bucket, ids := &storagetest.Bucket{}, uint64(0)
			on := func(fs vfs.FS) *uniqueReplica {
				r := newUnique(t, fs, seed, last)
				ids++
				r.o.Objects, r.o.Rand = bucket.Client(), newRand(ids)
				r.runs, r.o.KeepEntries = seed%3 != 1, 1
				return r
			}
			from := rewrittenUnique(t, on(vfs.NewMem()), copied)
			l := &crashLog{mem: vfs.NewCrashableMem(), rng: rand.New(rand.NewPCG(seed, 1))}
			to := on(errorfs.Wrap(gateFS{l.mem, &l.gate}, errorfs.InjectorFunc(l.before)))
			var replaying bool
			to.o.WrapCodec = func(c rowio.Codec) rowio.Codec {
				return readHook{c, func() {
					if replaying {
						replaying = false
						to.load(switched-1, switched)
					}
				}}
			}
			to.start().load(2, copied)
			var before int
			check(t, adoptDuring(t.Context(), from.Engine, to.Engine, uniqueTablet, copied, func() {
				to.load(copied+1, switched-2)
				check(t, to.SyncPublished(t.Context()), to.Sweep(t.Context()), to.TrimEntries())
				before, replaying = len(l.pictures), true
			}))
			if got := to.Replicas()[0]; got.Cold.ID != from.Replicas()[0].Cold.ID || got.Through != switched || storage.KeyRuns(to.Engine, uniqueTablet).Complete() != to.runs {
				t.Fatalf("after the adoption: %+v", got)
			}
			for v := int64(copied); v <= switched; v++ {
				to.check(v, copied)
			}
			from.load(copied+1, last)
			to.load(switched+1, last)
			if got, want := to.state(last, copied), from.state(last, copied); got != want {
				t.Errorf("the replicas differ:\n%s\n%s", got, want)
			}
			runs := storage.KeyRuns(to.Engine, uniqueTablet).Len()
			to.stop()
			restarted := on(l.mem).start()
			defer restarted.stop()
			if stored := storage.KeyRuns(restarted.Engine, uniqueTablet).Len(); stored != runs || runs >= switched-copied {
				t.Errorf("the index had %d runs, and has %d after a restart", runs, stored)
			}
			for _, p := range effort.Sample(l.pictures[before:], 5) {
				after := on(p.fs).start()
				after.load(after.PublishedVersion(part)+1, last)
				after.check(last, last)
				after.state(last, last)
				after.stop()
			}
		})
	}
}

// A replica takes partial updates until its first adoption ends.
func TestPartialUpdatesOvertakeAUniqueAdoption(t *testing.T) {
	const last = 30
	for seed := range effort.Pick[uint64](1, 2, 12) {
		bucket := &storagetest.Bucket{}
		var pair [2]*uniqueReplica
		for i := range pair {
			r := newUnique(t, vfs.NewMem(), firstPartial+seed, last)
			r.o.Objects, r.o.Rand = bucket.Client(), newRand(uint64(i))
			t.Cleanup(r.start().stop)
			r.load(2, 5)
			pair[i] = r
		}
		from, to := pair[0], pair[1]
		_, err := cool(t.Context(), from.Engine, uniqueTablet, 5)
		check(t, err, adoptDuring(t.Context(), from.Engine, to.Engine, uniqueTablet, 5, func() { to.load(6, last) }))
		for v := int64(5); v <= last; v++ {
			to.check(v, 5)
		}
		to.state(last, last)
	}
}

func TestAUniqueAdoptionOutlastsWritesToOtherTablets(t *testing.T) {
	bucket := &storagetest.Bucket{}
	from, to := newColdUnique(t, bucket, 1), newColdUnique(t, bucket, 2)
	from.load(2, 3)
	to.load(2, 3)
	state, err := cool(t.Context(), from.Engine, uniqueTablet, 3)
	check(t, err, adoptDuring(t.Context(), from.Engine, to.Engine, uniqueTablet, 3, func() { load(t, to.Engine, 4, 4, rows(4, 4, uniqueTablet+1, 1)) }))
	to.check(3, 3)
	if got := to.Replicas()[0]; got.Cold.ID != state.ID || got.Through != 4 {
		t.Errorf("after the adoption: %+v", got)
	}
}

func TestAReplacedValueLeavesTheRowStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const secret = 0x5ec2e7_c0ffee_42
		r := newColdUnique(t, &storagetest.Bucket{}, 1)
		upsert := func(version int64, values ...int64) {
			b := block.New(value.Types(storagetest.UniqueColumns(false)))
			for key, v := range values {
				for col, n := range []int64{v, int64(key), 0, 0} {
					b.Col(col).AppendInt64(n)
				}
				b.EndRows(1)
			}
			r.history[version-2] = storagetest.Upserts{Parts: []*block.Block{b}}
			r.load(version, version)
			_, err := cool(t.Context(), r.Engine, uniqueTablet, version)
			check(t, err, compactCold(t.Context(), r.Engine, uniqueTablet, version))
		}
		upsert(2, append([]int64{secret}, make([]int64, 3000)...)...)
		upsert(3, 1)
		ctx, cancel := context.WithCancel(t.Context())
		stopped := make(chan error)
		go func() { stopped <- r.Run(ctx) }()
		_, err := r.Purge(ctx, storage.Purge{Partitions: map[int64]storage.PurgeVersions{r.Replicas()[0].PartitionID: {Through: 3}}})
		check(t, err)
		cancel()
		check(t, <-stopped)
		if found := filesWith(t, r.o.FS, "/r1", binary.LittleEndian.AppendUint64(nil, secret)[:7]); found != nil {
			t.Errorf("it is still in %v", found)
		}
	})
}
