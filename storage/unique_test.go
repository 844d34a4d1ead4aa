package storage_test

import (
	"context"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"dorisgo/block"
	"dorisgo/block/parquet"
	"dorisgo/doriserr"
	"dorisgo/storage"
	"dorisgo/storage/rowfile"
	"dorisgo/storage/rowio"
	"dorisgo/storage/rowset"
	"dorisgo/storage/storagetest"
	"dorisgo/storage/tablescan"
	"dorisgo/test/effort"
	"dorisgo/value"
)

const uniqueTablet = 11

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// uniqueReplica is a BE with a UNIQUE tablet whose versions are those of a history.
type uniqueReplica struct {
	*storage.Engine
	t        *testing.T
	o        storage.Options
	history  []storagetest.Upserts
	sequence bool
	// stored is how many leading columns are in the row store.
	stored int
	// runs lets the key index change to runs.
	runs bool
}

// firstPartial is the first seed whose history has partial updates.
const firstPartial = 10

func newUnique(t *testing.T, fs vfs.FS, seed uint64, versions int) *uniqueReplica {
	r := &uniqueReplica{t: t, o: options(fs), sequence: seed%2 == 0, stored: int(seed%3) * 2}
	r.history = storagetest.History(rand.New(rand.NewPCG(seed, 0)), versions, r.sequence)
	r.o.InlineLimitBytes, r.o.FlushMaxBytes, r.o.CompactMinFiles, r.o.StaleSweep = 300, 600, 3, -1
	if seed >= firstPartial {
		r.history = storagetest.PartialHistory(rand.New(rand.NewPCG(seed, 0)), versions, r.sequence)
	}
	return r
}

func (r *uniqueReplica) start() *uniqueReplica {
	r.Engine = open(r.t, r.o)
	if r.runs {
		r.AllowKeyRuns()
	}
	return r
}

func (r *uniqueReplica) stop() { closeEngine(r.t, r.Engine) }

func (r *uniqueReplica) rowsets(v int64) (out []storage.PendingRowset) {
	for i, b := range r.history[v-2].Parts {
		rs := rows(10*v+int64(i), v, uniqueTablet)
		rs.Columns, rs.Data = storagetest.UniqueColumns(r.sequence), block.AppendEncoded(nil, b)
		if r.history[v-2].Partial {
			rs.Columns = append(rs.Columns, rowset.GivenColumn)
		}
		for i := range r.stored {
			rs.Columns[i].RowStore = true
		}
		rs.Rows, rs.Bytes, rs.Checksum = int64(b.Rows()), int64(len(rs.Data)), rowset.Checksum(rs.Data)
		out = append(out, rs)
	}
	return out
}

func (r *uniqueReplica) write(v int64) { write(r.t, r.Engine, v, r.rowsets(v)...) }

func (r *uniqueReplica) publish(v, visible int64) {
	p := order(v, v, r.rowsets(v)...)
	p.Visible, p.CountsAs, p.Forget = visible, r.history[v-2].CountsAs, r.history[v-2].Forget
	_, err := r.Publish(r.t.Context(), p)
	noError(r.t, err)
}

func (r *uniqueReplica) load(first, last int64) {
	for v := first; v <= last; v++ {
		r.write(v)
		r.publish(v, v)
	}
}

func (r *uniqueReplica) compact() bool {
	did, err := r.Compact(r.t.Context(), uniqueTablet)
	noError(r.t, err)
	return did
}

func (r *uniqueReplica) mergeKeys() {
	noError(r.t, storage.MergeKeys(r.t.Context(), r.Engine, uniqueTablet))
}

func (r *uniqueReplica) hole() int64 { return r.Replicas()[0].Hole }

func (r *uniqueReplica) clone(from *uniqueReplica, least int64) {
	_, err := cloneFrom(r.t.Context(), from.Engine, r.Engine, 0, storage.TabletReplica{TabletID: uniqueTablet}, least)
	noError(r.t, err)
}

// check reads a version, which may be gone only if it is below the visible one.
func (r *uniqueReplica) check(v, visible int64) {
	r.t.Helper()
	r.checkLookups(v, visible)
	got, err := read(r.t.Context(), r.o.FS, r.Engine, uniqueTablet, v)
	if v < visible && doriserr.Is(err, doriserr.VersionGone) {
		return
	}
	if want := r.history[v-2].Live; err != nil || !slices.Equal(got, want) {
		r.t.Fatalf("version %d, visible %d: got %v, %v, want %v", v, visible, got, err, want)
	}
}

// state is what replicas must agree on at their last version.
func (r *uniqueReplica) state(v, visible int64) string {
	sum, err := r.Checksum(r.t.Context(), part, uniqueTablet, 0, v)
	noError(r.t, err)
	if want, got := int64(len(r.history[v-2].Live)), r.Replicas()[0].Rows; got != want || sum.Rows != want && sum.ColdID == 0 {
		r.t.Fatalf("version %d: %d rows reported and %d summed, want %d", v, got, sum.Rows, want)
	}
	marks, err := storage.Marks(r.Engine, uniqueTablet, visible+1, v)
	noError(r.t, err)
	return fmt.Sprint(sum, marks)
}

// TestUniqueModel runs two replicas that flush, compact, sweep, crash, miss writes and
// clone at different times, and compares them with a map and with each other.
func TestUniqueModel(t *testing.T) {
	for seed := range effort.Pick[uint64](1, 3, firstPartial) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { uniqueModel(t, seed, nil) })
	}
}

// TestColdUniqueModel is the same with replicas that also cool, and adopt each other's stubs.
func TestColdUniqueModel(t *testing.T) {
	for seed := range effort.Pick[uint64](1, 1, 4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { uniqueModel(t, seed, &storagetest.Bucket{}) })
	}
}

// uniqueModel cools only with a bucket.
func uniqueModel(t *testing.T, seed uint64, bucket *storagetest.Bucket) {
	const last = 60
	rng, now := rand.New(rand.NewPCG(seed, 1)), newClock()
	var pair [2]*uniqueReplica
	for i := range pair {
		r := newUnique(t, vfs.NewCrashableMem(), seed, last)
		r.o.Now, r.o.StaleSweep, r.o.InlineLimitBytes = now.Now, 4*time.Second, int64(250+120*i)
		if seed >= firstPartial && i == 0 {
			r.o.FlushMaxBytes = 100 // it completes a rowset in several steps
		}
		r.o.DeadRowsMemory = []int64{0, 8 << 10, 0, 1}[(int(seed)+i)%4]
		if (int(seed)/2+i)%2 == 0 {
			r.o.Fetch = new(tablescan.Cache).Fetch
		}
		if bucket != nil {
			r.o.Objects, r.o.Rand = bucket.Client(), newRand(uint64(i))
		}
		r.runs = (seed/2+uint64(i))%3 > 0
		pair[i] = r.start()
		defer r.stop()
	}
	visible := int64(2)
	for v := int64(2); v <= last; v++ {
		now.advance(time.Second)
		visible = max(visible, v-rng.Int64N(5))
		for i, r := range pair {
			if v == 2 || pair[1-i].hole() != 0 || rng.IntN(10) > 0 {
				r.write(v)
			}
			if v%7 == 0 { // an order that overtook this one changes nothing
				early := order(v+1, v+1, r.rowsets(v+1)...)
				early.Visible = visible
				r.Publish(t.Context(), early)
			}
			r.publish(v, visible)
		}
		for i, r := range pair {
			for range 3 {
				r.disturb(rng, pair[1-i], v, visible)
			}
			for at := max(2, v-6); at <= v && r.hole() == 0; at++ {
				r.check(at, visible)
			}
		}
		if pair[0].hole() == 0 && pair[1].hole() == 0 {
			if a, b := pair[0].state(v, visible), pair[1].state(v, visible); a != b && pair[0].Replicas()[0].Cold.ID == pair[1].Replicas()[0].Cold.ID {
				t.Fatalf("the replicas differ at version %d:\n%s\n%s", v, a, b)
			}
		}
	}
}

func (r *uniqueReplica) disturb(rng *rand.Rand, other *uniqueReplica, v, visible int64) {
	switch n := rng.IntN(40); {
	case n < 6:
		flush(r.t, r.Engine, uniqueTablet)
	case n < 18:
		r.compact()
		r.mergeKeys()
	case n < 26:
		noError(r.t, r.Sweep(r.t.Context()))
	case n < 27:
		fs := r.o.FS.(*vfs.MemFS).CrashClone(vfs.CrashCloneCfg{})
		r.stop()
		r.o.FS = fs
		for again := r.start().PublishedVersion(part) + 1; again <= v; again++ {
			r.publish(again, visible)
		}
	case n < 29 && r.hole() == 0 && r.o.Objects != nil:
		_, err := cool(r.t.Context(), r.Engine, uniqueTablet, visible)
		if err == nil && n == 28 {
			err = compactCold(r.t.Context(), r.Engine, uniqueTablet, visible)
		}
		noError(r.t, err)
	case n < 32 && r.hole()+other.hole() == 0 && r.o.Objects != nil:
		// Unlike a repair, an adoption replaces the rowsets and the key index under readers.
		s, err := r.Snapshot(r.t.Context(), part, uniqueTablet, visible)
		noError(r.t, err)
		noError(r.t, adoptFrom(r.t.Context(), other.Engine, r.Engine, uniqueTablet, v))
		noError(r.t, r.Sweep(r.t.Context()))
		if got, err := snapshotRows(r.t.Context(), r.o.FS, s); err != nil || !slices.Equal(got, r.history[visible-2].Live) {
			r.t.Errorf("version %d across an adoption: got %v, %v", visible, got, err)
		}
		noError(r.t, s.Close())
	case r.hole() == 0:
	case n < 31:
		r.write(r.hole())
	case n < 35:
		r.clone(other, v)
	}
}

// TestUniqueCrash cuts the power at every file operation of publishes, whole and partial,
// merges and a clone. Later versions show whether the index survived.
func TestUniqueCrash(t *testing.T) {
	t.Run("in Pebble", func(t *testing.T) { uniqueCrash(t, false) })
	t.Run("changing to runs", func(t *testing.T) { uniqueCrash(t, true) })
}

func uniqueCrash(t *testing.T, runs bool) {
	const seed, missed, last = firstPartial + 2, 5, 10
	source := newUnique(t, vfs.NewMem(), seed, last)
	source.runs = runs
	defer source.start().stop()
	source.load(2, missed)
	source.mergeKeys()
	flush(t, source.Engine, uniqueTablet)

	l := &crashLog{mem: vfs.NewCrashableMem(), rng: rand.New(rand.NewPCG(seed, 1))}
	r := newUnique(t, errorfs.Wrap(gateFS{l.mem, &l.gate}, errorfs.InjectorFunc(l.before)), seed, last).start()
	r.load(2, 2)
	if runs {
		r.AllowKeyRuns()
	}
	r.load(3, missed-1)
	r.mergeKeys()
	flush(t, r.Engine, uniqueTablet)
	r.compact()
	noError(t, r.Sweep(t.Context()))
	r.publish(missed, missed)
	r.clone(source, missed)
	if storage.KeyRuns(r.Engine, uniqueTablet).Complete() != runs {
		t.Error("the clone has changed the kind of the index")
	}
	r.load(missed+1, missed+2)
	r.mergeKeys()
	noError(t, r.Sweep(t.Context()))
	r.mergeKeys()
	if storage.KeyRuns(r.Engine, uniqueTablet).Complete() != runs {
		t.Fatal("the index is not of the kind to be tested")
	}
	r.stop()

	for _, p := range effort.Sample(l.pictures, 5) {
		after := newUnique(t, p.fs, seed, last)
		after.o.Rand = newRand(9)
		var err error
		after.Engine, err = storage.Open(t.Context(), after.o)
		if err != nil && p.percent%100 != 0 && strings.Contains(err.Error(), "could not open manifest file") {
			continue // as in TestCrash
		}
		noError(t, err)
		after.load(after.PublishedVersion(part)+1, last)
		after.clone(source, missed)
		after.check(last, last)
		after.state(last, last)
		after.stop()
	}
}

// TestUniqueLeavesNothing: dead rows and their marks go, and the index goes with its replica.
func TestUniqueLeavesNothing(t *testing.T) {
	r := newUnique(t, vfs.NewMem(), 1, 40).start()
	defer r.stop()
	r.load(2, 40)
	pinned, err := r.Snapshot(t.Context(), part, uniqueTablet, 3)
	noError(t, err)
	flush(t, r.Engine, uniqueTablet)
	for r.compact() {
		noError(t, r.Sweep(t.Context()))
	}
	if got, err := snapshotRows(t.Context(), r.o.FS, pinned); err != nil || !slices.Equal(got, r.history[1].Live) {
		t.Errorf("an open snapshot changed: %v, %v", got, err)
	}
	noError(t, pinned.Close())
	noError(t, r.Sweep(t.Context()))
	if marks, err := storage.Marks(r.Engine, uniqueTablet, 0, 40); err != nil || int64(len(marks)) > r.Replicas()[0].Rows/4 {
		t.Errorf("%d marks are left: %v", len(marks), err)
	}
	noError(t, r.RemoveReplica(t.Context(), uniqueTablet, 0))
	if storage.HasIndex(r.Engine) {
		t.Error("the index is left")
	}
}

// readHook runs a function whenever a file is read, by a merge too.
type readHook struct {
	rowio.Codec
	run func()
}

// Read implements rowio.Codec.
func (h readHook) Read(ctx context.Context, f rowfile.File, cols []value.Column) iter.Seq2[*block.Block, error] {
	h.run()
	return h.Codec.Read(ctx, f, cols)
}

// Write implements rowio.Codec.
func (h readHook) Write(ctx context.Context, path string, spec *rowfile.Spec) (parquet.Info, error) {
	if spec.Inputs != nil {
		h.run()
	}
	return h.Codec.Write(ctx, path, spec)
}

// TestUniqueMeanwhile: writes continue during a publish's lookups, and publishes during a compaction.
func TestUniqueMeanwhile(t *testing.T) {
	r := newUnique(t, vfs.NewMem(), 1, 10)
	var meanwhile func()
	r.o.InlineLimitBytes = 1
	once := func() {
		if f := meanwhile; f != nil {
			meanwhile = nil
			f()
		}
	}
	r.o.WrapCodec = func(c rowio.Codec) rowio.Codec { return readHook{c, once} }
	defer r.start().stop()
	meanwhile = func() { r.write(3) }
	r.load(2, 2)
	r.publish(3, 3)
	r.load(4, 6)
	meanwhile = func() { r.load(7, 9) }
	r.compact()
	r.check(9, 9)
	r.state(9, 9)
}

// TestUniqueDamagedPending: a rowset whose keys cannot be read leaves a hole, not a stuck partition.
func TestUniqueDamagedPending(t *testing.T) {
	r := newUnique(t, vfs.NewMem(), 1, 1)
	r.o.InlineLimitBytes = 1
	defer r.start().stop()
	r.write(2)
	noError(t, r.o.FS.Remove("/r1/data/11/"+list(t, r.o.FS, "/r1/data/11")[0]))
	r.publish(2, 2)
	if r.hole() != 2 {
		t.Errorf("hole %d, want 2", r.hole())
	}
}

// TestUniqueSpace: a write needs room for the index that its publish adds.
func TestUniqueSpace(t *testing.T) {
	disk := &smallDisk{FS: vfs.NewMem(), total: 1 << 30}
	o := options(disk)
	o.MinFreeBytes, o.BallastBytes, o.InlineLimitBytes = 1<<20, -1, 4<<20
	e := opened(t, o)
	plain := rows(1, 1, 12, make([]int64, 100_000)...)
	unique := plain
	unique.TabletID, unique.Columns = uniqueTablet, storagetest.UniqueColumns(false)
	disk.leave(3 << 20)
	if err := e.WritePending(t.Context(), 1, 1, []storage.PendingRowset{unique}); !doriserr.Is(err, doriserr.ExceededLimit) {
		t.Errorf("got %v, want a refusal", err)
	}
	write(t, e, 1, plain)

	unique.TxnID, unique.ID[0], unique.Columns[0].RowStore = 2, 2, true
	disk.leave(9 << 20)
	if err := e.WritePending(t.Context(), 2, 1, []storage.PendingRowset{unique}); !doriserr.Is(err, doriserr.ExceededLimit) {
		t.Errorf("with a row store: got %v, want a refusal", err)
	}
	unique.Columns = storagetest.UniqueColumns(false)
	write(t, e, 2, unique)
}
